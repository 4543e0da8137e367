//! The runs of one customer, for anniversaries and for schedules in the customer's time zone.
//!
//! A run is identified by its local time, or by its year for an anniversary, and not by its instant.
//! A change of the customer's zone therefore moves a run, but neither repeats nor skips it.

use std::collections::BTreeMap;

use jiff::civil::{self, Date};
use jiff::tz::{Offset, TimeZone};
use journey_expression::{find_zone, instant_of};
use journey_types::{TimeSpan, Timestamp, Value, find_trait, stored};
use serde::{Deserialize, Serialize};

use super::{Schedule, Times, anniversary, local_time};

/// A partition adopts a publish a moment after its time. A customer whose trigger began to apply
/// within this span counts as one who existed at the publish.
const ADOPTION_SPAN: TimeSpan = TimeSpan::from_secs(60);
/// The offset at which a local time passes last.
const LAST_OFFSET: Offset = Offset::constant(-12);

/// When a customer enters if the local time of a single run was already over at the publish.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum IfPassed {
    /// When the customer's clock next shows the time of day.
    NextDay,
    /// At the publish.
    Now,
    /// Never.
    Skip,
}

impl IfPassed {
    /// Every choice.
    pub const ALL: [Self; 3] = [Self::NextDay, Self::Now, Self::Skip];

    /// The value of `if_passed` in a document.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Self::NextDay => "next_day",
            Self::Now => "now",
            Self::Skip => "skip",
        }
    }

    /// The choice with this value of `if_passed`.
    #[must_use]
    pub fn of_word(word: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|choice| choice.word() == word)
    }
}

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
    if_passed: IfPassed,
    published_at: Option<Timestamp>,
}

impl Schedule {
    /// Resolves the trigger for a customer. Returns `None` if the trait of an anniversary is absent.
    #[must_use]
    pub fn for_customer(
        &self,
        traits: &BTreeMap<String, Value>,
        zone: &str,
        published_at: Option<Timestamp>,
    ) -> Option<CustomerRuns> {
        let date = match self.anniversary() {
            Some(_) => anniversary::date_of(find_trait(traits, &self.text)?, zone),
            None => None,
        };
        Some(CustomerRuns {
            times: self.times,
            zone: find_zone(zone).unwrap_or(TimeZone::UTC),
            date,
            if_passed: self.if_passed,
            published_at,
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

    /// The substitute for a single run that was over for this customer at the publish. A time that
    /// was over in every zone has none, so publishing an old document enrolls nobody.
    fn late_run(&self, local: civil::DateTime, since: Timestamp) -> Option<Timestamp> {
        let last = instant_of(local, &TimeZone::fixed(LAST_OFFSET))?;
        self.published_at
            .filter(|at| *at < last && since <= at.plus(ADOPTION_SPAN))?;
        match self.if_passed {
            IfPassed::NextDay => std::iter::successors(Some(local), |day| day.tomorrow().ok())
                .map_while(|day| instant_of(day, &self.zone))
                .find(|at| *at > since),
            IfPassed::Now => Some(since.plus(TimeSpan::from_ms(1))),
            IfPassed::Skip => None,
        }
    }

    /// The first run that is not done, and the cursor after it.
    fn step(&self, cursor: RunCursor) -> Option<(Timestamp, RunCursor)> {
        let since = local_time(cursor.since, &self.zone)?;
        let done = local_time(cursor.local_time, &TimeZone::UTC)?;
        let instant = |local| instant_of(local, &self.zone).filter(|at| *at > cursor.since);
        let run_at = |local: civil::DateTime| {
            let local_time = instant_of(local, &TimeZone::UTC).filter(|_| local > done)?;
            Some((
                instant(local).or_else(|| self.late_run(local, cursor.since))?,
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

#[cfg(test)]
mod tests {
    use super::{BTreeMap, IfPassed, RunCursor, Schedule, Timestamp};

    #[test]
    fn a_time_that_has_passed_runs_once_for_the_customers_who_existed_at_the_publish() {
        let at = |day_and_hour: &str| {
            let instant: jiff::Timestamp = format!("2037-05-0{day_and_hour}:00Z").parse().unwrap();
            Timestamp::from_unix_ms(instant.as_millisecond())
        };
        let just_after = Timestamp::from_unix_ms(at("1T03").unix_ms() + 1);
        for (if_passed, zone, published, since, expected) in [
            (
                IfPassed::NextDay,
                "Asia/Tokyo",
                "1T03",
                "1T03",
                Some(at("2T00")),
            ),
            (
                IfPassed::Now,
                "Asia/Tokyo",
                "1T03",
                "1T03",
                Some(just_after),
            ),
            (IfPassed::Skip, "Asia/Tokyo", "1T03", "1T03", None),
            (IfPassed::Now, "UTC", "1T03", "1T03", Some(at("1T09"))),
            (IfPassed::Now, "Asia/Tokyo", "1T03", "1T04", None),
            (IfPassed::Now, "Asia/Tokyo", "3T03", "3T03", None),
        ] {
            let zone_key = Some("customer".to_owned());
            let mut schedule = Schedule::parse("2037-05-01 09:00", zone_key).unwrap();
            schedule.if_passed = if_passed;
            let runs = schedule.for_customer(&BTreeMap::new(), zone, Some(at(published)));
            let runs = runs.unwrap();
            let cursor = RunCursor {
                since: at(since),
                ..RunCursor::default()
            };
            assert_eq!(runs.next(cursor), expected, "{if_passed:?} {zone} {since}");
            assert_eq!(runs.next(runs.advance(cursor, at("9T00"))), None);
        }
    }
}
