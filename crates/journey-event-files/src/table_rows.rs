//! Reads the rows of any table, for a caller that gives the columns their meaning.

use journey_model::map::Delimiter;
use journey_model::{LineProblem, RowEnd};

use crate::customers::remarks;
use crate::error::ReadError;
use crate::input_file::InputFile;
use crate::remark::Remark;
use crate::table::{RowTest, TableStart};
use crate::texts::{Rows, Texts};
use crate::window::Window;

/// A row that has at least one value.
#[derive(Debug)]
pub struct TableRow<'t> {
    /// The whole row, without its line ending.
    pub text: &'t str,
    /// The values, without surrounding spaces. A row with invalid quoting is split at every
    /// delimiter, so a stray quote hides no value.
    pub cells: Vec<String>,
    /// Whether the table starts with this row. Earlier rows can be titles.
    pub is_first: bool,
}

/// Passes each row or line problem to `on_row`, until it returns an error. Returns the warnings about
/// the file.
///
/// The delimiter is the one with which a row near the top passes one of the `first_row_tests`. An
/// earlier test takes precedence. If no row passes, each line is one cell.
///
/// # Errors
/// If the file cannot be read, or if `on_row` fails.
pub fn read_table<E: From<ReadError>>(
    file: &InputFile,
    first_row_tests: &[RowTest],
    mut on_row: impl FnMut(u64, Result<TableRow<'_>, LineProblem>) -> Result<(), E>,
) -> Result<Vec<Remark>, E> {
    let rows = AnyRows {
        first_row_tests,
        start: None,
    };
    let mut texts = Texts::new(Window::open(file)?, Some(rows));
    texts.read(|(line, text), rows| {
        let start = rows.and_then(|rows| rows.start);
        let row = text.map(|(_, text)| split(text, line, start));
        row.transpose().map_or(Ok(()), |row| on_row(line, row))
    })?;
    Ok(remarks(file, texts.encoding()))
}

/// Returns `None` for a row without a value, and for the line that declares the delimiter.
fn split(text: &str, line: u64, start: Option<TableStart>) -> Option<TableRow<'_>> {
    let text = text.trim_end_matches(['\r', '\n']);
    let cells = match start {
        Some(start) if line < start.content_line => return None,
        Some(start) => start.cells(text),
        None => vec![text.trim().to_owned()],
    };
    cells.iter().any(|cell| !cell.is_empty()).then(|| TableRow {
        text,
        cells,
        is_first: start.is_some_and(|start| start.line == line),
    })
}

struct AnyRows<'t> {
    first_row_tests: &'t [RowTest],
    start: Option<TableStart>,
}

impl Rows for AnyRows<'_> {
    fn detect_format(&mut self, text: &str, first_line: u64) -> Result<(), ReadError> {
        let mut tests = self.first_row_tests.iter();
        self.start = tests.find_map(|test| TableStart::find(text, first_line, *test));
        Ok(())
    }

    fn row_end(&self, text: &str) -> RowEnd {
        let delimiter = self.start.map(|start| start.delimiter);
        delimiter.unwrap_or(Delimiter::Whitespace).row_end(text)
    }
}
