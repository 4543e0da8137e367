//! Reads the events of a file, with their line numbers.

use std::fmt;
use std::sync::Arc;

use encoding_rs::Encoding;
use journey_model::{JsonEventReader, LineProblem, RowEnd};
use journey_types::{CustomerEvent, Timestamp};

use crate::equal_rows::{DuplicateRows, Rereadable};
use crate::error::ReadError;
use crate::format::LineFormat;
use crate::input_file::InputFile;
use crate::remark::Remark;
use crate::table::{MapReader, RowPlace};
use crate::texts::{Kind, Rows, Texts};
use crate::window::Window;
use crate::xes;

/// A line that is not a valid event.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BadLine {
    /// The file's display name.
    pub file: Arc<str>,
    /// The line number, starting at 1.
    pub line: u64,
    /// The reason why the line is invalid.
    pub problem: LineProblem,
    /// Whether the line appears to be delimited text, but no map was given.
    pub needs_map: bool,
}

impl fmt::Display for BadLine {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            file,
            line,
            problem,
            ..
        } = self;
        write!(formatter, "{file}:{line}: {problem}")
    }
}

/// Passes each event or invalid line to `on_event`, in file order and with its line number, until
/// it returns an error. Returns the warnings about the file.
///
/// # Errors
/// If the file cannot be read, or if `on_event` fails.
pub fn read_events<E: From<ReadError>>(
    file: &InputFile,
    format: &LineFormat,
    on_event: impl FnMut(u64, Result<CustomerEvent, BadLine>) -> Result<(), E>,
) -> Result<Vec<Remark>, E> {
    read_events_with_defaults(file, format, None, on_event)
}

/// Like [`read_events`], for the content of a record such as a broker message. `record` is its ID
/// and time, which provide the defaults for JSON events.
///
/// # Errors
/// As [`read_events`].
pub fn read_events_with_defaults<E: From<ReadError>>(
    file: &InputFile,
    format: &LineFormat,
    record: Option<(&str, Timestamp)>,
    mut on_event: impl FnMut(u64, Result<CustomerEvent, BadLine>) -> Result<(), E>,
) -> Result<Vec<Remark>, E> {
    let mapped = |map| MapReader::new(Arc::clone(map), format.defaults.clone());
    let mapped = || format.map.as_ref().map(mapped).map(MappedRows);
    let counts_rows = mapped().is_some_and(|rows| rows.0.counts_rows());
    let rereadable = counts_rows.then(|| Rereadable::open(file)).transpose()?;
    let mut window = match &rereadable {
        Some(file) => file.window()?,
        None => Window::open(file)?,
    };
    let bad = |line, problem, needs_map| BadLine {
        file: Arc::clone(file.name()),
        line,
        problem,
        needs_map,
    };
    if xes::begins_like_xml(&mut window)? {
        return xes::read(window, file.name(), &format.defaults, |line, event| {
            on_event(line, event.map_err(|problem| bad(line, problem, false)))
        });
    }
    let mut equal_rows = DuplicateRows::default();
    if let Some(file) = &rereadable {
        equal_rows = DuplicateRows::find(Texts::new(window, mapped()))?;
        window = file.window()?;
    }
    let mut texts = Texts::new(window, mapped());
    let mut json = JsonEventReader::new(format.defaults.clone());
    let mut value_idx = 0_u64;
    texts.read(|(line, text), rows| match (text, rows) {
        (Ok((Kind::Row, row)), Some(MappedRows(reader))) => {
            let place = RowPlace {
                line,
                n_equal_before: equal_rows.count_for_next_row()?,
            };
            match reader.read_row(place, row) {
                Ok(None) => Ok(()),
                Ok(Some(event)) => on_event(line, Ok(event)),
                Err(problem) => on_event(line, Err(bad(line, problem, false))),
            }
        }
        (Ok((_, text)), rows) => {
            let text = text.trim_end_matches(['\r', '\n']);
            let events = match record {
                Some((id, at)) => json.read_record(text, &format!("{id}.{value_idx}"), at),
                None => json.read(text),
            };
            value_idx += 1;
            let events = events.unwrap_or_else(|problem| vec![Err(problem)]);
            let needs_map = rows.is_none() && !begins_like_json(text);
            let mut events = events.into_iter();
            events.try_for_each(|event| {
                on_event(line, event.map_err(|problem| bad(line, problem, needs_map)))
            })
        }
        (Err(problem), _) => on_event(line, Err(bad(line, problem, false))),
    })?;
    Ok(remarks(file.name(), &json, &texts))
}

fn remarks(name: &Arc<str>, json: &JsonEventReader, texts: &Texts<MappedRows>) -> Vec<Remark> {
    let mut remarks = Vec::new();
    if !json.ignored().is_empty() {
        remarks.push(Remark::ignored_fields(name, json.ignored()));
    }
    if let Some(encoding) = texts.encoding() {
        let remedy = "`encoding` in the map's `format`";
        remarks.push(Remark::encoding_guessed(name, encoding, remedy));
    }
    let n_totals = texts.rows().map_or(0, |rows| rows.0.n_totals());
    if n_totals > 0 {
        remarks.push(Remark::skipped_totals(name, n_totals));
    }
    remarks
}

fn begins_like_json(text: &str) -> bool {
    let text = text.trim_start();
    let is_id = |rest: &str| rest.starts_with(|c: char| c.is_ascii_alphanumeric());
    text.starts_with(['[', '"']) || text.strip_prefix('{').is_some_and(|rest| !is_id(rest))
}

/// The rows of a table of events.
pub(crate) struct MappedRows(pub(crate) MapReader);

impl Rows for MappedRows {
    fn detect_format(&mut self, text: &str, first_line: u64) -> Result<(), ReadError> {
        self.0.look_at(text, first_line);
        Ok(())
    }

    fn row_end(&self, text: &str) -> RowEnd {
        self.0.row_end(text)
    }

    fn encoding(&self) -> Option<&'static Encoding> {
        self.0.encoding()
    }
}
