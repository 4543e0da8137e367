//! Formatting rules for the prose of the manual.

use super::{fence, pages};

/// Longer lines are hard to read in a terminal and in a diff.
const LINE_CHARACTERS_MAX: usize = 120;

/// The numbers of the prose lines that are too long. Tables and code blocks cannot be wrapped.
fn long_lines(page: &str) -> Vec<usize> {
    let mut is_code = false;
    let mut numbers = Vec::new();
    for (number, line) in (1..).zip(page.lines()) {
        is_code ^= fence(line).is_some();
        let is_prose = !is_code && !line.trim_start().starts_with('|');
        if is_prose && line.chars().count() > LINE_CHARACTERS_MAX {
            numbers.push(number);
        }
    }
    numbers
}

#[test]
fn only_tables_and_code_blocks_are_exempt_from_the_line_limit() {
    let full = "é".repeat(LINE_CHARACTERS_MAX);
    let page = format!("{full}\n{full}.\n| {full} |\n  ```sh\n{full}.\n  ```\n- {full}\n");
    assert_eq!(long_lines(&page), [2, 7]);
}

#[test]
fn no_prose_line_is_too_long() -> anyhow::Result<()> {
    let mut places = Vec::new();
    for (name, page) in pages()? {
        let numbers = long_lines(&page).into_iter();
        places.extend(numbers.map(|number| format!("{name}:{number}")));
    }
    assert!(
        places.is_empty(),
        "wrap these lines at {LINE_CHARACTERS_MAX} characters:\n{}",
        places.join("\n")
    );
    Ok(())
}
