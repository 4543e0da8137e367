//! The facts about standing conditions, and how they change the state.

use std::collections::BTreeMap;

use journey_types::{ConditionId, Timestamp};

use super::pending::PendingFact;
use crate::kernel::{Change, CustomerState, FactMeta};

/// A result of evaluating standing conditions for the customer.
#[derive(Debug, Clone, PartialEq)]
pub enum ConditionFact {
    /// The state of some conditions changed. The facts that this causes follow.
    Reviewed {
        /// Conditions that became true, or are true on their first evaluation.
        begun: Vec<ConditionId>,
        /// Conditions that were true, and are now false or no longer published.
        ended: Vec<ConditionId>,
        /// The next scheduled evaluation of each condition.
        rechecks: BTreeMap<ConditionId, Timestamp>,
        /// Conditions that no longer need a scheduled evaluation.
        settled: Vec<ConditionId>,
    },
    /// Bulk operations were applied to the customer.
    OperationsApplied {
        /// The number of the last operation applied.
        up_to: u32,
    },
    /// The entries that could not start have changed.
    Pending(PendingFact),
}

impl ConditionFact {
    pub(crate) fn meta(&self) -> FactMeta<'_> {
        match self {
            Self::Reviewed {
                begun,
                ended,
                rechecks,
                ..
            } => {
                let traces = FactMeta::new().payload(begun).and_payload(rechecks);
                if begun.is_empty() && ended.is_empty() {
                    traces
                } else {
                    traces.changing(Change::Segments)
                }
            }
            Self::OperationsApplied { .. } => FactMeta::new(),
            Self::Pending(fact) => fact.meta(),
        }
    }

    pub(crate) fn apply(&self, state: &mut CustomerState) {
        match self {
            Self::Reviewed {
                begun,
                ended,
                rechecks,
                settled,
            } => {
                let conditions = &mut *state.conditions;
                for condition in ended {
                    conditions.met.remove(condition);
                }
                conditions.met.extend(begun);
                for condition in settled {
                    conditions.rechecks.remove(condition);
                }
                conditions.rechecks.extend(rechecks);
            }
            Self::OperationsApplied { up_to } => state.conditions.operation = *up_to,
            Self::Pending(fact) => fact.apply(state),
        }
    }
}
