//! The alerts that recorded events would have raised, with a scan every five minutes of event time.

use journey_types::{CustomerEvent, Timestamp};

use super::history::{History, end_hour};
use super::{Alerts, SLOT_MS, SLOTS_KEPT, Watch, step_of};
use crate::analysis::Study;
use crate::error::DiscoveryError;
use crate::limits::WATCHED_PEOPLE_MAX;
use crate::names::Names;
use crate::sighting::{Seen, Sighting};

/// Finds all [`Alerts`].
#[derive(Debug)]
pub struct ChangeStudy {
    watch: Watch,
    alerts: Alerts,
    last: Option<Timestamp>,
    /// The summary for the long windows, with its end. It changes only once an hour.
    summary: (usize, History),
}

impl Default for ChangeStudy {
    fn default() -> Self {
        Self {
            watch: Watch::new(WATCHED_PEOPLE_MAX),
            alerts: Alerts::default(),
            last: None,
            summary: Default::default(),
        }
    }
}

impl ChangeStudy {
    fn scan(&mut self, now: Timestamp) {
        let (hour, mut evidence) = (end_hour(now), self.watch.recent_evidence(now));
        // The baseline is the expensive part, and at low volume most scans do not need it.
        if evidence.has_busy_step() {
            self.watch.add_baseline(&mut evidence);
        }
        let mut found = Vec::new();
        if hour == self.summary.0 {
            evidence.history = std::mem::take(&mut self.summary.1);
        } else {
            evidence.history = self.watch.history.summary(hour);
            found = evidence.long_changes(now);
        }
        let found = evidence.with_short_changes(found, now);
        self.alerts.update(found, &evidence, now);
        self.summary = (hour, evidence.history);
    }
}

impl Study for ChangeStudy {
    type Report = Alerts;

    const IS_TIME_ORDERED: bool = true;

    fn extract(&mut self, event: &CustomerEvent, names: &mut Names) -> Option<Seen> {
        let (step, is_failure) = step_of(event)?;
        Some(Seen {
            step: names.intern(&step),
            mark: is_failure.into(),
            ..Seen::default()
        })
    }

    fn process(
        &mut self,
        all: &[Sighting],
        names: &Names,
        _: Timestamp,
    ) -> Result<(), DiscoveryError> {
        for sighting in all {
            let slot = sighting.at.unix_ms() / SLOT_MS;
            let before = self.last.replace(sighting.at);
            let before = before.map_or(slot, |it| it.unix_ms() / SLOT_MS);
            // Later in a period without events, the short windows are empty.
            for begun in before + 1..=slot.min(before + SLOTS_KEPT) {
                self.scan(Timestamp::from_unix_ms(begun * SLOT_MS));
            }
            let (step, is_failure) = (names.text(sighting.seen.step), sighting.seen.mark != 0);
            self.watch.advance(sighting.at);
            self.watch
                .record_step(sighting.person, step, is_failure, sighting.at);
        }
        Ok(())
    }

    fn report(mut self, _: &Names) -> Alerts {
        if let Some(last) = self.last {
            self.scan(last);
        }
        self.alerts
    }
}
