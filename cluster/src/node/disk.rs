//! Monitors the free space for the data directory, and restricts writes when it runs low.
//!
//! | Level | Effect |
//! |---|---|
//! | low | The node warns and purges logs earlier. |
//! | high | New events and publishes are rejected. Workers and timers finish work in progress. |
//! | critical | The remaining space is reserved for checkpoints and purges. |
//!
//! The node recovers automatically. To avoid flapping, a level ends only when the free space is
//! slightly above its watermark.

use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use journey_node::disk::{DiskLevel, Space};

use crate::config::{DiskConfig, Watermark};

/// Interval between disk checks. At 500 MB/s, the default critical reserve of a large disk (1 GiB)
/// lasts for about four checks.
pub(crate) const LOOK_INTERVAL: Duration = Duration::from_millis(500);
/// The free space at which a level ends, as a percentage of its watermark.
const COMING_BACK_PERCENT: u64 = 110;
/// Caps the disk size to which percentages apply, because 10% of 1 TiB is still plenty of space.
const SHARE_OF_BYTES_MAX: u64 = 20 << 30;
/// Maximum recursion depth of the walk, well above the nesting of the data directory.
const DEPTH_MAX: usize = 8;

/// Measures the data directory and its file system.
#[derive(Debug, Clone)]
pub(crate) struct DirectoryProbe {
    directory: PathBuf,
    /// The directory's size limit, or `None` for the whole disk.
    budget_bytes: Option<u64>,
    /// The sizes from the last walk, with the last free space of the file system.
    last: Space,
    /// The sum of the changes in the file system's free space since the last walk.
    drift_bytes: u64,
}

impl DirectoryProbe {
    pub(crate) fn new(directory: &Path, config: &DiskConfig) -> Self {
        let budget = config.budget.get();
        Self {
            directory: directory.to_owned(),
            budget_bytes: (budget > 0).then_some(budget),
            last: Space::default(),
            drift_bytes: 0,
        }
    }
}

impl DirectoryProbe {
    /// Measures the disk and the directory once.
    pub(crate) fn measure(&self) -> io::Result<Space> {
        self.walk(self.file_system()?)
    }

    /// Reads the size and the free space of the file system.
    pub(crate) fn file_system(&self) -> io::Result<Space> {
        let disk = rustix::fs::statvfs(&self.directory).map_err(io::Error::from)?;
        Ok(Space {
            total_bytes: disk.f_blocks.saturating_mul(disk.f_frsize),
            free_bytes: disk.f_bavail.saturating_mul(disk.f_frsize),
            ..Space::default()
        })
    }

    /// Returns the space, given a new reading of [`Self::file_system`].
    ///
    /// A walk of the directory is expensive, because it has entries for each partition. Unless
    /// `must_walk` is set, the earlier sizes are kept until the file system has changed by enough to
    /// move a budget to another level.
    pub(crate) fn update(
        &mut self,
        disk: Space,
        must_walk: bool,
        level_of: impl Fn(&Space) -> DiskLevel,
    ) -> io::Result<Space> {
        // Changes in both directions add up, so that deleted files elsewhere hide no earlier growth.
        let change_bytes = disk.free_bytes.abs_diff(self.last.free_bytes);
        let drift_bytes = self.drift_bytes.saturating_add(change_bytes);
        let kept = Space {
            total_bytes: disk.total_bytes,
            free_bytes: disk.free_bytes,
            ..self.last
        };
        let space = self.within_budget(kept);
        let level_at = |free_bytes| {
            level_of(&Space {
                free_bytes,
                ..space
            })
        };
        let is_uncertain = level_at(space.free_bytes.saturating_sub(drift_bytes))
            != level_at(space.free_bytes.saturating_add(drift_bytes));
        (self.last, self.drift_bytes) = (kept, drift_bytes);
        let is_due = must_walk || (self.has_budget() && is_uncertain);
        if !is_due {
            return Ok(space);
        }
        let walked = self.walk(disk)?;
        self.last = Space {
            free_bytes: disk.free_bytes,
            ..walked
        };
        self.drift_bytes = 0;
        Ok(walked)
    }

    /// Whether the level depends on the size of the directory.
    pub(crate) const fn has_budget(&self) -> bool {
        self.budget_bytes.is_some()
    }

    fn walk(&self, disk: Space) -> io::Result<Space> {
        let log_bytes = taken(&self.directory.join("log"), DEPTH_MAX)?;
        let state_bytes = taken(&self.directory.join("state"), DEPTH_MAX)?
            + taken(&self.directory.join("customers"), DEPTH_MAX)?;
        let all_bytes = taken(&self.directory, DEPTH_MAX)?;
        Ok(self.within_budget(Space {
            log_bytes,
            state_bytes,
            other_bytes: all_bytes.saturating_sub(log_bytes + state_bytes),
            ..disk
        }))
    }

    fn within_budget(&self, mut space: Space) -> Space {
        if let Some(budget_bytes) = self.budget_bytes {
            let all_bytes = space.log_bytes + space.state_bytes + space.other_bytes;
            space.total_bytes = space.total_bytes.min(budget_bytes);
            space.free_bytes = space.free_bytes.min(budget_bytes.saturating_sub(all_bytes));
        }
        space
    }
}

/// The disk space allocated to a directory's files. Files deleted during the walk are skipped.
fn taken(path: &Path, depth: usize) -> io::Result<u64> {
    let not_there = |error: &io::Error| error.kind() == io::ErrorKind::NotFound;
    let entries = match std::fs::read_dir(path) {
        Ok(entries) => entries,
        Err(error) if not_there(&error) => return Ok(0),
        Err(error) => return Err(error),
    };
    let mut bytes = 0;
    for entry in entries {
        let entry = entry?;
        match entry.metadata() {
            Ok(metadata) if metadata.is_dir() && depth > 0 => {
                bytes += taken(&entry.path(), depth - 1)?;
            }
            Ok(metadata) => bytes += metadata.blocks() * 512,
            Err(error) if not_there(&error) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(bytes)
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Watermarks {
    low: Watermark,
    high: Watermark,
    critical: Watermark,
}

impl Watermarks {
    pub(crate) const fn new(config: &DiskConfig) -> Self {
        Self {
            low: config.low,
            high: config.high,
            critical: config.critical,
        }
    }

    /// Returns the new level, with hysteresis: an active level ends only above its watermark.
    pub(crate) fn level(&self, before: DiskLevel, space: &Space) -> DiskLevel {
        let marks = [
            (DiskLevel::Critical, self.critical),
            (DiskLevel::High, self.high),
            (DiskLevel::Low, self.low),
        ];
        for (level, mark) in marks {
            let mark_bytes = bytes_of(mark, space.total_bytes);
            let ends_at = if before >= level {
                mark_bytes / 100 * COMING_BACK_PERCENT
            } else {
                mark_bytes
            };
            if space.free_bytes < ends_at {
                return level;
            }
        }
        DiskLevel::Ok
    }
}

fn bytes_of(mark: Watermark, total_bytes: u64) -> u64 {
    match mark {
        Watermark::Bytes(bytes) => bytes,
        Watermark::Percent(percent) => {
            total_bytes.min(SHARE_OF_BYTES_MAX) / 100 * u64::from(percent)
        }
    }
}

#[cfg(test)]
mod tests;
