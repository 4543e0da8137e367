//! The counts from which anomalies are found. The evidence of several partitions can be summed.
//!
//! Nodes exchange it as JSON, also during a rolling upgrade. Do not change the fields, and give
//! each new field a default.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use journey_types::{TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use super::alerts::Alerts;
use super::change::{Change, Metric};
use super::history::History;
use super::{SLOT_MS, WINDOWS};
use crate::chance::Share;
use crate::names::{Name, Names};
use crate::waits::Waits;

/// The warm-up period. Before it ends, some times of day have no baseline.
const WARM_UP: TimeSpan = TimeSpan::from_days(1);

/// The counts of one workspace. [`Evidence::changes`] evaluates them.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Evidence {
    pub(super) earliest_ms: Option<i64>,
    pub(super) names: Names,
    pub(super) failures: BTreeSet<Name>,
    pub(super) usual: Counts,
    /// The baseline in the current, the next and the previous part of the day.
    pub(super) usual_around: [Counts; 3],
    /// The counts of each short window.
    pub(super) recent: [Counts; WINDOWS.len()],
    /// The same windows one slot earlier, when every customer has had time to continue.
    pub(super) settled: [Counts; WINDOWS.len()],
    /// The summary for the long windows.
    #[serde(default)]
    pub(super) history: History,
    /// The alerts that the senders know, so that no other node reports them as new.
    #[serde(default)]
    pub alerts: Alerts,
}

/// The counts of each step. [`Name::NONE`] is the step before a customer's first event.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Counts(pub(super) BTreeMap<Name, StepCounts>);

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct StepCounts {
    pub(super) n_came: u64,
    /// The customers of `n_came` who soon had another event.
    pub(super) n_went_on: u64,
    pub(super) next: BTreeMap<Name, Waits>,
}

impl Evidence {
    /// Adds the evidence of other partitions.
    pub fn add(&mut self, other: Self) {
        self.earliest_ms = self.earliest_ms.into_iter().chain(other.earliest_ms).min();
        self.names.add(other.names);
        self.failures.extend(other.failures);
        self.usual.add(&other.usual);
        self.history.add(&other.history);
        self.alerts.merge(other.alerts);
        let ours = self
            .usual_around
            .iter_mut()
            .chain(&mut self.recent)
            .chain(&mut self.settled);
        let theirs = other
            .usual_around
            .iter()
            .chain(&other.recent)
            .chain(&other.settled);
        for (ours, theirs) in ours.zip(theirs) {
            ours.add(theirs);
        }
    }

    /// Discards the stall counts of the short windows that began at or before `until`.
    pub fn ignore_stalls_until(&mut self, until: Timestamp, now: Timestamp) {
        for (counts, n_slots) in self.settled.iter_mut().zip(WINDOWS) {
            let first_slot = now.unix_ms() / SLOT_MS - 1 - n_slots;
            if first_slot * SLOT_MS <= until.unix_ms() {
                *counts = Counts::default();
            }
        }
    }

    /// The time of the earliest event.
    #[must_use]
    pub fn earliest(&self) -> Option<Timestamp> {
        self.earliest_ms.map(Timestamp::from_unix_ms)
    }

    /// Whether the baseline is too short for any window.
    #[must_use]
    pub fn is_learning(&self, now: Timestamp) -> bool {
        self.earliest().is_none_or(|it| now.since(it) < WARM_UP)
    }

    /// The anomalies of all windows, most important first. One incident usually causes several.
    #[must_use]
    pub fn changes(&self, now: Timestamp) -> Vec<Change> {
        self.with_short_changes(self.long_changes(now), now)
    }

    pub(super) fn with_short_changes(&self, mut found: Vec<Change>, now: Timestamp) -> Vec<Change> {
        if !self.is_learning(now) {
            let short = self.short_changes().into_iter();
            found.extend(short.filter(|it| !self.is_seasonal(it, now)));
        }
        found.sort_by_key(|it| Reverse(it.rank()));
        found
    }

    /// The metric of a transition's share.
    pub(super) fn transition(&self, step: Name, next: Name) -> Metric {
        if self.failures.contains(&next) {
            Metric::Failure(step, next)
        } else {
            Metric::Transition(step, next)
        }
    }
}

impl StepCounts {
    /// The number of transitions from the step.
    pub(super) fn n_left(&self) -> u64 {
        self.next.values().map(|waits| waits.n).sum()
    }

    pub(super) fn went_on(&self) -> Share {
        Share {
            part: self.n_went_on.min(self.n_came),
            whole: self.n_came,
        }
    }
}

impl Counts {
    pub(super) fn of(&mut self, step: Name) -> &mut StepCounts {
        self.0.entry(step).or_default()
    }

    pub(super) fn add(&mut self, other: &Self) {
        self.add_stays(other);
        for (step, theirs) in &other.0 {
            let ours = self.of(*step);
            for (next, waits) in &theirs.next {
                ours.next.entry(*next).or_default().add(waits);
            }
        }
    }

    /// Adds everything except the transitions.
    pub(super) fn add_stays(&mut self, other: &Self) {
        for (step, theirs) in &other.0 {
            let ours = self.of(*step);
            ours.n_came += theirs.n_came;
            ours.n_went_on += theirs.n_went_on;
        }
    }
}
