//! A running Raft group on this node, and its handle.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures::future::BoxFuture;
use journey_proto::internal::{
    SnapshotAnswer, SnapshotOpening, SnapshotPart, peer_answer, peer_request,
};
use tokio::sync::watch;
use tonic::Streaming;

use self::purge::PurgeGoal;
use crate::raft_types::Entry;
use crate::{
    ConsensusError, GroupId, OnLeadershipProof, OnProposeOutcome, Payload, ProposalFaults,
    ProposeOutcome, ReplicaId,
};

mod forward;
mod heartbeats;
mod leadership;
mod members;
mod peer_calls;
mod proof;
mod purge;
mod quiescence;
mod readmission;
mod receive;
mod running;
mod start;
mod timers;

use members::Change;
pub use members::GroupMembership;
pub(crate) use start::{Start, start};

/// Per-group options.
#[derive(Debug, Clone, Default)]
pub struct GroupOptions {
    /// The start mode.
    pub start: GroupStart,
    /// Whether to persist the commit index, so that a restart applies committed entries before a
    /// leader exists. For state that is needed to find the leader. Costs a log write per commit.
    pub keeps_committed: bool,
    /// Lets tests reject or lose proposals; `None` outside tests.
    pub faults: Option<Arc<dyn ProposalFaults>>,
}

/// How a replica starts if its log is empty. A replica with an existing log always resumes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum GroupStart {
    /// Bootstraps the group with this replica as the only voter.
    #[default]
    Found,
    /// Waits for the leader to add this replica.
    Join,
    /// Requires an existing log: a replica that lost its disk must not return with the same ID.
    Resume,
}

/// Handle of one group's replica on this node. Cheap to clone; the group runs until it is shut
/// down, whether or not handles exist.
#[derive(Clone)]
pub struct GroupHandle {
    group: GroupId,
    replica: ReplicaId,
    core: Arc<dyn GroupCore>,
}

/// This replica's view of the group's leadership.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Leadership {
    /// Whether this replica is the leader. It may have lost that without knowing: proof is a
    /// proposal that is applied, or [`GroupHandle::confirm_leadership`].
    pub is_leader: bool,
    /// Raft's term. A term can have several leaders, and the one with the greatest ID replaces the
    /// others.
    pub term: u64,
    /// The leader, if one is known.
    pub leader: Option<ReplicaId>,
    /// Why this replica has stopped permanently, if it has: storage failed, the state machine
    /// failed, or it was shut down.
    pub stopped: Option<Arc<str>>,
}

/// Metrics of one replica. They are not read atomically.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GroupMetrics {
    /// Raft's term.
    pub term: u64,
    /// Highest index in the log, durable or not.
    pub last_index: u64,
    /// Highest index durable in this replica's log.
    pub durable_index: u64,
    /// Highest index applied in memory.
    pub applied_index: u64,
    /// Highest index in the state machine's last durable checkpoint known here; 0 when there is
    /// none.
    pub checkpoint_index: u64,
    /// Highest index whose entry is purged; 0 when there is none.
    pub purged_index: u64,
    /// Bytes of the entries that are not purged.
    pub log_bytes: u64,
    /// Proposals of this replica without an outcome.
    pub n_proposals_in_flight: usize,
    /// Whether the log still holds entries that an earlier release did not encrypt.
    pub holds_unencrypted: bool,
    /// Whether this replica leads an idle group, and sends keepalives instead of heartbeats.
    pub is_quiescent: bool,
}

/// What a call to [`GroupHandle::purge_if_above`] did.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PurgeOutcome {
    /// The log is not larger than allowed.
    NotNeeded {
        /// Its bytes.
        log_bytes: u64,
    },
    /// The log was purged up to the checkpoint.
    Purged {
        /// Bytes before.
        log_bytes_before: u64,
        /// Bytes now.
        log_bytes: u64,
        /// The last purged index.
        purged_index: u64,
    },
    /// The checkpoint is not ahead of what was purged already: the log grows until more is applied.
    NothingToPurge {
        /// Its bytes.
        log_bytes: u64,
    },
}

/// The implementation behind a handle. It is a trait object so that openraft's generics are
/// compiled in this crate only.
trait GroupCore: Send + Sync {
    fn propose(&self, payload: Payload, done: OnProposeOutcome);
    fn confirm_leadership(&self, done: OnLeadershipProof);
    fn holds_lease(&self) -> bool;
    fn leadership(&self) -> watch::Receiver<Leadership>;
    fn metrics(&self) -> GroupMetrics;
    fn lacks(&self) -> Option<Arc<str>>;
    fn durable_index(&self) -> u64;
    fn applied_index(&self) -> u64;
    fn purge(&self, goal: PurgeGoal) -> BoxFuture<'static, Result<PurgeOutcome, ConsensusError>>;
    fn checkpoint(&self) -> BoxFuture<'static, Result<(), ConsensusError>>;
    fn read_log(&self, from: u64) -> std::io::Result<Vec<Entry>>;
    fn answer_peer(
        &self,
        body: peer_request::Body,
    ) -> BoxFuture<'static, Result<peer_answer::Body, String>>;
    fn take_snapshot(
        &self,
        opening: SnapshotOpening,
        parts: Streaming<SnapshotPart>,
    ) -> BoxFuture<'static, Result<SnapshotAnswer, String>>;
    fn propose_anywhere(&self, payload: Payload) -> BoxFuture<'static, ProposeOutcome>;
    fn catch_up(&self) -> BoxFuture<'static, Result<u64, ConsensusError>>;
    fn membership(&self) -> GroupMembership;
    fn lag_of(&self, replica: ReplicaId) -> Option<u64>;
    fn change(&self, change: Change) -> BoxFuture<'static, Result<(), ConsensusError>>;
    fn transfer(&self, to: ReplicaId) -> BoxFuture<'static, Result<(), ConsensusError>>;
    fn shutdown(&self) -> BoxFuture<'static, ()>;
}

impl std::fmt::Debug for GroupHandle {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            formatter,
            "GroupHandle(group {}, replica {})",
            self.group, self.replica
        )
    }
}

impl GroupHandle {
    /// Which group this is.
    #[must_use]
    pub fn group(&self) -> GroupId {
        self.group
    }

    /// Which replica of it runs here.
    #[must_use]
    pub fn replica(&self) -> ReplicaId {
        self.replica
    }

    /// Proposes an entry. Never waits and may be called from any thread; `done` runs exactly once,
    /// possibly before this returns.
    ///
    /// Entries of one caller enter the log in the order of the calls, but one may be rejected and
    /// the next accepted. An entry larger than [`crate::limits::ENTRY_SIZE_BYTES_MAX`] is rejected.
    pub fn propose(&self, payload: Payload, done: OnProposeOutcome) {
        self.core.propose(payload, done);
    }

    /// Proves, with one round to a quorum (`ReadIndex`), that this replica leads now. `done` runs
    /// exactly once, after everything committed before the proof is applied here.
    pub fn confirm_leadership(&self, done: OnLeadershipProof) {
        self.core.confirm_leadership(done);
    }

    /// Whether this replica holds the leader lease: it leads, has applied the first entry of its
    /// term, is not transferring leadership, and a quorum has acknowledged it within the minimum
    /// election timeout. No other leader can then exist, so local reads are current. Needs no I/O.
    /// Without a lease, a leadership proof may still succeed.
    #[must_use]
    pub fn holds_lease(&self) -> bool {
        self.core.holds_lease()
    }

    /// Watches the group's leadership.
    #[must_use]
    pub fn leadership(&self) -> watch::Receiver<Leadership> {
        self.core.leadership()
    }

    /// Metrics for reports.
    #[must_use]
    pub fn metrics(&self) -> GroupMetrics {
        self.core.metrics()
    }

    /// The reason why this replica does not vote, if it has lost acknowledged entries.
    #[must_use]
    pub fn lacks(&self) -> Option<Arc<str>> {
        self.core.lacks()
    }

    /// Highest index durable in this replica's log; entries are applied only up to here.
    #[must_use]
    pub fn durable_index(&self) -> u64 {
        self.core.durable_index()
    }

    /// Highest index applied in memory.
    #[must_use]
    pub fn applied_index(&self) -> u64 {
        self.core.applied_index()
    }

    /// Purges the log up to the last checkpoint if it holds more than that many bytes. A new
    /// checkpoint is written only if the log would otherwise stay too large. A group with one
    /// replica purges checkpointed entries earlier.
    ///
    /// # Errors
    /// [`ConsensusError::TimedOut`] when a step took too long (call again),
    /// [`ConsensusError::Stopped`] when the group has stopped, which a failed checkpoint causes.
    ///
    /// # Cancel safety
    /// A checkpoint once begun is finished and the log purged, whether or not the caller still
    /// waits.
    pub async fn purge_if_above(&self, log_bytes_max: u64) -> Result<PurgeOutcome, ConsensusError> {
        self.core.purge(PurgeGoal::Size(log_bytes_max)).await
    }

    /// Makes the entries up to an applied one unreadable, and returns whether they are: a snapshot
    /// that is being sent may still need them. A follower that lacks them gets a snapshot.
    ///
    /// # Errors
    /// When the group has stopped, or takes too long.
    pub async fn purge_through(&self, index: u64) -> Result<bool, ConsensusError> {
        Ok(match self.core.purge(PurgeGoal::Through(index)).await? {
            PurgeOutcome::NotNeeded { .. } => true,
            PurgeOutcome::NothingToPurge { .. } => false,
            PurgeOutcome::Purged { purged_index, .. } => purged_index >= index,
        })
    }

    /// Asks the state machine for a durable checkpoint of what is applied.
    ///
    /// # Errors
    /// As [`GroupHandle::purge_if_above`].
    ///
    /// # Cancel safety
    /// A checkpoint once begun is finished.
    pub async fn checkpoint(&self) -> Result<(), ConsensusError> {
        self.core.checkpoint().await
    }

    /// Entries of this replica's log from that index on, committed or not, about 1 MiB at a time;
    /// none at its end.
    pub(crate) fn read_log(&self, from: u64) -> std::io::Result<Vec<Entry>> {
        self.core.read_log(from)
    }

    /// Proposes an entry, forwarding it if the leader is remote, and waits for the outcome. An
    /// entry reported as applied is also applied locally. For infrequent writes: there is no
    /// batching, and [`ProposeOutcome::Lost`] also covers a leader that timed out.
    ///
    /// # Cancel safety
    /// If the future is dropped, the entry may take effect.
    pub async fn propose_anywhere(&self, payload: Payload) -> ProposeOutcome {
        self.core.propose_anywhere(payload).await
    }

    /// Gets a read index from the leader, waits until it is applied locally and returns it. The
    /// index covers all entries committed before the call.
    ///
    /// # Errors
    /// [`ConsensusError::Unreached`] when no leader can prove it in time.
    ///
    /// # Cancel safety
    /// Changes nothing.
    pub async fn catch_up(&self) -> Result<u64, ConsensusError> {
        self.core.catch_up().await
    }

    /// The membership according to the local log.
    #[must_use]
    pub fn membership(&self) -> GroupMembership {
        self.core.membership()
    }

    /// A replica's lag in entries. `None` if this replica is not the leader, or the other has not
    /// responded since the election.
    #[must_use]
    pub fn lag_of(&self, replica: ReplicaId) -> Option<u64> {
        self.core.lag_of(replica)
    }

    /// Adds a learner (a non-voting replica). Does nothing when it is in the group already. Returns
    /// when the change is committed, not when the replica has caught up: see
    /// [`GroupHandle::lag_of`].
    ///
    /// # Errors
    /// [`ConsensusError::NotLeader`] on a non-leader; [`ConsensusError::ChangeUnderWay`] during
    /// another change; [`ConsensusError::ChangeRefused`], [`ConsensusError::TimedOut`] and
    /// [`ConsensusError::Stopped`]. Whether it took effect is then to be read from
    /// [`GroupHandle::membership`]; calling again is safe.
    ///
    /// # Cancel safety
    /// A change once begun is finished or times out, whether or not the caller waits.
    pub async fn add_learner(&self, replica: ReplicaId) -> Result<(), ConsensusError> {
        self.core.change(Change::AddLearner(replica)).await
    }

    /// Sets the voters, and completes an interrupted voter change. Each voter must already be a
    /// member. Demoted voters remain as learners. Idempotent.
    ///
    /// # Errors
    /// As [`GroupHandle::add_learner`].
    ///
    /// # Cancel safety
    /// As [`GroupHandle::add_learner`].
    pub async fn change_voters(&self, voters: BTreeSet<ReplicaId>) -> Result<(), ConsensusError> {
        self.core.change(Change::SetVoters(voters)).await
    }

    /// Removes a learner. Does nothing if the replica is not a member.
    ///
    /// # Errors
    /// As [`GroupHandle::add_learner`].
    ///
    /// # Cancel safety
    /// As [`GroupHandle::add_learner`].
    pub async fn remove_learner(&self, replica: ReplicaId) -> Result<(), ConsensusError> {
        self.core.change(Change::RemoveLearner(replica)).await
    }

    /// Transfers leadership to a voter and waits until it leads. Proposals are rejected meanwhile.
    /// If the transfer fails, the group holds an election.
    ///
    /// # Errors
    /// [`ConsensusError::NotLeader`], [`ConsensusError::ChangeRefused`] when it does not vote or is
    /// far behind, [`ConsensusError::TimedOut`] when it has not taken over in time, and
    /// [`ConsensusError::Stopped`].
    ///
    /// # Cancel safety
    /// Once begun it goes on, whether or not the caller waits.
    pub async fn transfer_leadership(&self, to: ReplicaId) -> Result<(), ConsensusError> {
        self.core.transfer(to).await
    }

    pub(crate) fn answer_peer(
        &self,
        body: peer_request::Body,
    ) -> BoxFuture<'static, Result<peer_answer::Body, String>> {
        self.core.answer_peer(body)
    }

    pub(crate) fn take_snapshot(
        &self,
        opening: SnapshotOpening,
        parts: Streaming<SnapshotPart>,
    ) -> BoxFuture<'static, Result<SnapshotAnswer, String>> {
        self.core.take_snapshot(opening, parts)
    }

    /// Stops the replica and waits until its state machine is dropped. Outcomes that are missing
    /// then are [`crate::ProposeOutcome::Lost`]. Does nothing the second time.
    ///
    /// # Cancel safety
    /// The replica stops also when this is dropped before it returns.
    pub async fn shutdown(&self) {
        self.core.shutdown().await;
    }
}

#[cfg(test)]
mod tests;
