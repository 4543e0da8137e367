//! Detects a file's delimiter, header, decimal separators and date order.
//!
//! Programs export the same table in different formats. The header names determine the correct
//! reading. Nothing is inferred from an ambiguous column.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use journey_model::map::{ColumnRef, DateOrder, DecimalMark, Delimiter, RowEnd, n_line_ends};
use journey_types::nfc;

/// Maximum rows to search for a header. Titles, dates and empty rows can precede a table.
pub(super) const ROWS_ABOVE_HEADER_MAX: usize = 50;
/// Common column delimiters.
pub(super) const DELIMITERS: [char; 4] = [';', ',', '\t', '|'];
/// The prefix of Excel's delimiter declaration in the first line.
const DELIMITER_LINE: &str = "sep=";

/// The format of one file.
#[derive(Debug, Clone)]
pub(super) struct Layout {
    pub(super) delimiter: Delimiter,
    /// The last line before the data; 0 if all rows are data.
    pub(super) header_line: u64,
    /// The 0-based column indexes by header name.
    pub(super) header: BTreeMap<String, usize>,
    /// How many columns the header has, where there is one.
    pub(super) n_in_header: Option<usize>,
    /// The decimal separator of each column in which one was detected.
    pub(super) decimals: BTreeMap<usize, DecimalMark>,
    /// The date order of each column in which one was detected.
    pub(super) orders: BTreeMap<usize, DateOrder>,
}

/// The expected shape of a table.
pub(super) struct Wanted<'w> {
    pub(super) delimiter: Delimiter,
    pub(super) has_header: bool,
    pub(super) columns: Vec<&'w ColumnRef>,
}

/// A sample row for layout detection.
pub(super) struct Row {
    pub(super) line: u64,
    pub(super) columns: Vec<String>,
}

impl Layout {
    /// Finds the table in the start of a file. `text` begins at `first_line`. If no header matches,
    /// the first row is used, so that the missing columns can be reported.
    pub(super) fn of(text: &str, first_line: u64, wanted: &Wanted<'_>) -> Self {
        let (named, n_skipped) = named_delimiter(text);
        let text = &text[n_skipped..];
        let first_line = first_line + u64::from(n_skipped > 0);
        let declared = named.unwrap_or(wanted.delimiter);
        let others = DELIMITERS.map(Delimiter::Character);
        let others = others.into_iter().filter(|other| *other != declared);
        let delimiters = [declared]
            .into_iter()
            .chain(others.filter(|_| named.is_none()));
        let above = |delimiter| rows(text, first_line, delimiter).take(ROWS_ABOVE_HEADER_MAX);
        let found = if wanted.has_names() {
            let header = |delimiter| above(delimiter).find(|row| wanted.is_named_by(row));
            delimiters
                .filter_map(|delimiter| Some((delimiter, header(delimiter)?)))
                .next()
        } else {
            let n_wide = |delimiter: &Delimiter| {
                let is_wide = |row: &Row| row.columns.len() >= wanted.n_columns_min();
                above(*delimiter).filter(is_wide).count()
            };
            // Ties go to the first candidate, which is the declared delimiter.
            let delimiter = delimiters.min_by_key(|delimiter| Reverse(n_wide(delimiter)));
            let header = |delimiter| above(delimiter).find(|row| wanted.is_no_title(row));
            delimiter.and_then(|delimiter| Some((delimiter, header(delimiter)?)))
        };
        let (delimiter, header) = match found {
            Some((delimiter, header)) => (delimiter, Some(header)),
            None => (declared, above(declared).next()),
        };
        let mut layout = Self {
            delimiter,
            header_line: first_line - 1,
            header: BTreeMap::new(),
            n_in_header: None,
            decimals: BTreeMap::new(),
            orders: BTreeMap::new(),
        };
        if let Some(header) = header.filter(|_| wanted.has_header) {
            layout.header_line = header.line;
            layout.n_in_header = Some(header.columns.len());
            for (column_idx, name) in header.columns.iter().enumerate() {
                layout.header.entry(form_of(name)).or_insert(column_idx);
            }
            // Index the names in the map's spelling too, to avoid a search for each row.
            let found = |name: &str| Some((name.to_owned(), layout.find(name)?));
            let found: Vec<(String, usize)> = wanted.names().filter_map(found).collect();
            layout.header.extend(found);
        }
        layout
    }

    /// Detects number and date formats from the data. Each item of `numbers` is a column index and
    /// whether the column has only integers.
    pub(super) fn learn(
        &mut self,
        text: &str,
        first_line: u64,
        numbers: &[(usize, bool)],
        times: &[usize],
    ) {
        if numbers.is_empty() && times.is_empty() {
            return;
        }
        let rows = rows(text, first_line, self.delimiter);
        for row in rows.filter(|row| row.line > self.header_line) {
            for (column_idx, is_whole) in numbers {
                let text = row.columns.get(*column_idx);
                if let Some(mark) = text.and_then(|text| DecimalMark::detect_in(text, *is_whole)) {
                    self.decimals.entry(*column_idx).or_insert(mark);
                }
            }
            for column_idx in times {
                let text = row.columns.get(*column_idx);
                if let Some(order) = text.and_then(|text| DateOrder::detect_in(text.trim())) {
                    self.orders.entry(*column_idx).or_insert(order);
                }
            }
        }
    }

    /// Whether the file seems to come from a locale with a decimal comma. Spreadsheets in those
    /// locales separate columns with a semicolon.
    pub(super) fn suggests_decimal_comma(&self) -> bool {
        self.delimiter == Delimiter::Character(';')
            || self.decimals.values().any(|it| *it == DecimalMark::Comma)
    }

    /// Whether the first rows of a text all have the same number of columns, at least two.
    pub(super) fn is_table(text: &str) -> bool {
        DELIMITERS.into_iter().any(|delimiter| {
            let rows = rows(text, 1, Delimiter::Character(delimiter));
            let widths: Vec<usize> = rows.take(10).map(|row| row.columns.len()).collect();
            widths.len() > 1 && widths[0] > 1 && widths.iter().all(|width| *width == widths[0])
        })
    }

    /// Finds a column's index by its Unicode-normalized name, or else by a unique loose match.
    fn find(&self, name: &str) -> Option<usize> {
        let name = form_of(name);
        let as_people_write = || {
            let name = loose(&name);
            let mut same = self.header.iter().filter(|(it, _)| loose(it) == name);
            let (_, column_idx) = same.next()?;
            same.next().is_none().then_some(*column_idx)
        };
        self.header.get(&name).copied().or_else(as_people_write)
    }

    /// The 0-based index of a column.
    pub(super) fn column_idx(&self, column: &ColumnRef) -> Option<usize> {
        match column {
            ColumnRef::Number(number) => Some(number - 1),
            ColumnRef::Name(name) => self.header.get(name).copied(),
        }
    }
}

impl Wanted<'_> {
    fn names(&self) -> impl Iterator<Item = &str> {
        self.columns.iter().filter_map(|column| match column {
            ColumnRef::Name(name) => Some(name.as_str()),
            ColumnRef::Number(_) => None,
        })
    }

    fn has_names(&self) -> bool {
        self.names().next().is_some()
    }

    /// The highest number of a column.
    fn n_columns_min(&self) -> usize {
        let numbers = self.columns.iter().map(|column| match column {
            ColumnRef::Number(number) => *number,
            ColumnRef::Name(_) => 1,
        });
        numbers.max().unwrap_or(1)
    }

    /// Whether a row contains all expected column names.
    fn is_named_by(&self, row: &Row) -> bool {
        let names: BTreeSet<String> = row.columns.iter().map(|name| loose(name)).collect();
        self.names().all(|name| names.contains(&loose(name)))
    }

    /// A title is the only non-empty cell in its row, regardless of trailing delimiters.
    fn is_no_title(&self, row: &Row) -> bool {
        let n_texts = row.columns.iter().filter(|text| !text.trim().is_empty());
        n_texts.take(2).count() >= self.n_columns_min().min(2)
    }
}

/// Normalizes a column name for comparison.
fn form_of(name: &str) -> String {
    nfc(name.trim()).into_owned()
}

/// Normalizes a name so that `Customer ID` matches `customer_id`.
pub(super) fn loose(name: &str) -> String {
    form_of(name).to_lowercase().replace([' ', '-'], "_")
}

/// The delimiter that the first line declares, and the size of that line in bytes.
pub(super) fn named_delimiter(text: &str) -> (Option<Delimiter>, usize) {
    let line_end = journey_model::map::line_size_bytes(text.as_bytes()).unwrap_or(text.len());
    let line = text[..line_end].trim_end_matches(['\r', '\n']);
    let line = line.trim_matches('"');
    let named = line
        .get(..DELIMITER_LINE.len())
        .filter(|start| start.eq_ignore_ascii_case(DELIMITER_LINE));
    let mut rest = line[named.map_or(line.len(), str::len)..].chars();
    match (rest.next(), rest.next()) {
        (Some(delimiter), None) if delimiter != '"' => {
            (Some(Delimiter::Character(delimiter)), line_end)
        }
        _ => (None, 0),
    }
}

/// The non-empty rows of a text that can be split into columns.
pub(super) fn rows(text: &str, first_line: u64, delimiter: Delimiter) -> impl Iterator<Item = Row> {
    let (mut rest, mut line) = (text, first_line);
    std::iter::from_fn(move || {
        loop {
            if rest.is_empty() {
                return None;
            }
            let end = match delimiter.row_end(rest) {
                RowEnd::At(end) => end,
                // The last row of the file, or a row truncated by the end of the sample.
                RowEnd::Beyond => rest.len(),
            };
            let (row, after) = rest.split_at(end);
            let at = line;
            line += n_line_ends(row.as_bytes());
            rest = after;
            let row = row.trim_end_matches(['\r', '\n']);
            if let Ok(columns) = delimiter.columns(row)
                && columns.iter().any(|text| !text.trim().is_empty())
            {
                return Some(Row { line: at, columns });
            }
        }
    })
}
