//! When a journey lets customers in by the clock: `schedule: "0 9 * * mon"`, or a local date and
//! time.

mod cron;

use jiff::civil;
use journey_types::Timestamp;

use crate::calendar::{DEFAULT_ZONE, find_zone, instant_of};
use cron::Cron;

/// Instants at which everybody is asked.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Schedule {
    /// As its author wrote it.
    pub text: String,
    /// On whose clock; `None`: on that of the journey, else UTC.
    pub zone: Option<String>,
    times: Times,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Times {
    Again(Cron),
    Once(civil::DateTime),
}

impl Schedule {
    /// Reads the five fields of cron, or a local date and time such as `2026-05-01 09:00`.
    ///
    /// # Errors
    /// What is wrong with it, for its author.
    pub fn parse(text: &str, zone: Option<String>) -> Result<Self, String> {
        let times = match text.trim().replacen(' ', "T", 1).parse() {
            Ok(local) => Times::Once(local),
            Err(_) => Times::Again(Cron::parse(text)?),
        };
        Ok(Self {
            text: text.to_owned(),
            zone,
            times,
        })
    }

    /// The next instant behind another; `None` where there is none any more.
    #[must_use]
    pub fn next_after(&self, after: Timestamp, journey_zone: Option<&str>) -> Option<Timestamp> {
        let zone = self.zone.as_deref().or(journey_zone);
        let zone = find_zone(zone.unwrap_or(DEFAULT_ZONE))?;
        match &self.times {
            Times::Once(local) => instant_of(*local, &zone).filter(|at| *at > after),
            Times::Again(cron) => cron.next_after(after, &zone),
        }
    }
}

#[cfg(test)]
mod tests;
