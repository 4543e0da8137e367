//! The metrics of the API. Their names are a public contract, because dashboards depend on them.

use journey_customer::insight::UnscoredReason;
use journey_partition::PartitionCounters;
use journey_types::HistogramCounts;

/// The Prometheus type of a metric.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MetricKind {
    /// A value that only increases.
    Counter,
    /// A value that can increase and decrease.
    Gauge,
    /// A distribution of observations in buckets.
    Histogram,
}

/// A metric that is exported.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MetricName {
    /// The name, with its unit; counters end in `_total`.
    pub name: &'static str,
    /// The Prometheus type.
    pub kind: MetricKind,
    /// The help text, on one line.
    pub help: &'static str,
}

impl MetricName {
    /// A counter.
    #[must_use]
    pub const fn counter(name: &'static str, help: &'static str) -> Self {
        let kind = MetricKind::Counter;
        Self { name, kind, help }
    }

    /// A gauge.
    #[must_use]
    pub const fn gauge(name: &'static str, help: &'static str) -> Self {
        let kind = MetricKind::Gauge;
        Self { name, kind, help }
    }

    /// A histogram.
    #[must_use]
    pub const fn histogram(name: &'static str, help: &'static str) -> Self {
        let kind = MetricKind::Histogram;
        Self { name, kind, help }
    }
}

/// Receives metrics one at a time, to write them in a text format.
pub trait MetricSink {
    /// Records one value of a counter or gauge. Labels are (name, value) pairs. All values of one
    /// metric must be recorded consecutively.
    fn value(&mut self, metric: &MetricName, labels: &[(&'static str, &str)], value: f64);
    /// Records a histogram. Its values are divided by `unit` on export, for example by 1,000,000 to
    /// export microseconds as seconds.
    fn histogram(
        &mut self,
        metric: &MetricName,
        labels: &[(&'static str, &str)],
        counts: &HistogramCounts,
        unit: f64,
    );
}

/// Microseconds per second: the `unit` of histograms that record durations in microseconds.
pub const MICROSECONDS: f64 = 1_000_000.0;

/// Labels `op` (the RPC, or `IngestStreamBatch` for each batch of a stream) and `code` (the gRPC
/// status code).
pub const REQUESTS: MetricName = MetricName::counter(
    "journey_requests_total",
    "Completed requests, by operation and gRPC status code. A stream counts when it opens and once per batch.",
);
/// Label `op`.
pub const REQUEST_DURATION: MetricName = MetricName::histogram(
    "journey_request_duration_seconds",
    "Time from a request to its response. For a stream, measured for the first response and for each batch.",
);
/// Labels `result` (`accepted`, `duplicate` or `rejected`) and `reason` (the code of a rejection).
pub const TRACKING_EVENTS: MetricName = MetricName::counter(
    "journey_tracking_events_total",
    "Events that the tracking API accepted, detected as duplicates or rejected permanently, by result and reason.",
);
/// Label `cause` (`sender_blocked`, `sender_account` or `account_trouble`).
pub const SENDER_REJECTIONS: MetricName = MetricName::counter(
    "journey_sender_rejections_total",
    "Receipts and bounces that blame the sender or its account for a message that the provider had accepted, by cause.",
);
/// Label `sender` (`server_key`, `browser_key`, `webhook`, `link` or `unauthenticated`).
pub const HTTP_REJECTED_EVENTS: MetricName = MetricName::counter(
    "journey_http_rejected_events_total",
    "Events that the HTTP routes rejected permanently, by kind of sender. Events of erased customers are not counted.",
);
/// No labels.
pub const REJECTED_EVENTS_STORED: MetricName = MetricName::gauge(
    "journey_rejected_events_stored",
    "Rejected events that the node stores for inspection and replay.",
);
/// No labels.
pub const REJECTED_EVENTS_SIZE: MetricName = MetricName::gauge(
    "journey_rejected_events_stored_bytes",
    "Estimated memory of the stored rejected events. Their files are smaller.",
);
/// No labels.
pub const REJECTED_EVENTS_EVICTED: MetricName = MetricName::counter(
    "journey_rejected_events_evicted_total",
    "Rejected events that were deleted early because their sender reached its size limit.",
);
/// Label `cause`.
pub const SHED: MetricName = MetricName::counter(
    "journey_shed_total",
    "Events and publishes rejected because of overload or low disk space, by cause.",
);

/// A partition counter: its metric, its labels and the function that reads it.
pub(crate) type PartitionMetric = (
    MetricName,
    &'static [(&'static str, &'static str)],
    fn(&PartitionCounters) -> u64,
);

/// Label `reason`: the exceeded limit, either the `number` of customers or their `memory`.
const PASSIVATIONS: MetricName = MetricName::counter(
    "journey_passivations_total",
    "Customers evicted from memory, by the limit that was exceeded.",
);

/// Label `reason`: the code of an [`UnscoredReason`].
const TEXTS_UNSCORED: MetricName = MetricName::counter(
    "journey_texts_unscored_total",
    "Customers' texts that will never get a sentiment score, by reason.",
);

/// The counters that are summed over all partitions.
pub const PARTITION_METRICS: [PartitionMetric; 31] = [
    (
        MetricName::counter(
            "journey_events_accepted_total",
            "Events accepted and applied.",
        ),
        &[],
        |c| c.n_accepted,
    ),
    (
        MetricName::counter(
            "journey_customers_expired_total",
            "Inactive customers that a retention rule has deleted.",
        ),
        &[],
        |c| c.n_expired,
    ),
    (
        MetricName::counter(
            "journey_dedupe_hits_total",
            "Events that were detected as duplicates.",
        ),
        &[],
        |c| c.n_duplicates,
    ),
    (
        MetricName::counter(
            "journey_rejections_total",
            "Commands rejected by the domain logic.",
        ),
        &[],
        |c| c.n_rejected,
    ),
    (
        MetricName::counter(
            "journey_hot_customer_rejections_total",
            "Commands rejected because the customer's mailbox was full.",
        ),
        &[],
        |c| c.n_hot_customer,
    ),
    (
        MetricName::counter(
            "journey_quarantined_total",
            "Commands quarantined because processing them caused a panic.",
        ),
        &[],
        |c| c.n_quarantined,
    ),
    (
        MetricName::counter(
            "journey_turns_total",
            "Turns processed, including those that produced no facts.",
        ),
        &[],
        |c| c.n_turns,
    ),
    (
        MetricName::counter(
            "journey_timer_fires_total",
            "Applied turns in which timers fired.",
        ),
        &[],
        |c| c.n_fires,
    ),
    (
        MetricName::counter(
            "journey_timer_idle_fires_total",
            "Turns in which a due timer was found to be stale.",
        ),
        &[],
        |c| c.n_idle_fires,
    ),
    (
        MetricName::counter(
            "journey_effects_handed_over_total",
            "Effects dispatched to workers under an applied claim.",
        ),
        &[],
        |c| c.n_dispatched,
    ),
    (
        MetricName::counter(
            "journey_claims_unused_total",
            "Claims that were applied too late for a dispatch, or after the worker had disconnected.",
        ),
        &[],
        |c| c.n_claims_unused,
    ),
    (
        MetricName::counter(
            "journey_claims_refused_total",
            "Claims rejected by the domain logic.",
        ),
        &[],
        |c| c.n_claims_refused,
    ),
    (
        MetricName::counter(
            "journey_workers_refused_total",
            "Worker streams rejected because the stream limit was reached.",
        ),
        &[],
        |c| c.n_workers_refused,
    ),
    (
        MetricName::counter(
            "journey_activations_total",
            "Customers loaded from the replica.",
        ),
        &[],
        |c| c.n_activations,
    ),
    (
        MetricName::counter(
            "journey_transitions_total",
            "Applied transitions in which an instance left a step.",
        ),
        &[],
        |c| c.of_facts.n_transitions,
    ),
    (
        MetricName::counter(
            "journey_parked_total",
            "Times that an instance was parked, counted when applied.",
        ),
        &[],
        |c| c.of_facts.n_parkings,
    ),
    (
        MetricName::counter(
            "journey_effects_returned_total",
            "Effects returned unstarted by a worker, or by a node that could not send them to one. Counted when applied.",
        ),
        &[],
        |c| c.of_facts.n_returns,
    ),
    (
        MetricName::counter(
            "journey_texts_scored_total",
            "Texts that a worker or a connector has scored.",
        ),
        &[],
        |c| c.of_facts.n_texts_scored,
    ),
    (TEXTS_UNSCORED, &[("reason", "no_scorer")], |c| {
        c.of_facts.n_texts_unscored[UnscoredReason::NoScorer as usize]
    }),
    (TEXTS_UNSCORED, &[("reason", "imported")], |c| {
        c.of_facts.n_texts_unscored[UnscoredReason::Imported as usize]
    }),
    (TEXTS_UNSCORED, &[("reason", "backlog_full")], |c| {
        c.of_facts.n_texts_unscored[UnscoredReason::BacklogFull as usize]
    }),
    (TEXTS_UNSCORED, &[("reason", "declined")], |c| {
        c.of_facts.n_texts_unscored[UnscoredReason::Declined as usize]
    }),
    (TEXTS_UNSCORED, &[("reason", "invalid_result")], |c| {
        c.of_facts.n_texts_unscored[UnscoredReason::InvalidResult as usize]
    }),
    (TEXTS_UNSCORED, &[("reason", "failed")], |c| {
        c.of_facts.n_texts_unscored[UnscoredReason::Failed as usize]
    }),
    (TEXTS_UNSCORED, &[("reason", "expired")], |c| {
        c.of_facts.n_texts_unscored[UnscoredReason::Expired as usize]
    }),
    (PASSIVATIONS, &[("reason", "number")], |c| {
        c.n_passivations_for_number
    }),
    (PASSIVATIONS, &[("reason", "memory")], |c| {
        c.n_passivations_for_memory
    }),
    (
        MetricName::counter("journey_sessions_total", "Leader sessions opened."),
        &[],
        |c| c.n_sessions,
    ),
    (
        MetricName::counter("raft_proposals_total", "Log entries proposed."),
        &[],
        |c| c.n_proposals,
    ),
    (
        MetricName::counter("raft_proposed_bytes_total", "Bytes proposed."),
        &[],
        |c| c.n_proposed_bytes,
    ),
    (
        MetricName::counter(
            "raft_proposals_lost_total",
            "Log entries proposed by this node that were rejected, lost or voided.",
        ),
        &[],
        |c| c.n_lost + c.n_superseded,
    ),
];
