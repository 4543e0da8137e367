//! The events of a turn: the incoming event, then the events raised during the turn.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use journey_types::{
    CustomerEvent, CustomerId, EventId, EventName, Fingerprint, InstanceNumber, JourneyId,
    SourceName, Value,
};

use super::Turn;
use crate::kernel::instance_ref::{InstanceRef, PositionRef};
use crate::kernel::limits::{RAISED_EVENTS_MAX, RAISED_EVENTS_SIZE_BYTES_MAX};
use crate::kernel::measure::Measure as _;
use crate::kernel::packed_map::PackedMap;
use crate::kernel::paused_turn::{RAISED_SOURCE, RaisedEvent};
use crate::kernel::relay::message::RelayBody;
use crate::messaging::Intent;
use crate::profile::IngestMode;

/// An event to apply.
#[derive(Debug, Clone)]
pub(crate) struct Incoming {
    /// The event.
    pub(crate) event: Arc<CustomerEvent>,
    /// Its deduplication fingerprint; `None` for a raised event.
    pub(crate) fingerprint: Option<Fingerprint>,
    /// Live or history.
    pub(crate) mode: IngestMode,
    /// The instance that raised it, if any.
    pub(crate) raised_by: Option<InstanceRef>,
    /// How many raised events led to it, itself included.
    pub(crate) depth: u8,
}

impl From<RaisedEvent> for Incoming {
    fn from(raised: RaisedEvent) -> Self {
        Self {
            event: raised.event,
            fingerprint: None,
            mode: IngestMode::Live,
            raised_by: raised.raised_by,
            depth: raised.depth,
        }
    }
}

/// An event of the customer that is to be raised now.
pub(crate) struct NewEvent<'r> {
    /// How many raised events led to it, itself included.
    pub(crate) depth: u8,
    /// The instance that raises it, if one does.
    pub(crate) raised_by: Option<InstanceRef>,
    /// Its name.
    pub(crate) name: EventName,
    /// Distinguishes events raised by the same fact; empty if there is only one.
    pub(crate) about: &'r str,
    /// Its properties.
    pub(crate) properties: BTreeMap<String, Value>,
}

/// An upper bound on the size of an event whose only property is an id.
const SMALL_EVENT_SIZE_BYTES_MAX: usize = 1024;

/// The source of an event that a journey of another customer has emitted.
pub const EMITTED_SOURCE: &str = "journeyd.emit";

/// The prefix of a signal's channel. The journey id follows.
const SIGNAL_CHANNEL: &str = "journey:";

impl Incoming {
    /// The target journey, if the event is a signal.
    pub(super) fn signalled(&self) -> Option<&str> {
        self.raised_by
            .as_ref()
            .and(self.event.channel.as_ref())?
            .strip_prefix(SIGNAL_CHANNEL)
    }
}

impl Turn<'_> {
    /// Queues an event with the current stamp.
    ///
    /// # Errors
    /// The queue is full, or the event is too large.
    pub(crate) fn raise(&mut self, raising: NewEvent<'_>) -> Result<(), String> {
        if let Some(instance) = &raising.raised_by {
            self.resolve_owner(instance.number);
        }
        let raised = self.event_of(raising)?;
        self.queues.raised.push(raised)
    }

    /// Raises an event that only one journey receives.
    pub(crate) fn signal(
        &mut self,
        journey: &JourneyId,
        raising: NewEvent<'_>,
    ) -> Result<(), String> {
        let mut raised = self.event_of(raising)?;
        Arc::make_mut(&mut raised.event).channel = Some(format!("{SIGNAL_CHANNEL}{journey}"));
        self.queues.raised.push(raised)
    }

    /// Sends an event to a customer, who applies it exactly once.
    pub(crate) fn emit_to(&mut self, to: &CustomerId, raising: NewEvent<'_>) -> Result<(), String> {
        let own = &self.state.key;
        if *to == own.customer {
            return self.raise(raising);
        }
        let RaisedEvent { event, depth, .. } = self.event_of(raising)?;
        let (sender, _) = self.last_received(own.customer.as_str());
        let id = EventId::new(format!(
            "{sender:x}-{}-{}",
            self.state.generation, self.state.last_sequence
        ))
        .expect("three numbers");
        let source = SourceName::new(EMITTED_SOURCE).expect("a short text");
        let event = Arc::new(CustomerEvent {
            customer: own.beside(to),
            source,
            id,
            ..Arc::unwrap_or_clone(event)
        });
        let sent = self.forward(
            to,
            RelayBody::Event {
                event,
                mode: IngestMode::Live,
                depth,
            },
        );
        sent.map_err(|_| "too many events are on their way to other customers".to_owned())
    }

    pub(crate) fn event_of(&self, raising: NewEvent<'_>) -> Result<RaisedEvent, String> {
        let NewEvent {
            depth,
            raised_by,
            name,
            about,
            properties,
        } = raising;
        let state = &self.state;
        let mark = if about.is_empty() { "" } else { "-" };
        // Unique, because every caller records a fact before further events are raised.
        let id = format!(
            "{}-{}-{name}{mark}{about}",
            state.generation, state.last_sequence
        );
        let event = CustomerEvent {
            customer: state.key.clone(),
            source: SourceName::new(RAISED_SOURCE).expect("a short text"),
            id: EventId::new(id).expect("two numbers, a name and an id of at most 192 bytes"),
            name,
            occurred_at: self.stamp,
            channel: None,
            device: None,
            properties,
        };
        event
            .validate(self.stamp)
            .map_err(|refused| refused.to_string())?;
        Ok(RaisedEvent {
            depth,
            event: Arc::new(event),
            raised_by,
        })
    }

    /// The depth of an event raised now.
    pub(crate) const fn depth_of_raised(&self) -> u8 {
        self.queues.depth.saturating_add(1)
    }

    /// An instance that ended or was parked has nothing more to do in this turn.
    pub(crate) fn stop(&mut self, number: InstanceNumber) {
        self.queues.ready.retain(|at, _| at.instance != number);
        self.queues
            .out_of_steps
            .retain(|at, _| at.instance != number);
    }

    /// Whether an instance is about to run a step, or holds an intent.
    pub(crate) fn is_in_progress(&self, number: InstanceNumber) -> bool {
        self.queues.ready.contains_key(&number.into())
            || self.queues.out_of_steps.contains_key(&number.into())
            || self
                .queues
                .intents
                .iter()
                .any(|intent| intent.holds_its_instance() && intent.instance.number == number)
    }

    /// Whether an intent waits for the arbiter.
    pub(in crate::kernel) const fn has_intents(&self) -> bool {
        !self.queues.intents.is_empty()
    }

    /// The length of the chain of raised events that caused the current action.
    pub(crate) const fn depth(&self) -> u8 {
        self.queues.depth
    }

    /// Drops the intent that an instance's step has submitted.
    pub(crate) fn drop_step_intent(&mut self, number: InstanceNumber) {
        self.queues
            .intents
            .retain(|it| !it.holds_its_instance() || it.instance.number != number);
    }
}

/// Raised events, in order, bounded in number and size.
#[derive(Debug, Default)]
pub(crate) struct RaisedQueue {
    events: VecDeque<RaisedEvent>,
    size_bytes: usize,
}

impl RaisedQueue {
    /// Adds an event.
    ///
    /// # Errors
    /// The queue is full. The error is the failure reason for the step.
    pub(super) fn push(&mut self, raised: RaisedEvent) -> Result<(), String> {
        let size_bytes = raised.event.size_bytes();
        if self.events.len() >= RAISED_EVENTS_MAX {
            return Err(format!("{RAISED_EVENTS_MAX} raised events wait already"));
        }
        if self.size_bytes + size_bytes > RAISED_EVENTS_SIZE_BYTES_MAX {
            return Err(format!(
                "raised events that wait would take more than {RAISED_EVENTS_SIZE_BYTES_MAX} bytes"
            ));
        }
        self.size_bytes += size_bytes;
        self.events.push_back(raised);
        Ok(())
    }

    pub(super) fn pop(&mut self) -> Option<RaisedEvent> {
        let raised = self.events.pop_front()?;
        self.size_bytes -= raised.event.size_bytes();
        Some(raised)
    }

    /// The number of small events that still fit.
    pub(crate) fn n_free(&self) -> usize {
        let n_free = RAISED_EVENTS_MAX.saturating_sub(self.events.len());
        let free_size_bytes = RAISED_EVENTS_SIZE_BYTES_MAX.saturating_sub(self.size_bytes);
        n_free.min(free_size_bytes / SMALL_EVENT_SIZE_BYTES_MAX)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.events.is_empty()
    }

    pub(super) fn take(&mut self) -> Vec<RaisedEvent> {
        self.size_bytes = 0;
        std::mem::take(&mut self.events).into()
    }
}

/// The pending work of a turn, and the depth of its cause.
#[derive(Default)]
pub(crate) struct Queues<'a> {
    pub(crate) raised: RaisedQueue,
    /// Instances at the start of a step, with the depth of the event that brought them there.
    pub(crate) ready: PackedMap<PositionRef, u8>,
    /// Instances that exhausted their step budget. They run when the turn is continued.
    pub(crate) out_of_steps: PackedMap<PositionRef, u8>,
    pub(crate) intents: Vec<Intent<'a>>,
    /// The length of the chain of raised events that caused the current action.
    pub(crate) depth: u8,
    /// The maximum depth so far. Transitions caused by conditions inherit it.
    pub(crate) deepest: u8,
    /// How many times this turn has paused before.
    pub(crate) round: u32,
    /// The identifiers of the instances that may cause entries. See [`Turn::resolve_owner`].
    pub(crate) owners: BTreeMap<InstanceNumber, Option<CustomerId>>,
}
