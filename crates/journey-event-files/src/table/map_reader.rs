//! Converts the rows of one file to events, using a map.

use std::sync::Arc;

use encoding_rs::Encoding;
use journey_expression::{PropertyType, nearest, one_of};
use journey_model::map::{
    ColumnRef, Delimiter, MapDocument, NameSource, ROW, RowEnd, TemplatePart,
};
use journey_model::{LineDefaults, LineProblem};
use journey_types::{CustomerEvent, CustomerKey, normalize_names};

use super::layout::{Layout, Wanted};
use super::row::{Row, RowPlace};

/// Reads one file, row by row from its first.
#[derive(Debug)]
pub struct MapReader {
    map: Arc<MapDocument>,
    defaults: LineDefaults,
    /// The file's layout, once detected.
    layout: Option<Layout>,
    n_totals: u64,
}

impl MapReader {
    /// Reads events of that workspace and source.
    #[must_use]
    pub const fn new(map: Arc<MapDocument>, defaults: LineDefaults) -> Self {
        Self {
            map,
            defaults,
            layout: None,
            n_totals: 0,
        }
    }

    /// Detects the layout from the start of the table. `text` begins at `first_line`, and a longer
    /// sample improves detection. No rows are consumed.
    pub fn look_at(&mut self, text: &str, first_line: u64) {
        let map = &*self.map;
        let wanted = Wanted {
            delimiter: map.delimiter,
            has_header: map.has_header,
            columns: map.columns().collect(),
        };
        let mut layout = Layout::of(text, first_line, &wanted);
        let column_idx = |column: Option<&ColumnRef>| layout.column_idx(column?);
        let of_kind = |kinds: &'static [PropertyType]| {
            let sources = map.properties.iter().map(|(_, source)| source);
            sources.filter(move |source| kinds.contains(&source.kind))
        };
        let numbers = of_kind(&[PropertyType::Int, PropertyType::Double]).filter_map(|source| {
            let is_whole = source.kind == PropertyType::Int;
            Some((column_idx(source.value.only_column())?, is_whole))
        });
        let times = of_kind(&[PropertyType::Time])
            .filter_map(|source| column_idx(source.value.only_column()));
        let times = times.chain(column_idx(Some(&map.occurred_at.0)));
        let (numbers, times): (Vec<_>, Vec<_>) = (numbers.collect(), times.collect());
        layout.learn(text, first_line, &numbers, &times);
        self.layout = Some(layout);
    }

    /// Finds the end of the first row of a text.
    #[must_use]
    pub fn row_end(&self, text: &str) -> RowEnd {
        self.delimiter().row_end(text)
    }

    fn delimiter(&self) -> Delimiter {
        let layout = self.layout.as_ref();
        layout.map_or(self.map.delimiter, |layout| layout.delimiter)
    }

    /// Whether ids derive from whole rows, so that identical rows must be counted. See
    /// [`Self::row_hash`].
    #[must_use]
    pub fn counts_rows(&self) -> bool {
        let has_column = |layout: &Layout| layout.header.contains_key(ROW);
        self.map.event_id.has(&TemplatePart::Row) && !self.layout.as_ref().is_some_and(has_column)
    }

    /// The hash that identical rows share; `None` if the row is not data.
    #[must_use]
    pub fn row_hash(&self, line: u64, row: &str) -> Option<u64> {
        let layout = self.layout.as_ref()?;
        let place = RowPlace {
            line,
            n_equal_before: 0,
        };
        let columns = self.delimiter().columns(without_line_end(row)).ok()?;
        let row = Row {
            place,
            columns,
            layout,
        };
        (line > layout.header_line && !row.is_empty()).then(|| row.hash())
    }

    /// The encoding that the map declares for non-UTF files.
    #[must_use]
    pub fn encoding(&self) -> Option<&'static Encoding> {
        self.map.encoding
    }

    /// The number of rows that were skipped as totals.
    #[must_use]
    pub const fn n_totals(&self) -> u64 {
        self.n_totals
    }

    /// Reads one row, with or without its line ending. Returns `None` for the header, rows above
    /// it, empty rows and totals.
    ///
    /// # Errors
    /// When the row is invalid. If [`LineProblem::reason`] is `bad_header`, no row of the file can
    /// be read.
    pub fn read_row(
        &mut self,
        place: RowPlace,
        row: &str,
    ) -> Result<Option<CustomerEvent>, LineProblem> {
        if self.layout.is_none() {
            self.look_at(row, place.line);
        }
        let row = without_line_end(row);
        let delimiter = self.delimiter();
        let Some(layout) = &self.layout else {
            return Ok(None);
        };
        if place.line < layout.header_line
            || (row.trim().is_empty() && place.line != layout.header_line)
        {
            return Ok(None);
        }
        if place.line == layout.header_line {
            return match layout.n_in_header {
                Some(_) => self.check_header(layout).map(|()| None),
                None => Ok(None),
            };
        }
        let columns = delimiter.columns(row);
        let columns = columns.map_err(|message| LineProblem::new("bad_columns", message))?;
        let row = Row {
            place,
            columns,
            layout,
        };
        if row.is_empty() {
            return Ok(None);
        }
        if row.is_total(&self.map) {
            self.n_totals += 1;
            return Ok(None);
        }
        check_number(&row)?;
        self.event(&row).map(Some)
    }

    /// Rejects a header that lacks a column used by the map.
    fn check_header(&self, layout: &Layout) -> Result<(), LineProblem> {
        let is_missing = |column: &&ColumnRef| match column {
            ColumnRef::Number(_) => false,
            ColumnRef::Name(_) => layout.column_idx(column).is_none(),
        };
        let Some(missing) = self.map.columns().find(is_missing) else {
            return Ok(());
        };
        let known = || layout.header.keys().map(String::as_str);
        let suggestion = match missing {
            ColumnRef::Name(name) => nearest(name, known()),
            ColumnRef::Number(_) => None,
        };
        let suggestion = match suggestion {
            Some(meant) => format!("did you mean `{meant}`?"),
            None => format!("it has {}", one_of(known())),
        };
        let message = format!("the header has no {missing}; {suggestion}");
        Err(LineProblem::new("bad_header", message))
    }

    fn event(&self, row: &Row<'_>) -> Result<CustomerEvent, LineProblem> {
        let map = &*self.map;
        let mut event = CustomerEvent {
            customer: CustomerKey {
                workspace: self.defaults.workspace.clone(),
                customer: row.id(&map.customer_id, "customer_id")?,
            },
            source: self.defaults.source.clone(),
            id: row.id(&map.event_id, "id")?,
            name: match &map.name {
                NameSource::Fixed(name) => name.clone(),
                NameSource::Made(template) => row.id(template, "name")?,
            },
            occurred_at: row.occurred_at(&map.occurred_at.0, &map.occurred_at.1)?,
            channel: match &map.channel {
                None => None,
                Some(template) => Some(row.text(template)?).filter(|text| !text.is_empty()),
            },
            device: None,
            properties: row.properties(map)?,
        };
        normalize_names(&mut event.properties);
        Ok(event)
    }
}

/// Rejects a row with more columns than the header, because an unquoted delimiter shifts all later
/// values. Trailing empty columns are allowed.
fn check_number(row: &Row<'_>) -> Result<(), LineProblem> {
    let Some(n_in_header) = row.layout.n_in_header else {
        return Ok(());
    };
    let mut more = row.columns.iter().skip(n_in_header);
    if more.all(|column| column.trim().is_empty()) {
        return Ok(());
    }
    let quotes = match row.layout.delimiter {
        Delimiter::Whitespace => "",
        Delimiter::Character(_) => "; put text that contains the delimiter in double quotes",
    };
    let message = format!(
        "the line has {} columns, its header {n_in_header}{quotes}",
        row.columns.len()
    );
    Err(LineProblem::new("bad_columns", message))
}

fn without_line_end(row: &str) -> &str {
    row.trim_end_matches(['\r', '\n'])
}
