//! Reads a table of customers as `identify` and consent events, without a map.
//!
//! ```text
//!   rows ─► ImportTable ─► the role and type of each column ─► ImportPlan ─► events
//! ```
//!
//! The whole table is held in memory, because a column's type depends on all of its values.

mod column;
mod mapping;
mod plan;
mod values;

use journey_types::{Timestamp, WorkspaceId};

pub use self::column::{ImportColumn, ImportDoubt, ImportRole, ImportScope};
pub use self::mapping::ImportMapping;
pub use self::plan::ImportPlan;
pub use self::values::ImportKind;
use super::columns::ColumnRef;
use super::customer_list::is_fence;
use super::layout::{Layout, Wanted};
use super::split::{Delimiter, RowEnd};
use crate::line_problem::LineProblem;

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
const GUESSED_ROWS_MAX: usize = 20;

/// The choices of the user who imports a list.
#[derive(Debug, Clone)]
pub struct ImportOptions {
    /// The workspace of the customers.
    pub workspace: WorkspaceId,
    /// When the list was exported. Traits and opt-outs get this time.
    pub as_of: Timestamp,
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
            id_column: None,
            id_prefix: String::new(),
            renames: Vec::new(),
            has_decimal_comma: None,
            is_day_first: None,
            mapping: ImportMapping::ByName,
            constants: Vec::new(),
            size_bytes_max: LIST_SIZE_BYTES_MAX,
            n_rows_max: usize::MAX,
        }
    }
}

/// Collects the rows of one file.
#[derive(Debug)]
pub struct ImportTable {
    options: ImportOptions,
    /// The layout and the position of the id column, once the header is found.
    layout: Option<(Layout, usize)>,
    /// The header and the rows below it, each with its line number.
    rows: Vec<(u64, Box<str>)>,
    size_bytes: usize,
}

impl ImportTable {
    /// An empty table.
    #[must_use]
    pub const fn new(options: ImportOptions) -> Self {
        Self {
            options,
            layout: None,
            rows: Vec::new(),
            size_bytes: 0,
        }
    }

    /// Finds the header in the first text of the file, which starts at `first_line`.
    ///
    /// # Errors
    /// When no row names an id column.
    pub fn look_at(&mut self, text: &str, first_line: u64) -> Result<(), LineProblem> {
        if self.options.mapping != ImportMapping::ByName {
            self.layout = Some((mapping::find_table(text, first_line), 0));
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
            layout.column_idx(&column).map(|id_idx| (layout, id_idx))
        };
        let chosen = self.options.id_column.as_deref();
        self.layout = match chosen {
            Some(name) => find(name),
            None => ID_COLUMNS.into_iter().find_map(find),
        };
        if self.layout.is_some() {
            return Ok(());
        }
        let name = chosen.unwrap_or(ID_COLUMNS[0]);
        let message = format!(
            "the header has no column `{name}`; name the column with the customer ids with \
             --id-column"
        );
        Err(LineProblem::new("bad_header", message))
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
        self.size_bytes += row.len();
        let (size_bytes_max, n_rows_max) = (self.options.size_bytes_max, self.options.n_rows_max);
        if self.size_bytes > size_bytes_max || self.rows.len() > n_rows_max {
            let limit = match self.size_bytes > size_bytes_max {
                true => format!("{} MiB", size_bytes_max >> 20),
                false => format!("{n_rows_max} rows"),
            };
            let message = format!("the list is larger than {limit}; split it into several files");
            return Err(LineProblem::new("list_too_large", message));
        }
        let header_line = self.layout.as_ref().map(|(layout, _)| layout.header_line);
        if header_line.is_some_and(|header_line| line >= header_line) && !is_fence(row) {
            self.rows
                .push((line, row.trim_end_matches(['\r', '\n']).into()));
        }
        Ok(())
    }

    /// Determines the role and the type of each column.
    ///
    /// # Errors
    /// When there is no table, or its header is invalid.
    pub fn finish(self) -> Result<ImportPlan, LineProblem> {
        let bad_header = |message: String| LineProblem::new("bad_header", message);
        let mut rows = self.rows;
        let Some((layout, id_idx)) = self.layout.filter(|_| !rows.is_empty()) else {
            let message = "the file has no table; save the list as CSV with a header row";
            return Err(bad_header(message.to_owned()));
        };
        let header = match layout.header_line {
            0 => vec![String::new(); layout.n_in_header.unwrap_or(1)],
            _ => (layout.delimiter.columns(&rows.remove(0).1)).map_err(bad_header)?,
        };
        let columns = match &self.options.mapping {
            ImportMapping::ByName => {
                column::read_header(&header, id_idx, &self.options).map(|it| (it, id_idx))
            }
            ImportMapping::Guessed => {
                let first = rows.iter().take(GUESSED_ROWS_MAX);
                let first = first.filter_map(|(_, row)| layout.delimiter.columns(row).ok());
                let (id_idx, roles) = mapping::guess(&header, &first.collect::<Vec<_>>());
                by_position(&header, id_idx, &roles, &self.options)
            }
            ImportMapping::Chosen { id_idx, roles } => {
                by_position(&header, *id_idx, roles, &self.options)
            }
        };
        let columns = columns.map_err(bad_header)?;
        Ok(ImportPlan::new(self.options, &layout, columns, rows))
    }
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
        // An opt-in for all rows must not replace an answer that cannot be read.
        let mut constants = options.constants.iter();
        if constants.any(|(constant, _)| column::is_same_target(constant, role)) {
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
