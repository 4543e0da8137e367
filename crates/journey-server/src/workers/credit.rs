//! Flow control for one worker stream. Credit is accounted by the effects dispatched on the stream,
//! regardless of what else the worker sends.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use journey_customer::messaging::EffectStatus;
use journey_node::workers::attempt::Attempt;
use journey_partition::{Dispatch, WorkerCredit};
use journey_types::{TimeSpan, Timestamp};

use crate::limits::{CREDIT_LOST_AFTER, WORKER_CREDIT_MAX};

/// The available and held credit of a stream.
///
/// ```text
///   grant ──► available ──dispatched──► held ──settled or claim expired──► granted again
/// ```
///
/// # Invariants
/// `n_with_partitions` plus the size of `held` is at most [`WORKER_CREDIT_MAX`]. `by_until` and
/// `held` contain the same attempts.
#[derive(Debug)]
pub(super) struct Ledger {
    /// Shared with the partitions.
    credit: WorkerCredit,
    /// Credit given to the partitions against which nothing was dispatched yet.
    n_with_partitions: u32,
    held: BTreeMap<Attempt, Timestamp>,
    by_until: BTreeSet<(Timestamp, Attempt)>,
    /// Start of the wait for in-flight claims, after which their credit is considered lost. Each
    /// dispatch restarts the wait.
    last_sign: Timestamp,
    /// Whether no claim was in flight at the last check.
    was_idle: bool,
    /// How many of the next settled attempts add their credit to `n_reserved`.
    n_to_reserve: u32,
    /// Credit that is kept from the partitions, because another node needs it.
    n_reserved: u32,
}

impl Ledger {
    pub(super) fn new(n_credit: u32, now: Timestamp) -> Self {
        let mut ledger = Self {
            credit: WorkerCredit::new(),
            n_with_partitions: 0,
            held: BTreeMap::new(),
            by_until: BTreeSet::new(),
            last_sign: now,
            was_idle: true,
            n_to_reserve: 0,
            n_reserved: 0,
        };
        ledger.grant(n_credit);
        ledger
    }

    /// The shared credit that partitions consume.
    pub(super) fn credit(&self) -> WorkerCredit {
        self.credit.clone()
    }

    /// Grants more credit to the partitions, up to the limit. Returns whether any was added.
    pub(super) fn grant(&mut self, more: u32) -> bool {
        let n_held = u32::try_from(self.held.len()).unwrap_or(u32::MAX);
        let n_used = self.n_with_partitions.saturating_add(n_held);
        let more = more.min(WORKER_CREDIT_MAX.saturating_sub(n_used));
        self.n_with_partitions += more;
        self.credit.add(more);
        more > 0
    }

    /// Withdraws the unclaimed credit and returns the amount.
    pub(super) fn withdraw(&mut self) -> u32 {
        let n_unused = self.credit.withdraw();
        self.n_with_partitions = self.n_with_partitions.saturating_sub(n_unused);
        n_unused
    }

    /// Reserves the credit of the next settled attempts for other nodes. A partition with a backlog
    /// would take that credit before it can be withdrawn.
    pub(super) const fn reserve(&mut self, n_credit: u32) {
        self.n_to_reserve = n_credit;
    }

    /// Removes the reserved credit and returns the amount.
    pub(super) fn take_reserved(&mut self) -> u32 {
        std::mem::take(&mut self.n_reserved)
    }

    /// The credit of the partitions, both available and in use.
    pub(super) fn n_credit(&self) -> usize {
        self.n_with_partitions as usize + self.held.len()
    }

    /// Whether the partitions have no credit at all, neither available nor in use.
    pub(super) fn is_starved(&self) -> bool {
        self.n_credit() == 0
    }

    /// Whether the partitions may take more.
    pub(super) fn has_credit(&self) -> bool {
        self.credit.left() > 0
    }

    /// Records a dispatch, which holds one credit until its outcome or its claim's expiry.
    pub(super) fn dispatched(&mut self, dispatch: &Dispatch, now: Timestamp) {
        self.end_claim(now);
        // A dispatched effect is always claimed. Without a claim, it holds no credit.
        let EffectStatus::Claimed { until } = dispatch.row.status else {
            return;
        };
        let attempt = Attempt::of(dispatch);
        if let Some(before) = self.held.insert(attempt.clone(), until) {
            self.by_until.remove(&(before, attempt.clone()));
        }
        self.by_until.insert((until, attempt));
    }

    /// Frees the credit of an effect that is not sent, for example because it is late.
    pub(super) fn came_too_late(&mut self, now: Timestamp) -> bool {
        self.end_claim(now);
        self.grant(1)
    }

    /// Frees the credit of settled attempts. Duplicates and attempts from other streams are
    /// ignored.
    pub(super) fn answered(&mut self, attempts: impl IntoIterator<Item = Attempt>) -> bool {
        let mut n_freed = 0;
        for attempt in attempts {
            if let Some(until) = self.held.remove(&attempt) {
                self.by_until.remove(&(until, attempt));
                n_freed += 1;
            }
        }
        let n_kept = self.n_to_reserve.min(n_freed);
        self.n_to_reserve -= n_kept;
        self.n_reserved += n_kept;
        self.grant(n_freed - n_kept)
    }

    /// Frees the credit of expired claims and, after a long idle period, credit that partitions
    /// have lost (a restarted actor forgets its claims). Returns whether credit was added.
    pub(super) fn look(&mut self, now: Timestamp) -> bool {
        let mut n_freed = 0;
        while self
            .by_until
            .first()
            .is_some_and(|(until, _)| *until <= now)
        {
            if let Some((_, attempt)) = self.by_until.pop_first() {
                self.held.remove(&attempt);
                n_freed += 1;
            }
        }
        if self.check_claims(now).is_some_and(|lost_at| lost_at <= now) {
            self.last_sign = now;
            let n_lost = self.n_claiming();
            self.n_with_partitions -= n_lost;
            n_freed += n_lost;
        }
        self.grant(n_freed)
    }

    /// Time until [`Ledger::look`] may free credit, or `None` if nothing can expire.
    pub(super) fn next_look(&mut self, now: Timestamp) -> Option<Duration> {
        let expiry = self.by_until.first().map(|(until, _)| *until);
        let lost = self.check_claims(now);
        let at = [expiry, lost].into_iter().flatten().min()?;
        Some(duration(at.since(now)))
    }

    /// Records that an in-flight claim has reached the stream.
    fn end_claim(&mut self, now: Timestamp) {
        self.last_sign = now;
        self.n_with_partitions = self.n_with_partitions.saturating_sub(1);
        self.was_idle = self.n_claiming() == 0;
    }

    /// Returns when the credit of the in-flight claims is considered lost, if there are any. Time
    /// without a claim does not count.
    fn check_claims(&mut self, now: Timestamp) -> Option<Timestamp> {
        if self.was_idle {
            self.last_sign = now;
        }
        self.was_idle = self.n_claiming() == 0;
        (!self.was_idle).then(|| self.last_sign.plus(CREDIT_LOST_AFTER))
    }

    /// Credit consumed by in-flight claims.
    fn n_claiming(&self) -> u32 {
        self.n_with_partitions.saturating_sub(self.credit.left())
    }
}

/// At least a millisecond, so that a clock which goes back cannot make a loop spin.
fn duration(span: TimeSpan) -> Duration {
    Duration::from_millis(u64::try_from(span.ms()).unwrap_or(0).max(1))
}

#[cfg(test)]
mod tests;
