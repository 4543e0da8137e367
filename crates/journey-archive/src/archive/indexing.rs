//! Builds the customer index of each closed segment, so that an erasure can skip the segment.

use journey_types::Lsn;

use super::{Archive, Contents};
use crate::error::ArchiveError;
use crate::segment::Phase;

impl Archive {
    /// Whether a segment is waiting for [`Self::index_next_segment`]. Reads no file.
    #[must_use]
    pub fn has_unindexed_segments(&self) -> bool {
        !self.contents.lock().unindexed.is_empty()
    }

    /// Indexes the newest segment that is waiting. Returns `false` if no segment is waiting, or if
    /// an erasure is running.
    ///
    /// # Errors
    /// When the disk fails, or the segment is damaged. The segment is queued again by the next
    /// erasure that needs its index.
    pub fn index_next_segment(&self) -> Result<bool, ArchiveError> {
        let Some(_no_rewrite) = self.erasing.try_lock() else {
            return Ok(false);
        };
        let Some(start) = self.contents.lock().unindexed.pop_last() else {
            return Ok(false);
        };
        let Some(file) = self.open_segment(start)? else {
            return Ok(true);
        };
        let Some(index) = file.build_index(&self.key.cluster)? else {
            return Ok(true);
        };
        let _no_removal = self.syncing.lock();
        let mut contents = self.contents.lock();
        let Some(segment) = contents.segments.get_mut(&start) else {
            return Ok(true);
        };
        // Set before the write, so that a partly written file also counts toward the size limit.
        segment.index_size_bytes = index.len() as u64;
        let segment = segment.clone();
        drop(contents);
        segment.write_index(&index)?;
        Ok(true)
    }
}

impl Contents {
    /// Queues a segment for indexing, if it is closed.
    pub(super) fn request_index(&mut self, start: Lsn) {
        let segment = self.segments.get(&start);
        if segment.is_some_and(|it| it.phase == Phase::Closed) {
            self.unindexed.insert(start);
        }
    }
}
