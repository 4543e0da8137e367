//! The facts about dead letters, quarantined commands and parked customers.

use journey_types::EffectKey;

use super::{Closing, IncidentRef, QuarantinedCommand};
use crate::traces::Traces;

/// An incident was opened or closed. The facts carry sizes, so that the partition can compute its
/// totals from facts alone.
#[derive(Debug, Clone, PartialEq)]
pub enum IncidentFact {
    /// An effect exhausted its retry budget and was dead-lettered.
    DeadLettered {
        /// The effect.
        effect: EffectKey,
        /// Why its last attempt failed.
        reason: String,
        /// The size charged to the partition's budget.
        size_bytes: u32,
    },
    /// A command panicked and was quarantined under the sequence number of this fact.
    CommandQuarantined(Box<QuarantinedCommand>),
    /// The panic limit was reached. The customer processes no commands until it is released.
    CustomerParked {
        /// The text of the last panic.
        reason: String,
    },
    /// An operator released the customer.
    CustomerReleased,
    /// An incident was closed.
    Closed {
        /// The incident.
        what: IncidentRef,
        /// The resolution.
        how: Closing,
        /// The size returned to the partition's budget.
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
