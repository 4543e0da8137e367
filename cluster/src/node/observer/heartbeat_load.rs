//! Warns when a node has more replicas than its cores can serve with heartbeats.
//!
//! Idle groups send none, so the overload shows only after a publish or a node failure.

use std::time::Duration;

/// Heartbeats per second that one core should serve: 256 replicas at the default interval. They
/// take about a third of the core while a node is down.
const HEARTBEATS_PER_CORE_MAX: usize = 5_120;

/// Compares a node's number of replicas with its capacity.
#[derive(Debug, Clone)]
pub(super) struct HeartbeatLoad {
    pub(super) n_replicas_max: usize,
    is_too_high: bool,
}

impl HeartbeatLoad {
    pub(super) fn new(interval: Duration, n_cores: usize) -> Self {
        let interval_ms = usize::try_from(interval.as_millis()).unwrap_or(usize::MAX);
        Self {
            n_replicas_max: interval_ms.saturating_mul(HEARTBEATS_PER_CORE_MAX * n_cores) / 1_000,
            is_too_high: false,
        }
    }

    /// Logs a warning each time the replicas begin to exceed the capacity.
    pub(super) fn check(&mut self, n_replicas: usize) {
        if self.begins_to_exceed(n_replicas) {
            tracing::warn!(
                n_replicas,
                n_replicas_max = self.n_replicas_max,
                "too many replicas for this node's cores: a publish or a node failure can leave \
                 partitions without a leader; add nodes, or raise `raft.heartbeat-interval` and \
                 both election timeouts"
            );
        }
    }

    const fn begins_to_exceed(&mut self, n_replicas: usize) -> bool {
        let was_too_high = self.is_too_high;
        self.is_too_high = n_replicas > self.n_replicas_max;
        self.is_too_high && !was_too_high
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_excess_is_reported_once() {
        let mut load = HeartbeatLoad::new(Duration::from_millis(50), 2);
        let reported = [512, 513, 1_024, 512, 513].map(|n| load.begins_to_exceed(n));
        assert_eq!(reported, [false, true, false, false, true]);
    }

    #[test]
    fn a_longer_interval_allows_more_replicas() {
        let exceeds = |ms| HeartbeatLoad::new(Duration::from_millis(ms), 1).begins_to_exceed(1_024);
        assert_eq!([199, 200].map(exceeds), [true, false]);
    }
}
