//! `migrate`: what becomes of those who are inside earlier versions when they are moved to this one.

use std::collections::BTreeMap;

use journey_types::StepId;

use super::{Plan, StepIdx};

/// The rules of a version. Without any, everybody moves to the step of the same id where there is one.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Migration {
    /// Whether only those move who are on the version before this one.
    pub is_from_previous: bool,
    /// By the step that an instance is at.
    pub map: BTreeMap<StepId, MigrationChoice>,
    /// For a step that is neither in the map nor in this version.
    pub unknown: MigrationChoice,
    /// When waits end afterwards.
    pub timers: TimerRule,
}

/// What becomes of an instance.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum MigrationChoice {
    /// It stays on its version.
    #[default]
    Keep,
    /// It goes on at that step.
    Migrate(StepIdx),
    /// It goes on at the first step.
    Restart,
    /// It ends.
    Exit,
}

/// When the wait of an instance ends that has moved.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum TimerRule {
    /// When it would have.
    #[default]
    Keep,
    /// As the new step says, counted from when the wait began.
    Recompute,
    /// As the new step says, counted from now.
    Restart,
}

impl Plan {
    /// What becomes of an instance that is at this step of an earlier version.
    #[must_use]
    pub fn migration_choice(&self, step: &StepId) -> MigrationChoice {
        let rules = self.migration.as_ref();
        let mapped = rules.and_then(|rules| rules.map.get(step).copied());
        let choice = mapped.or_else(|| self.step_idx(step).map(MigrationChoice::Migrate));
        choice
            .or(rules.map(|rules| rules.unknown))
            .unwrap_or_default()
    }
}
