//! Records the outcomes of one stream. A slow partition blocks neither other partitions nor the
//! stream.
//!
//! ```text
//!   outcomes ──► queued by partition ──► in flight (one settlement per partition) ──► results
//! ```
//!
//! Each partition has at most one settlement in flight, so an effect's outcomes are recorded in
//! order. Outcomes that arrive in the meantime form the next batch, so a worker that sends them
//! individually gets the same throughput as one that batches.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use futures::future::{BoxFuture, FutureExt as _};
use futures::stream::{FuturesUnordered, StreamExt as _};
use journey_node::limits::OUTCOMES_PER_MESSAGE_MAX;
use journey_node::workers::settle::{Place, Settled};
use journey_proto::v1 as wire;

use crate::limits::OUTCOMES_HELD_MAX;

/// Records outcomes of one place.
pub(super) type Record = Box<dyn Fn(Vec<wire::Outcome>) -> BoxFuture<'static, Settled> + Send>;

/// The outcomes of one stream that have no result yet.
pub(super) struct Settlements {
    record: Record,
    waiting: BTreeMap<Place, VecDeque<wire::Outcome>>,
    busy: BTreeSet<Place>,
    under_way: FuturesUnordered<BoxFuture<'static, (Place, usize, Settled)>>,
    n_held: usize,
}

impl Settlements {
    pub(super) fn new(record: Record) -> Self {
        Self {
            record,
            waiting: BTreeMap::new(),
            busy: BTreeSet::new(),
            under_way: FuturesUnordered::new(),
            n_held: 0,
        }
    }

    /// Whether more may be added; otherwise the worker waits.
    pub(super) const fn has_room(&self) -> bool {
        self.n_held < OUTCOMES_HELD_MAX
    }

    /// Queues outcomes by place.
    pub(super) fn add(&mut self, outcomes: impl IntoIterator<Item = (Place, wire::Outcome)>) {
        for (place, outcome) in outcomes {
            self.n_held += 1;
            self.waiting.entry(place).or_default().push_back(outcome);
        }
        let idle = self
            .waiting
            .keys()
            .filter(|place| !self.busy.contains(place));
        for place in idle.copied().collect::<Vec<_>>() {
            self.begin(place);
        }
    }

    /// Waits for the next results. Never completes if no settlement is in flight.
    ///
    /// # Cancel safety
    /// Safe.
    pub(super) async fn next(&mut self) -> Settled {
        let Some((place, n_recorded, settled)) = self.under_way.next().await else {
            return std::future::pending().await;
        };
        self.n_held -= n_recorded;
        self.busy.remove(&place);
        self.begin(place);
        settled
    }

    /// Whether no outcomes are pending.
    pub(super) const fn is_idle(&self) -> bool {
        self.n_held == 0
    }

    fn begin(&mut self, place: Place) {
        let Some(waiting) = self.waiting.get_mut(&place) else {
            return;
        };
        let n_now = waiting.len().min(OUTCOMES_PER_MESSAGE_MAX);
        let outcomes = waiting.drain(..n_now).collect();
        if waiting.is_empty() {
            self.waiting.remove(&place);
        }
        self.busy.insert(place);
        let settled = (self.record)(outcomes);
        let settling = settled.map(move |settled| (place, n_now, settled));
        self.under_way.push(settling.boxed());
    }
}

#[cfg(test)]
mod tests;
