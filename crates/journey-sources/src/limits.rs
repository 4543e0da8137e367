//! Bounds of sources, each with its reason.

use std::time::Duration;

use journey_types::limits::SET_ASIDE_PER_ADVANCE_MAX;

/// Events that are sent at once, and records that are asked for at once: one request of the API.
pub(crate) const EVENTS_AT_ONCE_MAX: usize = 1_000;
/// Bytes of the events that are sent at once: values may travel twice, in a request of 4 MiB.
pub(crate) const EVENTS_AT_ONCE_SIZE_BYTES_MAX: usize = 512 * 1024;
/// Bytes of records that are asked for at once; a larger record comes alone.
pub(crate) const READ_SIZE_BYTES_TARGET: usize = 1024 * 1024;
/// Bytes of one record: as one JSON value of a file.
pub(crate) const RECORD_SIZE_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Events of one record: all of them are in memory at once, and gzip may hold any number.
pub(crate) const EVENTS_PER_RECORD_MAX: usize = 50_000;
/// Bytes of an answer of a Kafka broker, which sends a batch of records whole.
pub(crate) const KAFKA_ANSWER_SIZE_BYTES_MAX: usize = 100 * 1024 * 1024;

/// Events and records set aside between two advances: each costs an entry in every partition, and
/// until then partitions remember each position.
pub(crate) const ITEMS_PER_ADVANCE_MAX: usize = SET_ASIDE_PER_ADVANCE_MAX;
/// Time between two advances while something is read.
pub(crate) const ADVANCE_INTERVAL: Duration = Duration::from_secs(1);
/// How long a source that stops tries to say how far it has come. Without it some is read twice.
pub(crate) const LAST_ADVANCE_MAX: Duration = Duration::from_secs(1);
/// Time between two looks whether an operator has moved the watermarks of a source that is idle.
pub(crate) const WATERMARK_LOOK_INTERVAL: Duration = Duration::from_secs(3);

/// How long one server may take to let a reader in; then the next one is tried.
pub(crate) const CONNECT_MAX: Duration = Duration::from_secs(5);
/// How long any step of a reader may take: a server that is frozen closes no connection.
pub(crate) const ANSWER_MAX: Duration = Duration::from_secs(30);
/// How long a server holds a request back while it has nothing.
pub(crate) const POLL_WAIT: Duration = Duration::from_millis(200);
/// Time between two looks at what changes slowly or costs much: partitions of a topic, rows that
/// wait.
pub(crate) const SURVEY_INTERVAL: Duration = Duration::from_secs(2);
/// A history that was not looked at for so long may be another one by now: it is checked again.
pub(crate) const UNWATCHED_MAX: Duration = Duration::from_secs(5);
/// Rows of an outbox that are counted for its lag: some milliseconds of its database.
pub(crate) const LAG_COUNTED_MAX: u64 = 100_000;
/// Rows that a transaction holds back for less are the ordinary way of things.
pub(crate) const HELD_BACK_TOLD_AFTER: Duration = Duration::from_secs(2);

/// The pause after the first failure; it doubles.
pub(crate) const FAILURE_PAUSE_FIRST: Duration = Duration::from_millis(100);
/// The longest pause: what a mended source waits at most.
pub(crate) const FAILURE_PAUSE_MAX: Duration = Duration::from_secs(3);
/// The pause before what the cluster has refused for now is sent again, unless it names a longer
/// one.
pub(crate) const RESEND_PAUSE: Duration = Duration::from_millis(50);
/// How long the cluster may take nothing before the source counts as failing: a few elections.
pub(crate) const STALL_MAX: Duration = Duration::from_secs(10);

/// Files of a folder whose sizes are watched, the first by name; the others come later.
pub(crate) const FILES_WATCHED_MAX: usize = 10_000;
/// Files that were read and are watched for a writer who goes on.
pub(crate) const READ_FILES_WATCHED_MAX: usize = 64;
/// A file that ends in the middle of a line must rest so many times longer: its writer has most
/// likely paused.
pub(crate) const UNFINISHED_REST_FACTOR: u32 = 12;

const _: () = assert!(
    EVENTS_AT_ONCE_MAX <= ITEMS_PER_ADVANCE_MAX,
    "what is sent at once fits into one advance"
);
