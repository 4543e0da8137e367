//! Moves files through the subdirectories of a directory source. Each step is one rename, so the
//! directory layout is enough to recover after a crash.

use std::collections::VecDeque;
use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::arrivals::Arrivals;
use crate::limits::READ_FILES_WATCHED_MAX;
use crate::reader::Lag;

/// The lock file of the reader. It also stores the number of the directory's source partition.
const LOCK: &str = ".journeyd";
const READING: &str = "reading";
const DONE: &str = "done";
const SET_ASIDE: &str = "set-aside";
/// The marker next to a file that has rejected records.
const MARK: &str = ".set-aside";

/// A claimed file, in its own directory that is named after its serial.
#[derive(Debug, Clone)]
pub(super) struct ClaimedFile {
    pub(super) serial: u64,
    pub(super) path: PathBuf,
    own_directory: PathBuf,
    done: PathBuf,
}

/// The digest and size of a file when its read started.
#[derive(Debug, Clone)]
pub(super) struct FileSummary {
    pub(super) digest: String,
    pub(super) size_bytes: u64,
}

#[derive(Debug)]
pub(super) struct Tray {
    path: PathBuf,
    rest: Duration,
    lock: Option<File>,
    arrivals: Arrivals,
    /// The most recently archived files, each with the size that was read.
    read: VecDeque<(PathBuf, u64)>,
    /// Whether a file cannot be moved, such as another user's file in a sticky directory.
    has_stuck_file: bool,
}

impl ClaimedFile {
    /// Whether `done/` contains a file with this content. A file that an operator moves out, to
    /// have it read again, leaves an empty directory behind.
    pub(super) fn was_done(&self, digest: &str) -> bool {
        let has_file = |mut entries: fs::ReadDir| entries.next().is_some();
        !digest.is_empty() && fs::read_dir(self.done.join(digest)).is_ok_and(has_file)
    }

    pub(super) fn mark_rejected(&self) -> io::Result<()> {
        File::create(self.own_directory.join(MARK))?;
        sync(&self.own_directory)
    }
}

impl Tray {
    pub(super) fn at(path: &Path, rest: Duration) -> Self {
        Self {
            path: path.to_owned(),
            rest,
            lock: None,
            arrivals: Arrivals::default(),
            read: VecDeque::new(),
            has_stuck_file: false,
        }
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    /// Locks the directory and returns its source partition, or `None` if another process holds the
    /// lock.
    pub(super) fn lock(&mut self) -> io::Result<Option<u64>> {
        let mut options = File::options();
        options.read(true).append(true).create(true);
        let mut lock = options.open(self.path.join(LOCK))?;
        match lock.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => return Ok(None),
            Err(TryLockError::Error(error)) => return Err(error),
        }
        let mut text = String::new();
        (&lock).take(64).read_to_string(&mut text)?;
        let source_partition = match text.trim().parse() {
            Ok(source_partition) => source_partition,
            Err(_) => {
                // Not 0, which other kinds of sources use.
                let source_partition = u64::from(rand::random::<u32>()) + 1;
                lock.set_len(0)?;
                writeln!(lock, "{source_partition}")?;
                lock.sync_all()?;
                source_partition
            }
        };
        for directory in [READING, DONE, SET_ASIDE] {
            fs::create_dir_all(self.path.join(directory))?;
        }
        sync(&self.path)?;
        self.lock = Some(lock);
        Ok(Some(source_partition))
    }

    /// Returns the unfinished file, or else claims the next ready file under `serial`. Also returns
    /// the remaining backlog.
    pub(super) fn claim_next(&mut self, serial: u64) -> io::Result<(Option<ClaimedFile>, Lag)> {
        // A recreated directory is a different source partition.
        fs::metadata(self.path.join(LOCK))?;
        self.requeue_grown_file()?;
        let mut n_unmovable = 0;
        let mut file = self.unfinished_file()?;
        if file.is_none()
            && let Some(name) = self.arrivals.next(&self.path, self.rest)?
        {
            let own_directory = self.path.join(READING).join(serial.to_string());
            fs::create_dir(&own_directory)?;
            match fs::rename(self.path.join(&name), own_directory.join(&name)) {
                // The writer has removed the file.
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                // The file starts a new quiet period, and other files are read meanwhile.
                Err(error) if error.kind() == ErrorKind::PermissionDenied => {
                    self.has_stuck_file = true;
                    n_unmovable = 1;
                }
                moved => moved?,
            }
            for changed in [&own_directory, &self.path.join(READING), &self.path] {
                sync(changed)?;
            }
            file = self.unfinished_file()?;
        }
        let n_records = self.arrivals.n_files() + n_unmovable;
        self.has_stuck_file &= n_records > 0;
        let stuck = "file not read: no permission to move it; make the node's user the owner of the \
             directory";
        let held_back = self
            .has_stuck_file
            .then(|| (Duration::ZERO, stuck.to_owned()));
        Ok((
            file,
            Lag {
                n_records,
                held_back,
            },
        ))
    }

    /// Moves a processed file to its final directory.
    pub(super) fn archive(&mut self, file: &ClaimedFile, summary: &FileSummary) -> io::Result<()> {
        let (serial, digest) = (file.serial, &summary.digest);
        let to = if file.own_directory.join(MARK).exists() || digest.is_empty() {
            self.path.join(SET_ASIDE).join(serial.to_string())
        } else if file.was_done(digest) {
            file.done.join(format!("{digest}-{serial}"))
        } else {
            file.done.join(digest)
        };
        // A cleanup job may have removed the parent directory.
        fs::create_dir_all(to.parent().unwrap_or(&self.path))?;
        fs::rename(&file.own_directory, &to)?;
        if !digest.is_empty() {
            let archived_path = to.join(file.path.file_name().unwrap_or_default());
            self.read.push_back((archived_path, summary.size_bytes));
        }
        if self.read.len() > READ_FILES_WATCHED_MAX {
            self.read.pop_front();
        }
        Ok(())
    }

    /// Finds the file with this serial among those that can have rejected records.
    pub(super) fn find(&self, serial: u64) -> io::Result<Option<ClaimedFile>> {
        for directory in [SET_ASIDE, READING] {
            if self.path.join(directory).join(serial.to_string()).is_dir() {
                return self.file_in(directory, serial);
            }
        }
        Ok(None)
    }

    /// A writer that only paused keeps appending to the file after it was moved. Such a file is
    /// moved back and read again, and its events are deduplicated by ID.
    fn requeue_grown_file(&mut self) -> io::Result<()> {
        let has_grown = |(path, size_bytes): &(PathBuf, u64)| {
            fs::symlink_metadata(path).is_ok_and(|file| file.len() > *size_bytes)
        };
        let grown = self.read.iter().position(has_grown);
        let Some((path, _)) = grown.and_then(|file_idx| self.read.remove(file_idx)) else {
            return Ok(());
        };
        let mut name = path.file_name().unwrap_or_default().to_owned();
        while self.path.join(&name).exists() {
            name.push("+");
        }
        tracing::warn!("file grew after it was read; reading it again");
        fs::rename(&path, self.path.join(name))
    }

    fn unfinished_file(&self) -> io::Result<Option<ClaimedFile>> {
        let names = fs::read_dir(self.path.join(READING))?;
        let names = names.collect::<io::Result<Vec<_>>>()?.into_iter();
        let serials = names.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
        let mut serials: Vec<u64> = serials.collect();
        serials.sort_unstable();
        for serial in serials {
            match self.file_in(READING, serial)? {
                Some(file) => return Ok(Some(file)),
                None => fs::remove_dir_all(self.path.join(READING).join(serial.to_string()))?,
            }
        }
        Ok(None)
    }

    fn file_in(&self, directory: &str, serial: u64) -> io::Result<Option<ClaimedFile>> {
        let own_directory = self.path.join(directory).join(serial.to_string());
        for entry in fs::read_dir(&own_directory)? {
            let entry = entry?;
            if entry.file_name() != MARK && entry.file_type()?.is_file() {
                return Ok(Some(ClaimedFile {
                    serial,
                    path: entry.path(),
                    own_directory,
                    done: self.path.join(DONE),
                }));
            }
        }
        Ok(None)
    }
}

/// Ignores file systems that cannot sync a directory. They write it immediately.
fn sync(directory: &Path) -> io::Result<()> {
    match File::open(directory)?.sync_all() {
        Err(error)
            if matches!(
                error.kind(),
                ErrorKind::InvalidInput | ErrorKind::Unsupported
            ) =>
        {
            Ok(())
        }
        synced => synced,
    }
}
