//! Reads customer lists: one ID or JSON value per line, or a table with an ID column.

use std::cell::RefCell;
use std::sync::Arc;

use encoding_rs::Encoding;
use journey_model::{LineProblem, RowEnd};

use crate::error::ReadError;
use crate::input_file::InputFile;
use crate::remark::Remark;
use crate::table::{CustomerListReader, ImportOptions, ImportPlan, ImportTable};
use crate::texts::{Kind, Rows, Texts};
use crate::window::Window;

/// An entry of a customer list.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Listed<'t> {
    /// A bare customer ID.
    Id(&'t str),
    /// The text of a JSON value.
    Json(&'t str),
}

/// Passes each customer or line problem to `on_entry`, until it returns an error. Returns the
/// warnings about the file.
///
/// # Errors
/// If the list cannot be read, or if `on_entry` fails.
pub fn read_customers<E: From<ReadError>>(
    file: &InputFile,
    mut on_entry: impl FnMut(u64, Result<Listed<'_>, LineProblem>) -> Result<(), E>,
) -> Result<Vec<Remark>, E> {
    let rows = ListRows {
        name: Arc::clone(file.name()),
        reader: CustomerListReader::default(),
    };
    let mut texts = Texts::new(Window::open(file)?, Some(rows));
    texts.read(|(line, text), rows| match (text, rows) {
        (Ok((Kind::Row, row)), Some(rows)) => match rows.reader.read_row(line, row) {
            Ok(None) => Ok(()),
            Ok(Some(id)) => on_entry(line, Ok(Listed::Id(&id))),
            Err(problem) => on_entry(line, Err(problem)),
        },
        (Ok((_, text)), _) => on_entry(line, Ok(Listed::Json(text))),
        (Err(problem), _) => on_entry(line, Err(problem)),
    })?;
    Ok(remarks(file, texts.encoding()))
}

/// Reads a whole list of customers with their traits and consent: a table, or JSON objects.
///
/// # Errors
/// When the file cannot be read completely, or has no valid header.
pub fn read_import_list(
    file: &InputFile,
    options: ImportOptions,
) -> Result<(ImportPlan, Vec<Remark>), ReadError> {
    let no_table = |problem: String| ReadError::NoTable {
        file: Arc::clone(file.name()),
        problem,
    };
    let table = RefCell::new(ImportTable::new(options));
    let rows = ImportRows {
        name: file.name(),
        table: &table,
    };
    let mut texts = Texts::new(Window::open(file)?, Some(rows));
    texts.read(|(line, text), _| {
        let pushed = text.and_then(|(kind, row)| match kind {
            Kind::Row => table.borrow_mut().push(line, row),
            Kind::Json => table.borrow_mut().push_json(line, row),
        });
        pushed.map_err(|problem| no_table(format!("line {line}: {problem}")))
    })?;
    let remarks = remarks(file, texts.encoding());
    drop(texts);
    let plan = table.into_inner().finish();
    let plan = plan.map_err(|problem| no_table(problem.to_string()))?;
    Ok((plan.with_file_name(file.name()), remarks))
}

/// The warning about a list in a legacy encoding.
pub(crate) fn remarks(file: &InputFile, guessed: Option<&'static Encoding>) -> Vec<Remark> {
    let remedy = "the encoding to UTF-8 where the list is saved";
    let remark = guessed.map(|encoding| Remark::encoding_guessed(file.name(), encoding, remedy));
    remark.into_iter().collect()
}

struct ImportRows<'t> {
    name: &'t Arc<str>,
    table: &'t RefCell<ImportTable>,
}

impl Rows for ImportRows<'_> {
    fn detect_format(&mut self, text: &str, first_line: u64) -> Result<(), ReadError> {
        let result = self.table.borrow_mut().look_at(text, first_line);
        result.map_err(|problem| ReadError::NoTable {
            file: Arc::clone(self.name),
            problem: problem.to_string(),
        })
    }

    fn row_end(&self, text: &str) -> RowEnd {
        self.table.borrow().row_end(text)
    }
}

struct ListRows {
    name: Arc<str>,
    reader: CustomerListReader,
}

impl Rows for ListRows {
    fn detect_format(&mut self, text: &str, first_line: u64) -> Result<(), ReadError> {
        let result = self.reader.look_at(text, first_line);
        result.map_err(|problem| ReadError::NoTable {
            file: Arc::clone(&self.name),
            problem: problem.to_string(),
        })
    }

    fn row_end(&self, text: &str) -> RowEnd {
        self.reader.row_end(text)
    }
}
