//! Queue sizes and timeouts of the trace export.

use std::time::Duration;

/// Capacity of the export queue: a few seconds of a busy node's spans. Further spans are dropped.
pub(crate) const QUEUED_SPANS_MAX: usize = 8_192;
/// Spans per request, which keeps a request far below a collector's default limit of 4 MiB.
pub(crate) const BATCH_SPANS_MAX: usize = 512;
/// Interval at which an incomplete batch is sent.
pub(crate) const BATCH_INTERVAL: Duration = Duration::from_secs(1);
/// Timeout of one request. No retry of a batch starts later than this after its first attempt.
pub(crate) const EXPORT_TIMEOUT: Duration = Duration::from_secs(5);
/// Longest time that an unresponsive collector can delay the exit of the process.
pub(crate) const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(1);
