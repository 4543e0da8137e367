//! The files of a write-ahead log: their names, and their frames one after the other.

use std::fs::{self, File};
use std::io::Read as _;
use std::path::{Path, PathBuf};

use super::frame::{self, Frame};
use crate::error::StorageError;
use crate::files::io_error;

const SUFFIX: &str = ".wal";

/// The file of the segment that begins at that position.
pub(super) fn path(directory: &Path, start: u64) -> PathBuf {
    directory.join(format!("{start:016x}{SUFFIX}"))
}

/// The sorted start positions of a directory's segments. Other files are ignored.
pub(super) fn list(directory: &Path) -> Result<Vec<u64>, StorageError> {
    let mut starts = Vec::new();
    for entry in fs::read_dir(directory).map_err(io_error("listing", directory))? {
        let found = entry.map_err(io_error("listing", directory))?.path();
        let name = found.file_name().and_then(|name| name.to_str());
        let start = name.and_then(|name| u64::from_str_radix(name.strip_suffix(SUFFIX)?, 16).ok());
        starts.extend(start.filter(|start| path(directory, *start) == found));
    }
    starts.sort_unstable();
    Ok(starts)
}

/// A segment in memory. Its buffer is reused for successive files.
#[derive(Debug, Default)]
pub(super) struct Segment {
    path: PathBuf,
    start: u64,
    bytes: Vec<u8>,
    /// The offset after the frames returned so far.
    offset: usize,
}

impl Segment {
    /// Loads the segment that begins at `start`.
    pub(super) fn load(&mut self, directory: &Path, start: u64) -> Result<(), StorageError> {
        (self.path, self.start, self.offset) = (path(directory, start), start, 0);
        self.bytes.clear();
        let read = File::open(&self.path).and_then(|mut file| file.read_to_end(&mut self.bytes));
        read.map(drop).map_err(io_error("reading", &self.path))
    }

    /// The next frame and where it ends; `None` where no whole one follows.
    pub(super) fn next_frame(&mut self) -> Result<Option<(Frame<'_>, u64)>, StorageError> {
        let position = self.position();
        let Some(whole) = frame::whole(&self.bytes[self.offset..], position) else {
            return Ok(None);
        };
        let Some(frame) = frame::read(whole, position) else {
            return Err(self.damaged("a frame has an unknown format".to_owned()));
        };
        self.offset += whole.len();
        Ok(Some((frame, position + whole.len() as u64)))
    }

    /// The log position after the frames returned so far.
    pub(super) const fn position(&self) -> u64 {
        self.start + self.offset as u64
    }

    /// Whether any nonzero byte follows the current offset.
    pub(super) fn has_torn_tail(&self) -> bool {
        self.bytes[self.offset..].iter().any(|byte| *byte != 0)
    }

    /// A corruption error at the current offset.
    pub(super) fn damaged(&self, reason: String) -> StorageError {
        StorageError::DamagedFile {
            path: self.path.clone(),
            offset: self.offset as u64,
            reason,
        }
    }
}
