//! Turns the rows of a customer list into events.
//!
//! The times of the events make an import safe to repeat, and safe for an old list. Traits and
//! opt-outs get the time of the list. An opt-in without a time of its own gets the earliest time,
//! so that every recorded opt-out overrides it.

use std::collections::BTreeMap;

use journey_types::{
    CustomerEvent, CustomerId, CustomerKey, IDENTIFY, Timestamp, Value, json_of_map,
};
use xxhash_rust::xxh3::xxh3_128;

use super::column::{ImportColumn, ImportRole, ImportScope};
use super::values::{self, ImportKind, Observed, unguarded};
use super::{ImportMapping, ImportOptions};
use crate::line_problem::LineProblem;
use crate::map_document::layout::Layout;
use crate::map_document::numbers::{DecimalMark, NumberFormat};
use crate::map_document::row::TOTALS;
use crate::map_document::split::Delimiter;
use crate::map_document::times::DateOrder;
use crate::time_value::read_time;
use crate::yaml::shortened;

/// The `source` of the events.
const SOURCE: &str = "import_list";

/// A list whose columns are known.
#[derive(Debug)]
pub struct ImportPlan {
    options: ImportOptions,
    delimiter: Delimiter,
    may_group_by_point: bool,
    columns: Vec<ImportColumn>,
    /// The roles of [`ImportOptions::constants`], as columns.
    constants: Vec<ImportColumn>,
    id_idx: usize,
    rows: Vec<(u64, Box<str>)>,
}

/// An event of a row, or a problem that keeps one from being sent.
type Outcome = Result<CustomerEvent, LineProblem>;

impl ImportPlan {
    /// The time of an opt-in whose list does not say when it was given.
    pub const UNDATED: Timestamp = Timestamp::from_unix_ms(1);

    pub(super) fn new(
        options: ImportOptions,
        layout: &Layout,
        (mut columns, id_idx): (Vec<ImportColumn>, usize),
        mut rows: Vec<(u64, Box<str>)>,
    ) -> Self {
        let delimiter = layout.delimiter;
        let is_blank = |row: &str| {
            let cells = delimiter.columns(row);
            cells.is_ok_and(|cells| cells.iter().all(|it| it.trim().is_empty()))
        };
        while rows.pop_if(|(_, row)| is_blank(row)).is_some() {}
        rows.pop_if(|(_, row)| delimiter.columns(row).is_ok_and(|it| is_total(&it)));
        rows.retain(|(_, row)| {
            // A row that cannot be split stays, and is reported with the others.
            let Ok(cells) = delimiter.columns(row) else {
                return true;
            };
            // Files that were joined repeat their header.
            let is_header = cells
                .get(id_idx)
                .is_some_and(|it| it.trim() == columns[id_idx].header);
            if is_header || cells.iter().all(|it| it.trim().is_empty()) {
                return false;
            }
            if !has_extra_cells(&cells, columns.len()) {
                let pairs = columns.iter_mut().zip(&cells);
                pairs.for_each(|(column, cell)| column.observed.add(unguarded(cell)));
            }
            true
        });
        let has_comma = |it: &ImportColumn| {
            it.kind() == ImportKind::Number && it.observed.mark == Some(DecimalMark::Comma)
        };
        let constants = options.constants.iter().map(|(role, text)| ImportColumn {
            header: text.clone(),
            role: role.clone(),
            observed: Observed::default(),
        });
        Self {
            constants: constants.collect(),
            options,
            delimiter,
            may_group_by_point: layout.suggests_decimal_comma() || columns.iter().any(has_comma),
            columns,
            id_idx,
            rows,
        }
    }

    /// The columns, in the order of the file.
    #[must_use]
    pub fn columns(&self) -> &[ImportColumn] {
        &self.columns
    }

    /// The position of the column with the customer id.
    #[must_use]
    pub const fn id_idx(&self) -> usize {
        self.id_idx
    }

    /// The number of rows with data.
    #[must_use]
    pub const fn n_rows(&self) -> usize {
        self.rows.len()
    }

    /// The events and the problems of all rows, each with its line number.
    pub fn events(&self) -> impl Iterator<Item = (u64, Outcome)> {
        self.rows.iter().flat_map(|(line, row)| {
            let outcomes = self
                .read_row(row)
                .unwrap_or_else(|problem| vec![Err(problem)]);
            outcomes.into_iter().map(move |it| (*line, it))
        })
    }

    /// Each consent answer is an event of its own, so an invalid trait cannot hide an opt-out.
    fn read_row(&self, row: &str) -> Result<Vec<Outcome>, LineProblem> {
        let bad_columns = |message: String| LineProblem::new("bad_columns", message);
        let cells = self.delimiter.columns(row).map_err(bad_columns)?;
        if has_extra_cells(&cells, self.columns.len()) {
            return Err(bad_columns(format!(
                "the row has {} columns, but the header has {}; put text that contains the \
                 delimiter in double quotes",
                cells.len(),
                self.columns.len()
            )));
        }
        let customer = self.customer_id(cells.get(self.id_idx).map_or("", |it| unguarded(it)))?;
        let cells = self
            .columns
            .iter()
            .zip(cells.iter().map(|it| unguarded(it)));
        let cells = cells.chain(self.constants.iter().map(|it| (it, it.header.as_str())));
        let cells: Vec<_> = cells.filter(|(_, text)| !text.is_empty()).collect();
        let mut outcomes = Vec::new();
        for &(column, text) in &cells {
            let (ImportRole::Consent(scope) | ImportRole::Unsubscribed(scope)) = &column.role
            else {
                continue;
            };
            let is_inverted = matches!(column.role, ImportRole::Unsubscribed(_));
            let answer = || values::read_bool(text).map(|is_yes| is_yes != is_inverted);
            let is_granted = values::read_status(text).map_or_else(answer, Ok);
            let time = match is_granted {
                Ok(true) if is_inverted => continue,
                Ok(true) => self.opted_in_at(&cells).map(|at| (true, at)),
                Ok(false) => Ok((false, self.options.as_of)),
                Err(reason) => Err(problem("bad_consent", column, text, &reason)),
            };
            outcomes.push(time.map(|(is_granted, at)| {
                let name = if is_inverted {
                    "unsubscribed"
                } else {
                    "consent"
                };
                self.event(&customer, name, at, consent(scope, is_granted))
            }));
        }
        let traits = cells.iter().filter_map(|&(column, text)| {
            let ImportRole::Trait(name, _) = &column.role else {
                return None;
            };
            let value = self.value(column, text).map(|value| (name.clone(), value));
            Some(value.map_err(|reason| problem("bad_trait", column, text, &reason)))
        });
        let traits: Result<BTreeMap<_, _>, _> = traits.collect();
        outcomes.push(traits.map(|it| self.event(&customer, IDENTIFY, self.options.as_of, it)));
        Ok(outcomes)
    }

    fn customer_id(&self, text: &str) -> Result<CustomerId, LineProblem> {
        let column = &self.columns[self.id_idx];
        if text.is_empty() {
            let message = format!(
                "column `{}` is empty, so the row has no customer",
                column.header
            );
            return Err(LineProblem::new("no_customer", message));
        }
        let id = values::read_text(text).and_then(|text| {
            let id = CustomerId::new(format!("{}{text}", self.options.id_prefix));
            id.map_err(|error| error.to_string())
        });
        id.map_err(|reason| problem("bad_id", column, text, &reason))
    }

    fn value(&self, column: &ImportColumn, text: &str) -> Result<Value, String> {
        match column.kind() {
            ImportKind::Text => values::read_text(text).map(Value::text),
            ImportKind::Bool => values::read_bool(text).map(Value::Bool),
            ImportKind::Date => self.date(column, text).map(Value::Text),
            ImportKind::Number => {
                let mark = self
                    .options
                    .has_decimal_comma
                    .map(|has_comma| match has_comma {
                        true => DecimalMark::Comma,
                        false => DecimalMark::Point,
                    });
                let mark = mark.or(column.observed.mark);
                let format = values::number_format(mark, self.may_group_by_point);
                let setting = self.remedy(format.setting, "in the options of the import");
                let number = NumberFormat { setting, ..format }.read(text)?;
                number.ok_or_else(|| "it is not a number".to_owned())
            }
        }
    }

    fn date(&self, column: &ImportColumn, text: &str) -> Result<String, String> {
        let order = self
            .options
            .is_day_first
            .map(|is_day_first| match is_day_first {
                true => DateOrder::DayFirst,
                false => DateOrder::MonthFirst,
            });
        let remedy = self.remedy(
            "add `--date-order dmy` or `--date-order mdy`",
            "choose the date format in the options of the import",
        );
        values::read_date(text, order.or(column.observed.order), remedy)
    }

    /// A user who maps the columns in a form has no flags.
    const fn remedy(&self, flags: &'static str, form: &'static str) -> &'static str {
        match self.options.mapping {
            ImportMapping::ByName => flags,
            ImportMapping::Guessed | ImportMapping::Chosen { .. } => form,
        }
    }

    fn opted_in_at(&self, cells: &[(&ImportColumn, &str)]) -> Result<Timestamp, LineProblem> {
        let Some(&(column, text)) = cells
            .iter()
            .find(|(it, _)| it.role == ImportRole::OptedInAt)
        else {
            return Ok(Self::UNDATED);
        };
        let at = self.date(column, text).and_then(|iso| {
            let unix_ms = read_time(&Value::Text(iso), "UTC");
            let possible = Self::UNDATED.unix_ms()..=self.options.as_of.unix_ms();
            let unix_ms = unix_ms.filter(|it| possible.contains(it));
            unix_ms.map(Timestamp::from_unix_ms).ok_or_else(|| {
                let as_of = self.options.as_of;
                format!("it must be after 1970 and not after the time of the list, {as_of}")
            })
        });
        at.map_err(|reason| problem("bad_time", column, text, &reason))
    }

    /// The id is a hash of the event, so the node recognizes a repeated import as duplicates.
    fn event(
        &self,
        customer: &CustomerId,
        name: &str,
        occurred_at: Timestamp,
        properties: BTreeMap<String, Value>,
    ) -> CustomerEvent {
        let text = format!(
            "{customer} {name} {occurred_at} {}",
            json_of_map(&properties)
        );
        let id = format!("{:032x}", xxh3_128(text.as_bytes()));
        CustomerEvent {
            customer: CustomerKey {
                workspace: self.options.workspace.clone(),
                customer: customer.clone(),
            },
            source: SOURCE.parse().expect("the constant is a valid source"),
            id: id.parse().expect("hexadecimal digits are a valid id"),
            name: name.parse().expect("the built-in event names are valid"),
            occurred_at,
            channel: None,
            device: None,
            properties,
        }
    }
}

fn consent(scope: &ImportScope, is_granted: bool) -> BTreeMap<String, Value> {
    let names = [("purpose", &scope.purpose), ("channel", &scope.channel)];
    let names = names
        .into_iter()
        .filter_map(|(key, name)| Some((key, Value::text(name.as_deref()?))));
    let properties = names.chain([("granted", Value::Bool(is_granted))]);
    properties
        .map(|(key, value)| (key.to_owned(), value))
        .collect()
}

fn problem(code: &'static str, column: &ImportColumn, text: &str, reason: &str) -> LineProblem {
    let (header, text) = (&column.header, shortened(text));
    LineProblem::new(code, format!("column `{header}`, value `{text}`: {reason}"))
}

/// A delimiter in a text without quotes shifts all later values.
fn has_extra_cells(cells: &[String], n_columns: usize) -> bool {
    cells.iter().skip(n_columns).any(|it| !it.trim().is_empty())
}

/// Whether a row has only a word such as `Total` and numbers.
fn is_total(cells: &[String]) -> bool {
    let mut texts = cells.iter().map(|it| it.trim()).filter(|it| !it.is_empty());
    let label = texts
        .next()
        .unwrap_or_default()
        .trim_end_matches(':')
        .to_lowercase();
    let is_number = |it: &str| values::number_format(None, false).read(it) != Ok(None);
    TOTALS.contains(&label.as_str()) && texts.all(is_number)
}
