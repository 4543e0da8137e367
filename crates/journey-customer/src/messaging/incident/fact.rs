//! The facts about dead letters, quarantined commands and parked customers.

use std::sync::Arc;

use journey_types::EffectKey;

use super::{Closing, DeadLetter, IncidentRef, Parking, QuarantinedCommand};
use crate::kernel::{CustomerState, FactMeta};
use crate::messaging::effect::EffectStatus;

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
    pub(crate) fn meta(&self) -> FactMeta<'_> {
        let traces = FactMeta::new().shown();
        match self {
            Self::DeadLettered { reason, .. } | Self::CustomerParked { reason } => {
                traces.payload(reason)
            }
            Self::CommandQuarantined(command) => traces.payload(command),
            Self::CustomerReleased | Self::Closed { .. } => traces,
        }
    }

    pub(crate) fn apply(&self, state: &mut CustomerState) {
        match self {
            Self::DeadLettered {
                effect,
                reason,
                size_bytes,
            } => dead_letter(state, *effect, reason, *size_bytes),
            Self::CommandQuarantined(command) => {
                // Under the sequence of this fact.
                let entry = state.last_sequence;
                let command = Arc::new(command.as_ref().clone());
                state.incidents.quarantined.insert(entry, command);
            }
            Self::CustomerParked { reason } => {
                state.incidents.parked = Some(Arc::new(Parking {
                    since: state.stamp,
                    reason: reason.clone(),
                }));
            }
            Self::CustomerReleased => state.incidents.parked = None,
            Self::Closed { what, how, .. } => close(state, *what, *how),
        }
    }
}

/// Moves an effect from the outbox to the dead letters, which unblocks its channel.
fn dead_letter(state: &mut CustomerState, effect: EffectKey, reason: &str, size_bytes: u32) {
    let row = state.outbox.remove(&effect);
    assert!(
        row.is_some(),
        "a fact makes effect {effect} a dead letter, which is not in the outbox"
    );
    let mut row = Arc::unwrap_or_clone(row.expect("asserted above"));
    row.end_attempt(reason);
    row.status = EffectStatus::Open;
    let letter = DeadLetter {
        row,
        since: state.stamp,
        reason: reason.to_owned(),
        size_bytes,
    };
    state
        .incidents
        .dead_letters
        .insert(effect, Arc::new(letter));
}

/// Closes an incident. A replayed dead letter returns to the outbox with a fresh retry budget.
fn close(state: &mut CustomerState, what: IncidentRef, how: Closing) {
    match what {
        IncidentRef::DeadLetter(effect) => {
            let letter = state.incidents.dead_letters.remove(&effect);
            assert!(
                letter.is_some(),
                "a fact speaks of dead letter {effect}, which is not there"
            );
            let letter = Arc::unwrap_or_clone(letter.expect("asserted above"));
            if how == Closing::Replayed {
                let mut row = letter.row;
                row.attempts_before_replay = row.attempt;
                row.attempts_returned = 0;
                row.returned_in_a_row = 0;
                row.withdrawn = None;
                state.outbox.insert(effect, Arc::new(row));
            }
        }
        IncidentRef::Command(entry) => {
            let command = state.incidents.quarantined.remove(&entry);
            assert!(
                command.is_some(),
                "a fact speaks of quarantined command {entry}, which is not there"
            );
        }
    }
}
