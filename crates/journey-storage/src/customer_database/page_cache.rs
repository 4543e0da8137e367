//! Loads a column's files into the operating system's page cache.
//!
//! After a reboot or a long idle time, every cold customer costs a random disk read, which blocks
//! its partition. If the files fit in memory, repeated misses therefore start a thread that reads
//! all of them sequentially. That is far cheaper than reading the same bytes in random order.

use std::fs::{self, File};
use std::io;
use std::num::NonZeroU64;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};

use parking_lot::Mutex;

use super::limits::PRELOAD_BYTES_PER_MISS;

/// Counts the page cache misses of one column, and preloads its files.
#[derive(Debug, Default)]
pub(super) struct Preloader(Arc<Mutex<Misses>>);

#[derive(Debug, Default)]
struct Misses {
    /// The misses since the last preload ended.
    n: u64,
    is_preloading: bool,
}

/// The files of a column, in the order in which they are preloaded.
#[derive(Debug)]
pub(super) struct Preload {
    pub(super) paths: Vec<PathBuf>,
    pub(super) size_bytes: u64,
}

impl Preloader {
    /// Counts a page cache miss, which may start the `preload`.
    pub(super) fn count_miss(&self, preload: &Preload) {
        let mut misses = self.0.lock();
        misses.n += 1;
        if misses.is_preloading || misses.n <= preload.size_bytes / PRELOAD_BYTES_PER_MISS {
            return;
        }
        let (paths, shared) = (preload.paths.clone(), Arc::downgrade(&self.0));
        let thread = std::thread::Builder::new().name("storage-preload".to_owned());
        // Without a thread, the reads are only slower.
        let is_preloading = thread.spawn(move || load_all(&paths, &shared)).is_ok();
        *misses = Misses {
            n: 0,
            is_preloading,
        };
    }
}

/// Ends early if the database is closed.
fn load_all(paths: &[PathBuf], misses: &Weak<Mutex<Misses>>) {
    for path in paths.iter().take_while(|_| misses.strong_count() > 0) {
        // A compaction may have deleted the file.
        if let Err(error) = load(path) {
            tracing::debug!(%error, path = %path.display(), "a file was not preloaded");
        }
    }
    if let Some(misses) = misses.upgrade() {
        *misses.lock() = Misses::default();
    }
}

/// Between two files, `io::copy` works inside the kernel and copies no bytes.
fn load(path: &Path) -> io::Result<u64> {
    let mut null = File::options().write(true).open("/dev/null")?;
    io::copy(&mut File::open(path)?, &mut null)
}

/// Returns whether the page cache has filled the buffer, or `None` if the file system does not
/// report that.
#[cfg(target_os = "linux")]
pub(super) fn read_cached(file: &File, buffer: &mut [u8], offset: u64) -> Option<bool> {
    use rustix::io::{Errno, ReadWriteFlags, preadv2};
    let size_bytes = buffer.len();
    let mut buffers = [io::IoSliceMut::new(buffer)];
    match preadv2(file, &mut buffers, offset, ReadWriteFlags::NOWAIT) {
        Ok(n_bytes) => Some(n_bytes == size_bytes),
        Err(error) => (error == Errno::AGAIN).then_some(false),
    }
}

#[cfg(not(target_os = "linux"))]
pub(super) fn read_cached(_: &File, _: &mut [u8], _: u64) -> Option<bool> {
    None
}

/// Asks the kernel to read a range into the page cache, and does not wait.
#[cfg(target_os = "linux")]
pub(super) fn start_loading(file: &File, offset: u64, size_bytes: NonZeroU64) {
    use rustix::fs::{Advice, fadvise};
    if let Err(error) = fadvise(file, offset, Some(size_bytes), Advice::WillNeed) {
        tracing::trace!(%error, "a block was not prefetched");
    }
}

#[cfg(not(target_os = "linux"))]
pub(super) fn start_loading(_: &File, _: u64, _: NonZeroU64) {}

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
pub(super) mod tests {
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

    /// Returns the bytes of a file that is not in the page cache.
    #[cfg(target_os = "linux")]
    pub(in crate::customer_database) fn write_uncached(path: &Path) -> Vec<u8> {
        let bytes: Vec<u8> = (0..200_000_u32).flat_map(u32::to_be_bytes).collect();
        fs::write(path, &bytes).unwrap();
        let file = File::open(path).unwrap();
        file.sync_all().unwrap();
        rustix::fs::fadvise(&file, 0, None, rustix::fs::Advice::DontNeed).unwrap();
        bytes
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn enough_misses_preload_all_files_that_still_exist() {
        let directory = tempfile::tempdir().unwrap();
        let paths = ["deleted", "blobs"].map(|name| directory.path().join(name));
        let mut buffer = write_uncached(&paths[1]);
        let file = File::open(&paths[1]).unwrap();
        let preload = Preload {
            paths: paths.into(),
            size_bytes: 2 * PRELOAD_BYTES_PER_MISS,
        };
        let preloader = Preloader::default();
        for n_misses in [1, 2, 0] {
            preloader.count_miss(&preload);
            assert_eq!(preloader.0.lock().n, n_misses);
        }
        while preloader.0.lock().is_preloading {
            std::thread::yield_now();
        }
        assert_ne!(read_cached(&file, &mut buffer, 0), Some(false));
    }
}
