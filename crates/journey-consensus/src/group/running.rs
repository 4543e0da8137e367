//! A running replica: calls from handles on one side, openraft on the other.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::BoxFuture;
use journey_proto::internal::{
    SnapshotAnswer, SnapshotOpening, SnapshotPart, peer_answer, peer_request,
};
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::errors::{ClientWriteError, RaftError};
use openraft::raft::ClientWriteResponse;
use openraft::{Instant as _, LogIdOptionExt as _};
use tokio::runtime::Handle;
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinHandle;
use tonic::Streaming;

use super::leadership::LeaderContact;
use super::purge::PurgeGoal;
use super::quiescence::Quiescence;
use super::readmission::Admission;
use super::{Change, GroupCore, GroupMembership, GroupMetrics, Leadership, PurgeOutcome, purge};
use crate::adapter::Progress;
use crate::adapter::RaftGroup;
use crate::applier::WeakApplier;
use crate::holdings::Holdings;
use crate::limits::{ENTRY_SIZE_BYTES_MAX, LOG_READ_SIZE_BYTES_MAX};
use crate::log_storage::{GroupLog, LogStorage};
use crate::outcome::{Answer, InFlight};
use crate::peers::Peers;
use crate::raft_types::{Entry, Proposal, Reply, Types};
use crate::{
    ApplyOutcome, ConsensusError, GroupId, OnLeadershipProof, OnProposeOutcome, Payload,
    ProposalFault, ProposalFaults, ProposeOutcome, ReplicaId,
};

type WriteResult = Result<ClientWriteResponse<Types>, ClientWriteError<Types>>;
type OnWriteResult = Box<dyn FnOnce(WriteResult) + Send>;

/// One replica and everything that belongs to it.
pub(super) struct Running {
    pub(super) group: GroupId,
    pub(super) replica: ReplicaId,
    pub(super) raft: RaftGroup,
    pub(super) leader_contact: Arc<LeaderContact>,
    pub(super) quiescence: Arc<Quiescence>,
    /// This replica's level of participation in Raft.
    pub(super) admission: Arc<Admission>,
    pub(super) heard: Arc<Holdings>,
    pub(super) peers: Peers,
    /// Held during a membership change.
    pub(super) changing: Arc<tokio::sync::Mutex<()>>,
    /// The latest term in which this replica started a leadership transfer.
    pub(super) transferred_in: Arc<AtomicU64>,
    pub(super) applier: WeakApplier,
    /// For receiving snapshots, one at a time.
    pub(super) receiving: Arc<Semaphore>,
    pub(super) log: Arc<GroupLog>,
    pub(super) storage: LogStorage,
    pub(super) progress: Arc<Progress>,
    pub(super) leadership: watch::Receiver<Leadership>,
    pub(super) applier_ended: watch::Receiver<bool>,
    pub(super) runtime: Handle,
    pub(super) in_flight: InFlight,
    pub(super) faults: Option<Arc<dyn ProposalFaults>>,
}

impl GroupCore for Running {
    fn propose(&self, payload: Payload, done: OnProposeOutcome) {
        let answer = match self.admit(&payload, done) {
            Ok(answer) => answer,
            Err((done, reason)) => return done(ProposeOutcome::Refused(reason)),
        };
        let fault = self.faults.as_ref();
        let fault = fault.map_or(ProposalFault::Pass, |faults| faults.on_propose(&payload));
        let reply: OnWriteResult = match fault {
            ProposalFault::Pass => Box::new(move |result| answer.give(outcome_of(result))),
            ProposalFault::Refuse => {
                let reason = "rejected by an injected fault".to_owned();
                return answer.give(ProposeOutcome::Refused(reason));
            }
            ProposalFault::Lose => {
                drop(answer);
                Box::new(|_| {})
            }
        };
        let group = self.group;
        self.quiescence.when_awake(&self.raft, move |raft| {
            let write = raft.client_write_ff(Proposal(payload), Some(Reply(reply)));
            // The queue fits every admitted proposal, so the first poll sends it. Without
            // `unconstrained`, it would appear full to a caller that has exhausted its poll budget.
            // If the send fails, the dropped reply reports the proposal as lost.
            match tokio::task::unconstrained(write).now_or_never() {
                Some(Ok(())) => {}
                Some(Err(_)) | None => {
                    tracing::debug!(group_id = %group, "proposal did not reach its group");
                }
            }
        });
    }

    fn confirm_leadership(&self, done: OnLeadershipProof) {
        let answer = Answer::to_proof(done);
        let prover = self.prover();
        self.runtime
            .spawn(async move { answer.give(prover.prove_leadership().await) });
    }

    fn holds_lease(&self) -> bool {
        if !self.leadership.borrow().is_leader {
            return false;
        }
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let leader = metrics.vote.leader_id;
        // Until the term's first entry is applied, committed entries of earlier leaders may be
        // unapplied.
        let first_entry = metrics.last_applied.as_ref();
        let has_all = first_entry.is_some_and(|id| *id.committed_leader_id() == leader);
        // A transfer target can be elected before the lease expires.
        let is_transferring = self.transferred_in.load(Ordering::Acquire) == leader.term;
        if !has_all || is_transferring {
            return false;
        }
        let lease = Duration::from_millis(self.raft.config().election_timeout_min);
        // The only voter is its own quorum.
        (metrics.last_quorum_acked).is_some_and(|at| at.elapsed() < lease)
            || metrics.membership_config.voter_ids().eq([leader.node_id])
    }

    fn leadership(&self) -> watch::Receiver<Leadership> {
        self.leadership.clone()
    }

    fn metrics(&self) -> GroupMetrics {
        GroupMetrics {
            term: self.leadership.borrow().term,
            last_index: self.log.last().index().unwrap_or(0),
            durable_index: self.log.durable_index(),
            applied_index: self.progress.applied(),
            checkpoint_index: self.progress.checkpoint_index().unwrap_or(0),
            purged_index: self.log.purged().index().unwrap_or(0),
            log_bytes: self.log.size_bytes(),
            n_proposals_in_flight: self.in_flight.n_proposals(),
            holds_unencrypted: self.log.holds_unencrypted(),
            is_quiescent: self.quiescence.is_quiescent(),
        }
    }

    fn lacks(&self) -> Option<Arc<str>> {
        self.admission.lacks()
    }

    fn durable_index(&self) -> u64 {
        self.log.durable_index()
    }

    fn applied_index(&self) -> u64 {
        self.progress.applied()
    }

    fn purge(&self, goal: PurgeGoal) -> BoxFuture<'static, Result<PurgeOutcome, ConsensusError>> {
        // The usual case needs no task, which would wake the runtime once for each idle group.
        let (purge, log_bytes) = (self.purge(), self.log.size_bytes());
        if matches!(goal, PurgeGoal::Size(max) if log_bytes <= purge.retained_bytes(max))
            && !self.log.holds_unencrypted()
            && self.log.to_forget().is_none()
        {
            return std::future::ready(Ok(PurgeOutcome::NotNeeded { log_bytes })).boxed();
        }
        let task = self.runtime.spawn(purge.run(goal));
        self.ended(task)
    }

    fn checkpoint(&self) -> BoxFuture<'static, Result<(), ConsensusError>> {
        let purge = self.purge();
        let task = self.runtime.spawn(async move { purge.checkpoint().await });
        self.ended(task)
    }

    fn read_log(&self, from: u64) -> std::io::Result<Vec<Entry>> {
        self.log
            .read(from..u64::MAX, LOG_READ_SIZE_BYTES_MAX as u64)
    }

    fn answer_peer(
        &self,
        body: peer_request::Body,
    ) -> BoxFuture<'static, Result<peer_answer::Body, String>> {
        self.answer(body)
    }

    fn take_snapshot(
        &self,
        opening: SnapshotOpening,
        parts: Streaming<SnapshotPart>,
    ) -> BoxFuture<'static, Result<SnapshotAnswer, String>> {
        self.receive_snapshot(opening, parts)
    }

    fn propose_anywhere(&self, payload: Payload) -> BoxFuture<'static, ProposeOutcome> {
        self.propose_to_leader(payload)
    }

    fn catch_up(&self) -> BoxFuture<'static, Result<u64, ConsensusError>> {
        self.catch_up_with_leader()
    }

    fn membership(&self) -> GroupMembership {
        self.membership_now()
    }

    fn lag_of(&self, replica: ReplicaId) -> Option<u64> {
        self.lag(replica)
    }

    fn change(&self, change: Change) -> BoxFuture<'static, Result<(), ConsensusError>> {
        self.change_membership(change)
    }

    fn transfer(&self, to: ReplicaId) -> BoxFuture<'static, Result<(), ConsensusError>> {
        self.transfer_to(to)
    }

    fn shutdown(&self) -> BoxFuture<'static, ()> {
        let raft = self.raft.clone();
        let mut applier_ended = self.applier_ended.clone();
        let storage = self.storage.clone();
        let log = Arc::clone(&self.log);
        let group = self.group;
        let task = self.runtime.spawn(async move {
            if raft.shutdown().await.is_err() {
                tracing::warn!(group_id = %group, "group task panicked");
            }
            // The sender is dropped only after it has sent.
            if applier_ended.wait_for(|ended| *ended).await.is_err() {
                tracing::warn!(group_id = %group, "applier thread panicked");
            }
            storage.release_group(group, &log);
        });
        async move {
            if task.await.is_err() {
                tracing::warn!(group_id = %group, "shutdown was interrupted");
            }
        }
        .boxed()
    }
}

impl Running {
    fn purge(&self) -> purge::Purge {
        purge::Purge {
            group: self.group,
            raft: self.raft.clone(),
            applier: self.applier.clone(),
            log: Arc::clone(&self.log),
            progress: Arc::clone(&self.progress),
        }
    }

    /// Awaits a task on the Raft runtime, which drives openraft's timers. The task continues if the
    /// caller is cancelled.
    fn ended<T: Send + 'static>(
        &self,
        task: JoinHandle<Result<T, ConsensusError>>,
    ) -> BoxFuture<'static, Result<T, ConsensusError>> {
        let group = self.group;
        async move {
            task.await.unwrap_or_else(|error| {
                let reason = error.to_string();
                Err(ConsensusError::Stopped { group, reason })
            })
        }
        .boxed()
    }

    fn admit(
        &self,
        payload: &Payload,
        done: OnProposeOutcome,
    ) -> Result<Answer<ProposeOutcome>, (OnProposeOutcome, String)> {
        let size_bytes = payload.bytes.len();
        if size_bytes > ENTRY_SIZE_BYTES_MAX {
            let reason = format!(
                "the entry has {size_bytes} bytes, above the limit of {ENTRY_SIZE_BYTES_MAX}"
            );
            return Err((done, reason));
        }
        if let Some(stopped) = &self.leadership.borrow().stopped {
            return Err((done, format!("group {} has stopped: {stopped}", self.group)));
        }
        match self.in_flight.admit(size_bytes) {
            Ok(permit) => Ok(Answer::to_proposal(done, Some(permit))),
            Err(reason) => Err((done, reason)),
        }
    }
}

/// The rejection reason of a non-leader. A forwarded proposal may be retried on the next leader.
pub(super) const NOT_LEADER: &str = "this replica is not the leader";

fn outcome_of(result: WriteResult) -> ProposeOutcome {
    match result {
        Ok(response) => {
            let index = response.log_id.index();
            match response.data {
                ApplyOutcome::Applied => ProposeOutcome::Applied { index },
                ApplyOutcome::Superseded => ProposeOutcome::Superseded { index },
            }
        }
        // The entry may have been replicated to the next leader before it was discarded here.
        Err(ClientWriteError::LogEntryDiscarded(_)) => ProposeOutcome::Lost,
        Err(ClientWriteError::ForwardToLeader(_)) => ProposeOutcome::Refused(NOT_LEADER.to_owned()),
        Err(
            error @ (ClientWriteError::ChangeMembershipError(_)
            | ClientWriteError::PreconditionFailed(_)),
        ) => ProposeOutcome::Refused(error.to_string()),
    }
}

/// Proposes on this replica and waits; for a call that found the leader to be here after all.
pub(super) async fn propose_here(raft: &RaftGroup, payload: Payload) -> ProposeOutcome {
    match raft.client_write(Proposal(payload)).await {
        Ok(response) => outcome_of(Ok(response)),
        Err(RaftError::APIError(error)) => outcome_of(Err(error)),
        Err(RaftError::Fatal(_)) => ProposeOutcome::Lost,
    }
}
