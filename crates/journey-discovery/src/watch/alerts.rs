//! Turns the anomalies of each scan into one alert per incident.

use std::cmp::Reverse;

use journey_proto::v1 as wire;
use journey_types::stored::instant;
use journey_types::{TimeSpan, Timestamp};
use journey_wire::timestamp_to_wire;
use serde::{Deserialize, Serialize};

use super::change::{Change, ChangeKind, Window};
use super::evidence::Evidence;
use super::recovery::Trend;
use crate::limits::ALERTS_MAX;

/// An anomaly near a threshold flaps. Within this time, it is the same incident.
const ENDS_AFTER: TimeSpan = TimeSpan::from_secs(30 * 60);
/// After this time, a change is the new normal. An alert also resolves if it is not confirmed for
/// this long, because its step has too little traffic.
const OPEN_MAX: TimeSpan = TimeSpan::from_days(7);
/// A failure stays open until the baseline has no day from before it.
const FAILURE_OPEN_MAX: TimeSpan = TimeSpan::from_days(35);
/// How long a resolved alert suppresses repeats. Each repeat extends this time. It is as long as
/// the baseline, and it also covers the time until an incident is in the baseline.
const SUPPRESSES_FOR: TimeSpan = TimeSpan::from_days(28);
/// How long a resolved alert stays listed, so that it is still visible the next morning.
const LISTED_FOR: TimeSpan = TimeSpan::from_days(1);

/// One incident.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Alert {
    /// The time of the first report.
    #[serde(with = "instant")]
    pub since: Timestamp,
    /// The time of the last confirmation.
    #[serde(with = "instant")]
    pub last_seen: Timestamp,
    /// Whether the alert is resolved.
    pub is_over: bool,
    /// The change that best describes the incident.
    pub change: Change,
    /// Whether the alert was resolved as the new normal, without a recovery.
    is_accepted: bool,
    /// The last time that the alert suppressed a repeat.
    #[serde(with = "instant")]
    repeated_at: Timestamp,
}

/// The open alerts, then the resolved ones. Each group is sorted by affected customers.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Alerts(Vec<Alert>);

impl Alert {
    fn update_status(&mut self, evidence: &Evidence, now: Timestamp) {
        let age = now.since(self.since);
        let trend = evidence.trend(&self.change, age);
        if trend == Some(Trend::Continues) {
            self.last_seen = self.last_seen.max(now);
        }
        let open_max = if self.change.kind == ChangeKind::Failure {
            FAILURE_OPEN_MAX
        } else {
            OPEN_MAX
        };
        let unseen = now.since(self.last_seen);
        let has_recovered = trend == Some(Trend::Recovered) && unseen > ENDS_AFTER;
        self.is_accepted = !has_recovered && age > open_max;
        self.is_over = has_recovered || self.is_accepted || unseen > OPEN_MAX;
    }

    /// Whether a related change is a repeat of this resolved alert.
    fn suppresses(&self, change: &Change, now: Timestamp) -> bool {
        let is_in_window =
            change.window != Window::Hour && now.since(self.last_seen) <= change.window.span();
        let own = &self.change;
        let is_same_stall = own.metric == change.metric && change.now > own.now / 2.0;
        let recurs = match change.kind {
            // A failure or a stall that returns after a recovery is a new incident.
            ChangeKind::Failure => false,
            ChangeKind::Stall => is_same_stall && self.is_accepted,
            ChangeKind::Transition => own.kind != ChangeKind::Wait,
            ChangeKind::Wait => own.kind == ChangeKind::Wait,
        };
        is_in_window || recurs && self.is_remembered(now)
    }

    fn is_remembered(&self, now: Timestamp) -> bool {
        now.since(self.last_seen.max(self.repeated_at)) <= SUPPRESSES_FOR
    }

    /// Combines the views that two nodes have of one incident.
    fn merge(&mut self, other: Self) {
        if (other.last_seen, other.is_over) > (self.last_seen, self.is_over) {
            (self.last_seen, self.is_over) = (other.last_seen, other.is_over);
            self.is_accepted = other.is_accepted;
        }
        self.since = self.since.min(other.since);
        self.repeated_at = self.repeated_at.max(other.repeated_at);
        if other.change.rank() > self.change.rank() {
            self.change = other.change;
        }
    }
}

impl Alerts {
    /// Applies one scan. `changes` are those of [`Evidence::changes`].
    pub fn update(&mut self, changes: Vec<Change>, evidence: &Evidence, now: Timestamp) {
        for change in changes {
            self.report(change, now);
        }
        for alert in self.0.iter_mut().filter(|it| !it.is_over) {
            alert.update_status(evidence, now);
        }
        self.sort();
    }

    fn report(&mut self, change: Change, now: Timestamp) {
        let is_related = |it: &&mut Alert| it.change.is_related(&change);
        let mut related = self.0.iter_mut().filter(is_related);
        if let Some(resolved) = related.find(|it| it.is_over && it.suppresses(&change, now)) {
            resolved.repeated_at = now;
            return;
        }
        if let Some(open) = self.0.iter_mut().filter(is_related).find(|it| !it.is_over) {
            // A long window still contains an incident that has ended.
            if change.window == Window::Hour {
                open.last_seen = open.last_seen.max(now);
            }
            if change.rank() >= open.change.rank() {
                open.change = change;
            }
            return;
        }
        self.0.push(Alert {
            since: now,
            last_seen: now,
            is_over: false,
            change,
            is_accepted: false,
            repeated_at: now,
        });
    }

    /// Adds the alerts of another node. An incident that both know keeps its earliest start.
    pub fn merge(&mut self, other: Self) {
        for theirs in other.0 {
            let is_same = |ours: &&mut Alert| {
                ours.since.max(theirs.since)
                    <= ours.last_seen.min(theirs.last_seen).plus(ENDS_AFTER)
                    && ours.change.is_related(&theirs.change)
            };
            let same = self.0.iter_mut().filter(is_same);
            match same.min_by_key(|ours| ours.since.since(theirs.since).ms().abs()) {
                Some(ours) => ours.merge(theirs),
                None => self.0.push(theirs),
            }
        }
        self.sort();
    }

    fn sort(&mut self) {
        if self.0.len() > ALERTS_MAX {
            self.0.sort_by_key(|it| (it.is_over, Reverse(it.last_seen)));
            self.0.truncate(ALERTS_MAX);
        }
        (self.0).sort_by_key(|it| (it.is_over, Reverse(it.change.people), it.since));
    }

    /// Drops the resolved alerts that suppress nothing any more.
    pub fn expire(&mut self, now: Timestamp) {
        self.0.retain(|it| !it.is_over || it.is_remembered(now));
    }

    /// All alerts.
    #[must_use]
    pub fn all(&self) -> &[Alert] {
        &self.0
    }

    /// The alerts that are open or were recently resolved.
    pub fn listed(&self, now: Timestamp) -> impl Iterator<Item = &Alert> {
        (self.0.iter()).filter(move |it| !it.is_over || now.since(it.last_seen) <= LISTED_FOR)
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
            window: change.window.word().to_owned(),
        }
    }
}
