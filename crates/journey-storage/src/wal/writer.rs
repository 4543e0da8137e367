//! Appends to a write-ahead log.

use std::fs::{File, OpenOptions};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::segment;
use crate::error::StorageError;
use crate::files::{io_error, sync_directory};
use crate::limits::WAL_ZEROED_AHEAD_BYTES;

/// The newest segment, open for writing.
///
/// # Invariants
/// Behind `end` the file holds zeros only. All earlier segments are synced.
#[derive(Debug)]
pub(super) struct Writer {
    file: Arc<SegmentFile>,
    start: u64,
    end: u64,
    /// Where the file ends.
    zeroed_to: u64,
}

/// The file handle that a flush uses while writes continue.
#[derive(Debug)]
pub(super) struct SegmentFile {
    file: File,
    path: PathBuf,
}

impl SegmentFile {
    pub(super) fn sync(&self) -> Result<(), StorageError> {
        let synced = self.file.sync_data();
        synced.map_err(|error| io_error("syncing", &self.path)(error))
    }

    fn write_at(&self, bytes: &[u8], offset: u64) -> Result<(), StorageError> {
        let written = self.file.write_all_at(bytes, offset);
        written.map_err(|error| io_error("writing", &self.path)(error))
    }
}

impl Writer {
    /// Opens or creates the segment at `start`, and durably truncates it at `end`. A stale frame
    /// after that must never be replayed as the successor of a new one.
    pub(super) fn open(directory: &Path, start: u64, end: u64) -> Result<Self, StorageError> {
        let path = segment::path(directory, start);
        let mut options = OpenOptions::new();
        let file = options.create(true).truncate(false).write(true).open(&path);
        let file = file.map_err(io_error("opening", &path))?;
        file.set_len(end - start)
            .and_then(|()| file.sync_all())
            .map_err(io_error("writing", &path))?;
        sync_directory(directory)?;
        Ok(Self {
            file: Arc::new(SegmentFile { file, path }),
            start,
            end,
            zeroed_to: end,
        })
    }

    /// The position of the next frame.
    pub(super) const fn end(&self) -> u64 {
        self.end
    }

    pub(super) const fn segment_size_bytes(&self) -> u64 {
        self.end - self.start
    }

    pub(super) fn file(&self) -> Arc<SegmentFile> {
        Arc::clone(&self.file)
    }

    /// Syncs the current segment and starts a new one.
    pub(super) fn begin_segment(&mut self, directory: &Path) -> Result<(), StorageError> {
        self.file.sync()?;
        *self = Self::open(directory, self.end, self.end)?;
        Ok(())
    }

    /// Writes a frame that was made for [`Self::end`].
    pub(super) fn append(&mut self, frame: &[u8]) -> Result<(), StorageError> {
        self.file.write_at(frame, self.end - self.start)?;
        self.end += frame.len() as u64;
        if self.end >= self.zeroed_to {
            self.zero_ahead()?;
        }
        Ok(())
    }

    /// Writes zeros one page at a time. Linux caches a large write as one folio, and then counts the
    /// whole folio as written whenever a commit changes a part of it.
    fn zero_ahead(&mut self) -> Result<(), StorageError> {
        const PAGE: [u8; 4096] = [0; _];
        for offset in (0..WAL_ZEROED_AHEAD_BYTES).step_by(PAGE.len()) {
            let position = self.segment_size_bytes() + offset;
            self.file.write_at(&PAGE, position)?;
        }
        self.zeroed_to = self.end + WAL_ZEROED_AHEAD_BYTES;
        Ok(())
    }
}
