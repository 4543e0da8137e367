//! Bounds of a partition, each with its reason.

use journey_types::TimeSpan;

/// Customers that the checkpointer writes between two looks at the replica: rows of about a
/// millisecond's writing, so that a pass can be paced finely and a stop is never far.
pub const CHECKPOINT_CUSTOMERS_MAX: usize = 64;

/// Bytes of customers that the checkpointer writes between two looks at the replica: one customer
/// of the largest size.
pub const CHECKPOINT_SIZE_BYTES_MAX: usize = 1024 * 1024;

/// How far below the limit of a row, in percent of it, a customer must shrink before it goes back
/// into one row from several: a customer that is just about as long as a row does not change its
/// form with every write.
pub const INLINE_AGAIN_PERCENT: usize = 75;

/// Bytes of decisions that are kept of one customer beside its state, some segments less than
/// 64 KiB: old ones are looked for only now and then.
pub const TIMELINE_SIZE_BYTES_MAX: usize = 56 * 1024;

/// How long they are kept: as long as anybody asks what became of something.
pub const TIMELINE_SPAN: TimeSpan = TimeSpan::from_days(90);

/// Segments after which old ones are looked for: the look reads all of them.
pub const TIMELINE_SEGMENTS_PER_LOOK: u64 = 24;

/// Stale index rows remembered for the checkpointer to remove. There should be none: a reader that
/// meets more will meet the rest again.
pub const STALE_ROWS_MAX: usize = 256;

/// A timer's row moves with the timer where it lies nearer ahead than this; further ahead it stays
/// when the timer moves further. As far as the leader keeps timers in memory, so that it finds few
/// that are to be filed anew.
pub const TIMER_ROWS_MOVE_WITHIN: TimeSpan = TimeSpan::from_hours(8 * 24);

/// Timer rows put where their timers are due in one go, while the replica is locked: some
/// milliseconds of writing.
pub const TIMERS_FILED_AT_ONCE: usize = 64;

/// Retired versions that one adoption of a catalog names: some ten KiB of an entry. More of them,
/// as an old data folder may hold, go with the next adoptions.
pub const RETIRED_PER_ADOPTION_MAX: usize = 1_000;

/// What a customer takes in memory beyond its body: its place in the replica's table, its entries in
/// the indexes of dirty customers, and what the allocator adds.
pub const RESIDENT_OVERHEAD_BYTES: usize = 216;

/// A state in memory is measured after so many changes: measuring walks over all of it, and one
/// change adds little.
pub const CHANGES_BETWEEN_MEASURES: u8 = 4;

/// After so long a silence a customer's turn is taken for its only one: whoever comes less often
/// loses some microseconds each time, and a node cannot keep many who come more often.
pub const GUEST_AFTER_SILENCE: TimeSpan = TimeSpan::from_ms(20);

/// The largest state that is packed after each turn: packing goes over all of a state, and a turn
/// over little of a large one.
pub const GUEST_SIZE_BYTES_MAX: usize = 4 * 1024;

/// Memory is crowded once there are more customers in it than one for each so many bytes, so that
/// small states would take an eighth of it: among more of them, fetching a state costs nearly as much
/// as unpacking it. By their number, since their size falls as they are packed.
pub const CROWDED_BELOW_BYTES_EACH: usize = 24 * 1024;

/// Of the memory that customers may take, one part in so many is kept for states, however many
/// others press: those in hand must not be packed and unpacked at every step.
pub const LIVE_PART_OF_MEMORY: usize = 64;

/// Of the memory that customers may take, one part in so many is kept for those whose rows are up
/// to date, however many others press: what a turn reads must still be there when its facts are
/// applied, a few batches later.
pub const CLEAN_PART_OF_MEMORY: usize = 16;

/// Of the states that a replica takes over from its own leader, one in so many is held against its
/// facts (in debug builds every one): a decision that is not what its facts make stops the
/// partition instead of spreading unseen.
pub const ADOPTIONS_PER_CHECK: u64 = 1_024;
/// Bytes of one chunk of a snapshot: a few milliseconds of a link, far below a message's limit.
pub const SNAPSHOT_CHUNK_SIZE_BYTES_MAX: usize = 256 * 1024;

/// Customers that a snapshot reads at a time, since the replica is locked meanwhile: about a
/// millisecond.
pub const SNAPSHOT_PAGE_CUSTOMERS_MAX: usize = 64;

/// The longest record of a snapshot: a customer of the largest size with all its remembered event
/// ids, with room.
pub const SNAPSHOT_RECORD_SIZE_BYTES_MAX: usize = 8 * 1024 * 1024;

/// Rows that a receiver of a snapshot keeps before it writes them.
pub const SNAPSHOT_ROWS_MAX: usize = 512;

/// Snapshots read from one replica at a time: one for a replica that is being made, one for
/// another.
pub const SNAPSHOT_STREAMS_MAX: usize = 2;

/// What one stream may keep of customers that change before it has read them: old states, which are
/// copies as soon as the applier goes on with them.
pub const SNAPSHOT_SIDE_TABLE_BYTES_MAX: usize = 32 * 1024 * 1024;

/// What an entry of the side table takes beside the state.
pub const SNAPSHOT_SAVED_OVERHEAD_BYTES: usize = 512;

const _: () = assert!(
    CHECKPOINT_CUSTOMERS_MAX >= 1 && CHECKPOINT_SIZE_BYTES_MAX >= 1,
    "a step of the checkpointer makes progress"
);

/// Parcels that go to one customer at once: half of its mailbox.
pub const PARCELS_AT_ONCE: usize = 32;

/// Rows of event ids that a merge takes along, the newest: 8,192 ids, an eighth of what a customer may
/// have. Older ones stay known under the identifier that they named.
pub const ID_SEGMENTS_MOVED_MAX: usize = 512;

/// Customers with parcels that wait for the courier; the others are found by their timers.
pub const SENDERS_WAITING_MAX: usize = 16_384;

/// How long a parcel waits for the backup that its sender has passed to reach its receiver: all partitions
/// are asked at once.
pub const MARK_AWAITED_FOR: std::time::Duration = std::time::Duration::from_secs(1);

/// Customers that a search for erased ones takes while it has the replica locked: about a millisecond.
pub const CUSTOMERS_SEARCHED_AT_ONCE: usize = 256;
