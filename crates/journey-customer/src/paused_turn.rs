//! What a turn leaves over when its budget is spent: it goes on at the same stamp, before any other
//! command.

pub(crate) mod fact;

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{CustomerEvent, InstanceNumber, Timestamp};

use crate::instance::{PositionRef, Usage};
use crate::instance_ref::InstanceRef;
use crate::measure::{EVENT_MEMORY_SIZE_BYTES, Measure, RECORD_SIZE_BYTES};

/// The source of events that are raised in a turn.
pub(crate) const RAISED_SOURCE: &str = "journey";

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
