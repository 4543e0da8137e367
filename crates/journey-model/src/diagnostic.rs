//! The diagnostics of `check`: location, problem and suggested fix.

pub(crate) mod problems;

use std::fmt::{self, Write as _};
use std::ops::Range;

use crate::limits::DIAGNOSTIC_TEXT_SIZE_BYTES_MAX;

/// The severity of a diagnostic.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    /// Blocks publishing.
    Error,
    /// Probably a mistake; publishing is allowed.
    Warning,
}

impl fmt::Display for Severity {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Error => "error",
            Self::Warning => "warning",
        })
    }
}

/// One problem of an authored file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Diagnostic {
    /// The severity.
    pub severity: Severity,
    /// The file.
    pub source_name: String,
    /// The line, from 1.
    pub line: u32,
    /// The column in characters, from 1.
    pub column: u32,
    /// Characters to underline on that line, at least 1.
    pub length: u32,
    /// Describes the problem. No full stop.
    pub message: String,
    /// The suggested fix.
    pub suggestion: Option<String>,
    /// The text of the line; of a long line, only the part around the column.
    pub line_text: String,
    /// The characters of `line_text` before the column.
    pub(crate) n_chars_before: usize,
    /// The path that the diagnostic reports as possibly absent.
    pub(crate) absent_path: Option<String>,
}

impl Diagnostic {
    /// A warning about a whole document, shown at the start of that document.
    #[must_use]
    pub fn of_document(source: &Source, document: &str, message: String, suggestion: &str) -> Self {
        let start = source.text.find(document).unwrap_or(0);
        let lines = document.split_inclusive('\n');
        let above = lines.take_while(|line| line.trim().is_empty() || line.starts_with('#'));
        let start = start + above.map(str::len).sum::<usize>();
        let length = source.text[start..].lines().next().map_or(1, str::len);
        Self {
            suggestion: Some(suggestion.to_owned()),
            ..Self::at(Severity::Warning, source, start..start + length, message)
        }
    }

    /// A warning about a trait, shown where the document names it, or else at the document's start.
    #[must_use]
    pub fn of_trait(
        source: &Source,
        document: &str,
        name: &str,
        message: String,
        suggestion: &str,
    ) -> Self {
        let is_in_name = |letter: char| letter.is_alphanumeric() || letter == '_';
        let is_read = |start: &usize| {
            let before = document[..*start].trim_end_matches(['.', '?', '[', '"', '\'', '\\']);
            before.ends_with("traits") && !document[start + name.len()..].starts_with(is_in_name)
        };
        let read = document
            .match_indices(name)
            .map(|(start, _)| start)
            .find(is_read);
        let Some((offset, read)) = source.text.find(document).zip(read) else {
            return Self::of_document(source, document, message, suggestion);
        };
        let start = offset + read;
        Self {
            suggestion: Some(suggestion.to_owned()),
            ..Self::at(
                Severity::Warning,
                source,
                start..start + name.len(),
                message,
            )
        }
    }

    /// A problem with the bytes `range` of a source.
    pub(crate) fn at(
        severity: Severity,
        source: &Source,
        range: Range<usize>,
        message: String,
    ) -> Self {
        let text = source.text.as_str();
        let start = floor_char_boundary(text, range.start);
        let line_start = text[..start].rfind('\n').map_or(0, |newline| newline + 1);
        let line_end = text[line_start..]
            .find('\n')
            .map_or(text.len(), |length| line_start + length);
        let line_text = text[line_start..line_end].trim_end_matches('\r');
        let end = floor_char_boundary(text, range.end).min(line_start + line_text.len());
        let marked = text.get(start..end).unwrap_or("").trim_end();
        let column = text[line_start..start].chars().count();
        let (line_text, n_chars_before) = shown_part(line_text, column);
        Self {
            severity,
            source_name: truncated(&source.name),
            line: count(text[..line_start].matches('\n').count() + 1),
            column: count(column + 1),
            length: count(marked.chars().count().max(1)),
            message,
            suggestion: None,
            line_text,
            n_chars_before,
            absent_path: None,
        }
    }

    /// The trait that this diagnostic reports as possibly absent.
    #[must_use]
    pub fn absent_trait(&self) -> Option<&str> {
        let path = self.absent_path.as_deref()?;
        let traits = path.strip_prefix("customer.traits.")?;
        traits.split(['.', '[']).next()
    }

    /// The problem as it is shown: message, place, line with the offending text underlined,
    /// suggestion.
    #[must_use]
    pub fn render(&self) -> String {
        let number = self.line.to_string();
        let margin = " ".repeat(number.len());
        let (line, before) = (&self.line_text, self.n_chars_before);
        // Keep tabs, so that the carets align with the text in any terminal.
        let indent: String = line
            .chars()
            .chain(std::iter::repeat(' '))
            .take(before)
            .map(|c| if c == '\t' { '\t' } else { ' ' })
            .collect();
        let length = usize::try_from(self.length).unwrap_or(usize::MAX);
        let length_max = line.chars().count().saturating_sub(before).max(1);
        let carets = "^".repeat(length.min(length_max));
        let mut out = format!("{}: {}\n", self.severity, self.message);
        let place = format!("{}:{}:{}", self.source_name, self.line, self.column);
        let written = write!(
            out,
            "{margin}--> {place}\n{margin} |\n{number} | {line}\n{margin} | {indent}{carets}\n",
        );
        written.expect("writing to a String cannot fail");
        if let Some(suggestion) = &self.suggestion {
            writeln!(out, "{margin} = {suggestion}").expect("writing to a String cannot fail");
        }
        out
    }
}

impl fmt::Display for Diagnostic {
    /// The first line of the rendering with its place: `meter.yaml:3:5: error: …`.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            formatter,
            "{}:{}:{}: {}: {}",
            self.source_name, self.line, self.column, self.severity, self.message
        )
    }
}

/// Maximum number of characters shown of a line, in total and before the offending text. This keeps
/// the output readable for a minified file.
const SHOWN_CHARS_MAX: usize = 160;
const SHOWN_BEFORE_MAX: usize = 80;

/// The excerpt of a line to show, and the number of its characters before the column.
fn shown_part(line: &str, column: usize) -> (String, usize) {
    if line.chars().count() <= SHOWN_CHARS_MAX {
        return (line.to_owned(), column);
    }
    let cut = column.saturating_sub(SHOWN_BEFORE_MAX);
    let mut part: String = line.chars().skip(cut).take(SHOWN_CHARS_MAX).collect();
    if line.chars().count() > cut + SHOWN_CHARS_MAX {
        part.push('…');
    }
    if cut == 0 {
        return (part, column);
    }
    (format!("…{part}"), column - cut + 1)
}

/// A copy of the text that fits the limit for a diagnostic.
pub(crate) fn truncated(text: &str) -> String {
    match text.split_at(floor_char_boundary(text, DIAGNOSTIC_TEXT_SIZE_BYTES_MAX)) {
        (whole, "") => whole.to_owned(),
        (start, _) => format!("{start}…"),
    }
}

fn count(number: usize) -> u32 {
    u32::try_from(number).unwrap_or(u32::MAX)
}

fn floor_char_boundary(text: &str, at: usize) -> usize {
    let mut at = at.min(text.len());
    while !text.is_char_boundary(at) {
        at -= 1;
    }
    at
}

/// One file or other text input.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Source {
    /// The name in diagnostics, such as a path or `<stdin>`.
    pub name: String,
    /// Its text: one or more YAML documents.
    pub text: String,
}

impl Source {
    /// A source of that name and text.
    #[must_use]
    pub fn new(name: impl Into<String>, text: impl Into<String>) -> Self {
        Self {
            name: name.into(),
            text: text.into(),
        }
    }
}

#[cfg(test)]
mod tests;
