//! Every bound of the archive, with its reason.

use journey_types::TimeSpan;

/// Events that are compressed together: deflate looks back 32 KiB, and the applier waits meanwhile.
pub(crate) const BLOCK_SIZE_BYTES: usize = 64 * 1024;
/// A read ends with the block that passes this; an export holds a page of every partition.
pub(crate) const PAGE_SIZE_BYTES: usize = 128 * 1024;
/// A segment that grows is read whole at a start.
pub(crate) const SEGMENT_SIZE_BYTES_MAX: u64 = 16 * 1024 * 1024;
/// A quiet partition writes a small block with every checkpoint, and each read passes the heads of
/// all blocks of its segment.
pub(crate) const SEGMENT_AGE_MAX: TimeSpan = TimeSpan::from_hours(6);
/// Segments expire whole: each is at most one part in so many of what is kept.
pub(crate) const SEGMENTS_MIN: u8 = 8;
