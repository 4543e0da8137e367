//! Measures how long messages that should have left have been waiting.
//!
//! A campaign can queue for hours while its channel works. Its wait therefore starts again with each
//! message that the channel sends. A transactional message must not queue at all.

use std::collections::BTreeMap;

use journey_customer::kernel::CustomerState;
use journey_customer::messaging::OutboxRow;
use journey_model::Catalog;
use journey_types::{
    Channel, CustomerKey, EffectKey, PartitionId, TimeSpan, Timestamp, WorkspaceId,
};

/// The wait from which health reports a channel. It covers a failover and a first retry.
pub(super) const WAIT_MAX: TimeSpan = TimeSpan::from_secs(45);
/// Queues that are watched at once. It bounds the status response and the reads of a step.
const QUEUES_MAX: usize = 64;

/// The messages of one priority on a channel.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Queue {
    pub(super) workspace: WorkspaceId,
    pub(super) channel: Channel,
    pub(super) is_transactional: bool,
}

/// The message of a queue that has been seen waiting for the longest time.
#[derive(Debug, Clone)]
struct Oldest {
    partition: PartitionId,
    customer: CustomerKey,
    effect: EffectKey,
    since: Timestamp,
    has_failed: bool,
}

/// The oldest message of each queue.
#[derive(Debug, Clone, Default)]
pub(super) struct Stalls {
    previous: BTreeMap<Queue, Oldest>,
    current: BTreeMap<Queue, Oldest>,
}

impl Stalls {
    /// Starts a scan, which must read the customers of [`Self::customers_in`] first.
    pub(super) fn begin_scan(&mut self) {
        self.previous = std::mem::take(&mut self.current);
    }

    pub(super) fn customers_in(&self, partition: PartitionId) -> Vec<CustomerKey> {
        let own = self
            .previous
            .values()
            .filter(|it| it.partition == partition);
        own.map(|it| it.customer.clone()).collect()
    }

    /// Notes a message that no rule holds back, unless a limit of its channel explains its wait.
    pub(super) fn note(
        &mut self,
        partition: PartitionId,
        n_partitions: u32,
        state: &CustomerState,
        row: &OutboxRow,
        catalog: &Catalog,
        now: Timestamp,
    ) {
        let Some(channel) = row.destination.channel().filter(|_| !row.is_held()) else {
            return;
        };
        let is_claimed =
            row.claimable_from() > now && row.attempts.iter().all(|it| it.failure.is_none());
        let has_failed = row.n_attempts() > 0 && !is_claimed;
        let is_limited = catalog.policies.channels.get(channel).is_some_and(|rule| {
            let interval = rule.rate.map(|it| it.interval() * n_partitions * 2);
            rule.warm_up.is_some()
                || interval.is_some_and(|it| TimeSpan::from_duration(it) > WAIT_MAX)
        });
        let queue = Queue {
            workspace: state.key.workspace.clone(),
            channel: channel.clone(),
            is_transactional: row.is_transactional(),
        };
        let known = self.previous.get(&queue);
        let known = known.filter(|it| it.customer == state.key && it.effect == row.effect);
        let is_excused = (is_claimed && known.is_none())
            || (is_limited && !has_failed && !queue.is_transactional);
        if is_excused || self.current.len() >= QUEUES_MAX {
            return;
        }
        let since = known.map_or(now, |it| it.since);
        if self.current.get(&queue).is_none_or(|it| since < it.since) {
            let (customer, effect) = (state.key.clone(), row.effect);
            self.current.insert(
                queue,
                Oldest {
                    partition,
                    customer,
                    effect,
                    since,
                    has_failed,
                },
            );
        }
    }

    /// The wait in each queue. `sent_at` returns the time of a channel's last sent message.
    pub(super) fn waits(
        &self,
        now: Timestamp,
        sent_at: impl Fn(&Queue) -> Option<Timestamp>,
    ) -> impl Iterator<Item = (&Queue, TimeSpan)> {
        self.current.iter().map(move |(queue, oldest)| {
            // One recipient's retries are no fault of a channel that sends to others.
            let sent_at = sent_at(queue).filter(|_| !queue.is_transactional || oldest.has_failed);
            (
                queue,
                now.since(oldest.since.max(sent_at.unwrap_or_default())),
            )
        })
    }
}
