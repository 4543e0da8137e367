//! Runs a replica's Raft timers only while they can have an effect.
//!
//! openraft ticks five times per heartbeat interval in every group, only to check the election
//! timeout. A leader needs no ticks, and a follower needs them only after its leader has fallen
//! silent. A group with one replica needs no heartbeats either, so it causes no wake-ups.

use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver as _;
use tokio::time::{Instant, sleep};

use super::leadership::LeaderContact;
use crate::adapter::RaftGroup;

/// The timer that a replica needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Timer {
    /// It leads a group without other replicas.
    None,
    /// It leads other replicas.
    Heartbeat,
    /// It follows a leader, and no election can be due for this long.
    Following(Duration),
    /// An election may be due at any tick.
    Election,
}

/// Runs until the replica stops. Heartbeats are sent at multiples of their interval after `origin`.
/// All groups of a node share the origin, so that their heartbeats to a peer go in one message.
pub(super) async fn run(raft: RaftGroup, contact: Arc<LeaderContact>, origin: Instant) {
    let heartbeat = Duration::from_millis(raft.config().heartbeat_interval);
    let election_min = Duration::from_millis(raft.config().election_timeout_min);
    let mut server = raft.server_metrics();
    loop {
        let timer = {
            let metrics = server.borrow_and_update();
            let has_peers = metrics.membership_config.membership().nodes().count() > 1;
            let has_leader = metrics.current_leader.is_some_and(|id| id != metrics.id);
            let left = election_min.saturating_sub(contact.since_followed());
            match metrics.state {
                ServerState::Leader if has_peers => Timer::Heartbeat,
                ServerState::Leader => Timer::None,
                ServerState::Follower | ServerState::Learner
                    if has_peers && has_leader && !left.is_zero() =>
                {
                    Timer::Following(left)
                }
                ServerState::Follower
                | ServerState::Learner
                | ServerState::Candidate
                | ServerState::Shutdown => Timer::Election,
            }
        };
        raft.runtime_config().tick(timer == Timer::Election);
        let due = async {
            match timer {
                Timer::None => pending().await,
                Timer::Heartbeat => sleep(until_next(origin.elapsed(), heartbeat)).await,
                Timer::Following(left) => sleep(left).await,
                // The same leader may resume, which changes no server metric.
                Timer::Election => sleep(election_min).await,
            }
        };
        let is_running = tokio::select! {
            biased;
            changed = server.changed() => changed.is_ok(),
            () = due => timer != Timer::Heartbeat || raft.trigger().heartbeat().await.is_ok(),
        };
        if !is_running {
            return;
        }
    }
}

/// The time from `elapsed` to the next multiple of `interval`.
fn until_next(elapsed: Duration, interval: Duration) -> Duration {
    let past_ns = elapsed.as_nanos() % interval.as_nanos();
    interval.saturating_sub(Duration::from_nanos(u64::try_from(past_ns).unwrap_or(0)))
}
