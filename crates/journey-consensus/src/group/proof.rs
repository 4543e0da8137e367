//! Proves that a replica still leads, so that it can serve a linearizable read.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::raft::ReadPolicy;
use openraft::raft::linearizable_read::Linearizer;
use tokio::time::{Instant, timeout};

use super::quiescence::Quiescence;
use super::running::Running;
use crate::LeadershipProof;
use crate::acknowledgments::Acknowledgments;
use crate::adapter::RaftGroup;
use crate::raft_types::Types;

/// The parts of a replica that a proof needs. A proof can outlive its caller.
pub(super) struct Prover {
    raft: RaftGroup,
    quiescence: Arc<Quiescence>,
    acknowledgments: Arc<Acknowledgments>,
}

impl Running {
    pub(super) fn prover(&self) -> Prover {
        Prover {
            raft: self.raft.clone(),
            quiescence: Arc::clone(&self.quiescence),
            acknowledgments: Arc::clone(&self.acknowledgments),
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
        let asked_at = Instant::now();
        let mut linearizer = self.round().await?;
        // A late response to an earlier append can end openraft's round.
        while !self.has_quorum(&linearizer, asked_at) {
            linearizer = self.round().await?;
        }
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
        let round_max = Duration::from_millis(self.raft.config().heartbeat_interval);
        let answered = if let Ok(answered) = timeout(round_max, &mut pending).await {
            answered
        } else {
            // openraft has given up on that round. Only an awake leader sends further ones.
            self.quiescence.when_awake(&self.raft, |_| {});
            pending.await
        };
        answered.map_err(|error| error.to_string())
    }

    fn has_quorum(&self, linearizer: &Linearizer<Types>, since: Instant) -> bool {
        let leader = *linearizer.read_log_id().committed_leader_id();
        let metrics = self.raft.metrics();
        let membership = Arc::clone(&metrics.borrow_watched().membership_config);
        let voter_sets = membership.membership().get_joint_config();
        self.acknowledgments.has_quorum(leader, voter_sets, since)
    }
}
