//! Online learning, per customer and across all customers.
//!
//! ```text
//!   a decision or forecast ─► trial, open with its customer ─► window closes ─► partition sums
//!          ▲                                                                          │
//!          └────────────── models ◄── every node adds up the sums of all partitions ◄─┘
//! ```

mod calibration;
mod choice;
mod customer_predictions;
mod decisions;
pub(crate) mod fact;
mod forecasts;
mod habits;
mod model;
mod predictions;
mod purchase_model;
mod purchases;
pub(crate) mod responses;
mod sums;
mod trials;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use journey_types::{EventName, InstanceNumber, JourneyId, Timestamp, Value};

pub use self::choice::{Choice, Question, RankedArm};
pub(crate) use self::choice::{ChoiceInputs, rank};
pub use self::habits::Habit;
pub use self::model::{ArmStats, Learned, Model, half_width};
pub use self::predictions::CalibrationRow;
pub(crate) use self::predictions::StepPrediction;
pub use self::purchase_model::{CustomerPrediction, NoPrediction};
pub use self::purchases::Purchases;
pub use self::sums::{ModelKey, Sums};
use super::bad_outcomes::case::CASE_ID_PREFIX;
use super::global_holdout::HoldoutMembership;
use crate::kernel::stored_constants::{CLOSED_CASES_MAX, CLOSED_TRIALS_MAX};
use crate::kernel::{Empty, Measure, MeasureInMemory, RECORD_SIZE_BYTES};

/// The possible outcomes of an instance within a prediction's window. Exactly one occurs.
pub const OUTCOMES: [&str; 3] = ["goal", "leave", "give_up"];

/// The learning part of a customer's state.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Learning {
    /// Trials whose window has not closed, the oldest first.
    pub open: Vec<Arc<Trial>>,
    /// The latest closed trials, kept so that an erasure can unlearn them.
    pub taught: VecDeque<Arc<Trial>>,
    /// By kind and value, such as `channel:email`.
    pub habits: BTreeMap<String, Habit>,
    /// When the customer was asked for each trait.
    pub asked: BTreeMap<String, Timestamp>,
    /// The customer's group and conversions in each recent period of the global holdout.
    pub global_holdout: Vec<HoldoutMembership>,
    /// The customer's share of the partition's purchase table. A merge does not move it.
    pub purchases: Option<Box<Purchases>>,
}

/// A decision or a forecast, with its outcome.
#[derive(Debug, Clone, PartialEq)]
pub struct Trial {
    /// The id that outcomes refer to.
    pub id: String,
    /// The placement, or the journey of a forecast.
    pub subject: JourneyId,
    /// The chosen arm, or the step of a forecast.
    pub arm: String,
    /// See [`journey_model::shape_of`].
    pub shape: u64,
    /// The feature values, ordered by name.
    pub features: Vec<f64>,
    /// The probability with which the arm was chosen.
    pub propensity: f64,
    /// Of a forecast: the probability of each of the [`OUTCOMES`]. From stored format 4 on, their
    /// scores, lower bounds and upper bounds follow, once the model has enough cases.
    pub foreseen: Vec<f64>,
    /// For the decision log.
    pub inputs: BTreeMap<String, Value>,
    /// The instance whose goals count.
    pub instance: Option<InstanceNumber>,
    /// An event that gives the reward instead of the goals.
    pub rewarded_by: Option<EventName>,
    /// The end of the window.
    pub closes_at: Timestamp,
    /// The reward, once there is one.
    pub reward: Option<f64>,
    /// Whether the customer was upset or something failed. For a forecast, whether they left.
    pub is_harmed: bool,
    /// For the case of a bad outcome: the further sums to which the trial is added.
    pub signals: Vec<String>,
}

impl Trial {
    pub(crate) const fn is_forecast(&self) -> bool {
        !self.foreseen.is_empty()
    }

    /// Whether this is the case of a bad outcome.
    fn is_case(&self) -> bool {
        self.id.starts_with(CASE_ID_PREFIX)
    }
}

impl Learning {
    /// Stores a closed trial, and evicts the oldest trials of its kind that exceed the limit.
    fn keep_for_erasure(&mut self, trial: Arc<Trial>) {
        let is_case = trial.is_case();
        let n_max = if is_case {
            CLOSED_CASES_MAX
        } else {
            CLOSED_TRIALS_MAX
        };
        self.taught.push_back(trial);
        let of_kind = self.taught.iter().filter(|it| it.is_case() == is_case);
        let mut n_excess = of_kind.count().saturating_sub(n_max);
        self.taught.retain(|it| {
            let is_evicted = n_excess > 0 && it.is_case() == is_case;
            n_excess -= usize::from(is_evicted);
            !is_evicted
        });
    }

    pub(crate) fn merge_from(&mut self, other: Self) {
        self.open.extend(other.open);
        self.taught.extend(other.taught);
        self.asked.extend(other.asked);
        for membership in other.global_holdout {
            membership.add_to(&mut self.global_holdout);
        }
        other
            .habits
            .into_iter()
            .for_each(|(name, habit)| self.add_habit(name, habit));
    }
}

impl Empty for Learning {
    const EMPTY: &'static Self = &Self {
        open: Vec::new(),
        taught: VecDeque::new(),
        habits: BTreeMap::new(),
        asked: BTreeMap::new(),
        global_holdout: Vec::new(),
        purchases: None,
    };
}

impl Measure for Trial {
    fn size_bytes(&self) -> usize {
        2 * RECORD_SIZE_BYTES
            + self.arm.len()
            + (self.signals.iter().map(|it| size_of::<String>() + it.len())).sum::<usize>()
            + size_of_val(&*self.features)
            + self.inputs.size_bytes()
    }
}

impl Measure for Learning {
    fn size_bytes(&self) -> usize {
        let names = self
            .habits
            .keys()
            .chain(self.asked.keys())
            .map(|it| RECORD_SIZE_BYTES + it.len());
        self.open.size_bytes()
            + self.taught.size_bytes()
            + self.global_holdout.size_bytes()
            + self.purchases.size_bytes()
            + names.sum::<usize>()
    }
}

impl MeasureInMemory for Learning {
    fn memory_size_bytes(&self) -> usize {
        // Small maps take whole nodes.
        4 * self.size_bytes()
    }
}
