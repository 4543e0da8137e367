//! `[archive]`: the retention period and size limit for accepted events.

use journey_archive::Retention;
use journey_types::TimeSpan;
use serde::Deserialize;

use crate::config::{Millis, Watermark};

const DAY_MS: u64 = 86_400_000;
/// A larger value probably has the wrong unit.
const RETENTION_MAX: Millis = Millis::new(3_650 * DAY_MS);
/// A smaller archive could not hold one block for each partition.
const SIZE_BYTES_MIN: u64 = 1 << 20;
/// Anomaly detection examines the last five minutes for sudden changes.
const WATCH_EVERY_MAX: Millis = Millis::new(5 * 60_000);

/// `[archive]`
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(
    rename_all = "kebab-case",
    deny_unknown_fields,
    default,
    expecting = "a table of its keys"
)]
pub struct ArchiveConfig {
    /// How long events are kept after they were received, up to 3650d, default 30d. `0d` keeps
    /// none, and deletes those that were kept.
    pub retention: Millis,
    /// Maximum total size of the archives on this node: a size of at least 1MiB, or a percentage of
    /// the disk (of `disk.budget`, if that is smaller). Default `20%`.
    pub size_max: Watermark,
    /// Interval of anomaly detection, which compares recent events with previous weeks. Up to 5m,
    /// default 30s. `0s` disables it.
    pub watch_every: Millis,
}

impl Default for ArchiveConfig {
    fn default() -> Self {
        Self {
            retention: Millis::new(30 * DAY_MS),
            size_max: Watermark::Percent(20),
            watch_every: Millis::new(30_000),
        }
    }
}

impl ArchiveConfig {
    /// The retention on a disk of this size, or `None` if the archive is disabled.
    pub(crate) fn on_disk(&self, disk_bytes: u64) -> Option<Retention> {
        retention_of(self.retention, self.size_max, disk_bytes)
    }

    pub(super) fn problems(&self) -> Vec<String> {
        let mut problems = retention_problems("archive", self.retention, self.size_max);
        if self.watch_every > WATCH_EVERY_MAX {
            problems.push(format!("archive.watch-every is above {WATCH_EVERY_MAX}"));
        }
        problems
    }
}

/// The limits on a disk of this size, or `None` if the retention is zero.
pub(super) fn retention_of(
    age_max: Millis,
    size_max: Watermark,
    disk_bytes: u64,
) -> Option<Retention> {
    let size_bytes = match size_max {
        Watermark::Percent(percent) => disk_bytes / 100 * u64::from(percent),
        Watermark::Bytes(size_bytes) => size_bytes,
    };
    (age_max.get() > 0).then(|| Retention {
        age_max: TimeSpan::from_ms(age_max.get().cast_signed()),
        size_bytes_max: size_bytes,
    })
}

/// Validates the keys `retention` and `size-max` of a section.
pub(super) fn retention_problems(
    section: &str,
    age_max: Millis,
    size_max: Watermark,
) -> Vec<String> {
    let mut problems = Vec::new();
    if age_max > RETENTION_MAX {
        problems.push(format!("{section}.retention is above {RETENTION_MAX}"));
    }
    if matches!(
        size_max,
        Watermark::Percent(0) | Watermark::Bytes(..SIZE_BYTES_MIN)
    ) {
        problems.push(format!(
            "{section}.size-max is below 1MiB; {section}.retention = \"0d\" turns the {section} off"
        ));
    }
    problems
}
