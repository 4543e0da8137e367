//! Keeps new logic of `journey-customer` in handlers instead of methods of `Turn`.
//!
//! A *constructor* is a method of `Turn` whose name ends in `_handler`. Tests are ignored.

use crate::areas::DIRECTORY;
use crate::cycles::code_of;
use crate::shapes::{Source, is_test};

/// The areas that consist of handlers. They use `Turn` only in their constructors.
const CONVERTED_AREAS: [&str; 1] = ["profile"];
/// Maximum number of methods of `Turn`, without constructors. Each method can reach the whole turn,
/// so lower this number when methods move to handlers, and never raise it.
const TURN_METHODS_MAX: usize = 641;

/// Returns the violations.
pub(crate) fn check(sources: &[Source]) -> Vec<String> {
    let mut findings = Vec::new();
    let mut n_methods = 0;
    for Source { path, text } in sources {
        let Some(file) = path.strip_prefix(DIRECTORY).filter(|_| !is_test(path)) else {
            continue;
        };
        let methods = turn_methods(text).filter(|name| !name.ends_with("_handler"));
        let n_in_file = methods.count();
        n_methods += n_in_file;
        let area = file.split(['/', '.']).next().unwrap_or_default();
        if CONVERTED_AREAS.contains(&area) && (n_in_file > 0 || borrows_turn(text)) {
            findings.push(format!(
                "{path}: the area {area} uses `Turn` only to create handlers; move the logic to a handler"
            ));
        }
    }
    if n_methods > TURN_METHODS_MAX {
        findings.push(format!(
            "`Turn` has {n_methods} methods, at most {TURN_METHODS_MAX}; put new logic in a handler (see ARCHITECTURE.md)"
        ));
    }
    findings
}

/// Returns the names of the functions in the `impl Turn` blocks of a formatted file.
fn turn_methods(text: &str) -> impl Iterator<Item = &str> {
    let blocks = text.split("\nimpl").skip(1);
    blocks
        .filter(|block| block.lines().next().is_some_and(opens_turn_block))
        .flat_map(|block| block.lines().take_while(|line| *line != "}"))
        .filter(|line| !line.trim_start().starts_with("//") && !line.starts_with("     "))
        .filter_map(|line| line.split_once(" fn ")?.1.split(['(', '<']).next())
}

/// Whether the rest of a line after `impl` has `Turn` as its type.
fn opens_turn_block(header: &str) -> bool {
    header.contains(" Turn<")
}

/// Whether a parameter or a field has the type `Turn`.
fn borrows_turn(text: &str) -> bool {
    let mut lines = text
        .lines()
        .filter(|line| !line.starts_with("impl"))
        .map(code_of);
    lines.any(|code| code.contains(" Turn<") || code.contains("&Turn<"))
}

#[cfg(test)]
mod tests;
