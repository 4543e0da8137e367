//! Bounds of the storage layer, each with its reason; the relations between them are checked by the
//! compiler.

/// Keys hold a workspace and a customer id (256 bytes each at most) and some numbers; the rest is
/// room.
pub const KEY_SIZE_BYTES_MAX: usize = 1_024;

/// The log holds Raft entries in pieces this long: one row for an entry of 48 KiB.
pub const LOG_VALUE_SIZE_BYTES_MAX: usize = 64 * 1024;

/// The state database holds rows of customers, most of them far shorter; a rewritten row costs its
/// leaf.
pub const STATE_VALUE_SIZE_BYTES_MAX: usize = 4 * 1024;

/// What a value grows by when it is sealed.
pub use crate::sealing_key::SEAL_SIZE_BYTES;

/// What a value of the state database grows by on its way to the disk: the customer's address, which
/// fits a key, and its length go with it, and all of it is sealed.
pub const SEALED_ROW_OVERHEAD_BYTES: usize = SEAL_SIZE_BYTES + KEY_SIZE_BYTES_MAX + 2;

/// Trees of which rows are kept that a page had to read beyond its end: hardly more readers go
/// through customers at once, and of each a slot is kept at most, some MiB with ten million
/// customers.
pub(crate) const TREES_READ_AHEAD_MAX: usize = 16;

/// Rows that are moved at a time of those that an earlier release stored: writers wait for them,
/// some 60 µs each.
pub(crate) const SEALING_ROWS_PER_STEP: usize = 64;

/// A file of the write-ahead log: room is given back by whole files, and one is held in memory while
/// the log is opened or cleaned.
pub const WAL_SEGMENT_SIZE_BYTES: u64 = 16 * 1024 * 1024;

/// From where on changes go into another frame: the cleaner keeps writers waiting for one frame.
pub(crate) const WAL_FRAME_SIZE_BYTES_TARGET: usize = 1024 * 1024;

/// Zeros written ahead of the log's end. An fsync takes half the time where the file has not grown
/// since the last one; few, since the commit that writes them waits for them.
pub(crate) const WAL_ZEROED_AHEAD_BYTES: usize = 256 * 1024;

/// The oldest segment is cleaned at once where one part in so many of it is in use at most: votes,
/// and entries of groups that hardly write.
pub(crate) const WAL_CLEANED_BELOW_PART: u64 = 16;

/// Segments that the log may take beyond twice what is in use: the one that is written, and the one
/// that is cleaned.
pub(crate) const WAL_SPARE_SEGMENTS: u64 = 2;

/// Segment of the sled database in which earlier formats kept the log.
pub(crate) const SLED_LOG_SEGMENT_SIZE_BYTES: usize = 8 * 1024 * 1024;

/// Segment of the state database: 2 MiB would do for its pages (an index page of [`INDEX_KEYS_MAX`]
/// longest keys is the largest), but every half segment costs an fsync.
pub const STATE_SEGMENT_SIZE_BYTES: usize = 8 * 1024 * 1024;

/// Changes of one atomic batch together: sled makes them without an fsync in between, and writes
/// several times as much, which must stay well below half a segment.
pub const ATOMIC_BATCH_SIZE_BYTES_MAX: usize = 512 * 1024;

/// The largest value that is stored in chunks: a log entry of 2 MiB, or a customer of 1 MiB, with
/// room.
pub const CHUNKED_VALUE_SIZE_BYTES_MAX: usize = 3 * 1024 * 1024;

/// Chunks of one value, so that a reader's work is bounded whatever it finds.
pub const VALUE_CHUNKS_MAX: usize = 1_024;

/// Rows that a scan reads at a time: enough to forget the cost of a seek, few enough to hold no
/// reader up.
pub const SCAN_PAGE_ROWS: usize = 256;

/// Rows that are read at a time on the way to the end of a slot: what lies behind it is read in vain.
pub(crate) const SLOT_PAGE_ROWS: usize = 64;

/// Rows that a leaf page of sled can hold: it splits above 16 when next visited, so one insert and
/// two merges with emptied neighbours (3 rows each) may come before.
const LEAF_ROWS_MAX: usize = 16 + 1 + 2 * 3;

/// Keys that an index page of sled can hold: it splits above 256, with the same slack.
const INDEX_KEYS_MAX: usize = 256 + 1 + 63;

/// A key as sled is given it: a byte is added to every third 0xff (see `sled/key.rs`).
const STORED_KEY_SIZE_BYTES_MAX: usize = KEY_SIZE_BYTES_MAX + KEY_SIZE_BYTES_MAX / 3;

/// sled's own bytes around a page and around each of its rows, generously.
const PAGE_OVERHEAD_BYTES: usize = 4 * 1024;
const ROW_OVERHEAD_BYTES: usize = 32;

/// Whether sled keeps every page of such rows inside its log, in `segment_size / 4`, and out of its
/// side files, which it never syncs.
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
        STATE_VALUE_SIZE_BYTES_MAX + SEALED_ROW_OVERHEAD_BYTES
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
