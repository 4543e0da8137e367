//! One file of an archive: a stretch of the journal without a gap. Its name tells which, so that a
//! start reads only those that still grow.
//!
//! ```text
//!   <from index>-<from stamp>.open                              grows; its tail may be torn
//!   <from index>-<from stamp>-<to index>-<to stamp>.events      whole and durable
//! ```

mod file;

use std::fs;
use std::path::{Path, PathBuf};

use journey_partition::JournalPosition;
use journey_storage::EncryptionKey;
use journey_types::{Lsn, Timestamp};

pub(crate) use self::file::{Block, SegmentFile, replace, shred};
use crate::error::{ArchiveError, failed};
use crate::page::Page;

/// What is known of a segment without reading it.
#[derive(Debug, Clone)]
pub(crate) struct Segment {
    pub(crate) path: PathBuf,
    pub(crate) from: JournalPosition,
    pub(crate) to: JournalPosition,
    pub(crate) size_bytes: u64,
    pub(crate) phase: Phase,
    /// How much of it survives a power cut.
    pub(crate) synced_size_bytes: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Phase {
    /// It takes blocks, since the stamp of its first.
    Growing(Timestamp),
    /// It takes no more, and is closed once it is durable.
    Full,
    Closed,
}

impl Segment {
    /// A new file for what begins with that page.
    pub(crate) fn create(
        directory: &Path,
        first: &Page,
        key: &EncryptionKey,
    ) -> Result<Self, ArchiveError> {
        let path = directory.join(format!("{}.open", name_of(first.from)));
        Self::create_at(path, first.from, first.to.stamp, key)
    }

    /// A new file for what begins at a position, and grows from a stamp on.
    pub(crate) fn create_at(
        path: PathBuf,
        from: JournalPosition,
        since: Timestamp,
        key: &EncryptionKey,
    ) -> Result<Self, ArchiveError> {
        Ok(Self {
            size_bytes: SegmentFile::create(&path, key)?,
            path,
            from,
            to: from,
            phase: Phase::Growing(since),
            synced_size_bytes: 0,
        })
    }

    /// The segment of a file as its name tells; `None` for any other file.
    pub(crate) fn named(path: PathBuf, size_bytes: u64) -> Option<Self> {
        let (numbers, extension) = path.file_name()?.to_str()?.split_once('.')?;
        let mut numbers = numbers.split('-');
        let mut position = || {
            Some(JournalPosition {
                lsn: Lsn::new(numbers.next()?.parse().ok()?),
                stamp: Timestamp::from_unix_ms(numbers.next()?.parse().ok()?),
            })
        };
        let from = position()?;
        let (to, phase, synced_size_bytes) = match extension {
            "events" => (position()?, Phase::Closed, size_bytes),
            "open" => (from, Phase::Growing(from.stamp), 0),
            _ => return None,
        };
        Some(Self {
            path,
            from,
            to,
            size_bytes,
            phase,
            synced_size_bytes,
        })
    }

    /// Finds the end of one that was not closed, and cuts off what is torn.
    pub(crate) fn recover(&mut self, key: &EncryptionKey) -> Result<(), ArchiveError> {
        let file = match SegmentFile::open(self, key) {
            Err(ArchiveError::Damaged { .. }) => return Ok(()),
            opened => opened?,
        };
        let blocks = file.cut_torn_tail()?;
        if let Some((first, last)) = blocks.first().zip(blocks.last()) {
            self.phase = Phase::Growing(first.to.stamp);
            (self.to, self.size_bytes) = (last.to, last.end());
        }
        Ok(())
    }

    pub(crate) fn append(&mut self, page: &Page, key: &EncryptionKey) -> Result<(), ArchiveError> {
        assert!(self.to.lsn == page.from.lsn, "a segment has no gap");
        self.size_bytes = SegmentFile::open(self, key)?.append(page)?;
        self.to = page.to;
        Ok(())
    }

    pub(crate) fn close(&mut self) -> Result<(), ArchiveError> {
        let name = format!("{}-{}.events", name_of(self.from), name_of(self.to));
        let path = self.path.with_file_name(name);
        fs::rename(&self.path, &path).map_err(failed("renaming", &self.path))?;
        (self.path, self.phase) = (path, Phase::Closed);
        Ok(())
    }
}

fn name_of(position: JournalPosition) -> String {
    format!("{:013}-{}", position.lsn.get(), position.stamp.unix_ms())
}
