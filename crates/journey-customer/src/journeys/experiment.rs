//! Experiments and holdouts: arm assignments and their results.
//!
//! Each customer counts once, with the instance that was assigned first. All arms then have the
//! same time to reach a goal, regardless of step durations and re-entries.

mod assignment;
pub(crate) mod fact;

use std::collections::BTreeMap;

use journey_model::Canary;
use journey_types::InstanceNumber;

use crate::kernel::{Measure, RECORD_SIZE_BYTES};

/// Names an arm of a journey's experiment, or of its holdout.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ArmRef {
    /// The id of its step; empty for the holdout.
    pub experiment: String,
    /// The phase. A new one begins when the allocation changes.
    pub phase: u32,
    /// The arm: of the holdout [`ArmRef::HELD_OUT`] or [`ArmRef::TREATED`].
    pub arm: String,
}

impl ArmRef {
    /// The customers for whom the journey does nothing.
    pub const HELD_OUT: &str = "held_out";

    /// The customers who are not held out, in a journey with a holdout.
    pub const TREATED: &str = "treated";

    /// The arm of a journey's holdout.
    pub(super) fn of_holdout(share: u16, is_held_out: bool) -> Self {
        let arm = if is_held_out {
            Self::HELD_OUT
        } else {
            Self::TREATED
        };
        Self {
            experiment: String::new(),
            phase: share.into(),
            arm: arm.to_owned(),
        }
    }

    /// A side of a canary in its present stage.
    pub(crate) fn of_canary(canary: &Canary, arm: &str) -> Self {
        Self {
            experiment: Canary::EXPERIMENT.to_owned(),
            phase: canary.phase(),
            arm: arm.to_owned(),
        }
    }

    /// Whether it is a side of the holdout, not an arm of an experiment.
    #[must_use]
    pub const fn is_of_holdout(&self) -> bool {
        self.experiment.is_empty()
    }

    /// The label of the dimension `experiment` in reports.
    pub(crate) fn experiment_label(&self) -> &str {
        if self.is_of_holdout() {
            journey_types::report::HOLDOUT_EXPERIMENT
        } else {
            &self.experiment
        }
    }
}

/// A customer's participation in an experiment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Participation {
    /// The phase.
    pub phase: u32,
    /// The arm.
    pub arm: String,
    /// The instance that counts.
    pub instance: InstanceNumber,
    /// The instance's total goal value so far, in millionths.
    pub value_micros: i64,
    /// Whether a step of it has failed.
    pub has_failed: bool,
    /// Whether the customer was upset while it ran.
    pub was_upset: bool,
}

impl Measure for Participation {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES + self.arm.len()
    }
}

/// The results of an arm. They are sums over customers, so partitions and versions can be added.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ArmResults {
    /// Customers assigned to the arm.
    pub people: u64,
    /// Customers who reached each goal.
    pub goals: BTreeMap<String, u64>,
    /// The total goal value, in millionths.
    pub value_micros: i128,
    /// The sum of the squares of each customer's goal value.
    pub value_squares: i128,
    /// Messages granted to them.
    pub messages: u64,
    /// Granted messages that were withdrawn before they were sent.
    pub withdrawn: u64,
    /// Customers with a failed step. Counted only for canaries.
    pub failed: u64,
    /// Customers who began to struggle or became upset in the journey. Counted only for canaries.
    pub upset: u64,
}

impl ArmResults {
    /// Adds other results to these.
    pub fn add(&mut self, others: &Self) {
        let Self {
            people,
            goals,
            value_micros,
            value_squares,
            messages,
            withdrawn,
            failed,
            upset,
        } = others;
        self.upset += upset;
        self.failed += failed;
        self.people += people;
        for (goal, n) in goals {
            *self.goals.entry(goal.clone()).or_default() += n;
        }
        self.value_micros = self.value_micros.saturating_add(*value_micros);
        self.value_squares = self.value_squares.saturating_add(*value_squares);
        self.messages += messages;
        self.withdrawn += withdrawn;
    }
}
