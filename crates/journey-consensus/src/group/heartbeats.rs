//! Sends a leader's heartbeats, or the much cheaper keepalives while its group is idle.
//!
//! ```text
//!   heartbeats ── no write, all replicas up to date ──► keepalives
//!       ▲                                                   │
//!       └─── a write, or a replica does not confirm one ────┘
//! ```
//!
//! A keepalive only keeps a follower from starting an election. It never enters openraft and grants
//! no lease, so Raft's safety does not depend on it.

use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join_all;
use journey_proto::internal::{Keepalive, peer_request};
use openraft::Instant as _;
use openraft::async_runtime::watch::WatchReceiver as _;
use tokio::time::{Instant, sleep};

use super::quiescence::Quiescence;
use crate::adapter::RaftGroup;
use crate::limits::QUIESCENCE_ELECTIONS;
use crate::options::silence_max;
use crate::peers::{Lane, Peers, Recipient, vote_to_wire};
use crate::{GroupId, ReplicaId};

/// The heartbeats of one replica.
pub(super) struct Heartbeats {
    pub(super) group: GroupId,
    pub(super) raft: RaftGroup,
    pub(super) peers: Peers,
    pub(super) quiescence: Arc<Quiescence>,
    /// All groups of a node count their intervals from this instant, so that their heartbeats to a
    /// peer go in one message.
    pub(super) origin: Instant,
}

impl Heartbeats {
    /// Runs while the replica leads, and returns when it has stopped. The caller must call
    /// [`Self::end`] afterwards, also if it cancels this future.
    pub(super) async fn run(&self) {
        let (interval, _, election_max) = self.timings();
        let (mut awake_since, mut idle_since) = (Instant::now(), Instant::now());
        loop {
            self.next_multiple_of(interval).await;
            if self.quiescence.take_use() {
                idle_since = Instant::now();
            }
            if idle_since.elapsed() >= election_max * QUIESCENCE_ELECTIONS
                && let Some((keepalive, followers)) = self.settled()
                && self.quiescence.begin()
            {
                tokio::select! {
                    biased;
                    () = self.quiescence.wanted() => {}
                    () = self.keep_alive(keepalive, &followers) => {}
                }
                (awake_since, idle_since) = (Instant::now(), Instant::now());
                self.renew_lease().await;
                self.quiescence.end(&self.raft);
                continue;
            }
            let unanswered = self.since_quorum().min(awake_since.elapsed());
            let is_muted = is_muted(unanswered, interval, election_max);
            self.quiescence.set_muted(is_muted);
            if !is_muted && self.raft.trigger().heartbeat().await.is_err() {
                return;
            }
        }
    }

    /// Releases the writes that wait. Unless the replica still has its lease, openraft rejects them.
    pub(super) fn end(&self) {
        self.quiescence.set_muted(false);
        self.quiescence.end(&self.raft);
    }

    /// The keepalive and its recipients, if all replicas have all entries and have just responded.
    fn settled(&self) -> Option<(Keepalive, Vec<Recipient>)> {
        let (_, election_min, _) = self.timings();
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let applied = metrics.last_applied?;
        let membership = metrics.membership_config.membership();
        if metrics.last_log_index != Some(applied.index()) || membership.voter_ids().count() < 2 {
            return None;
        }
        let (matched, heard) = (metrics.replication.as_ref()?, metrics.heartbeat.as_ref()?);
        let mut followers = Vec::new();
        for (id, ()) in membership.nodes().filter(|(id, ())| **id != metrics.id) {
            if *matched.get(id)? != Some(applied) || (*heard.get(id)?)?.elapsed() >= election_min {
                return None;
            }
            followers.push(Recipient::new(self.group, ReplicaId::new(*id)));
        }
        let keepalive = Keepalive {
            vote: Some(vote_to_wire(&metrics.vote)),
            applied_index: applied.index(),
        };
        Some((keepalive, followers))
    }

    /// Returns when a follower has rejected a keepalive or has not confirmed it in time. The leader
    /// then resumes its heartbeats before that follower can start an election.
    async fn keep_alive(&self, keepalive: Keepalive, followers: &[Recipient]) {
        let (_, interval, _) = self.timings();
        let mut previous_at = Instant::now();
        loop {
            let sent_at = Instant::now();
            let body = || peer_request::Body::Keepalive(keepalive);
            let send = |to: &Recipient| self.peers.ask(*to, Lane::Control, body(), interval);
            if let Err(fault) = try_join_all(followers.iter().map(send)).await {
                tracing::trace!(group_id = %self.group, %fault, "keepalive not confirmed");
                return;
            }
            // After a stall, the replica may report no leader until a heartbeat is answered.
            if std::mem::replace(&mut previous_at, sent_at).elapsed() >= 2 * interval {
                return;
            }
            self.quiescence.confirm(sent_at);
            self.next_multiple_of(interval).await;
        }
    }

    /// Sends heartbeats until a quorum has responded, or for as long as a lease lasts.
    async fn renew_lease(&self) {
        let (interval, election_min, election_max) = self.timings();
        let deadline = Instant::now() + election_max;
        while Instant::now() < deadline && self.raft.trigger().heartbeat().await.is_ok() {
            let wait = self.raft.wait(Some(interval));
            let renewed = wait.metrics(
                |it| (it.last_quorum_acked).is_some_and(|at| at.elapsed() < election_min),
                "lease renewed",
            );
            if renewed.await.is_ok() {
                return;
            }
        }
    }

    /// The time since a quorum last responded. The only voter is its own quorum.
    fn since_quorum(&self) -> Duration {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let voters = metrics.membership_config.membership().voter_ids();
        if voters.eq([metrics.id]) {
            Duration::ZERO
        } else {
            (metrics.last_quorum_acked).map_or(Duration::MAX, |at| at.elapsed())
        }
    }

    /// The heartbeat interval, and the minimum and maximum election timeout.
    fn timings(&self) -> (Duration, Duration, Duration) {
        let config = self.raft.config();
        (
            Duration::from_millis(config.heartbeat_interval),
            Duration::from_millis(config.election_timeout_min),
            Duration::from_millis(config.election_timeout_max),
        )
    }

    async fn next_multiple_of(&self, interval: Duration) {
        let past_ns = self.origin.elapsed().as_nanos() % interval.as_nanos();
        let past = Duration::from_nanos(u64::try_from(past_ns).unwrap_or(0));
        sleep(interval.saturating_sub(past)).await;
    }
}

/// Whether a leader whose quorum has not responded for this long must send no heartbeat.
///
/// Its followers may still receive heartbeats, and would then never elect a leader that works. Once
/// it has stopped reporting itself as the leader, it therefore alternates between silence for a whole
/// election timeout and heartbeats. openraft's own rule starts when the lease ends, which forces an
/// election after a short stall and in every quiescent group.
fn is_muted(unanswered: Duration, interval: Duration, election_max: Duration) -> bool {
    let period = 2 * election_max + interval;
    let overdue = unanswered.checked_sub(silence_max(election_max));
    overdue.is_some_and(|time| (time.as_nanos() / period.as_nanos()).is_multiple_of(2))
}

#[cfg(test)]
mod tests;
