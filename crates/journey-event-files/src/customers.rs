//! Lists of customers: ids or JSON, one a line, or a table with an id column.

use std::cell::RefCell;
use std::sync::Arc;

use encoding_rs::Encoding;
use journey_model::{
    CustomerListReader, ImportOptions, ImportPlan, ImportTable, LineProblem, RowEnd,
};

use crate::error::ReadError;
use crate::input_file::InputFile;
use crate::remark::Remark;
use crate::texts::{Kind, Rows, Texts};
use crate::window::Window;

/// One of a list.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Listed<'t> {
    /// An id and nothing else.
    Id(&'t str),
    /// The text of a JSON value.
    Json(&'t str),
}

/// Reads a list and gives each customer, or what is wrong with a line, to `take`, until it asks to
/// stop. Answers what there is to remark on the file.
///
/// # Errors
/// When the list cannot be read, and whatever `take` fails with.
pub fn read_customers<E: From<ReadError>>(
    file: &InputFile,
    mut take: impl FnMut(u64, Result<Listed<'_>, LineProblem>) -> Result<(), E>,
) -> Result<Vec<Remark>, E> {
    let rows = ListRows {
        name: Arc::clone(file.name()),
        reader: CustomerListReader::default(),
    };
    let mut texts = Texts::new(Window::open(file)?, Some(rows));
    texts.read(|(line, text), rows| match (text, rows) {
        (Ok((Kind::Row, row)), Some(rows)) => match rows.reader.read_row(line, row) {
            Ok(None) => Ok(()),
            Ok(Some(id)) => take(line, Ok(Listed::Id(&id))),
            Err(problem) => take(line, Err(problem)),
        },
        (Ok((_, text)), _) => take(line, Ok(Listed::Json(text))),
        (Err(problem), _) => take(line, Err(problem)),
    })?;
    Ok(remarks(file, texts.encoding()))
}

/// Reads a whole table of customers with their traits and consent.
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
            Kind::Json => {
                let message = "the line is JSON; send JSON events with `journeyctl ingest`";
                Err(LineProblem::new("not_a_table", message))
            }
        });
        pushed.map_err(|problem| no_table(format!("line {line}: {problem}")))
    })?;
    let remarks = remarks(file, texts.encoding());
    drop(texts);
    let plan = table.into_inner().finish();
    Ok((plan.map_err(|it| no_table(it.to_string()))?, remarks))
}

fn remarks(file: &InputFile, guessed: Option<&'static Encoding>) -> Vec<Remark> {
    let remedy = "the encoding to UTF-8 where the list is saved";
    let remark = guessed.map(|encoding| Remark::encoding_guessed(file.name(), encoding, remedy));
    remark.into_iter().collect()
}

struct ImportRows<'t> {
    name: &'t Arc<str>,
    table: &'t RefCell<ImportTable>,
}

impl Rows for ImportRows<'_> {
    fn look_at(&mut self, text: &str, first_line: u64) -> Result<(), ReadError> {
        let looked = self.table.borrow_mut().look_at(text, first_line);
        looked.map_err(|problem| ReadError::NoTable {
            file: Arc::clone(self.name),
            problem: problem.to_string(),
        })
    }

    fn row_end(&self, text: &str) -> RowEnd {
        self.table.borrow().row_end(text)
    }

    fn encoding(&self) -> Option<&'static Encoding> {
        None
    }
}

struct ListRows {
    name: Arc<str>,
    reader: CustomerListReader,
}

impl Rows for ListRows {
    fn look_at(&mut self, text: &str, first_line: u64) -> Result<(), ReadError> {
        let looked = self.reader.look_at(text, first_line);
        looked.map_err(|problem| ReadError::NoTable {
            file: Arc::clone(&self.name),
            problem: problem.to_string(),
        })
    }

    fn row_end(&self, text: &str) -> RowEnd {
        self.reader.row_end(text)
    }

    fn encoding(&self) -> Option<&'static Encoding> {
        None
    }
}
