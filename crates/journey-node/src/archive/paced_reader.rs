//! Limits the share of the machine that reads of the event archive use, however many callers read.

use std::sync::Arc;

use journey_archive::ArchiveError;
use journey_types::with_sources;
use tokio::sync::{Semaphore, oneshot};

use crate::cores::n_cores;
use crate::error::ServerError;
use crate::work_budget::{WorkBudget, WorkKind};

/// Analyses that a node coordinates at once, and parts of analyses that it runs at once. Each can
/// take about 100 MB. Further ones wait.
const ANALYSES_AT_ONCE_MAX: usize = 2;

/// Reads pages on blocking threads, within the budget for background work.
#[derive(Debug)]
pub struct PacedReader {
    /// One permit, for [`Self::read`].
    reads: Arc<Semaphore>,
    /// One permit for each core, for [`Self::query`].
    queries: Arc<Semaphore>,
    budget: WorkBudget,
    /// Permits to coordinate an analysis.
    pub analyses: Semaphore,
    /// Permits to run a part of an analysis.
    pub analysis_parts: Semaphore,
}

impl PacedReader {
    pub fn new(budget: WorkBudget) -> Self {
        Self {
            reads: Arc::new(Semaphore::new(1)),
            queries: Arc::new(Semaphore::new(n_cores())),
            budget,
            analyses: Semaphore::new(ANALYSES_AT_ONCE_MAX),
            analysis_parts: Semaphore::new(ANALYSES_AT_ONCE_MAX),
        }
    }

    /// Runs a read of a background job. Such reads run one at a time.
    pub async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce() -> Result<T, ArchiveError> + Send + 'static,
    ) -> Result<T, ServerError> {
        self.run(&self.reads, WorkKind::Archive, read).await
    }

    /// Runs a read that a user waits for. On an idle node, such reads use every core.
    pub async fn query<T: Send + 'static>(
        &self,
        read: impl FnOnce() -> Result<T, ArchiveError> + Send + 'static,
    ) -> Result<T, ServerError> {
        self.run(&self.queries, WorkKind::Query, read).await
    }

    async fn run<T: Send + 'static>(
        &self,
        permits: &Arc<Semaphore>,
        kind: WorkKind,
        read: impl FnOnce() -> Result<T, ArchiveError> + Send + 'static,
    ) -> Result<T, ServerError> {
        // The semaphores are never closed.
        let turn = Arc::clone(permits).acquire_owned().await;
        let work = self.budget.begin(kind);
        let (answer, answered) = oneshot::channel();
        // The turn goes with the work: a caller who leaves does not cut the rest short.
        tokio::task::spawn_blocking(move || {
            drop(answer.send(read()));
            work.rest_blocking();
            drop(turn);
        });
        let reason = match answered.await {
            Ok(Ok(read)) => return Ok(read),
            Ok(Err(error)) => with_sources(&error),
            Err(_) => "a read of the event archive was interrupted".to_owned(),
        };
        tracing::error!(reason, "the event archive cannot be read");
        Err(ServerError::Internal { reason })
    }
}
