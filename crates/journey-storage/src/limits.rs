//! Limits of the storage layer. Compile-time assertions check the relations between them.

/// Maximum size of a key. A key holds a workspace ID and a customer ID of up to 256 bytes each, and
/// a few numbers. The rest is headroom. A write with a longer key fails with `KeyTooLarge`.
pub const KEY_SIZE_BYTES_MAX: usize = 1_024;

/// Maximum size of a value in the log database. A Raft entry of 48 KiB fits in one row, and larger
/// entries are stored in chunks. A write with a larger value fails with `ValueTooLarge`.
pub const LOG_VALUE_SIZE_BYTES_MAX: usize = 64 * 1024;

/// Maximum size of a value in the state database. Most customer rows are far smaller, and rewriting
/// a row costs its whole leaf page. A write with a larger value fails with `ValueTooLarge`.
pub const STATE_VALUE_SIZE_BYTES_MAX: usize = 4 * 1024;

/// Bytes that encryption adds to a value.
pub use crate::encryption_key::ENCRYPTION_OVERHEAD_BYTES;

/// Maximum bytes added to a value in the state database before it is written. The customer's
/// address (at most the size of a key) and its length are stored with the value, and all of it is
/// encrypted.
pub const ENCRYPTED_ROW_OVERHEAD_BYTES: usize = ENCRYPTION_OVERHEAD_BYTES + KEY_SIZE_BYTES_MAX + 2;

/// Maximum number of trees that keep the rows read beyond the end of a page. Rarely do more readers
/// scan customers at once. Each tree keeps at most one slot, which takes a few MiB with ten million
/// customers. At the limit, all read-ahead rows are dropped.
pub(crate) const TREES_READ_AHEAD_MAX: usize = 16;

/// Number of rows per step when rows from an earlier release are migrated, or rows are
/// re-encrypted. Writers wait during a step, for about 60 µs per row.
pub(crate) const ENCRYPTION_ROWS_PER_STEP: usize = 64;

/// Number of rows that a key renewal checks at a time. Readers and writers do not wait for it.
pub(crate) const RENEWAL_PAGE_ROWS: usize = 1_024;

/// Uncompressed size at which a block of head rows is closed: about ten small customers. Larger
/// blocks compress better, but reading one customer decompresses its whole block.
pub(crate) const BLOCK_SIZE_BYTES_TARGET: usize = 4 * 1024;

/// Size at which an index row of a slot is closed. It then describes about 750 head rows.
pub(crate) const INDEX_ROW_SIZE_BYTES_TARGET: usize = 3 * 1024;

/// Maximum size of a stored block: an almost full block, one more row of the maximum size, and
/// headroom for data that does not compress.
pub const BLOCK_VALUE_SIZE_BYTES_MAX: usize = 16 * 1024;

/// Minimum size of a value in a blob file. Compaction copies only a reference to such a value.
/// Smaller values are stored with their keys, which saves one read.
pub(crate) const BLOB_SIZE_BYTES_MIN: u32 = 512;

/// Number of reads by key after which a slot looks up the addresses of its blocks again. That
/// lookup costs about as much as this many reads.
pub(crate) const READS_BY_KEY_PER_LOCATE: u32 = 8;

/// Space that each append to a slot wastes, counted in compressed head rows: its index row, and a
/// block that is not full.
pub(crate) const APPEND_COST_ROWS: usize = 4;

/// The least and the most waste at which a slot is compacted, as percentages of its live rows.
/// Lower values save disk space, and rewrite each row more often.
pub(crate) const SLOT_GARBAGE_PERCENT: (usize, usize) = (40, 100);

/// Waste that any slot may have, in head rows. Without it, nearly every write would compact a small
/// slot. For all slots together, it is about 80 MB of small customers.
pub(crate) const SLOT_GARBAGE_ROWS_MIN: usize = 128;

/// Size at which the write-ahead log starts a new segment file. Space is reclaimed in whole
/// segments, and one segment is held in memory while the log is opened or compacted.
pub const WAL_SEGMENT_SIZE_BYTES: u64 = 16 * 1024 * 1024;

/// Size at which further changes go into a new frame. Compaction blocks writers for one frame at a
/// time.
pub(crate) const WAL_FRAME_SIZE_BYTES_TARGET: usize = 1024 * 1024;

/// Bytes of zeros preallocated beyond the end of the log. An fsync takes half the time if the file
/// has not grown since the previous one. The amount is small because one commit must wait while the
/// zeros are written.
pub(crate) const WAL_ZEROED_AHEAD_BYTES: u64 = 256 * 1024;

/// The oldest segment is compacted immediately when its live data is at most its size divided by
/// this value. Such data is typically votes, and the entries of groups that rarely write.
pub(crate) const WAL_CLEANED_BELOW_PART: u64 = 16;

/// Segments that the log can occupy beyond twice its live data: one being written and one being
/// compacted. Above that size, the oldest segment is compacted.
pub(crate) const WAL_SPARE_SEGMENTS: u64 = 2;

/// Segment size of the sled database in which earlier storage formats kept the log.
pub(crate) const SLED_LOG_SEGMENT_SIZE_BYTES: usize = 8 * 1024 * 1024;

/// Segment size of the state database. 2 MiB would fit its largest page, an index page with
/// `INDEX_KEYS_MAX` keys of the maximum size, but every half segment costs an fsync.
pub const STATE_SEGMENT_SIZE_BYTES: usize = 8 * 1024 * 1024;

/// Maximum total size of the changes in one atomic batch. sled applies them without an intermediate
/// fsync and writes several times their size, which must stay well below half a segment. A larger
/// batch fails with `BatchTooLarge`.
pub const ATOMIC_BATCH_SIZE_BYTES_MAX: usize = 512 * 1024;

/// Maximum size of a chunked value: a log entry of 2 MiB or a customer of 1 MiB, plus headroom.
/// Writing a larger value fails.
pub const CHUNKED_VALUE_SIZE_BYTES_MAX: usize = 3 * 1024 * 1024;

/// Maximum number of chunks in one value, which bounds a reader's work even on corrupt data.
/// Writing a value that needs more chunks fails.
pub const VALUE_CHUNKS_MAX: usize = 1_024;

/// Page size of a scan: large enough to amortize a seek, and small enough not to delay other
/// readers.
pub const SCAN_PAGE_ROWS: usize = 256;

/// Page size for reading to the end of a slot. It is small because the rows read beyond the slot
/// are wasted.
pub(crate) const SLOT_PAGE_ROWS: usize = 64;

/// Maximum number of rows in a sled leaf page. A page with more than 16 rows splits on its next
/// access. Before that, it can receive one insert and two merges with drained neighbors of 3 rows
/// each.
const LEAF_ROWS_MAX: usize = 16 + 1 + 2 * 3;

/// Maximum number of keys in a sled index page. A page splits above 256 keys, with the same kind of
/// slack as a leaf.
const INDEX_KEYS_MAX: usize = 256 + 1 + 63;

/// Maximum size of a key after escaping for sled, which adds a byte for every third 0xff (see
/// `sled/key.rs`).
const STORED_KEY_SIZE_BYTES_MAX: usize = KEY_SIZE_BYTES_MAX + KEY_SIZE_BYTES_MAX / 3;

/// Generous estimate of sled's overhead per page.
const PAGE_OVERHEAD_BYTES: usize = 4 * 1024;
/// Generous estimate of sled's overhead per row.
const ROW_OVERHEAD_BYTES: usize = 32;

/// Whether every page with values of this size fits in `segment_size / 4`. sled keeps such pages in
/// its log. It writes larger pages to side files, which it never syncs.
#[must_use]
pub const fn leaf_fits(segment_size_bytes: usize, value_size_bytes_max: usize) -> bool {
    let page_size_bytes_max = segment_size_bytes / 4;
    let key_size_bytes_max = STORED_KEY_SIZE_BYTES_MAX + ROW_OVERHEAD_BYTES;
    let leaf = LEAF_ROWS_MAX * (key_size_bytes_max + value_size_bytes_max);
    let index = INDEX_KEYS_MAX * key_size_bytes_max;
    leaf + PAGE_OVERHEAD_BYTES < page_size_bytes_max
        && index + PAGE_OVERHEAD_BYTES < page_size_bytes_max
}

const _: () = assert!(
    leaf_fits(
        STATE_SEGMENT_SIZE_BYTES,
        STATE_VALUE_SIZE_BYTES_MAX + ENCRYPTED_ROW_OVERHEAD_BYTES
    ),
    "a leaf of the state database would be written to a side file that is never synced"
);
const _: () = assert!(
    ATOMIC_BATCH_SIZE_BYTES_MAX * 8 <= STATE_SEGMENT_SIZE_BYTES,
    "an atomic batch would outrun the fsync that guards freed segments"
);
const _: () = assert!(
    17 * (KEY_SIZE_BYTES_MAX + STATE_VALUE_SIZE_BYTES_MAX) < STATE_SEGMENT_SIZE_BYTES / 4,
    "17 rows of the maximum size must fit in a quarter of a segment"
);
const _: () = assert!(
    CHUNKED_VALUE_SIZE_BYTES_MAX / (STATE_VALUE_SIZE_BYTES_MAX - 64) < VALUE_CHUNKS_MAX,
    "the longest value must fit its chunks in the database with the shorter rows"
);
const _: () = assert!(
    (BLOCK_SIZE_BYTES_TARGET + KEY_SIZE_BYTES_MAX + STATE_VALUE_SIZE_BYTES_MAX) * 9 / 8
        < BLOCK_VALUE_SIZE_BYTES_MAX,
    "a block that does not compress must fit in one row"
);
