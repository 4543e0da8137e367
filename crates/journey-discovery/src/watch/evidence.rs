//! What a watch has seen lately, and what is usual. That of several partitions adds up.

use std::collections::{BTreeMap, BTreeSet};

use journey_types::Timestamp;
use serde::{Deserialize, Serialize};

use super::WINDOWS;
use crate::names::{Name, Names};
use crate::waits::Waits;

/// Sums to judge by; [`Evidence::changes`] does.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Evidence {
    pub(super) earliest_ms: Option<i64>,
    pub(super) names: Names,
    pub(super) failures: BTreeSet<Name>,
    pub(super) usual: Counts,
    /// In this part of the day, the next, and the one before.
    pub(super) usual_around: [Counts; 3],
    /// Of each window.
    pub(super) recent: [Counts; WINDOWS.len()],
    /// The same a little earlier: everybody has had the time to go on.
    pub(super) settled: [Counts; WINDOWS.len()],
}

/// By step; [`Name::NONE`] is where people come from whose last step is not known.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Counts(pub(super) BTreeMap<Name, StepCounts>);

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct StepCounts {
    pub(super) n_came: u64,
    /// Those of them who soon did something else.
    pub(super) n_went_on: u64,
    pub(super) next: BTreeMap<Name, Waits>,
}

impl Evidence {
    /// Adds that of other people.
    pub fn add(&mut self, other: Self) {
        self.earliest_ms = self.earliest_ms.into_iter().chain(other.earliest_ms).min();
        self.names.add(other.names);
        self.failures.extend(other.failures);
        self.usual.add(&other.usual);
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

    /// When the first event occurred that it knows of.
    #[must_use]
    pub fn earliest(&self) -> Option<Timestamp> {
        self.earliest_ms.map(Timestamp::from_unix_ms)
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

    /// Without where people went.
    pub(super) fn add_stays(&mut self, other: &Self) {
        for (step, theirs) in &other.0 {
            let ours = self.of(*step);
            ours.n_came += theirs.n_came;
            ours.n_went_on += theirs.n_went_on;
        }
    }
}
