//! Limits of the event archive.

use journey_types::TimeSpan;

/// Size of buffered events at which they are compressed and written as one block. Deflate's window
/// is 32 KiB, so a larger block gains little, and the applier waits during compression.
pub(crate) const BLOCK_SIZE_BYTES: usize = 64 * 1024;
/// Target size of one read. The page ends with the block that crosses this size. Pages are small
/// because an export holds one page of every partition in memory.
pub(crate) const PAGE_SIZE_BYTES: usize = 128 * 1024;
/// Size at which the active segment is closed and a new one begins. The active segment is read in
/// full at startup.
pub(crate) const SEGMENT_SIZE_BYTES_MAX: u64 = 16 * 1024 * 1024;
/// Age at which the active segment is closed. A quiet partition writes a small block at every
/// checkpoint, and each read scans all block headers of its segment.
pub(crate) const SEGMENT_AGE_MAX: TimeSpan = TimeSpan::from_hours(6);
/// The same for the outbound stream, whose consumers read the active segment after every checkpoint.
pub(crate) const STREAM_SEGMENT_AGE_MAX: TimeSpan = TimeSpan::from_hours(1);
/// Minimum number of segments in the retained age and size. Segments expire as a whole, so a
/// segment is closed once it spans this fraction of either retention limit.
pub(crate) const SEGMENTS_MIN: u8 = 8;
/// Average number of customers in a bucket of a segment's index, at most. Each takes 4 bytes, so a
/// bucket stays below about 4 KiB.
pub(crate) const INDEX_BUCKET_CUSTOMERS: usize = 768;
