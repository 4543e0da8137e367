//! Limits of a partition's replica: checkpoints, the cache, snapshots and cross-partition messages.

use journey_types::TimeSpan;

/// Number of customers at which a step of a checkpoint ends, unless as many again complete a slot.
/// A step takes about a millisecond, so a checkpoint can be throttled finely and stopped promptly.
pub const CHECKPOINT_CUSTOMERS_MAX: usize = 64;

/// Size at which one step of a checkpoint ends: one customer of the maximum size.
pub const CHECKPOINT_SIZE_BYTES_MAX: usize = 1024 * 1024;

/// Number of rows in one step of a scrub. A step takes milliseconds, so the scrub can be paced
/// finely.
pub const SCRUB_ROWS_MAX: usize = 256;

/// Percentage of the row size limit to which a customer stored in several rows must shrink before
/// it is stored in one row again. This hysteresis keeps a customer near the limit from changing its
/// layout with every write.
pub const INLINE_AGAIN_PERCENT: usize = 75;

/// Size of the decisions that are retained per customer outside its state. Older segments are
/// deleted. Cleanup runs only occasionally, so the value is several segments below the limit of
/// 64 KiB.
pub const TIMELINE_SIZE_BYTES_MAX: usize = 56 * 1024;

/// Retention of those decisions: as long as questions about a past decision are likely. Older
/// segments are hidden, and deleted at the next cleanup.
pub const TIMELINE_SPAN: TimeSpan = TimeSpan::from_days(90);

/// Number of new timeline segments between two cleanups. A cleanup reads all of the customer's
/// segments.
pub const TIMELINE_SEGMENTS_PER_LOOK: u64 = 24;

/// Maximum number of stale index rows queued for the checkpointer to delete. There should be none.
/// Further rows are queued when a reader encounters them again.
pub const STALE_ROWS_MAX: usize = 256;

/// A timer's index row is rewritten with the timer if the row is due within this time. A more
/// distant row stays in place when its timer is postponed. The value covers the range that the
/// leader keeps in memory, so the leader finds few rows to reindex.
pub const TIMER_ROWS_MOVE_WITHIN: TimeSpan = TimeSpan::from_hours(8 * 24);

/// Every replica keeps index rows for the timers that are due within this time. It exceeds the week
/// that a leader loads by three days, so a leader need not index timers after a stop over a
/// weekend.
pub const TIMER_HORIZON_AHEAD_MIN: TimeSpan = TimeSpan::from_days(10);

/// How much further than needed the timer horizon moves. Each move reads all head rows, so a longer
/// step means fewer scans and more index rows.
pub const TIMER_HORIZON_STEP: TimeSpan = TimeSpan::from_days(7);

/// Maximum number of timer rows that are reindexed to their due time while the replica is locked: a
/// few milliseconds of writing. The rest follow in later calls.
pub const TIMERS_FILED_AT_ONCE: usize = 64;

/// Maximum number of retired versions named in one catalog adoption: a few tens of KiB in the
/// entry. Further versions, which an old data directory may have, follow in later adoptions.
pub const RETIRED_PER_ADOPTION_MAX: usize = 1_000;

/// Estimated memory of a cached customer beyond its state: its slot in the replica's table, its
/// entries in the indexes of dirty customers, and allocator overhead.
pub const RESIDENT_OVERHEAD_BYTES: usize = 216;

/// Number of changes between two measurements of a cached state's size. A measurement traverses the
/// whole state, and one change adds little.
pub const CHANGES_BETWEEN_MEASURES: u8 = 4;

/// A change with more facts than this is always measured. One `identify` can multiply the size of a
/// state.
pub const UNMEASURED_FACTS_MAX: u64 = 10;

/// Idle time after which a customer's next turn counts as a transient activation. Under memory
/// pressure, the state is then packed right after the turn. A less active customer loses a few
/// microseconds per turn, and a node cannot keep many more active customers unpacked.
pub const TRANSIENT_AFTER_IDLE: TimeSpan = TimeSpan::from_ms(20);

/// Maximum state size for a transient activation. Packing processes the whole state, but a turn
/// touches little of a large one, so a larger state stays unpacked.
pub const TRANSIENT_SIZE_BYTES_MAX: usize = 4 * 1024;

/// Maximum size of a state that is packed when its last effect is settled: a few emails in the
/// message log. Packing a larger one would cost more than sending the message.
pub const SETTLED_SIZE_BYTES_MAX: usize = 128 * 1024;

/// The cache is crowded, which enables transient activations, when its budget per cached customer
/// falls below this size. Small unpacked states would then fill most of the budget. While they fit,
/// they stay unpacked, which saves about a tenth of the CPU time per event. The test counts
/// customers instead of bytes, because packing reduces their size.
pub const CROWDED_BELOW_BYTES_EACH: usize = 4 * 1024;

/// A cache of any size is crowded above this many customers. Further unpacked states would cost
/// more time in CPU cache misses than packing does, and several times the memory.
pub const CROWDED_ABOVE_CUSTOMERS: usize = 10_000;

/// A cache is also crowded while its unpacked states take this much memory. A customer with traits
/// is several times as large as the ones that [`CROWDED_ABOVE_CUSTOMERS`] allows for.
pub const CROWDED_ABOVE_LIVE_BYTES: usize = 16 * 1024 * 1024;

/// Idle time after which the leader passivates a customer in a crowded cache. The leader's copy
/// would otherwise keep the unpacked state in memory after the replica has packed it.
pub const PASSIVATED_AFTER_IDLE: TimeSpan = TimeSpan::from_secs(2);

/// Divisor of the cache budget that gives the memory reserved for unpacked states under any
/// pressure. Customers in active use must not be packed and unpacked at every step.
pub const LIVE_PART_OF_MEMORY: usize = 64;

/// Divisor of the cache budget that gives the memory reserved for clean customers, whose rows are
/// up to date. The state that a turn reads must still be cached when its facts are applied, a few
/// batches later.
pub const CLEAN_PART_OF_MEMORY: usize = 16;

/// Divisor of the cache budget that gives the most memory for the query index. The cache uses
/// whatever the index leaves.
pub const INDEX_PART_OF_MEMORY: usize = 3;

/// Estimated memory of an entry of the query index beyond its data: reference counts and allocator
/// overhead.
pub const INDEX_ENTRY_OVERHEAD_BYTES: usize = 48;

/// One in this many states that a replica adopts from its local leader is verified by replaying the
/// facts. Debug builds verify every state. A mismatch stops the partition instead of spreading
/// unnoticed.
pub const ADOPTIONS_PER_CHECK: u64 = 1_024;
/// Size at which a snapshot chunk is closed. A chunk takes a few milliseconds to send, and is far
/// below the message size limit.
pub const SNAPSHOT_CHUNK_SIZE_BYTES_MAX: usize = 256 * 1024;

/// Number of customers that a snapshot decodes before it locks the replica to check its side table.
pub const SNAPSHOT_PAGE_CUSTOMERS_MAX: usize = 64;

/// Maximum size of a snapshot record: a customer of the maximum size with all its remembered event
/// IDs, plus headroom. A snapshot with a larger record is rejected.
pub const SNAPSHOT_RECORD_SIZE_BYTES_MAX: usize = 8 * 1024 * 1024;

/// Number of buffered rows at which the receiver of a snapshot writes them to storage.
pub const SNAPSHOT_ROWS_MAX: usize = 512;

/// Maximum number of snapshots that are read from one replica for other replicas: one for a new
/// replica, and one more. Further requests are rejected and must be retried.
pub const SNAPSHOT_STREAMS_MAX: usize = 2;

/// Maximum size of the old states that one snapshot keeps in memory for customers that change
/// before it has read them. Each becomes a separate copy when the applier changes the customer.
/// Above the limit, further states spill to disk.
pub const SNAPSHOT_SIDE_TABLE_BYTES_MAX: usize = 32 * 1024 * 1024;

/// Divisor of the replica's cache size that gives a lower limit for a node with little memory.
pub const SIDE_TABLE_PART_OF_MEMORY: usize = 8;

/// Estimated memory of a side table entry beyond its state's encoded size. The state is unpacked.
pub const SNAPSHOT_SAVED_OVERHEAD_BYTES: usize = 2 * 1024;

const _: () = assert!(
    CHECKPOINT_CUSTOMERS_MAX >= 1 && CHECKPOINT_SIZE_BYTES_MAX >= 1,
    "a step of the checkpointer makes progress"
);

/// Maximum number of cross-partition messages sent to one customer at a time: half of its mailbox.
/// The rest follow later.
pub const RELAY_MESSAGES_AT_ONCE: usize = 32;

/// Maximum number of event ID rows that a merge transfers, newest first. They hold 8,192 IDs, an
/// eighth of a customer's limit. Older IDs are still deduplicated under their original identifier.
pub const ID_SEGMENTS_MOVED_MAX: usize = 512;

/// Maximum number of customers queued for one lane of the relay: a few MiB. Further senders are
/// queued by their resend timers, or by a recovery.
pub const SENDERS_WAITING_MAX: usize = 16_384;

/// Number of senders that the relay or a recovery reads from one partition at a time. That takes a
/// few milliseconds.
pub const SENDERS_TAKEN_AT_ONCE: usize = 256;

/// How long a cross-partition message waits for its receiver to reach the backup mark that its
/// sender has passed. A backup marks all partitions at once, so the wait is short. After it, the
/// receiving partition journals the mark itself.
pub const MARK_AWAITED_FOR: std::time::Duration = std::time::Duration::from_secs(1);

/// Customers with changed consent that a replica remembers between two polls of the restore log,
/// which are seconds apart. Above the limit, the restore log scans the partition instead.
pub const CONSENT_CHANGES_MAX: usize = 4_096;

/// Target size of one import of a slot move. A slot of a cluster with ten million customers needs
/// a few imports, and each is far below the size limit of an entry.
pub const IMPORT_SIZE_BYTES_TARGET: usize = 256 * 1024;
/// Maximum number of segments of event IDs in one item of an import: about 200 KiB.
pub const IMPORT_ID_SEGMENTS_MAX: usize = 512;
/// Maximum number of source positions in one import: at most about 200 KiB.
pub const IMPORT_POSITIONS_MAX: usize = 4_096;
/// Maximum number of moved customers whose cross-partition messages the target relays at once. The
/// others resend theirs on a timer. It keeps the last record of a move below 512 KiB.
pub const MOVED_SENDERS_MAX: usize = 1_024;
