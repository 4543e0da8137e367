//! Splits text into rows, and rows into columns.
//!
//! Stricter than CSV libraries, because an unclosed quote or text after a closing quote shifts all
//! later columns.

/// The column separator.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Delimiter {
    /// Any run of spaces and tabs. Leading and trailing whitespace is ignored.
    Whitespace,
    /// One character. A column may be enclosed in double quotes, where `""` escapes a quote.
    Character(char),
}

/// The end of a row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RowEnd {
    /// The row's size in bytes, including its line ending.
    At(usize),
    /// The row does not end within the text.
    Beyond,
}

/// The size of the first line, including its ending (`\n`, `\r\n` or `\r`). Returns `None` if the
/// line does not end within the text.
#[must_use]
pub fn line_size_bytes(text: &[u8]) -> Option<usize> {
    let end = memchr::memchr2(b'\n', b'\r', text)?;
    match text[end..] {
        [b'\r', b'\n', ..] => Some(end + 2),
        // Whether `\n` follows is not known yet.
        [b'\r'] => None,
        _ => Some(end + 1),
    }
}

/// Counts line endings. The text must not be cut inside a line ending.
#[must_use]
pub fn n_line_ends(text: &[u8]) -> u64 {
    let mut rest = text;
    let mut n_line_ends = 0;
    while let Some(size_bytes) = line_size_bytes(rest) {
        n_line_ends += 1;
        rest = &rest[size_bytes..];
    }
    n_line_ends + u64::from(rest.ends_with(b"\r"))
}

impl Delimiter {
    /// Finds the end of the first row, which can span lines inside quotes. A row with invalid
    /// quoting ends at its first line.
    pub fn row_end(self, text: &str) -> RowEnd {
        let Some(first_line) = line_size_bytes(text.as_bytes()) else {
            return RowEnd::Beyond;
        };
        let Self::Character(delimiter) = self else {
            return RowEnd::At(first_line);
        };
        if !text[..first_line].contains('"') {
            return RowEnd::At(first_line);
        }
        let mut rest = text;
        loop {
            if let Some(quoted) = rest.strip_prefix('"') {
                match quoted_column(quoted) {
                    Some((_, after)) => rest = after,
                    None => return RowEnd::Beyond,
                }
            } else {
                let end = rest.find([delimiter, '\n', '\r']);
                rest = &rest[end.unwrap_or(rest.len())..];
            }
            if let Some(next) = rest.strip_prefix(delimiter) {
                rest = next;
                continue;
            }
            return match (rest.chars().next(), line_size_bytes(rest.as_bytes())) {
                (Some('\n' | '\r'), Some(line_end)) => {
                    RowEnd::At(text.len() - rest.len() + line_end)
                }
                (Some('\r') | None, None) => RowEnd::Beyond,
                _ => RowEnd::At(first_line),
            };
        }
    }

    /// The columns of a row without its line end.
    ///
    /// # Errors
    /// A message that describes the quoting error.
    pub fn columns(self, row: &str) -> Result<Vec<String>, String> {
        match self {
            Self::Whitespace => Ok(row.split_whitespace().map(str::to_owned).collect()),
            Self::Character(delimiter) => quoted_columns(row, delimiter),
        }
    }

    /// The spelling in a map document.
    pub(super) fn word(self) -> String {
        match self {
            Self::Whitespace => "whitespace".to_owned(),
            Self::Character(delimiter) => delimiter.to_string(),
        }
    }
}

fn quoted_columns(row: &str, delimiter: char) -> Result<Vec<String>, String> {
    let mut columns = Vec::new();
    let mut rest = row;
    loop {
        let (column, after) = if let Some(quoted) = rest.strip_prefix('"') {
            quoted_column(quoted)
                .ok_or_else(|| "a quoted column is never closed on its line".to_owned())?
        } else {
            let end = rest.find(delimiter).unwrap_or(rest.len());
            (rest[..end].to_owned(), &rest[end..])
        };
        columns.push(column);
        match after.strip_prefix(delimiter) {
            Some(next) => rest = next,
            None if after.is_empty() => return Ok(columns),
            None => {
                let n = columns.len();
                return Err(format!("column {n} continues after its closing quote"));
            }
        }
    }
}

/// Splits the text at the closing quote. Returns `None` if the quote is not closed.
fn quoted_column(text: &str) -> Option<(String, &str)> {
    let mut column = String::new();
    let mut rest = text;
    loop {
        let quote = rest.find('"')?;
        column.push_str(&rest[..quote]);
        rest = &rest[quote + 1..];
        match rest.strip_prefix('"') {
            Some(after) => {
                column.push('"');
                rest = after;
            }
            None => return Some((column, rest)),
        }
    }
}
