//! Limits, timeouts and intervals of the API server.

use std::time::Duration;

use journey_node::limits::EVENTS_PER_BATCH_MAX;
use journey_types::TimeSpan;

/// Maximum number of profiles in one `JoinByAddress` call. Each takes three reads, and the call must
/// end within seconds.
pub(crate) const ADDRESS_JOINS_MAX: usize = 1_000;

/// How many profiles of that call are read concurrently: enough to share the leaders' batches.
pub(crate) const ADDRESS_JOINS_AT_ONCE: usize = 32;

/// Maximum number of customers in one enroll call, equal to the limit for events in a batch. A
/// larger request is rejected.
pub(crate) const ENROLLMENTS_PER_CALL_MAX: usize = EVENTS_PER_BATCH_MAX;
/// Maximum number of files in one check or publish. A request with more files is rejected.
pub(crate) const FILES_PER_PUBLISH_MAX: usize = 1_000;
/// Maximum total size of the journey graphs in one check response: a few thousand steps, which fit
/// next to a page of diagnostics. Further graphs are omitted.
pub(crate) const GRAPHS_SIZE_BYTES_MAX: usize = 512 * 1024;
/// Maximum number of skip reasons in one response, across all journeys: more than a user reads.
/// Only the most frequent are returned.
pub(crate) const SKIP_REASONS_SHOWN_MAX: usize = 1_000;
/// The same limit for a response to another node. It is higher because a reason that is rare on
/// each node can be frequent in total.
pub(crate) const SKIP_REASONS_PER_FORWARD_MAX: usize = 10 * SKIP_REASONS_SHOWN_MAX;
/// Maximum number of stopped queues in one response: a few hundred KiB next to a page of dead
/// letters. One last item counts the rest.
pub(crate) const STOPPED_QUEUES_SHOWN_MAX: usize = 500;
/// Maximum credit of one worker: the number of effects that it can hold without an outcome. The
/// stream's buffer has room for this many effects. A grant that would exceed the limit is reduced.
pub(crate) const WORKER_CREDIT_MAX: u32 = 10_000;
/// Credit of a worker whose subscription specifies none.
pub(crate) const WORKER_CREDIT_DEFAULT: u32 = 100;
/// Time without a dispatch after which credit that no partition holds is considered lost and is
/// granted again. It is longer than a claim waits in a mailbox.
pub(crate) const CREDIT_LOST_AFTER: TimeSpan = TimeSpan::from_secs(60);
/// Maximum number of pending outcomes on one worker stream: one for each effect that the worker can
/// hold. At the limit, the stream applies backpressure.
pub(crate) const OUTCOMES_HELD_MAX: usize = WORKER_CREDIT_MAX as usize;
/// Capacity of the queue of messages to one worker. When it is full, dispatch waits. The worker's
/// credit bounds the claims that wait behind the queue.
pub(crate) const WORKER_MESSAGES_QUEUED_MAX: usize = 1_024;
/// Maximum number of dead letters or quarantined commands that one call replays or discards: a few
/// batches of work, and a response of a few hundred KiB. A longer list of IDs is rejected. A call
/// with a filter reports that more items remain.
pub(crate) const INCIDENTS_PER_CALL_MAX: usize = 1_000;
/// Page size for scanning the customers that have dead letters or quarantined commands.
pub(crate) const INCIDENT_CUSTOMERS_AT_ONCE: usize = 64;
/// Duration of an API worker's claim: the time that it has for an effect before the effect is
/// offered again. It is longer than any provider call, and short enough that a dead worker's
/// effects are still relevant when they are redelivered.
pub(crate) const CLAIM_SPAN: TimeSpan = TimeSpan::from_secs(30);
/// Maximum number of concurrent calls (HTTP/2 streams) on one connection. Further calls wait in the
/// client.
pub(crate) const CONNECTION_STREAMS_MAX: u32 = 1_024;
/// Time budget for counting the effects that workers hold, while an operator waits. After it, the
/// count is reported as partial.
pub(crate) const UNANSWERED_COUNT_MAX: Duration = Duration::from_secs(1);
/// Interval between such counts while a pause or stop waits until no earlier claim can still be
/// dispatched.
pub(crate) const UNANSWERED_LOOK_PAUSE: Duration = Duration::from_millis(100);
/// Maximum number of customers scanned for one page of a list: a few tenths of a second when they
/// are on disk. The page then ends early, with a token to continue.
pub(crate) const CUSTOMERS_LOOKED_AT_PER_PAGE: usize = 10_000;
/// Number of entries of the query index that count as one scanned customer, because they take about
/// as long to read.
pub(crate) const INDEX_ENTRIES_PER_CUSTOMER: usize = 20;
/// Maximum number of customers that a lookup by address returns. Each one costs a read by key.
pub(crate) const FOUND_CUSTOMERS_MAX: usize = 100;
/// Maximum size of a searched name. Each of its words is compared with every scanned customer.
pub(crate) const SEARCHED_NAME_SIZE_BYTES_MAX: usize = 256;
/// Time budget for one page of a retry of parked instances, an operation preview or a restore
/// review: well below a caller's timeout. The page then ends, with a token to continue.
pub(crate) const RETRY_PAGE_MAX: Duration = Duration::from_secs(2);
/// Time budget for one page of a proofreading: long compared with compiling the request's files, and
/// short enough for a progress bar.
pub(crate) const PROOFREAD_PAGE_MAX: Duration = Duration::from_secs(1);
/// Time budget for one page of the report of a parallel run: short enough for a progress bar.
pub(crate) const COMPARISON_PAGE_MAX: Duration = Duration::from_secs(1);
/// Time limit of the search for the end of a send log before a journey goes live. An author waits
/// for it, and the search of a complete log ends at the first recent row.
pub(crate) const SEND_LOG_SEARCH_MAX: Duration = Duration::from_secs(10);
/// Number of customers outside the audience that a proofreading skips between two yields. They take
/// about as long as one copy.
pub(crate) const PROOFREAD_SKIPS_PER_YIELD: u32 = 32;
/// Maximum number of days of a warm-up that a proofreading returns: ten years.
pub(crate) const PROOFREAD_WARM_UP_DAYS_MAX: usize = 3_653;
/// Maximum length of the example of a proofreading problem. A render error can quote a long value.
pub(crate) const PROOFREAD_EXAMPLE_CHARS_MAX: usize = 256;
/// Interval at which a worker's credit is rebalanced across nodes. A broken stream to another node
/// is reopened after twice this interval.
pub(crate) const FORWARD_STREAM_PAUSE: Duration = Duration::from_millis(250);
/// Number of rebalances after which busy nodes give credit to nodes that have none. Credit can be
/// unused while it moves, so a lower number costs throughput.
pub(crate) const CREDIT_ROTATION_ROUNDS: u64 = 4;
/// How long a stream to another node is drained after its worker has disconnected, so that the node
/// can record the outcomes that it has received. The stream is then dropped.
pub(crate) const FORWARD_WIND_UP_MAX: Duration = Duration::from_secs(2);
/// Maximum bytes of a request that are read before it is admitted or rejected: enough for one event
/// with small properties, which starts with its workspace.
pub(crate) const PEEK_SIZE_BYTES_MAX: usize = 4 * 1024;
/// Maximum number of attempts to write an operator's change to a node or placement record that is
/// being modified concurrently. After the last attempt, the call fails.
pub(crate) const WRITE_ATTEMPTS_MAX: u32 = 5;
/// After a leadership transfer fails, how long to wait for the target to appear as leader anyway,
/// because a transfer may already have been in progress. After that, the failure is returned.
pub(crate) const TRANSFER_SEEN_MAX: Duration = Duration::from_secs(1);
/// How long to wait for an evicted connection to close before the next idle one is evicted. The
/// connection has no calls in progress, so it should close immediately.
pub(crate) const CONNECTION_CLOSE_MAX: Duration = Duration::from_millis(100);
/// Delay before accepting connections again after the process has run out of file descriptors.
pub(crate) const ACCEPT_PAUSE: Duration = Duration::from_millis(100);
/// Minimum interval between log messages about connections that are closed to admit new ones.
pub(crate) const CONNECTIONS_TOLD_INTERVAL: Duration = Duration::from_secs(60);
/// During shutdown, the idle time after which another node's ingest stream is considered drained
/// and is closed: a few round trips.
pub(crate) const STREAM_QUIET_SPAN: Duration = Duration::from_millis(100);
/// Maximum number of characters in a token's name, which describes the token's purpose. A longer
/// name is rejected.
pub(crate) const TOKEN_NAME_CHARS_MAX: usize = 64;
/// Page size of the audit log: at most a few hundred KiB.
pub(crate) const AUDIT_ENTRIES_PER_PAGE: usize = 500;
/// Timeout for another node's list of callers without a credential, which it reads from memory.
pub(crate) const ANONYMOUS_CALLERS_TIMEOUT: Duration = Duration::from_secs(2);
/// Maximum number of callers or journeys that an error names, because its text is sent in a header.
/// The others are counted.
pub(crate) const NAMES_PER_ERROR_MAX: usize = 10;
/// Interval at which an open stream revalidates its token. A revocation ends the stream within this
/// time.
pub(crate) const TOKEN_LOOK_INTERVAL: Duration = Duration::from_secs(1);
/// Capacity of the queue of a backup's progress messages. A backup never waits for a slow client,
/// so further messages are dropped.
pub(crate) const BACKUP_PROGRESS_MAX: usize = 16;
/// Default duration of a canary stage: long enough to detect steps that fail immediately.
pub(crate) const CANARY_BAKE_DEFAULT: TimeSpan = TimeSpan::from_hours(1);

/// Maximum size of the events in a customer's export. Together with the largest customer, the
/// export still fits in a request. Further events are omitted, and `events_complete` is false.
pub(crate) const EXPORTED_EVENTS_SIZE_BYTES_MAX: usize = 2 * 1024 * 1024;

/// How long an export reads the archive: less than a client's timeout. After that, the export is
/// returned with `events_complete` set to false.
pub(crate) const EXPORT_READS_FOR: Duration = Duration::from_secs(20);

/// Maximum difference between the stamps of two partitions. Each stays within 500 ms of the median
/// clock.
pub(crate) const CLOCKS_APART_MAX: TimeSpan = TimeSpan::from_secs(1);

/// Default lifetime of a privacy page link: about as long as people leave an email unread.
pub(crate) const LINK_VALID_FOR_DEFAULT: TimeSpan = TimeSpan::from_days(7);

/// Maximum lifetime of a privacy page link, because a single link cannot be revoked. A longer
/// lifetime is rejected.
pub(crate) const LINK_VALID_FOR_MAX: TimeSpan = TimeSpan::from_days(90);

/// Maximum size of a privacy page link, so that browsers and email clients accept the URL. A
/// request for a longer link is rejected.
pub(crate) const LINK_SIZE_BYTES_MAX: usize = 1_900;

/// Maximum number of concurrent privacy page requests per node. These requests need no API token,
/// so anyone can send them. Further requests are rejected.
pub(crate) const PRIVACY_PAGES_AT_ONCE: usize = 64;

/// Maximum number of messages listed on the privacy page. The export contains all retained
/// messages.
pub(crate) const OWN_MESSAGES_MAX: usize = 50;

/// Maximum size of a value that a customer corrects on the privacy page: enough for a postal
/// address. A longer value is rejected.
pub(crate) const CORRECTION_SIZE_BYTES_MAX: usize = 512;

/// Maximum number of customers with open effects that are scanned to list task queues, across all
/// partitions: about a second of work. With more, the list is marked as partial.
pub(crate) const TASK_HOLDERS_LOOKED_AT_MAX: usize = 50_000;

/// Maximum number of tasks in a list. Agents work from the top, so only the most urgent tasks are
/// returned.
pub(crate) const TASKS_LISTED_MAX: usize = 100;

/// Maximum number of lines returned for one task, so that a full list stays below the message size
/// limit. Further lines are omitted.
pub(crate) const TASK_LINES_MAX: usize = 60;

/// Maximum size of each of those lines. A longer line is truncated. See [`TASK_LINES_MAX`].
pub(crate) const TASK_LINE_SIZE_BYTES_MAX: usize = 500;

/// Duration of the claim on a task that is completed manually. It is short because the outcome
/// follows immediately.
pub(crate) const TASK_CLAIM_SPAN: TimeSpan = TimeSpan::from_secs(10);

/// Maximum size of a decision's context, which is stored with the customer until the outcome window
/// closes. A larger context is rejected.
pub(crate) const DECISION_CONTEXT_SIZE_BYTES_MAX: usize = 2 * 1024;

/// Maximum number of problems reported for one source record, which can hold thousands of events.
/// Further problems are omitted.
pub(crate) const RECORD_PROBLEMS_MAX: usize = 20;

/// How long a node waits for another node's received events. A frozen node then becomes a note.
pub(crate) const RECEIVED_EVENTS_TIMEOUT: Duration = Duration::from_secs(4);
/// How long a node waits for another node's journey entries, which are read from memory. It is part
/// of [`RECEIVED_EVENTS_TIMEOUT`].
pub(crate) const ENTRIES_TIMEOUT: Duration = Duration::from_secs(1);
/// How long before its recording an event can have been accepted, including clock skew.
pub(crate) const ENTRIES_LOOKBACK: TimeSpan = TimeSpan::from_secs(1);
/// How long a read of rejected events waits for the check of erasures. It is part of
/// [`RECEIVED_EVENTS_TIMEOUT`].
pub(crate) const REJECTED_READ_CHECK_TIMEOUT: Duration = Duration::from_secs(1);
/// How long the erasure status waits for the same check: half the timeout of a forwarded request.
pub(crate) const REJECTED_ERASURE_TIMEOUT: Duration = Duration::from_secs(5);
/// Size at which a page of rejected events ends. With one more event, it fits in an ingest request.
pub(crate) const REJECTED_PAGE_SIZE_BYTES_MAX: u32 = 2 * 1024 * 1024;
/// How long a replay retries events without progress. It covers an election.
pub(crate) const REPLAY_RETRY_WINDOW: Duration = Duration::from_secs(5);
/// How far the clock of the node that rejected an event may be ahead, for a replay to include it.
pub(crate) const REPLAY_CLOCK_SKEW_MAX: TimeSpan = TimeSpan::from_secs(5);

/// Minimum length of a password. Shorter ones can be guessed from a stolen hash.
pub(crate) const PASSWORD_CHARS_MIN: usize = 12;

/// Maximum length of a password: enough for any passphrase, and it fits in a small request.
pub(crate) const PASSWORD_CHARS_MAX: usize = 128;

/// Maximum size of a console's scheme and host, so that a user fits in one setting.
pub(crate) const CONSOLE_ORIGIN_SIZE_BYTES_MAX: usize = 200;

/// Maximum size of an uploaded image file: a photo from a camera. It fits a large request. A larger
/// file is rejected.
pub(crate) const IMAGE_UPLOAD_SIZE_BYTES_MAX: usize = 15 * 1024 * 1024;

/// Maximum size of an image's file name, as in most file systems. A longer name is rejected.
pub(crate) const IMAGE_NAME_SIZE_BYTES_MAX: usize = 255;

/// Maximum size of an image's decoded pixels, at four or more bytes each: a photo from a 50-megapixel
/// phone. A larger image is rejected before it is decoded.
pub(crate) const IMAGE_DECODED_SIZE_BYTES_MAX: u64 = 200 * 1024 * 1024;

/// Memory that a PNG's decompressed metadata may take beyond twice the size of its file.
pub(crate) const PNG_METADATA_SIZE_BYTES_MAX: u64 = 8 * 1024 * 1024;

/// Maximum width of a scaled image: twice the width of an email, for high-density screens.
pub(crate) const IMAGE_WIDTH_MAX: u32 = 1_200;

/// The width of an email. An image is not scaled below it to fit the size of a stored image.
pub(crate) const EMAIL_WIDTH: u32 = 600;

/// Maximum height of a scaled image: the most that JPEG decoders read.
pub(crate) const IMAGE_HEIGHT_MAX: u32 = 65_500;

/// Maximum pixels in all frames of an animation that is converted to a GIF, which bounds the time of
/// an upload. A larger animation is rejected.
pub(crate) const ANIMATION_PIXELS_MAX: u64 = 100_000_000;

/// Maximum size of a PNG that keeps its pixels, such as a logo. A larger PNG is scaled down, and
/// becomes a JPEG if it is still larger and has no transparency.
pub(crate) const SMALL_PNG_SIZE_BYTES_MAX: usize = 256 * 1024;

/// Maximum size of a stored image, which every recipient of an email downloads. A larger GIF is
/// rejected. Other images are rejected if they are still larger at the width of an email.
pub(crate) const IMAGE_SIZE_BYTES_MAX: usize = 1_400 * 1024;

/// Failed calls of one caller that a node records in the audit log in 24 hours. Each has two entries.
/// The consent changes of a caller without the role `care` have the same limit.
pub(crate) const AUDITED_FAILED_CALLS_PER_DAY: usize = 100;

/// The same in 30 days. A caller then needs over a year to fill the log through one node.
pub(crate) const AUDITED_FAILED_CALLS_PER_MONTH: usize = 250;

/// Sign-ins of one user that a node records in the audit log in 24 hours. Failed sign-ins have the
/// same limit, which has room for two lockouts. It also limits a user's account changes.
pub(crate) const AUDITED_SIGN_INS_PER_DAY: usize = 25;

/// The same in 30 days: more than a person needs, because a session lasts a week.
pub(crate) const AUDITED_SIGN_INS_PER_MONTH: usize = 100;

/// Failed sign-ins of all email addresses that a node records in the audit log in 30 days. Strangers
/// then need over a year to fill the log through one node.
pub(crate) const AUDITED_FAILED_SIGN_INS_PER_MONTH: usize = 500;

/// Failed sign-ins per email address within [`SIGN_IN_WINDOW`], from one client address or one known
/// device. Typing errors need fewer.
pub(crate) const SIGN_IN_ATTEMPTS_MAX: usize = 10;

/// Failed sign-ins per email address from all unknown devices. It bounds distributed guessing, and
/// one client cannot reach it.
pub(crate) const UNKNOWN_DEVICES_ATTEMPTS_MAX: usize = 30;

/// Failed sign-ins per user from all known devices. One stolen device token cannot reach it.
pub(crate) const KNOWN_DEVICES_ATTEMPTS_MAX: usize = 50;

/// Failed sign-ins per client address for all email addresses: enough for an office behind one address.
pub(crate) const CLIENT_ATTEMPTS_MAX: usize = 100;

/// Sign-ins from unknown devices that can wait for a password check. Further ones are rejected, so
/// that a flood holds no connections.
pub(crate) const SIGN_INS_WAITING_MAX: usize = 32;

/// Password reset emails per user and node within [`SIGN_IN_WINDOW`], since anybody can ask for one.
pub(crate) const RESET_EMAILS_MAX: usize = 3;

/// The time for which attempts are counted. It is also the longest lockout.
pub(crate) const SIGN_IN_WINDOW: TimeSpan = TimeSpan::from_secs(15 * 60);

/// Number of counters of attempts, which bounds the memory. Each counter of an email address costs a
/// password hash, and a node computes fewer within [`SIGN_IN_WINDOW`].
pub(crate) const ATTEMPT_COUNTERS_MAX: usize = 200_000;

/// Number of passwords that are hashed at once. Each takes a core and 19 MiB.
pub(crate) const PASSWORD_HASHES_AT_ONCE: usize = 1;

/// Lifetime of a session and of an admin's password link: a working week with its weekend.
pub(crate) const SESSION_LIFETIME: TimeSpan = TimeSpan::from_days(7);

/// Lifetime of a link that the user has asked for, and is waiting for.
pub(crate) const RESET_LINK_LIFETIME: TimeSpan = TimeSpan::from_hours(1);

/// The memory of a call that compiles documents. The limits of one check keep it below this size.
pub(crate) const COMPILE_MEMORY_BYTES: usize = 64 * 1024 * 1024;
/// The estimated memory of a call that scans or samples customers, including its response.
pub(crate) const SCAN_MEMORY_BYTES: usize = 8 * 1024 * 1024;
/// Customers with open effects that are read in each partition to explain why a broadcast waits.
/// Its page asks every two seconds, and the messages that stay behind soon fill the sample.
pub(crate) const WAITING_CUSTOMERS_SAMPLED_MAX: usize = 64;
