//! Infers the type of a column of a customer list, and reads its values.

use jiff::civil;
use jiff::tz::TimeZone;
use journey_expression::TimeValue;
use journey_model::map::{DateOrder, DecimalMark, NumberFormat, TimeFormat};
use journey_types::{Timestamp, Value, read_json};

use super::arrays;
use crate::table::row::is_rounded;

/// A whole number of ten digits is more likely a phone number, a card number or an id.
const INFERRED_WHOLE_MAX: u64 = 999_999_999;
/// What databases and spreadsheets export for a missing value.
const MISSING: [&str; 6] = ["NULL", "\\N", "#N/A", "N/A", "n/a", "NaN"];
/// After this many text values, and more than of any other type, a column is not analyzed further.
const TEXTS_ANALYZED_MAX: usize = 100;
const YES_WORDS: [&str; 13] = [
    "true",
    "t",
    "yes",
    "y",
    "1",
    "on",
    "x",
    "ja",
    "oui",
    "sí",
    "wahr",
    "vrai",
    "verdadero",
];
const NO_WORDS: [&str; 11] = [
    "false", "f", "no", "n", "0", "off", "nein", "non", "falsch", "faux", "falso",
];

/// The type of a trait.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ImportKind {
    /// Text, with its leading zeros.
    Text,
    /// A whole or a decimal number.
    Number,
    /// Yes or no.
    Bool,
    /// A date or a time, which is stored as ISO 8601 text.
    Date,
    /// A list of tags.
    List,
    /// A JSON object or list.
    Json,
}

impl ImportKind {
    /// All types.
    pub const ALL: [Self; 6] = [
        Self::Text,
        Self::Number,
        Self::Bool,
        Self::Date,
        Self::List,
        Self::Json,
    ];

    /// The name of the type.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Self::Text => "text",
            Self::Number => "number",
            Self::Bool => "bool",
            Self::Date => "date",
            Self::List => "list",
            Self::Json => "json",
        }
    }

    /// The type with that name.
    #[must_use]
    pub fn named(word: &str) -> Option<Self> {
        Self::ALL
            .into_iter()
            .find(|it| it.word().eq_ignore_ascii_case(word))
    }

    fn of(text: &str) -> Self {
        // PostgreSQL writes `t` and `f`.
        if ["true", "false"]
            .iter()
            .any(|it| it.eq_ignore_ascii_case(text))
            || matches!(text, "t" | "f")
        {
            Self::Bool
        } else if text.starts_with(['{', '[']) && read_json(text).is_ok() {
            Self::Json
        } else if arrays::items(text).is_some() {
            Self::List
        } else if is_date(text) {
            Self::Date
        } else if is_quantity(text) {
            Self::Number
        } else {
            Self::Text
        }
    }
}

/// What the values of one column have in common.
#[derive(Debug, Clone, Default)]
pub(super) struct Observed {
    pub(super) example: String,
    /// The first type other than text, and the number of values that have it.
    typed: Option<(ImportKind, usize)>,
    /// The first value without that type, and the number of such values.
    others: Option<(String, usize)>,
    /// Whether an item of one of PostgreSQL's arrays is not a number.
    pub(super) has_text_items: bool,
    /// Whether a value is not a whole number, and whether one is as long as a Unix time.
    has_non_integer: bool,
    has_long_integer: bool,
    pub(super) mark: Option<DecimalMark>,
    pub(super) order: Option<DateOrder>,
}

impl Observed {
    pub(super) fn add(&mut self, text: &str) {
        if text.is_empty() {
            return;
        }
        if self.example.is_empty() {
            text.clone_into(&mut self.example);
        }
        match text.parse::<i64>() {
            Ok(number) => self.has_long_integer |= number.unsigned_abs() > INFERRED_WHOLE_MAX,
            Err(_) => self.has_non_integer = true,
        }
        // `{}` is both an empty array and an empty JSON object, so the other values decide.
        if text == "{}" {
            return;
        }
        if let Some(items) = arrays::items(text).filter(|_| !self.has_text_items) {
            self.has_text_items = items.iter().any(|item| number_item(item).is_none());
        }
        let (n_typed, n_others) = self.counts();
        if n_others <= n_typed.max(TEXTS_ANALYZED_MAX) {
            let kind = ImportKind::of(text);
            if kind != ImportKind::Text && self.typed.is_none_or(|(it, _)| it == kind) {
                self.typed = Some((kind, n_typed + 1));
            } else {
                self.others.get_or_insert_with(|| (text.to_owned(), 0)).1 += 1;
            }
        }
        if text.contains(|it: char| it.is_ascii_digit()) {
            self.mark = self.mark.or_else(|| DecimalMark::detect_in(text, false));
            self.order = self.order.or_else(|| DateOrder::detect_in(text));
        }
    }

    /// A column has a type other than text only if all of its values have that type.
    pub(super) fn kind(&self) -> ImportKind {
        match (self.typed, &self.others) {
            (Some((kind, _)), None) => kind,
            (None, None) if self.example == "{}" => ImportKind::Json,
            _ => ImportKind::Text,
        }
    }

    /// The type of most values, with a value that makes the column text. Digits with a leading zero
    /// are no such outlier, because they show that the column holds codes, and so does a letter.
    pub(super) fn outlier(&self) -> Option<(ImportKind, &str)> {
        let ((kind, n_typed), (text, n_others)) = self.typed.zip(self.others.as_ref())?;
        let is_letter = kind == ImportKind::Bool && text.len() == 1;
        let is_code = is_letter || text.bytes().all(|it| it.is_ascii_digit());
        (n_typed > *n_others && !is_code).then_some((kind, text.as_str()))
    }

    /// Whether the values can be seconds or milliseconds since 1970.
    pub(super) const fn is_unix_times(&self) -> bool {
        self.has_long_integer && !self.has_non_integer
    }

    fn counts(&self) -> (usize, usize) {
        let n_others = self.others.as_ref().map_or(0, |(_, count)| *count);
        (self.typed.map_or(0, |(_, count)| count), n_others)
    }
}

/// A cell without the guards that keep a spreadsheet from converting it: `="0123"` and `'+49…`.
pub(super) fn unguarded(cell: &str) -> &str {
    let cell = cell.trim();
    let formula = cell.strip_circumfix("=\"", '"');
    let is_guarded =
        |it: &&str| it.starts_with(|it: char| it.is_ascii_digit() || "+-=@".contains(it));
    let quoted = cell.strip_prefix('\'').filter(is_guarded);
    let present = if MISSING.contains(&cell) { "" } else { cell };
    formula.or(quoted).unwrap_or(present)
}

/// How a column's numbers are read, given its decimal separator.
pub(super) const fn number_format(
    mark: Option<DecimalMark>,
    may_group_by_point: bool,
) -> NumberFormat {
    NumberFormat {
        mark,
        is_whole: false,
        may_group_by_point,
        setting: "with `--decimal ,` or `--decimal .`",
    }
}

/// Whether a text is a number, and would lose nothing as one.
fn is_quantity(text: &str) -> bool {
    let mut pairs = text.as_bytes().windows(2);
    let is_code = text.starts_with(['+', '('])
        || matches!(text.as_bytes(), [b'0', b'0'..=b'9' | b' ', ..])
        || pairs.any(|it| matches!(it, [b'e' | b'E', b'0'..=b'9']));
    !is_code
        && match number_format(None, false)
            .read(text)
            .map(|number| number.map(Value::simplified))
        {
            Ok(Some(Value::Int(number))) => number.unsigned_abs() <= INFERRED_WHOLE_MAX,
            Ok(Some(Value::Double(_))) => !text.contains("E+") || text.contains("E+0"),
            Err(_) => true,
            Ok(_) => false,
        }
}

/// Whether a text is a date or a time in any notation, including a Unix time and a day number.
pub(super) fn is_time(text: &str) -> bool {
    let whole_days = text.split(['.', ',']).next().unwrap_or_default();
    is_date(text) || TimeValue::parse(text).is_some() || of_day_number(whole_days).is_some()
}

/// Go writes the zone's name after the offset, as in `2026-01-05 09:00:00 +0100 CET`.
fn without_zone_name(text: &str) -> &str {
    let has_offset = |it: &&str| {
        let last = it.rsplit_once(' ');
        last.is_some_and(|(_, offset)| offset.starts_with(['+', '-']))
    };
    let start = text.rsplit_once(' ').map(|(start, _)| start);
    start.filter(has_offset).unwrap_or(text)
}

fn is_date(text: &str) -> bool {
    let text = without_zone_name(text);
    let is_iso = text.as_bytes().get(4) == Some(&b'-') && TimeValue::parse(text).is_some();
    is_iso || year_digits(text).is_some() || with_named_month(text).is_some()
}

/// Reads `5 Jan 2026` or `January 5, 2026 09:30` as ISO 8601.
fn with_named_month(text: &str) -> Option<String> {
    let time = TimeValue::with_named_month(text)?.into_value();
    time.as_text().map(str::to_owned)
}

/// Reads a spreadsheet's day number. Unlike the time of an event, a birthday can be before 1970.
fn of_day_number(text: &str) -> Option<String> {
    let days: i32 = text.parse().ok().filter(|_| text.len() == 5)?;
    let date = civil::date(1899, 12, 30).checked_add(jiff::Span::new().days(days));
    Some(date.ok()?.to_string())
}

/// The number of digits in the year of a date such as `1/5/2026`, `05.01.26` or `2026/01/05`.
fn year_digits(text: &str) -> Option<usize> {
    let day = text.split_whitespace().next()?;
    let separator = day.chars().find(|it| ['/', '.', '-'].contains(it))?;
    let lengths = day.split(separator).map(|part| {
        let is_number = part.bytes().all(|it| it.is_ascii_digit());
        is_number.then_some(part.len())
    });
    match (separator, &lengths.collect::<Option<Vec<_>>>()?[..]) {
        (_, [1 | 2, 1 | 2, 4]) | ('/' | '-', [4, 1 | 2, 1 | 2]) => Some(4),
        ('/', [1 | 2, 1 | 2, 2]) | ('.', [2, 2, 2]) => Some(2),
        _ => None,
    }
}

pub(super) fn read_text(text: &str) -> Result<&str, String> {
    if is_rounded(text) {
        let reason = "the spreadsheet has rounded this number; export the column as text";
        return Err(reason.to_owned());
    }
    Ok(text)
}

pub(super) fn read_bool(text: &str) -> Result<bool, String> {
    let answer = one_of_two(text, &YES_WORDS, &NO_WORDS);
    answer.ok_or_else(|| "it is neither yes nor no; write `yes`, `no` or nothing".to_owned())
}

/// An item of an array as a number, if it would lose nothing as one.
fn number_item(item: &str) -> Option<Value> {
    let number = read_json(item).ok();
    number.filter(|number| matches!(number, Value::Int(_) | Value::Double(_)) && is_quantity(item))
}

/// Reads tags: a JSON list, an array of PostgreSQL, quoted words, or words between commas or
/// semicolons. With `has_numbers`, the items of an array are numbers.
pub(super) fn read_list(text: &str, has_numbers: bool) -> Value {
    if let Some(items) = arrays::items(text) {
        let number = |item: &str| number_item(item).filter(|_| has_numbers);
        let values = items
            .into_iter()
            .map(|item| number(&item).unwrap_or(Value::Text(item)));
        return Value::List(values.collect());
    }
    let items = text.strip_circumfix('[', ']');
    let items = items.unwrap_or(text);
    let is_json = items.len() < text.len() || text.starts_with('"');
    if is_json && let Ok(list) = read_json(&format!("[{items}]")) {
        return list;
    }
    let separator = if items.contains(',') { ',' } else { ';' };
    let items = items.split(separator);
    let items = items.map(|it| it.trim().trim_matches(['"', '\'']));
    Value::List(items.filter(|it| !it.is_empty()).map(Value::text).collect())
}

/// Whether a text is one email address, with or without a display name.
pub(in crate::table) fn is_email(text: &str) -> bool {
    // A second address would be read as a part of the name.
    text.matches('<').count() < 2
        && journey_types::email::domain_of(text).is_some_and(|it| it.contains('.'))
}

fn one_of_two(text: &str, yes: &[&str], no: &[&str]) -> Option<bool> {
    let word = text.to_lowercase();
    let is_yes = yes.contains(&word.as_str());
    (is_yes || no.contains(&word.as_str())).then_some(is_yes)
}

/// Returns a date or a time in ISO 8601. A time without a zone stays without one. `remedy`
/// says how to set the order.
pub(in crate::table) fn read_date(
    text: &str,
    order: Option<DateOrder>,
    remedy: &str,
) -> Result<String, String> {
    let bare = without_zone_name(text);
    match TimeValue::parse(bare) {
        // A Unix time, and a time as Go or Ruby writes it.
        Some(TimeValue::Instant(unix_ms @ 0..)) if !bare.contains(':') || bare.contains(' ') => {
            return Ok(Timestamp::from_unix_ms(unix_ms).to_string());
        }
        Some(_) => return Ok(with_named_month(bare).unwrap_or_else(|| bare.to_owned())),
        None => {}
    }
    if let Some(iso) = of_day_number(text) {
        return Ok(iso);
    }
    if year_digits(text) == Some(2) {
        return Err("the century is ambiguous; export years with four digits".to_owned());
    }
    let zone = "UTC".to_owned();
    let format = TimeFormat::Usual { zone };
    let read = |order| {
        let unix_ms = format.parse_unix_ms(text, order).ok()?;
        Some(TimeZone::UTC.to_datetime(jiff::Timestamp::from_millisecond(unix_ms).ok()?))
    };
    match read(order) {
        Some(local) if local.time() == civil::Time::midnight() && !text.contains(':') => {
            Ok(local.date().to_string())
        }
        Some(local) => Ok(local.to_string()),
        None if order.is_none() && read(Some(DateOrder::DayFirst)).is_some() => {
            Err(format!("the order of day and month is ambiguous; {remedy}"))
        }
        None => Err("it is not a valid date, such as 2026-01-05".to_owned()),
    }
}
