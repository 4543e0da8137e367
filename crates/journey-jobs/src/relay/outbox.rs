//! The deliveries of one lane that wait for a call, grouped into batches by partition.
//!
//! A partition has one batch of messages and one batch of receipts in flight. The next batches grow
//! in the meantime, so a busy node sends large batches and an idle node sends without delay.

use std::collections::{BTreeMap, HashMap, VecDeque};

use journey_node::identity::delivery::Delivery;
use journey_node::limits::RELAY_SIZE_BYTES_AT_ONCE;
use journey_partition::limits::RELAY_MESSAGES_AT_ONCE;
use journey_types::{CustomerKey, PartitionId};
use tokio::time::Instant;

use super::limits::{
    BATCH_MESSAGES_MAX, DELIVERY_OVERHEAD_BYTES, DELIVERY_WAIT_MAX, OUTBOX_SIZE_BYTES_MAX,
    SINGLE_CALLS_MAX,
};

/// The queue in which a delivery waits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Route {
    Messages(PartitionId),
    /// Receipts have their own batches, because a partition admits them even when it is overloaded.
    Receipts(PartitionId),
    /// One call for each delivery. A call that is retried then delays no other receiver.
    Single,
}

/// A delivery, and the context that its result is handled with.
#[derive(Debug)]
pub(super) struct Pending<C> {
    pub(super) receiver: CustomerKey,
    pub(super) delivery: Delivery,
    pub(super) created_at: Instant,
    pub(super) context: C,
}

impl<C> Pending<C> {
    fn size_bytes(&self) -> usize {
        self.delivery.size_bytes() + DELIVERY_OVERHEAD_BYTES
    }
}

#[derive(Debug)]
struct Queue<C> {
    waiting: VecDeque<Pending<C>>,
    n_calls: usize,
}

#[derive(Debug)]
pub(super) struct Outbox<C> {
    /// Only the routes with deliveries or calls.
    queues: BTreeMap<Route, Queue<C>>,
    /// Includes the deliveries in flight.
    size_bytes: usize,
}

impl<C> Outbox<C> {
    pub(super) const fn new() -> Self {
        Self {
            queues: BTreeMap::new(),
            size_bytes: 0,
        }
    }

    pub(super) const fn has_room(&self) -> bool {
        self.size_bytes < OUTBOX_SIZE_BYTES_MAX
    }

    pub(super) fn push(&mut self, route: Route, pending: Pending<C>) {
        self.size_bytes += pending.size_bytes();
        let queue = self.queues.entry(route).or_insert_with(|| Queue {
            waiting: VecDeque::new(),
            n_calls: 0,
        });
        queue.waiting.push_back(pending);
    }

    /// Removes the deliveries that have waited too long.
    pub(super) fn take_expired(&mut self, now: Instant) -> Vec<Pending<C>> {
        let is_expired = |it: &&Pending<C>| it.created_at + DELIVERY_WAIT_MAX < now;
        let mut expired = Vec::new();
        for Queue { waiting, .. } in self.queues.values_mut() {
            let n_expired = waiting.iter().take_while(is_expired).count();
            expired.extend(waiting.drain(..n_expired));
        }
        self.size_bytes -= expired.iter().map(Pending::size_bytes).sum::<usize>();
        expired
    }

    /// Takes the batches that can be sent now. Call [`Self::finish`] for each of them.
    pub(super) fn take_batches(&mut self) -> Vec<(Route, Vec<Pending<C>>)> {
        let mut batches = Vec::new();
        for (route, queue) in &mut self.queues {
            let (calls_max, messages_max) = match route {
                Route::Messages(_) | Route::Receipts(_) => (1, BATCH_MESSAGES_MAX),
                Route::Single => (SINGLE_CALLS_MAX, 1),
            };
            while queue.n_calls < calls_max && !queue.waiting.is_empty() {
                queue.n_calls += 1;
                batches.push((*route, take_batch(&mut queue.waiting, messages_max)));
            }
        }
        self.queues.retain(|_, queue| queue.n_calls > 0);
        batches
    }

    /// Records that the call for a batch has ended.
    pub(super) fn finish(&mut self, route: Route, batch: &[Pending<C>]) {
        self.size_bytes -= batch.iter().map(Pending::size_bytes).sum::<usize>();
        if let Some(queue) = self.queues.get_mut(&route) {
            queue.n_calls -= 1;
        }
    }
}

/// Takes the oldest deliveries, at least one. It skips those that would overflow a receiver's
/// mailbox, such as the registrations of an address that many customers share.
fn take_batch<C>(waiting: &mut VecDeque<Pending<C>>, messages_max: usize) -> Vec<Pending<C>> {
    let (mut batch, mut skipped) = (Vec::new(), Vec::new());
    let (mut n_messages, mut size_bytes) = (0, 0);
    let mut by_receiver: HashMap<CustomerKey, usize> = HashMap::new();
    while let Some(next) = waiting.pop_front() {
        let (n_next, next_size_bytes) = (next.delivery.n_messages(), next.delivery.size_bytes());
        let fits = n_messages + n_next <= messages_max
            && size_bytes + next_size_bytes <= RELAY_SIZE_BYTES_AT_ONCE;
        if !fits && !batch.is_empty() {
            skipped.push(next);
            break;
        }
        let n_received = by_receiver.entry(next.receiver.clone()).or_default();
        if *n_received >= RELAY_MESSAGES_AT_ONCE {
            skipped.push(next);
            continue;
        }
        *n_received += n_next;
        n_messages += n_next;
        size_bytes += next_size_bytes;
        batch.push(next);
    }
    for pending in skipped.into_iter().rev() {
        waiting.push_front(pending);
    }
    batch
}

#[cfg(test)]
mod tests;
