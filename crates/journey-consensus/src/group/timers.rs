//! Runs a replica's Raft timers only while they can have an effect.
//!
//! openraft does not see keepalives, so it would start an election in every quiescent group.
//! Elections are therefore enabled only on a readmitted replica that leads or whose leader has
//! fallen silent. A group with one replica needs no heartbeats, so it causes no wake-ups.

use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver as _;
use tokio::time::sleep;

use super::heartbeats::Heartbeats;
use super::leadership::LeaderContact;
use super::readmission::Admission;
use crate::limits::{ELECTION_GRACE, KEEPALIVE_ELECTIONS};

/// The followers of quiescent groups start elections at this many different times, so that a node's
/// failure does not start all of them at once.
const ELECTION_STEPS: u32 = 4;

/// The timer that a replica needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Timer {
    /// It leads a group without other replicas.
    None,
    /// It leads other replicas.
    Heartbeat,
    /// It follows a leader, and no election can be due for this long.
    Following(Duration),
    /// An election may be due, and openraft decides when.
    Election,
}

/// Runs until the replica stops.
pub(super) async fn run(
    heartbeats: Heartbeats,
    contact: Arc<LeaderContact>,
    admission: Arc<Admission>,
) {
    let raft = &heartbeats.raft;
    let election_max = Duration::from_millis(raft.config().election_timeout_max);
    let election_min = Duration::from_millis(raft.config().election_timeout_min);
    // openraft's own random timeout has long expired in a quiescent group.
    let replica = u32::try_from(*raft.node_id()).unwrap_or(0);
    let step = heartbeats.group.get().wrapping_add(replica) % ELECTION_STEPS;
    let delay = election_max.saturating_sub(election_min) / 2 * step / ELECTION_STEPS;
    let keepalive_timeout = election_max * KEEPALIVE_ELECTIONS + delay;
    let mut server = raft.server_metrics();
    let mut was_silent = false;
    loop {
        let timer = {
            let metrics = server.borrow_and_update();
            let has_peers = metrics.membership_config.membership().nodes().count() > 1;
            let has_leader = metrics.current_leader.is_some_and(|id| id != metrics.id);
            let left = election_min.saturating_sub(contact.since_followed());
            let mut left = left.max(keepalive_timeout.saturating_sub(contact.since_keepalive()));
            if !std::mem::replace(&mut was_silent, left.is_zero()) && left.is_zero() {
                left = ELECTION_GRACE;
            }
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
        // A leader starts an election only to end a leadership transfer that has failed.
        let may_elect = matches!(timer, Timer::Election | Timer::Heartbeat) && admission.is_whole();
        // Each call wakes the Raft core, and each append changes a follower's server metrics.
        if raft.runtime_config().is_elect_enabled() != may_elect {
            raft.runtime_config().elect(may_elect);
        }
        let due = async {
            match timer {
                Timer::None => pending().await,
                Timer::Heartbeat => heartbeats.run().await,
                Timer::Following(left) => sleep(left).await,
                // The same leader may resume its keepalives, which change no server metric.
                Timer::Election if may_elect => sleep(election_min).await,
                Timer::Election => admission.until_whole().await,
            }
        };
        let is_running = tokio::select! {
            biased;
            changed = server.changed() => changed.is_ok(),
            () = due => timer != Timer::Heartbeat,
        };
        heartbeats.end();
        if !is_running {
            return;
        }
    }
}
