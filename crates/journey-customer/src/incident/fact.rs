//! The facts about dead letters, quarantined commands and parked customers.

use journey_types::EffectKey;

use super::{Closing, IncidentRef, QuarantinedCommand};
use crate::traces::Traces;

/// Something went wrong and was set aside. Sizes stand in the facts, so that the partition's sums
/// follow from facts alone.
#[derive(Debug, Clone, PartialEq)]
pub enum IncidentFact {
    /// The retry budget of an effect is used up: it lies among the dead letters from now on.
    DeadLettered {
        /// Which.
        effect: EffectKey,
        /// Why its last attempt failed.
        reason: String,
        /// What it takes of the partition's budget.
        size_bytes: u32,
    },
    /// A command panicked and was set aside, under the sequence of this fact.
    CommandQuarantined(Box<QuarantinedCommand>),
    /// One panic too many: nothing is decided for the customer until it is released.
    CustomerParked {
        /// The text of the last panic.
        reason: String,
    },
    /// An operator let the customer go on.
    CustomerReleased,
    /// An incident came to its end.
    Closed {
        /// What.
        what: IncidentRef,
        /// How.
        how: Closing,
        /// What it took of the partition's budget.
        size_bytes: u32,
    },
}

impl IncidentFact {
    pub(crate) fn traces(&self) -> Traces<'_> {
        let traces = Traces::new().told();
        match self {
            Self::DeadLettered { reason, .. } | Self::CustomerParked { reason } => {
                traces.carrying(reason)
            }
            Self::CommandQuarantined(command) => traces.carrying(command),
            Self::CustomerReleased | Self::Closed { .. } => traces,
        }
    }
}
