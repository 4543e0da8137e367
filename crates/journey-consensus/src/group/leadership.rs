//! Publishes openraft's view of the leadership as a plain value, until the replica stops.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::{Instant as _, ServerState};
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::Instant;

use super::Leadership;
use super::quiescence::Quiescence;
use crate::ReplicaId;
use crate::adapter::RaftGroup;

/// Minimum interval between checks for contact with the leader or a quorum.
const LOOK_PAUSE: Duration = Duration::from_millis(20);

/// The value before openraft's first report.
pub(super) fn unknown() -> Leadership {
    Leadership {
        is_leader: false,
        term: 0,
        leader: None,
        stopped: None,
    }
}

/// Runs until the replica stops or the log fails; the last published value carries the reason.
///
/// In openraft, a leader keeps its role without a quorum, and a follower keeps reporting a silent
/// leader. This task reports no leader in both cases after the contact timeout, because another may
/// have been elected. Callers that wait for the old leader then fail immediately.
pub(super) async fn follow(
    raft: RaftGroup,
    leader_contact: Arc<LeaderContact>,
    quiescence: Arc<Quiescence>,
    mut log_failure: watch::Receiver<Option<Arc<str>>>,
    leadership: watch::Sender<Leadership>,
) {
    let mut server = raft.server_metrics();
    let mut all = raft.metrics();
    // A new leader rejects proposals until a quorum has acknowledged it, so do not report it
    // earlier.
    let mut heard_in_term = None;
    loop {
        let (now, watching) = {
            let metrics = server.borrow_and_update();
            let leads = metrics.state == ServerState::Leader;
            let term = metrics.vote.leader_id.term;
            let voters = metrics.membership_config.membership().voter_ids();
            let is_alone = voters.eq([metrics.id]);
            let acked = all.borrow_and_update().last_quorum_acked;
            if leads && (is_alone || acked.is_some()) {
                heard_in_term = Some(term);
            }
            let has_heard = heard_in_term == Some(term);
            let watching = if is_alone {
                LeadershipCheck::Nothing
            } else if leads && !has_heard {
                LeadershipCheck::ForQuorum
            } else if leads {
                let lasts = acked.map_or(Duration::MAX, |acked| acked.elapsed());
                leader_contact
                    .left(lasts.min(quiescence.since_confirmed()))
                    .map_or(LeadershipCheck::ForQuorum, LeadershipCheck::Until)
            } else {
                leader_contact
                    .left(leader_contact.lasts())
                    .map_or(LeadershipCheck::ForWord, LeadershipCheck::Until)
            };
            let is_silent = match watching {
                LeadershipCheck::ForQuorum => has_heard,
                LeadershipCheck::ForWord => true,
                LeadershipCheck::Nothing | LeadershipCheck::Until(_) => false,
            };
            let leader = metrics.current_leader.filter(|_| !is_silent);
            let now = Leadership {
                is_leader: leads && has_heard && !is_silent,
                term,
                leader: leader.map(ReplicaId::new),
                stopped: None,
            };
            (now, watching)
        };
        tell(&leadership, now);
        // Failure first: a group on a failed log must not be reported as leading.
        let stopped = tokio::select! {
            biased;
            reason = failed(&mut log_failure) => Some(reason),
            Ok(()) = all.changed(), if watching == LeadershipCheck::ForQuorum => None,
            () = look_due(watching) => None,
            changed = server.changed() => changed.is_err().then(|| {
                let running = all.borrow_watched().running_state.clone();
                Arc::from(running.map_or_else(|fatal| fatal.to_string(), |()| "it was shut down".to_owned()))
            }),
        };
        if let Some(reason) = stopped {
            tell(&leadership, stop_with(&leadership, reason));
            // Stop even a group that had no part in the failed write, or it would appear healthy.
            if raft.shutdown().await.is_err() {
                tracing::warn!("group task panicked");
            }
            return;
        }
    }
}

/// The event to wait for, in addition to a change of the server state.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum LeadershipCheck {
    Nothing,
    /// A leader without a recent quorum acknowledgment in its term waits for one.
    ForQuorum,
    /// A follower whose leader has timed out waits for a message.
    ForWord,
    /// The last contact is recent. Check again after this delay.
    Until(Duration),
}

/// Completes when the next contact check is due.
async fn look_due(watching: LeadershipCheck) {
    match watching {
        LeadershipCheck::Until(left) => tokio::time::sleep(left.max(LOOK_PAUSE)).await,
        LeadershipCheck::ForWord => tokio::time::sleep(LOOK_PAUSE).await,
        LeadershipCheck::Nothing | LeadershipCheck::ForQuorum => std::future::pending().await,
    }
}

/// The time of the last message from a leader, and the contact timeout.
#[derive(Debug)]
pub(super) struct LeaderContact {
    longest: Duration,
    begun: Instant,
    /// Milliseconds from `begun` to the last message.
    heard_ms: AtomicU64,
    /// The same, but only of the leader that this replica follows.
    followed_ms: AtomicU64,
    /// When this replica last confirmed a keepalive.
    keepalive_at: Mutex<Option<Instant>>,
}

impl LeaderContact {
    pub(super) fn at_most(longest: Duration) -> Self {
        Self {
            longest,
            begun: Instant::now(),
            heard_ms: AtomicU64::new(0),
            followed_ms: AtomicU64::new(0),
            keepalive_at: Mutex::default(),
        }
    }

    /// Records a message from a leader. A message from a deposed leader must not delay an election.
    pub(super) fn record(&self, is_followed: bool) {
        let now_ms = self.begun.elapsed().as_millis();
        let now_ms = u64::try_from(now_ms).unwrap_or(u64::MAX);
        self.heard_ms.store(now_ms, Ordering::Relaxed);
        if is_followed {
            self.followed_ms.store(now_ms, Ordering::Relaxed);
        }
    }

    /// The time since the last message from the leader that this replica follows.
    pub(super) fn since_followed(&self) -> Duration {
        let followed = Duration::from_millis(self.followed_ms.load(Ordering::Relaxed));
        self.begun.elapsed().saturating_sub(followed)
    }

    /// Records a keepalive from the leader that this replica follows.
    pub(super) fn record_keepalive(&self) {
        self.record(true);
        *self.keepalive_at.lock() = Some(Instant::now());
    }

    pub(super) fn since_keepalive(&self) -> Duration {
        (self.keepalive_at.lock()).map_or(Duration::MAX, |at| at.elapsed())
    }

    fn lasts(&self) -> Duration {
        let heard = Duration::from_millis(self.heard_ms.load(Ordering::Relaxed));
        self.begun.elapsed().saturating_sub(heard)
    }

    /// The time left until the contact timeout, or `None` if it has expired.
    fn left(&self, lasts: Duration) -> Option<Duration> {
        self.longest
            .checked_sub(lasts)
            .filter(|left| !left.is_zero())
    }
}

fn stop_with(leadership: &watch::Sender<Leadership>, reason: Arc<str>) -> Leadership {
    tracing::info!(%reason, "group stopped");
    let term = leadership.borrow().term;
    Leadership {
        term,
        stopped: Some(reason),
        ..unknown()
    }
}

fn tell(leadership: &watch::Sender<Leadership>, now: Leadership) {
    leadership.send_if_modified(|current| {
        let is_new = *current != now;
        *current = now;
        is_new
    });
}

async fn failed(log_failure: &mut watch::Receiver<Option<Arc<str>>>) -> Arc<str> {
    match log_failure.wait_for(Option::is_some).await {
        Ok(failure) => failure.clone().map_or_else(
            || Arc::from("the log failed"),
            |reason| Arc::from(format!("the log failed: {reason}")),
        ),
        Err(_) => Arc::from("the log was closed"),
    }
}
