//! Keeps the most recent log lines in memory, for diagnostics.

use std::collections::VecDeque;
use std::io::{self, Write};

use parking_lot::Mutex;

/// Enough for a few thousand lines.
const SIZE_BYTES_MAX: usize = 256 * 1024;

#[derive(Debug, Default)]
pub(crate) struct RecentLines {
    kept: Mutex<Kept>,
}

/// # Invariants
/// `size_bytes` is the total size of `lines`.
#[derive(Debug, Default)]
struct Kept {
    lines: VecDeque<Vec<u8>>,
    size_bytes: usize,
}

impl RecentLines {
    /// All retained lines, oldest first.
    pub(crate) fn text(&self) -> String {
        let kept = self.kept.lock();
        let lines = kept.lines.iter().map(|line| String::from_utf8_lossy(line));
        lines.collect()
    }
}

impl Write for &RecentLines {
    /// Expects one complete line per call.
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let mut kept = self.kept.lock();
        kept.size_bytes += line.len();
        kept.lines.push_back(line.to_vec());
        while kept.size_bytes > SIZE_BYTES_MAX {
            let Some(oldest) = kept.lines.pop_front() else {
                break;
            };
            kept.size_bytes -= oldest.len();
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests;
