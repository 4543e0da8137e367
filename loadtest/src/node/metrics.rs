//! Process statistics from the operating system: CPU, memory, I/O and disk usage.

use std::path::Path;

/// Clock ticks per second in `/proc/<id>/stat`. Linux fixes this value for user space.
const TICKS_PER_SECOND: f64 = 100.0;

/// A snapshot of a process's resource usage.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ProcessMetrics {
    /// User and system time since it started.
    pub(crate) cpu_seconds: f64,
    pub(crate) resident_bytes: u64,
    /// Bytes written to storage since the process started, or 0 if unavailable.
    pub(crate) written_bytes: u64,
    /// Bytes that it has read from files since it started, including those in the page cache.
    pub(crate) read_bytes: u64,
}

impl ProcessMetrics {
    /// Reads the metrics of a process. Returns `None` if they are unavailable.
    pub(crate) fn of(id: u32) -> Option<Self> {
        Some(Self {
            cpu_seconds: cpu_seconds(&id.to_string())?,
            resident_bytes: memory_bytes(id, "VmRSS:")?,
            written_bytes: io_bytes(id, "write_bytes: ").unwrap_or(0),
            read_bytes: io_bytes(id, "rchar: ").unwrap_or(0),
        })
    }

    /// Sums the metrics of several processes. Returns `None` if any are unavailable.
    pub(crate) fn together(ids: &[u32]) -> Option<Self> {
        let all = ids.iter().map(|id| Self::of(*id));
        all.reduce(|sum, one| {
            let (sum, one) = (sum?, one?);
            Some(Self {
                cpu_seconds: sum.cpu_seconds + one.cpu_seconds,
                resident_bytes: sum.resident_bytes + one.resident_bytes,
                written_bytes: sum.written_bytes + one.written_bytes,
                read_bytes: sum.read_bytes + one.read_bytes,
            })
        })
        .flatten()
    }

    /// The peak resident memory of a process.
    pub(crate) fn peak_bytes(id: u32) -> Option<u64> {
        memory_bytes(id, "VmHWM:")
    }
}

fn memory_bytes(id: u32, name: &str) -> Option<u64> {
    let status = std::fs::read_to_string(format!("/proc/{id}/status")).ok()?;
    let line = status.lines().find(|line| line.starts_with(name))?;
    let kib: u64 = line.split_whitespace().nth(1)?.parse().ok()?;
    Some(kib * 1_024)
}

fn io_bytes(id: u32, name: &str) -> Option<u64> {
    let io = std::fs::read_to_string(format!("/proc/{id}/io")).ok()?;
    let mut lines = io.lines();
    lines.find_map(|line| line.strip_prefix(name)?.parse().ok())
}

/// The CPU time of the harness itself.
pub(crate) fn own_cpu_seconds() -> Option<f64> {
    cpu_seconds("self")
}

fn cpu_seconds(process: &str) -> Option<f64> {
    let stat = std::fs::read_to_string(format!("/proc/{process}/stat")).ok()?;
    // The process name, in parentheses, may contain any character. Parse the fields after it.
    let (_, fields) = stat.rsplit_once(')')?;
    let mut fields = fields.split_whitespace().skip(11);
    let (user, system): (f64, f64) = (fields.next()?.parse().ok()?, fields.next()?.parse().ok()?);
    Some((user + system) / TICKS_PER_SECOND)
}

/// The total size of the files under a directory, or 0 if it cannot be read.
pub(crate) fn disk_bytes(path: &Path) -> u64 {
    let Ok(entries) = std::fs::read_dir(path) else {
        return 0;
    };
    let of = |entry: std::fs::DirEntry| match entry.metadata() {
        Ok(metadata) if metadata.is_dir() => disk_bytes(&entry.path()),
        Ok(metadata) => metadata.len(),
        Err(_) => 0,
    };
    entries.filter_map(Result::ok).map(of).sum()
}
