//! Reads for consumers that follow the end of an archive and must notice every gap.

use journey_partition::JournalPosition;
use journey_types::{Lsn, Timestamp};

use super::Archive;
use crate::error::ArchiveError;
use crate::page::Page;

/// The part of an archive that directly follows a journal entry.
#[derive(Debug)]
pub enum NextRange {
    /// Entries that the archive contains.
    Page(Page),
    /// Entries that the archive lacks, up to and including this position.
    Gap(JournalPosition),
}

impl Archive {
    /// Returns the range that follows the entry `after`, or `None` if there is no further entry up
    /// to `through`. Recent entries are read from memory, so that polling writes no small blocks.
    ///
    /// # Errors
    /// When the disk fails, or a segment is corrupt.
    pub fn read_next(&self, after: Lsn, through: Lsn) -> Result<Option<NextRange>, ArchiveError> {
        let contents = self.contents.lock();
        if after >= through.min(contents.unwritten.to.lsn) {
            return Ok(None);
        }
        let written = contents.unwritten.from;
        if after >= written.lsn {
            let page = contents.unwritten.clone();
            drop(contents);
            return Ok(Some(NextRange::Page(page.cut(after, through)?)));
        }
        drop(contents);
        let lsn = through.min(written.lsn);
        Ok(Some(match self.read(after, lsn, Timestamp::EPOCH)?.page {
            Some(page) if page.from.lsn == after => NextRange::Page(page),
            Some(page) => NextRange::Gap(page.from),
            None => NextRange::Gap(JournalPosition { lsn, ..written }),
        }))
    }

    /// The entry before the oldest one that the archive contains.
    #[must_use]
    pub fn start(&self) -> Lsn {
        let contents = self.contents.lock();
        let oldest = contents.segments.keys().next().copied();
        oldest.unwrap_or(contents.unwritten.from.lsn)
    }

    /// The entry after which a reader gets everything since a time, including the gaps.
    ///
    /// # Errors
    /// As [`Self::read_next`].
    pub fn index_before(&self, since: Timestamp) -> Result<Lsn, ArchiveError> {
        let end = self.end();
        let before_records = match self.read(Lsn::default(), end, since)?.page {
            Some(page) => {
                let mut events = page.events()?.into_iter();
                let first = events.find(|it| it.received_at >= since);
                first.map_or(page.to.lsn, |it| Lsn::new(it.index.get() - 1))
            }
            None => end,
        };
        let gap = self.contents.lock().gaps().find(|it| it.to.stamp >= since);
        Ok(gap.map_or(before_records, |it| it.from.lsn.min(before_records)))
    }
}
