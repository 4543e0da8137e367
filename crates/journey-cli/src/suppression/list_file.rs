//! Parses a suppression list: one address per line, or CSV as email providers export it.
//!
//! An unreadable reason or time is a warning and not an error, because the address must be
//! suppressed anyway.

mod values;

use journey_customer::messaging::Address;
use journey_event_files::{InputFile, Remark, RowTest, TableRow, find_address_column, read_table};
use journey_types::Timestamp;

use crate::arguments::SuppressionReason;

/// The largest list, after decompression: several million addresses, held in memory.
const LIST_SIZE_BYTES_MAX: usize = 256 * 1024 * 1024;
/// Maximum number of rows in a suppression list. Short and invalid rows take memory too.
const LIST_ROWS_MAX: usize = 10_000_000;
/// Characters that separate columns. No single address contains one.
const DELIMITERS: [char; 4] = [',', ';', '|', '\t'];

/// Rows above a header are skipped, so a row that starts with an address ends the search for one. An
/// address in a later column counts only without a header, because a title can name its author.
const FIRST_ROW_TESTS: [RowTest; 2] = [
    |cells| is_header(cells) || cells.first().is_some_and(|cell| is_address(cell)),
    |cells| cells.iter().any(|cell| is_address(cell)),
];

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
/// How many of the first [`ADDRESS_COLUMNS`] can only mean an email address or the recipient.
const N_EMAIL_COLUMNS: usize = 4;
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
    /// The reason that the row's other cells or the names of the file and its columns suggest.
    pub(super) implied_reason: Option<SuppressionReason>,
    pub(super) since: Option<Timestamp>,
}

impl Entry {
    /// The reason to record, given the value of `--reason`.
    pub(super) fn reason_with(&self, flag: Option<SuppressionReason>) -> Option<SuppressionReason> {
        match (self.reason, flag) {
            // SMS providers call a STOP an unsubscribe.
            (Some(SuppressionReason::Unsubscribed), Some(SuppressionReason::OptedOut)) => flag,
            _ => self.reason.or(flag).or(self.implied_reason),
        }
    }
}

/// The content of a file. Each message comes with its line number.
#[derive(Debug, Default)]
pub(super) struct List {
    pub(super) entries: Vec<Entry>,
    /// Lines that were skipped.
    pub(super) errors: Vec<(u64, String)>,
    pub(super) warnings: Vec<(u64, String)>,
    /// Warnings about the whole file.
    pub(super) remarks: Vec<Remark>,
}

/// `channel` is the value of `--channel`.
pub(super) fn read(file: &InputFile, channel: Option<&str>) -> anyhow::Result<List> {
    let mut list = List::default();
    let mut columns: Option<Columns> = None;
    // The header, or until the table starts, the row that would be its header.
    let (mut header, mut has_started): (Vec<String>, bool) = (Vec::new(), false);
    let may_be_email = channel.is_none_or(|name| values::word(name).contains("email"));
    let mut size_bytes = 0;
    let remarks = read_table::<anyhow::Error>(file, &FIRST_ROW_TESTS, |line, row| {
        size_bytes += row.as_ref().map_or(0, |row| row.text.len());
        anyhow::ensure!(
            size_bytes <= LIST_SIZE_BYTES_MAX,
            "{} is larger than {} MiB; split it into several files",
            file.name(),
            LIST_SIZE_BYTES_MAX >> 20
        );
        anyhow::ensure!(
            list.entries.len() + list.errors.len() < LIST_ROWS_MAX,
            "{} has more than {LIST_ROWS_MAX} rows; split it into several files",
            file.name()
        );
        let row = match row {
            Ok(row) => row,
            Err(problem) => {
                list.errors.push((line, problem.to_string()));
                return Ok(());
            }
        };
        has_started |= row.is_first;
        if row.is_first && is_header(&row.cells) {
            // The rows so far were titles.
            list = List::default();
            header = row.cells;
            columns = Columns::of(line, &header, may_be_email, &mut list);
            return Ok(());
        }
        if row.is_first && is_other_header(&header, &row, &list) {
            let header_line = list.entries.last().map_or(line, |entry| entry.line);
            let note = format!("note: `{}` is read as the header", header.join(", "));
            list = List::default();
            list.warnings.push((header_line, note));
            columns = Columns::of(header_line, &header, may_be_email, &mut list);
        }
        match &mut columns {
            Some(columns) => columns.read(line, &row, &header, &mut list),
            None => read_without_header(line, &row, &mut list),
        }
        if !has_started {
            header = row.cells;
        }
        Ok(())
    })?;
    if values::names_unsubscribes(file.name(), &header) {
        for entry in &mut list.entries {
            entry
                .implied_reason
                .get_or_insert(SuppressionReason::Unsubscribed);
        }
    }
    if let Some(columns) = columns {
        let unknown =
            "is not bounced, complained, unsubscribed or manual; the value of --reason is used";
        list.warnings.extend(columns.reasons.warning(unknown));
        let unknown =
            "is not an unambiguous time such as 2026-01-05 09:30; the current time is used";
        list.warnings.extend(columns.times.warning(unknown));
    }
    Ok(List { remarks, ..list })
}

fn is_header(cells: &[String]) -> bool {
    let names_addresses = |cell: &String| ADDRESS_COLUMNS.contains(&&*values::word(unquoted(cell)));
    cells.iter().any(names_addresses) && !cells.iter().any(|cell| is_address(cell))
}

/// Whether the row above the first address is a header with unknown names, as in another language.
fn is_other_header(cells: &[String], first_row: &TableRow<'_>, above: &List) -> bool {
    let is_name = |cell: &String| !cell.starts_with(|letter: char| letter.is_ascii_digit());
    cells.len() == first_row.cells.len()
        && cells.iter().all(is_name)
        && !above.entries.is_empty()
        && !above
            .entries
            .iter()
            .any(|entry| entry.address.contains('@'))
}

/// The reason in any cell but the address. Names precede reasons, so the last one counts.
fn reason_in(row: &TableRow<'_>, address: &str) -> Option<SuppressionReason> {
    let cells = row.cells.iter().rev().map(|cell| unquoted(cell));
    let mut others = cells.filter(|cell| *cell != address && !cell.contains('@'));
    others.find_map(values::reason)
}

fn is_address(text: &str) -> bool {
    is_email(text) || is_international_phone(text)
}

fn is_email(text: &str) -> bool {
    Address::new(unquoted(text))
        .is_some_and(|address| address.is_email() && !address.as_str().contains(is_separator))
}

fn is_separator(letter: char) -> bool {
    letter.is_whitespace() || DELIMITERS.contains(&letter)
}

/// Without the `+`, a phone number cannot be told from an ID or a date.
fn is_international_phone(text: &str) -> bool {
    let text = unquoted(text);
    text.starts_with('+')
        && !text.contains(DELIMITERS)
        && Address::new(text).is_some_and(|address| address.is_phone())
}

/// Removes the quotes that remain around a value after a space, or around a whole line.
fn unquoted(text: &str) -> &str {
    let text = text.trim();
    let inner = text.strip_circumfix('"', '"');
    inner.unwrap_or(text).trim()
}

/// Reads a line that is an address, or a row that has exactly one. The node rejects any other line.
fn read_without_header(line: u64, row: &TableRow<'_>, list: &mut List) {
    // Spreadsheets add quotes and empty columns.
    let mut address = unquoted(row.text.trim_matches(is_separator));
    if address.is_empty() || address.starts_with("```") || address.starts_with("# ") {
        return;
    }
    if row.cells.len() > 1
        && !is_address(address)
        && let Some(cell) = only_address(&row.cells)
    {
        address = unquoted(cell);
        if list.warnings.is_empty() {
            let message =
                "warning: the file has no header, so only the addresses and reasons are imported";
            list.warnings.push((line, message.to_owned()));
        }
    }
    list.entries.push(Entry {
        line,
        address: address.to_owned(),
        implied_reason: reason_in(row, address),
        ..Entry::default()
    });
}

/// The only email address of a row. If it has none, its only phone number.
fn only_address(cells: &[String]) -> Option<&str> {
    let mut found: Vec<&String> = cells.iter().filter(|cell| is_email(cell)).collect();
    if found.is_empty() {
        found.extend(cells.iter().filter(|cell| is_international_phone(cell)));
    }
    match found[..] {
        [only] => Some(only),
        _ => None,
    }
}

/// The positions of the columns that a header names.
struct Columns {
    address: Option<usize>,
    /// Whether a column with another name may still turn out to hold the email addresses.
    seeks_email: bool,
    channel: Option<usize>,
    reasons: OptionalColumn,
    times: OptionalColumn,
}

impl Columns {
    /// Returns `None` for a single column, whose lines need no splitting.
    fn of(line: u64, header: &[String], may_be_email: bool, list: &mut List) -> Option<Self> {
        let names: Vec<String> = header
            .iter()
            .map(|cell| values::word(unquoted(cell)))
            .collect();
        let position = |wanted: &&str| names.iter().position(|name| name == wanted);
        let mut address_columns = ADDRESS_COLUMNS.iter().filter_map(position);
        let address = address_columns.next();
        for ignored in address_columns {
            let (number, name) = (ignored + 1, &names[ignored]);
            let message = format!("warning: column {number} ({name}) is not imported");
            list.warnings.push((line, message));
        }
        let named_email = ADDRESS_COLUMNS[..N_EMAIL_COLUMNS].iter().find_map(position);
        let channel = position(&"channel");
        (names.len() > 1).then(|| Self {
            address,
            seeks_email: may_be_email
                && named_email.is_none()
                && (address.is_none() || channel.is_none()),
            channel,
            reasons: OptionalColumn::new(REASON_COLUMNS.iter().find_map(position)),
            times: OptionalColumn::new(TIME_COLUMNS.iter().find_map(position)),
        })
    }

    fn read(&mut self, line: u64, row: &TableRow<'_>, header: &[String], list: &mut List) {
        let has_email = cell(row, self.address).is_some_and(is_email);
        if self.seeks_email && !has_email {
            let found = find_address_column(header, std::slice::from_ref(&row.cells));
            (self.address, self.seeks_email) = (found.or(self.address), found.is_none());
        }
        self.seeks_email &= !has_email;
        let mut phones = row.cells.iter().filter(|cell| is_international_phone(cell));
        let address = match self.address {
            Some(_) => cell(row, self.address),
            None => phones.next().map(|cell| unquoted(cell)),
        };
        let Some(address) = address else {
            list.errors
                .push((line, "the address column is empty".to_owned()));
            return;
        };
        list.entries.push(Entry {
            line,
            address: address.to_owned(),
            channel: cell(row, self.channel).map(str::to_owned),
            reason: self.reasons.read(line, row, values::reason),
            implied_reason: reason_in(row, address),
            since: self.times.read(line, row, values::time),
        });
    }
}

/// The value in a column, unless it is empty.
fn cell<'r>(row: &'r TableRow<'_>, position: Option<usize>) -> Option<&'r str> {
    Some(unquoted(row.cells.get(position?)?)).filter(|text| !text.is_empty())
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

    fn read<T>(
        &mut self,
        line: u64,
        row: &TableRow<'_>,
        parse: fn(&str) -> Option<T>,
    ) -> Option<T> {
        let text = cell(row, self.position)?;
        let value = parse(text);
        if value.is_none() {
            self.n_unreadable += 1;
            let first = &mut self.first_unreadable;
            first.get_or_insert_with(|| (line, text.to_owned()));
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
