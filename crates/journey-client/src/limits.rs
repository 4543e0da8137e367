//! Limits and timeouts of the client.

use std::time::Duration;

use journey_types::Backoff;

/// An estimate continues past its time budget until it has read this many customers. Otherwise, a
/// busy node would show large sampling errors.
const SMALL_SAMPLE_CUSTOMERS: u64 = 2_000;
/// The multiple of its time budget after which even a small sample ends, because a user is waiting.
const SMALL_SAMPLE_BUDGETS_MAX: u32 = 4;

/// A workspace with at most this many customers is read to its end. Its users know their numbers.
pub const EXACT_CUSTOMERS_MAX: u32 = 10_000;
/// The time after which even such a workspace gets an estimate. The scan also passes the customers
/// of all other workspaces.
pub(crate) const EXACT_TIME_MAX: Duration = Duration::from_secs(30);

/// Whether an estimate stops after reading `n_customers`, which are the share `progress` of all.
pub(crate) fn ends_sample(
    elapsed: Duration,
    budget: Duration,
    n_customers: u64,
    progress: f64,
) -> bool {
    let is_small_list = n_customers as f64 <= f64::from(EXACT_CUSTOMERS_MAX) * progress;
    let n_budgets = if n_customers < SMALL_SAMPLE_CUSTOMERS {
        SMALL_SAMPLE_BUDGETS_MAX
    } else {
        1
    };
    // Without a budget, the caller wants only the first page.
    let continues = is_small_list && !budget.is_zero() && elapsed < EXACT_TIME_MAX;
    !continues && elapsed >= budget.saturating_mul(n_budgets)
}

/// Maximum number of batches queued on one ingest stream: enough to hide commit latency, and few
/// enough to bound memory. When the queue is full, the sender waits.
pub const INGEST_BATCHES_IN_FLIGHT_MAX: usize = 64;
/// Maximum number of events in one batch, equal to the server's limit. The cluster client splits
/// more events into several requests.
pub const EVENTS_PER_BATCH_MAX: usize = 1_000;
/// Timeout of a connection attempt. After it, the address is reported as unreachable.
pub const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum size of a response. It fits a page of 1,000 customers of a few KiB each. A larger
/// response fails the call.
pub const DECODED_SIZE_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Capacity of the queue of outcome messages for a worker stream. A full queue applies backpressure
/// to the worker.
pub const OUTCOMES_QUEUED_MAX: usize = 1_024;
/// Maximum number of effects that were returned as too late and still await the node's result. It
/// equals a stream's maximum credit, which bounds the memory that an unresponsive node can cost.
/// Further late effects are not returned, and their claims expire.
pub const RETURNS_UNANSWERED_MAX: usize = 10_000;
/// Maximum number of nodes that a client tracks: more than a cluster of 256 partitions can use.
/// Further seed addresses are ignored. A full connection cache is cleared and refilled on demand.
pub const CLUSTER_NODES_MAX: usize = 256;
/// Total time for which a batch or call is retried before its error is returned. An election takes
/// about a second, and a restart takes several.
pub const RETRIES_SPAN_MAX: Duration = Duration::from_secs(30);
/// How long an upload is retried while the node has no free memory: enough for a queue of uploads.
pub(crate) const BUSY_RETRIES_SPAN_MAX: Duration = Duration::from_secs(120);
/// The delays between those retries. They grow, because each retry sends the start of the file again.
pub(crate) const BUSY_BACKOFF: Backoff =
    Backoff::new(Duration::from_millis(500), Duration::from_secs(4));
/// Initial retry backoff. It doubles up to [`RETRY_PAUSE_MAX`].
pub const RETRY_PAUSE_FIRST: Duration = Duration::from_millis(10);
/// Maximum retry backoff. It is short compared to an election, so a new leader is found quickly.
pub const RETRY_PAUSE_MAX: Duration = Duration::from_millis(250);
/// The backoff between retries, before the first retry.
pub(crate) const RETRY_BACKOFF: Backoff = Backoff::new(RETRY_PAUSE_FIRST, RETRY_PAUSE_MAX);
/// Timeout of one attempt. It exceeds a node's timeout for a forwarded request, so the node's own
/// error arrives first.
pub const ATTEMPT_MAX: Duration = Duration::from_secs(12);
/// Deadline of every call, unless the caller cancels sooner. It is long because a publish waits for
/// every partition.
pub const CALL_MAX: Duration = Duration::from_secs(30);
/// Interval between keepalive pings on a silent connection. A frozen or unreachable node does not
/// close its connections.
pub const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(1);
/// Timeout of a keepalive ping. After it, the node is assumed to be frozen or unreachable, and the
/// connection is closed.
pub const KEEPALIVE_ANSWER_MAX: Duration = Duration::from_secs(2);
/// How long the client prefers other nodes after a node failed to respond: slightly longer than an
/// election.
pub const SUSPECT_SPAN: Duration = Duration::from_secs(2);
/// Timeout of a request for the routing table. It is short because a node serves the table from
/// memory.
pub const TABLE_ANSWER_MAX: Duration = Duration::from_secs(1);
/// Minimum interval between reads of the routing table while leaders are unknown. Within it, the
/// cached table is used.
pub const TABLE_PAUSE_MIN: Duration = Duration::from_millis(100);
/// Age at which the routing table is refreshed. Redirects report leader changes sooner, so the
/// refresh serves to discover new nodes.
pub const TABLE_REFRESH_INTERVAL: Duration = Duration::from_secs(30);
/// Size of events at which a request is closed. With one more event of the maximum size, the
/// request stays below the node's limit of 4 MiB. Remaining events go into the next request.
pub const REQUEST_EVENTS_SIZE_BYTES_MAX: usize = 2 * 1024 * 1024;
/// Maximum number of events on one stream whose result is pending or unread. It allows several
/// requests to each node of a small cluster. At the limit, the sender waits.
pub const EVENTS_UNANSWERED_MAX: usize = 16 * EVENTS_PER_BATCH_MAX;
/// Maximum number of outcomes in one message, equal to the server's limit. The server rejects a
/// larger message.
pub const OUTCOMES_PER_MESSAGE_MAX: usize = 1_000;
/// Maximum number of concurrent ingest requests from one dispatcher to one node. It hides commit
/// latency and bounds memory. Further events wait.
pub const REQUESTS_AT_ONCE_MAX: usize = 4;
/// How long the client waits for a leader's response before it asks other nodes whether the leader
/// has changed. It is about one election, so the client abandons a frozen or unreachable leader
/// about when that leader is replaced.
pub const REPLACED_PATIENCE: Duration = Duration::from_millis(750);
/// The credit (effects without an outcome) that a node grants to a worker that specifies none. It
/// mirrors the server's default.
pub const CREDIT_DEFAULT: u32 = 100;
/// How long a closing worker waits for the node to end the stream. The node first records the
/// outcomes that it has received. After the timeout, the worker closes anyway.
pub const STREAM_END_MAX: Duration = Duration::from_secs(5);

/// Maximum size of an image file that a node accepts. Clients do not send a larger file.
pub const IMAGE_FILE_SIZE_BYTES_MAX: usize = 15 * 1024 * 1024;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_small_sample_gets_more_time() {
        let second = Duration::from_secs(1);
        assert!(ends_sample(second, second, SMALL_SAMPLE_CUSTOMERS, 0.01));
        assert!(!ends_sample(second, second, 308, 0.01));
        assert!(ends_sample(
            second * SMALL_SAMPLE_BUDGETS_MAX,
            second,
            308,
            0.01
        ));
        assert!(!ends_sample(second * 20, second, 300, 0.97));
        assert!(ends_sample(EXACT_TIME_MAX, second, 300, 0.97));
        assert!(!ends_sample(second, Duration::MAX, 0, 0.5));
    }
}
