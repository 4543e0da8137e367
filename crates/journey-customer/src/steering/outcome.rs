//! The results of an operation, counted from the facts of a dry run or of the journal.

use std::collections::BTreeMap;

use journey_types::StepId;

/// What an operation did to an instance.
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

/// What one operation did in one journey.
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
