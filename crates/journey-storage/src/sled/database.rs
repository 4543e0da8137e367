//! The state that a sled engine shares with its trees, and its flush policy.

use std::fs::File;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};

use parking_lot::Mutex;

use super::barrier::Barrier;
use super::contained::{contained, outcome_of};
use crate::engine::Put;
use crate::error::StorageError;
use crate::files::io_error;
use crate::witness::Witness;

/// The fields are dropped in this order, so that the lock is released last.
pub(super) struct Database {
    pub(super) db: ::sled::Db,
    /// Our own handle of sled's data file, for the fsync that sled leaves out.
    file: File,
    pub(super) path: PathBuf,
    pub(super) value_size_bytes_max: usize,
    barrier: Mutex<Barrier>,
    /// sled's log position up to which everything has been fsynced.
    synced_lsn: AtomicI64,
    flush_failed: AtomicBool,
    witness: Mutex<Witness>,
    _lock: File,
}

/// The parts of a newly opened database.
pub(super) struct Opened {
    pub(super) db: ::sled::Db,
    pub(super) file: File,
    pub(super) lock: File,
    pub(super) witness: Witness,
    pub(super) path: PathBuf,
    pub(super) segment_size_bytes: usize,
    pub(super) value_size_bytes_max: usize,
}

impl Database {
    /// Wraps a database that is fully synced.
    pub(super) fn new(opened: Opened) -> Self {
        Self {
            synced_lsn: AtomicI64::new(written_lsn(&opened.db)),
            barrier: Mutex::new(Barrier::new(opened.segment_size_bytes)),
            db: opened.db,
            file: opened.file,
            path: opened.path,
            value_size_bytes_max: opened.value_size_bytes_max,
            flush_failed: AtomicBool::new(false),
            witness: Mutex::new(opened.witness),
            _lock: opened.lock,
        }
    }

    /// Calls sled and converts an error or panic into a storage error.
    pub(super) fn call<T>(
        &self,
        attempt: &str,
        call: impl FnOnce(&::sled::Db) -> ::sled::Result<T>,
    ) -> Result<T, StorageError> {
        let attempt = || format!("{attempt} {}", self.path.display());
        outcome_of(contained(|| call(&self.db)), attempt)
    }

    pub(super) fn check_writable(&self) -> Result<(), StorageError> {
        // Acquire pairs with the store after a failed flush: a caller that saw the failure is
        // rejected here.
        if self.flush_failed.load(Ordering::Acquire) {
            let database = self.path.display().to_string();
            return Err(StorageError::FlushFailed { database });
        }
        Ok(())
    }

    /// Makes all earlier writes durable.
    pub(super) fn flush(&self) -> Result<(), StorageError> {
        self.check_writable()?;
        let flushed = self.flush_and_sync();
        if flushed.is_err() {
            // After a failed fsync the kernel may drop the pages and let the next one succeed
            // without them.
            self.flush_failed.store(true, Ordering::Release);
        }
        let flushed_lsn = flushed?;
        let growth = flushed_lsn - self.synced_lsn.fetch_max(flushed_lsn, Ordering::AcqRel);
        self.barrier
            .lock()
            .passed(u64::try_from(growth).unwrap_or(0));
        Ok(())
    }

    /// Call before each write. Flushes if sled could otherwise write so much between two fsyncs
    /// that a power failure might lose previously flushed data.
    ///
    /// sled treats data as durable after `sync_file_range`, which covers neither the disk cache nor
    /// file growth. On that assumption, it
    ///
    /// - overwrites segments whose rows have moved to later ones, at least one whole segment later;
    /// - records its stable position in each new segment header, and recovers nothing if a crash
    ///   keeps that header but loses the header of the segment that it points to.
    ///
    /// Both lose rows flushed long ago, if a power cut keeps some writes and loses earlier ones.
    /// Neither can happen while less than one segment is written between two fsyncs.
    pub(super) fn admit(&self, puts: &[Put]) -> Result<(), StorageError> {
        let unsynced = written_lsn(&self.db) - self.synced_lsn.load(Ordering::Acquire);
        let unsynced = u64::try_from(unsynced).unwrap_or(0);
        let is_due = self.barrier.lock().is_due(puts, unsynced);
        if is_due {
            self.flush()?;
            // These puts follow the flush, so they count toward the next one.
            self.barrier.lock().is_due(puts, 0);
        }
        Ok(())
    }

    fn flush_and_sync(&self) -> Result<i64, StorageError> {
        self.call("flushing", |db| db.flush())?;
        let flushed_lsn = written_lsn(&self.db);
        // Every checkpoint flushes this database, which rarely changes if it holds only metadata.
        if flushed_lsn > self.synced_lsn.load(Ordering::Acquire) {
            self.file
                .sync_data()
                .map_err(io_error("syncing", &self.path.join("db")))?;
        }
        self.witness.lock().note(flushed_lsn)?;
        Ok(flushed_lsn)
    }
}

/// The position in sled's log up to which everything has been handed to the system. Hidden in
/// sled's API, whose version is pinned.
pub(super) fn written_lsn(db: &::sled::Db) -> i64 {
    db.context.pagecache.log.stable_offset()
}
