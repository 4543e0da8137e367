//! Holds writes back while the leader of an idle group has no lease.
//!
//! A quiescent leader sends keepalives instead of heartbeats (see [`super::heartbeats`]). They do not
//! renew its lease, and openraft rejects writes without one. A write therefore wakes the leader, and
//! waits for one round of heartbeats.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::{Notify, oneshot};
use tokio::time::Instant;

use crate::adapter::RaftGroup;

type Write = Box<dyn FnOnce(&RaftGroup) + Send>;

/// The state that a leader's heartbeat task shares with its callers.
#[derive(Default)]
pub(super) struct Quiescence {
    state: Mutex<State>,
    wanted: Notify,
}

#[derive(Default)]
struct State {
    is_quiescent: bool,
    /// Whether a write has arrived since the heartbeat task last checked.
    was_used: bool,
    /// The writes that wait, in order. The limit of proposals in flight bounds them.
    waiting: Vec<Write>,
    /// When the last keepalive that all replicas confirmed was sent.
    confirmed_at: Option<Instant>,
    is_muted: bool,
}

impl Quiescence {
    /// Runs a write now, or after a quiescent leader has woken up. Writes keep their order.
    pub(super) fn when_awake(
        &self,
        raft: &RaftGroup,
        write: impl FnOnce(&RaftGroup) + Send + 'static,
    ) {
        let mut state = self.state.lock();
        state.was_used = true;
        if state.is_quiescent {
            state.waiting.push(Box::new(write));
            self.wanted.notify_one();
        } else {
            drop(state);
            write(raft);
        }
    }

    /// Waits until the replica is not quiescent.
    pub(super) async fn wake(&self, raft: &RaftGroup) {
        let (awake, ended) = oneshot::channel::<()>();
        self.when_awake(raft, move |_| drop(awake));
        drop(ended.await);
    }

    /// Returns whether a write has arrived since the last call.
    pub(super) fn take_use(&self) -> bool {
        std::mem::take(&mut self.state.lock().was_used)
    }

    /// Starts to hold writes back. Returns `false` if one has arrived since [`Self::take_use`].
    pub(super) fn begin(&self) -> bool {
        let mut state = self.state.lock();
        (state.is_quiescent, state.is_muted) = (!state.was_used, false);
        state.is_quiescent
    }

    /// Completes when a write waits.
    pub(super) async fn wanted(&self) {
        while self.state.lock().waiting.is_empty() {
            self.wanted.notified().await;
        }
    }

    /// Runs the writes that wait, and lets later ones pass.
    pub(super) fn end(&self, raft: &RaftGroup) {
        loop {
            let mut state = self.state.lock();
            let waiting = std::mem::take(&mut state.waiting);
            if waiting.is_empty() {
                state.is_quiescent = false;
                return;
            }
            // A failed write calls back its proposer, which may propose again.
            drop(state);
            waiting.into_iter().for_each(|write| write(raft));
        }
    }

    pub(super) fn is_quiescent(&self) -> bool {
        self.state.lock().is_quiescent
    }

    pub(super) fn confirm(&self, sent_at: Instant) {
        self.state.lock().confirmed_at = Some(sent_at);
    }

    /// The age of the last keepalive that all replicas confirmed.
    pub(super) fn since_confirmed(&self) -> Duration {
        let confirmed_at = self.state.lock().confirmed_at;
        confirmed_at.map_or(Duration::MAX, |at| at.elapsed())
    }

    pub(super) fn set_muted(&self, is_muted: bool) {
        self.state.lock().is_muted = is_muted;
    }

    /// Whether the leader has lost its quorum, and must not delay an election with heartbeats.
    pub(super) fn is_muted(&self) -> bool {
        self.state.lock().is_muted
    }
}
