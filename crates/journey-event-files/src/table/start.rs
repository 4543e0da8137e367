//! Finds the delimiter and the first row of a table whose columns only the caller can recognize.

use std::cmp::Reverse;

use journey_model::map::Delimiter;

use super::layout::{DELIMITERS, ROWS_ABOVE_HEADER_MAX, named_delimiter, rows};

/// Returns whether a row with these cells can be the first row of a table.
pub type RowTest = fn(&[String]) -> bool;

/// Where a table starts, and how its rows are split.
#[derive(Debug, Clone, Copy)]
pub(crate) struct TableStart {
    pub(crate) delimiter: Delimiter,
    /// The first line below a declaration of the delimiter, such as `sep=;`.
    pub(crate) content_line: u64,
    /// The line of the first row.
    pub(crate) line: u64,
}

impl TableStart {
    /// Finds the first row that passes the test. If it passes with several delimiters, the one that
    /// gives the most columns is used. `text` begins at `first_line`.
    pub(crate) fn find(text: &str, first_line: u64, test: RowTest) -> Option<Self> {
        let (named, n_skipped) = named_delimiter(text);
        let content_line = first_line + u64::from(n_skipped > 0);
        let delimiters = match named {
            Some(named) => vec![named],
            None => DELIMITERS.map(Delimiter::Character).to_vec(),
        };
        let candidates = delimiters.into_iter().filter_map(|delimiter| {
            let row = rows(&text[n_skipped..], content_line, delimiter)
                .take(ROWS_ABOVE_HEADER_MAX)
                .find(|row| test(&row.columns))?;
            Some((delimiter, row))
        });
        let (delimiter, row) =
            candidates.min_by_key(|(_, row)| (row.line, Reverse(row.columns.len())))?;
        Some(Self {
            delimiter,
            content_line,
            line: row.line,
        })
    }

    /// The trimmed cells of a row without its line ending.
    pub(crate) fn cells(self, row: &str) -> Vec<String> {
        let columns = self.delimiter.columns(row).unwrap_or_else(|_| {
            let is_delimiter = |letter| Delimiter::Character(letter) == self.delimiter;
            row.split(is_delimiter).map(str::to_owned).collect()
        });
        columns.iter().map(|cell| cell.trim().to_owned()).collect()
    }
}
