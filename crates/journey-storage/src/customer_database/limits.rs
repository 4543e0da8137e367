//! Limits and tuning constants of the customer database.

use std::time::Duration;

/// Size of both memtables together at which they are flushed. At most two such sets are in memory,
/// and a start replays at most two. Larger memtables need less compaction and a longer start.
const MEMTABLE_SIZE_BYTES: u64 = 32 * 1024 * 1024;

/// How long a flush or a compaction works between two rests. It is short, because an event may be
/// waiting for the core.
pub(super) const PACED_WORK: Duration = Duration::from_millis(2);

/// The rest after [`PACED_WORK`], which limits each thread to a quarter of a core. A flush needs
/// about 200 ms of CPU time, and has seconds until the next memtable is full.
pub(super) const PACED_REST: Duration = Duration::from_millis(6);

/// Number of rows between two readings of the clock, which would be wasteful for each small row.
pub(super) const PACED_ROWS: u64 = 32;

/// Number of rests between two syncs of the files that are being written. An fsync of the Raft log
/// waits for any large write, and a whole blob file takes 50 ms and more.
pub(super) const RESTS_PER_SYNC: u64 = 8;

/// Unsynced size of the journal at which a write syncs it, for the same reason.
pub(super) const JOURNAL_UNSYNCED_BYTES_MAX: u64 = 2 * 1024 * 1024;

/// Number of flushed tables at which they are merged into the next level. Every range read visits
/// each of them, and every merge rewrites the next level.
pub(super) const FLUSHES_PER_MERGE: u8 = 8;

/// Flushed tables are merged only with each other while they are smaller than the next level
/// divided by this value.
pub(super) const SMALL_MERGE_DIVISOR: u64 = 4;

/// Number of unmerged flushes at which background work stops resting. A paced merge thus has the time
/// of four flushes to finish.
pub(super) const FLUSHES_URGENT: usize = FLUSHES_PER_MERGE as usize + 4;

/// Number of unmerged flushes at which writers wait for compaction.
pub(super) const UNMERGED_FLUSHES_MAX: usize = 32;

/// Share of garbage at which a blob file is rewritten. A lower share saves disk space and copies
/// more data.
pub(super) const BLOB_FILE_GARBAGE_SHARE: f32 = 0.3;

/// Share of those files that one compaction rewrites, oldest first. All files collect garbage at
/// the same rate, and a file stays on disk until the compaction ends. Rewriting all of them at once
/// would almost double their disk space.
pub(super) const BLOB_FILES_REWRITTEN_SHARE: f32 = 0.34;

/// The blocks are compacted completely when known garbage exceeds their size divided by this value.
/// The result is above [`BLOB_FILE_GARBAGE_SHARE`], so some files are due to be rewritten.
pub(super) const BLOB_GARBAGE_DIVISOR: u64 = 3;

/// The blocks are compacted completely when tombstones exceed their entries divided by this value.
/// Their tables are small, and each tombstone keeps a large value on disk.
pub(super) const BLOCK_TOMBSTONE_DIVISOR: u64 = 8;

/// The same for all other rows. Leveled compaction normally keeps their tombstones below this
/// share, so it applies after mass removals.
pub(super) const ROW_TOMBSTONE_DIVISOR: u64 = 3;

/// Number of rows per write when a tree is removed. Other writers wait for one such write.
pub(super) const REMOVAL_PAGE_ROWS: usize = 4_096;

/// The sizes that tests reduce, so that little data is flushed and compacted many times.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Sizes {
    pub(crate) memtable_bytes: u64,
    pub(crate) value_bytes_max: usize,
}

impl Sizes {
    pub(super) const DEFAULT: Self = Self {
        memtable_bytes: MEMTABLE_SIZE_BYTES,
        value_bytes_max: crate::limits::BLOCK_VALUE_SIZE_BYTES_MAX,
    };

    /// A node with a small cache has little memory, and gets smaller memtables.
    pub(super) fn for_cache(cache_bytes: u64) -> Self {
        let memtable_bytes = cache_bytes / 3 * 2;
        Self {
            memtable_bytes: memtable_bytes.clamp(MEMTABLE_SIZE_BYTES / 4, MEMTABLE_SIZE_BYTES),
            ..Self::DEFAULT
        }
    }

    /// Target size of a table. It is the unit of compaction, and takes one file descriptor.
    pub(super) const fn table_bytes(self) -> u64 {
        self.memtable_bytes / 2
    }
}
