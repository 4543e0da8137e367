//! A scenario defines the traffic, the phases and the consistency checks of a run. It is read from
//! a TOML file. The built-in scenarios are in `loadtest/scenarios/`.

mod embedded;
mod fields;
mod parse;

use std::time::Duration;

use journey_types::Value;

use crate::sums::Sum;

pub(crate) use embedded::{load, names, text_of, unknown};
use parse::parse;

/// A parsed scenario file.
#[derive(Debug, Clone)]
pub(crate) struct Scenario {
    pub(crate) name: String,
    /// A one-sentence description.
    pub(crate) about: String,
    /// YAML to publish before the first phase. May be empty.
    pub(crate) journeys: String,
    pub(crate) node: NodeSettings,
    pub(crate) customers: Customers,
    pub(crate) traffic: Traffic,
    /// The built-in worker. Without it, effects stay queued.
    pub(crate) worker: Option<WorkerSettings>,
    pub(crate) phases: Vec<Phase>,
    pub(crate) sums: Vec<Sum>,
    /// How long the totals may stay unchanged after the last phase before unmet checks fail.
    pub(crate) settle: Duration,
    /// The peer's workload for `--beside`.
    pub(crate) peer_work: Option<PeerWork>,
}

/// The equivalent workload for a database.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PeerWork {
    /// Each event is deduplicated and advances its customer's instance. Batches have the same size
    /// as in the scenario's traffic.
    Events,
    /// Every customer has a due timer that ends the instance.
    Timers,
}

/// How the nodes under test are started.
#[derive(Debug, Clone)]
pub(crate) struct NodeSettings {
    /// Number of nodes in the cluster.
    pub(crate) count: u32,
    /// The contents of each node's configuration file.
    pub(crate) config: toml::Table,
}

#[derive(Debug, Clone)]
pub(crate) struct Customers {
    pub(crate) count: u32,
    /// The event that each customer sends in a `start` phase.
    pub(crate) start: Option<EventKind>,
    /// Number of customers, counted from the first, that are verified individually at the end.
    pub(crate) sample: u32,
    /// Expected number of running instances for each sampled customer.
    pub(crate) instances: Option<u32>,
    /// The event whose count in a sampled customer's history must equal the acknowledged count.
    pub(crate) history: Option<String>,
    /// Time from the start of the run until a storm's timers are due. `due_after_per_thousand` is
    /// added for every thousand customers.
    pub(crate) due_after: Duration,
    pub(crate) due_after_per_thousand: Duration,
}

/// The API through which events are sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Transport {
    /// Batches over one `IngestStream` per connection.
    Stream,
    /// `Ingest` calls.
    Calls,
    /// Batches of the tracking API on the public listener, with a server key.
    Http,
}

impl Transport {
    pub(crate) const fn word(self) -> &'static str {
        match self {
            Self::Stream => "stream",
            Self::Calls => "calls",
            Self::Http => "http",
        }
    }
}

#[derive(Debug, Clone)]
pub(crate) struct Traffic {
    pub(crate) form: Transport,
    pub(crate) connections: u32,
    pub(crate) batch: u32,
    /// Batches or calls in flight per connection, in a closed loop.
    pub(crate) in_flight: u32,
    pub(crate) events: Vec<EventKind>,
    /// Share of events that are sent a second time.
    pub(crate) duplicates: f64,
    /// Share of events that are invalid and must be rejected.
    pub(crate) bad: f64,
    /// Share of events that go to a single hot customer.
    pub(crate) hot: f64,
    /// Whether load shedding is expected. If so, rejected events are retried only if their outcome
    /// is unknown.
    pub(crate) refusals_allowed: bool,
}

#[derive(Debug, Clone)]
pub(crate) struct EventKind {
    pub(crate) name: String,
    pub(crate) weight: u32,
    pub(crate) properties: Vec<(String, Property)>,
}

/// The value of an event property: a constant or a placeholder.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Property {
    Fixed(Value),
    /// `{sent}`: the scheduled send time, in microseconds since the start of the run.
    Sent,
    /// `{number}`: the event's number on its connection.
    Number,
    /// `{due}`: the due time of the storm's timers.
    Due,
}

#[derive(Debug, Clone)]
pub(crate) struct WorkerSettings {
    /// Worker streams.
    pub(crate) streams: u32,
    pub(crate) credit: u32,
}

#[derive(Debug, Clone)]
pub(crate) struct Phase {
    pub(crate) name: String,
    pub(crate) kind: PhaseKind,
    /// Whether the phase counts as a measurement. False for a warm-up.
    pub(crate) is_measured: bool,
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum PhaseKind {
    /// Sends start events until this share of all customers have started.
    Start { share: f64 },
    /// Closed loop: each response triggers the next batch.
    Closed { extent: Extent },
    /// Open loop: batches are sent on a schedule, independent of responses.
    Open { seconds: u32, rate: Rate },
    /// Restarts the node and measures the time to its first acknowledgement.
    Restart { how: Ending },
    /// Waits until every customer's timer has fired.
    Storm,
}

/// How long a closed loop runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Extent {
    Seconds(u32),
    Events(u64),
}

/// Events per second of an open loop.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Rate {
    PerSecond(f64),
    /// A multiple of the throughput of the first measured closed phase.
    OfMaximum(f64),
}

/// How the node is terminated.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ending {
    /// A graceful shutdown (SIGTERM).
    Stop,
    /// A crash (SIGKILL).
    Kill,
}

impl PhaseKind {
    pub(crate) const fn word(&self) -> &'static str {
        match self {
            Self::Start { .. } => "start",
            Self::Closed { .. } => "closed",
            Self::Open { .. } => "open",
            Self::Restart { .. } => "restart",
            Self::Storm => "storm",
        }
    }
}

impl Scenario {
    /// Kinds of events by index: those of the traffic, then the start event.
    pub(crate) fn kinds(&self) -> Vec<EventKind> {
        let mut kinds = self.traffic.events.clone();
        kinds.extend(self.customers.start.clone());
        kinds
    }

    /// Whether the run restarts the node, which resets its metrics.
    pub(crate) fn restarts(&self) -> bool {
        self.phases
            .iter()
            .any(|phase| matches!(phase.kind, PhaseKind::Restart { .. }))
    }
}

#[cfg(test)]
mod tests;
