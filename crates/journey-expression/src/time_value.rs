//! Reads property and trait values as times: instants, times without a zone, dates and Unix times.
//!
//! Conditions, waits, schemas and templates all use this parser. A value without a zone stays
//! unresolved until it is used, because the customer's zone can change.

use jiff::fmt::temporal::Pieces;
use jiff::tz::TimeZone;
use jiff::{SignedDuration, civil};
use journey_types::{Timestamp, Value};

use crate::calendar::find_zone;

/// Unix times of at least this magnitude are milliseconds. As seconds it is in the year 5138, and
/// as milliseconds it is in March 1973.
const UNIX_MS_MIN: u64 = 100_000_000_000;
/// Smaller numbers are not read as Unix times: they are counts, years, or dates such as `20260301`.
/// As seconds, it is in March 1973.
const UNIX_SECONDS_MIN: u64 = 100_000_000;

/// Dates with an English month name.
const NAMED_MONTH_FORMATS: [&str; 7] = [
    "%d %b %Y",
    "%d %B %Y",
    "%d-%b-%Y",
    "%b %d, %Y",
    "%B %d, %Y",
    "%b %d %Y",
    "%B %d %Y",
];
/// The times of day that can follow such a date.
const CLOCK_FORMATS: [&str; 5] = ["%H:%M", "%H:%M:%S%.f", "%I:%M %p", "%I:%M:%S %p", "%I %p"];

/// The accepted forms, for error messages.
pub const TIME_FORMS: &str =
    "a date or time such as 2026-01-05, 2026-01-05T09:00:00 or 2026-01-05T09:00:00Z";

/// A time as a value spells it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TimeValue {
    /// Milliseconds since 1970, negative before it.
    Instant(i64),
    /// A date and time without a zone.
    Local(civil::DateTime),
    /// A date without a time. It means the start of that day.
    Date(civil::Date),
}

/// Reads a value as milliseconds since 1970. `zone` applies if the value has no zone of its own.
#[must_use]
pub fn read_time(value: &Value, zone: &str) -> Option<i64> {
    TimeValue::of(value)?.unix_ms(zone)
}

impl TimeValue {
    /// Reads a time, a text or a Unix time. Returns `None` for any other value.
    #[must_use]
    pub fn of(value: &Value) -> Option<Self> {
        match value {
            Value::Time(instant) => Some(Self::Instant(instant.unix_ms())),
            Value::Text(text) => Self::parse(text),
            Value::Int(number) => Self::of_number(*number as f64),
            Value::Double(number) => Self::of_number(*number),
            Value::Null | Value::Bool(_) | Value::List(_) | Value::Map(_) => None,
        }
    }

    /// Reads ISO 8601 text, the variants that databases export, a date with an English month name,
    /// or a Unix time in digits.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let text = text.trim();
        if let Some(unix_ms) = Timestamp::parse_unix_ms(text) {
            return Some(Self::Instant(unix_ms));
        }
        if let Some(instant) = text.parse().ok().and_then(Self::of_number) {
            return Some(instant);
        }
        if let Some(time) = Self::with_named_month(text) {
            return Some(time);
        }
        // `2026-01-05 09:00:00 UTC` and `2026-01-05 09:00:00 +0100`.
        if let Some((local, zone)) = text.rsplit_once(' ')
            && local.contains(':')
        {
            let is_zone = zone.starts_with(['+', '-']) || zone.contains('/') || is_utc(zone);
            let local: civil::DateTime = local.parse().ok().filter(|_| is_zone)?;
            return unix_ms_in(local, &find_zone(zone)?).map(Self::Instant);
        }
        let pieces = Pieces::parse(text).ok()?;
        let local = pieces.date().to_datetime(pieces.time().unwrap_or_default());
        if pieces.time_zone_annotation().is_some() {
            let (_, zone) = text.strip_suffix(']')?.split_once('[')?;
            return unix_ms_in(local, &find_zone(zone)?).map(Self::Instant);
        }
        match (pieces.time(), pieces.offset()) {
            (None, _) => Some(Self::Date(pieces.date())),
            (Some(_), None) => Some(Self::Local(local)),
            // An instant that the first parser rejected is out of range.
            (Some(_), Some(_)) => None,
        }
    }

    /// Reads `5 Jan 2026`, `January 5, 2026 09:30` or `Jan 5, 2026 at 9:30 PM`.
    #[must_use]
    pub fn with_named_month(text: &str) -> Option<Self> {
        // The year is the first word that ends in four digits.
        let mut words = text.split_inclusive(' ').take(3).scan(0, |end, word| {
            *end += word.len();
            Some((*end, word.trim_end_matches([' ', ','])))
        });
        let is_year = |word: &str| word.bytes().rev().take_while(u8::is_ascii_digit).count() == 4;
        let (end, _) = words.find(|(_, word)| is_year(word))?;
        let (day, clock) = text.split_at(end);
        let day = day.trim_end_matches([' ', ',']);
        let mut formats = NAMED_MONTH_FORMATS.iter();
        let date = formats.find_map(|format| civil::Date::strptime(format, day).ok())?;
        if clock.is_empty() {
            return Some(Self::Date(date));
        }
        let (clock, mut formats) = (clock.trim_prefix("at "), CLOCK_FORMATS.iter());
        let time = formats.find_map(|format| civil::Time::strptime(format, clock).ok())?;
        Some(Self::Local(date.to_datetime(time)))
    }

    /// Reads a number that is large enough to be a Unix time.
    pub(crate) fn of_number(number: f64) -> Option<Self> {
        Self::of_unix(number).filter(|_| number.abs() >= UNIX_SECONDS_MIN as f64)
    }

    /// Reads seconds or milliseconds since 1970.
    #[expect(
        clippy::cast_possible_truncation,
        reason = "the cast saturates, and the range is checked"
    )]
    pub(crate) fn of_unix(number: f64) -> Option<Self> {
        let is_ms = number.abs() >= UNIX_MS_MIN as f64;
        let unix_ms = (if is_ms { number } else { number * 1_000.0 }).round() as i64;
        let is_in_range = jiff::Timestamp::from_millisecond(unix_ms).is_ok();
        is_in_range.then_some(Self::Instant(unix_ms))
    }

    /// Milliseconds since 1970. `zone` applies if the value has no zone of its own.
    #[must_use]
    pub fn unix_ms(self, zone: &str) -> Option<i64> {
        match self {
            Self::Instant(unix_ms) => Some(unix_ms),
            Self::Local(_) | Self::Date(_) => unix_ms_in(self.local(zone)?, &find_zone(zone)?),
        }
    }

    /// The date and time on the clock of `zone`. A value without a zone is returned as written.
    #[must_use]
    pub fn local(self, zone: &str) -> Option<civil::DateTime> {
        match self {
            Self::Instant(unix_ms) => {
                let instant = jiff::Timestamp::from_millisecond(unix_ms).ok()?;
                Some(find_zone(zone)?.to_datetime(instant))
            }
            Self::Local(local) => Some(local),
            Self::Date(date) => Some(date.to_datetime(civil::Time::midnight())),
        }
    }

    /// Adds a span to a date on the calendar, so that a clock change does not move it to another day.
    pub fn date_plus(date: civil::Date, ms: i64) -> Option<Self> {
        let midnight = date.to_datetime(civil::Time::midnight());
        let sum = midnight.checked_add(SignedDuration::from_millis(ms)).ok()?;
        Some(if sum.time() == civil::Time::midnight() {
            Self::Date(sum.date())
        } else {
            Self::Local(sum)
        })
    }

    /// The value to store. A [`Value::Time`] cannot be zoneless or earlier than 1970, so such times
    /// are stored as ISO 8601 text.
    pub fn into_value(self) -> Value {
        match self {
            Self::Instant(unix_ms) => match jiff::Timestamp::from_millisecond(unix_ms) {
                Ok(instant) if unix_ms < 0 => Value::text(instant.to_string()),
                _ => Value::Time(Timestamp::from_unix_ms(unix_ms)),
            },
            Self::Local(local) => Value::text(local.to_string()),
            Self::Date(date) => Value::text(date.to_string()),
        }
    }
}

/// Other abbreviations, such as `EST` or `IST`, are ambiguous.
fn is_utc(zone: &str) -> bool {
    matches!(zone, "UTC" | "GMT")
}

/// A time that a clock change skips moves forward by the gap. A repeated time is the earlier one.
/// Years beyond the range of instants, such as `9999-12-31` for "never", map to its last instant.
fn unix_ms_in(local: civil::DateTime, zone: &TimeZone) -> Option<i64> {
    let last = (local.year() > 0).then_some(jiff::Timestamp::MAX);
    let instant = zone.to_timestamp(local).ok().or(last)?;
    Some(instant.as_second() * 1_000 + i64::from(instant.subsec_millisecond()))
}

#[cfg(test)]
mod tests;
