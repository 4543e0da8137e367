//! `migrate`: how instances of earlier versions move to this version.

use std::collections::BTreeMap;

use journey_types::StepId;

use super::{Plan, StepIdx};

/// A version's migration rules. By default, an instance moves to the step with the same id, if that
/// step exists.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Migration {
    /// Whether only instances of the previous version migrate.
    pub is_from_previous: bool,
    /// The action for an instance, by its current step.
    pub map: BTreeMap<StepId, MigrationChoice>,
    /// For a step that is neither in the map nor in this version.
    pub unknown: MigrationChoice,
    /// How timers are set after the migration.
    pub timers: TimerRule,
}

/// The migration action for an instance.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum MigrationChoice {
    /// The instance stays on its version.
    #[default]
    Keep,
    /// The instance continues at this step.
    Migrate(StepIdx),
    /// The instance restarts at the first step.
    Restart,
    /// The instance exits.
    Exit,
}

/// How the deadline of a migrated instance's wait is set.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum TimerRule {
    /// Keeps the original deadline.
    #[default]
    Keep,
    /// Uses the new step's settings, counted from the start of the wait.
    Recompute,
    /// Uses the new step's settings, counted from now.
    Restart,
}

impl Plan {
    /// The migration action for an instance at this step of an earlier version.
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
