//! Encrypts, in the background, the rows that earlier releases stored in the data directory, and
//! hashes the customer ids in their keys.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use journey_node::job::{Job, JobSpec, Next, StopStage};
use journey_node::node_error::{Failed, NodeError};
use journey_node::work_budget::{WorkBudget, WorkKind};
use journey_storage::EncryptionPass;
use tokio_util::sync::CancellationToken;

/// Encrypts the data that was stored unencrypted before an upgrade. Runs an [`EncryptionPass`]
/// until no unencrypted row is left.
#[derive(Debug, Clone)]
pub struct Encryption {
    /// The remaining work.
    pub pass: EncryptionPass,
    /// Cleared when all rows are encrypted.
    pub holds_unencrypted: Arc<AtomicBool>,
    /// The budget for background work.
    pub budget: WorkBudget,
    /// Receives a storage error, which stops the node.
    pub failed: Failed,
}

impl Job for Encryption {
    fn spec(&self) -> JobSpec {
        JobSpec {
            stop_stage: StopStage::BeforeTransfer,
            ..JobSpec::new("encryption")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let work = self.budget.begin(WorkKind::Maintenance);
        let mut pass = self.pass.clone();
        let step = tokio::task::spawn_blocking(move || Ok((pass.step()?, pass))).await;
        match step.unwrap_or_else(|error| Err(NodeError::Task(error.to_string()))) {
            Ok((true, pass)) => {
                self.pass = pass;
                work.rest().await;
                return Next::After(Duration::ZERO);
            }
            Ok((false, _)) => {
                self.holds_unencrypted.store(false, Ordering::Release);
                tracing::info!("all data stored by an earlier release is encrypted");
            }
            Err(error) => drop(self.failed.send_replace(Some(Arc::new(error)))),
        }
        Next::Done
    }
}
