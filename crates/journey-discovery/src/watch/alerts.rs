//! Changes over time: one alert for as long as a step is different.

use std::cmp::Reverse;

use journey_proto::v1 as wire;
use journey_types::{TimeSpan, Timestamp};
use journey_wire::timestamp_to_wire;

use super::changes::{Change, ChangeKind};
use crate::limits::ALERTS_MAX;

/// A change at the edge of chance comes and goes; within this time it is the same.
const ENDS_AFTER: TimeSpan = TimeSpan::from_secs(30 * 60);

/// A change that was told.
#[derive(Debug, Clone, PartialEq)]
pub struct Alert {
    /// When it was first told.
    pub since: Timestamp,
    /// When it was last seen.
    pub last_seen: Timestamp,
    /// Whether it has not been seen for half an hour.
    pub is_over: bool,
    /// As it was when it touched most people.
    pub change: Change,
}

/// Those that last, then those that are over; of each, who touches most people comes first.
#[derive(Debug, Clone, Default)]
pub struct Alerts(Vec<Alert>);

impl Alerts {
    /// Takes what is different now.
    pub fn update(&mut self, changes: Vec<Change>, now: Timestamp) {
        for alert in &mut self.0 {
            alert.is_over |= now.since(alert.last_seen) > ENDS_AFTER;
        }
        let rank = |it: &Change| (it.kind == ChangeKind::Failure, it.people);
        for change in changes {
            let mut lasting = self.0.iter_mut().filter(|it| !it.is_over);
            if let Some(alert) = lasting.find(|it| it.change.step == change.step) {
                alert.last_seen = now;
                if rank(&change) >= rank(&alert.change) {
                    alert.change = change;
                }
            } else {
                self.0.push(Alert {
                    since: now,
                    last_seen: now,
                    is_over: false,
                    change,
                });
            }
        }
        if self.0.len() > ALERTS_MAX {
            self.0.sort_by_key(|it| Reverse(it.last_seen));
            self.0.truncate(ALERTS_MAX);
        }
        (self.0).sort_by_key(|it| (it.is_over, Reverse(it.change.people)));
    }

    /// Forgets those that were last seen before then.
    pub fn forget(&mut self, before: Timestamp) {
        self.0.retain(|it| it.last_seen >= before);
    }

    /// In their order.
    #[must_use]
    pub fn all(&self) -> &[Alert] {
        &self.0
    }
}

impl From<&Alert> for wire::Change {
    fn from(alert: &Alert) -> Self {
        let change = &alert.change;
        Self {
            kind: change.kind.word().to_owned(),
            step: change.step.clone(),
            next: change.next.clone(),
            usual: change.usual,
            now: change.now,
            people: change.people,
            text: change.text.clone(),
            since: Some(timestamp_to_wire(alert.since)),
            last_seen: Some(timestamp_to_wire(alert.last_seen)),
            is_over: alert.is_over,
        }
    }
}
