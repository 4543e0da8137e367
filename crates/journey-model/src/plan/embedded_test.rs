//! The embedded tests of a journey.

use std::collections::BTreeMap;

use journey_types::{EventName, StepId, TimeSpan, Timestamp, Value};

/// One of a journey's `tests`: the inputs for one customer, and the expected result.
#[derive(Debug, Clone)]
pub struct EmbeddedTest {
    /// The test's name.
    pub name: String,
    /// The customer's traits at the start.
    pub traits: BTreeMap<String, Value>,
    /// Whether the customer is in the holdout; false by default.
    pub held_out: bool,
    /// The customer's arm in each experiment; the first arm by default.
    pub arms: BTreeMap<StepId, String>,
    /// When virtual time begins.
    pub start: Timestamp,
    /// The inputs, in time order.
    pub given: Vec<Given>,
    /// When virtual time stops, from the start; timers due at that very instant fire.
    pub until: TimeSpan,
    /// The expected result.
    pub expect: Expectation,
}

/// A timed input of a test.
#[derive(Debug, Clone)]
pub struct Given {
    /// The offset from the start.
    pub at: TimeSpan,
    /// The input.
    pub kind: GivenKind,
}

/// The kind of a test input.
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
    /// The result of a call or task. Messages are delivered automatically.
    Outcome {
        /// The step that waits for it.
        step: StepId,
        /// The response, or the reason for a permanent failure.
        result: Result<Value, String>,
    },
}

/// The expected state at the end of a test. `None` and omitted values are not checked.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Expectation {
    /// The newest instance's state: `active`, `parked`, `completed`, `exited` or `held_out`; `none`
    /// if the customer never entered.
    pub state: Option<&'static str>,
    /// The newest instance's outcome: `completed`, the goal that ended it, or `exited:<reason>`.
    pub outcome: Option<String>,
    /// The newest instance's current step.
    pub step: Option<StepId>,
    /// How many instances entered.
    pub entered: Option<i64>,
    /// Goals reached, in order.
    pub goals: Option<Vec<String>>,
    /// Contents granted, in order.
    pub sent: Option<Vec<String>>,
    /// The expected fields, `channel` and `locale` of each sent message, where specified.
    pub said: Vec<BTreeMap<String, String>>,
    /// The HTTP requests of calls and messages, in order.
    pub requests: Option<Vec<ExpectedRequest>>,
    /// Events raised by `emit`, in order.
    pub emitted: Option<Vec<String>>,
    /// The expected traits of the customer; null means absent.
    pub traits: BTreeMap<String, Value>,
    /// The expected variables of the newest instance; null means absent.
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
