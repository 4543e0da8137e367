//! Group membership. Changes are serialized and idempotent.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::BoxFuture;
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::errors::{ChangeMembershipError, ClientWriteError, RaftError};
use openraft::raft::ClientWriteResponse;
use openraft::{ChangeMembers, EntryPayload, Instant as _, Precondition, ServerState};
use tokio::time::timeout;

use super::quiescence::Quiescence;
use super::running::Running;
use crate::adapter::RaftGroup;
use crate::limits::{
    HEARD_AGE_MAX, MEMBERSHIP_CHANGE_WAIT_MAX, TRANSFER_LAG_MAX, TRANSFER_WAIT_MAX,
};
use crate::raft_types::{Membership, StoredMembership, Types};
use crate::{ConsensusError, GroupId, ReplicaId};

/// A group's membership according to the local log. It may be about to change.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct GroupMembership {
    /// The voters. During a change, both the old and the new ones.
    pub voters: BTreeSet<ReplicaId>,
    /// The voters that no pending change affects. Only they count toward fault tolerance, because a
    /// majority of the old voters is also needed until the change commits.
    pub settled_voters: BTreeSet<ReplicaId>,
    /// Replicas that follow and do not vote.
    pub learners: BTreeSet<ReplicaId>,
    /// Whether the group is in joint consensus, which needs a majority of both voter sets.
    pub is_joint: bool,
}

/// A change of the membership.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Change {
    AddLearner(ReplicaId),
    SetVoters(BTreeSet<ReplicaId>),
    RemoveLearner(ReplicaId),
}

type WriteResult = Result<ClientWriteResponse<Types>, RaftError<Types, ClientWriteError<Types>>>;

/// A change takes at most two openraft steps. A third indicates a concurrent change.
const STEPS_MAX: usize = 3;

impl Running {
    pub(super) fn membership_now(&self) -> GroupMembership {
        membership_of(&self.raft)
    }

    pub(super) fn lag(&self, replica: ReplicaId) -> Option<u64> {
        lag_of(&self.raft, replica)
    }

    pub(super) fn change_membership(
        &self,
        change: Change,
    ) -> BoxFuture<'static, Result<(), ConsensusError>> {
        let group = self.group;
        let Ok(turn) = Arc::clone(&self.changing).try_lock_owned() else {
            return std::future::ready(Err(ConsensusError::ChangeUnderWay { group })).boxed();
        };
        let (raft, quiescence) = (self.raft.clone(), Arc::clone(&self.quiescence));
        // Spawned, so that the change completes even if the caller is cancelled.
        let task = self.runtime.spawn(async move {
            quiescence.wake(&raft).await;
            let changed = timeout(MEMBERSHIP_CHANGE_WAIT_MAX, run(group, &raft, change)).await;
            drop(turn);
            changed.unwrap_or_else(|_| {
                Err(ConsensusError::TimedOut {
                    group,
                    attempt: "a change of its membership".to_owned(),
                })
            })
        });
        async move {
            task.await.unwrap_or_else(|error| {
                let reason = error.to_string();
                Err(ConsensusError::Stopped { group, reason })
            })
        }
        .boxed()
    }

    pub(super) fn transfer_to(
        &self,
        to: ReplicaId,
    ) -> BoxFuture<'static, Result<(), ConsensusError>> {
        let (group, raft) = (self.group, self.raft.clone());
        let transferred_in = Arc::clone(&self.transferred_in);
        let quiescence = Arc::clone(&self.quiescence);
        let task = self
            .runtime
            .spawn(transfer(group, raft, quiescence, to, transferred_in));
        async move {
            task.await.unwrap_or_else(|error| {
                let reason = error.to_string();
                Err(ConsensusError::Stopped { group, reason })
            })
        }
        .boxed()
    }
}

async fn run(group: GroupId, raft: &RaftGroup, change: Change) -> Result<(), ConsensusError> {
    for _ in 0..STEPS_MAX {
        must_lead(group, raft)?;
        // Query the Raft core, because its metrics lag behind.
        let (now, newest) = raft
            .with_raft_state(|state| {
                let newest = Arc::clone(state.membership_state.effective());
                let committed = state.membership_state.committed().membership();
                (described(newest.membership(), committed), newest)
            })
            .await
            .map_err(|fatal| ConsensusError::Stopped {
                group,
                reason: fatal.to_string(),
            })?;
        let written = match &change {
            Change::AddLearner(replica) => {
                if now.voters.contains(replica) || now.learners.contains(replica) {
                    return Ok(());
                }
                raft.add_learner(replica.get(), (), false).await
            }
            Change::SetVoters(voters) => {
                if now.voters == *voters && !now.is_joint {
                    return Ok(());
                }
                let next = step_toward(voters, &newest)
                    .map_err(|reason| ConsensusError::ChangeRefused { group, reason })?;
                let unchanged = Precondition::LastMembershipLogId {
                    last_membership_log_id: *newest.log_id(),
                };
                raft.append_membership(next, EntryPayload::Blank, [unchanged])
                    .await
            }
            Change::RemoveLearner(replica) => {
                if now.voters.contains(replica) {
                    return Err(ConsensusError::ChangeRefused {
                        group,
                        reason: format!("replica {replica} is a voter; demote it first"),
                    });
                }
                if !now.learners.contains(replica) {
                    return Ok(());
                }
                let removed = BTreeSet::from([replica.get()]);
                raft.change_membership(ChangeMembers::RemoveNodes(removed), true)
                    .await
            }
        };
        outcome_of(group, written)?;
    }
    Err(ConsensusError::ChangeRefused {
        group,
        reason: "its membership is being changed concurrently; read it and try again".to_owned(),
    })
}

/// The next membership on the way to these voters. A demoted voter remains a learner.
///
/// Every change passes through joint consensus, which `Raft::change_membership` skips if it can.
/// Readmission and placement rely on the newest membership to list the old voters until the new
/// ones are committed.
fn step_toward(
    voters: &BTreeSet<ReplicaId>,
    from: &StoredMembership,
) -> Result<Membership, String> {
    let wanted: BTreeSet<u64> = voters.iter().map(|voter| voter.get()).collect();
    let sets = from.membership().get_joint_config();
    let old = sets.last().filter(|_| !sets.contains(&wanted));
    let sets = old.cloned().into_iter().chain([wanted]).collect();
    let replicas: BTreeSet<u64> = from.nodes().map(|(id, ())| *id).collect();
    Membership::new(sets, replicas).map_err(|error| error.to_string())
}

fn outcome_of(group: GroupId, written: WriteResult) -> Result<(), ConsensusError> {
    match written {
        Ok(_) => Ok(()),
        Err(RaftError::APIError(ClientWriteError::ForwardToLeader(forward))) => {
            Err(ConsensusError::NotLeader {
                group,
                leader: forward.leader_id.map(ReplicaId::new),
            })
        }
        Err(RaftError::APIError(ClientWriteError::ChangeMembershipError(
            ChangeMembershipError::InProgress(_) | ChangeMembershipError::UncommittedLeaderLog(_),
        ))) => Err(ConsensusError::ChangeUnderWay { group }),
        Err(RaftError::APIError(error)) => Err(ConsensusError::ChangeRefused {
            group,
            reason: error.to_string(),
        }),
        Err(RaftError::Fatal(fatal)) => Err(ConsensusError::Stopped {
            group,
            reason: fatal.to_string(),
        }),
    }
}

async fn transfer(
    group: GroupId,
    raft: RaftGroup,
    quiescence: Arc<Quiescence>,
    to: ReplicaId,
    transferred_in: Arc<AtomicU64>,
) -> Result<(), ConsensusError> {
    must_lead(group, &raft)?;
    if *raft.node_id() == to.get() {
        return Ok(());
    }
    let refused = |reason: String| Err(ConsensusError::ChangeRefused { group, reason });
    if !membership_of(&raft).voters.contains(&to) {
        return refused(format!("replica {to} is not a voter, so it cannot lead"));
    }
    // All replicas of a quiescent group are responding, but only to keepalives.
    let was_quiescent = quiescence.is_quiescent();
    quiescence.wake(&raft).await;
    await_first_response(&raft, to).await;
    // Proposals are rejected during a transfer, so the target must be responsive and nearly caught
    // up.
    if !was_quiescent && !was_heard_lately(&raft, to) {
        return refused(format!(
            "replica {to} has not answered for {HEARD_AGE_MAX:?}"
        ));
    }
    match lag_of(&raft, to) {
        Some(lag) if lag <= TRANSFER_LAG_MAX => {}
        Some(lag) => return refused(format!("replica {to} is {lag} entries behind")),
        None => return refused(format!("replica {to} has never responded")),
    }
    // Give up the lease first, because the target may be elected at once.
    let term = raft.server_metrics().borrow_watched().vote.leader_id.term;
    transferred_in.store(term, Ordering::Release);
    let triggered = raft.trigger().transfer_leader(to.get()).await;
    triggered.map_err(|fatal| ConsensusError::Stopped {
        group,
        reason: fatal.to_string(),
    })?;
    let wait = raft.wait(Some(TRANSFER_WAIT_MAX));
    let transferred = wait.metrics(
        |metrics| metrics.current_leader == Some(to.get()),
        "leadership transferred",
    );
    match transferred.await {
        Ok(_) => Ok(()),
        Err(_) => Err(ConsensusError::TimedOut {
            group,
            attempt: format!("transferring its leadership to replica {to}"),
        }),
    }
}

/// Waits for up to one election timeout. A new leader's metrics can lack a response that the replica
/// has already sent.
async fn await_first_response(raft: &RaftGroup, replica: ReplicaId) {
    let wait_max = Duration::from_millis(raft.config().election_timeout_min);
    let (wait, id) = (raft.wait(Some(wait_max)), replica.get());
    let responded = wait.metrics(
        |metrics| {
            let matched = metrics.replication.as_ref().and_then(|it| *it.get(&id)?);
            let heard = metrics.heartbeat.as_ref().and_then(|it| *it.get(&id)?);
            matched.is_some() && heard.is_some()
        },
        "the replica has responded",
    );
    drop(responded.await);
}

fn must_lead(group: GroupId, raft: &RaftGroup) -> Result<(), ConsensusError> {
    let metrics = raft.server_metrics();
    let metrics = metrics.borrow_watched();
    if metrics.state == ServerState::Leader {
        return Ok(());
    }
    Err(ConsensusError::NotLeader {
        group,
        leader: metrics.current_leader.map(ReplicaId::new),
    })
}

fn membership_of(raft: &RaftGroup) -> GroupMembership {
    let metrics = raft.server_metrics();
    let metrics = metrics.borrow_watched();
    let committed = metrics.committed_membership_config.membership();
    described(metrics.membership_config.membership(), committed)
}

fn described(newest: &Membership, committed: &Membership) -> GroupMembership {
    let sets = || {
        [newest, committed]
            .into_iter()
            .flat_map(Membership::get_joint_config)
    };
    let settled = newest
        .voter_ids()
        .filter(|voter| sets().all(|set| set.contains(voter)));
    GroupMembership {
        voters: newest.voter_ids().map(ReplicaId::new).collect(),
        settled_voters: settled.map(ReplicaId::new).collect(),
        learners: newest.non_write_voter_ids().map(ReplicaId::new).collect(),
        is_joint: newest.get_joint_config().len() > 1,
    }
}

/// Whether the replica has responded recently. In an idle group, even a dead replica has no lag.
fn was_heard_lately(raft: &RaftGroup, replica: ReplicaId) -> bool {
    let metrics = raft.metrics();
    let metrics = metrics.borrow_watched();
    let heard = metrics.heartbeat.as_ref();
    let heard = heard.and_then(|heard| heard.get(&replica.get()).copied().flatten());
    heard.is_some_and(|heard| heard.elapsed() < HEARD_AGE_MAX)
}

/// A replica's lag in entries. `None` if this replica is not the leader, or the other has not
/// responded yet.
fn lag_of(raft: &RaftGroup, replica: ReplicaId) -> Option<u64> {
    let metrics = raft.metrics();
    let metrics = metrics.borrow_watched();
    let last = metrics.last_log_index?;
    if *raft.node_id() == replica.get() {
        return Some(0);
    }
    let matched = metrics.replication.as_ref()?.get(&replica.get())?;
    let matched = matched.as_ref()?.index();
    Some(last.saturating_sub(matched))
}
