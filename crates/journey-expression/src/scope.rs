//! The data available to an expression during evaluation: borrowed views that the customer actor
//! provides.

use crate::EvaluationError;
use crate::care_field::CareField;
use crate::learned_field::LearnedField;

use std::collections::BTreeMap;

use journey_types::{
    AggregateId, CustomerEvent, CustomerId, EventName, JourneyId, StepId, TimeSpan, Timestamp,
    Value,
};

/// All variables of an expression. A `None` field is unavailable at the expression's position, and
/// `check` rejects expressions that use it there.
#[derive(Clone, Copy)]
pub struct Scope<'a> {
    /// The current event.
    pub event: Option<&'a CustomerEvent>,
    /// The event by which the instance entered.
    pub entry: Option<&'a CustomerEvent>,
    /// The input of the enroll call that started the instance; empty if there is none. For an
    /// inbound webhook, it contains `headers` and `body`.
    pub input: Option<&'a BTreeMap<String, Value>>,
    /// The instance.
    pub instance: Option<InstanceScope<'a>>,
    /// The instance's variables.
    pub vars: Option<&'a BTreeMap<String, Value>>,
    /// The customer.
    pub customer: CustomerScope<'a>,
    /// The customer's event history.
    pub history: &'a dyn HistoryReader,
    /// The customer's journeys.
    pub journeys: &'a dyn JourneysReader,
    /// Lazily computed values.
    pub derived: &'a dyn DerivedReader,
    /// The stamp of the turn.
    pub now: Timestamp,
}

impl std::fmt::Debug for Scope<'_> {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "Scope(now {})", self.now)
    }
}

/// `instance.*`.
#[derive(Debug, Clone, Copy)]
pub struct InstanceScope<'a> {
    /// Its key; absent in a journey without `key`.
    pub key: Option<&'a str>,
    /// The current step.
    pub step: &'a StepId,
    /// When it entered.
    pub entered_at: Timestamp,
    /// The total by which operators have rescheduled it.
    pub shift: TimeSpan,
}

/// `customer.*`.
#[derive(Debug, Clone, Copy)]
pub struct CustomerScope<'a> {
    /// The id.
    pub id: &'a CustomerId,
    /// The traits.
    pub traits: &'a BTreeMap<String, Value>,
    /// The lifecycle stage, if any was set.
    pub lifecycle: Option<&'a str>,
    /// The active zone: `traits.zone` if valid, else the journey's, else the workspace's, else
    /// `UTC`.
    pub zone: &'a str,
}

/// `history.*`: reads aggregates by the id that the expression was compiled with.
pub trait HistoryReader {
    /// Events in (now − window, now], or all events without a window. Saturates at 1,000 with a
    /// window.
    fn count(&self, aggregate: AggregateId, window: Option<TimeSpan>) -> u64;
    /// The earliest `occurred_at`.
    fn first(&self, aggregate: AggregateId) -> Option<Timestamp>;
    /// The latest `occurred_at`.
    fn last(&self, aggregate: AggregateId) -> Option<Timestamp>;
    /// The exact sum of a property over (now − window, now], or over all events, as units of 10⁻⁹.
    fn sum_nanos(&self, aggregate: AggregateId, window: Option<TimeSpan>) -> i128;
    /// Reads the summary of an event name, which also covers events from before the publish of
    /// `aggregate`, its unfiltered aggregate.
    ///
    /// # Errors
    /// When it is unknown whether the event happened.
    fn summary(
        &self,
        _event: &EventName,
        _aggregate: AggregateId,
        _window: Option<TimeSpan>,
    ) -> Result<EventTotals, EvaluationError> {
        Ok(EventTotals::default())
    }
}

/// The values of an event summary.
#[derive(Debug, Clone, Copy, Default)]
pub struct EventTotals {
    /// A lower bound of the events in the window. It is 0 only if the window has none.
    pub count: u64,
    /// The earliest `occurred_at`.
    pub first: Option<Timestamp>,
    /// The latest `occurred_at`.
    pub last: Option<Timestamp>,
}

/// Values that are expensive to compute and that few expressions use.
pub trait DerivedReader {
    /// `customer.consent`: whether the customer consents to each purpose.
    fn consent(&self) -> &BTreeMap<String, Value>;
    /// `customer.segments`: the ids of the customer's segments, in order.
    fn segments(&self) -> &[Value];
    /// `customer.interests`: the current strength of each interest.
    fn interests(&self) -> &BTreeMap<String, Value>;
    /// `context`: global variables as they are now.
    fn context(&self) -> &BTreeMap<String, Value>;
    /// `messages`: the batched messages, available only in the content of a digest.
    fn messages(&self) -> &[Value] {
        &[]
    }

    /// `public_reason`, which only a message has.
    fn public_reason(&self) -> String {
        String::new()
    }

    /// A prediction or habit of the customer.
    fn learned(&self, _field: LearnedField) -> Option<&Value> {
        None
    }

    /// A care field of the customer, such as the emotion.
    fn care(&self, _field: CareField) -> Option<&Value> {
        None
    }
}

/// Precomputed derived values.
#[derive(Debug, Clone, Default)]
pub struct Derived {
    /// `customer.consent`.
    pub consent: BTreeMap<String, Value>,
    /// `customer.segments`.
    pub segments: Vec<Value>,
    /// `customer.interests`.
    pub interests: BTreeMap<String, Value>,
    /// `context`.
    pub context: BTreeMap<String, Value>,
    /// `public_reason`.
    pub public_reason: String,
}

impl Derived {
    /// The empty values of an unknown customer.
    #[must_use]
    pub fn nothing() -> &'static Self {
        static NOTHING: Derived = Derived {
            consent: BTreeMap::new(),
            segments: Vec::new(),
            interests: BTreeMap::new(),
            context: BTreeMap::new(),
            public_reason: String::new(),
        };
        &NOTHING
    }
}

impl DerivedReader for Derived {
    fn consent(&self) -> &BTreeMap<String, Value> {
        &self.consent
    }

    fn segments(&self) -> &[Value] {
        &self.segments
    }

    fn interests(&self) -> &BTreeMap<String, Value> {
        &self.interests
    }

    fn context(&self) -> &BTreeMap<String, Value> {
        &self.context
    }

    fn public_reason(&self) -> String {
        self.public_reason.clone()
    }
}

/// `journeys.*`.
pub trait JourneysReader {
    /// Running instances of the journey.
    fn active(&self, journey: &JourneyId) -> u64;
    /// State of the newest instance, `""` if there is none.
    fn state(&self, journey: &JourneyId) -> &str;
    /// Outcome of the newest instance, `""` if there is none or it has none yet.
    fn outcome(&self, journey: &JourneyId) -> &str;
}

/// The history and the journeys for expressions and templates that can read neither.
#[derive(Debug, Clone, Copy)]
pub struct NoHistory;

impl HistoryReader for NoHistory {
    fn count(&self, _: AggregateId, _: Option<TimeSpan>) -> u64 {
        0
    }

    fn first(&self, _: AggregateId) -> Option<Timestamp> {
        None
    }

    fn last(&self, _: AggregateId) -> Option<Timestamp> {
        None
    }

    fn sum_nanos(&self, _: AggregateId, _: Option<TimeSpan>) -> i128 {
        0
    }
}

impl JourneysReader for NoHistory {
    fn active(&self, _: &JourneyId) -> u64 {
        0
    }

    fn state(&self, _: &JourneyId) -> &str {
        ""
    }

    fn outcome(&self, _: &JourneyId) -> &str {
        ""
    }
}
