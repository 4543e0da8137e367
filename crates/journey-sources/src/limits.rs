//! Limits, timeouts and intervals of event sources.

use std::time::Duration;

use journey_types::limits::{POSITIONS_TAKEN_MAX, REJECTED_PER_ADVANCE_MAX};

/// Maximum number of events sent, and of records fetched, at a time: one API request. Further
/// events go into the next request.
pub(crate) const EVENTS_AT_ONCE_MAX: usize = 1_000;
/// Size of events at which a request is closed. Values may be encoded twice, and a request holds at
/// most 4 MiB.
pub(crate) const EVENTS_AT_ONCE_SIZE_BYTES_MAX: usize = 512 * 1024;
/// Target size of one fetch from a source. A larger record is fetched alone.
pub(crate) const READ_SIZE_BYTES_TARGET: usize = 1024 * 1024;
/// Maximum size of one record, equal to the limit for one JSON value in a file. A larger record is
/// rejected with `record_too_large`.
pub(crate) const RECORD_SIZE_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Maximum number of events in one record. All of them are in memory at once, and a gzip record can
/// hold any number. A record with more is rejected with `too_many_events`.
pub(crate) const EVENTS_PER_RECORD_MAX: usize = 50_000;
/// Maximum size of a Kafka response. It is large because a broker always sends a whole record
/// batch. A larger response fails the read. A batch that is larger after decompression is rejected
/// with `unreadable_batch`.
pub(crate) const KAFKA_RESPONSE_SIZE_BYTES_MAX: usize = 100 * 1024 * 1024;
/// Decompressed size after which the remaining batches of a Kafka fetch are left for the next one.
/// It bounds memory, and usual compression ratios stay below it.
pub(crate) const KAFKA_DECODED_SIZE_BYTES_TARGET: usize = 32 * READ_SIZE_BYTES_TARGET;

/// Maximum number of outbox events that are sent before their turn to keep a customer's order.
/// Partitions remember their positions, for all sources together at most `POSITIONS_TAKEN_MAX`.
/// Further events follow transaction order, with a warning.
pub(crate) const EVENTS_SENT_EARLY_MAX: usize = POSITIONS_TAKEN_MAX / 10;
/// Maximum number of unread outbox rows that one query searches for the lowest ID, so that the
/// query finishes in time on any backlog. Only a transaction with more rows can hide that ID.
pub(crate) const OUTBOX_ROWS_SEARCHED_MAX: u64 = 1_000_000;
/// Maximum number of missing IDs that count as unused after an outbox was seen empty and then not
/// watched. A Postgres crash skips up to 32, and each rollback a few. A larger gap stops the
/// source.
pub(crate) const OUTBOX_GAP_MAX: u64 = 100;

/// Maximum number of events and rejected records between two watermark advances. Reaching it forces
/// an advance. Each advance costs an entry in every partition, and until then the partitions
/// remember every position.
pub(crate) const ITEMS_PER_ADVANCE_MAX: usize = REJECTED_PER_ADVANCE_MAX;
/// Interval between watermark advances while a source delivers records.
pub(crate) const ADVANCE_INTERVAL: Duration = Duration::from_secs(1);
/// Timeout of the final watermark advance when a source stops. Without that advance, some records
/// are read again and deduplicated.
pub(crate) const LAST_ADVANCE_MAX: Duration = Duration::from_secs(1);
/// Interval at which an idle source checks whether an operator has moved its watermarks.
pub(crate) const WATERMARK_POLL_INTERVAL: Duration = Duration::from_secs(3);

/// Timeout for connecting to one server. After it, the next server is tried.
pub(crate) const CONNECT_MAX: Duration = Duration::from_secs(5);
/// Timeout of every reader operation, because a frozen server does not close its connections. After
/// it, the source fails and restarts.
pub(crate) const OPERATION_TIMEOUT: Duration = Duration::from_secs(30);
/// Long-poll timeout: how long a server holds a fetch while it has no records.
pub(crate) const POLL_WAIT: Duration = Duration::from_millis(200);
/// Interval between polls for information that changes slowly or is expensive: a topic's partitions
/// and the number of waiting outbox rows.
pub(crate) const STATUS_POLL_INTERVAL: Duration = Duration::from_secs(2);
/// Maximum gap between two reads. After a longer gap, the topic, stream or table may have been
/// replaced, so the reader restarts and verifies it again.
pub(crate) const UNWATCHED_MAX: Duration = Duration::from_secs(5);
/// Maximum number of outbox rows that are counted for the lag: a few milliseconds of database time.
/// A larger lag is reported as this value.
pub(crate) const LAG_COUNTED_MAX: u64 = 100_000;
/// How long an open transaction must hold back records before this is reported. Shorter delays are
/// normal.
pub(crate) const HELD_BACK_REPORT_AFTER: Duration = Duration::from_secs(2);

/// Initial backoff after a source fails. It doubles with each consecutive failure.
pub(crate) const BACKOFF_INITIAL: Duration = Duration::from_millis(100);
/// Maximum backoff after a failure, which is the longest that a repaired source stays idle.
pub(crate) const BACKOFF_MAX: Duration = Duration::from_secs(3);
/// Delay before resending a request that the cluster rejected as retryable, unless the cluster
/// suggests a longer delay.
pub(crate) const RESEND_DELAY: Duration = Duration::from_millis(50);
/// How long the cluster may accept nothing before the source is reported as failing: a few
/// elections.
pub(crate) const STALL_MAX: Duration = Duration::from_secs(10);

/// Maximum number of files in a directory whose sizes are monitored. The first files by name are
/// monitored, and the rest follow later.
pub(crate) const FILES_WATCHED_MAX: usize = 10_000;
/// Maximum number of processed files that are still monitored for late writes. The oldest is
/// evicted first.
pub(crate) const READ_FILES_WATCHED_MAX: usize = 64;
/// Factor by which a file that ends in the middle of a line must stay unchanged longer before it is
/// read. Its writer has most likely only paused.
pub(crate) const UNFINISHED_REST_FACTOR: u32 = 12;

const _: () = assert!(
    EVENTS_AT_ONCE_MAX <= ITEMS_PER_ADVANCE_MAX,
    "what is sent at once fits into one advance"
);
