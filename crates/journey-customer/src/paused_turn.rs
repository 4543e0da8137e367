//! What a turn leaves over when its budget is spent: it goes on at the same stamp, before any other
//! command.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{CustomerEvent, InstanceNumber, StepId, Timestamp};

use crate::fact::InstanceRef;
use crate::instance::PositionRef;
use crate::measure::{EVENT_MEMORY_SIZE_BYTES, Measure, RECORD_SIZE_BYTES};
use crate::skip_reason::UnmetCondition;
use crate::state::CustomerState;
use crate::traces::Traces;

/// What a turn left over.
#[derive(Debug, Clone, PartialEq)]
pub struct PausedTurn {
    /// The stamp at which it goes on.
    pub stamp: Timestamp,
    /// How many times it paused at this stamp, 1 for the first.
    pub round: u32,
    /// Events raised but not yet processed, in order.
    pub events: Vec<RaisedEvent>,
    /// Where instances could still move, with the depth of the event that moved them, in order.
    pub positions: Vec<(u8, PositionRef)>,
    /// What running instances have done in it so far: loops are found out by it.
    pub usage: BTreeMap<InstanceNumber, Usage>,
    /// How many raised events led to the deepest of it.
    pub depth: u8,
}

/// An event that was raised in the turn, on its way into it.
#[derive(Debug, Clone, PartialEq)]
pub struct RaisedEvent {
    /// How many raised events led to it, itself included: 1 for one raised by what came from
    /// outside.
    pub depth: u8,
    /// The event.
    pub event: Arc<CustomerEvent>,
    /// The instance that raised it; `None` for what a segment tells.
    pub raised_by: Option<InstanceRef>,
}

/// What an instance has done since it last waited, over all pauses of its turn.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Usage {
    /// Steps it took.
    pub n_steps: u32,
    /// Bytes of the facts that its steps made.
    pub size_bytes: u64,
    /// Messages it was granted, by step.
    pub messages: BTreeMap<StepId, u32>,
}

impl PausedTurn {
    /// What it takes in memory beside what it takes when encoded.
    pub(crate) fn memory_extra_size_bytes(&self) -> usize {
        self.events.len() * EVENT_MEMORY_SIZE_BYTES + self.usage.len() * 2 * size_of::<Usage>()
    }
}

impl Measure for PausedTurn {
    fn size_bytes(&self) -> usize {
        self.events.size_bytes() + self.usage.size_bytes()
    }
}

impl Measure for RaisedEvent {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES + self.event.size_bytes()
    }
}

impl Measure for Usage {
    fn size_bytes(&self) -> usize {
        let messages = self.messages.keys().map(|step| step.as_str().len() + 4);
        16 + messages.sum::<usize>()
    }
}

impl Measure for BTreeMap<InstanceNumber, Usage> {
    fn size_bytes(&self) -> usize {
        self.values().map(Measure::size_bytes).sum()
    }
}

/// A turn did not end at once, or was to do what it did not do.
#[derive(Debug, Clone, PartialEq)]
pub enum TurnFact {
    /// It reached its budget; what is left is done at the same stamp before any other command.
    Paused {
        /// How many times it paused at this stamp, 1 for the first.
        round: u32,
        /// Events raised but not yet processed, in order.
        events: Vec<RaisedEvent>,
        /// Where instances could still move, with the depth of the event that moved them, in order.
        positions: Vec<(u8, PositionRef)>,
        /// What running instances have done in the turn so far.
        usage: BTreeMap<InstanceNumber, Usage>,
        /// How many raised events led to the deepest of it.
        depth: u8,
    },
    /// A paused turn goes on.
    Resumed,
    /// Conditions were looked at and let nothing happen: entries that let nobody in, and whatever
    /// could not be evaluated. Changes nothing.
    ConditionsUnmet {
        /// In order, each once.
        conditions: Vec<UnmetCondition>,
    },
}

impl TurnFact {
    pub(crate) fn traces(&self) -> Traces<'_> {
        match self {
            Self::Paused { events, usage, .. } => {
                Traces::new().carrying(events).and_carrying(usage)
            }
            Self::Resumed => Traces::new(),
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
            Self::ConditionsUnmet { .. } => return,
        };
    }
}
