//! What a watch would have told of recorded events, looking every five minutes of their time.

use journey_types::{CustomerEvent, Timestamp};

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
}

impl Default for ChangeStudy {
    fn default() -> Self {
        Self {
            watch: Watch::new(WATCHED_PEOPLE_MAX),
            alerts: Alerts::default(),
            last: None,
        }
    }
}

impl ChangeStudy {
    fn look(&mut self, now: Timestamp) {
        let changes = self.watch.evidence(now).changes(now);
        self.alerts.update(changes, now);
    }
}

impl Study for ChangeStudy {
    type Report = Alerts;

    const GOES_BY_TIME: bool = true;

    fn look_at(&mut self, event: &CustomerEvent, names: &mut Names) -> Option<Seen> {
        let (step, is_failure) = step_of(event);
        Some(Seen {
            step: names.learn(&step),
            mark: is_failure.into(),
            ..Seen::default()
        })
    }

    fn take(
        &mut self,
        all: &[Sighting],
        names: &Names,
        _: Timestamp,
    ) -> Result<(), DiscoveryError> {
        for sighting in all {
            let slot = sighting.at.unix_ms() / SLOT_MS;
            let before = self.last.replace(sighting.at);
            let before = before.map_or(slot, |it| it.unix_ms() / SLOT_MS);
            // Later in a silence there is nothing recent to look at.
            for begun in before + 1..=slot.min(before + SLOTS_KEPT) {
                self.look(Timestamp::from_unix_ms(begun * SLOT_MS));
            }
            let (step, is_failure) = (names.text(sighting.seen.step), sighting.seen.mark != 0);
            self.watch.advance(sighting.at);
            self.watch
                .note(sighting.person, step, is_failure, sighting.at);
        }
        Ok(())
    }

    fn report(mut self, _: &Names) -> Alerts {
        if let Some(last) = self.last {
            self.look(last);
        }
        self.alerts
    }
}
