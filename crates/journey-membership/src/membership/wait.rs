//! Reports why startup is waiting, in the health status and periodically in the log.

use std::time::{Duration, Instant};

use journey_node::clock::monotonic_now;

use crate::local_member::LocalMember;

/// Interval between log messages during a wait.
const TELL_INTERVAL: Duration = Duration::from_secs(15);

/// Tracks when the wait was last logged.
#[derive(Debug, Default)]
pub(super) struct Wait {
    told: Option<Instant>,
}

impl Wait {
    pub(super) fn goes_on(&mut self, local_member: &LocalMember, reason: String) {
        let now = monotonic_now();
        if self.told.is_none_or(|told| now - told > TELL_INTERVAL) {
            self.told = Some(now);
            tracing::info!(reason, "startup is waiting");
        }
        local_member.health.awaits(reason);
    }
}
