//! Calendar periods in a time zone, for frequency caps that reset at local midnight.

use jiff::{ToSpan as _, civil};
use journey_types::{TimeSpan, Timestamp};

use super::{instant_of, zone_or_utc};

/// A period of the local calendar.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CalendarPeriod {
    /// From midnight to midnight.
    Day,
    /// From Monday to Sunday.
    Week,
    /// From the first to the last day of a month.
    Month,
}

impl CalendarPeriod {
    /// All periods, shortest first.
    pub const ALL: [Self; 3] = [Self::Day, Self::Week, Self::Month];

    /// The value of `per` that selects this period.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Self::Day => "calendar_day",
            Self::Week => "calendar_week",
            Self::Month => "calendar_month",
        }
    }

    /// The longest length of this period without a daylight saving change.
    pub const fn nominal_length(self) -> TimeSpan {
        TimeSpan::from_days(match self {
            Self::Day => 1,
            Self::Week => 7,
            Self::Month => 31,
        })
    }

    /// The start of the period after the one that contains `at`; `None` at the end of time.
    pub fn next_start(self, at: Timestamp, zone: &str) -> Option<Timestamp> {
        let zone = zone_or_utc(zone);
        let instant = jiff::Timestamp::from_millisecond(at.unix_ms()).ok()?;
        let today = zone.to_datetime(instant).date();
        let last_day = match self {
            Self::Day => today,
            Self::Week => {
                let n_days = today.weekday().until(civil::Weekday::Sunday);
                today.checked_add(i64::from(n_days).days()).ok()?
            }
            Self::Month => today.last_of_month(),
        };
        instant_of(last_day.tomorrow().ok()?.at(0, 0, 0, 0), &zone)
    }
}
