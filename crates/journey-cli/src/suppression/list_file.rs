//! Parses a suppression list: one address per line, or CSV as email providers export it.
//!
//! An unreadable reason or time is a warning and not an error, because the address must be
//! suppressed anyway.

mod rows;
mod text;
mod values;

use journey_customer::Address;
use journey_types::Timestamp;

use self::rows::{Row, rows};
pub(super) use self::text::read;
use crate::arguments::SuppressionReason;

/// Rows that are searched for the header. A title and a few notes may precede it.
const ROWS_ABOVE_HEADER_MAX: usize = 50;
const DELIMITERS: [char; 4] = [',', ';', '\t', '|'];

/// Column names, as [`values::word`] writes them. An earlier name takes precedence.
const ADDRESS_COLUMNS: [&str; 9] = [
    "email",
    "emailaddress",
    "recipient",
    "recipientemail",
    "address",
    "phone",
    "phonenumber",
    "mobile",
    "token",
];
const REASON_COLUMNS: [&str; 4] = ["reason", "suppressionreason", "type", "status"];
const TIME_COLUMNS: [&str; 9] = [
    "since",
    "suppressedat",
    "createdat",
    "created",
    "time",
    "timestamp",
    "date",
    "lastupdatetime",
    "updatedat",
];

/// One address of a list. `None` means that the file does not give the value.
#[derive(Debug, Default)]
pub(super) struct Entry {
    pub(super) line: u64,
    pub(super) address: String,
    pub(super) channel: Option<String>,
    pub(super) reason: Option<SuppressionReason>,
    pub(super) since: Option<Timestamp>,
}

/// The content of a file. Each message comes with its line number.
#[derive(Debug, Default)]
pub(super) struct List {
    pub(super) entries: Vec<Entry>,
    /// Lines that were skipped.
    pub(super) errors: Vec<(u64, String)>,
    pub(super) warnings: Vec<(u64, String)>,
}

pub(super) fn parse(text: &str) -> List {
    match DELIMITERS.into_iter().find_map(|it| Header::find(text, it)) {
        Some(header) if header.names.len() > 1 => parse_table(text, &header),
        header => parse_lines(text, header.map_or(0, |it| it.line)),
    }
}

struct Header {
    line: u64,
    delimiter: char,
    names: Vec<String>,
}

impl Header {
    fn find(text: &str, delimiter: char) -> Option<Self> {
        // Rows above the header are skipped, so none of them may be an address.
        let is_data = |row: &Row| {
            let address = row.cells.first().and_then(|it| Address::new(it));
            address.is_some_and(|it| it.is_email() && !it.as_str().contains(' '))
        };
        let rows = rows(text, delimiter).take(ROWS_ABOVE_HEADER_MAX);
        let mut headers = rows.take_while(|row| !is_data(row)).map(|row| Self {
            line: row.line,
            delimiter,
            names: row.cells.iter().map(|it| values::word(it)).collect(),
        });
        headers.find(|it| it.columns(&ADDRESS_COLUMNS).next().is_some())
    }

    /// The positions of the columns that have one of the names.
    fn columns(&self, names: &[&str]) -> impl Iterator<Item = usize> {
        let position = |name: &&str| self.names.iter().position(|it| it == name);
        names.iter().filter_map(position)
    }
}

fn parse_lines(text: &str, header_line: u64) -> List {
    let lines = (1..).zip(text.lines()).filter(|(it, _)| *it > header_line);
    let entries = lines.filter_map(|(line, text)| {
        // Spreadsheets add quotes and empty columns.
        let text = text.trim_matches(|it: char| it.is_whitespace() || DELIMITERS.contains(&it));
        let unquoted = text.strip_prefix('"').and_then(|it| it.strip_suffix('"'));
        let address = unquoted.unwrap_or(text).trim();
        let is_comment = address.starts_with("```") || address.starts_with("# ");
        (!address.is_empty() && !is_comment).then(|| Entry {
            line,
            address: address.to_owned(),
            ..Entry::default()
        })
    });
    List {
        entries: entries.collect(),
        ..List::default()
    }
}

fn parse_table(text: &str, header: &Header) -> List {
    let mut list = List::default();
    let mut address_columns = header.columns(&ADDRESS_COLUMNS);
    let address = address_columns.next();
    for ignored in address_columns {
        let (number, name) = (ignored + 1, &header.names[ignored]);
        let message = format!("warning: column {number} ({name}) is not imported");
        list.warnings.push((header.line, message));
    }
    let channel = header.columns(&["channel"]).next();
    let mut reasons = OptionalColumn::new(header.columns(&REASON_COLUMNS).next());
    let mut times = OptionalColumn::new(header.columns(&TIME_COLUMNS).next());
    for row in rows(text, header.delimiter).filter(|it| it.line > header.line) {
        let Some(address) = row.cell(address) else {
            let message = "the address column is empty".to_owned();
            list.errors.push((row.line, message));
            continue;
        };
        list.entries.push(Entry {
            line: row.line,
            address: address.to_owned(),
            channel: row.cell(channel).map(str::to_owned),
            reason: reasons.read(&row, values::reason),
            since: times.read(&row, values::time),
        });
    }
    let unknown = "is not bounced, complained or manual; the value of --reason is used";
    list.warnings.extend(reasons.warning(unknown));
    let unknown = "is not an unambiguous time such as 2026-01-05 09:30; the current time is used";
    list.warnings.extend(times.warning(unknown));
    list
}

/// A column whose unreadable values are summarized in one warning.
struct OptionalColumn {
    position: Option<usize>,
    first_unreadable: Option<(u64, String)>,
    n_unreadable: usize,
}

impl OptionalColumn {
    const fn new(position: Option<usize>) -> Self {
        Self {
            position,
            first_unreadable: None,
            n_unreadable: 0,
        }
    }

    fn read<T>(&mut self, row: &Row, parse: fn(&str) -> Option<T>) -> Option<T> {
        let text = row.cell(self.position)?;
        let value = parse(text);
        if value.is_none() {
            self.n_unreadable += 1;
            let first = &mut self.first_unreadable;
            first.get_or_insert_with(|| (row.line, text.to_owned()));
        }
        value
    }

    fn warning(self, problem: &str) -> Option<(u64, String)> {
        let (line, text) = self.first_unreadable?;
        let others = match self.n_unreadable {
            1 => String::new(),
            count => format!(" ({count} lines in total)"),
        };
        Some((line, format!("warning: `{text}` {problem}{others}")))
    }
}

#[cfg(test)]
mod tests;
