//! The facts about standing conditions, and how they change the state.

use std::collections::BTreeMap;

use journey_types::{ConditionId, Timestamp};

use super::pending::PendingFact;
use crate::state::CustomerState;
use crate::traces::{Change, Traces};

/// The customer was held against standing conditions.
#[derive(Debug, Clone, PartialEq)]
pub enum StandingFact {
    /// Something is not as it was. What follows from it is told by the next facts.
    Reviewed {
        /// Conditions that hold and did not, or were not asked before.
        begun: Vec<ConditionId>,
        /// Conditions that held and do not, or are asked no longer.
        ended: Vec<ConditionId>,
        /// When these are looked at again by themselves.
        looks: BTreeMap<ConditionId, Timestamp>,
        /// Conditions that time alone does not change any more.
        settled: Vec<ConditionId>,
    },
    /// The customer has followed what operators asked of many.
    OperationsFollowed {
        /// Up to the operation of that number.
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
