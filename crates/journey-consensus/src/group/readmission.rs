//! Readmits a restarted replica once it has all entries that it had acknowledged.
//!
//! A data directory can be rolled back, for example by a volume restore or a disk that loses synced
//! writes. The replica has then lost votes and entries that others rely on, and could help elect a
//! leader that also lacks them. Only its peers can detect this.
//!
//! ```text
//!   start ─► query peers for its last position ─┬─ nothing lost ─► admitted
//!                                               └─ entries lost ─► isolated
//!   isolated ─► a leader proves a quorum without it ─► non-voting ─► caught up ─► admitted
//! ```
//!
//! The proof needs a majority without this replica, which intersects every majority that included
//! it. It therefore knows every leader elected with a lost vote and every entry committed with a
//! lost acknowledgment. If there is only one other voter, that voter was part of every majority.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use journey_proto::internal as wire;
use openraft::LogIdOptionExt as _;
use openraft::async_runtime::watch::WatchReceiver as _;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout_at};
use wire::{peer_answer, peer_request, read_index_answer};

use super::Leadership;
use crate::adapter::RaftGroup;
use crate::holdings::Holding;
use crate::limits::{LEADER_WAIT_MAX, RECALL_PAUSE};
use crate::log_storage::GroupLog;
use crate::peers::{Lane, PeerFault, PeerRecollection, Peers, Recipient, recalled_of, vote_of};
use crate::raft_types::LeaderId;
use crate::{GroupId, ReplicaId};

/// A replica's level of participation in Raft.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Participation {
    /// Rejects appends and votes. Carries the reason if data was lost.
    None(Option<Arc<str>>),
    /// Follows this leader or a newer one, but does not vote.
    Follows(LeaderId, Arc<str>),
    Whole,
}

/// The gate for requests from peers.
#[derive(Debug)]
pub(super) struct Admission(watch::Sender<Participation>);

impl Admission {
    /// A replica with peers rejects appends and votes until [`Readmission::run`] admits it.
    pub(super) fn of(has_peers: bool) -> Self {
        Self(watch::Sender::new(if has_peers {
            Participation::None(None)
        } else {
            Participation::Whole
        }))
    }

    /// Describes the loss of acknowledged entries, if any.
    pub(super) fn lacks(&self) -> Option<Arc<str>> {
        match &*self.0.borrow() {
            Participation::None(reason) => reason.clone(),
            Participation::Follows(_, reason) => Some(Arc::clone(reason)),
            Participation::Whole => None,
        }
    }

    /// Checks that the replica may accept entries from that leader.
    pub(super) fn follows(&self, vote: Option<wire::Vote>) -> Result<(), String> {
        match &*self.0.borrow() {
            Participation::Whole => Ok(()),
            Participation::Follows(since, _) if vote_of(vote)?.leader_id >= *since => Ok(()),
            part @ (Participation::None(_) | Participation::Follows(..)) => Err(part.refusal()),
        }
    }

    /// Checks that the replica may vote and become leader.
    pub(super) fn votes(&self) -> Result<(), String> {
        match &*self.0.borrow() {
            Participation::Whole => Ok(()),
            part @ (Participation::None(_) | Participation::Follows(..)) => Err(part.refusal()),
        }
    }

    /// Whether the replica may start an election.
    pub(super) fn is_whole(&self) -> bool {
        *self.0.borrow() == Participation::Whole
    }

    /// Completes when the replica may start an election.
    pub(super) async fn until_whole(&self) {
        let mut participation = self.0.subscribe();
        let whole = participation.wait_for(|it| *it == Participation::Whole);
        drop(whole.await);
    }

    fn set(&self, part: Participation) {
        self.0.send_replace(part);
    }
}

impl Participation {
    fn refusal(&self) -> String {
        match self {
            Self::None(Some(reason)) | Self::Follows(_, reason) => reason.to_string(),
            Self::None(None) | Self::Whole => "it has just started".to_owned(),
        }
    }
}

/// The readmission of one replica to its group.
pub(super) struct Readmission {
    pub(super) group: GroupId,
    pub(super) own: ReplicaId,
    /// The peers according to the local log.
    pub(super) named: BTreeSet<ReplicaId>,
    pub(super) raft: RaftGroup,
    pub(super) log: Arc<GroupLog>,
    pub(super) held: Option<Holding>,
    pub(super) peers: Peers,
    pub(super) admission: Arc<Admission>,
    /// How long to retry unresponsive peers.
    pub(super) ask_max: Duration,
}

impl Readmission {
    /// Returns when the replica is fully admitted or has stopped.
    pub(super) async fn run(self, mut leadership: watch::Receiver<Leadership>) {
        let stopped = async {
            drop(leadership.wait_for(|now| now.stopped.is_some()).await);
        };
        tokio::select! {
            biased;
            () = stopped => return,
            () = self.come_back() => {}
        }
        self.admission.set(Participation::Whole);
    }

    async fn come_back(&self) {
        let known = self.recall_all().await;
        let known = known.into_iter().filter_map(|recalled| recalled.held);
        let most = known.max().filter(|most| self.held < Some(*most));
        let marked = self.log.recovered_lacking();
        let Some(last) = most.map(|most| most.last).or(marked.map(Some)) else {
            return;
        };
        let through = last.index().unwrap_or(0);
        let reason: Arc<str> = Arc::from(format!(
            "its log is an older copy: it had acknowledged entry {through} and ends at {}; it does not vote until it has caught up",
            self.log.last().index().unwrap_or(0)
        ));
        let described = self.group.described();
        tracing::warn!(group = %described, replica = %self.own, %reason, "replica restarted without entries that it had acknowledged");
        self.admission
            .set(Participation::None(Some(Arc::clone(&reason))));
        // Persist the loss: the peers that reported it may be down after the next restart.
        self.mark(last.or(self.log.last())).await;
        if let Some((since, index)) = self.find_leader().await {
            self.admission.set(Participation::Follows(since, reason));
            self.applied(since, index).await;
        }
        self.mark(None).await;
        tracing::info!(group = %described, replica = %self.own, "replica recovered all entries that it had acknowledged");
    }

    /// The other replicas, as far as the log and the node's directory know them.
    fn others(&self) -> BTreeSet<ReplicaId> {
        let known = self.peers.replicas_of(self.group).into_iter();
        let all = known.chain(self.named.iter().copied());
        all.filter(|replica| *replica != self.own).collect()
    }

    async fn mark(&self, through: Option<crate::raft_types::LogId>) {
        if let Err(error) = self.log.mark_lacking(through).await {
            // The log has failed: the group stops, and reports the cause.
            tracing::debug!(%error, "failed to record the entries that the replica is missing");
            std::future::pending().await
        }
    }

    /// Queries each peer until it responds or the deadline passes.
    async fn recall_all(&self) -> Vec<PeerRecollection> {
        let deadline = Instant::now() + self.ask_max;
        let others = self.others();
        let asked = others.iter().map(|other| async move {
            let asked = async {
                loop {
                    match self.recall(*other).await {
                        Ok(recalled) => return Some(recalled),
                        // The peer is reachable but has no record.
                        Err(PeerFault::Refused(_)) => return None,
                        Err(PeerFault::NotSent(_) | PeerFault::Unanswered(_)) => {
                            sleep(RECALL_PAUSE).await;
                        }
                    }
                }
            };
            timeout_at(deadline, asked).await.ok().flatten()
        });
        join_all(asked).await.into_iter().flatten().collect()
    }

    async fn recall(&self, other: ReplicaId) -> Result<PeerRecollection, PeerFault> {
        let replica = self.own.get();
        let body = peer_request::Body::Recall(wire::Recall { replica });
        let to = Recipient::new(self.group, other);
        let answer = self
            .peers
            .ask(to, Lane::Control, body, self.ask_max)
            .await?;
        recalled_of(answer).map_err(PeerFault::Refused)
    }

    /// Waits for a leader that has a majority without this replica, and returns it with its commit
    /// index. Returns `None` if the only other voter responds, because that voter has all entries.
    async fn find_leader(&self) -> Option<(LeaderId, u64)> {
        loop {
            let mut others = self.others();
            let known = self.recall_all().await;
            let newest = known.into_iter().max_by_key(|recalled| recalled.vote);
            if let Some(newest) = newest {
                let voters = newest.voters.into_iter().filter(|voter| *voter != self.own);
                let voters: BTreeSet<ReplicaId> = voters.collect();
                if voters.len() == 1 {
                    return None;
                }
                others.extend(voters);
            }
            for other in others {
                if let Some(index) = self.read_index(other).await
                    && let Ok(recalled) = self.recall(other).await
                {
                    return Some((recalled.vote, index));
                }
            }
            sleep(RECALL_PAUSE).await;
        }
    }

    async fn read_index(&self, other: ReplicaId) -> Option<u64> {
        let body = peer_request::Body::ReadIndex(wire::ReadIndex {});
        let to = Recipient::new(self.group, other);
        let asked = self.peers.ask(to, Lane::Control, body, LEADER_WAIT_MAX);
        match asked.await {
            Ok(peer_answer::Body::ReadIndex(answer)) => match answer.outcome {
                Some(read_index_answer::Outcome::Index(index)) => Some(index),
                Some(read_index_answer::Outcome::Refused(_)) | None => None,
            },
            Ok(_) | Err(_) => None,
        }
    }

    /// Returns when this replica follows that leader or a newer one, and has applied its log up to
    /// there.
    async fn applied(&self, since: LeaderId, index: u64) {
        let mut metrics = self.raft.metrics();
        loop {
            {
                let now = metrics.borrow_and_update();
                if now.vote.leader_id >= since && now.last_applied.index() >= Some(index) {
                    return;
                }
            }
            if metrics.changed().await.is_err() {
                std::future::pending().await
            }
        }
    }
}

#[cfg(test)]
mod tests;
