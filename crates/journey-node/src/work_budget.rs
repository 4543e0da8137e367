//! One budget for the background work of a node.
//!
//! After each piece of work, a job rests in proportion to the time that the piece took. Each kind
//! of work has a share of a core, which its workers divide. When the active shares add up to more
//! than the limit, all of them shrink by the same factor. The limit is halved while the node is
//! ingesting. Jobs never wait for each other, so a long piece delays no other job.
//!
//! A job with one task per partition must limit how many of them work or rest at once. Hundreds of
//! concurrent pieces would mostly measure their wait for a core, and would then rest for minutes.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use journey_transport::MemoryPool;
use journey_types::IsOver;
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::{JoinError, spawn_blocking};
use tokio::time::{Instant, timeout};

/// The part of all cores that background work may use while the node is not ingesting.
const IDLE_PART: f64 = 0.5;
/// The part of all cores that background work may use while the node is ingesting.
const INGESTING_PART: f64 = 0.25;
/// The node counts as ingesting for this long after a command, which bridges gaps between batches.
const INGESTING_SPAN: Duration = Duration::from_secs(1);

/// The work between two rests of a pacer. It bounds how long the work keeps a core from an event.
const PACED_PIECE: Duration = Duration::from_millis(2);

/// Maximum number of backup workers: a reader and a writer for each of 16 partitions, which is
/// enough to overlap disk reads.
const BACKUP_WORKERS_MAX: usize = 32;

/// Maximum number of partitions that a node backs up at once. Each has a decrypted slot and write
/// buffers in memory, and an open file or upload.
const BACKUP_PARTITIONS_MAX: usize = 32;

/// The most memory that the buffers of one such partition take.
pub(crate) const BACKUP_PARTITION_MEMORY_BYTES: usize = 20 << 20;

/// The customer cache that allows one such partition.
const CACHE_BYTES_PER_BACKUP_PARTITION: usize = 32 << 20;

/// The number of partitions that a node with this customer cache backs up at once.
#[must_use]
pub fn backup_partitions_max(cache_bytes: usize) -> usize {
    (cache_bytes / CACHE_BYTES_PER_BACKUP_PARTITION).clamp(2, BACKUP_PARTITIONS_MAX)
}

/// A kind of background work.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WorkKind {
    /// Checkpoints without memory pressure. The rests also let a busy customer change again before
    /// it is written.
    Checkpoint,
    /// Reads of the event archive that repeat continuously, and the backfills of an upgrade.
    Archive,
    /// Reads that a user waits for: lists, searches, exports, and backfills of new aggregates.
    /// They never rest on an idle node.
    Query,
    /// Scans that must finish within minutes, such as erasure from files.
    Maintenance,
    /// Scans that repeat continuously and are not urgent: usage counts and scrubs.
    Recount,
    /// Reads for a backup. They never rest on an idle node, because a partition must keep every row
    /// that changes until the backup has read it.
    Backup,
    /// Slot moves. The rests keep a resize from delaying events.
    Move,
    /// Forecasts, replays and analyses that a user waits for.
    Simulation,
}

impl WorkKind {
    const ALL: [Self; 8] = [
        Self::Checkpoint,
        Self::Archive,
        Self::Query,
        Self::Maintenance,
        Self::Recount,
        Self::Backup,
        Self::Move,
        Self::Simulation,
    ];

    /// The cores that this kind uses while it is the only active one.
    fn share(self, limit: f64) -> f64 {
        match self {
            Self::Checkpoint => 1.0 / 3.0,
            Self::Archive | Self::Move => 0.5,
            Self::Maintenance => 0.2,
            Self::Recount => 0.02,
            Self::Backup | Self::Query | Self::Simulation => limit,
        }
    }
}

/// The budget of one node. Clones share it.
#[derive(Debug, Clone)]
pub struct WorkBudget {
    load: Arc<Mutex<Load>>,
    memory: MemoryPool,
}

#[derive(Debug)]
struct Load {
    n_cores: f64,
    cache_bytes: usize,
    /// The workers of each kind that are working or resting.
    n_workers: [u32; WorkKind::ALL.len()],
    ingested_at: Option<Instant>,
    backup_permits: Arc<Semaphore>,
    backup_partitions: Arc<Semaphore>,
}

impl Load {
    /// The ratio of rest to work for a worker of this kind.
    fn rest_per_work(&self, kind: WorkKind) -> f64 {
        let is_ingesting = self
            .ingested_at
            .is_some_and(|at| at.elapsed() < INGESTING_SPAN);
        if matches!(kind, WorkKind::Backup | WorkKind::Query) && !is_ingesting {
            return 0.0;
        }
        let part = if is_ingesting {
            INGESTING_PART
        } else {
            IDLE_PART
        };
        let limit = self.n_cores * part;
        let active = WorkKind::ALL.into_iter();
        let active = active.filter(|kind| self.n_workers[*kind as usize] > 0);
        let wanted: f64 = active.map(|kind| kind.share(limit)).sum();
        let granted = kind.share(limit) * (limit / wanted).min(1.0);
        (f64::from(self.n_workers[kind as usize]) / granted - 1.0).max(0.0)
    }
}

impl WorkBudget {
    /// The budget of a node with this many cores and a customer cache of this size.
    #[must_use]
    pub fn new(n_cores: usize, cache_bytes: u64) -> Self {
        let cache_bytes = usize::try_from(cache_bytes).unwrap_or(usize::MAX);
        let n_partitions = backup_partitions_max(cache_bytes);
        let load = Arc::new(Mutex::new(Load {
            n_cores: u32::try_from(n_cores).unwrap_or(u32::MAX).into(),
            cache_bytes,
            n_workers: Default::default(),
            ingested_at: None,
            backup_permits: Arc::new(Semaphore::new(BACKUP_WORKERS_MAX)),
            backup_partitions: Arc::new(Semaphore::new(n_partitions)),
        }));
        let memory = MemoryPool::default();
        Self { load, memory }
    }

    /// Sets the memory budget.
    #[must_use]
    pub fn with_memory(self, memory: MemoryPool) -> Self {
        Self { memory, ..self }
    }

    /// The memory budget, from which all large work of the node reserves before it starts.
    #[must_use]
    pub const fn memory(&self) -> &MemoryPool {
        &self.memory
    }

    /// Records that the node has just submitted commands.
    pub(crate) fn note_ingest(&self) {
        let now = Instant::now();
        self.load.lock().ingested_at = Some(now);
    }

    /// Returns a hook that a blocking thread calls often during one long computation. The hook rests
    /// as the budget requires, and returns true once the deadline has passed.
    #[must_use]
    pub fn pacer(&self, kind: WorkKind, deadline: Instant) -> IsOver {
        let work = Mutex::new(self.begin(kind));
        Arc::new(move || {
            let (mut work, now) = (work.lock(), Instant::now());
            if now - work.began >= PACED_PIECE {
                std::thread::sleep(work.rest_time().min(deadline - now));
                work.began = Instant::now();
            }
            now >= deadline
        })
    }

    /// Runs a long future in pieces, and does not poll it during the rests. The future must yield
    /// often, and must hold no lock across a yield.
    ///
    /// # Cancel safety
    /// As the future.
    pub async fn pace<T>(&self, kind: WorkKind, future: impl Future<Output = T>) -> T {
        let mut future = pin!(future);
        loop {
            let work = self.begin(kind);
            let piece = timeout(PACED_PIECE, future.as_mut()).await;
            work.rest().await;
            if let Ok(output) = piece {
                return output;
            }
        }
    }

    /// The configured size of the customer cache. Background work sizes its memory in proportion.
    #[must_use]
    pub fn cache_bytes(&self) -> usize {
        self.load.lock().cache_bytes
    }

    /// Waits until the node may back up another partition.
    pub async fn admit_backup_partition(&self) -> Option<OwnedSemaphorePermit> {
        let permits = Arc::clone(&self.load.lock().backup_partitions);
        // The semaphore is never closed.
        permits.acquire_owned().await.ok()
    }

    /// Runs one piece of a backup on a blocking thread and rests. It first waits until fewer than
    /// the maximum number of pieces are in progress.
    ///
    /// # Errors
    /// When the piece panics.
    pub async fn run_backup_piece<T: Send + 'static>(
        &self,
        piece: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, JoinError> {
        let permits = Arc::clone(&self.load.lock().backup_permits);
        // The semaphore is never closed.
        let _permit = permits.acquire().await;
        let budget = self.clone();
        let (work, output) =
            spawn_blocking(move || (budget.begin(WorkKind::Backup), piece())).await?;
        work.rest().await;
        Ok(output)
    }

    /// Starts to time a piece of work. Call [`Work::rest`] when the piece is done.
    pub fn begin(&self, kind: WorkKind) -> Work {
        self.load.lock().n_workers[kind as usize] += 1;
        Work {
            budget: self.clone(),
            kind,
            began: Instant::now(),
        }
    }
}

/// A piece of background work. Dropping it skips the rest.
#[derive(Debug)]
#[must_use = "the piece is paid for by resting"]
pub struct Work {
    budget: WorkBudget,
    kind: WorkKind,
    began: Instant,
}

impl Work {
    /// Rests for as long as the budget requires.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn rest(self) {
        // Even an empty sleep lasts until the timer's next tick.
        match self.rest_time() {
            Duration::ZERO => tokio::task::yield_now().await,
            rest => tokio::time::sleep(rest).await,
        }
    }

    /// Rests on a thread that may block.
    pub fn rest_blocking(self) {
        std::thread::sleep(self.rest_time());
    }

    fn rest_time(&self) -> Duration {
        let ratio = self.budget.load.lock().rest_per_work(self.kind);
        self.began.elapsed().mul_f64(ratio)
    }
}

impl Drop for Work {
    fn drop(&mut self) {
        self.budget.load.lock().n_workers[self.kind as usize] -= 1;
    }
}

#[cfg(test)]
mod tests;
