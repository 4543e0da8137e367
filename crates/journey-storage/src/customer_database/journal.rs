//! The journal: frames in consecutive files, each named after the position of its first byte.
//!
//! A file is synced before the next one is created. Only the last file can therefore end in an
//! incomplete frame, and only after the position in the [`Witness`].

use std::fs::{self, File, OpenOptions};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::{Mutex, RwLock};

use super::frame;
use crate::error::StorageError;
use crate::files::{io_error, sync_directory};
use crate::witness::Witness;

const SUFFIX: &str = ".journal";

/// The open journal. The caller serializes [`Journal::append`] and [`Journal::start_file`].
#[derive(Debug)]
pub(super) struct Journal {
    directory: PathBuf,
    last: RwLock<JournalFile>,
    end: AtomicU64,
    /// The position up to which the frames are durable.
    synced: AtomicU64,
    /// Locked during an fsync. Appends continue meanwhile.
    witness: Mutex<SyncState>,
}

#[derive(Debug)]
struct JournalFile {
    file: File,
    path: PathBuf,
    start: u64,
}

#[derive(Debug)]
struct SyncState {
    witness: Witness,
    /// The system reports a failed fsync once. A later one could succeed without the lost data.
    has_failed: bool,
}

impl JournalFile {
    fn open(directory: &Path, start: u64) -> Result<Self, StorageError> {
        let path = file_path(directory, start);
        let mut options = OpenOptions::new();
        let file = options.write(true).create(true).truncate(false).open(&path);
        let file = file.map_err(io_error("opening", &path))?;
        sync_directory(directory)?;
        Ok(Self { file, path, start })
    }
}

impl Journal {
    /// Creates the first file and then the witness, which completes the creation of the database.
    pub(super) fn create(directory: &Path) -> Result<(), StorageError> {
        let first = JournalFile::open(directory, 0)?;
        let metadata = first.file.metadata();
        if metadata.map_err(io_error("reading", &first.path))?.len() > 0 {
            let path = witness_path(directory);
            return Err(StorageError::MissingFile { path });
        }
        Witness::open(directory)?;
        sync_directory(directory)
    }

    /// Opens the journal, and calls `replay` with each frame from position `start`.
    pub(super) fn open(
        directory: &Path,
        mut start: u64,
        mut replay: impl FnMut(u64, &[u8]) -> Result<(), StorageError>,
    ) -> Result<Self, StorageError> {
        let witness = Witness::open(directory)?;
        let starts = file_starts(directory)?;
        let synced = witness.synced_lsn().unwrap_or(0).cast_unsigned();
        let required = synced.max(starts.last().copied().unwrap_or(0));
        let end = loop {
            let path = file_path(directory, start);
            if !starts.contains(&start) {
                return Err(StorageError::MissingFile { path });
            }
            let mut bytes = fs::read(&path).map_err(io_error("reading", &path))?;
            let (mut rest, mut end) = (bytes.as_mut_slice(), start);
            loop {
                if let Some(frame) = frame::first(rest, end) {
                    replay(end, frame)?;
                    let size_bytes = frame.len();
                    rest = &mut rest[size_bytes..];
                    end += size_bytes as u64;
                } else if end < required && frame::correct(rest, end) {
                    tracing::warn!(path = %path.display(), "corrected a flipped bit; check the disk");
                } else {
                    break;
                }
            }
            if end > start && starts.contains(&end) {
                start = end;
            } else if end >= required {
                break end;
            } else {
                let reason = "the journal ends before the position that was synced".to_owned();
                let offset = end - start;
                return Err(StorageError::DamagedFile {
                    path,
                    offset,
                    reason,
                });
            }
        };
        // Complete frames can follow an incomplete one. They must never be replayed.
        let last = JournalFile::open(directory, start)?;
        (last.file.set_len(end - start))
            .and_then(|()| last.file.sync_all())
            .map_err(io_error("truncating", &last.path))?;
        let has_failed = false;
        Ok(Self {
            directory: directory.to_owned(),
            last: RwLock::new(last),
            end: AtomicU64::new(end),
            synced: AtomicU64::new(end),
            witness: Mutex::new(SyncState {
                witness,
                has_failed,
            }),
        })
    }

    /// The position of the next frame.
    pub(super) fn end(&self) -> u64 {
        self.end.load(Ordering::Acquire)
    }

    pub(super) fn append(&self, frame: &[u8]) -> Result<(), StorageError> {
        let last = self.last.read();
        if let Err(error) = last.file.write_all_at(frame, self.end() - last.start) {
            return Err(io_error("writing", &last.path)(error));
        }
        self.end.fetch_add(frame.len() as u64, Ordering::AcqRel);
        Ok(())
    }

    /// Makes every appended frame durable.
    pub(super) fn sync(&self) -> Result<(), StorageError> {
        let mut state = self.witness.lock();
        if state.has_failed {
            let database = self.directory.display().to_string();
            return Err(StorageError::FlushFailed { database });
        }
        let end = self.end().cast_signed();
        if state.witness.synced_lsn() >= Some(end) {
            return Ok(());
        }
        let last = self.last.read();
        let synced = last.file.sync_data();
        state.has_failed = synced.is_err();
        synced.map_err(io_error("syncing", &last.path))?;
        self.synced.store(end.cast_unsigned(), Ordering::Relaxed);
        state.witness.note(end)
    }

    pub(super) fn unsynced_bytes(&self) -> u64 {
        let synced = self.synced.load(Ordering::Relaxed);
        self.end().saturating_sub(synced)
    }

    /// Syncs the last file and continues in a new one.
    pub(super) fn start_file(&self) -> Result<(), StorageError> {
        self.sync()?;
        let next = JournalFile::open(&self.directory, self.end())?;
        *self.last.write() = next;
        Ok(())
    }

    /// Deletes the files before the one that starts at `start`.
    pub(super) fn remove_before(&self, start: u64) -> Result<(), StorageError> {
        let starts = file_starts(&self.directory)?;
        for old in starts.into_iter().filter(|old| *old < start) {
            let path = file_path(&self.directory, old);
            fs::remove_file(&path).map_err(io_error("removing", &path))?;
        }
        Ok(())
    }

    pub(super) fn size_bytes(&self) -> Result<u64, StorageError> {
        let first = file_starts(&self.directory)?.first().copied();
        Ok(first.map_or(0, |first| self.end().saturating_sub(first)))
    }
}

pub(super) fn witness_path(directory: &Path) -> PathBuf {
    directory.join(crate::witness::FILE_NAME)
}

fn file_path(directory: &Path, start: u64) -> PathBuf {
    directory.join(format!("{start:016x}{SUFFIX}"))
}

/// Returns the start positions of all journal files, sorted.
fn file_starts(directory: &Path) -> Result<Vec<u64>, StorageError> {
    let mut starts = Vec::new();
    for entry in fs::read_dir(directory).map_err(io_error("reading", directory))? {
        let name = entry.map_err(io_error("reading", directory))?.file_name();
        let start = name.to_str().and_then(|name| name.strip_suffix(SUFFIX));
        starts.extend(start.and_then(|start| u64::from_str_radix(start, 16).ok()));
    }
    starts.sort_unstable();
    Ok(starts)
}
