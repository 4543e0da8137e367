//! Detects which files in a directory are completely written.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::File;
use std::io;
use std::os::unix::fs::{FileExt as _, MetadataExt as _};
use std::path::Path;
use std::time::Duration;

use tokio::time::Instant;

use crate::limits::{FILES_WATCHED_MAX, UNFINISHED_REST_FACTOR};

/// Suffixes that programs give to files that they are still writing.
const UNFINISHED: [&str; 7] = [
    ".tmp",
    ".temp",
    ".part",
    ".partial",
    ".filepart",
    ".crdownload",
    "~",
];

/// The inode, size and modification time (seconds, nanoseconds) of a file.
type FileState = (u64, u64, i64, i64);

/// The waiting files, each with the time since which it is unchanged.
#[derive(Debug, Default)]
pub(super) struct Arrivals {
    files: BTreeMap<OsString, (FileState, Instant)>,
    /// The number of waiting files, including those that are not monitored yet.
    n_files: u64,
}

impl Arrivals {
    pub(super) const fn n_files(&self) -> u64 {
        self.n_files
    }

    /// Removes and returns the first file by name that has been unchanged for long enough.
    pub(super) fn next(
        &mut self,
        directory: &Path,
        rest: Duration,
    ) -> io::Result<Option<OsString>> {
        // Avoid listing a large directory again for each file.
        if let Some(name) = self.next_settled(directory, rest) {
            return Ok(Some(name));
        }
        self.scan(directory)?;
        Ok(self.next_settled(directory, rest))
    }

    fn next_settled(&mut self, directory: &Path, rest: Duration) -> Option<OsString> {
        let (name, _) = self.files.iter().find(|(name, (state, since))| {
            let (path, unchanged_for) = (directory.join(name), since.elapsed());
            unchanged_for >= rest
                && file_state(&path) == Some(*state)
                && (unchanged_for >= rest * UNFINISHED_REST_FACTOR
                    || has_complete_ending(&path, state.1))
        })?;
        let name = name.clone();
        self.files.remove(&name);
        self.n_files = self.n_files.saturating_sub(1);
        Some(name)
    }

    fn scan(&mut self, directory: &Path) -> io::Result<()> {
        let (mut files, mut n_files) = (BTreeMap::new(), 0);
        for entry in std::fs::read_dir(directory)? {
            let name = entry?.file_name();
            let lower = name.to_string_lossy().to_lowercase();
            if lower.starts_with(['.', '~']) || UNFINISHED.iter().any(|end| lower.ends_with(end)) {
                continue;
            }
            let Some(state) = file_state(&directory.join(&name)) else {
                continue;
            };
            let before = self.files.get(&name).filter(|(before, _)| *before == state);
            let since = before.map_or_else(Instant::now, |(_, since)| *since);
            files.insert(name, (state, since));
            n_files += 1;
            if files.len() > FILES_WATCHED_MAX {
                files.pop_last();
            }
        }
        (self.files, self.n_files) = (files, n_files);
        Ok(())
    }
}

/// Returns `None` for directories, and for symlinks, which could expose any file that the node can
/// read.
fn file_state(path: &Path) -> Option<FileState> {
    let file = std::fs::symlink_metadata(path).ok()?;
    let state = (file.ino(), file.len(), file.mtime(), file.mtime_nsec());
    file.is_file().then_some(state)
}

/// Whether the file ends like a line or a JSON value. A gzip file always passes, because its
/// decoder detects truncation.
fn has_complete_ending(path: &Path, size_bytes: u64) -> bool {
    let ends = || {
        let (file, mut first, mut last) = (File::open(path)?, [0; 2], [0; 2]);
        file.read_exact_at(&mut first, 0)?;
        file.read_exact_at(&mut last, size_bytes.saturating_sub(2))?;
        io::Result::Ok((first, last))
    };
    matches!(
        ends(),
        Ok(([0x1f, 0x8b], _) | (_, [_, b'\n' | b'\r' | b'}' | b']'] | [b'\n' | b'\r', 0]))
    )
}
