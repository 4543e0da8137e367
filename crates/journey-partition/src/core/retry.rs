//! Retry delays for effects that failed temporarily or were returned without an attempt: capped
//! exponential backoff with deterministic jitter.

use std::hash::Hasher as _;

use journey_customer::kernel::CustomerState;
use journey_customer::messaging::{Outcome, RetryBudget};
use journey_types::{Backoff, CustomerKey, EffectKey, Generation, TimeSpan, Timestamp};
use xxhash_rust::xxh3::Xxh3;

use crate::core::PartitionCore;
use crate::core::limits::{
    RETRY_AFTER_MAX, RETURN_PAUSE_FIRST, RETURN_PAUSE_MAX, RETURNS_AT_ONCE_MAX,
};

impl PartitionCore {
    /// Sets the retry time in the outcome of an attempt.
    pub(crate) fn paused(
        &self,
        outcome: Outcome,
        state: &CustomerState,
        failed: FailedAttempt<'_>,
        stamp: Timestamp,
    ) -> Outcome {
        let (effect, attempt) = (failed.effect, failed.attempt);
        let of_attempts = |n_attempts| FailedAttempt {
            n_attempts,
            ..failed
        };
        let latest = stamp.plus(RETRY_AFTER_MAX);
        match outcome {
            Outcome::FailedForNow { reason, retry_at } => {
                let (budget, n_attempts) = self.attempts_of(state, effect);
                // After a merge, the effect's row is in another customer's outbox.
                let n_attempts = if state.outbox.contains_key(&effect) {
                    n_attempts
                } else {
                    attempt
                };
                let until = backoff_until(of_attempts(n_attempts), budget, stamp);
                let retry_at = until.max(retry_at.min(latest));
                Outcome::FailedForNow { reason, retry_at }
            }
            Outcome::Returned { retry_at } => {
                let row = state.outbox.get(&effect);
                let n_in_a_row = row.map_or(0, |row| row.returned_in_a_row) + 1;
                let until = return_until(of_attempts(n_in_a_row), stamp);
                let asked_for = retry_at.map(|at| at.min(latest)).filter(|at| *at > stamp);
                Outcome::Returned {
                    retry_at: until.max(asked_for),
                }
            }
            final_one @ (Outcome::Sent
            | Outcome::Delivered
            | Outcome::Completed { .. }
            | Outcome::FailedForGood { .. }) => final_one,
        }
    }
}

/// The effect and which of its attempts failed.
#[derive(Debug, Clone, Copy)]
pub(crate) struct FailedAttempt<'a> {
    pub(crate) customer: &'a CustomerKey,
    pub(crate) generation: Generation,
    pub(crate) effect: EffectKey,
    /// The attempt number, starting at 1.
    pub(crate) attempt: u32,
    /// Attempts since the effect was emitted or replayed, including this one.
    pub(crate) n_attempts: u32,
}

/// When the effect is offered again.
pub(crate) fn backoff_until(
    failed: FailedAttempt<'_>,
    budget: RetryBudget,
    stamp: Timestamp,
) -> Timestamp {
    let pause = if budget.allows_another(failed.n_attempts) {
        let backoff = Backoff::new(
            budget.pause_first.to_duration(),
            budget.pause_max.to_duration(),
        );
        TimeSpan::from_duration(backoff.delay_after(failed.n_attempts.saturating_sub(1)))
    } else {
        // The effect outlives its budget because the dead-letter queue is full.
        budget.pause_max
    };
    stamp.plus(spread(failed, pause))
}

/// When an effect is offered again after `n_attempts` consecutive returns. `None` means
/// immediately.
fn return_until(returned: FailedAttempt<'_>, stamp: Timestamp) -> Option<Timestamp> {
    let n_retries = returned.n_attempts.checked_sub(RETURNS_AT_ONCE_MAX + 1)?;
    let pause = Backoff::new(RETURN_PAUSE_FIRST, RETURN_PAUSE_MAX).delay_after(n_retries);
    Some(stamp.plus(spread(returned, TimeSpan::from_duration(pause))))
}

/// Adds up to 25% of jitter, so that effects that failed together are not retried together.
fn spread(failed: FailedAttempt<'_>, pause: TimeSpan) -> TimeSpan {
    let share = i64::try_from(jitter(failed) % 1_000).expect("below 1,000");
    TimeSpan::from_ms(pause.ms() + pause.ms() * share / 4_000)
}

fn jitter(failed: FailedAttempt<'_>) -> u64 {
    let mut hasher = Xxh3::new();
    hasher.update(failed.customer.workspace.as_str().as_bytes());
    hasher.update(failed.customer.customer.as_str().as_bytes());
    hasher.write_u64(failed.generation.get());
    hasher.write_u64(failed.effect.sequence.get());
    hasher.write_u32(failed.attempt);
    hasher.digest()
}

#[cfg(test)]
mod tests;
