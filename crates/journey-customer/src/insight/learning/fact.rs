//! The facts of learning, and what they do to the state.

use std::sync::Arc;

use journey_types::DefinitionVersion;

use super::purchases::{PURCHASE_COUNTS, Purchases};
use super::{Habit, Trial};
use crate::kernel::{Count, CustomerState, FactMeta};

/// A change to the customer's learning state.
#[derive(Debug, Clone, PartialEq)]
pub enum LearningFact {
    /// A decision or forecast was made.
    Opened {
        /// The trial.
        trial: Arc<Trial>,
        /// The human-readable reason for the chosen arm.
        reason: String,
    },
    /// An open trial got an outcome.
    Marked {
        /// The trial id.
        id: String,
        /// The new reward.
        reward: Option<f64>,
        /// Whether harm was observed.
        is_harmed: bool,
    },
    /// A trial's window closed, and the trial is added to the sums.
    Closed(Arc<Trial>),
    /// A trial is subtracted from the sums.
    Unlearned(Arc<Trial>),
    /// A habit was updated or removed.
    HabitSet {
        /// The habit's name.
        name: String,
        /// The new value; `None` removes the habit.
        habit: Option<Habit>,
    },
    /// The customer was asked for this trait.
    Asked(String),
    /// The customer's entry in the purchase table changed.
    PurchasesCounted {
        /// The entry that is subtracted.
        before: Option<Box<Purchases>>,
        /// The entry that is added.
        after: Option<Box<Purchases>>,
    },
}

impl LearningFact {
    pub(crate) fn meta(&self) -> FactMeta<'_> {
        let counting = |trial, sign| {
            let trial: &Trial = trial;
            FactMeta::new().payload(trial).counting(
                &trial.subject,
                DefinitionVersion::new(0),
                Count::Trial(trial, sign),
            )
        };
        match self {
            Self::Opened { trial, .. } if trial.is_forecast() => FactMeta::new().payload(trial),
            Self::Opened { trial, reason } => trial
                .instance
                .map_or(FactMeta::new().shown(), |it| FactMeta::new().shown_for(it))
                .payload(trial)
                .and_payload(reason),
            Self::PurchasesCounted { before, after } => {
                let count = Count::Purchases(before.as_deref(), after.as_deref());
                let traces = FactMeta::new().payload(before).and_payload(after);
                traces.counting(&PURCHASE_COUNTS, DefinitionVersion::new(0), count)
            }
            Self::Closed(trial) => counting(&**trial, 1),
            Self::Unlearned(trial) => counting(&**trial, -1),
            Self::Marked { id: name, .. } | Self::HabitSet { name, .. } | Self::Asked(name) => {
                FactMeta::new().payload(name)
            }
        }
    }

    pub(crate) fn apply(&self, state: &mut CustomerState) {
        let learning = &mut *state.learning;
        match self {
            Self::Opened { trial, .. } => learning.open.push(Arc::clone(trial)),
            Self::Marked {
                id,
                reward,
                is_harmed,
            } => {
                for trial in learning
                    .open
                    .iter_mut()
                    .filter(|it| it.id == *id)
                    .map(Arc::make_mut)
                {
                    (trial.reward, trial.is_harmed) = (*reward, *is_harmed);
                }
            }
            Self::Closed(trial) => {
                learning.open.retain(|it| it.id != trial.id);
                learning.keep_for_erasure(Arc::clone(trial));
            }
            Self::Unlearned(trial) => learning.taught.retain(|it| it.id != trial.id),
            Self::PurchasesCounted { after, .. } => learning.purchases.clone_from(after),
            Self::HabitSet {
                name,
                habit: Some(habit),
            } => learning.habits.extend([(name.clone(), *habit)]),
            Self::HabitSet { name, habit: None } => learning.habits.retain(|it, _| it != name),
            Self::Asked(name) => learning.asked.extend([(name.clone(), state.stamp)]),
        }
    }
}
