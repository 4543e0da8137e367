//! The filters `date`, `time`, `shifted`, `number` and `money`, which use the message's locale and
//! the customer's time zone.

use jiff::civil;
use journey_expression::{TimeValue, zoned};
use journey_types::Decimal;
use minijinja::value::Value;
use minijinja::{Error, State};

use crate::filters::{or_empty, text_of};
use crate::formats::Format;
use crate::limits::DATE_FORMAT_SIZE_BYTES_MAX;
use crate::lists::fault;

/// Variables that pass the locale and zone to filters. The space hides them from templates.
pub(crate) const LOCALE: &str = "reader locale";
pub(crate) const ZONE: &str = "reader zone";
/// The shift of the instance in milliseconds. It is absent if there is no shift.
pub(crate) const SHIFT: &str = "instance shift";
pub(crate) const SHIFTED: &str = "shifted";
/// Maximum number of decimal places, equal to the precision of sums.
pub(crate) const DECIMALS_MAX: usize = 9;

/// Currencies that do not have two decimal places (ISO 4217).
const CURRENCY_DECIMALS: [(usize, &[&str]); 2] = [
    (
        0,
        &[
            "BIF", "CLP", "DJF", "GNF", "ISK", "JPY", "KMF", "KRW", "PYG", "RWF", "UGX", "VND",
            "VUV", "XAF", "XOF", "XPF",
        ],
    ),
    (3, &["BHD", "IQD", "JOD", "KWD", "LYD", "OMR", "TND"]),
];

/// `7. Januar 2026`, or the time in a strftime format.
pub(crate) fn date(state: &State, value: &Value, pattern: Option<&str>) -> Result<String, Error> {
    let Some(text) = non_blank_text(state, value)? else {
        return Ok(String::new());
    };
    if let Some(pattern) = pattern {
        let zone = zone_of(state);
        let unix_ms = time_of(&text)?.unix_ms(&zone).ok_or_else(out_of_range)?;
        let time = zoned(unix_ms, &zone).map_err(|error| fault(error.reason))?;
        return formatted(&time, pattern, format_of(state)).map_err(fault);
    }
    let (local, _) = in_customer_zone(state, &text)?;
    let format = format_of(state);
    let month = format.months[usize::try_from(local.month() - 1).unwrap_or_default()];
    Ok(local
        .strftime(&format.date.replace("{month}", month))
        .to_string())
}

/// Applies a strftime format, with the names of months and weekdays in the format's language.
pub(crate) fn formatted(
    time: &jiff::ZonedDateTime,
    pattern: &str,
    format: &Format,
) -> Result<String, String> {
    if pattern.len() > DATE_FORMAT_SIZE_BYTES_MAX {
        return Err(format!(
            "a date format can have at most {DATE_FORMAT_SIZE_BYTES_MAX} bytes"
        ));
    }
    let mut parts: Vec<String> = pattern.split("%%").map(str::to_owned).collect();
    if let Some(weekday) = format.weekday(time.weekday()) {
        // Abbreviations follow no common rule, so other languages than English get full names.
        let month = format.months[usize::try_from(time.month() - 1).unwrap_or_default()];
        for part in &mut parts {
            for (field, name) in [
                ("%A", weekday),
                ("%a", weekday),
                ("%B", month),
                ("%b", month),
            ] {
                *part = part.replace(field, name);
            }
        }
    }
    jiff::fmt::strtime::format(parts.join("%%"), time)
        .map_err(|_| format!("`{pattern}` is not a date format such as `%d.%m.%Y %H:%M`"))
}

/// Checks a literal format at publish.
pub(crate) fn check_date_format(pattern: &str) -> Result<(), String> {
    if !pattern.contains('%') {
        return Err(format!(
            "`{pattern}` has no field: write a format such as `%d.%m.%Y %H:%M`"
        ));
    }
    // These fields stand for the formats of a locale, which `date` and `time` apply by default.
    if let Some(field) = ["%c", "%x", "%X"].iter().find(|it| pattern.contains(*it)) {
        return Err(format!(
            "`{field}` is not a date format: omit it to use the customer's locale"
        ));
    }
    formatted(&jiff::ZonedDateTime::default(), pattern, Format::of(None)).map(drop)
}

/// `09:30`, or the time in a strftime format.
pub(crate) fn time(state: &State, value: &Value, pattern: Option<&str>) -> Result<String, Error> {
    if pattern.is_some() {
        return date(state, value, pattern);
    }
    let Some(text) = non_blank_text(state, value)? else {
        return Ok(String::new());
    };
    match in_customer_zone(state, &text)? {
        (local, true) => Ok(local.strftime(format_of(state).time).to_string()),
        (_, false) => Err(fault(format!("`time`: `{text}` has no time of day"))),
    }
}

/// Moves a time by the shift of a rescheduled instance. Without a shift, returns it unchanged.
pub(crate) fn shifted(state: &State, value: &Value) -> Result<Value, Error> {
    let shift_ms = state.lookup(SHIFT).and_then(|it| it.as_i64());
    let (Some(text), Some(ms)) = (non_blank_text(state, value)?, shift_ms) else {
        return Ok(value.clone());
    };
    let moved = match time_of(&text)? {
        TimeValue::Date(date) => TimeValue::date_plus(date, ms),
        time => {
            let unix_ms = time.unix_ms(&zone_of(state));
            unix_ms.map(|it| TimeValue::Instant(it.saturating_add(ms)))
        }
    };
    match moved.map(TimeValue::into_value) {
        Some(journey_types::Value::Time(instant)) => Ok(Value::from(instant.to_string())),
        Some(journey_types::Value::Text(text)) => Ok(Value::from(text)),
        _ => Err(out_of_range()),
    }
}

/// `1.234,50`: with `n_decimals` decimal places, or by default as many as the value has.
pub(crate) fn number(
    state: &State,
    value: &Value,
    n_decimals: Option<usize>,
) -> Result<String, Error> {
    let Some(text) = non_blank_text(state, value)? else {
        return Ok(String::new());
    };
    Ok(Amount::read("number", &text, n_decimals)?.signed(format_of(state)))
}

/// `12,50 €`.
pub(crate) fn money(state: &State, value: &Value, currency: &str) -> Result<String, Error> {
    let Some(text) = non_blank_text(state, value)? else {
        return Ok(String::new());
    };
    let code = currency.to_ascii_uppercase();
    let amount = Amount::read("money", &text, Some(currency_decimals(currency)?))?;
    Ok(price(&amount, &code, format_of(state)))
}

/// The number of decimal places of a currency.
pub(crate) fn currency_decimals(currency: &str) -> Result<usize, Error> {
    let code = currency.to_ascii_uppercase();
    if !is_currency(&code) {
        let reason = format!("`money`: `{currency}` is not a currency such as `EUR`");
        return Err(fault(reason));
    }
    let exception = CURRENCY_DECIMALS
        .iter()
        .find(|(_, codes)| codes.contains(&code.as_str()));
    Ok(exception.map_or(2, |(n_decimals, _)| *n_decimals))
}

/// An amount with the sign of its currency.
pub(crate) fn price(amount: &Amount, code: &str, format: &Format) -> String {
    let sign = format.sign_of(code);
    // `CHF 12.50`, but `€12.50`.
    let blank = if sign.ends_with(char::is_alphabetic) {
        " "
    } else {
        ""
    };
    let minus = if amount.is_negative { "-" } else { "" };
    let written = format.money.replacen('-', minus, 1);
    written
        .replace("{sign}{amount}", &format!("{{sign}}{blank}{{amount}}"))
        .replace("{sign}", sign)
        .replace("{amount}", &amount.written(format))
}

/// Whether a text has the form of an ISO 4217 code.
#[must_use]
pub fn is_currency(code: &str) -> bool {
    code.len() == 3 && code.bytes().all(|byte| byte.is_ascii_alphabetic())
}

pub(crate) fn format_of(state: &State) -> &'static Format {
    let locale = state.lookup(LOCALE);
    Format::of(locale.as_ref().and_then(Value::as_str))
}

/// The text of a value; `None` for null and blank text, which render as empty.
fn non_blank_text(state: &State, value: &Value) -> Result<Option<String>, Error> {
    let value = or_empty(value);
    let text = text_of(state, &value)?;
    let text = text.as_str().trim();
    Ok((!text.is_empty()).then(|| text.to_owned()))
}

/// The customer's local time, and whether the text has a time of day. A text without a zone is not
/// converted.
fn in_customer_zone(state: &State, text: &str) -> Result<(civil::DateTime, bool), Error> {
    let time = time_of(text)?;
    let local = time.local(&zone_of(state)).ok_or_else(out_of_range)?;
    Ok((local, !matches!(time, TimeValue::Date(_))))
}

pub(crate) fn time_of(text: &str) -> Result<TimeValue, Error> {
    TimeValue::parse(text).ok_or_else(|| {
        let example = "2026-01-05 or 2026-01-05T09:00:00Z";
        fault(format!("`{text}` is not a date such as {example}"))
    })
}

fn zone_of(state: &State) -> String {
    let zone = state.lookup(ZONE);
    zone.as_ref()
        .and_then(Value::as_str)
        .unwrap_or("UTC")
        .to_owned()
}

pub(crate) fn out_of_range() -> Error {
    fault("the time is outside the years 1 to 9999".to_owned())
}

/// A number as decimal digits, rounded half away from zero.
pub(crate) struct Amount {
    is_negative: bool,
    whole: String,
    fraction: String,
}

impl Amount {
    pub(crate) fn read(filter: &str, text: &str, n_decimals: Option<usize>) -> Result<Self, Error> {
        let number = Decimal::parse(text);
        let number =
            number.ok_or_else(|| fault(format!("`{filter}`: `{text}` is not a number")))?;
        let n_decimals = n_decimals.unwrap_or(number.fraction().len());
        let n_decimals = n_decimals.min(DECIMALS_MAX);
        let n_kept = number.fraction().len().min(n_decimals);
        let (kept, cut) = number.fraction().split_at(n_kept);
        let mut digits = format!("0{}{kept:0<n_decimals$}", number.whole()).into_bytes();
        if cut.starts_with(|digit| digit >= '5') {
            add_one(&mut digits);
        }
        let is_zero = digits.iter().all(|digit| *digit == b'0');
        let digits: String = digits.into_iter().map(char::from).collect();
        let (whole, fraction) = digits.split_at(digits.len() - n_decimals);
        let whole = match whole.trim_start_matches('0') {
            "" => "0",
            whole => whole,
        };
        Ok(Self {
            is_negative: number.is_negative() && !is_zero,
            whole: whole.to_owned(),
            fraction: fraction.to_owned(),
        })
    }

    pub(crate) fn signed(&self, format: &Format) -> String {
        let minus = if self.is_negative { "-" } else { "" };
        format!("{minus}{}", self.written(format))
    }

    /// Without its sign.
    fn written(&self, format: &Format) -> String {
        let n_digits = self.whole.len();
        let mut written = String::new();
        for (idx, digit) in self.whole.chars().enumerate() {
            let starts_group = idx > 0 && (n_digits - idx).is_multiple_of(3);
            if starts_group && n_digits >= format.grouped_from {
                written.extend(format.group_mark);
            }
            written.push(digit);
        }
        if !self.fraction.is_empty() {
            written.push(format.decimal_mark);
            written.push_str(&self.fraction);
        }
        written
    }
}

/// Adds one to the last digit; there is room for a carry.
fn add_one(digits: &mut [u8]) {
    for digit in digits.iter_mut().rev() {
        if *digit < b'9' {
            *digit += 1;
            return;
        }
        *digit = b'0';
    }
}
