//! The flush thread and the compaction thread, and the state that they share with writers. Both
//! threads sleep until a memtable is full.

use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::thread::{self, JoinHandle};

use parking_lot::{Condvar, Mutex, MutexGuard};

use super::store::Store;
use crate::error::StorageError;
use crate::files::io_error;

#[derive(Debug)]
pub(super) struct Background {
    path: PathBuf,
    work: Mutex<Work>,
    changed: Condvar,
    /// The first failed write, fsync, flush or compaction. It ends all writes.
    failure: OnceLock<Failure>,
}

#[derive(Debug, Default)]
struct Work {
    /// The journal position at which the rotated memtables end, until they are flushed.
    flush_to: Option<u64>,
    needs_compaction: bool,
    is_compacting: bool,
    is_closing: bool,
}

#[derive(Debug)]
struct Failure {
    reason: String,
    is_damage: bool,
}

impl Background {
    pub(super) fn new(path: &Path) -> Self {
        let work = Work {
            // The previous process may have stopped during a compaction.
            needs_compaction: true,
            ..Work::default()
        };
        Self {
            path: path.to_owned(),
            work: Mutex::new(work),
            changed: Condvar::new(),
            failure: OnceLock::new(),
        }
    }

    /// Fails if an earlier failure has ended all writes.
    pub(super) fn check(&self) -> Result<(), StorageError> {
        let Some(failure) = self.failure.get() else {
            return Ok(());
        };
        let (path, reason) = (self.path.clone(), failure.reason.clone());
        if failure.is_damage {
            let attempt = format!("maintaining {}", path.display());
            return Err(StorageError::Corrupt { attempt, reason });
        }
        Err(StorageError::WritesEnded { path, reason })
    }

    /// Ends all writes.
    pub(super) fn fail(&self, error: &StorageError) {
        self.failure.get_or_init(|| Failure {
            reason: match std::error::Error::source(error) {
                Some(source) => format!("{error}: {source}"),
                None => error.to_string(),
            },
            is_damage: error.is_damage(),
        });
        self.update(|_| {});
    }

    /// Waits until the previous memtables are flushed and `has_room` holds.
    pub(super) fn wait_for_room(&self, has_room: impl Fn() -> bool) -> Result<(), StorageError> {
        drop(self.wait(|work| work.flush_to.is_none() && has_room()));
        self.check()
    }

    pub(super) fn request_flush(&self, position: u64) {
        self.update(|work| work.flush_to = Some(position));
    }

    pub(super) fn finish_flush(&self) {
        self.update(|work| (work.flush_to, work.needs_compaction) = (None, true));
    }

    pub(super) fn is_flushing(&self) -> bool {
        self.work.lock().flush_to.is_some()
    }

    /// Waits until both threads have no work.
    #[cfg(test)]
    pub(super) fn wait_until_idle(&self) -> Result<(), StorageError> {
        drop(self.wait(|it| it.flush_to.is_none() && !it.needs_compaction && !it.is_compacting));
        self.check()
    }

    fn update(&self, change: impl FnOnce(&mut Work)) {
        change(&mut self.work.lock());
        self.changed.notify_all();
    }

    /// Waits until `is_ready` holds. Returns `None` if the database has failed or is closing.
    fn wait(&self, is_ready: impl Fn(&Work) -> bool) -> Option<MutexGuard<'_, Work>> {
        let mut work = self.work.lock();
        while !work.is_closing && self.failure.get().is_none() {
            if is_ready(&work) {
                return Some(work);
            }
            self.changed.wait(&mut work);
        }
        None
    }
}

/// Stops and joins the threads when it is dropped.
#[derive(Debug)]
pub(super) struct Threads {
    store: Arc<Store>,
    handles: Vec<JoinHandle<()>>,
}

impl Threads {
    pub(super) fn start(store: &Arc<Store>) -> Result<Self, StorageError> {
        let mut threads = Self {
            store: Arc::clone(store),
            handles: Vec::new(),
        };
        threads.spawn("storage-flush", flush)?;
        threads.spawn("storage-compact", compact)?;
        Ok(threads)
    }

    fn spawn(
        &mut self,
        name: &str,
        run: fn(&Store) -> Result<(), StorageError>,
    ) -> Result<(), StorageError> {
        let store = Arc::clone(&self.store);
        let spawned = thread::Builder::new().name(name.to_owned()).spawn(move || {
            if let Err(error) = run(&store)
                && !store.background.work.lock().is_closing
            {
                tracing::error!(%error, "the customer database rejects writes after a failure");
                store.background.fail(&error);
            }
        });
        let failed = io_error("starting a thread for", &self.store.path);
        self.handles.push(spawned.map_err(failed)?);
        Ok(())
    }
}

impl Drop for Threads {
    fn drop(&mut self) {
        self.store.background.update(|work| work.is_closing = true);
        self.store.pace.close();
        for handle in self.handles.drain(..) {
            // The panic hook has already reported a panic.
            drop(handle.join());
        }
    }
}

fn flush(store: &Store) -> Result<(), StorageError> {
    let background = &store.background;
    let next = || background.wait(|work| work.flush_to.is_some())?.flush_to;
    while let Some(position) = next() {
        store.flush(position)?;
    }
    Ok(())
}

fn compact(store: &Store) -> Result<(), StorageError> {
    let background = &store.background;
    while let Some(mut work) = background.wait(|work| work.needs_compaction) {
        (work.needs_compaction, work.is_compacting) = (false, true);
        drop(work);
        let mut has_changed = false;
        for column in store.columns() {
            has_changed |= column.compact()?;
        }
        background.update(|work| {
            work.needs_compaction |= has_changed;
            work.is_compacting = false;
        });
    }
    Ok(())
}
