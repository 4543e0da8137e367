//! A branch of a `parallel` is a child instance, so timers, pauses and merges need no special
//! handling for branches. Goals, messages and experiments belong to the root instance.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{InstanceNumber, StepId, TimeSpan};

use super::{Instance, WaitState};
use crate::journeys::operations::apply::forget_ended;
use crate::kernel::{Count, CustomerState, FactMeta, InstanceRef};

/// A branch begins or ends.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum BranchFact {
    /// A branch started as a copy of its parent.
    Forked {
        /// The new branch.
        branch: InstanceRef,
        /// The instance that waits for the branch.
        parent: InstanceNumber,
        /// The first step.
        step: StepId,
    },
    /// A branch ended.
    Joined {
        /// The branch.
        branch: InstanceRef,
        /// The step at which the branch was stopped; `None` if it finished.
        left: Option<StepId>,
        /// Whether it was parked there.
        was_parked: bool,
    },
}

impl BranchFact {
    pub(crate) fn meta(&self) -> FactMeta<'_> {
        match self {
            Self::Forked { branch, step, .. } => FactMeta::of(branch, Count::Forked(step)),
            Self::Joined {
                branch,
                left,
                was_parked,
            } => FactMeta::of(branch, Count::Joined(left.as_ref(), *was_parked)),
        }
    }

    pub(crate) fn apply(&self, state: &mut CustomerState) {
        match self {
            Self::Forked {
                branch,
                parent,
                step,
            } => {
                let copied = state
                    .instances
                    .get(parent)
                    .expect("only who runs has branches");
                let instance = Instance {
                    number: branch.number,
                    parent: Some(*parent),
                    step: step.clone(),
                    step_entered_at: state.stamp,
                    delayed_by: TimeSpan::ZERO,
                    moved_by: BTreeMap::new(),
                    wait: WaitState::default(),
                    open_goals: BTreeMap::new(),
                    is_secondary: true,
                    held_back: None,
                    ..Instance::clone(copied)
                };
                state.next_instance = branch.number.next();
                state.instances.insert(branch.number, Arc::new(instance));
            }
            Self::Joined { branch, .. } => {
                state.instances.remove(&branch.number);
                forget_ended(state, branch.number);
            }
        }
    }
}
