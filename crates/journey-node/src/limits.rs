//! The limits of the node runtime, each with its reason.

use std::time::Duration;

use journey_consensus::SettingKind;
use journey_types::TimeSpan;

/// Maximum number of events in one batch. A batch of small events stays near 100 KiB, which keeps
/// latency even. A larger batch is rejected.
pub const EVENTS_PER_BATCH_MAX: usize = 1_000;

/// Maximum size of one request: 1,000 events of 4 KiB, or fewer with larger properties. A larger
/// request is rejected.
pub const REQUEST_SIZE_BYTES_MAX: usize = 4 * 1024 * 1024;

/// Maximum number of one stream's batches that are processed concurrently. It hides commit latency
/// and bounds memory. At the limit, the stream applies backpressure.
pub const STREAM_BATCHES_IN_FLIGHT_MAX: usize = 16;

/// Maximum number of items on a page. A larger `page_size` is rejected.
pub const PAGE_SIZE_MAX: usize = 1_000;

/// Number of items on a page when the request specifies no `page_size`.
pub const PAGE_SIZE_DEFAULT: usize = 100;

/// Size at which a page ends early. By default, clients reject messages above 4 MiB, and the last
/// item and the response's other fields must fit too.
pub const PAGE_SIZE_BYTES_MAX: usize = 3 * 1024 * 1024;

/// Maximum total size of the violations in one error. The response metadata carries them three
/// times, as text and in details that encoding enlarges by a third, and clients accept 8 KiB of
/// metadata. Further violations are only counted.
pub const VIOLATIONS_SIZE_BYTES_MAX: usize = 1_400;

/// Maximum size of the exact JSON text next to a `Struct` in a response. A customer's values take
/// up to 1 MiB in memory and at most twice that as a `Struct`, so even the largest customer fits on
/// a page. The text could take six times as much, so a larger text is omitted.
pub const EXACT_TEXT_SIZE_BYTES_MAX: usize = 1024 * 1024;

/// Maximum number of outcomes in one message from a worker. A larger message is rejected.
pub const OUTCOMES_PER_MESSAGE_MAX: usize = 1_000;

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

/// Number of customers that a scan reads before it yields to other tasks.
pub const CUSTOMERS_READ_AT_ONCE: usize = 64;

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

/// How long a resize request waits for a producer's watermark to reach all partitions. An advance in
/// flight needs one log entry in each, which takes far less.
pub const WATERMARK_LAG_MAX: Duration = Duration::from_secs(3);

/// Maximum skew of a node's clock from the cluster's median. Nodes keep their stamps within this
/// bound. With a larger skew, the cluster is reported as degraded.
pub const CLOCK_SKEW_MAX: Duration = Duration::from_millis(500);

/// Interval between keepalive pings to another node. A frozen or unreachable node does not close
/// its connections.
pub const FORWARD_KEEPALIVE_INTERVAL: Duration = Duration::from_secs(1);

/// Timeout of a keepalive ping. After it, the connection is closed.
pub const FORWARD_KEEPALIVE_ANSWER_MAX: Duration = Duration::from_secs(2);

/// Interval and timeout of the probes of a replaced leader that still owes a response. After a
/// transfer, the node responds, and requests keep waiting. After a failed probe, they fail.
pub const FORWARD_REPLACED_GRACE: Duration = Duration::from_millis(500);

/// Capacity of a forwarded ingest stream (a lane): every batch in flight on the client's stream,
/// and as many abandoned ones. When the lane is full, forwarding a further batch fails.
pub const LANE_BATCHES_MAX: usize = 2 * STREAM_BATCHES_IN_FLIGHT_MAX;

/// How long a command waits for its partition in a multi-node cluster before the call fails.
/// Without a quorum, it would wait forever. On a single node, a command waits for the disk without
/// a timeout.
pub const ANSWER_MAX: Duration = Duration::from_secs(10);

/// Retry delay for a request that finds no free memory: about the time of one piece of large work.
pub(crate) const RETRY_AFTER_MEMORY: Duration = Duration::from_millis(500);

/// Maximum size of a response from another node. It fits a page of 1,000 customers of a few KiB
/// each. A larger response fails the call.
pub const FORWARD_ANSWER_SIZE_BYTES_MAX: usize = 16 * 1024 * 1024;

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

/// How long a cluster status poll waits for one node: one second to connect and two for the report.
/// After that, the node is reported as not responding.
pub const STATUS_POLL_ANSWER_MAX: Duration = Duration::from_secs(3);

/// How long commands wait for a partition without a leader: a few elections. Once the partition has
/// been leaderless for longer, commands are rejected immediately.
pub const LEADERLESS_PATIENCE: Duration = Duration::from_secs(3);

/// Interval between polls for a partition leader. It is short because every leadership transfer
/// adds it to the latency of waiting requests.
pub const LEADERLESS_PAUSE: Duration = Duration::from_millis(2);

/// Number of nodes that a request is forwarded to without a backoff: the former leader, another node
/// that knows the new leader, and the new leader. The search for the leader ends after this many
/// failures other than redirects, or after [`LEADERLESS_PATIENCE`].
pub const FORWARD_ATTEMPTS_MAX: usize = 3;

/// Maximum number of verified JWTs that are cached, each as a digest and a grant: more than a
/// company has concurrent callers. A full cache is cleared, and signatures are verified again.
pub const JWTS_REMEMBERED_MAX: usize = 10_000;

/// Tolerated clock skew between an identity provider and a node. A JWT that is further outside its
/// validity period is rejected.
pub const JWT_CLOCK_DIFFERENCE_MS: i64 = 60_000;

/// Maximum number of callers without a credential that a node remembers, and that a response lists:
/// more than an admin reviews. The caller that has been silent the longest is evicted.
pub const ANONYMOUS_CALLERS_MAX: usize = 100;

/// How long a caller without a credential counts as recent: long enough for a weekly job.
pub(crate) const ANONYMOUS_CALLER_SPAN: TimeSpan = TimeSpan::from_days(7);

/// Maximum size of the user agent that is remembered for such a caller. A longer one is shortened.
pub(crate) const USER_AGENT_SIZE_BYTES_MAX: usize = 100;

/// Number of cluster settings that only this kind can use: enough for a typical cluster. The
/// settings that are not reserved are shared by all kinds.
pub(crate) const fn reserved_settings(kind: SettingKind) -> usize {
    match kind {
        SettingKind::Token | SettingKind::Quota => 128,
        SettingKind::Approval | SettingKind::Backfill | SettingKind::WriteKey => 32,
        SettingKind::FeatureGate | SettingKind::Secret => 8,
        // A reservation would lower the number of tokens that a cluster can have.
        SettingKind::Connector
        | SettingKind::StreamConsumer
        | SettingKind::Layout
        | SettingKind::User
        | SettingKind::WarmUp => 0,
        // Drafts and images have limits of their own.
        SettingKind::Draft | SettingKind::Image => 0,
    }
}

/// Maximum size of a draft's text: a large journey with ten HTML emails. A longer text is rejected.
pub const DRAFT_TEXT_SIZE_BYTES_MAX: usize = 512 * 1024;

/// Maximum number of changes of a draft that can be undone. The oldest change is evicted first.
pub const DRAFT_HISTORY_STEPS_MAX: usize = 100;

/// Maximum size of a draft's undo history, which every save writes again. The oldest change is
/// evicted first, and the newest is always kept.
pub const DRAFT_HISTORY_SIZE_BYTES_MAX: usize = 64 * 1024;

/// Maximum number of drafts of one workspace, so that one tenant cannot use up the cluster's limit.
pub const WORKSPACE_DRAFTS_MAX: usize = 100;

/// Maximum total size of the drafts of one workspace, for the same reason.
pub const WORKSPACE_DRAFTS_SIZE_BYTES_MAX: usize = 4 * 1024 * 1024;

/// Maximum size of a write key's name, which every event of the key stores as its source.
pub const WRITE_KEY_NAME_SIZE_BYTES_MAX: usize = 64;

/// The rate limit of a browser key on each node, unless the key has its own. Anyone can use such a
/// key, so it must not be able to take the node's whole capacity.
pub const BROWSER_EVENTS_PER_SECOND_DEFAULT: u32 = 1_000;

/// Lifetime of a publish approval. After it, the change must be approved again.
pub const APPROVAL_HOLDS_MS: i64 = 7 * 24 * 3_600 * 1_000;

/// Maximum size of the ID that a caller gives an operation: a UUID or a few words. A longer ID is
/// rejected.
pub const OPERATION_ID_SIZE_BYTES_MAX: usize = 64;

/// Maximum size of an operation's reason: a few sentences, which are kept with every catalog. A
/// longer reason is rejected.
pub const OPERATION_REASON_SIZE_BYTES_MAX: usize = 1_024;

/// How long a call waits for a merge, split or erasure to complete: longer than an election, and
/// shorter than a client's timeout. After that, the call fails as unavailable, and the change
/// continues in the background.
pub const IDENTITY_WAIT_MAX: Duration = Duration::from_secs(15);

/// Polling interval during that wait: about the latency of a cross-partition message.
pub const IDENTITY_POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Size of cross-partition messages at which a relay request is closed. The request still has room
/// for a last message of the maximum size. The rest follow later.
pub const RELAY_SIZE_BYTES_AT_ONCE: usize = 1024 * 1024;

/// Number of a node's customers with unindexed addresses from which a lookup reports that the index
/// is behind. Ordinary traffic has fewer in flight.
pub const LOOKUP_BACKLOG_MIN: usize = 1_000;

/// Maximum size of one node's model statistics in a response: about 30,000 arms with all features.
/// With a larger response, the aggregation fails, and partitions keep their previous models.
pub const LEARNED_SIZE_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Maximum size of a producer's watermark advance, which must fit in one log entry. A larger
/// request is rejected.
pub const ADVANCE_SIZE_BYTES_MAX: usize = 1024 * 1024;

/// Timeout for other nodes and partitions to report the state of sources. After it, the report
/// notes which part is missing.
pub const SOURCE_ANSWER_MAX: Duration = Duration::from_secs(2);

/// Maximum size of one node's anomaly statistics in a response: up to 1 MB per workspace. A larger
/// response is treated as a missing one.
pub const EVIDENCE_SIZE_BYTES_MAX: usize = 128 * 1024 * 1024;

/// How long requests wait for the move of their customer's slot: a move and an election in the
/// middle of it. Once a move has been stuck for longer, they are rejected immediately.
pub const SLOT_MOVE_PATIENCE: Duration = Duration::from_secs(5);

/// Maximum number of test messages of one workspace through one node in an hour: one for each variant
/// of a large content. Further ones are rejected with `TEST_MESSAGE_RATE`.
pub(crate) const TEST_MESSAGES_PER_HOUR_MAX: usize = 60;

/// Maximum number of test messages of one workspace through one node in 24 hours. Each writes to the
/// audit log, and must not displace its other entries.
pub(crate) const TEST_MESSAGES_PER_DAY_MAX: usize = 200;

const _: () = assert!(
    journey_model::limits::DOCUMENT_TEXT_SIZE_BYTES_MAX
        == journey_consensus::limits::DOCUMENT_SOURCE_SIZE_BYTES_MAX,
    "a check accepts exactly the documents that a publish can store"
);

/// Maximum number of users. With their sessions and links, they fit in the cluster's settings. A
/// larger team uses single sign-on.
pub const USERS_MAX: usize = 80;

/// Maximum number of sessions of one user, one for each browser. Another one ends the oldest.
pub(crate) const SESSIONS_PER_USER_MAX: usize = 5;

/// Maximum number of password links of one user. Another one replaces the one that expires first,
/// so reset requests by strangers do not replace an invitation.
pub(crate) const LINKS_PER_USER_MAX: usize = 2;
/// Number of earlier versions of a form whose confirmation links still work: a week's edits.
pub(crate) const EARLIER_FORM_VERSIONS_MAX: u32 = 20;
/// Replaced versions of one content that show sent messages. Every node compiles them with each
/// catalog.
pub(crate) const SENT_CONTENT_VERSIONS_MAX: usize = 20;

/// Maximum number of keys in the budget of the audit log: several for each token and user.
pub(crate) const AUDIT_BUDGET_KEYS_MAX: usize = 10_000;

/// Maximum number of calls in progress whose audit entry is deferred. Their clients cannot cancel
/// them, so further calls wait.
pub(crate) const DEFERRED_AUDITS_MAX: usize = 64;
