//! Schedules across the upgrade to stored format 4, which corrects the meaning of some of them.
//!
//! All nodes use the earlier meaning until the format is finalized, so a run does not depend on the
//! release of the partition's leader. Each partition then switches once, in its journal.

use jiff::tz::TimeZone;
use journey_types::{TimeSpan, Timestamp};

use super::cron::Cron;
use super::{Schedule, Times};

/// The time that partitions may need to adopt a format after it is finalized.
const ADOPTION_MAX: TimeSpan = TimeSpan::from_secs(60);

/// How stored format 4 changes the future runs of a schedule.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ScheduleChange {
    /// The cause, as a clause.
    pub reason: &'static str,
    /// The next run under the earlier meaning.
    pub next_run_before: Option<Timestamp>,
    /// The next run under the corrected meaning.
    pub next_run_after: Option<Timestamp>,
    /// Set if a single run has started at its earlier time and its corrected time is still ahead.
    /// A switch before that time could repeat the run.
    pub blocks_until: Option<Timestamp>,
}

impl Schedule {
    /// Returns `None` if both meanings have the same runs after `now`.
    #[must_use]
    pub fn change(&self, now: Timestamp, journey_zone: Option<&str>) -> Option<ScheduleChange> {
        let (legacy, zone) = (self.legacy?, self.time_zone(journey_zone));
        let before = legacy.next_after(now, &zone);
        let after = self.times.next_after(now, &zone);
        let (reason, blocks_until) = match (legacy, self.times) {
            (Times::Cron(legacy), Times::Cron(cron)) => {
                (cron_change(legacy, cron, now, &zone)?, None)
            }
            _ if before == after => return None,
            _ => {
                let has_started = before.is_none_or(|at| at <= now.plus(ADOPTION_MAX));
                let blocks_until = after.filter(|_| has_started && after > before);
                (
                    "the offset or zone in the time is no longer ignored",
                    blocks_until,
                )
            }
        };
        Some(ScheduleChange {
            reason,
            next_run_before: before,
            next_run_after: after,
            blocks_until,
        })
    }
}

fn cron_change(legacy: Cron, cron: Cron, now: Timestamp, zone: &TimeZone) -> Option<&'static str> {
    let same_fields = Cron {
        runs_every_hour: false,
        ..cron
    };
    if legacy != same_fields {
        return Some("`N/1` now means every value from N on, and not only N");
    }
    let now = jiff::Timestamp::from_millisecond(now.unix_ms()).ok()?;
    (cron.runs_every_hour && zone.following(now).next().is_some())
        .then_some("the schedule now keeps its interval when daylight saving time starts or ends")
}
