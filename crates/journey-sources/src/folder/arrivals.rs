//! Which of the files in a directory their writers are done with.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::File;
use std::io;
use std::os::unix::fs::{FileExt as _, MetadataExt as _};
use std::path::Path;
use std::time::Duration;

use tokio::time::Instant;

use crate::limits::{FILES_WATCHED_MAX, UNFINISHED_REST_FACTOR};

/// How programs name what they are still writing.
const UNFINISHED: [&str; 7] = [
    ".tmp",
    ".temp",
    ".part",
    ".partial",
    ".filepart",
    ".crdownload",
    "~",
];

/// What changes when a file does: which it is, its size, when it was written.
type Shape = (u64, u64, i64, i64);

/// The files that wait, each with since when it is as it is.
#[derive(Debug, Default)]
pub(super) struct Arrivals {
    files: BTreeMap<OsString, (Shape, Instant)>,
    /// Also those that are not watched yet.
    n_files: u64,
}

impl Arrivals {
    pub(super) const fn n_files(&self) -> u64 {
        self.n_files
    }

    /// The first file by name that has rested long enough; it is forgotten here.
    pub(super) fn next(
        &mut self,
        directory: &Path,
        rest: Duration,
    ) -> io::Result<Option<OsString>> {
        // A directory with many files is not listed again for each of them.
        if let Some(name) = self.at_rest(directory, rest) {
            return Ok(Some(name));
        }
        self.look(directory)?;
        Ok(self.at_rest(directory, rest))
    }

    fn at_rest(&mut self, directory: &Path, rest: Duration) -> Option<OsString> {
        let (name, _) = self.files.iter().find(|(name, (shape, since))| {
            let (path, rested) = (directory.join(name), since.elapsed());
            rested >= rest
                && shape_of(&path) == Some(*shape)
                && (rested >= rest * UNFINISHED_REST_FACTOR || looks_whole(&path, shape.1))
        })?;
        let name = name.clone();
        self.files.remove(&name);
        self.n_files = self.n_files.saturating_sub(1);
        Some(name)
    }

    fn look(&mut self, directory: &Path) -> io::Result<()> {
        let (mut files, mut n_files) = (BTreeMap::new(), 0);
        for entry in std::fs::read_dir(directory)? {
            let name = entry?.file_name();
            let lower = name.to_string_lossy().to_lowercase();
            if lower.starts_with(['.', '~']) || UNFINISHED.iter().any(|end| lower.ends_with(end)) {
                continue;
            }
            let Some(shape) = shape_of(&directory.join(&name)) else {
                continue;
            };
            let before = self.files.get(&name).filter(|(before, _)| *before == shape);
            let since = before.map_or_else(Instant::now, |(_, since)| *since);
            files.insert(name, (shape, since));
            n_files += 1;
            if files.len() > FILES_WATCHED_MAX {
                files.pop_last();
            }
        }
        (self.files, self.n_files) = (files, n_files);
        Ok(())
    }
}

/// `None` of directories, and of links, which could lead to anything that the node may read.
fn shape_of(path: &Path) -> Option<Shape> {
    let file = std::fs::symlink_metadata(path).ok()?;
    let shape = (file.ino(), file.len(), file.mtime(), file.mtime_nsec());
    file.is_file().then_some(shape)
}

/// Whether it ends as a line or a JSON value does. Of gzip that cannot be seen, but its reader finds
/// out.
fn looks_whole(path: &Path, size_bytes: u64) -> bool {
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
