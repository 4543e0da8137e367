//! The runs of one customer, for anniversaries and for schedules in the customer's time zone.
//!
//! A run is identified by its local time, or by its year for an anniversary, and not by its instant.
//! A change of the customer's zone therefore moves a run, but neither repeats nor skips it.

use std::collections::BTreeMap;

use jiff::civil::{self, Date};
use jiff::tz::TimeZone;
use journey_expression::{find_zone, instant_of};
use journey_types::{TimeSpan, Timestamp, Value, find_trait, stored};
use serde::{Deserialize, Serialize};

use super::{Schedule, Times, anniversary, local_time};

/// How far a customer has advanced through the runs of a trigger.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct RunCursor {
    /// When the trigger began to apply to the customer. Earlier runs do not count.
    pub since: Timestamp,
    /// Runs up to this local time are done. The local time is stored as if it were UTC.
    pub local_time: Timestamp,
    /// The anniversaries up to this year are done.
    pub year: u16,
}

/// The publish that introduced a trigger.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SchedulePublish {
    /// The trigger's value in [`crate::Catalog::customer_schedules`].
    pub key: u64,
    /// The time of the publish.
    #[serde(rename = "at_ms", with = "stored::instant")]
    pub at: Timestamp,
}

/// A trigger, resolved with one customer's time zone and traits.
#[derive(Debug)]
pub struct CustomerRuns {
    times: Times,
    zone: TimeZone,
    date: Option<Date>,
}

impl Schedule {
    /// Resolves the trigger for a customer. Returns `None` if the trait of an anniversary is absent.
    #[must_use]
    pub fn for_customer(
        &self,
        traits: &BTreeMap<String, Value>,
        zone: &str,
    ) -> Option<CustomerRuns> {
        let date = match self.anniversary() {
            Some(_) => anniversary::date_of(find_trait(traits, &self.text)?, zone),
            None => None,
        };
        Some(CustomerRuns {
            times: self.times,
            zone: find_zone(zone).unwrap_or(TimeZone::UTC),
            date,
        })
    }
}

impl CustomerRuns {
    /// Whether the trait of an anniversary has a value that is not a date.
    #[must_use]
    pub const fn has_invalid_date(&self) -> bool {
        matches!(self.times, Times::Anniversary(_)) && self.date.is_none()
    }

    /// A number that changes when the date of the anniversary changes. It is 0 without a date.
    #[must_use]
    pub fn date_key(&self) -> u64 {
        let part = |part: i16| u64::from(part.unsigned_abs());
        self.date
            .map_or(0, |it| part(it.year()) * 1_000 + part(it.day_of_year()))
    }

    /// The instant of the first run that is not done.
    #[must_use]
    pub fn next(&self, cursor: RunCursor) -> Option<Timestamp> {
        self.step(cursor).map(|(at, _)| at)
    }

    /// The cursor with all runs before `end` marked as done.
    #[must_use]
    pub fn advance(&self, mut cursor: RunCursor, end: Timestamp) -> RunCursor {
        // A frequent schedule has too many runs to step through after a long outage.
        if let Times::Cron(_) = self.times
            && let Some(local) = local_time(end.minus(TimeSpan::from_ms(1)), &self.zone)
            && let Some(local) = instant_of(local, &TimeZone::UTC)
        {
            cursor.local_time = cursor.local_time.max(local);
        }
        while let Some((_, next)) = self.step(cursor).filter(|(at, _)| *at < end) {
            cursor = next;
        }
        cursor
    }

    /// The first run that is not done, and the cursor after it.
    fn step(&self, cursor: RunCursor) -> Option<(Timestamp, RunCursor)> {
        let since = local_time(cursor.since, &self.zone)?;
        let done = local_time(cursor.local_time, &TimeZone::UTC)?;
        let instant = |local| instant_of(local, &self.zone).filter(|at| *at > cursor.since);
        let run_at = |local: civil::DateTime| {
            let local_time = instant_of(local, &TimeZone::UTC).filter(|_| local > done)?;
            Some((
                instant(local)?,
                RunCursor {
                    local_time,
                    ..cursor
                },
            ))
        };
        match self.times {
            Times::Cron(cron) => cron.times_from(since.max(done)).find_map(run_at),
            Times::Local(local) => run_at(local),
            Times::Instant(_) => None,
            Times::Anniversary(anniversary) => {
                let date = self.date?;
                let last_year = i16::try_from(cursor.year).ok()?.max(date.year());
                let first_year = since.year().max(last_year + 1);
                // With `days_before`, the run for next year's anniversary can be over too.
                (first_year..first_year + 3).find_map(|year| {
                    let at = instant(anniversary.run_in(year, date)?)?;
                    let year = year.unsigned_abs();
                    Some((at, RunCursor { year, ..cursor }))
                })
            }
        }
    }
}
