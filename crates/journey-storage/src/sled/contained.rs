//! Catches the panics that sled raises on some corruption, so that bad data cannot crash the
//! process.

use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicUsize, Ordering};

use crate::error::StorageError;

/// How sled names the threads that write for all databases of the process.
const WRITERS: &str = "sled-io-";

/// The number of opens in progress. During an open, a panic on sled's I/O threads surfaces as an
/// error of the open.
static N_OPENING: AtomicUsize = AtomicUsize::new(0);

thread_local! {
    static DEPTH: Cell<u32> = const { Cell::new(0) };
}

/// Whether a panic on this thread would now be caught and returned as a storage error. The panic
/// hook then need not report it.
#[must_use]
pub fn panic_is_contained() -> bool {
    DEPTH.get() > 0
}

/// Whether a panic on this thread would now hang flushes forever: it kills a sled I/O thread whose
/// write a flush waits for. The panic hook must then end the process.
#[must_use]
pub fn panic_stops_flushes() -> bool {
    is_engine_thread() && N_OPENING.load(Ordering::Acquire) == 0
}

/// Whether this is one of sled's own threads.
#[must_use]
pub fn is_engine_thread() -> bool {
    let thread = std::thread::current();
    thread.name().is_some_and(|name| name.starts_with(WRITERS))
}

/// Calls sled to open a database.
pub(super) fn contained_open<T>(open: impl FnOnce() -> T) -> Result<T, String> {
    N_OPENING.fetch_add(1, Ordering::AcqRel);
    let opened = contained(open);
    N_OPENING.fetch_sub(1, Ordering::AcqRel);
    opened
}

/// Converts the outcome of a [`contained`] call. A panic counts as corruption.
pub(super) fn outcome_of<T>(
    outcome: Result<::sled::Result<T>, String>,
    attempt: impl FnOnce() -> String,
) -> Result<T, StorageError> {
    let reason = match outcome {
        Ok(Ok(done)) => return Ok(done),
        Ok(Err(error @ ::sled::Error::Corruption { .. })) => error.to_string(),
        Ok(Err(error)) => return Err(StorageError::engine(attempt(), error)),
        Err(panic) => panic,
    };
    let attempt = attempt();
    Err(StorageError::Corrupt { attempt, reason })
}

/// Calls sled; a panic comes back as its message.
pub(super) fn contained<T>(call: impl FnOnce() -> T) -> Result<T, String> {
    contained_in("sled", call)
}

/// Calls the named storage library. A panic is returned as its message.
pub(crate) fn contained_in<T>(library: &str, call: impl FnOnce() -> T) -> Result<T, String> {
    DEPTH.set(DEPTH.get() + 1);
    let outcome = catch_unwind(AssertUnwindSafe(call));
    DEPTH.set(DEPTH.get() - 1);
    outcome.map_err(|panic| {
        let text = panic.downcast_ref::<&str>().map(|text| (*text).to_owned());
        let text = text.or_else(|| panic.downcast_ref::<String>().cloned());
        let text = text.unwrap_or_else(|| "no message".to_owned());
        format!("{library} panicked, so its files are probably damaged: {text}")
    })
}

#[cfg(test)]
mod tests;
