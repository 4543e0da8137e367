//! The Raft logs and votes of all groups of this node: one tree, one commit thread, shared fsyncs.
//!
//! ```text
//!  group 1 ─ append, vote ─┐                        ┌─► IOFlushed of every waiting append
//!  group 2 ─ append ───────┼─► bounded queue ─► commit thread: one write, one flush_durable
//!  group n ─ truncate ─────┘                        └─► durable index of every group
//! ```
//!
//! A group's writes reach the disk in openraft's order, and a crash preserves a prefix of all
//! writes. A failed write or flush stops the storage permanently: all pending and later writes
//! return that failure.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::thread::JoinHandle;
use std::time::Duration;

use journey_storage::{EncryptionKeys, Engine, Tree};
use journey_types::{COUNT_BOUNDS, DURATION_BOUNDS_US, Histogram, HistogramCounts};
use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot, watch};

use crate::limits::COMMIT_QUEUE_WRITES_MAX;
use crate::{ConsensusError, GroupId, ReplicaId};

mod commit;
mod entry_rows;
mod erase;
mod group_log;
mod group_state;
mod keys;
mod only_voter;
mod open;
mod payloads;
mod place;
mod raft_log;
mod restored;

use commit::{Done, LogWrite};
pub(crate) use group_log::GroupLog;
pub(crate) use place::LogPlace;
pub(crate) use raft_log::RaftLog;

/// Name of the tree that holds every group's log.
const TREE: &str = "raft";

/// The log database of one node. Cheap to clone; all clones are the same storage.
#[derive(Debug, Clone)]
pub struct LogStorage {
    inner: Arc<Inner>,
}

/// The log's tree until the storage is closed, so that handles that outlive it do not keep the
/// database open.
type SharedTree = Arc<Mutex<Option<Arc<dyn Tree>>>>;

#[derive(Debug)]
struct Inner {
    /// The database's location.
    location: Arc<str>,
    tree: SharedTree,
    keys: Arc<EncryptionKeys>,
    queue: mpsc::Sender<LogWrite>,
    counters: Arc<Counters>,
    failure: watch::Receiver<Option<Arc<str>>>,
    groups: Mutex<BTreeMap<GroupId, Weak<GroupLog>>>,
    thread: Mutex<Option<JoinHandle<()>>>,
}

/// Counters of the commit thread since the storage was opened.
#[derive(Debug)]
struct Counters {
    n_flushes_begun: AtomicU64,
    n_flushes: AtomicU64,
    n_writes: AtomicU64,
    flush_us: Histogram,
    batch_writes: Histogram,
}

impl Default for Counters {
    fn default() -> Self {
        Self {
            n_flushes_begun: AtomicU64::new(0),
            n_flushes: AtomicU64::new(0),
            n_writes: AtomicU64::new(0),
            flush_us: Histogram::new(DURATION_BOUNDS_US),
            batch_writes: Histogram::new(COUNT_BOUNDS),
        }
    }
}

/// Counts of the shared log, since it was opened.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LogMetrics {
    /// Commits begun: one more than `n_flushes` while one is under way, or permanently once the log
    /// has failed.
    pub n_flushes_begun: u64,
    /// Durable flushes, each shared by every group that had something waiting.
    pub n_flushes: u64,
    /// Appends, votes, truncations and purge marks written.
    pub n_writes: u64,
    /// Microseconds from the first write of a commit to its end, the flush included.
    pub flush_us: HistogramCounts,
    /// Writes that shared one flush.
    pub batch_writes: HistogramCounts,
}

impl LogStorage {
    /// Opens the logs in that database, encrypted under these keys, and starts the commit thread.
    ///
    /// # Errors
    /// An engine failure, or when the thread could not be spawned.
    pub fn open(
        engine: Arc<dyn Engine>,
        keys: Arc<EncryptionKeys>,
    ) -> Result<Self, ConsensusError> {
        let (storage, committer) = Self::with_committer(engine, keys)?;
        let thread = std::thread::Builder::new()
            .name("log-commit".to_owned())
            .spawn(move || committer.run())
            .map_err(|error| ConsensusError::Spawn {
                what: "the log's commit thread".to_owned(),
                reason: error.to_string(),
            })?;
        *storage.inner.thread.lock() = Some(thread);
        Ok(storage)
    }

    /// Opens the logs for a simulation. A task of the current runtime replaces the commit thread,
    /// and each commit takes `latency` in that runtime's time.
    ///
    /// # Errors
    /// When the engine fails.
    pub fn open_simulated(
        engine: Arc<dyn Engine>,
        keys: Arc<EncryptionKeys>,
        latency: Box<dyn FnMut() -> Duration + Send>,
    ) -> Result<Self, ConsensusError> {
        let (storage, committer) = Self::with_committer(engine, keys)?;
        tokio::spawn(committer.run_simulated(latency));
        Ok(storage)
    }

    fn with_committer(
        engine: Arc<dyn Engine>,
        keys: Arc<EncryptionKeys>,
    ) -> Result<(Self, commit::Committer), ConsensusError> {
        let storage_error = |attempt: &str| {
            let attempt = attempt.to_owned();
            move |source| ConsensusError::Storage { attempt, source }
        };
        let tree = engine
            .tree(TREE)
            .map_err(storage_error("opening its tree"))?;
        // A killed process may have left readable but unsynced writes. Sync them, so that all
        // recovered data is durable.
        engine
            .flush_durable()
            .map_err(storage_error("syncing the data of the previous run"))?;
        let location = Arc::from(engine.location());
        let (queue, writes) = mpsc::channel(COMMIT_QUEUE_WRITES_MAX);
        let (report_failure, failure) = watch::channel(None);
        let counters = Arc::new(Counters::default());
        let committer = commit::Committer {
            engine,
            tree: Arc::clone(&tree),
            writes,
            counters: Arc::clone(&counters),
            failure: report_failure,
        };
        let inner = Arc::new(Inner {
            location,
            tree: Arc::new(Mutex::new(Some(tree))),
            keys,
            queue,
            counters,
            failure,
            groups: Mutex::new(BTreeMap::new()),
            thread: Mutex::new(None),
        });
        Ok((Self { inner }, committer))
    }

    /// Why this storage takes no writes any more, if it has failed.
    #[must_use]
    pub fn failure(&self) -> Option<String> {
        self.inner
            .failure
            .borrow()
            .as_ref()
            .map(ToString::to_string)
    }

    /// Counts since the storage was opened.
    #[must_use]
    pub fn metrics(&self) -> LogMetrics {
        let counters = &self.inner.counters;
        LogMetrics {
            n_flushes_begun: counters.n_flushes_begun.load(Ordering::Relaxed),
            flush_us: counters.flush_us.counts(),
            batch_writes: counters.batch_writes.counts(),
            n_flushes: self.inner.counters.n_flushes.load(Ordering::Relaxed),
            n_writes: self.inner.counters.n_writes.load(Ordering::Relaxed),
        }
    }

    /// Ends the commit thread after everything queued so far is written, waits for it, and releases
    /// the database. Groups still running get a failure on their next write.
    ///
    /// # Cancel safety
    /// The thread ends also when this is dropped before it returns.
    pub async fn close(&self) {
        // The thread drains a full queue. The send fails only if the thread has exited.
        if self.inner.queue.send(LogWrite::Close).await.is_err() {
            tracing::debug!("log was already closed");
        }
        let thread = self.inner.thread.lock().take();
        if let Some(thread) = thread {
            let joined = tokio::task::spawn_blocking(move || thread.join()).await;
            if !matches!(joined, Ok(Ok(()))) {
                tracing::error!("log commit thread did not exit cleanly");
            }
        }
        *self.inner.tree.lock() = None;
    }

    /// Whether a replica of that group has a log here.
    ///
    /// # Errors
    /// An engine failure, damage, or when the storage is closed.
    pub fn holds(&self, group: GroupId) -> Result<bool, ConsensusError> {
        Ok(self.replica_of(group)?.is_some())
    }

    pub(crate) fn watch_failure(&self) -> watch::Receiver<Option<Arc<str>>> {
        self.inner.failure.clone()
    }

    /// Opens a group's log exclusively, and creates it if it does not exist.
    pub(crate) async fn open_group(
        &self,
        group: GroupId,
        replica: ReplicaId,
    ) -> Result<Arc<GroupLog>, ConsensusError> {
        self.open_log(group, replica, false).await
    }

    /// Like [`LogStorage::open_group`], but the log must exist.
    pub(crate) async fn reopen_group(
        &self,
        group: GroupId,
        replica: ReplicaId,
    ) -> Result<Arc<GroupLog>, ConsensusError> {
        self.open_log(group, replica, true).await
    }

    async fn open_log(
        &self,
        group: GroupId,
        replica: ReplicaId,
        must_exist: bool,
    ) -> Result<Arc<GroupLog>, ConsensusError> {
        if self.running(group) {
            return Err(ConsensusError::AlreadyRunning { group });
        }
        // A former run of this group in this process may have writes in the queue; read only after
        // them.
        self.barrier().await?;
        let tree = self.tree()?;
        let place = self.place(group);
        let (own_place, keys) = (place.clone(), Arc::clone(&self.inner.keys));
        let recovered = tokio::task::spawn_blocking(move || {
            open::recover(tree.as_ref(), &own_place, &keys, replica)
        });
        let recovered = recovered.await;
        let recovered = recovered.map_err(|error| place.damaged(0, error.to_string()))??;
        let is_new = recovered.is_new;
        if is_new && must_exist {
            return Err(ConsensusError::NothingToResume {
                log: place.log.to_string(),
                group,
                replica,
            });
        }
        let log = Arc::new(GroupLog::new(place, &self.inner, recovered));
        {
            let mut groups = self.inner.groups.lock();
            if groups.get(&group).is_some_and(|log| log.strong_count() > 0) {
                return Err(ConsensusError::AlreadyRunning { group });
            }
            groups.insert(group, Arc::downgrade(&log));
        }
        if is_new {
            log.write_owner(replica)
                .await
                .map_err(|error| ConsensusError::LogFailed {
                    reason: error.to_string(),
                })?;
        }
        Ok(log)
    }

    /// Lets the group be opened again; its last core has ended.
    pub(crate) fn release_group(&self, group: GroupId, log: &Arc<GroupLog>) {
        let mut groups = self.inner.groups.lock();
        let is_same = groups
            .get(&group)
            .is_some_and(|open| std::ptr::eq(open.as_ptr(), Arc::as_ptr(log)));
        if is_same {
            groups.remove(&group);
        }
    }

    fn tree(&self) -> Result<Arc<dyn Tree>, ConsensusError> {
        let tree = self.inner.tree.lock().clone();
        tree.ok_or_else(|| ConsensusError::LogFailed {
            reason: "it is closed".to_owned(),
        })
    }

    fn place(&self, group: GroupId) -> LogPlace {
        LogPlace {
            log: Arc::clone(&self.inner.location),
            group,
        }
    }

    fn running(&self, group: GroupId) -> bool {
        let groups = self.inner.groups.lock();
        groups.get(&group).is_some_and(|log| log.strong_count() > 0)
    }

    async fn barrier(&self) -> Result<(), ConsensusError> {
        let (done, waiter) = oneshot::channel();
        let write = LogWrite::barrier(Done::Waiter(done));
        let closed = || ConsensusError::LogFailed {
            reason: self.failure().unwrap_or_else(|| "it is closed".to_owned()),
        };
        self.inner.queue.send(write).await.map_err(|_| closed())?;
        let outcome = waiter.await.map_err(|_| closed())?;
        outcome.map_err(|error| ConsensusError::LogFailed {
            reason: error.to_string(),
        })
    }
}

#[cfg(test)]
mod tests;
