//! Infers the type of a column of a customer list, and reads its values.

use jiff::civil;
use jiff::tz::TimeZone;
use journey_types::Value;

use crate::map_document::numbers::{DecimalMark, NumberFormat};
use crate::map_document::row::is_rounded;
use crate::map_document::times::{DateOrder, TimeFormat};
use crate::time_value::TimeValue;

/// A whole number of ten digits is more likely a phone number, a card number or an id.
const INFERRED_WHOLE_MAX: u64 = 999_999_999;
/// What databases and spreadsheets export for a missing value.
const MISSING: [&str; 3] = ["NULL", "\\N", "#N/A"];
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
const OPT_IN_WORDS: [&str; 3] = ["granted", "subscribed", "opted in"];
const OPT_OUT_WORDS: [&str; 3] = ["denied", "unsubscribed", "opted out"];

/// The type of a trait.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Text,
    Number,
    Bool,
    /// A date or a time, which is stored as ISO 8601 text.
    Date,
}

impl Kind {
    pub(super) const fn word(self) -> &'static str {
        match self {
            Self::Text => "text",
            Self::Number => "number",
            Self::Bool => "bool",
            Self::Date => "date",
        }
    }

    pub(super) fn named(word: &str) -> Option<Self> {
        let all = [Self::Text, Self::Number, Self::Bool, Self::Date];
        all.into_iter()
            .find(|it| it.word().eq_ignore_ascii_case(word))
    }

    fn of(text: &str) -> Self {
        if ["true", "false"]
            .iter()
            .any(|it| it.eq_ignore_ascii_case(text))
        {
            Self::Bool
        } else if year_digits(text).is_some() {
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
    kind: Option<Kind>,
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
        if self.kind != Some(Kind::Text) {
            let kind = Kind::of(text);
            let is_uniform = self.kind.is_none_or(|it| it == kind);
            self.kind = Some(if is_uniform { kind } else { Kind::Text });
        }
        if text.contains(|it: char| it.is_ascii_digit()) {
            self.mark = self.mark.or_else(|| DecimalMark::shown_by(text, false));
            self.order = self.order.or_else(|| DateOrder::shown_by(text));
        }
    }

    /// A column has a type other than text only if all of its values have that type.
    pub(super) fn kind(&self) -> Kind {
        self.kind.unwrap_or(Kind::Text)
    }
}

/// A cell without the guards that keep a spreadsheet from converting it: `="0123"` and `'+49…`.
pub(super) fn unguarded(cell: &str) -> &str {
    let cell = cell.trim();
    let formula = cell.strip_prefix("=\"").and_then(|it| it.strip_suffix('"'));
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
        || pairs.any(|it| matches!(it, [b'e' | b'E', b'0'..=b'9' | b'+' | b'-']));
    !is_code
        && match number_format(None, false).read(text) {
            Ok(Some(Value::Int(number))) => number.unsigned_abs() <= INFERRED_WHOLE_MAX,
            Ok(Some(Value::Double(_))) | Err(_) => true,
            Ok(_) => false,
        }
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

/// Reads whether a status such as `subscribed` is an opt-in.
pub(super) fn read_status(text: &str) -> Option<bool> {
    one_of_two(
        &text.replace(['_', '-'], " "),
        &OPT_IN_WORDS,
        &OPT_OUT_WORDS,
    )
}

fn one_of_two(text: &str, yes: &[&str], no: &[&str]) -> Option<bool> {
    let word = text.to_lowercase();
    let is_yes = yes.contains(&word.as_str());
    (is_yes || no.contains(&word.as_str())).then_some(is_yes)
}

/// Returns a date or a time in ISO 8601. A time without a zone stays without one.
pub(super) fn read_date(text: &str, order: Option<DateOrder>) -> Result<String, String> {
    if TimeValue::parse(text).is_some() {
        return Ok(text.to_owned());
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
        None if order.is_none() && read(Some(DateOrder::DayFirst)).is_some() => Err(
            "the order of day and month is ambiguous; add `--date-order dmy` or `--date-order mdy`"
                .to_owned(),
        ),
        None => Err("it is not a valid date, such as 2026-01-05".to_owned()),
    }
}
