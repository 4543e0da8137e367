//! What the simulated customers and workers do.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_customer::{Command, Enrollment, IngestMode, Outcome};
use journey_partition::Dispatch;
use journey_types::{
    CustomerEvent, CustomerId, CustomerKey, EnrollmentId, EventId, EventName, JourneyId,
    SourceName, TimeSpan, Timestamp, Value, WorkspaceId,
};
use rand::Rng as _;
use rand::rngs::SmallRng;

use crate::deciding::{PAUSE, POISON};

/// The source of events that are numbered and keep their order.
pub(crate) const ORDERED_SOURCE: &str = "ordered";

/// Where customers say that they live, and by how many minutes it is later there than in UTC: near
/// the beginning and the end of the quiet hours when a run begins. The rest live by UTC.
pub(crate) const ZONES: [(&str, i64); 3] = [
    ("Pacific/Noumea", 11 * 60),
    ("-02:00", -2 * 60),
    ("Asia/Tokyo", 9 * 60),
];

const NAMES: [&str; 7] = [
    "cart_added",
    "purchase",
    "page_viewed",
    "cart_emptied",
    "gave_up",
    POISON,
    PAUSE,
];

/// Makes events and outcomes.
#[derive(Debug)]
pub(crate) struct Traffic {
    n_customers: u32,
    n_events: u64,
    /// Events and enroll calls that were sent, to be sent again.
    sent: Vec<(CustomerKey, Command)>,
}

impl Traffic {
    pub(crate) const fn new(n_customers: u32) -> Self {
        Self {
            n_customers,
            n_events: 0,
            sent: Vec::new(),
        }
    }

    /// An event or an enroll call: mostly a new one, at times one that was sent before.
    pub(crate) fn take_in(&mut self, rng: &mut SmallRng, now: Timestamp) -> (CustomerKey, Command) {
        if !self.sent.is_empty() && rng.random_bool(0.2) {
            return self.sent[rng.random_range(0..self.sent.len())].clone();
        }
        let command = if rng.random_bool(0.15) {
            self.new_enrollment(rng)
        } else {
            let mode = if rng.random_bool(0.05) {
                IngestMode::History
            } else {
                IngestMode::Live
            };
            let event = self.new_event(rng, now);
            (event.customer.clone(), Command::ingest(event, mode))
        };
        self.sent.push(command.clone());
        command
    }

    /// Three poison events for one customer: the number of panics that parks a customer.
    pub(crate) fn poison_burst(
        &mut self,
        rng: &mut SmallRng,
        now: Timestamp,
    ) -> Vec<(CustomerKey, Command)> {
        let customer = customer_key(rng.random_range(0..self.n_customers));
        let command = |_| {
            let event = CustomerEvent {
                customer: customer.clone(),
                name: EventName::new(POISON).expect("short and plain"),
                ..self.new_event(rng, now)
            };
            (customer.clone(), Command::ingest(event, IngestMode::Live))
        };
        (0..3).map(command).collect()
    }

    fn new_enrollment(&mut self, rng: &mut SmallRng) -> (CustomerKey, Command) {
        self.n_events += 1;
        let customer = customer_key(rng.random_range(0..self.n_customers));
        let journey = if rng.random_bool(0.5) {
            "works"
        } else {
            "carts"
        };
        let kind = if rng.random_bool(0.1) { POISON } else { "c" };
        let id = format!("{kind}{}", self.n_events);
        let enrollment = Enrollment {
            journey: JourneyId::new(journey).expect("short and plain"),
            id: EnrollmentId::new(id).expect("short and plain"),
            input: BTreeMap::from([("cart".to_owned(), Value::Int(rng.random_range(0..4)))]),
        };
        (customer, Command::Enroll(Arc::new(enrollment)))
    }

    /// An event of the producer that keeps its events in order; nobody else sends it.
    pub(crate) fn ordered(
        &mut self,
        serial: u64,
        rng: &mut SmallRng,
        now: Timestamp,
    ) -> (CustomerKey, Command) {
        let mut event = self.new_event(rng, now);
        event.source = SourceName::new(ORDERED_SOURCE).expect("short and plain");
        event.id = EventId::new(serial.to_string()).expect("short and plain");
        let mode = IngestMode::Live;
        (event.customer.clone(), Command::ingest(event, mode))
    }

    fn new_event(&mut self, rng: &mut SmallRng, now: Timestamp) -> CustomerEvent {
        self.n_events += 1;
        let customer = customer_key(rng.random_range(0..self.n_customers));
        let late = TimeSpan::from_secs(rng.random_range(0..3_600));
        let occurred_at = if rng.random_bool(0.2) {
            now.minus(late)
        } else {
            now
        };
        let (name, properties) = if rng.random_bool(0.2) {
            wish(rng)
        } else {
            let properties = [
                ("cart", Value::Int(rng.random_range(0..3))),
                ("n", Value::Int(rng.random_range(0..10))),
            ];
            (NAMES[rng.random_range(0..NAMES.len())], properties.into())
        };
        let properties = properties.into_iter();
        CustomerEvent {
            customer,
            source: SourceName::new("sim").expect("short and plain"),
            id: EventId::new(format!("e{}", self.n_events)).expect("short and plain"),
            name: EventName::new(name).expect("short and plain"),
            occurred_at,
            channel: None,
            device: None,
            properties: properties
                .map(|(name, value)| (name.to_owned(), value))
                .collect(),
        }
    }

    /// What a worker says of an effect it was handed.
    pub(crate) fn outcome(
        rng: &mut SmallRng,
        dispatch: &Dispatch,
        now: Timestamp,
    ) -> (CustomerKey, Command) {
        let reason = "sim".to_owned();
        let done = done(dispatch);
        let outcome = match rng.random_range(0..10_u32) {
            0 => Outcome::FailedForGood { reason },
            1 | 2 => Outcome::FailedForNow {
                reason,
                retry_at: now,
            },
            3 if done == Outcome::Sent => Outcome::Delivered,
            _ => done,
        };
        (dispatch.customer.clone(), settle(dispatch, outcome))
    }

    /// The outcome that ends every effect, for the time after the faults.
    pub(crate) fn sent(dispatch: &Dispatch) -> (CustomerKey, Command) {
        let outcome = done(dispatch);
        (dispatch.customer.clone(), settle(dispatch, outcome))
    }
}

/// What a customer lets be said to them, on which channel, or where they live.
fn wish(rng: &mut SmallRng) -> (&'static str, BTreeMap<&'static str, Value>) {
    let purpose = ["tips", "offers"][rng.random_range(0..2)];
    let purpose = ("purpose", Value::text(purpose));
    let channel = match rng.random_range(0..6_u32) {
        0 => Value::text("push"),
        1 => Value::text("email"),
        _ => Value::Null,
    };
    let channel = ("channel", channel);
    match rng.random_range(0..10_u32) {
        0..5 => {
            let granted = ("granted", Value::Bool(rng.random_bool(0.8)));
            ("consent", [purpose, channel, granted].into())
        }
        5 => ("unsubscribed", [channel].into()),
        6 => ("unsubscribed", [purpose, channel].into()),
        _ => {
            let (zone, _) = ZONES[rng.random_range(0..ZONES.len())];
            ("identify", [("zone", Value::text(zone))].into())
        }
    }
}

/// What ends an effect well: a message is sent, a call or task answered.
fn done(dispatch: &Dispatch) -> Outcome {
    match dispatch.row.work() {
        None => Outcome::Sent,
        Some(_) => Outcome::Completed {
            result: Value::Int(7),
        },
    }
}

/// The customer of a number.
pub(crate) fn customer_key(n: u32) -> CustomerKey {
    CustomerKey {
        workspace: WorkspaceId::default_workspace(),
        customer: CustomerId::new(format!("c{n}")).expect("short and plain"),
    }
}

fn settle(dispatch: &Dispatch, outcome: Outcome) -> Command {
    let row = &dispatch.row;
    Command::Settle {
        generation: row.generation,
        effect: row.effect,
        attempt: row.attempt,
        outcome,
    }
}
