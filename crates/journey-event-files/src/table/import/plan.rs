//! Turns the rows of a customer list into events.
//!
//! The times of the events make an import safe to repeat, and safe for an old list. Traits and
//! opt-outs get the time of their row or of the list. An opt-in without a time of its own gets the
//! earliest time, so that every recorded opt-out overrides it.

mod consent;
mod notices;
mod summaries;
mod times;

use std::collections::BTreeMap;

use journey_expression::{shortened, zone_of_traits};
use journey_model::LineProblem;
use journey_model::map::{DateOrder, DecimalMark, Delimiter, NumberFormat};
use journey_types::{
    CustomerEvent, CustomerId, CustomerKey, IDENTIFY, IdentifierKind, Timestamp, Value,
    json_of_map, phone, read_json,
};
use xxhash_rust::xxh3::xxh3_128;

use super::column::ImportColumn;
use super::json::Nested;
use super::parts::{Body, ImportFiles, Parts};
use super::standard::StandardTrait;
use super::values::{self, ImportKind, unguarded};
use super::vendors::Vendor;
use super::{ImportMapping, ImportOptions};
use crate::table::layout::Layout;
use crate::table::row::TOTALS;

/// The traits that hold addresses.
const EMAIL: &str = "email";
const PHONE: &str = "phone";
/// The most ids that are returned for one line. A JSON array can have all rows on one line.
const CUSTOMERS_OF_LINE_MAX: usize = 10;

/// A list whose columns are known.
#[derive(Debug)]
pub struct ImportPlan {
    options: ImportOptions,
    delimiter: Delimiter,
    may_group_by_point: bool,
    vendor: Option<&'static Vendor>,
    /// The columns of the file, and then those of `nested`.
    columns: Vec<ImportColumn>,
    nested: Vec<Nested>,
    /// The roles of [`ImportOptions::constants`], as columns.
    constants: Vec<ImportColumn>,
    /// The opt-in that the export implies for each row with an opt-in time, as a column.
    implied_opt_in: Option<ImportColumn>,
    file_name: String,
    parts: Parts,
    id_idx: usize,
    rows: Vec<(u64, Box<str>)>,
}

/// An event of a row, or a problem that keeps one from being sent.
type Outcome = Result<CustomerEvent, LineProblem>;

/// The cells of a row that are not empty, each with its column.
type Cells<'p> = [(&'p ImportColumn, &'p str)];
/// The valid addresses of a row, by their traits.
type Addresses = BTreeMap<&'static str, String>;

impl ImportPlan {
    /// The time of an update whose list does not say when it was made.
    pub const UNDATED: Timestamp = Timestamp::from_unix_ms(1);
    /// The `source` of the events.
    pub const SOURCE: &str = "import_list";

    pub(super) fn new(
        options: ImportOptions,
        layout: &Layout,
        vendor: Option<&'static Vendor>,
        mut columns: Vec<ImportColumn>,
        nested: Vec<Nested>,
        id_idx: usize,
        body: Body,
    ) -> Self {
        let Body { mut rows, parts } = body;
        let delimiter = layout.delimiter;
        let is_blank = |row: &str| {
            let cells = delimiter.columns(row);
            cells.is_ok_and(|cells| cells.iter().all(|it| it.trim().is_empty()))
        };
        while rows.pop_if(|(_, row)| is_blank(row)).is_some() {}
        rows.pop_if(|(_, row)| delimiter.columns(row).is_ok_and(|it| is_total(&it)));
        rows.retain(|(line, row)| {
            // A row that cannot be split stays, and is reported with the others.
            let (Ok(cells), None) = (delimiter.columns(row), parts.broken.get(line)) else {
                return true;
            };
            // Files that were joined repeat their header.
            let is_header = cells
                .get(id_idx)
                .is_some_and(|it| !it.is_empty() && it.trim() == columns[id_idx].header);
            if is_header || cells.iter().all(|it| it.trim().is_empty()) {
                return false;
            }
            let cells = with_nested(cells, columns.len(), &nested).unwrap_or_default();
            for (column, cell) in columns.iter_mut().zip(&cells) {
                column.observe(*line, unguarded(cell), vendor.is_some());
                consent::count(column, unguarded(cell), vendor);
            }
            true
        });
        for column in &mut columns {
            column.review_role(vendor);
        }
        let has_comma = |it: &ImportColumn| {
            it.kind() == ImportKind::Number && it.observed.mark == Some(DecimalMark::Comma)
        };
        let constants = options.constants.iter();
        let constants = constants.map(|(role, text)| ImportColumn::new(text, role.clone()));
        let constants: Vec<_> = constants.collect();
        Self {
            implied_opt_in: consent::implied_opt_in(vendor, &columns, &constants, &parts.files),
            parts,
            file_name: String::new(),
            constants,
            options,
            delimiter,
            may_group_by_point: layout.suggests_decimal_comma() || columns.iter().any(has_comma),
            vendor,
            columns,
            nested,
            id_idx,
            rows,
        }
    }

    /// Sets the name of the file, which can show that its rows are not subscribers.
    #[must_use]
    pub fn with_file_name(mut self, file_name: &str) -> Self {
        file_name.clone_into(&mut self.file_name);
        if self.parts.files.0.is_empty() && self.is_named_like_opt_outs() {
            self.implied_opt_in = None;
        }
        self
    }

    /// The columns, in the order of the file.
    #[must_use]
    pub fn columns(&self) -> &[ImportColumn] {
        &self.columns
    }

    /// The consent purposes that the columns and the values for all rows name.
    pub fn purposes(&self) -> impl Iterator<Item = &str> {
        let columns = self.columns.iter().chain(&self.constants);
        columns
            .chain(&self.implied_opt_in)
            .filter_map(ImportColumn::purpose)
    }

    /// The name of the tool that has exported the list, if it is recognized.
    #[must_use]
    pub fn vendor(&self) -> Option<&'static str> {
        self.vendor.map(|it| it.name)
    }

    /// The position of the column with the customer id.
    #[must_use]
    pub const fn id_idx(&self) -> usize {
        self.id_idx
    }

    /// The files that the rows come from.
    #[must_use]
    pub const fn files(&self) -> &ImportFiles {
        &self.parts.files
    }

    /// The number of rows with data.
    #[must_use]
    pub const fn n_rows(&self) -> usize {
        self.rows.len()
    }

    /// The events and the problems of all rows, each with its line number.
    pub fn events(&self) -> impl Iterator<Item = (u64, Outcome)> {
        self.rows.iter().flat_map(|(line, row)| {
            let cells = self.delimiter.columns(row);
            let cells = cells.and_then(|it| with_nested(it, self.columns.len(), &self.nested));
            let outcomes = match (cells, self.parts.broken.get(line)) {
                (_, Some(message)) => self.read_broken_row_of_part(*line, row, message),
                (Ok(cells), None) => self.read_row(*line, &cells),
                (Err(message), None) => self.read_broken_row(row, message),
            };
            outcomes.into_iter().map(move |it| (*line, it))
        })
    }

    /// The ids under which the person on a line can be known: the row's id and its addresses.
    #[must_use]
    pub fn customers_at(&self, line: u64) -> Vec<CustomerId> {
        let start = self.rows.partition_point(|(at, _)| *at < line);
        let rows = self.rows[start..].iter().take(CUSTOMERS_OF_LINE_MAX);
        let mut customers = Vec::new();
        for (_, row) in rows.take_while(|(at, _)| *at == line) {
            let cells = self.delimiter.columns(row).unwrap_or_default();
            let id = cells.get(self.id_idx).map(|cell| unguarded(cell));
            customers.extend(id.and_then(|id| self.customer_id(id).ok()));
            let emails = cells.iter().filter(|cell| values::is_email(cell));
            customers.extend(emails.filter_map(|email| id_of_email(email)));
        }
        customers.dedup();
        customers.truncate(CUSTOMERS_OF_LINE_MAX);
        customers
    }

    /// Each consent answer is an event of its own, so an invalid trait cannot hide an opt-out.
    fn read_row(&self, line: u64, cells: &[String]) -> Vec<Outcome> {
        let may_opt_in = self.parts.may_opt_in(line, cells);
        let id = unguarded(&cells[self.id_idx]);
        let cells = self
            .columns
            .iter()
            .zip(cells.iter().map(|it| unguarded(it)));
        let cells = cells.chain(self.constants.iter().map(|it| (it, it.header.as_str())));
        let cells: Vec<_> = cells.filter(|(_, text)| !text.is_empty()).collect();
        let (mut outcomes, mut addresses) = (Vec::<Outcome>::new(), Addresses::new());
        for &(column, text) in &cells {
            match self.address(column, text) {
                Some((name, Ok(address))) => addresses.extend([(name, address)]),
                Some((_, Err(it))) => outcomes.push(Err(problem("bad_address", column, text, &it))),
                None => {}
            }
        }
        let as_address = self.address(&self.columns[self.id_idx], id);
        let mut is_complete = !matches!(as_address, Some((_, Err(_)))) || id.is_empty();
        let as_address = as_address.and_then(|(_, it)| it.ok());
        let customer = match self.customer_id(as_address.as_deref().unwrap_or(id)) {
            Ok(customer) => customer,
            Err(problem) => {
                // The other tools know many customers only by an address.
                let by_address = id_of_address(&addresses);
                is_complete = by_address.is_some() && id.is_empty() && self.vendor.is_some();
                outcomes.extend((!is_complete).then_some(Err(problem)));
                let Some(customer) = by_address else {
                    return outcomes;
                };
                customer
            }
        };
        let of_file = self.opt_out_of_file(line, &cells);
        let mut answers = cells.clone();
        answers.extend(of_file.iter().map(|it| (it, it.header.as_str())));
        let may_opt_in = may_opt_in && is_complete;
        outcomes.extend(self.read_answers(&customer, &answers, &addresses, may_opt_in));
        if is_complete {
            let traits = self.traits(&cells, &addresses);
            outcomes.push(traits.and_then(|traits| {
                Ok(self.event(&customer, IDENTIFY, self.traits_time(&cells)?, traits))
            }));
            outcomes.extend(self.read_summaries(&customer, &cells));
        }
        outcomes
    }

    /// An invalid address is left out, so that the customer does not count as a recipient.
    fn traits(
        &self,
        cells: &Cells<'_>,
        addresses: &Addresses,
    ) -> Result<BTreeMap<String, Value>, LineProblem> {
        let traits = cells.iter().filter_map(|&(column, text)| {
            let (name, _) = column.as_trait()?;
            let value = match address_trait(column) {
                Some(name) => Ok(Value::text(addresses.get(name)?.as_str())),
                None => self.value(column, text),
            };
            let value = value.map(|value| (name.to_owned(), value));
            Some(value.map_err(|reason| problem("bad_trait", column, text, &reason)))
        });
        let mut traits: BTreeMap<String, Value> = traits.collect::<Result<_, _>>()?;
        for &(column, text) in cells {
            let (Some(name), Some(standard)) = (column.second_trait(), &column.standard) else {
                continue;
            };
            // A column with the standard name takes precedence, and then an earlier column.
            let has_zone = *standard == StandardTrait::Zone && zone_of_traits(&traits).is_some();
            if let Some(value) = standard.read(text).filter(|_| !has_zone) {
                traits.entry(name.to_owned()).or_insert(Value::Text(value));
            }
        }
        if self.options.clears_empty {
            // `cells` has the columns that are not empty, in the same order.
            let mut filled = cells.iter().map(|(column, _)| *column).peekable();
            let is_empty = |column: &&ImportColumn| {
                filled
                    .next_if(|next| std::ptr::eq(*next, *column))
                    .is_none()
            };
            let empty = self.columns.iter().filter(is_empty);
            for (name, _) in empty.filter_map(ImportColumn::as_trait) {
                traits.entry(name.to_owned()).or_insert(Value::Null);
            }
        }
        Ok(traits)
    }

    /// The trait and its checked value, if the column holds addresses.
    fn address(
        &self,
        column: &ImportColumn,
        text: &str,
    ) -> Option<(&'static str, Result<String, String>)> {
        let name = address_trait(column)?;
        let checked = values::read_text(text).and_then(|text| match name {
            EMAIL if values::is_email(text) => Ok(text.to_owned()),
            EMAIL => Err("it is not an email address, such as ann@example.org".to_owned()),
            _ => self.phone_number(text),
        });
        Some((name, checked))
    }

    fn phone_number(&self, text: &str) -> Result<String, String> {
        let country = self.options.phone_country;
        let completed = || country?.e164(text);
        let number = phone::e164(text).map(|_| text.to_owned());
        number.or_else(completed).ok_or_else(|| {
            if country.is_some() || phone::read(text).is_none() {
                return "it is not a phone number, such as +14155550123".to_owned();
            }
            let remedy = self.remedy(
                "add a country such as `--phone-country US`, or keep the number with the type \
                 `phone:text`",
                "set the phone country in the options of the import, or keep the number with the \
                 type Text",
            );
            format!("the number has no country code; {remedy}")
        })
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
            let prefix = &self.options.id_prefix;
            let id = if prefix == IdentifierKind::Email.prefix() {
                CustomerId::new(format!("{prefix}{}", bare_email(text)))
            } else {
                CustomerId::new(format!("{prefix}{text}"))
            };
            id.map_err(|error| error.to_string())
        });
        id.map_err(|reason| problem("bad_id", column, text, &reason))
    }

    fn value(&self, column: &ImportColumn, text: &str) -> Result<Value, String> {
        match column.kind() {
            ImportKind::Text => {
                let standard = column
                    .standard
                    .as_ref()
                    .filter(|_| column.second_trait().is_none());
                // Conditions may compare a valid locale such as `de_DE` in its own spelling.
                let is_other =
                    |known: &String| !known.eq_ignore_ascii_case(&text.replace('_', "-"));
                let known = standard
                    .and_then(|standard| standard.read(text))
                    .filter(is_other);
                values::read_text(known.as_deref().unwrap_or(text)).map(Value::text)
            }
            ImportKind::List => Ok(values::read_list(text, column.has_number_items())),
            ImportKind::Json => read_json(text).map_err(|it| format!("it is not valid JSON: {it}")),
            ImportKind::Bool => values::read_bool(text).map(Value::Bool),
            ImportKind::Date => self.date(column, text).map(Value::Text),
            ImportKind::Number => {
                let mark = self.options.has_decimal_comma.map(|has_comma| {
                    if has_comma {
                        DecimalMark::Comma
                    } else {
                        DecimalMark::Point
                    }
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
        let order = self.options.is_day_first.map(|is_day_first| {
            if is_day_first {
                DateOrder::DayFirst
            } else {
                DateOrder::MonthFirst
            }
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

    /// The id is a hash of the event, so the node recognizes a repeated import as duplicates. For
    /// traits, it includes the time of the list, because a later list can restore earlier values.
    fn event(
        &self,
        customer: &CustomerId,
        name: &str,
        occurred_at: Timestamp,
        properties: BTreeMap<String, Value>,
    ) -> CustomerEvent {
        let version = match name {
            IDENTIFY => self.options.as_of,
            _ => occurred_at,
        };
        let text = format!("{customer} {name} {version} {}", json_of_map(&properties));
        let id = format!("{:032x}", xxh3_128(text.as_bytes()));
        CustomerEvent {
            customer: CustomerKey {
                workspace: self.options.workspace.clone(),
                customer: customer.clone(),
            },
            source: Self::SOURCE
                .parse()
                .expect("the constant is a valid source"),
            id: id.parse().expect("hexadecimal digits are a valid id"),
            name: name.parse().expect("the built-in event names are valid"),
            occurred_at,
            channel: None,
            device: None,
            properties,
        }
    }
}

/// The trait of a column whose values are checked as addresses. A chosen type turns the check off.
fn address_trait(column: &ImportColumn) -> Option<&'static str> {
    let is_it = |name: &&str| column.as_trait() == Some((*name, None));
    [EMAIL, PHONE].into_iter().find(is_it)
}

/// An email address in lower case, without its display name.
pub(super) fn bare_email(text: &str) -> String {
    let named = text
        .trim()
        .strip_suffix('>')
        .and_then(|rest| rest.rsplit_once('<'));
    named
        .map_or(text, |(_, address)| address)
        .trim()
        .to_lowercase()
}

/// An id such as `email:ann@example.org`.
fn id_of_email(email: &str) -> Option<CustomerId> {
    CustomerId::new(format!(
        "{}{}",
        IdentifierKind::Email.prefix(),
        bare_email(email)
    ))
    .ok()
}

/// The id of a row's email address, or else of its phone number.
fn id_of_address(addresses: &Addresses) -> Option<CustomerId> {
    if let Some(email) = addresses.get(EMAIL) {
        return id_of_email(email);
    }
    let number = phone::e164(addresses.get(PHONE)?)?;
    CustomerId::new(format!("{}{number}", IdentifierKind::Phone.prefix())).ok()
}

fn problem(code: &'static str, column: &ImportColumn, text: &str, reason: &str) -> LineProblem {
    let (header, text) = (&column.header, shortened(text));
    LineProblem::new(code, format!("column `{header}`, value `{text}`: {reason}"))
}

/// One cell for each column, including the nested ones.
pub(super) fn with_nested(
    mut cells: Vec<String>,
    n_columns: usize,
    nested: &[Nested],
) -> Result<Vec<String>, String> {
    let n_in_file = n_columns - nested.len();
    // A delimiter in a text without quotes shifts all later values.
    if cells.iter().skip(n_in_file).any(|it| !it.trim().is_empty()) {
        return Err(format!(
            "the row has {} columns, but the header has {n_in_file}; put text that contains the \
             delimiter in double quotes",
            cells.len()
        ));
    }
    cells.resize(n_in_file, String::new());
    for answer in nested {
        cells.push(answer.cell(&cells));
    }
    Ok(cells)
}

/// Whether a row has only a word such as `Total` and numbers, or is the `(3 rows)` of `psql`.
fn is_total(cells: &[String]) -> bool {
    let mut texts = cells.iter().map(|it| it.trim()).filter(|it| !it.is_empty());
    let label = texts
        .next()
        .unwrap_or_default()
        .trim_end_matches(':')
        .to_lowercase();
    let is_number = |it: &str| values::number_format(None, false).read(it) != Ok(None);
    let is_row_count =
        label.starts_with('(') && [" row)", " rows)"].iter().any(|end| label.ends_with(end));
    (is_row_count || TOTALS.contains(&label.as_str())) && texts.all(is_number)
}
