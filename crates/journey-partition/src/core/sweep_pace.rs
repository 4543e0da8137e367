//! Throttles a sweep while events arrive. All partitions of a node sweep at the same time, so
//! without pauses an event would wait behind a page of each.
//!
//! A page lasts from its first visit until its turns are applied. A pause proportional to that time
//! limits how many partitions sweep concurrently, on any machine.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use journey_types::{Channel, Timestamp, WorkspaceId};
use parking_lot::Mutex;

use crate::core::limits::{
    CUSTOMERS_SWEPT_AT_ONCE, PARTITIONS_SWEEPING_AT_ONCE, SWEEP_REST_MAX, SWEEP_WAITS_FOR_WORKERS,
    SWEEP_YIELDS_FOR,
};

/// The load of a node. Its partitions share the CPU, so traffic on one of them throttles the sweeps
/// of all. Clones share the state.
#[derive(Debug, Clone, Default)]
pub struct NodeTraffic {
    /// When the node last received an event or a transactional message.
    last_at: Arc<Mutex<Option<Instant>>>,
    /// The number of replicas on the node, or 0 if it is unknown.
    n_replicas: Arc<AtomicU32>,
    /// When each channel of each workspace last sent a message.
    sent_at: Arc<Mutex<BTreeMap<(WorkspaceId, Channel), Timestamp>>>,
}

impl NodeTraffic {
    /// Sets the number of replicas on the node.
    pub fn set_n_replicas(&self, n_replicas: u32) {
        self.n_replicas.store(n_replicas, Ordering::Relaxed);
    }

    /// How many of the cluster's `n_partitions` share this node.
    pub(crate) fn n_local(&self, n_partitions: u32) -> u32 {
        match self.n_replicas.load(Ordering::Relaxed) {
            0 => n_partitions,
            n_replicas => n_replicas.min(n_partitions),
        }
    }

    pub(crate) fn record(&self, now: Instant) {
        *self.last_at.lock() = Some(now);
    }

    pub(crate) fn note_sent(&self, workspace: &WorkspaceId, channel: &Channel, at: Timestamp) {
        (self.sent_at.lock()).insert((workspace.clone(), channel.clone()), at);
    }

    pub(crate) fn sent_at(&self, workspace: &WorkspaceId, channel: &Channel) -> Option<Timestamp> {
        self.sent_at
            .lock()
            .get(&(workspace.clone(), channel.clone()))
            .copied()
    }

    fn is_recent(&self, now: Instant) -> bool {
        self.last_at
            .lock()
            .is_some_and(|at| now < at + SWEEP_YIELDS_FOR)
    }
}

/// The throttle of one pass.
#[derive(Debug, Default)]
pub(crate) struct SweepPace {
    /// Whether unwritten changes nearly fill the memory. Events would then wait for the disk.
    pub(crate) is_ahead_of_disk: bool,
    page: Page,
    /// The end of a pause that applies with or without traffic.
    paused_until: Option<Instant>,
    /// The fewest customers with offers during this pass. They are no backlog of its own.
    n_offering_min: Option<usize>,
    wait: Option<Wait>,
    /// The waits that have timed out since the workers last caught up.
    n_timeouts: u32,
    /// The pages that begin without a wait, after a timeout.
    n_pages_ahead: u32,
}

/// A wait for the workers. It is renewed when they have taken a page of the backlog.
#[derive(Debug, Clone, Copy)]
struct Wait {
    until: Instant,
    n_backlog: usize,
}

#[derive(Debug, Default, Clone, Copy)]
enum Page {
    #[default]
    Due,
    BegunAt(Instant),
    RestsUntil(Instant),
}

impl SweepPace {
    /// Whether the next page begins now, given whether the turns of the last one are applied.
    pub(crate) fn begins_page(
        &mut self,
        now: Instant,
        traffic: &NodeTraffic,
        is_applied: bool,
        n_partitions: u32,
    ) -> bool {
        if self.paused_until.is_some_and(|until| until > now) {
            return false;
        }
        if !traffic.is_recent(now) {
            self.page = Page::Due;
            return true;
        }
        if let Page::BegunAt(begun) = self.page {
            if !is_applied {
                return false;
            }
            let n_local = traffic.n_local(n_partitions);
            let n_resting = n_local.saturating_sub(PARTITIONS_SWEEPING_AT_ONCE);
            let rest = (now - begun) * n_resting / PARTITIONS_SWEEPING_AT_ONCE;
            let rest = if std::mem::take(&mut self.is_ahead_of_disk) {
                SWEEP_REST_MAX
            } else {
                rest
            };
            self.page = Page::RestsUntil(now + rest.min(SWEEP_REST_MAX));
        }
        let begins = self.rest_left(now).is_none();
        if begins {
            self.page = Page::BegunAt(now);
        }
        begins
    }

    /// Whether the next page waits until workers have taken the messages of the previous ones. The
    /// recipients then stay in memory from their entry until their dispatch, and only for that long.
    /// Each timeout doubles the pages until the next wait, so the pass runs ahead of slow workers,
    /// and returns to workers that were only interrupted.
    pub(crate) fn waits_for_workers(&mut self, now: Instant, n_offering: usize) -> bool {
        let n_before = n_offering.min(self.n_offering_min.unwrap_or(usize::MAX));
        self.n_offering_min = Some(n_before);
        let n_backlog = n_offering - n_before;
        let wait = self.wait.take();
        if n_backlog < CUSTOMERS_SWEPT_AT_ONCE {
            (self.n_timeouts, self.n_pages_ahead) = (0, 0);
            return false;
        }
        if self.n_pages_ahead > 0 {
            return false;
        }
        let wait = wait.filter(|it| it.n_backlog < n_backlog + CUSTOMERS_SWEPT_AT_ONCE);
        let until = now + SWEEP_WAITS_FOR_WORKERS;
        let wait = wait.unwrap_or(Wait { until, n_backlog });
        if now >= wait.until {
            self.n_pages_ahead = 2_u32.saturating_pow(self.n_timeouts);
            self.n_timeouts += 1;
            return false;
        }
        // The wait replaces the pause after the page.
        (self.wait, self.page) = (Some(wait), Page::Due);
        true
    }

    /// Delays the next page.
    pub(crate) const fn pause_until(&mut self, until: Instant) {
        self.paused_until = Some(until);
    }

    /// Records that a page was read.
    pub(crate) const fn count_page(&mut self) {
        self.n_pages_ahead = self.n_pages_ahead.saturating_sub(1);
    }

    /// The longest remaining wait for the workers.
    pub(crate) fn wait_left(&self, now: Instant) -> Option<Duration> {
        self.wait
            .filter(|it| it.until > now)
            .map(|it| it.until - now)
    }

    /// The remaining time of the current pause.
    pub(crate) fn rest_left(&self, now: Instant) -> Option<Duration> {
        let rests_until = match self.page {
            Page::RestsUntil(until) => Some(until),
            Page::Due | Page::BegunAt(_) => None,
        };
        let until = rests_until.max(self.paused_until)?;
        (until > now).then(|| until - now)
    }
}

#[cfg(test)]
mod tests;
