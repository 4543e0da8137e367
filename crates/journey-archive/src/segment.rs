//! One file of an archive: a stretch of the journal without a gap. Its name tells which, so that a
//! start reads only those that still grow.
//!
//! ```text
//!   <from index>-<from stamp>.open                              grows; its tail may be torn
//!   <from index>-<from stamp>-<to index>-<to stamp>.events      whole and durable
//!   <from index>.customers                                      the filters of its blocks
//!   <from index>.index                                          its customers, once it is closed
//! ```

mod file;
mod filter;
mod index;

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use journey_partition::JournalPosition;
use journey_storage::EncryptionKey;
use journey_types::{ClusterKey, Lsn, Timestamp};

pub(crate) use self::file::{Block, BlockList, Bookmark, SegmentFile, replace, shred};
pub(crate) use self::filter::{Filter, Wanted, remove_orphaned_files};
use crate::error::{ArchiveError, failed};
use crate::page::Page;

/// The keys of an archive.
#[derive(Debug, Clone)]
pub(crate) struct ArchiveKeys {
    /// Encrypts the secret of each segment.
    pub(crate) node: Arc<EncryptionKey>,
    /// Hashes the customers in filters.
    pub(crate) cluster: ClusterKey,
}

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
    /// The size of the file with its filters.
    pub(crate) filters_size_bytes: u64,
    /// The size of its index file, or 0 if it has none.
    pub(crate) index_size_bytes: u64,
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
        key: &ArchiveKeys,
    ) -> Result<Self, ArchiveError> {
        let path = directory.join(format!("{}.open", name_of(first.from)));
        Self::create_at(path, first.from, first.to.stamp, key)
    }

    /// A new file for what begins at a position, and grows from a stamp on.
    pub(crate) fn create_at(
        path: PathBuf,
        from: JournalPosition,
        since: Timestamp,
        key: &ArchiveKeys,
    ) -> Result<Self, ArchiveError> {
        Ok(Self {
            size_bytes: SegmentFile::create(&path, &key.node)?,
            path,
            from,
            to: from,
            phase: Phase::Growing(since),
            synced_size_bytes: 0,
            filters_size_bytes: 0,
            index_size_bytes: 0,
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
        let filters = fs::metadata(filter::path_beside(&path, from.lsn));
        let index = fs::metadata(index::path_beside(&path, from.lsn));
        Some(Self {
            filters_size_bytes: filters.map_or(0, |it| it.len()),
            index_size_bytes: index.map_or(0, |it| it.len()),
            path,
            from,
            to,
            size_bytes,
            phase,
            synced_size_bytes,
        })
    }

    /// Finds the end of one that was not closed, and cuts off what is torn.
    pub(crate) fn recover(&mut self, key: &ArchiveKeys) -> Result<(), ArchiveError> {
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

    pub(crate) fn append(&mut self, page: &Page, key: &ArchiveKeys) -> Result<(), ArchiveError> {
        assert!(self.to.lsn == page.from.lsn, "a segment has no gap");
        let file = SegmentFile::open(self, key)?;
        let block = file.append(page)?;
        self.note_block(&file, block, Filter::of(page, &key.cluster).as_ref())
    }

    /// Appends a block of another file and its filter, without decompressing the block.
    pub(crate) fn copy(
        &mut self,
        source: &SegmentFile,
        block: Block,
        filter: &Filter,
        key: &ArchiveKeys,
    ) -> Result<(), ArchiveError> {
        assert!(self.to.lsn == block.from.lsn, "a segment has no gap");
        let file = SegmentFile::open(self, key)?;
        let block = file.write_block(block, &source.decrypt(&block)?)?;
        self.note_block(&file, block, Some(filter))
    }

    fn note_block(
        &mut self,
        file: &SegmentFile,
        block: Block,
        filter: Option<&Filter>,
    ) -> Result<(), ArchiveError> {
        if let Some(filter) = filter.filter(|_| block.plain_size_bytes > 0) {
            self.filters_size_bytes = file.append_filter(&block, filter)?;
        }
        (self.size_bytes, self.to) = (block.end(), block.to);
        Ok(())
    }

    /// The size of the segment with its filters and its index.
    pub(crate) const fn files_size_bytes(&self) -> u64 {
        self.size_bytes + self.filters_size_bytes + self.index_size_bytes
    }

    pub(crate) fn write_index(&self, bytes: &[u8]) -> Result<(), ArchiveError> {
        let path = index::path_beside(&self.path, self.from.lsn);
        fs::write(&path, bytes).map_err(failed("writing", &path))
    }

    pub(crate) fn remove_index(&mut self) -> Result<(), ArchiveError> {
        filter::remove(&index::path_beside(&self.path, self.from.lsn))?;
        self.index_size_bytes = 0;
        Ok(())
    }

    /// Removes its files, and destroys their key.
    pub(crate) fn shred(&self) -> Result<(), ArchiveError> {
        shred(&self.path)?;
        filter::remove(&index::path_beside(&self.path, self.from.lsn))?;
        filter::remove(&filter::path_beside(&self.path, self.from.lsn))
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
