//! How long and how much an archive keeps.

use journey_types::{TimeSpan, Timestamp};

use super::{Archive, ArchiveKind};
use crate::error::ArchiveError;
use crate::limits::{
    SEGMENT_AGE_MAX, SEGMENT_SIZE_BYTES_MAX, SEGMENTS_MIN, STREAM_SEGMENT_AGE_MAX,
};
use crate::segment::{Phase, Segment};

/// The limits for the archives of one kind on a node. The oldest data is deleted first.
#[derive(Debug, Clone, Copy)]
pub struct Retention {
    /// For how long after it was received.
    pub age_max: TimeSpan,
    /// The maximum size of the files of all replicas together.
    pub size_bytes_max: u64,
}

impl Archive {
    /// Lets a segment grow no more that is large or old enough.
    pub(super) fn end_if_full(&self, segment: &mut Segment, now: Timestamp) {
        self.end_within(segment, now, self.retention.size_bytes_max);
    }

    /// The same for an archive that can count on only `share_bytes` of the size limit.
    fn end_within(&self, segment: &mut Segment, now: Timestamp, share_bytes: u64) {
        let age_max = TimeSpan::from_ms(self.retention.age_max.ms() / i64::from(SEGMENTS_MIN));
        let age_max = age_max.min(match self.kind {
            ArchiveKind::Events => SEGMENT_AGE_MAX,
            ArchiveKind::Stream => STREAM_SEGMENT_AGE_MAX,
        });
        let size_bytes_max = share_bytes / u64::from(SEGMENTS_MIN);
        if let Phase::Growing(since) = segment.phase
            && (now.since(since) >= age_max
                || segment.size_bytes >= size_bytes_max.min(SEGMENT_SIZE_BYTES_MAX))
        {
            segment.phase = Phase::Full;
        }
    }

    /// The earliest stamp that is still kept.
    #[must_use]
    pub const fn kept_since(&self, now: Timestamp) -> Timestamp {
        now.minus(self.retention.age_max)
    }

    /// Removes the segments that are too old or too many, and gives what the others take.
    ///
    /// # Errors
    /// A failing disk.
    pub fn expire(&self, now: Timestamp) -> Result<u64, ArchiveError> {
        let size_bytes_max = self.retention.size_bytes_max;
        self.expire_above(now, size_bytes_max, size_bytes_max)
    }

    /// The size of its files.
    pub(crate) fn files_size_bytes(&self) -> u64 {
        let contents = self.contents.lock();
        let segments = contents.segments.values();
        segments.map(Segment::files_size_bytes).sum()
    }

    /// Like [`Self::expire`], for one of several archives that share the size limit. It may keep
    /// `size_bytes_max` for now, and `share_bytes` in any case.
    pub(crate) fn expire_above(
        &self,
        now: Timestamp,
        size_bytes_max: u64,
        share_bytes: u64,
    ) -> Result<u64, ArchiveError> {
        let _only = self.syncing.lock();
        let mut contents = self.contents.lock();
        let mut size_bytes = 0;
        for segment in contents.segments.values_mut() {
            self.end_within(segment, now, share_bytes);
            size_bytes += segment.files_size_bytes();
        }
        let mut expired = Vec::new();
        while let Some(oldest) = contents.segments.first_entry()
            && (size_bytes > size_bytes_max || oldest.get().to.stamp < self.kept_since(now))
        {
            let oldest = oldest.remove();
            size_bytes -= oldest.files_size_bytes();
            contents.expired_through = oldest.to;
            expired.push(oldest);
        }
        drop(contents);
        expired.iter().try_for_each(Segment::shred)?;
        Ok(size_bytes)
    }
}
