//! The facts about standing conditions, and how they change the state.

use std::collections::BTreeMap;

use journey_types::{ConditionId, Timestamp};

use super::pending::PendingFact;
use crate::state::CustomerState;
use crate::traces::{Change, Traces};

/// A result of evaluating standing conditions for the customer.
#[derive(Debug, Clone, PartialEq)]
pub enum StandingFact {
    /// The state of some conditions changed. The facts that this causes follow.
    Reviewed {
        /// Conditions that became true, or are true on their first evaluation.
        begun: Vec<ConditionId>,
        /// Conditions that were true, and are now false or no longer published.
        ended: Vec<ConditionId>,
        /// The next scheduled evaluation of each condition.
        looks: BTreeMap<ConditionId, Timestamp>,
        /// Conditions that no longer need a scheduled evaluation.
        settled: Vec<ConditionId>,
    },
    /// Bulk operations were applied to the customer.
    OperationsFollowed {
        /// The number of the last operation applied.
        up_to: u32,
    },
    /// The entries that could not start have changed.
    Pending(PendingFact),
}

impl StandingFact {
    pub(crate) fn traces(&self) -> Traces<'_> {
        match self {
            Self::Reviewed {
                begun,
                ended,
                looks,
                ..
            } => {
                let traces = Traces::new().carrying(begun).and_carrying(looks);
                if begun.is_empty() && ended.is_empty() {
                    traces
                } else {
                    traces.changing(Change::Segments)
                }
            }
            Self::OperationsFollowed { .. } => Traces::new(),
            Self::Pending(fact) => fact.traces(),
        }
    }

    pub(crate) fn apply(&self, state: &mut CustomerState) {
        match self {
            Self::Reviewed {
                begun,
                ended,
                looks,
                settled,
            } => {
                let standing = &mut *state.standing;
                for condition in ended {
                    standing.met.remove(condition);
                }
                standing.met.extend(begun);
                for condition in settled {
                    standing.looks.remove(condition);
                }
                standing.looks.extend(looks);
            }
            Self::OperationsFollowed { up_to } => state.standing.operation = *up_to,
            Self::Pending(fact) => fact.apply(state),
        }
    }
}
