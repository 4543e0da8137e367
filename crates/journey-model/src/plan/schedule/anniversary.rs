//! Reads a birthday or another date from a trait, and computes its yearly run.

use jiff::civil::{self, Date};
use jiff::fmt::temporal::Pieces;
use journey_expression::{DailyTime, TimeValue};
use journey_types::{TimeSpan, Value};

/// The year of a date that has none. It is a leap year, so it has every day.
const UNKNOWN_YEAR: i16 = 4;

/// The time of an `anniversary` trigger, relative to the anniversary.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Anniversary {
    pub(crate) at: DailyTime,
    pub(crate) days_before: u16,
}

impl Anniversary {
    /// The local time of the run for the anniversary in `year`. In a year without 29 February, the
    /// anniversary of that day is 28 February.
    pub(super) fn run_in(self, year: i16, date: Date) -> Option<civil::DateTime> {
        let month = Date::new(year, date.month(), 1).ok()?;
        let day = Date::new(year, date.month(), date.day().min(month.days_in_month())).ok()?;
        let minutes = i64::from(self.at.minute_of_day) - i64::from(self.days_before) * 24 * 60;
        let midnight = day.at(0, 0, 0, 0);
        midnight
            .checked_add(jiff::SignedDuration::from_mins(minutes))
            .ok()
    }
}

/// The calendar day that a trait's value stands for. `zone` is the customer's time zone.
pub(super) fn date_of(value: &Value, zone: &str) -> Option<Date> {
    let date = written_date(value).or_else(|| match TimeValue::of(value)? {
        // Many systems store 0 for a missing date.
        TimeValue::Instant(0) if value.as_integer().is_some() => None,
        // Midnight UTC is how most systems store a date without a time.
        time @ TimeValue::Instant(unix_ms) if unix_ms % TimeSpan::from_days(1).ms() == 0 => {
            Some(time.local("UTC")?.date())
        }
        time @ (TimeValue::Instant(_) | TimeValue::Local(_) | TimeValue::Date(_)) => {
            Some(time.local(zone)?.date())
        }
    });
    // The zero time of Go and .NET also means a missing date.
    date.filter(|date| *date != civil::date(1, 1, 1))
}

/// The forms that name a calendar day, but that a time would lose or misread: `--05-01`, `05-01`,
/// the number 19900501, and a time with a local offset.
fn written_date(value: &Value) -> Option<Date> {
    if let Some(number @ 19_000_101..=21_001_231) = value.as_integer() {
        return number.to_string().parse().ok();
    }
    let text = value.as_text()?.trim();
    let month_and_day = text.trim_prefix("--");
    if month_and_day.len() == "05-01".len() {
        return format!("{UNKNOWN_YEAR:04}-{month_and_day}").parse().ok();
    }
    let pieces = Pieces::parse(text).ok()?;
    (pieces.to_numeric_offset()?.seconds() != 0).then(|| pieces.date())
}
