//! Requires `#[without_lifetime_bounds]` on the `#[async_trait]` implementations that borrow the
//! node. Without it, each method takes seconds to compile; `journey-macros` explains why.

use crate::shapes::{Source, is_test};

const DIRECTORIES: [&str; 3] = [
    "crates/journey-membership/src/",
    "crates/journey-node/src/",
    "crates/journey-server/src/",
];
const ASYNC_TRAIT: &str = "#[tonic::async_trait]";
const REQUIRED: &str = "#[journey_macros::without_lifetime_bounds]";

/// Returns the violations. Tests are exempt.
pub(crate) fn check(sources: &[Source]) -> Vec<String> {
    let mut findings = Vec::new();
    for Source { path, text } in sources {
        if is_test(path) || !DIRECTORIES.iter().any(|it| path.starts_with(it)) {
            continue;
        }
        let lines: Vec<&str> = text.lines().map(str::trim).collect();
        for (line_idx, line) in lines.iter().enumerate() {
            let below = &lines[line_idx + 1..];
            if *line == ASYNC_TRAIT && is_impl(below) && below.first() != Some(&REQUIRED) {
                findings.push(format!(
                    "{path}:{}: add `{REQUIRED}` below `{ASYNC_TRAIT}` to keep the build fast",
                    line_idx + 1
                ));
            }
        }
    }
    findings
}

/// Whether the first item in these lines is an `impl` block.
fn is_impl(lines: &[&str]) -> bool {
    let item = lines.iter().find(|line| !line.starts_with(['#', '/']));
    item.is_some_and(|line| line.starts_with("impl"))
}

#[cfg(test)]
mod tests;
