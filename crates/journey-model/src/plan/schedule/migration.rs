//! Migrates the progress of schedules to stored format 4, which corrects the meaning of some of them.

use journey_types::{TimeSpan, Timestamp};

use super::cron_syntax::Syntax;
use super::{Schedule, Times};
use crate::plan::Plan;

impl Schedule {
    /// The meaning before stored format 4, which ignored an offset or a zone in brackets.
    fn legacy_times(&self) -> Times {
        if let Ok(local) = self.text.trim().replacen(' ', "T", 1).parse() {
            return Times::Local(local);
        }
        let cron = Syntax::Legacy.parse(&self.text, &mut Vec::new());
        cron.map_or(self.times, Times::Cron)
    }
}

impl Plan {
    /// Translates the instant up to which a partition has run the schedules, when the partition
    /// switches to the corrected meaning at `now`. `last_stamp` is the time of its last entry.
    ///
    /// A run that was pending stays pending. A run that only the corrected meaning has in the past
    /// does not take place. A single run that has started is never repeated. If it was interrupted
    /// and its corrected time is later, it is not resumed, because customers would enter twice.
    #[must_use]
    pub fn corrected_cursor(
        &self,
        cursor: Timestamp,
        last_stamp: Timestamp,
        now: Timestamp,
    ) -> Timestamp {
        let (mut done, mut first_pending) = (cursor, Timestamp::MAX);
        let mut last_started = Timestamp::EPOCH;
        for schedule in self.schedules() {
            let zone = schedule.time_zone(self.zone.as_deref());
            let pending = schedule.legacy_times().next_after(cursor, &zone);
            if let Times::Instant(corrected) = schedule.times {
                if pending.is_none_or(|run| run <= last_stamp && run < corrected) {
                    last_started = last_started.max(corrected);
                } else {
                    first_pending = first_pending.min(corrected);
                }
            } else {
                done = done.max(now);
                if let Some(run) = pending.filter(|run| *run <= now) {
                    first_pending = first_pending.min(run);
                }
            }
        }
        let before_pending = first_pending.minus(TimeSpan::from_ms(1));
        done.min(before_pending).max(last_started)
    }
}
