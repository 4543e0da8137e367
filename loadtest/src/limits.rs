//! Limits and timeouts of the load test harness. A scenario with a value outside its limit is
//! rejected.

use std::time::Duration;

/// Maximum number of customers in a run. Their IDs are generated from numbers, so only the node's
/// disk constrains them.
pub(crate) const CUSTOMERS_MAX: i64 = 10_000_000;
/// Maximum number of events in a batch, equal to the node's limit.
pub(crate) const BATCH_MAX: i64 = 1_000;
/// Maximum number of connections: more than a backend's connection pool opens.
pub(crate) const CONNECTIONS_MAX: i64 = 256;
/// Maximum number of unacknowledged batches on a stream, equal to the client's queue capacity. At
/// the limit, an open loop waits.
pub(crate) const STREAM_IN_FLIGHT_MAX: usize = 64;
/// Maximum number of concurrent calls on a connection, equal to the node's stream limit. At the
/// limit, an open loop waits.
pub(crate) const CALLS_IN_FLIGHT_MAX: usize = 1_024;
/// Maximum duration of a phase, in seconds: a one-day soak test.
pub(crate) const PHASE_SECONDS_MAX: i64 = 86_400;
/// Maximum number of events in a phase: about one day at 100,000 events per second.
pub(crate) const PHASE_EVENTS_MAX: i64 = 10_000_000_000;
/// Maximum number of phases in a scenario.
pub(crate) const PHASES_MAX: usize = 64;
/// Maximum number of customers that are verified individually after a run: a few seconds of reads.
pub(crate) const SAMPLE_MAX: i64 = 10_000;
/// Upper bound of the latency histograms. Higher latencies are recorded as this value.
pub(crate) const LATENCY_MAX_US: u64 = 120_000_000;
/// Maximum number of distinct rejection reasons that are counted. Further reasons are counted as
/// `other`.
pub(crate) const REASONS_MAX: usize = 32;
/// Maximum number of unexpected rejection messages kept for the report of a failed run. Further
/// ones are only counted.
pub(crate) const FAILURES_KEPT_MAX: usize = 5;
/// Number of acknowledged events per connection that are kept for resending as duplicates. The
/// oldest is evicted first.
pub(crate) const DUPLICATE_RING_MAX: usize = 1_024;
/// Maximum number of rejected events that wait for a retry on one connection. With more, the run
/// fails.
pub(crate) const AGAIN_MAX: usize = 100_000;
/// Delay before a rejected call is retried, equal to the delay that a busy node suggests.
pub(crate) const AGAIN_PAUSE: Duration = Duration::from_millis(100);
/// How long the harness waits for outstanding acknowledgements after a phase.
pub(crate) const DRAIN_MAX: Duration = Duration::from_secs(120);
/// How long the totals may keep changing after the last phase. After that, they are verified as
/// they are.
pub(crate) const SETTLE_MAX: Duration = Duration::from_secs(1_800);
/// Maximum duration of a phase that is bounded by a number of events, such as the start of all
/// customers. After it, the phase ends.
pub(crate) const START_MAX: Duration = Duration::from_secs(3_600);
/// Maximum number of metric samples in a run, so that the report still renders quickly. A longer
/// run is sampled less often.
pub(crate) const SAMPLES_MAX: usize = 3_600;
/// Maximum number of distinct effect IDs that the worker tracks: 16 bytes each plus overhead, about
/// 2 GiB in total. With more, the run fails.
pub(crate) const EFFECTS_MAX: usize = 50_000_000;
/// Number of outcomes at which the worker sends a message, equal to the node's limit.
pub(crate) const OUTCOMES_MAX: usize = 1_000;
/// Maximum bytes read from one metrics scrape. The rest is ignored.
pub(crate) const SCRAPE_SIZE_BYTES_MAX: u64 = 4 * 1024 * 1024;
/// Timeout of a metrics scrape. After it, the sample is recorded without the node's metrics.
pub(crate) const SCRAPE_MAX: Duration = Duration::from_secs(5);
/// How long a restarted node may take to respond, which includes replaying its log. After that, the
/// run fails.
pub(crate) const FIRST_ACK_MAX: Duration = Duration::from_secs(600);
/// Maximum number of lines of the node's log that are searched for its address. If none has the
/// address, the start fails.
pub(crate) const START_LINES_MAX: usize = 1_000;
/// Capacity of the baseline server's append queue. When it is full, requests wait.
pub(crate) const BASELINE_QUEUE_MAX: usize = 4_096;
/// Maximum number of one stream's batches in flight in the baseline server, equal to the node's
/// limit. At the limit, the stream applies backpressure.
pub(crate) const BASELINE_STREAM_MAX: usize = 16;
/// Number of events that a hot customer receives before the next customer becomes the hot one. It
/// stays below the deduplication limit of 65,536 event IDs per customer in 7 days.
pub(crate) const HOT_EVENTS_MAX: u64 = 50_000;
/// Maximum number of nodes in a run. Each is a process with its own data directory, and all run on
/// one machine.
pub(crate) const NODES_MAX: i64 = 7;
/// Replicas per partition when there are enough nodes, equal to the node's default.
pub(crate) const CLUSTER_REPLICAS: usize = 3;
/// How long a new cluster may take until every partition has all its replicas. That normally takes
/// a few seconds, and longer on a busy machine. After the timeout, the run fails.
pub(crate) const CLUSTER_WAIT_MAX: Duration = Duration::from_secs(180);

/// How long an idle HTTP connection is reused. The node closes one after 10 s, and a request that
/// is sent at that moment would fail.
pub(crate) const HTTP_IDLE_MAX: Duration = Duration::from_secs(5);
