//! The customers of one partition that wait for the relay, in one queue for each lane.
//!
//! The queues exist only in memory, so a new leader, a full queue or a failed delivery can lose a
//! sender. Urgent messages are then resent by their timers within seconds. The timers of address
//! lookups back off to minutes, so a loss also requests a [recovery](crate::LookupRecovery).

use std::collections::hash_map::Entry;
use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use journey_customer::kernel::RelayLane;
use journey_types::CustomerKey;
use parking_lot::Mutex;
use tokio::sync::Notify;

use crate::limits::{SENDERS_TAKEN_AT_ONCE, SENDERS_WAITING_MAX};

#[derive(Debug, Default)]
pub(super) struct Senders {
    lanes: [Lane; RelayLane::ALL.len()],
    /// How often lookups may have been lost.
    n_losses: AtomicU64,
    /// The losses that a finished recovery has covered.
    n_recovered: AtomicU64,
    lost: Notify,
}

#[derive(Debug, Default)]
struct Lane {
    queue: Mutex<Queue>,
    added: Notify,
    taken: Notify,
}

#[derive(Debug, Default)]
struct Queue {
    /// Oldest first.
    waiting: VecDeque<CustomerKey>,
    progress: HashMap<CustomerKey, Progress>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Progress {
    Waiting,
    Taken,
    /// The sender has had a turn since the relay took it, and may have further messages.
    TakenAndChanged,
}

impl Senders {
    /// Queues a sender, unless it is queued already or the queue is full.
    pub(super) fn push(&self, sender: CustomerKey, lane: RelayLane) {
        let Lane { queue, added, .. } = &self.lanes[lane as usize];
        let Queue { waiting, progress } = &mut *queue.lock();
        match progress.entry(sender) {
            Entry::Occupied(known) if *known.get() == Progress::Waiting => {}
            Entry::Occupied(mut known) => *known.get_mut() = Progress::TakenAndChanged,
            Entry::Vacant(_) if waiting.len() >= SENDERS_WAITING_MAX => self.note_loss(lane),
            Entry::Vacant(new) => {
                waiting.push_back(new.key().clone());
                new.insert(Progress::Waiting);
                added.notify_one();
            }
        }
    }

    /// Waits for senders, and takes the oldest ones. Cancel safe.
    pub(super) async fn take(self: &Arc<Self>, lane: RelayLane) -> Vec<RelaySender> {
        let Lane { added, taken, .. } = &self.lanes[lane as usize];
        loop {
            let senders = self.take_waiting(lane);
            if !senders.is_empty() {
                taken.notify_one();
                return senders;
            }
            added.notified().await;
        }
    }

    fn take_waiting(self: &Arc<Self>, lane: RelayLane) -> Vec<RelaySender> {
        let Queue { waiting, progress } = &mut *self.lanes[lane as usize].queue.lock();
        let keys = waiting.drain(..waiting.len().min(SENDERS_TAKEN_AT_ONCE));
        let senders = keys.map(|key| {
            progress.insert(key.clone(), Progress::Taken);
            let senders = Arc::clone(self);
            RelaySender { senders, lane, key }
        });
        senders.collect()
    }

    /// The senders that are queued or taken.
    pub(super) fn count(&self, lane: RelayLane) -> usize {
        self.lanes[lane as usize].queue.lock().progress.len()
    }

    /// Waits until a queue is at most half full. The other half stays free for new senders.
    pub(super) async fn wait_for_room(&self, lane: RelayLane) {
        let Lane { queue, taken, .. } = &self.lanes[lane as usize];
        let is_crowded = || queue.lock().waiting.len() > SENDERS_WAITING_MAX / 2;
        while is_crowded() {
            taken.notified().await;
        }
    }

    /// Records that senders of a lane may be missing from its queue.
    pub(super) fn note_loss(&self, lane: RelayLane) {
        if lane == RelayLane::Lookups {
            self.n_losses.fetch_add(1, Ordering::AcqRel);
            self.lost.notify_one();
        }
    }

    pub(super) fn needs_recovery(&self) -> bool {
        self.n_losses.load(Ordering::Acquire) > self.n_recovered.load(Ordering::Acquire)
    }

    /// Waits until a recovery is needed, and returns the losses that it will cover. Cancel safe.
    pub(super) async fn wait_for_loss(&self) -> u64 {
        while !self.needs_recovery() {
            self.lost.notified().await;
        }
        self.n_losses.load(Ordering::Acquire)
    }

    pub(super) fn note_recovered(&self, n_losses: u64) {
        self.n_recovered.fetch_max(n_losses, Ordering::AcqRel);
    }
}

/// A customer whose messages the relay is delivering. The lane does not offer the customer again
/// until this value is dropped, so a message in flight is not sent twice.
#[derive(Debug)]
pub struct RelaySender {
    senders: Arc<Senders>,
    lane: RelayLane,
    key: CustomerKey,
}

impl RelaySender {
    /// The customer.
    #[must_use]
    pub const fn key(&self) -> &CustomerKey {
        &self.key
    }

    /// Reports a temporary failure, so that the messages are offered again within seconds.
    pub fn retry_soon(&self) {
        self.senders.note_loss(self.lane);
    }
}

impl Drop for RelaySender {
    fn drop(&mut self) {
        let mut queue = self.senders.lanes[self.lane as usize].queue.lock();
        let progress = queue.progress.remove(&self.key);
        if queue.progress.is_empty() {
            queue.progress.shrink_to(SENDERS_TAKEN_AT_ONCE);
            queue.waiting.shrink_to(SENDERS_TAKEN_AT_ONCE);
        }
        drop(queue);
        if progress == Some(Progress::TakenAndChanged) {
            self.senders.push(self.key.clone(), self.lane);
        }
    }
}

#[cfg(test)]
mod tests;
