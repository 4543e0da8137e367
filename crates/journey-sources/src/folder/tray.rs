//! Where the files of a directory lie. Each step is one rename, so after a crash the directory
//! itself says what was going on.

use std::collections::VecDeque;
use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::arrivals::Arrivals;
use crate::limits::READ_FILES_WATCHED_MAX;
use crate::reader::Lag;

/// Holds the number of the directory's source partition, and is locked by who reads the directory.
const LOCK: &str = ".journeyd";
const READING: &str = "reading";
const DONE: &str = "done";
const SET_ASIDE: &str = "set-aside";
/// Beside a file of which something is rejected.
const MARK: &str = ".set-aside";

/// A file in a directory of its own, which is called as its serial.
#[derive(Debug, Clone)]
pub(super) struct TakenFile {
    pub(super) serial: u64,
    pub(super) path: PathBuf,
    own_directory: PathBuf,
    done: PathBuf,
}

/// What a file was when its reading began.
#[derive(Debug, Clone)]
pub(super) struct Ending {
    pub(super) digest: String,
    pub(super) size_bytes: u64,
}

#[derive(Debug)]
pub(super) struct Tray {
    path: PathBuf,
    rest: Duration,
    lock: Option<File>,
    arrivals: Arrivals,
    /// The latest files that were put away, each with the size that was read.
    read: VecDeque<(PathBuf, u64)>,
    /// Whether a file may not be moved, as that of another user in a sticky directory.
    has_stuck_file: bool,
}

impl TakenFile {
    /// Whether `done/` contains a file with this content. A file that an operator moves out, to have
    /// it read again, leaves an empty directory behind.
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

    /// Takes the directory for this process and answers its source partition; `None` while another
    /// one has it.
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
                // Not 0, which is the source partition of other kinds.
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

    /// The file that was being read, or else the next that is ready, under that serial; and what
    /// waits behind it.
    pub(super) fn take(&mut self, serial: u64) -> io::Result<(Option<TakenFile>, Lag)> {
        // A directory that was made anew is another source partition.
        fs::metadata(self.path.join(LOCK))?;
        self.bring_back_grown()?;
        let mut n_left_lying = 0;
        let mut file = self.left_over()?;
        if file.is_none()
            && let Some(name) = self.arrivals.next(&self.path, self.rest)?
        {
            let own_directory = self.path.join(READING).join(serial.to_string());
            fs::create_dir(&own_directory)?;
            match fs::rename(self.path.join(&name), own_directory.join(&name)) {
                // Its writer has taken it back.
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                // It rests anew, and others are read meanwhile.
                Err(error) if error.kind() == ErrorKind::PermissionDenied => {
                    self.has_stuck_file = true;
                    n_left_lying = 1;
                }
                moved => moved?,
            }
            for changed in [&own_directory, &self.path.join(READING), &self.path] {
                sync(changed)?;
            }
            file = self.left_over()?;
        }
        let n_records = self.arrivals.n_files() + n_left_lying;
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

    /// Moves a file that is read to where it stays.
    pub(super) fn put_away(&mut self, file: &TakenFile, ending: &Ending) -> io::Result<()> {
        let (serial, digest) = (file.serial, &ending.digest);
        let to = if file.own_directory.join(MARK).exists() || digest.is_empty() {
            self.path.join(SET_ASIDE).join(serial.to_string())
        } else if file.was_done(digest) {
            file.done.join(format!("{digest}-{serial}"))
        } else {
            file.done.join(digest)
        };
        // Whoever tidies up may remove these too.
        fs::create_dir_all(to.parent().unwrap_or(&self.path))?;
        fs::rename(&file.own_directory, &to)?;
        if !digest.is_empty() {
            let lies_at = to.join(file.path.file_name().unwrap_or_default());
            self.read.push_back((lies_at, ending.size_bytes));
        }
        if self.read.len() > READ_FILES_WATCHED_MAX {
            self.read.pop_front();
        }
        Ok(())
    }

    /// The file with that serial, where something of it is rejected.
    pub(super) fn find(&self, serial: u64) -> io::Result<Option<TakenFile>> {
        for directory in [SET_ASIDE, READING] {
            if self.path.join(directory).join(serial.to_string()).is_dir() {
                return self.file_in(directory, serial);
            }
        }
        Ok(None)
    }

    /// A writer who had only paused goes on in the file wherever it lies. It is dropped anew then,
    /// and its ids tell what was read.
    fn bring_back_grown(&mut self) -> io::Result<()> {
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

    fn left_over(&self) -> io::Result<Option<TakenFile>> {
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

    fn file_in(&self, directory: &str, serial: u64) -> io::Result<Option<TakenFile>> {
        let own_directory = self.path.join(directory).join(serial.to_string());
        for entry in fs::read_dir(&own_directory)? {
            let entry = entry?;
            if entry.file_name() != MARK && entry.file_type()?.is_file() {
                return Ok(Some(TakenFile {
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

/// Not every file system can sync a directory; those write it at once.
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
