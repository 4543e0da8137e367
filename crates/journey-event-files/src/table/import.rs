//! Reads a table of customers as `identify` and consent events, without a map.
//!
//! ```text
//!   rows ─► ImportTable ─► the role and type of each column ─► ImportPlan ─► events
//! ```
//!
//! The whole table is held in memory, because a column's type depends on all of its values.

mod answers;
mod arrays;
mod column;
mod json;
mod languages;
mod mapping;
mod parts;
mod plan;
mod role;
mod standard;
mod values;
mod vendors;
mod zones;

use journey_expression::TimeValue;
use journey_model::LineProblem;
use journey_model::map::{ColumnRef, Delimiter, RowEnd};
use journey_types::phone::Country;
use journey_types::{IdentifierKind, Timestamp, WorkspaceId};

pub use self::column::{ImportColumn, ImportDoubt};
use self::json::Nested;
pub use self::mapping::ImportMapping;
pub(crate) use self::parts::ContactStatus;
pub use self::parts::ImportFiles;
use self::parts::{Body, Parts};
pub use self::plan::ImportPlan;
pub(super) use self::role::words;
pub use self::role::{ImportRole, ImportScope};
use self::standard::StandardTrait;
pub use self::values::ImportKind;
pub(super) use self::values::{is_email, read_date};
use self::vendors::Vendor;
use super::customer_list::is_fence;
use super::layout::{Layout, Wanted, loose};

/// The usual names of the column with the customer id. An earlier name takes precedence.
const ID_COLUMNS: [&str; 6] = [
    "customer_id",
    "customerId",
    "user_id",
    "userId",
    "external_id",
    "id",
];
/// The largest list, after decompression: several million customers, held in memory.
const LIST_SIZE_BYTES_MAX: usize = 512 * 1024 * 1024;
/// The rows from which a column is recognized as email addresses: enough to get past empty cells.
const GUESSED_ROWS_MAX: usize = 1_000;

/// The choices of the user who imports a list.
#[derive(Debug, Clone)]
pub struct ImportOptions {
    /// The workspace of the customers.
    pub workspace: WorkspaceId,
    /// When the list was exported. Traits and opt-outs without a time of their own get this time.
    pub as_of: Timestamp,
    /// Whether the user has stated `as_of`. Otherwise it is the time of a file or an upload, which
    /// can be much later than the export.
    pub is_as_of_stated: bool,
    /// Whether the events are sent as live events, which trigger journeys.
    pub starts_journeys: bool,
    /// Whether an empty cell removes its trait.
    pub clears_empty: bool,
    /// The column with the customer id, if it has none of the usual names.
    pub id_column: Option<String>,
    /// Text to put before each id, such as `email:`.
    pub id_prefix: String,
    /// Column names, each with the name by which the column is read instead.
    pub renames: Vec<(String, String)>,
    /// Whether numbers have a decimal comma. `None` detects it for each column.
    pub has_decimal_comma: Option<bool>,
    /// Whether `01/02/2026` is in February. `None` detects it for each column.
    pub is_day_first: Option<bool>,
    /// The country of phone numbers without a country code. Without it, they are errors.
    pub phone_country: Option<Country>,
    /// How the columns get their roles. `id_column` and `renames` apply only to a mapping by name.
    pub mapping: ImportMapping,
    /// Values that every row gets, such as a trait that marks the list.
    pub constants: Vec<(ImportRole, String)>,
    /// The largest list, after decompression.
    pub size_bytes_max: usize,
    /// The largest number of rows. It bounds the memory of a list with very short rows.
    pub n_rows_max: usize,
}

impl ImportOptions {
    /// Reads the columns by their names, and detects all formats.
    #[must_use]
    pub const fn new(workspace: WorkspaceId, as_of: Timestamp) -> Self {
        Self {
            workspace,
            as_of,
            is_as_of_stated: false,
            starts_journeys: false,
            clears_empty: false,
            id_column: None,
            id_prefix: String::new(),
            renames: Vec::new(),
            has_decimal_comma: None,
            is_day_first: None,
            phone_country: None,
            mapping: ImportMapping::ByName,
            constants: Vec::new(),
            size_bytes_max: LIST_SIZE_BYTES_MAX,
            n_rows_max: usize::MAX,
        }
    }

    /// Reads the time of an export, unless it is in the future. A date means the end of that day,
    /// because the list can contain opt-ins and opt-outs of the whole day.
    #[must_use]
    pub fn read_as_of(text: &str, zone: &str, now: Timestamp) -> Option<Timestamp> {
        let time = TimeValue::parse(text)?;
        let mut unix_ms = (time.unix_ms(zone)).filter(|it| (1..=now.unix_ms()).contains(it))?;
        if let TimeValue::Date(date) = time {
            unix_ms = TimeValue::Date(date.tomorrow().ok()?).unix_ms(zone)? - 1;
        }
        Some(Timestamp::from_unix_ms(unix_ms).min(now))
    }

    /// Gives every row a yes in a column with this name, such as `unsubscribed` or `bounced`.
    ///
    /// # Errors
    /// When the name is not that of a consent column.
    pub fn add_answer(&mut self, name: &str) -> Result<(), String> {
        let role = match name {
            "bounced" => ImportRole::Bounced(ImportScope::on(None)),
            _ => column::role_of(name)?,
        };
        if role.scope().is_none() {
            return Err(format!(
                "`{name}` is not `unsubscribed`, `bounced` or `consent.PURPOSE.CHANNEL`"
            ));
        }
        self.constants.push((role, "yes".to_owned()));
        Ok(())
    }
}

/// Collects the rows of one file.
#[derive(Debug)]
pub struct ImportTable {
    options: ImportOptions,
    /// The layout, and the position of the id column if there is one, once the header is found.
    layout: Option<(Layout, Option<usize>)>,
    /// The header and the rows below it, each with its line number.
    rows: Vec<(u64, Box<str>)>,
    /// The fields of a list in JSON, or the columns of several files, in the order of their first use.
    joined_header: Vec<String>,
    parts: Parts,
    size_bytes: usize,
}

impl ImportTable {
    /// An empty table.
    #[must_use]
    pub fn new(options: ImportOptions) -> Self {
        Self {
            options,
            layout: None,
            rows: Vec::new(),
            joined_header: Vec::new(),
            parts: Parts::default(),
            size_bytes: 0,
        }
    }

    /// Finds the header in the first text of the file, which starts at `first_line`.
    ///
    /// # Errors
    /// When no row names the id column that the options have chosen.
    pub fn look_at(&mut self, text: &str, first_line: u64) -> Result<(), LineProblem> {
        if self.options.mapping != ImportMapping::ByName {
            self.layout = Some((mapping::find_table(text, first_line), None));
            return Ok(());
        }
        let find = |name: &str| {
            let column = ColumnRef::Name(name.to_owned());
            let wanted = Wanted {
                delimiter: Delimiter::Character(','),
                has_header: true,
                columns: vec![&column],
            };
            let layout = Layout::of(text, first_line, &wanted);
            layout
                .column_idx(&column)
                .map(|id_idx| (layout, Some(id_idx)))
        };
        if let Some(name) = &self.options.id_column {
            let missing = || LineProblem::new("bad_header", no_id_column(&format!("`{name}`")));
            self.layout = Some(find(name).ok_or_else(missing)?);
            return Ok(());
        }
        // An id column below the header of an export is a value, such as the country code `ID`.
        let table = mapping::find_table(text, first_line);
        let is_export = Vendor::of(&table.header.keys().cloned().collect::<Vec<_>>()).is_some();
        let is_header = |(layout, _): &(Layout, _)| {
            !mapping::is_data(layout) && (!is_export || layout.header_line <= table.header_line)
        };
        let with_id = ID_COLUMNS.into_iter().filter_map(find).find(is_header);
        self.layout = with_id.or(Some((table, None)));
        Ok(())
    }

    /// Finds the end of the first row of a text.
    #[must_use]
    pub fn row_end(&self, text: &str) -> RowEnd {
        let delimiter = self.layout.as_ref().map(|(layout, _)| layout.delimiter);
        delimiter.unwrap_or(Delimiter::Whitespace).row_end(text)
    }

    /// Adds the next row of the file.
    ///
    /// # Errors
    /// When the list is too large.
    pub fn push(&mut self, line: u64, row: &str) -> Result<(), LineProblem> {
        if !self.joined_header.is_empty() {
            return Err(mixed_formats());
        }
        self.make_room(row)?;
        let header_line = self.layout.as_ref().map(|(layout, _)| layout.header_line);
        if header_line.is_some_and(|header_line| line >= header_line) && !is_fence(row) {
            self.rows
                .push((line, row.trim_end_matches(['\r', '\n']).into()));
        }
        Ok(())
    }

    /// Adds the next customer of a file in JSON.
    ///
    /// # Errors
    /// When the text is not the object of a customer, or the list is too large.
    pub fn push_json(&mut self, line: u64, text: &str) -> Result<(), LineProblem> {
        if self.layout.is_some() {
            return Err(mixed_formats());
        }
        let row = json::to_row(text, &mut self.joined_header);
        let row = row.map_err(|message| LineProblem::new("not_a_table", message))?;
        self.make_room(&row)?;
        self.rows.push((line, row.into()));
        Ok(())
    }

    fn make_room(&mut self, row: &str) -> Result<(), LineProblem> {
        self.size_bytes += row.len();
        let (size_bytes_max, n_rows_max) = (self.options.size_bytes_max, self.options.n_rows_max);
        if self.size_bytes > size_bytes_max || self.rows.len() > n_rows_max {
            let limit = if self.size_bytes > size_bytes_max {
                format!("{} MiB", size_bytes_max >> 20)
            } else {
                format!("{n_rows_max} rows")
            };
            let message = format!("the list is larger than {limit}; split it into several files");
            return Err(LineProblem::new("list_too_large", message));
        }
        Ok(())
    }

    /// Determines the role and the type of each column.
    ///
    /// # Errors
    /// When there is no table, or its header is invalid.
    pub fn finish(mut self) -> Result<ImportPlan, LineProblem> {
        if !self.joined_header.is_empty() {
            let header = json::csv_row(&self.joined_header);
            self.look_at(&header, 1)?;
            self.rows.insert(0, (1, header.into()));
        }
        let bad_header = |message: String| LineProblem::new("bad_header", message);
        let mut rows = self.rows;
        let Some((layout, id_idx)) = self.layout.filter(|_| !rows.is_empty()) else {
            let message = "the file has no table; save the list as CSV with a header row";
            return Err(bad_header(message.to_owned()));
        };
        let mut header = match layout.header_line {
            0 => vec![String::new(); layout.n_in_header.unwrap_or(1)],
            _ => (layout.delimiter.columns(&rows.remove(0).1)).map_err(bad_header)?,
        };
        let vendor = Vendor::of(&header);
        let recognized = header.iter().map(|it| column::recognize(it, vendor));
        let mut recognized: Vec<_> = recognized.collect();
        let with_objects = rows.iter().filter(|(_, row)| row.contains('{'));
        let with_objects = with_objects.filter_map(|(_, row)| layout.delimiter.columns(row).ok());
        let found = Nested::find(&header, &recognized, with_objects).map_err(bad_header)?;
        let (n_in_file, mut nested) = (header.len(), Vec::new());
        for (answer, role) in found {
            header.push(answer.name(&header));
            recognized.push(Some(role));
            nested.push(answer);
        }
        let first = rows.iter().take(GUESSED_ROWS_MAX);
        let first = first.filter_map(|(_, row)| layout.delimiter.columns(row).ok());
        let columns = match &self.options.mapping {
            ImportMapping::ByName => {
                let first: Vec<_> = first.collect();
                by_name(&header, &recognized, id_idx, &first, &mut self.options)
            }
            ImportMapping::Guessed => {
                let (id_idx, roles) =
                    mapping::guess(&header, &recognized, &first.collect::<Vec<_>>());
                by_position(&header, id_idx, &roles, &self.options)
            }
            ImportMapping::Chosen { id_idx, roles } => {
                by_position(&header, *id_idx, roles, &self.options)
            }
        };
        let (mut columns, id_idx) = columns.map_err(bad_header)?;
        for (idx, (column, known)) in columns.iter_mut().zip(recognized).enumerate() {
            let is_recognized = known.is_some_and(|it| {
                it == column.role && !matches!(it, ImportRole::Ignored | ImportRole::Summaries(_))
            });
            column.kept_trait = (is_recognized && idx < n_in_file).then(|| column.trait_name());
            if column.role == ImportRole::ChangedAt && column.kept_trait.is_none() {
                column.kept_trait = Some(column::UPDATED_AT.to_owned());
            }
            column.has_nested_answers = nested.iter().any(|it| it.column_idx == idx);
            if self.options.starts_journeys && matches!(column.role, ImportRole::Summaries(_)) {
                return Err(bad_header(format!(
                    "the column `{}` holds past events, which cannot start journeys; skip it",
                    column.header
                )));
            }
        }

        let (options, parts) = (self.options, self.parts);
        let body = Body { rows, parts };
        Ok(ImportPlan::new(
            options, &layout, vendor, columns, nested, id_idx, body,
        ))
    }
}

fn mixed_formats() -> LineProblem {
    let message = "the file mixes JSON and CSV; export the list in one format";
    LineProblem::new("not_a_table", message)
}

fn no_id_column(missing: &str) -> String {
    format!(
        "the header has no column {missing}; name the column with the customer ids with --id-column"
    )
}

/// Gives each column the role of its name, and finds the email addresses in the first `rows` if no
/// column is named after them. Returns the columns and the position of the id. Without an id
/// column, the address is the id.
fn by_name(
    header: &[String],
    recognized: &[Option<ImportRole>],
    id_idx: Option<usize>,
    rows: &[Vec<String>],
    options: &mut ImportOptions,
) -> Result<(Vec<ImportColumn>, usize), String> {
    let mut columns = column::read_header(header, recognized, id_idx, options)?;
    let email = ImportRole::Trait("email".to_owned(), None);
    let is_email_trait = |column: &ImportColumn| column::is_same_target(&column.role, &email);
    let named_idx = columns.iter().position(is_email_trait);
    let has_other_id = id_idx.is_some() && options.id_prefix != IdentifierKind::Email.prefix();
    let address_idx = named_idx.or_else(|| mapping::address_idx(header, rows, has_other_id));
    if let Some(idx) = address_idx.filter(|_| named_idx.is_none()) {
        let column = &mut columns[idx];
        let is_named = |name: &str| loose(name) == loose(&column.header);
        let is_renamed = options.renames.iter().any(|(name, _)| is_named(name));
        // The address in a column such as `user_id` can be one that the customer has given up.
        let is_app_id = has_other_id && ID_COLUMNS.into_iter().any(is_named);
        if !is_renamed && !is_app_id {
            if let (ImportRole::Trait(name, _), Some(_)) = (&column.role, id_idx) {
                column.standard = Some(StandardTrait::Text(name.clone()));
            }
            if column.header.is_empty() {
                column.header = format!("Column {}", idx + 1);
            }
            (column.role, column.is_found_by_content) = (email, true);
        }
    }
    if id_idx.is_none() && options.id_prefix.is_empty() {
        options.id_prefix += IdentifierKind::Email.prefix();
    }
    let id_idx = id_idx
        .or(address_idx)
        .ok_or_else(|| no_id_column("`customer_id` and none with email addresses"))?;
    Ok((columns, id_idx))
}

/// Gives each column its role. Returns the columns and the position of the id.
fn by_position(
    header: &[String],
    id_idx: usize,
    roles: &[ImportRole],
    options: &ImportOptions,
) -> Result<(Vec<ImportColumn>, usize), String> {
    if roles.len() != header.len() || id_idx >= header.len() {
        return Err("the mapping does not fit the columns of the file".to_owned());
    }
    let mut columns = Vec::new();
    for (idx, (name, role)) in header.iter().zip(roles).enumerate() {
        let name = match name.trim() {
            "" => format!("Column {}", idx + 1),
            name => name.to_owned(),
        };
        // An opt-in for all rows must not replace an empty answer.
        let constants = options.constants.iter().map(|(it, _)| it);
        let mut constants = constants
            .filter(|it| !matches!(it, ImportRole::Unsubscribed(_) | ImportRole::Bounced(_)));
        if constants.any(|constant| column::is_same_target(constant, role)) {
            return Err(format!(
                "the column `{name}` and a value for all rows have the same meaning; remove one"
            ));
        }
        column::push_column(&mut columns, &name, role.clone())?;
    }
    Ok((columns, id_idx))
}

#[cfg(test)]
mod tests;
