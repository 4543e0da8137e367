//! A wait of a start, told to whoever asks for this node's health, and now and then in the log.

use std::time::{Duration, Instant};

use journey_node::clock::monotonic_now;

use crate::local_member::LocalMember;

/// How often the log says that a wait goes on.
const TELL_INTERVAL: Duration = Duration::from_secs(15);

/// Since when it was told.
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
