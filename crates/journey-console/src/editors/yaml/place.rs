//! The position of a diagnostic: an excerpt of its line for the user, and UTF-16 offsets for the
//! script.

use journey_client::wire::Diagnostic;

/// The marked part of a line, with its context.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Place<'t> {
    pub(super) before: &'t str,
    pub(super) marked: &'t str,
    pub(super) after: &'t str,
    /// The UTF-16 offset of the marked part in the text.
    pub(super) from: usize,
    /// The offset of its end.
    pub(super) to: usize,
}

/// The context on either side, which is short enough for one line of the page.
const CHARS_AROUND_MAX: usize = 40;

impl<'t> Place<'t> {
    /// The API counts lines, columns and lengths in characters, starting at 1.
    pub(super) fn of(finding: &Diagnostic, text: &'t str) -> Self {
        let lines_before = usize::try_from(finding.line.saturating_sub(1)).unwrap_or(usize::MAX);
        let mut lines = text.split_inclusive('\n');
        let line_start = lines.by_ref().take(lines_before).map(str::len).sum();
        let line = text[line_start..].lines().next().unwrap_or_default();
        let (before, rest) = split_at_char(line, finding.column.saturating_sub(1));
        let (marked, after) = split_at_char(rest, finding.length);
        let from = n_units(&text[..line_start]) + n_units(before);
        Self {
            before: last_chars(before.trim_start()),
            marked,
            after: first_chars(after),
            from,
            to: from + n_units(marked),
        }
    }
}

fn n_units(text: &str) -> usize {
    text.chars().map(char::len_utf16).sum()
}

fn split_at_char(text: &str, n_chars: u32) -> (&str, &str) {
    let n_chars = usize::try_from(n_chars).unwrap_or(usize::MAX);
    let found = text.char_indices().nth(n_chars);
    text.split_at(found.map_or(text.len(), |(at, _)| at))
}

fn first_chars(text: &str) -> &str {
    let end = text.char_indices().nth(CHARS_AROUND_MAX);
    end.map_or(text, |(at, _)| &text[..at])
}

fn last_chars(text: &str) -> &str {
    let start = text.char_indices().rev().nth(CHARS_AROUND_MAX - 1);
    start.map_or(text, |(at, _)| &text[at..])
}

#[cfg(test)]
mod tests;
