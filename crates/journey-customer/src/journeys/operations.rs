//! The per-instance state of operations: pauses, paced starts, raised priorities, and savepoints
//! for reverts. Moved waits are stored in the instance.

pub(crate) mod apply;
pub(crate) mod controls;
pub(crate) mod directives;
pub(crate) mod fact;
mod launch;
mod migration;
mod pauses;
mod reschedule;
mod revert;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use journey_types::{DefinitionVersion, InstanceNumber, JourneyId, StepId, Timestamp};

use super::instance::Instance;
use crate::kernel::{Empty, Measure, MeasureInMemory, RECORD_SIZE_BYTES};

/// The part of a customer's state that operations control.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Overrides {
    /// Instances that are paused by a filter. A pause outlasts its instance, as messages do.
    pub pauses: BTreeMap<InstanceNumber, InstancePause>,
    /// When instances of a paced launch take their first step.
    pub starts: BTreeMap<InstanceNumber, Timestamp>,
    /// Raised priorities, by instance and operation.
    pub priorities: BTreeMap<(InstanceNumber, u32), u32>,
    /// Instances as they were before an operation moved or ended them, by instance and operation.
    pub savepoints: BTreeMap<(InstanceNumber, u32), Savepoint>,
}

/// A pause of one instance.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InstancePause {
    /// The instance's journey.
    pub journey: JourneyId,
    /// The operations that asked for it; it lasts until the last of them is lifted.
    pub operations: BTreeSet<u32>,
    /// When the timers were frozen; `None` if they keep running. Measured on a clock that stops
    /// while the whole journey is paused, so that no time counts twice.
    pub held_since: Option<Timestamp>,
}

/// A copy of an instance for a revert to restore.
#[derive(Debug, Clone, PartialEq)]
pub struct Savepoint {
    /// The instance as it was.
    pub instance: Arc<Instance>,
    /// When the savepoint expires.
    pub until: Timestamp,
    /// In which version the operation ended the instance and for which reason, if it did.
    pub exited: Option<(DefinitionVersion, String)>,
}

impl InstancePause {
    /// The reserved number for a pause caused by the customer's own state. Operations start at 1.
    pub(crate) const SUSPENSION: u32 = 0;

    /// Whether the customer's own state pauses the instance, regardless of any operation.
    #[must_use]
    pub fn is_suspension(&self) -> bool {
        self.operations.contains(&Self::SUSPENSION)
    }
}

impl Overrides {
    /// An instance's effective priority, given its journey's priority.
    pub(super) fn priority_of(&self, instance: InstanceNumber, of_journey: u8) -> u32 {
        let raised = self.priorities.range((instance, 0)..=(instance, u32::MAX));
        raised.map(|(_, it)| *it).fold(of_journey.into(), u32::max)
    }

    /// The savepoints of one instance with their operations, the oldest first.
    fn savepoints_of(&self, instance: InstanceNumber) -> impl Iterator<Item = (u32, &Savepoint)> {
        let savepoints = self.savepoints.range((instance, 0)..=(instance, u32::MAX));
        savepoints.map(|((_, operation), savepoint)| (*operation, savepoint))
    }
}

impl Empty for Overrides {
    const EMPTY: &'static Self = &Self {
        pauses: BTreeMap::new(),
        starts: BTreeMap::new(),
        priorities: BTreeMap::new(),
        savepoints: BTreeMap::new(),
    };
}

impl Measure for Overrides {
    fn size_bytes(&self) -> usize {
        let n_records = self.pauses.len() + self.starts.len() + self.priorities.len();
        let saved = self.savepoints.values().map(|it| it.instance.size_bytes());
        n_records * RECORD_SIZE_BYTES + saved.sum::<usize>()
    }
}

impl MeasureInMemory for Overrides {
    fn memory_size_bytes(&self) -> usize {
        // A B-tree map allocates room for eleven entries on the first insert.
        let n_maps = [
            self.pauses.len(),
            self.starts.len(),
            self.priorities.len(),
            self.savepoints.len(),
        ];
        let n_maps = n_maps.iter().filter(|n| **n > 0).count();
        self.size_bytes()
            + n_maps * 11 * RECORD_SIZE_BYTES
            + self.savepoints.len() * size_of::<Instance>()
    }
}

/// The effect of an operation on an instance.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum InstanceChange {
    /// The instance started.
    Entered,
    /// The end of the wait was moved.
    Rescheduled,
    /// The instance continued at another step.
    Skipped,
    /// The priority changed.
    Prioritized,
    /// The instance was paused.
    Paused,
    /// The instance was resumed.
    Resumed,
    /// The instance was ended.
    Exited,
    /// The instance stays on its version.
    Kept,
    /// The instance continued in a later version.
    Migrated,
    /// The instance restarted in a later version.
    Restarted,
    /// The instance was restored from a savepoint.
    Restored,
    /// Counted in addition to the change: the customer is too large for a savepoint, so the change
    /// cannot be reverted.
    NotRevertible,
    /// The instance had ended, and its undispatched effects were withdrawn.
    Withdrawn,
}

impl InstanceChange {
    /// The name used in the API and the timeline.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Self::Entered => "entered",
            Self::Rescheduled => "rescheduled",
            Self::Skipped => "skipped",
            Self::Prioritized => "prioritized",
            Self::Paused => "paused",
            Self::Resumed => "resumed",
            Self::Exited => "exited",
            Self::Kept => "kept",
            Self::Migrated => "migrated",
            Self::Restarted => "restarted",
            Self::Restored => "restored",
            Self::NotRevertible => "not_revertible",
            Self::Withdrawn => "withdrawn",
        }
    }
}

/// The results of one operation in one journey.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct OperationCounts {
    /// Customers first affected in this journey, so that each counts once across all journeys.
    pub people: u64,
    /// Instances by previous step and by change.
    pub instances: BTreeMap<(StepId, InstanceChange), u64>,
}

impl OperationCounts {
    /// Adds other counts to these.
    pub fn add(&mut self, others: &Self) {
        self.people += others.people;
        for (key, n) in &others.instances {
            *self.instances.entry(key.clone()).or_default() += n;
        }
    }

    pub(crate) fn count(&mut self, step: &StepId, change: InstanceChange, is_first: bool) {
        self.people += u64::from(is_first);
        *self.instances.entry((step.clone(), change)).or_default() += 1;
    }
}
