//! Reads that warm the operating system's page cache.
//!
//! After a reboot or a long idle time, every cold customer costs a random disk read, which blocks
//! its partition. If the files fit in memory, a read that misses the page cache therefore also
//! requests the data around it. A few thousand such reads load a gigabyte.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};

use super::limits::READ_AHEAD_BYTES;

/// Warms the page cache with the files of one column.
#[derive(Debug)]
pub(super) struct Warmer {
    /// The path and size of each table. `lsm-tree` reads them, so their misses are not visible here.
    tables: Vec<(PathBuf, u64)>,
    n_misses: AtomicUsize,
}

impl Warmer {
    pub(super) const fn new(tables: Vec<(PathBuf, u64)>) -> Self {
        let n_misses = AtomicUsize::new(0);
        Self { tables, n_misses }
    }

    /// Fills `buffer` from `offset`. After a miss, it also requests the surrounding part of the
    /// file, and the next part of the tables.
    pub(super) fn read(&self, file: &File, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        match system::read_cached(file, buffer, offset) {
            Some(true) => return Ok(()),
            Some(false) => {
                system::read_ahead(file, offset - offset % READ_AHEAD_BYTES);
                if let Some((path, offset)) = self.next_table_part()
                    && let Ok(table) = File::open(path)
                {
                    system::read_ahead(&table, offset);
                }
            }
            None => {}
        }
        file.read_exact_at(buffer, offset)
    }

    /// Cycles through all parts of all tables.
    fn next_table_part(&self) -> Option<(&Path, u64)> {
        let n_parts = |size_bytes: u64| size_bytes.div_ceil(READ_AHEAD_BYTES);
        let n_all: u64 = self.tables.iter().map(|table| n_parts(table.1)).sum();
        let n_misses = self.n_misses.fetch_add(1, Ordering::Relaxed) as u64;
        let mut part = n_misses.checked_rem(n_all)?;
        for (path, size_bytes) in &self.tables {
            if part < n_parts(*size_bytes) {
                return Some((path.as_path(), part * READ_AHEAD_BYTES));
            }
            part -= n_parts(*size_bytes);
        }
        None
    }
}

#[cfg(target_os = "linux")]
mod system {
    use std::fs::File;
    use std::io::IoSliceMut;
    use std::num::NonZeroU64;

    use rustix::fs::{Advice, fadvise};
    use rustix::io::{Errno, ReadWriteFlags, preadv2};

    /// Returns whether the page cache has filled the buffer, or `None` if the file system does not
    /// report that.
    pub(super) fn read_cached(file: &File, buffer: &mut [u8], offset: u64) -> Option<bool> {
        let size_bytes = buffer.len();
        let mut buffers = [IoSliceMut::new(buffer)];
        match preadv2(file, &mut buffers, offset, ReadWriteFlags::NOWAIT) {
            Ok(n_bytes) => Some(n_bytes == size_bytes),
            Err(error) => (error == Errno::AGAIN).then_some(false),
        }
    }

    /// Starts the read of one part, and does not wait for it.
    pub(super) fn read_ahead(file: &File, offset: u64) {
        let size_bytes = NonZeroU64::new(super::READ_AHEAD_BYTES);
        if let Err(error) = fadvise(file, offset, size_bytes, Advice::WillNeed) {
            tracing::debug!(%error, "read-ahead failed");
        }
    }
}

#[cfg(not(target_os = "linux"))]
mod system {
    use std::fs::File;

    pub(super) fn read_cached(_: &File, _: &mut [u8], _: u64) -> Option<bool> {
        None
    }

    pub(super) fn read_ahead(_: &File, _: u64) {}
}

/// Returns the memory that the page cache can use for this process: the host's available memory,
/// within the limits of the process's control groups. Returns 0 if that is unknown.
pub(super) fn capacity_bytes() -> u64 {
    capacity_from(|path| fs::read_to_string(path).unwrap_or_default())
}

fn capacity_from(read: impl Fn(&Path) -> String) -> u64 {
    let field_bytes = |path: &str, name: &str| {
        let text = read(Path::new(path));
        let value = text.lines().find_map(|line| line.strip_prefix(name))?;
        let kib: u64 = value.split_whitespace().next()?.parse().ok()?;
        Some(kib * 1024)
    };
    let mut capacity = field_bytes("/proc/meminfo", "MemAvailable:").unwrap_or(0);
    let resident = field_bytes("/proc/self/status", "VmRSS:").unwrap_or(0);
    let groups = read(Path::new("/proc/self/cgroup"));
    for line in groups.lines() {
        let (root, file, group) = match line.splitn(3, ':').collect::<Vec<_>>()[..] {
            [_, "", group] => ("/sys/fs/cgroup", "memory.max", group),
            [_, "memory", group] => ("/sys/fs/cgroup/memory", "memory.limit_in_bytes", group),
            _ => continue,
        };
        for group in Path::new(group.trim_start_matches('/')).ancestors() {
            let limit = read(&Path::new(root).join(group).join(file));
            if let Ok(limit) = limit.trim().parse::<u64>() {
                capacity = capacity.min(limit.saturating_sub(resident));
            }
        }
    }
    capacity
}

#[cfg(test)]
mod tests {
    use super::*;

    const GIB: u64 = 1 << 30;

    fn capacity(files: &[(&str, &str)]) -> u64 {
        let host = [
            (
                "/proc/meminfo",
                "MemFree: 1 kB\nMemAvailable: 16777216 kB\n",
            ),
            (
                "/proc/self/status",
                "Name:\tjourneyd\nVmRSS:\t 1048576 kB\n",
            ),
        ];
        capacity_from(|path| {
            let file = files.iter().chain(&host).find(|it| Path::new(it.0) == path);
            file.map_or("", |it| it.1).to_owned()
        })
    }

    #[test]
    fn capacity_is_the_lowest_limit_of_the_host_and_the_control_groups() {
        assert_eq!(capacity_from(|_| String::new()), 0);
        assert_eq!(capacity(&[]), 16 * GIB);
        let nested = [
            ("/proc/self/cgroup", "0::/a.slice/b.service\n"),
            ("/sys/fs/cgroup/a.slice/b.service/memory.max", "max\n"),
            ("/sys/fs/cgroup/a.slice/memory.max", "4294967296\n"),
        ];
        assert_eq!(capacity(&nested), 3 * GIB);
        // A container sees its own group at the root.
        let version_1 = [
            ("/proc/self/cgroup", "5:cpu:/docker/a\n4:memory:/docker/a\n"),
            ("/sys/fs/cgroup/memory/memory.limit_in_bytes", "536870912"),
        ];
        assert_eq!(capacity(&version_1), 0);
    }

    #[test]
    fn misses_cycle_through_all_parts_of_the_tables() {
        assert_eq!(Warmer::new(Vec::new()).next_table_part(), None);
        let warmer = Warmer::new(vec![("a".into(), READ_AHEAD_BYTES + 1), ("b".into(), 1)]);
        for (path, offset) in [("a", 0), ("a", READ_AHEAD_BYTES), ("b", 0), ("a", 0)] {
            assert_eq!(warmer.next_table_part(), Some((Path::new(path), offset)));
        }
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn a_read_returns_the_same_bytes_from_disk_and_from_the_page_cache() {
        let file = tempfile::tempfile().unwrap();
        let bytes: Vec<u8> = (0..200_000_u32).flat_map(u32::to_be_bytes).collect();
        file.write_all_at(&bytes, 0).unwrap();
        file.sync_all().unwrap();
        rustix::fs::fadvise(&file, 0, None, rustix::fs::Advice::DontNeed).unwrap();
        let warmer = Warmer::new(vec![("deleted".into(), 1)]);
        let mut buffer = [0; 1_000];
        // The third read starts in a cached part and ends in the next one.
        for offset in [5_000_usize, 5_000, 256 * 1024 - 500, 799_000] {
            warmer.read(&file, &mut buffer, offset as u64).unwrap();
            assert_eq!(buffer[..], bytes[offset..offset + 1_000]);
        }
        assert!(warmer.read(&file, &mut buffer, 799_001).is_err());
    }
}
