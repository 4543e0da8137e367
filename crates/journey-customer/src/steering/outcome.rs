//! What an operation did, counted from its facts: beforehand on copies, afterwards in the journal.

use std::collections::BTreeMap;

use journey_types::StepId;

/// What an operation did to an instance.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum InstanceChange {
    /// It began.
    Entered,
    /// Its wait ends at another time.
    Rescheduled,
    /// It went on at another step.
    Skipped,
    /// Its priority changed.
    Prioritized,
    /// It stands still.
    Paused,
    /// It goes on.
    Resumed,
    /// It ended.
    Exited,
    /// It stays on its version.
    Kept,
    /// It went on in a later version.
    Migrated,
    /// It began again in a later version.
    Restarted,
    /// It is back where it was.
    Restored,
    /// Beside that: its customer is too large to keep how it was, so no revert puts it back.
    NotRevertible,
    /// It had ended, and what it had still waiting for a worker is withdrawn.
    Withdrawn,
}

impl InstanceChange {
    /// What the API and the timeline call it.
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
    /// Customers whom it touched here first: over its journeys each counts once.
    pub people: u64,
    /// Instances, by the step that they were at and by what became of them.
    pub instances: BTreeMap<(StepId, InstanceChange), u64>,
}

impl OperationCounts {
    /// Adds those of others.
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
