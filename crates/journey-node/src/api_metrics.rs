//! API metrics: requests by operation and status code, latency and load shedding.

use std::collections::BTreeMap;
use std::time::Duration;

use journey_types::{DURATION_BOUNDS_US, HistogramCounts};
use parking_lot::Mutex;
use tonic::Code;

use crate::metric_names::{
    MICROSECONDS, MetricSink, REQUEST_DURATION, REQUESTS, SENDER_REJECTIONS, SHED, TRACKING_EVENTS,
};

/// The causes of a bounce that are about the sender or its account.
pub(crate) const SENDER_CAUSES: [&str; 3] = ["account_trouble", "sender_account", "sender_blocked"];

/// The operation of each batch on an ingest stream.
pub const INGEST_STREAM_BATCH: &str = "IngestStreamBatch";
/// The label for unknown operations.
pub const OTHER: &str = "other";

/// The causes of load shedding. All are exported from startup, so that a rate is never missing.
const CAUSES: [&str; 8] = [
    "CUSTOMER_PARKED",
    "DISK_LOW",
    "HOT_CUSTOMER",
    "NODE_BUSY",
    "NO_SESSION",
    "PARTITION_BUSY",
    "WORKSPACE_BUSY",
    "WORKSPACE_RATE",
];

/// Counts of the API. One lock for a few additions per request, not per event.
#[derive(Debug, Default)]
pub struct ApiMetrics {
    counted: Mutex<RequestCounts>,
}

#[derive(Debug, Default)]
struct RequestCounts {
    /// By operation (one of the descriptor's) and code.
    requests: BTreeMap<(&'static str, i32), u64>,
    durations: BTreeMap<&'static str, HistogramCounts>,
    shed: BTreeMap<&'static str, u64>,
    n_tracked_accepted: u64,
    n_tracked_duplicates: u64,
    /// By reason code. The codes are a fixed set.
    tracked_rejected: BTreeMap<String, u64>,
    n_sender_rejections: [u64; SENDER_CAUSES.len()],
}

impl ApiMetrics {
    /// Counts one answered request.
    pub fn answered(&self, op: &'static str, code: Code, took: Duration) {
        let took_us = u64::try_from(took.as_micros()).unwrap_or(u64::MAX);
        let mut counted = self.counted.lock();
        *counted.requests.entry((op, i32::from(code))).or_default() += 1;
        counted
            .durations
            .entry(op)
            .or_insert_with(|| HistogramCounts::new(DURATION_BOUNDS_US))
            .record(took_us);
    }

    /// Counts `n` rejections as load shedding. Codes outside `CAUSES` are ignored.
    pub fn shed(&self, code: &str, n: u64) {
        if let Some(cause) = CAUSES.iter().find(|cause| **cause == code) {
            *self.counted.lock().shed.entry(cause).or_default() += n;
        }
    }

    /// Counts the events of one request to the tracking API, with the reason of each rejected one.
    pub fn tracked(&self, n_accepted: u64, n_duplicates: u64, reasons: &[&str]) {
        let mut counted = self.counted.lock();
        counted.n_tracked_accepted += n_accepted;
        counted.n_tracked_duplicates += n_duplicates;
        for reason in reasons {
            let n_rejected = counted.tracked_rejected.entry((*reason).to_owned());
            *n_rejected.or_default() += 1;
        }
    }

    /// Counts a bounce with the cause at this index of `SENDER_CAUSES`.
    pub(crate) fn sender_rejected(&self, cause_idx: usize) {
        self.counted.lock().n_sender_rejections[cause_idx] += 1;
    }

    /// Exports all metrics to `sink`.
    pub fn export(&self, sink: &mut dyn MetricSink) {
        let counted = self.counted.lock();
        for ((op, code), n) in &counted.requests {
            let code = code_name(Code::from(*code));
            sink.value(&REQUESTS, &[("op", op), ("code", code)], as_f64(*n));
        }
        for (op, counts) in &counted.durations {
            sink.histogram(&REQUEST_DURATION, &[("op", op)], counts, MICROSECONDS);
        }
        for cause in CAUSES {
            let n = counted.shed.get(cause).copied().unwrap_or(0);
            sink.value(&SHED, &[("cause", cause)], as_f64(n));
        }
        for (cause, n) in SENDER_CAUSES.into_iter().zip(counted.n_sender_rejections) {
            sink.value(&SENDER_REJECTIONS, &[("cause", cause)], as_f64(n));
        }
        let mut tracked = |result, reason: &str, n| {
            let labels = [("result", result), ("reason", reason)];
            sink.value(&TRACKING_EVENTS, &labels, as_f64(n));
        };
        tracked("accepted", "", counted.n_tracked_accepted);
        tracked("duplicate", "", counted.n_tracked_duplicates);
        for (reason, n) in &counted.tracked_rejected {
            tracked("rejected", reason, *n);
        }
    }
}

/// The name of a gRPC code as the specification writes it.
#[must_use]
pub const fn code_name(code: Code) -> &'static str {
    match code {
        Code::Ok => "OK",
        Code::Cancelled => "CANCELLED",
        Code::Unknown => "UNKNOWN",
        Code::InvalidArgument => "INVALID_ARGUMENT",
        Code::DeadlineExceeded => "DEADLINE_EXCEEDED",
        Code::NotFound => "NOT_FOUND",
        Code::AlreadyExists => "ALREADY_EXISTS",
        Code::PermissionDenied => "PERMISSION_DENIED",
        Code::ResourceExhausted => "RESOURCE_EXHAUSTED",
        Code::FailedPrecondition => "FAILED_PRECONDITION",
        Code::Aborted => "ABORTED",
        Code::OutOfRange => "OUT_OF_RANGE",
        Code::Unimplemented => "UNIMPLEMENTED",
        Code::Internal => "INTERNAL",
        Code::Unavailable => "UNAVAILABLE",
        Code::DataLoss => "DATA_LOSS",
        Code::Unauthenticated => "UNAUTHENTICATED",
    }
}

#[expect(
    clippy::cast_precision_loss,
    reason = "counts beyond 2^53 are far away, and an exported number is a float"
)]
const fn as_f64(n: u64) -> f64 {
    n as f64
}
