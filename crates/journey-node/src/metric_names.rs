//! The metrics of the API. Their names are a public contract, because dashboards depend on them.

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
/// Label `cause`.
pub const SHED: MetricName = MetricName::counter(
    "journey_shed_total",
    "Events and publishes rejected because of overload or low disk space, by cause.",
);
