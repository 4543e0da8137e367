//! The facts about a turn itself, and how they change the state.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{InstanceNumber, Sequence};

use super::{PausedTurn, RaisedEvent};
use crate::instance::{PositionRef, Usage};
use crate::skip_reason::UnmetCondition;
use crate::state::CustomerState;
use crate::traces::Traces;

/// A fact about the turn itself, such as a pause or unmet conditions.
#[derive(Debug, Clone, PartialEq)]
pub enum TurnFact {
    /// The turn reached its budget. It resumes at the same stamp, before any other command.
    Paused {
        /// How many times it paused at this stamp, 1 for the first.
        round: u32,
        /// Events raised but not yet processed, in order.
        events: Vec<RaisedEvent>,
        /// The runnable positions in order, each with the depth of the event that woke it.
        positions: Vec<(u8, PositionRef)>,
        /// Each running instance's usage in this turn.
        usage: BTreeMap<InstanceNumber, Usage>,
        /// The greatest depth of raised events in the turn.
        depth: u8,
    },
    /// A paused turn resumed.
    Resumed,
    /// Entry conditions were not met, or conditions could not be evaluated. Changes only the
    /// timeline and the counts.
    ConditionsUnmet {
        /// The conditions, sorted and deduplicated.
        conditions: Vec<UnmetCondition>,
    },
    /// The author's `public_reason` for a message or an offer. Changes only the timeline.
    ReasonGiven {
        /// The fact that granted the message or chose the offer.
        subject: Sequence,
        /// The reason in the customer's language.
        text: String,
    },
}

impl TurnFact {
    pub(crate) fn traces(&self) -> Traces<'_> {
        match self {
            Self::Paused { events, usage, .. } => {
                Traces::new().carrying(events).and_carrying(usage)
            }
            Self::Resumed => Traces::new(),
            Self::ReasonGiven { text, .. } => Traces::new().told().carrying(text),
            Self::ConditionsUnmet { conditions } => Traces::new()
                .told()
                .counting_unmet(conditions)
                .carrying(conditions),
        }
    }

    pub(crate) fn apply(&self, state: &mut CustomerState) {
        state.paused_turn = match self {
            Self::Paused {
                round,
                events,
                positions,
                usage,
                depth,
            } => Some(Arc::new(PausedTurn {
                stamp: state.stamp,
                round: *round,
                events: events.clone(),
                positions: positions.clone(),
                usage: usage.clone(),
                depth: *depth,
            })),
            Self::Resumed => None,
            Self::ConditionsUnmet { .. } | Self::ReasonGiven { .. } => return,
        };
    }
}
