//! Reads customer lists: one ID or JSON value per line, or a table with an ID column.

use std::cell::RefCell;
use std::io::Read;
use std::sync::Arc;

use encoding_rs::Encoding;
use journey_model::{LineProblem, RowEnd};

use crate::error::ReadError;
use crate::input_file::InputFile;
use crate::remark::Remark;
use crate::table::{ContactStatus, CustomerListReader, ImportOptions, ImportPlan, ImportTable};
use crate::texts::{Kind, Rows, Texts};
use crate::window::{Window, sniff};
use crate::zip_file::{self, Entry, ZipFile};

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

/// Reads a whole list of customers with their traits and consent: a table, JSON objects, or a ZIP
/// archive with one table or with the files of a Mailchimp export.
///
/// # Errors
/// When the file cannot be read completely, or has no valid header.
pub fn read_import_list(
    file: &InputFile,
    options: ImportOptions,
) -> Result<(ImportPlan, Vec<Remark>), ReadError> {
    let reading = |source| ReadError::Reading {
        file: Arc::clone(file.name()),
        source,
    };
    let (start, reader) = sniff(file.open()?).map_err(reading)?;
    if !zip_file::SIGNATURES.contains(&start.as_slice()) {
        let (table, remarks) = read_rows(file, reader, options)?;
        return Ok((finish(file, table)?, remarks));
    }
    let bytes = file.bytes().map_or_else(
        || {
            let mut bytes = Vec::new();
            let mut reader = reader.take(options.size_bytes_max as u64 + 1);
            reader.read_to_end(&mut bytes).map(|_| bytes.into())
        },
        Ok,
    );
    let zip = ZipFile::open(bytes.map_err(reading)?, options.size_bytes_max);
    read_zip(file, zip.map_err(|it| no_table(file, it))?, &options)
}

fn read_zip(
    file: &InputFile,
    mut zip: ZipFile,
    options: &ImportOptions,
) -> Result<(ImportPlan, Vec<Remark>), ReadError> {
    let entries = zip.entries().map_err(|it| no_table(file, it))?;
    let (mut lists, others): (Vec<_>, Vec<_>) = entries.into_iter().partition(Entry::is_csv);
    let status = |entry: &Entry| ContactStatus::of_file(&entry.name);
    // Skipping such a file could lose opt-outs.
    if let Some(Entry { name, .. }) = others.iter().find(|entry| status(entry).is_some()) {
        return Err(no_table(
            file,
            format!("{name} is not a CSV file; save it as CSV"),
        ));
    }
    let mut read = |entry: &Entry| {
        let bytes = zip.unpack(entry).map_err(|it| no_table(file, it))?;
        let part = file.unpacked(&entry.name, bytes);
        let (table, remarks) = read_rows(&part, part.open()?, options.clone())?;
        Ok::<_, ReadError>((part, table, remarks))
    };
    match &lists[..] {
        [] => {
            return Err(ReadError::NoText {
                file: Arc::clone(file.name()),
                kind: "a workbook, or an archive without CSV files; save the list as CSV",
            });
        }
        [only] if status(only).is_none() => {
            let (part, table, remarks) = read(only)?;
            return Ok((finish(&part, table)?, remarks));
        }
        _ => lists.sort_by_key(status),
    }
    let (mut joined, mut all_remarks) = (ImportTable::new(options.clone()), Vec::new());
    for entry in &lists {
        let (part, table, remarks) = read(entry)?;
        drop(part);
        all_remarks.extend(remarks);
        let appended = joined.append(&entry.name, table);
        appended.map_err(|problem| no_table(file, problem.to_string()))?;
    }
    Ok((finish(file, joined)?, all_remarks))
}

fn read_rows(
    file: &InputFile,
    reader: Box<dyn Read>,
    options: ImportOptions,
) -> Result<(ImportTable, Vec<Remark>), ReadError> {
    let table = RefCell::new(ImportTable::new(options));
    let rows = ImportRows {
        name: file.name(),
        table: &table,
    };
    let mut texts = Texts::new(Window::of(Arc::clone(file.name()), reader)?, Some(rows));
    texts.read(|(line, text), _| {
        let pushed = text.and_then(|(kind, row)| match kind {
            Kind::Row => table.borrow_mut().push(line, row),
            Kind::Json => table.borrow_mut().push_json(line, row),
        });
        pushed.map_err(|problem| no_table(file, format!("line {line}: {problem}")))
    })?;
    let remarks = remarks(file, texts.encoding());
    drop(texts);
    Ok((table.into_inner(), remarks))
}

fn finish(file: &InputFile, table: ImportTable) -> Result<ImportPlan, ReadError> {
    let plan = table.finish();
    let plan = plan.map_err(|problem| no_table(file, problem.to_string()))?;
    Ok(plan.with_file_name(file.name()))
}

fn no_table(file: &InputFile, problem: String) -> ReadError {
    ReadError::NoTable {
        file: Arc::clone(file.name()),
        problem,
    }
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
