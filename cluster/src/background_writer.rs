//! Writes lines on a dedicated thread, so that callers neither block on a stalled reader nor fail
//! on a full disk.
//!
//! The usual library is unsuitable: at shutdown it waits for a stalled reader, and then reports the
//! timeout on standard error, which is the stalled stream.

use std::collections::VecDeque;
use std::io::{self, Write};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::{Condvar, Mutex};

/// Queue capacity: several seconds of output from a busy node at `debug` level.
const WAITING_SIZE_BYTES_MAX: usize = 8 * 1024 * 1024;
/// Interval between attempts to report dropped lines while the queue is empty.
const TELL_INTERVAL: Duration = Duration::from_secs(1);
/// How long a flush at process exit waits without progress.
const STANDSTILL_MAX: Duration = Duration::from_secs(1);
/// Retry delay after `WouldBlock`. Another process that shares the pipe can make it non-blocking.
const WOULD_BLOCK_PAUSE: Duration = Duration::from_millis(10);

/// Formats the line that reports the number of dropped lines.
pub(crate) type TellLost = Box<dyn Fn(u64) -> Vec<u8> + Send>;

/// The sending side of the queue. The thread runs until the process exits.
#[derive(Debug)]
pub(crate) struct BackgroundWriter {
    shared: Arc<Shared>,
}

#[derive(Debug, Default)]
struct Shared {
    waiting: Mutex<Waiting>,
    changed: Condvar,
}

/// # Invariants
/// `size_bytes` is the total size of `lines`; `n_told` is at most `n_lost`.
#[derive(Debug, Default)]
struct Waiting {
    lines: VecDeque<Vec<u8>>,
    size_bytes: usize,
    /// Whether the thread is writing a dequeued line.
    is_writing: bool,
    /// The number of lines processed, including failed writes.
    n_done: u64,
    n_lost: u64,
    n_told: u64,
    /// Whether the last write failed with a broken pipe.
    is_closed: bool,
}

impl BackgroundWriter {
    /// Starts the thread that writes to `out`. If the thread cannot be spawned, the queue fills up
    /// and further lines count as dropped.
    pub(crate) fn spawn(name: &str, out: impl Write + Send + 'static, tell_lost: TellLost) -> Self {
        let shared = Arc::new(Shared::default());
        let sink = Sink {
            out,
            is_torn: false,
        };
        let of_thread = Arc::clone(&shared);
        let thread = std::thread::Builder::new().name(name.to_owned());
        drop(thread.spawn(move || of_thread.write_for_ever(sink, &tell_lost)));
        Self { shared }
    }

    pub(crate) fn of_standard_output() -> Self {
        let tell_lost = |n_texts| format!("{n_texts} texts could not be printed\n").into_bytes();
        Self::spawn("screen", io::stdout(), Box::new(tell_lost))
    }

    /// Enqueues a line, or drops it if the queue is full. Never waits for the write.
    pub(crate) fn say(&self, line: Vec<u8>) {
        let mut waiting = self.shared.waiting.lock();
        if waiting.size_bytes + line.len() > WAITING_SIZE_BYTES_MAX {
            waiting.n_lost += 1;
            return;
        }
        waiting.size_bytes += line.len();
        waiting.lines.push_back(line);
        drop(waiting);
        self.shared.changed.notify_all();
    }

    /// The number of dropped lines.
    pub(crate) fn n_lost(&self) -> u64 {
        self.shared.waiting.lock().n_lost
    }

    /// Whether the reader has closed the pipe.
    pub(crate) fn is_closed(&self) -> bool {
        self.shared.waiting.lock().is_closed
    }

    /// Waits until all lines are written or the writer stalls.
    pub(crate) fn flush(&self) {
        let mut waiting = self.shared.waiting.lock();
        loop {
            let n_done = waiting.n_done;
            let is_under_way = |waiting: &mut Waiting| {
                (waiting.is_writing || !waiting.lines.is_empty()) && waiting.n_done == n_done
            };
            let waited =
                self.shared
                    .changed
                    .wait_while_for(&mut waiting, is_under_way, STANDSTILL_MAX);
            let is_empty = waiting.lines.is_empty() && !waiting.is_writing;
            if is_empty || waited.timed_out() {
                return;
            }
        }
    }
}

impl Write for &BackgroundWriter {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        self.say(line.to_vec());
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Shared {
    fn write_for_ever(&self, mut sink: Sink<impl Write>, tell_lost: &TellLost) {
        loop {
            if let Some(line) = self.next() {
                let written = sink.put(&line);
                self.done(&written);
            }
            let n_untold = {
                let waiting = self.waiting.lock();
                waiting.n_lost - waiting.n_told
            };
            if n_untold > 0 && sink.put(&tell_lost(n_untold)).is_ok() {
                self.waiting.lock().n_told += n_untold;
            }
        }
    }

    /// Waits for the next line. Returns `None` when it is time to retry reporting dropped lines.
    fn next(&self) -> Option<Vec<u8>> {
        let mut waiting = self.waiting.lock();
        while waiting.lines.is_empty() {
            if waiting.n_lost == waiting.n_told {
                self.changed.wait(&mut waiting);
            } else if self
                .changed
                .wait_for(&mut waiting, TELL_INTERVAL)
                .timed_out()
            {
                return None;
            }
        }
        let line = waiting.lines.pop_front()?;
        waiting.size_bytes -= line.len();
        waiting.is_writing = true;
        Some(line)
    }

    fn done(&self, written: &io::Result<()>) {
        let mut waiting = self.waiting.lock();
        waiting.is_writing = false;
        waiting.n_done += 1;
        waiting.n_lost += u64::from(written.is_err());
        let kind = written.as_ref().err().map(io::Error::kind);
        waiting.is_closed = kind == Some(io::ErrorKind::BrokenPipe);
        drop(waiting);
        self.changed.notify_all();
    }
}

struct Sink<W> {
    out: W,
    /// Whether a line was partially written, so that the next one needs a line break first.
    is_torn: bool,
}

impl<W: Write> Sink<W> {
    fn put(&mut self, line: &[u8]) -> io::Result<()> {
        if self.is_torn {
            self.put_all(b"\n")?;
        }
        self.put_all(line)?;
        self.out.flush()
    }

    fn put_all(&mut self, bytes: &[u8]) -> io::Result<()> {
        let mut rest = bytes;
        while !rest.is_empty() {
            match self.out.write(rest) {
                Ok(0) => return Err(io::ErrorKind::WriteZero.into()),
                Ok(n) => {
                    rest = &rest[n..];
                    self.is_torn = !rest.is_empty();
                }
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                    std::thread::sleep(WOULD_BLOCK_PAUSE);
                }
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
