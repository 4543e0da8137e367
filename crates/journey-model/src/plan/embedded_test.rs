//! What the author of a journey expects of it.

use std::collections::BTreeMap;

use journey_types::{EventName, StepId, TimeSpan, Timestamp, Value};

/// One of a journey's `tests`: what happens to one customer, and what should come of it.
#[derive(Debug, Clone)]
pub struct EmbeddedTest {
    /// What it shows.
    pub name: String,
    /// The customer's traits at the start.
    pub traits: BTreeMap<String, Value>,
    /// Whether the journey holds the customer out; nobody is unless it says so.
    pub held_out: bool,
    /// Into which arm the customer goes, by experiment; of those not named into the first.
    pub arms: BTreeMap<StepId, String>,
    /// When virtual time begins.
    pub start: Timestamp,
    /// What happens, in order of time.
    pub given: Vec<Given>,
    /// When virtual time stops, from the start; timers due at that very instant fire.
    pub until: TimeSpan,
    /// What should have come of it.
    pub expect: Expectation,
}

/// Something that happens in a test.
#[derive(Debug, Clone)]
pub struct Given {
    /// From the start.
    pub at: TimeSpan,
    /// What.
    pub kind: GivenKind,
}

/// What happens in a test.
#[derive(Debug, Clone)]
pub enum GivenKind {
    /// An event of the customer.
    Event {
        /// Its name.
        name: EventName,
        /// Its properties.
        properties: BTreeMap<String, Value>,
    },
    /// An enroll call for the customer.
    Enroll {
        /// Its input.
        input: BTreeMap<String, Value>,
    },
    /// A call or task is answered; messages are delivered by themselves.
    Outcome {
        /// The step that waits for it.
        step: StepId,
        /// Its answer, or why it failed for good.
        result: Result<Value, String>,
    },
}

/// What a test expects when its time is over; `None` and what is not named may be anything.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Expectation {
    /// Of the newest instance: `active`, `parked`, `completed`, `exited`, `held_out`; `none` where
    /// nobody entered.
    pub state: Option<&'static str>,
    /// Of the newest instance: `completed`, the goal that ended it, or `exited:<reason>`.
    pub outcome: Option<String>,
    /// Where the newest instance is.
    pub step: Option<StepId>,
    /// How many instances entered.
    pub entered: Option<i64>,
    /// Goals reached, in order.
    pub goals: Option<Vec<String>>,
    /// Contents granted, in order.
    pub sent: Option<Vec<String>>,
    /// What each of them says, by field, `channel` and `locale`, of those that are named.
    pub said: Vec<BTreeMap<String, String>>,
    /// The HTTP requests of calls and messages, in order.
    pub requests: Option<Vec<ExpectedRequest>>,
    /// Events raised by `emit`, in order.
    pub emitted: Option<Vec<String>>,
    /// Traits of the customer, of those named; null: it is not there.
    pub traits: BTreeMap<String, Value>,
    /// Variables of the newest instance, of those named; null: it is not there.
    pub vars: BTreeMap<String, Value>,
}

/// An HTTP request that a test expects. Parts that are not given are not compared.
#[derive(Debug, Clone, PartialEq)]
pub struct ExpectedRequest {
    /// The `call` or `message` step that makes it.
    pub step: StepId,
    /// The method.
    pub method: Option<String>,
    /// The encoded path with its query.
    pub path: Option<String>,
    /// Headers by their names in lower case.
    pub headers: BTreeMap<String, String>,
    /// The whole body, compared as JSON.
    pub json: Option<Value>,
    /// The whole body, compared as text.
    pub body: Option<String>,
}
