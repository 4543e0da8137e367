//! Enforces the order of the areas of `journey-customer`, and limits the calls between them.
//!
//! A *turn function* is a method of `Turn`, or a function with a `Turn` parameter. It *crosses* if
//! an area defines it and another area calls it, directly or through `kernel/hooks.rs`. Each area
//! lists its crossing functions in its root file.
//!
//! The count omits calls from the rest of the kernel, calls of kernel functions, and functions
//! without a turn, such as the methods of `OutboxRow`. The check reads source text, so it finds a
//! method call only on `self` or `turn`. Tests are ignored.

use std::collections::BTreeSet;

use crate::cycles::{code_of, paths};
use crate::shapes::{Source, is_test};

pub(crate) const DIRECTORY: &str = "crates/journey-customer/src/";
/// The areas, lowest first. An area may use the kernel and the areas below it.
const AREAS: [&str; 6] = [
    "profile",
    "insight",
    "journeys",
    "messaging",
    "identity",
    "reporting",
];
/// Maximum number of crossing functions. A reader of one area must know those that it calls.
const CROSSING_MAX: usize = 100;
/// In an area's root file, the names of the crossing functions follow this text.
const LIST_HEADING: &str = "Other areas may call";

/// Whether a module is the root of the kernel or of an area, which only re-exports names.
pub(crate) fn is_root(module: &str) -> bool {
    let name = module.strip_prefix(DIRECTORY);
    name.is_some_and(|name| name == "kernel" || AREAS.contains(&name))
}

/// A file of an area, or the file of the hooks.
struct File<'a> {
    path: &'a str,
    text: &'a str,
    /// The index in [`AREAS`]; `None` for the hooks.
    area: Option<usize>,
}

/// Returns the violations.
pub(crate) fn check(sources: &[Source]) -> Vec<String> {
    let files = sources.iter().filter_map(|Source { path, text }| {
        let path = path.strip_prefix(DIRECTORY).filter(|_| !is_test(path))?;
        let area = area_of(path.split(['/', '.']).next()?);
        (area.is_some() || path == "kernel/hooks.rs").then_some(File { path, text, area })
    });
    let files: Vec<File<'_>> = files.collect();
    let mut findings: Vec<String> = files.iter().flat_map(upward_imports).collect();
    let mut n_crossing = 0;
    for (area, area_name) in AREAS.into_iter().enumerate() {
        let (own, others): (Vec<_>, Vec<_>) = files.iter().partition(|it| it.area == Some(area));
        let functions: Vec<_> = own.iter().flat_map(|it| turn_functions(it.text)).collect();
        let mut crossing = BTreeSet::new();
        for file in others {
            for name in called_in(file, area_name, &functions) {
                if file.area.is_some_and(|caller| caller < area) {
                    findings.push(format!(
                        "{DIRECTORY}{}: calls `{name}` of the higher area {area_name}; move the function, or add a hook",
                        file.path
                    ));
                }
                crossing.insert(name);
            }
        }
        n_crossing += crossing.len();
        let root = format!("{area_name}.rs");
        let listed = own
            .iter()
            .filter(|it| it.path == root)
            .flat_map(|it| listed_in(it.text))
            .collect();
        for name in crossing.symmetric_difference(&listed) {
            findings.push(format!(
                "{DIRECTORY}{root}: list `{name}` after \"{LIST_HEADING}\" if and only if another area calls it"
            ));
        }
    }
    if n_crossing > CROSSING_MAX {
        findings.push(format!(
            "{n_crossing} functions cross between the areas of journey-customer, at most {CROSSING_MAX}; move functions to their callers"
        ));
    }
    findings
}

fn area_of(name: &str) -> Option<usize> {
    AREAS.iter().position(|it| *it == name)
}

/// Reports the paths into a higher area, and those outside any area.
fn upward_imports(file: &File<'_>) -> Vec<String> {
    let depth = file.path.split('/').count();
    let mut findings = Vec::new();
    for path in paths(&code_of(file.text)) {
        let n_up = path.iter().take_while(|it| **it == "super").count();
        let first = if n_up == depth {
            path.get(n_up)
        } else {
            path.get(1).filter(|_| path[0] == "crate")
        };
        if let Some((&first, own)) = first.zip(file.area)
            && first != "kernel"
            && area_of(first).is_none_or(|it| it > own)
        {
            findings.push(format!(
                "{DIRECTORY}{}: imports `{}`; an area imports only from `crate::kernel` and lower areas",
                file.path,
                path.join("::")
            ));
        }
    }
    findings
}

/// Returns each turn function that is visible outside its area, and whether it is a method.
fn turn_functions(text: &str) -> Vec<(&str, bool)> {
    let declarations = ["pub(crate) fn ", "pub(crate) const fn "].into_iter();
    let found = declarations.flat_map(|it| text.match_indices(it));
    let functions = found.filter_map(|(at, declaration)| {
        let signature = text[at + declaration.len()..].split('{').next()?;
        let is_method = text[..at].ends_with(' ');
        let context = if is_method {
            text[..at].rsplit("\nimpl").next()?.lines().next()?
        } else {
            signature
        };
        let has_turn = context.contains(" Turn<") || context.contains("&Turn<");
        has_turn.then_some((signature.split(['(', '<']).next()?, is_method))
    });
    functions.collect()
}

/// Returns the names of those functions of an area that a file calls.
fn called_in<'f>(file: &File<'_>, area: &str, functions: &[(&'f str, bool)]) -> Vec<&'f str> {
    let code = code_of(file.text);
    let imports = paths(&code)
        .into_iter()
        .filter(|it| it.get(1) == Some(&area));
    let imports: Vec<&str> = imports.filter_map(|it| it.last().copied()).collect();
    let compact: String = code.split_whitespace().collect();
    let called = functions.iter().filter(|(name, is_method)| {
        let is_called = |prefix: &str, separator: &str| {
            compact.contains(&format!("{prefix}{separator}{name}("))
        };
        if *is_method {
            is_called("self", ".") || is_called("turn", ".")
        } else {
            imports.iter().any(|it| it == name || is_called(it, "::"))
        }
    });
    called.map(|(name, _)| *name).collect()
}

/// Returns the names in backticks in the paragraph that starts with [`LIST_HEADING`].
fn listed_in(root: &str) -> impl Iterator<Item = &str> {
    let (_, rest) = root.split_once(LIST_HEADING).unwrap_or_default();
    let paragraph = rest.split("\n\n").next().unwrap_or_default();
    paragraph.split('`').skip(1).step_by(2)
}

#[cfg(test)]
mod tests;
