//! Proves that a replica still leads, so that it can serve a linearizable read.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use openraft::raft::ReadPolicy;
use openraft::raft::linearizable_read::Linearizer;
use tokio::time::timeout;

use super::quiescence::Quiescence;
use super::running::Running;
use crate::LeadershipProof;
use crate::adapter::RaftGroup;
use crate::raft_types::Types;

/// The parts of a replica that a proof needs. A proof can outlive its caller.
pub(super) struct Prover {
    raft: RaftGroup,
    quiescence: Arc<Quiescence>,
}

impl Running {
    pub(super) fn prover(&self) -> Prover {
        Prover {
            raft: self.raft.clone(),
            quiescence: Arc::clone(&self.quiescence),
        }
    }
}

impl Prover {
    /// Sends a round of heartbeats. That needs no lease, so a quiescent leader stays quiescent.
    pub(super) async fn prove_leadership(&self) -> LeadershipProof {
        match self.read_index().await {
            Ok(index) => LeadershipProof::Confirmed { index },
            Err(reason) => LeadershipProof::Refused(reason),
        }
    }

    async fn read_index(&self) -> Result<u64, String> {
        let linearizer = self.round().await?;
        let ready = linearizer.await_ready(&self.raft).await;
        // Not from the metrics: they may lag behind what was acknowledged.
        let ready = ready.map_err(|error| error.to_string())?;
        Ok(ready.applied().map_or(0, |applied| applied.index()))
    }

    async fn round(&self) -> Result<Linearizer<Types>, String> {
        if self.quiescence.is_muted() {
            return Err("no quorum has responded to this leader".to_owned());
        }
        let mut pending = pin!(self.raft.get_read_linearizer(ReadPolicy::ReadIndex));
        let round_max = Duration::from_millis(self.raft.config().election_timeout_min) / 2;
        let answered = if let Ok(answered) = timeout(round_max, &mut pending).await {
            answered
        } else {
            // That round may have failed. Only an awake leader sends further ones.
            self.quiescence.when_awake(&self.raft, |_| {});
            pending.await
        };
        answered.map_err(|error| error.to_string())
    }
}
