//! The steps of the online migration from sled to the customer database.
//!
//! ```text
//!   start ─► copy pages ─► flush both ─► commit ─► switch the handles ─► destroy sled's row keys
//!     ▲          │ failure
//!     └─ discard ◄
//! ```
//!
//! sled has every write until the commit, so a crash or a failure before it loses only the copy.

use std::fmt::Debug;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use journey_types::with_sources;

use super::RoutingEngine;
use super::page::Cursor;
use super::tree::RoutedTree;
use crate::engine::Engine;
use crate::error::StorageError;

/// Rows per step. Writers of one partition wait while a page is written to the copy.
const PAGE_ROWS: usize = 1_024;
/// The copy is flushed after this many pages, which bounds the unflushed data at the commit.
const PAGES_PER_FLUSH: u64 = 64;

/// The files and keys of the customer database.
pub(crate) trait Destination: Send + Sync + Debug {
    /// Whether the rows in sled are in a form that can be copied.
    fn is_ready(&self) -> bool;

    /// Creates an empty database for the copy.
    fn create(&self) -> Result<Arc<dyn Engine>, StorageError>;

    /// Destroys the keys of an uncommitted copy, if there is one.
    fn destroy_copy_keys(&self) -> Result<(), StorageError>;

    /// Deletes an uncommitted copy and destroys its keys, if there is one.
    fn discard(&self) -> Result<(), StorageError>;

    /// Makes the copy the valid database, atomically and durably.
    fn commit(&self) -> Result<(), StorageError>;

    /// Makes the partition trees in sled unreadable.
    fn destroy_sled_keys(&self) -> Result<(), StorageError>;
}

/// One attempt to copy all partition trees. Its first failure ends it.
#[derive(Debug)]
pub(super) struct Attempt {
    copy: Arc<dyn Engine>,
    failure: OnceLock<String>,
    n_pages: AtomicU64,
    n_rows: AtomicU64,
}

impl Attempt {
    /// Runs an operation on the copy. Returns `None` if the attempt fails or has failed.
    pub(super) fn run<T>(
        &self,
        operation: impl FnOnce(&dyn Engine) -> Result<T, StorageError>,
    ) -> Option<T> {
        if self.failure.get().is_some() {
            return None;
        }
        let result = operation(self.copy.as_ref());
        result.inspect_err(|error| self.fail(error)).ok()
    }

    /// Repeats an operation of sled on the copy, and returns whether both succeeded. An operation
    /// that failed in sled may have been applied in part, so it ends the attempt.
    pub(super) fn follow<S, T>(
        &self,
        in_sled: &Result<S, StorageError>,
        operation: impl FnOnce(&dyn Engine) -> Result<T, StorageError>,
    ) -> bool {
        if let Err(error) = in_sled {
            self.fail(error);
        }
        self.run(operation).is_some()
    }

    fn fail(&self, error: &StorageError) {
        self.failure.get_or_init(|| with_sources(error));
    }
}

/// How far a copy has come.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct MigrationProgress {
    /// Rows copied so far.
    pub n_rows: u64,
    /// Partition trees that are copied completely.
    pub n_trees_copied: usize,
    /// All partition trees: one per replica, and temporary ones of snapshots.
    pub n_trees: usize,
}

/// The result of one step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MigrationStep {
    /// The copy continues with the next step.
    Copying(MigrationProgress),
    /// Nothing happened, usually because the encryption pass, a key renewal or the removal of a
    /// tree must finish first.
    Blocked,
    /// The copy failed for this reason and was discarded. The next step starts a new one.
    Abandoned(String),
    /// All partition trees are in the customer database.
    Done,
}

/// Moves the partition trees of a data directory from sled to the customer database while they are
/// in use. Earlier releases cannot open the directory afterwards.
#[derive(Debug, Clone)]
pub struct StorageMigration {
    engine: Arc<RoutingEngine>,
    page_rows: usize,
}

impl StorageMigration {
    /// Returns `None` after the switch.
    pub(crate) fn of(engine: &Arc<RoutingEngine>) -> Option<Self> {
        Self::with_pages_of(PAGE_ROWS, engine)
    }

    pub(super) fn with_pages_of(page_rows: usize, engine: &Arc<RoutingEngine>) -> Option<Self> {
        engine.customers.get().is_none().then(|| Self {
            engine: Arc::clone(engine),
            page_rows,
        })
    }

    /// Whether a copy exists.
    #[must_use]
    pub fn has_started(&self) -> bool {
        self.engine.attempt().is_some()
    }

    /// Makes the next step discard the current copy, if there is one.
    pub fn abandon(&self, reason: String) {
        if let Some(attempt) = self.engine.attempt() {
            attempt.failure.get_or_init(|| reason);
        }
    }

    /// Runs the whole migration if sled has no partition trees. Returns whether it is done.
    ///
    /// # Errors
    /// As [`Self::step`].
    pub fn finish_if_empty(&self) -> Result<bool, StorageError> {
        while self.engine.sled_partition_trees().is_empty() {
            match self.step()? {
                MigrationStep::Copying(_) => {}
                MigrationStep::Blocked | MigrationStep::Abandoned(_) => break,
                MigrationStep::Done => return Ok(true),
            }
        }
        Ok(false)
    }

    /// Starts a copy, copies one page, or switches to the complete copy.
    ///
    /// # Errors
    /// When the commit fails halfway. No flush succeeds from then on, and the node must restart.
    pub fn step(&self) -> Result<MigrationStep, StorageError> {
        let (engine, _only) = (self.engine.as_ref(), self.engine.stepping.lock());
        engine.check_commit()?;
        if engine.customers.get().is_some() {
            return Ok(MigrationStep::Done);
        }
        let Some(attempt) = engine.attempt() else {
            return Ok(engine.start());
        };
        if let Some(reason) = attempt.failure.get().cloned() {
            // The database must be closed before its files are deleted.
            drop(attempt);
            return Ok(engine.discard(reason));
        }
        let mut pending = engine.open_trees();
        let n_trees = pending.len();
        pending.retain(|tree| tree.is_pending());
        let Some(tree) = pending.first() else {
            return engine.commit(&attempt);
        };
        let n_rows = tree.copy_page(self.page_rows) as u64;
        if attempt.n_pages.fetch_add(1, Ordering::Relaxed) % PAGES_PER_FLUSH == PAGES_PER_FLUSH - 1
        {
            attempt.run(|copy| copy.flush_durable());
        }
        Ok(MigrationStep::Copying(MigrationProgress {
            n_rows: attempt.n_rows.fetch_add(n_rows, Ordering::Relaxed) + n_rows,
            n_trees_copied: n_trees - pending.len(),
            n_trees,
        }))
    }
}

impl RoutingEngine {
    pub(super) fn open_trees(&self) -> Vec<Arc<RoutedTree>> {
        self.routes.lock().trees.values().cloned().collect()
    }

    fn start(&self) -> MigrationStep {
        let stage = self.stage.try_write();
        if stage.is_none() || !self.destination.is_ready() {
            return MigrationStep::Blocked;
        }
        let created = (self.destination.discard()).and_then(|()| self.destination.create());
        let attempt = match created {
            Ok(copy) => Arc::new(Attempt {
                copy,
                failure: OnceLock::new(),
                n_pages: AtomicU64::new(0),
                n_rows: AtomicU64::new(0),
            }),
            Err(error) => return self.delete_copy(with_sources(&error)),
        };
        let mut routes = self.routes.lock();
        for name in self.sled_partition_trees() {
            if let Some(tree) = attempt.run(|_| self.routed(&mut routes, &name)) {
                tree.start_mirror(&attempt, Some(Cursor::START));
            }
        }
        routes.attempt = Some(attempt);
        MigrationStep::Copying(MigrationProgress {
            n_trees: routes.trees.len(),
            ..MigrationProgress::default()
        })
    }

    fn discard(&self, reason: String) -> MigrationStep {
        let Some(_stage) = self.stage.try_write() else {
            return MigrationStep::Blocked;
        };
        let attempt = self.routes.lock().attempt.take();
        for tree in self.open_trees() {
            *tree.lock_writes() = None;
        }
        drop(attempt);
        self.delete_copy(reason)
    }

    fn delete_copy(&self, reason: String) -> MigrationStep {
        if let Err(error) = self.destination.discard() {
            let error = with_sources(&error);
            tracing::warn!(error, "cannot delete the incomplete customer database");
        }
        MigrationStep::Abandoned(reason)
    }

    fn commit(&self, attempt: &Attempt) -> Result<MigrationStep, StorageError> {
        let Some(_stage) = self.stage.try_write() else {
            return Ok(MigrationStep::Blocked);
        };
        let flush = || attempt.run(|copy| self.sled.flush_durable().and(copy.flush_durable()));
        // Writers do not wait for this flush, and it leaves little for the second one.
        flush();
        let mut routes = self.routes.lock();
        let trees: Vec<_> = routes.trees.values().cloned().collect();
        let mut mirrors: Vec<_> = trees.iter().map(|tree| tree.lock_writes()).collect();
        if flush().is_none() {
            return Ok(MigrationStep::Blocked);
        }
        let fatal = |error: &StorageError| {
            self.failed_commit.get_or_init(|| with_sources(error));
        };
        self.destination.commit().inspect_err(fatal)?;
        self.customers.get_or_init(|| Arc::clone(&attempt.copy));
        for (tree, mirror) in trees.iter().zip(&mut mirrors) {
            // Only a removed tree has no mirror.
            if let Some(mirror) = mirror.take() {
                tree.switch_to(mirror);
            }
        }
        *routes = super::Routes::default();
        drop((mirrors, routes));
        self.destination.destroy_sled_keys().inspect_err(fatal)?;
        Ok(MigrationStep::Done)
    }
}
