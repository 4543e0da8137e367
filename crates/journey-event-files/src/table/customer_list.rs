//! Lists of customers: one id a line, or a table with a column `customer_id`.

use journey_expression::shortened;
use journey_model::LineProblem;
use journey_model::map::{ColumnRef, Delimiter, RowEnd};

use super::layout::{Layout, Wanted};
use super::row::is_rounded;

/// The column that names the customers of a table.
const COLUMN: &str = "customer_id";

/// Reads the customers of one file.
#[derive(Debug, Default)]
pub struct CustomerListReader {
    /// The layout, if the list is a table.
    table: Option<Layout>,
}

impl CustomerListReader {
    /// Detects the layout from the start of the list. `text` begins at `first_line`.
    ///
    /// # Errors
    /// When it is a table without the column.
    pub fn look_at(&mut self, text: &str, first_line: u64) -> Result<(), LineProblem> {
        let column = ColumnRef::Name(COLUMN.to_owned());
        let wanted = Wanted {
            delimiter: Delimiter::Character(','),
            has_header: true,
            columns: vec![&column],
        };
        let layout = Layout::of(text, first_line, &wanted);
        if layout.column_idx(&column).is_some() {
            self.table = Some(layout);
        } else if Layout::is_table(text) {
            let message = format!(
                "the list has several columns, and none is called `{COLUMN}`; give that name to \
                 the column with the ids"
            );
            return Err(LineProblem::new("bad_header", message));
        }
        Ok(())
    }

    /// Finds the end of the first row of a text.
    #[must_use]
    pub fn row_end(&self, text: &str) -> RowEnd {
        let delimiter = self.table.as_ref().map(|table| table.delimiter);
        delimiter.unwrap_or(Delimiter::Whitespace).row_end(text)
    }

    /// Reads the customer id of a row, with or without its line ending. Returns `None` for the
    /// header, rows above it, empty rows and Markdown code fences.
    ///
    /// # Errors
    /// When the row has no customer id.
    pub fn read_row(&self, line: u64, row: &str) -> Result<Option<String>, LineProblem> {
        let row = row.trim_end_matches(['\r', '\n']);
        let customer_id = match &self.table {
            _ if is_fence(row) => return Ok(None),
            None => match Delimiter::Character('\n').columns(row.trim()).as_deref() {
                // A text in quotes, as spreadsheets may save it.
                Ok([only]) => only.trim().to_owned(),
                _ => row.trim().to_owned(),
            },
            Some(table) if line <= table.header_line => return Ok(None),
            Some(table) => {
                let columns = table.delimiter.columns(row);
                let columns =
                    columns.map_err(|message| LineProblem::new("bad_columns", message))?;
                if columns.iter().all(|text| text.trim().is_empty()) {
                    return Ok(None);
                }
                let column_idx = table.column_idx(&ColumnRef::Name(COLUMN.to_owned()));
                let text = column_idx.and_then(|column_idx| columns.get(column_idx));
                let text = text.map(|text| text.trim()).filter(|text| !text.is_empty());
                let Some(text) = text else {
                    let message = format!("the row has no `{COLUMN}`");
                    return Err(LineProblem::new("no_customer", message));
                };
                text.to_owned()
            }
        };
        if is_rounded(&customer_id) {
            let message = format!(
                "`{}` was a number that the spreadsheet has rounded: its last digits are lost; export the column as text",
                shortened(&customer_id)
            );
            return Err(LineProblem::new("rounded_id", message));
        }
        Ok(Some(customer_id).filter(|id| !id.is_empty()))
    }
}

/// Whether a row is three or more backticks with an optional language name.
pub(super) fn is_fence(row: &str) -> bool {
    let behind = row.trim().strip_prefix("```");
    let language = behind.map(|behind| behind.trim_start_matches('`').trim());
    language.is_some_and(|word| word.bytes().all(|byte| byte.is_ascii_alphanumeric()))
}
