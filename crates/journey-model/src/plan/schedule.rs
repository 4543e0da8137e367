//! Triggers that enroll customers at given times: cron expressions, single runs and anniversaries.
//!
//! A schedule in one time zone has the same runs for every customer, and each partition scans its
//! customers at each run. A schedule in the customer's time zone, and an anniversary, is a timer of
//! each customer: see [`customer_clock`].

mod anniversary;
mod cron;
mod cron_syntax;
mod customer_clock;
mod migration;
mod of_plan;
mod once;

use std::fmt;

use jiff::civil;
use jiff::tz::TimeZone;
use journey_expression::{DEFAULT_ZONE, find_zone, instant_of};
use journey_types::Timestamp;

pub(crate) use self::anniversary::Anniversary;
use self::cron::Cron;
use self::cron_syntax::Syntax;
pub use self::customer_clock::{CustomerRuns, IfPassed, RunCursor, SchedulePublish};

/// The value of `zone` that selects each customer's own time zone.
pub(crate) const CUSTOMER_ZONE: &str = "customer";

/// The times at which a trigger enrolls customers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Schedule {
    /// The schedule as written, or the trait of an anniversary.
    pub text: String,
    /// An IANA zone or `customer`. `None` means the journey's zone, or else UTC.
    pub zone: Option<String>,
    /// Applies only to a single run in the customer's time zone.
    pub if_passed: IfPassed,
    times: Times,
    surprises: Vec<ScheduleWarning>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Times {
    Cron(Cron),
    /// A single run at a local time.
    Local(civil::DateTime),
    /// A single run that has its own offset or zone.
    Instant(Timestamp),
    Anniversary(Anniversary),
}

/// A valid schedule that probably does not run as its author expects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ScheduleWarning {
    pub(crate) message: String,
    pub(crate) advice: &'static str,
}

impl Schedule {
    /// Parses a cron expression, or a date and time such as `2026-05-01 09:00`.
    ///
    /// # Errors
    /// A message for the author.
    pub fn parse(text: &str, zone: Option<String>) -> Result<Self, String> {
        let mut surprises = Vec::new();
        let times = match once::parse(text, zone.as_deref(), &mut surprises) {
            Some(times) => times?,
            None => Times::Cron(Syntax::Current.parse(text, &mut surprises)?),
        };
        Ok(Self {
            text: text.to_owned(),
            zone,
            if_passed: IfPassed::Skip,
            times,
            surprises,
        })
    }

    /// A yearly run on the date in a trait, in the customer's time zone.
    pub(crate) fn of_anniversary(trait_name: &str, anniversary: Anniversary) -> Self {
        Self {
            text: trait_name.to_owned(),
            zone: Some(CUSTOMER_ZONE.to_owned()),
            if_passed: IfPassed::Skip,
            times: Times::Anniversary(anniversary),
            surprises: Vec::new(),
        }
    }

    /// Whether the runs depend on the customer's time zone or traits.
    #[must_use]
    pub fn is_per_customer(&self) -> bool {
        self.zone.as_deref() == Some(CUSTOMER_ZONE)
    }

    /// Whether the schedule is one date and time.
    #[must_use]
    pub const fn is_single_run(&self) -> bool {
        matches!(self.times, Times::Local(_) | Times::Instant(_))
    }

    pub(crate) const fn anniversary(&self) -> Option<Anniversary> {
        match self.times {
            Times::Anniversary(anniversary) => Some(anniversary),
            Times::Cron(_) | Times::Local(_) | Times::Instant(_) => None,
        }
    }

    pub(crate) fn warnings(&self) -> &[ScheduleWarning] {
        &self.surprises
    }

    /// The first run after an instant, for a customer without a time zone or a date trait.
    #[must_use]
    pub fn next_after(&self, after: Timestamp, journey_zone: Option<&str>) -> Option<Timestamp> {
        self.times.next_after(after, &self.time_zone(journey_zone))
    }

    /// The zone of the runs, for a customer without a time zone.
    pub(crate) fn time_zone(&self, journey_zone: Option<&str>) -> TimeZone {
        let own = self.zone.as_deref().filter(|_| !self.is_per_customer());
        find_zone(own.or(journey_zone).unwrap_or(DEFAULT_ZONE)).unwrap_or(TimeZone::UTC)
    }
}

impl Times {
    fn next_after(&self, after: Timestamp, zone: &TimeZone) -> Option<Timestamp> {
        let at = match self {
            Self::Cron(cron) => cron.next_after(after, zone),
            Self::Local(local) => instant_of(*local, zone),
            Self::Instant(at) => Some(*at),
            Self::Anniversary(_) => None,
        };
        at.filter(|at| *at > after)
    }
}

impl fmt::Display for Schedule {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = &self.text;
        match (self.anniversary(), &self.zone) {
            (Some(Anniversary { at, days_before }), _) => {
                match days_before {
                    0 => {}
                    1 => write!(formatter, "1 day before the ")?,
                    _ => write!(formatter, "{days_before} days before the ")?,
                }
                write!(formatter, "anniversary of {text} at {at}")
            }
            _ if self.is_per_customer() => {
                write!(formatter, "schedule {text} in the customer's time zone")
            }
            (None, Some(zone)) => write!(formatter, "schedule {text} in {zone}"),
            (None, None) => write!(formatter, "schedule {text}"),
        }
    }
}

/// The date and time on the clock of a zone.
pub(crate) fn local_time(at: Timestamp, zone: &TimeZone) -> Option<civil::DateTime> {
    let instant = jiff::Timestamp::from_millisecond(at.unix_ms()).ok()?;
    Some(zone.to_datetime(instant))
}

#[cfg(test)]
mod tests;
