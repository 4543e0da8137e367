//! Limits, timeouts and intervals of the API server.

use std::time::Duration;

use journey_types::TimeSpan;

/// Number of latest timeline entries returned when a request has no other criteria: one screen.
pub const TIMELINE_LATEST: usize = 32;
/// Maximum number of events in one batch. A batch of small events stays near 100 KiB, which keeps
/// latency even. A larger batch is rejected.
pub const EVENTS_PER_BATCH_MAX: usize = 1_000;
/// Maximum number of customers in one enroll call, equal to the limit for events in a batch. A
/// larger request is rejected.
pub const ENROLLMENTS_PER_CALL_MAX: usize = EVENTS_PER_BATCH_MAX;
/// Maximum size of one request: 1,000 events of 4 KiB, or fewer with larger properties. A larger
/// request is rejected.
pub const REQUEST_SIZE_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Maximum number of one stream's batches that are processed concurrently. It hides commit latency
/// and bounds memory. At the limit, the stream applies backpressure.
pub const STREAM_BATCHES_IN_FLIGHT_MAX: usize = 16;
/// Maximum number of files in one check or publish. A request with more files is rejected.
pub const FILES_PER_PUBLISH_MAX: usize = 1_000;
/// Maximum number of items on a page. A larger `page_size` is rejected.
pub const PAGE_SIZE_MAX: usize = 1_000;
/// Number of items on a page when the request specifies no `page_size`.
pub const PAGE_SIZE_DEFAULT: usize = 100;
/// Size at which a page ends early. By default, clients reject messages above 4 MiB, and the last
/// item and the response's other fields must fit too.
pub const PAGE_SIZE_BYTES_MAX: usize = 3 * 1024 * 1024;
/// Maximum total size of the journey graphs in one check response: a few thousand steps, which fit
/// next to a page of diagnostics. Further graphs are omitted.
pub const GRAPHS_SIZE_BYTES_MAX: usize = 512 * 1024;
/// Maximum number of skip reasons in one response, across all journeys: more than a user reads.
/// Only the most frequent are returned.
pub const SKIP_REASONS_SHOWN_MAX: usize = 1_000;
/// The same limit for a response to another node. It is higher because a reason that is rare on
/// each node can be frequent in total.
pub const SKIP_REASONS_PER_FORWARD_MAX: usize = 10 * SKIP_REASONS_SHOWN_MAX;
/// Maximum total size of the violations in one error. The response metadata carries them three
/// times, as text and in details that encoding enlarges by a third, and clients accept 8 KiB of
/// metadata. Further violations are only counted.
pub const VIOLATIONS_SIZE_BYTES_MAX: usize = 1_400;
/// Maximum size of the exact JSON text next to a `Struct` in a response. A customer's values take
/// up to 1 MiB in memory and at most twice that as a `Struct`, so even the largest customer fits on
/// a page. The text could take six times as much, so a larger text is omitted.
pub const EXACT_TEXT_SIZE_BYTES_MAX: usize = 1024 * 1024;
/// Maximum number of stopped queues in one response: a few hundred KiB next to a page of dead
/// letters. One last item counts the rest.
pub const STOPPED_QUEUES_SHOWN_MAX: usize = 500;
/// Maximum credit of one worker: the number of effects that it can hold without an outcome. The
/// stream's buffer has room for this many effects. A grant that would exceed the limit is reduced.
pub const WORKER_CREDIT_MAX: u32 = 10_000;
/// Credit of a worker whose subscription specifies none.
pub const WORKER_CREDIT_DEFAULT: u32 = 100;
/// Time without a dispatch after which credit that no partition holds is considered lost and is
/// granted again. It is longer than a claim waits in a mailbox.
pub const CREDIT_LOST_AFTER: TimeSpan = TimeSpan::from_secs(60);
/// Maximum number of outcomes in one message from a worker. A larger message is rejected.
pub const OUTCOMES_PER_MESSAGE_MAX: usize = 1_000;
/// Maximum number of pending outcomes on one worker stream: one for each effect that the worker can
/// hold. At the limit, the stream applies backpressure.
pub const OUTCOMES_HELD_MAX: usize = WORKER_CREDIT_MAX as usize;
/// Capacity of the queue of messages to one worker. When it is full, dispatch waits. The worker's
/// credit bounds the claims that wait behind the queue.
pub const WORKER_MESSAGES_QUEUED_MAX: usize = 1_024;
/// Maximum number of dead letters or quarantined commands that one call replays or discards: a few
/// batches of work, and a response of a few hundred KiB. A longer list of IDs is rejected. A call
/// with a filter reports that more items remain.
pub const INCIDENTS_PER_CALL_MAX: usize = 1_000;
/// Page size for scanning the customers that have dead letters or quarantined commands.
pub const INCIDENT_CUSTOMERS_AT_ONCE: usize = 64;
/// Suggested retry delay when no better estimate exists: a few commits, or one election.
pub const RETRY_AFTER_DEFAULT: Duration = Duration::from_millis(200);
/// How long a publish waits for every partition to adopt the new catalog. After that, the response
/// lists the partitions that have not.
pub const ADOPTION_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a publish waits for partitions to report unused journey versions. After a timeout, the
/// versions are kept, and the next publish asks again.
pub const UNUSED_ASK_MAX: Duration = Duration::from_millis(300);
/// How long a publish scans customers for the versions in use: enough for a few tens of thousands.
/// With more customers, the scan continues in the background between publishes.
pub const UNUSED_LOOK_MAX: Duration = Duration::from_millis(50);
/// Ratio of sleep time to work time for that background scan, which limits it to a tenth of a core.
pub const REST_PER_LOOK: u32 = 9;
/// Duration of an API worker's claim: the time that it has for an effect before the effect is
/// offered again. It is longer than any provider call, and short enough that a dead worker's
/// effects are still relevant when they are redelivered.
pub const CLAIM_SPAN: TimeSpan = TimeSpan::from_secs(30);
/// Maximum number of concurrent calls (HTTP/2 streams) on one connection. Further calls wait in the
/// client.
pub const CONNECTION_STREAMS_MAX: u32 = 1_024;
/// Maximum number of workspaces that the rate limiter tracks. A token bucket that has refilled can
/// be evicted, so this is the number of workspaces that can send within one second. Requests from
/// further workspaces are rejected as over the rate limit.
pub const WORKSPACE_BUCKETS_MAX: usize = 1_024;
/// Suggested retry delay for a request that must wait for other requests to finish: a few commits.
pub const RETRY_AFTER_BUSY: Duration = Duration::from_millis(100);
/// Suggested retry delay while the disk is nearly full. It is long because an operator must free
/// space.
pub const RETRY_AFTER_DISK: Duration = Duration::from_secs(5);
/// Maximum number of attempts to write a journey control, such as a pause or stop, that conflicts
/// with concurrent publishes. It is high because a stop must not lose to a publish. After the last
/// attempt, the call fails with the conflict.
pub const CONTROL_ATTEMPTS_MAX: u32 = 20;
/// Time budget for counting the effects that workers hold, while an operator waits. After it, the
/// count is reported as partial.
pub const UNANSWERED_COUNT_MAX: Duration = Duration::from_secs(1);
/// Interval between such counts while a pause or stop waits until no earlier claim can still be
/// dispatched.
pub const UNANSWERED_LOOK_PAUSE: Duration = Duration::from_millis(100);
/// Minimum number of sampled customers for reporting an audience overlap between two journeys. With
/// fewer, the percentage is unreliable.
pub const SHARED_AUDIENCE_PEOPLE_MIN: usize = 20;
/// Minimum audience overlap that is reported, in percent. Below it, few customers get messages from
/// both journeys.
pub const SHARED_AUDIENCE_PERCENT_MIN: usize = 20;
/// Maximum number of customers scanned for one page of a list: a few tenths of a second when they
/// are on disk. The page then ends early, with a token to continue.
pub const CUSTOMERS_LOOKED_AT_PER_PAGE: usize = 10_000;
/// Number of customers that a scan reads before it yields to other tasks.
pub const CUSTOMERS_READ_AT_ONCE: usize = 64;
/// Time budget for one page of a retry of parked instances, or of an operation preview: well below
/// a caller's timeout. The page then ends, with a token to continue.
pub const RETRY_PAGE_MAX: Duration = Duration::from_secs(2);
/// Maximum number of cached connections to other nodes: more than a cluster of 256 partitions can
/// use. A full cache is cleared and refilled on demand.
pub const FORWARD_CHANNELS_MAX: usize = 256;
/// Timeout for connecting to another node. Within one network, a connection succeeds immediately or
/// not at all.
pub const FORWARD_CONNECT_MAX: Duration = Duration::from_millis(500);
/// Timeout of a forwarded request. It allows for the queue of a busy partition. A request to a
/// frozen or unreachable leader fails sooner, when that leader is replaced.
pub const FORWARD_ANSWER_MAX: Duration = Duration::from_secs(10);
/// How long a read is retried during leader changes: several elections, and no longer than a write
/// waits. After that, the read fails as unavailable.
pub const READ_MAX: Duration = FORWARD_ANSWER_MAX;
/// Maximum delay before a read is retried. The delay ends early when the routing table changes.
pub const READ_PAUSE: Duration = Duration::from_millis(50);
/// Maximum skew of a node's clock from the cluster's median. Nodes keep their stamps within this
/// bound. With a larger skew, the cluster is reported as degraded.
pub const CLOCK_SKEW_MAX: Duration = Duration::from_millis(500);
/// Interval between keepalive pings to another node. A frozen or unreachable node does not close
/// its connections.
pub const FORWARD_KEEPALIVE_INTERVAL: Duration = Duration::from_secs(1);
/// Timeout of a keepalive ping. After it, the connection is closed.
pub const FORWARD_KEEPALIVE_ANSWER_MAX: Duration = Duration::from_secs(2);
/// How long a forwarded request still waits for a leader that has been replaced. A leader that
/// transferred its leadership responds immediately. After the grace period, the request fails.
pub const FORWARD_REPLACED_GRACE: Duration = Duration::from_millis(500);
/// The same grace period for a forwarded ingest stream. The former leader passes its pending
/// batches to the new leader, which may need this long to start.
pub const LANE_REPLACED_GRACE: Duration = LEADERLESS_PATIENCE;
/// Capacity of a forwarded ingest stream (a lane): every batch in flight on the client's stream,
/// and as many abandoned ones. When the lane is full, forwarding a further batch fails.
pub const LANE_BATCHES_MAX: usize = 2 * STREAM_BATCHES_IN_FLIGHT_MAX;
/// How long a command waits for its partition in a multi-node cluster before the call fails.
/// Without a quorum, it would wait forever. On a single node, a command waits for the disk without
/// a timeout.
pub const ANSWER_MAX: Duration = Duration::from_secs(10);
/// Maximum size of a response from another node. It fits a page of 1,000 customers of a few KiB
/// each. A larger response fails the call.
pub const FORWARD_ANSWER_SIZE_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Interval at which a worker's credit is rebalanced across nodes. A broken stream to another node
/// is reopened after twice this interval.
pub const FORWARD_STREAM_PAUSE: Duration = Duration::from_millis(250);
/// How long a stream to another node is drained after its worker has disconnected, so that the node
/// can record the outcomes that it has received. The stream is then dropped.
pub const FORWARD_WIND_UP_MAX: Duration = Duration::from_secs(2);
/// Default limit for the events of `Ingest` calls that are processed concurrently: a few batches
/// per partition, or a fraction of a second of work. Admitted calls then complete quickly, and
/// further calls are rejected immediately.
pub const EVENTS_IN_FLIGHT_DEFAULT: usize = 16_384;
/// Default limit for the total size of those calls: a few kilobytes per event. Further calls are
/// rejected.
pub const INGEST_SIZE_BYTES_DEFAULT: usize = 64 * 1024 * 1024;
/// Maximum share of the events in flight that one workspace can hold, so that a noisy neighbor
/// always leaves room for others. The workspace's further calls are rejected.
pub const WORKSPACE_SHARE_PERCENT: usize = 75;
/// Maximum bytes of a request that are read before it is admitted or rejected: enough for one event
/// with small properties, which starts with its workspace.
pub const PEEK_SIZE_BYTES_MAX: usize = 4 * 1024;
/// How long a cluster status poll waits for one node: one second to connect and two for the report.
/// After that, the node is reported as not responding.
pub const STATUS_POLL_ANSWER_MAX: Duration = Duration::from_secs(3);
/// Maximum number of attempts to write an operator's change to a node or placement record that is
/// being modified concurrently. After the last attempt, the call fails.
pub const WRITE_ATTEMPTS_MAX: u32 = 5;
/// After a leadership transfer fails, how long to wait for the target to appear as leader anyway,
/// because a transfer may already have been in progress. After that, the failure is returned.
pub const TRANSFER_SEEN_MAX: Duration = Duration::from_secs(1);
/// How long to wait for an evicted connection to close before the next idle one is evicted. The
/// connection has no calls in progress, so it should close immediately.
pub const CONNECTION_CLOSE_MAX: Duration = Duration::from_millis(100);
/// Delay before accepting connections again after the process has run out of file descriptors.
pub const ACCEPT_PAUSE: Duration = Duration::from_millis(100);
/// Minimum interval between log messages about connections that are closed to admit new ones.
pub const CONNECTIONS_TOLD_INTERVAL: Duration = Duration::from_secs(60);
/// How long commands wait for a partition without a leader: a few elections. Once the partition has
/// been leaderless for longer, commands are rejected immediately.
pub const LEADERLESS_PATIENCE: Duration = Duration::from_secs(3);
/// Interval between polls for a partition leader. It is short because every leadership transfer
/// adds it to the latency of waiting requests.
pub const LEADERLESS_PAUSE: Duration = Duration::from_millis(2);
/// Maximum number of nodes that a request is forwarded to in search of the leader: the former
/// leader, another node that knows the new leader, and the new leader. After that, the last error
/// is returned.
pub const FORWARD_ATTEMPTS_MAX: usize = 3;
/// During shutdown, the idle time after which another node's ingest stream is considered drained
/// and is closed: a few round trips.
pub const STREAM_QUIET_SPAN: Duration = Duration::from_millis(100);
/// Maximum number of characters in a token's name, which describes the token's purpose. A longer
/// name is rejected.
pub const TOKEN_NAME_CHARS_MAX: usize = 64;
/// Maximum number of verified JWTs that are cached, each as a digest and a grant: more than a
/// company has concurrent callers. A full cache is cleared, and signatures are verified again.
pub const JWTS_REMEMBERED_MAX: usize = 10_000;
/// Tolerated clock skew between an identity provider and a node. A JWT that is further outside its
/// validity period is rejected.
pub const JWT_CLOCK_DIFFERENCE_MS: i64 = 60_000;
/// Page size of the audit log: at most a few hundred KiB.
pub const AUDIT_ENTRIES_PER_PAGE: usize = 500;
/// Lifetime of an unused approval. After it, the change must be approved again.
pub const APPROVAL_HOLDS_MS: i64 = 7 * 24 * 3_600 * 1_000;
/// Interval at which an open stream revalidates its token. A revocation ends the stream within this
/// time.
pub const TOKEN_LOOK_INTERVAL: Duration = Duration::from_secs(1);
/// Sample size for estimating how many customers lack a trait. It costs about as much as a page of
/// a list, and gives a margin of error of about 6%.
pub const SAMPLED_CUSTOMERS_MAX: usize = 256;
/// Capacity of the queue of a backup's progress messages. A backup never waits for a slow client,
/// so further messages are dropped.
pub const BACKUP_PROGRESS_MAX: usize = 16;
/// Interval between checks of workspace quotas. A workspace that has reached its quota can accept
/// new customers for this long.
pub const QUOTA_LOOK_INTERVAL: Duration = Duration::from_secs(2);
/// Ratio of sleep time to work time for the first count of a partition's customers. Quotas depend
/// on this count, so it can use a fifth of a core, and counts 1.4 million customers in a few
/// minutes.
pub const REST_PER_FIRST_COUNT: u32 = 4;
/// The same ratio for later counts. They use 2% of a core, because sizes change slowly.
pub const REST_PER_LATER_COUNT: u32 = 50;
/// Maximum size of the ID that a caller gives an operation: a UUID or a few words. A longer ID is
/// rejected.
pub const OPERATION_ID_SIZE_BYTES_MAX: usize = 64;
/// Maximum size of an operation's reason: a few sentences, which are kept with every catalog. A
/// longer reason is rejected.
pub const OPERATION_REASON_SIZE_BYTES_MAX: usize = 1_024;
/// Interval between evaluations of a canary. A longer interval lets a harmful version do more
/// damage, and each evaluation aggregates over all partitions.
pub const CANARY_LOOK_INTERVAL: Duration = Duration::from_secs(1);
/// Default duration of a canary stage: long enough to detect steps that fail immediately.
pub const CANARY_BAKE_DEFAULT: TimeSpan = TimeSpan::from_hours(1);
/// Minimum number of customers who must enter the new version before a canary stage ends. This many
/// are enough to detect a version that fails for half of them.
pub const CANARY_PEOPLE_MIN: u64 = 20;
/// Minimum number of customers counted at a time. Each step reads whole slots.
pub const CUSTOMERS_COUNTED_AT_ONCE: usize = 32;
/// Interval between recounts of customers when no workspace has a quota.
pub const UNBOUNDED_COUNT_INTERVAL: Duration = Duration::from_secs(3_600);

/// How long a call waits for a merge, split or erasure to complete: longer than an election, and
/// shorter than a client's timeout. After that, the call fails as unavailable, and the change
/// continues in the background.
pub const IDENTITY_WAIT_MAX: Duration = Duration::from_secs(15);

/// Polling interval during that wait: about the latency of a cross-partition message.
pub const IDENTITY_LOOK_INTERVAL: Duration = Duration::from_millis(20);

/// Maximum number of customers whose cross-partition messages a node relays concurrently on each
/// lane: enough to fill the batches of its partitions. Further senders wait.
pub const SENDERS_AT_ONCE: usize = 512;

/// Maximum number of one sender's receivers that are served concurrently. Their acknowledgements
/// fill a quarter of the sender's mailbox. Further receivers wait.
pub const RECEIVERS_AT_ONCE: usize = 16;

/// Size of cross-partition messages at which a relay request is closed. The request still has room
/// for a last message of the maximum size. The rest follow later.
pub const RELAY_SIZE_BYTES_AT_ONCE: usize = 1024 * 1024;

/// Interval at which the relay checks for partitions that have moved to this node. It is shorter
/// than the resend timers of their messages.
pub const RELAY_POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Interval at which erasures are applied to backups. Each run lists the backup bucket.
pub const BACKUP_ERASURE_INTERVAL: Duration = Duration::from_secs(10 * 60);

/// Maximum size of the events in a customer's export. Together with the largest customer, the
/// export still fits in a request. Further events are omitted, and `events_complete` is false.
pub const EXPORTED_EVENTS_SIZE_BYTES_MAX: usize = 2 * 1024 * 1024;

/// How long an export reads the archive: less than a client's timeout. After that, the export is
/// returned with `events_complete` set to false.
pub const EXPORT_READS_FOR: Duration = Duration::from_secs(20);

/// Maximum difference between the stamps of two partitions. Each stays within 500 ms of the median
/// clock.
pub const CLOCKS_APART_MAX: TimeSpan = TimeSpan::from_secs(1);

/// Default lifetime of a privacy page link: about as long as people leave an email unread.
pub const LINK_VALID_FOR_DEFAULT: TimeSpan = TimeSpan::from_days(7);

/// Maximum lifetime of a privacy page link, because a single link cannot be revoked. A longer
/// lifetime is rejected.
pub const LINK_VALID_FOR_MAX: TimeSpan = TimeSpan::from_days(90);

/// Maximum size of a privacy page link, so that browsers and email clients accept the URL. A
/// request for a longer link is rejected.
pub const LINK_SIZE_BYTES_MAX: usize = 1_900;

/// Maximum number of concurrent privacy page requests per node. These requests need no API token,
/// so anyone can send them. Further requests are rejected.
pub const PRIVACY_PAGES_AT_ONCE: usize = 64;

/// Maximum number of messages listed on the privacy page. The export contains all retained
/// messages.
pub const OWN_MESSAGES_MAX: usize = 50;

/// Maximum size of a value that a customer corrects on the privacy page: enough for a postal
/// address. A longer value is rejected.
pub const CORRECTION_SIZE_BYTES_MAX: usize = 512;

/// Maximum number of customers with open effects that are scanned to list task queues, across all
/// partitions: about a second of work. With more, the list is marked as partial.
pub const TASK_HOLDERS_LOOKED_AT_MAX: usize = 50_000;

/// Maximum number of tasks in a list. Agents work from the top, so only the most urgent tasks are
/// returned.
pub const TASKS_LISTED_MAX: usize = 100;

/// Maximum number of lines returned for one task, so that a full list stays below the message size
/// limit. Further lines are omitted.
pub const TASK_LINES_MAX: usize = 60;

/// Maximum size of each of those lines. A longer line is truncated. See [`TASK_LINES_MAX`].
pub const TASK_LINE_SIZE_BYTES_MAX: usize = 500;

/// Duration of the claim on a task that is completed manually. It is short because the outcome
/// follows immediately.
pub const TASK_CLAIM_SPAN: TimeSpan = TimeSpan::from_secs(10);

/// Maximum size of a decision's context, which is stored with the customer until the outcome window
/// closes. A larger context is rejected.
pub const DECISION_CONTEXT_SIZE_BYTES_MAX: usize = 2 * 1024;

/// Interval at which a node aggregates the learned models of all partitions: short compared to any
/// outcome window.
pub const LEARNED_SHARED_EVERY: Duration = Duration::from_secs(1);

/// Maximum size of one node's model statistics in a response: about 30,000 arms with all features.
/// With a larger response, the aggregation fails, and partitions keep their previous models.
pub const LEARNED_SIZE_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Maximum size of a producer's watermark advance, which must fit in one log entry. A larger
/// request is rejected.
pub const ADVANCE_SIZE_BYTES_MAX: usize = 1024 * 1024;

/// Interval between checks of which sources the other nodes read. After a node fails, its sources
/// stall for this interval plus the timeout for that node.
pub const SOURCE_LOOK_INTERVAL: Duration = Duration::from_secs(1);
/// Timeout for other nodes and partitions to report the state of sources. After it, the report
/// notes which part is missing.
pub const SOURCE_ANSWER_MAX: Duration = Duration::from_secs(2);
/// Maximum number of problems reported for one source record, which can hold thousands of events.
/// Further problems are omitted.
pub const RECORD_PROBLEMS_MAX: usize = 20;

/// Total bytes of its archives that a node reads to learn the baseline for anomaly detection:
/// minutes of work, and tens of millions of events. Older events are not read.
pub const WATCH_LEARNS_SIZE_BYTES_MAX: u64 = 512 * 1024 * 1024;

/// Number of a workspace's customers whose last step each partition remembers for anomaly
/// detection. It remembers up to twice as many, in 5 MB, and then evicts the least recently active.
pub const WATCHED_PEOPLE_MAX: usize = 28_000;

/// Maximum number of workspaces that a partition monitors for anomalies, which bounds its memory.
/// The first workspaces to send events are monitored, and the rest are ignored.
pub const WATCHED_WORKSPACES_MAX: usize = 100;

/// Maximum size of one node's anomaly statistics in a response: up to 1 MB per workspace. A larger
/// response is treated as a missing one.
pub const EVIDENCE_SIZE_BYTES_MAX: usize = 128 * 1024 * 1024;

/// How long an anomaly stays listed after it has ended, so that it is still visible the next
/// morning.
pub const CHANGES_KEPT_FOR: TimeSpan = TimeSpan::from_days(1);
