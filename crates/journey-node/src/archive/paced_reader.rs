//! Limits the share of the machine that reads of the event archive use, however many callers read.

use std::sync::Arc;

use journey_archive::ArchiveError;
use journey_types::with_sources;
use tokio::sync::{Mutex, oneshot};

use crate::error::ServerError;
use crate::work_budget::{WorkBudget, WorkKind};

/// Reads one page at a time, within the budget for background work.
#[derive(Debug)]
pub struct PacedReader {
    turn: Arc<Mutex<()>>,
    budget: WorkBudget,
}

impl PacedReader {
    pub fn new(budget: WorkBudget) -> Self {
        let turn = Arc::default();
        Self { turn, budget }
    }

    pub async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce() -> Result<T, ArchiveError> + Send + 'static,
    ) -> Result<T, ServerError> {
        let turn = Arc::clone(&self.turn).lock_owned().await;
        let work = self.budget.begin(WorkKind::Archive);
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
