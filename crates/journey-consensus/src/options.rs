//! Timings and threads of consensus, checked as a whole before anything starts.

use std::time::Duration;

use crate::ConsensusError;
use crate::limits::{SILENCE_ELECTIONS, SILENCE_MIN};

/// How consensus runs on this node.
#[derive(Debug, Clone)]
pub struct ConsensusOptions {
    /// The heartbeat interval, 5 ms to 10 s. Start with 50 ms, or 100 ms on slow disks.
    pub heartbeat: Duration,
    /// Minimum election timeout; at least three heartbeats (200 ms; slow disks 400 ms).
    pub election_min: Duration,
    /// Maximum election timeout, above `election_min` (400 ms; slow disks 800 ms).
    pub election_max: Duration,
    /// Threads of consensus' own runtime, 1 to 64; 2 serve 16 groups.
    pub worker_threads: usize,
}

impl ConsensusOptions {
    /// Checks ranges and the inequalities between the timings.
    ///
    /// # Errors
    /// [`ConsensusError::Options`] with every problem, not only the first.
    pub fn validate(&self) -> Result<(), ConsensusError> {
        let mut problems = Vec::new();
        let mut require = |holds: bool, problem: String| {
            if !holds {
                problems.push(problem);
            }
        };
        require(
            (Duration::from_millis(5)..=Duration::from_secs(10)).contains(&self.heartbeat),
            format!("heartbeat is {:?}, it must be 5 ms to 10 s", self.heartbeat),
        );
        require(
            self.election_min >= self.heartbeat.saturating_mul(3),
            format!(
                "election_min is {:?}, it must be at least three heartbeats ({:?}), or one late \
                 heartbeat triggers an election",
                self.election_min,
                self.heartbeat.saturating_mul(3)
            ),
        );
        require(
            self.election_max > self.election_min,
            format!(
                "election_max is {:?}, it must be above election_min ({:?}), or replicas start \
                 elections at the same time",
                self.election_max, self.election_min
            ),
        );
        require(
            self.election_max <= Duration::from_secs(60),
            format!(
                "election_max is {:?}, it must be at most 60 s",
                self.election_max
            ),
        );
        require(
            (1..=64).contains(&self.worker_threads),
            format!(
                "worker_threads is {}, it must be 1 to 64",
                self.worker_threads
            ),
        );
        if problems.is_empty() {
            Ok(())
        } else {
            Err(ConsensusError::Options { problems })
        }
    }

    /// openraft's configuration; timings are whole milliseconds inside the ranges checked before.
    pub(crate) fn raft_config(&self) -> openraft::Config {
        openraft::Config {
            cluster_name: "journeyd".to_owned(),
            // `group/heartbeats.rs` sends the heartbeats, at the same instants in all groups.
            enable_heartbeat: false,
            heartbeat_interval: millis(self.heartbeat),
            // `group/timers.rs` enables elections while one may be due.
            enable_elect: false,
            election_timeout_min: millis(self.election_min),
            election_timeout_max: millis(self.election_max),
            install_snapshot_timeout: 60_000,
            // Snapshots are taken when the log has grown by bytes, never by count.
            snapshot_policy: openraft::SnapshotPolicy::Never,
            // Disables openraft's purging. This crate purges by size, and keeps the entries that a
            // snapshot transfer needs.
            max_in_snapshot_log_to_keep: u64::MAX,
            api_channel_size: Some(crate::limits::RAFT_REQUESTS_MAX),
            log_stage_capacity: Some(crate::limits::RAFT_LOG_STAGE_SAMPLES_MAX),
            // An acknowledged append counts as a heartbeat.
            heartbeat_min_interval: Some(millis(self.heartbeat)),
            // Pre-vote keeps a returning replica that cannot win from disrupting the leader.
            enable_pre_vote: Some(true),
            // A replica that has lost entries may catch up again, and does not vote until then.
            allow_log_reversion: Some(true),
            // `group/heartbeats.rs` mutes a leader that reaches no quorum.
            quorum_loss_probe_interval: None,
            // A restarted leader must not campaign before it is readmitted.
            enable_leader_restore: Some(false),
            ..openraft::Config::default()
        }
    }
}

/// The time without a quorum or a leader after which a replica reports no leader.
pub(crate) fn silence_max(election_max: Duration) -> Duration {
    (election_max * SILENCE_ELECTIONS).max(SILENCE_MIN)
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests;
