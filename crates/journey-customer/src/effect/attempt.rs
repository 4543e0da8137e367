//! Handings over of an effect, as they are kept for people.

use journey_types::Timestamp;

use super::{EffectStatus, OutboxRow};
use crate::frozen::{ATTEMPTS_KEPT_FIRST, ATTEMPTS_KEPT_LAST};
use crate::measure::Measure;

/// The stored failure of an attempt whose claim expired. It must not change: `apply` writes it, and
/// connectors recognize it by `journey_delivery::NO_ANSWER`.
pub(crate) const NO_ANSWER: &str = "no answer by its until";

/// What is said of a dispatch that came back unbegun.
const RETURNED: &str = "returned unbegun";

/// One dispatch of an effect, as it is kept for people.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Attempt {
    /// 1 for the first dispatch of the effect.
    pub number: u32,
    /// The stamp of its claim.
    pub at: Timestamp,
    /// The name its worker gave, empty if it gave none.
    pub worker: String,
    /// Why it failed; `None` while no answer has come.
    pub failure: Option<String>,
}

impl Measure for Attempt {
    fn size_bytes(&self) -> usize {
        24 + self.worker.len() + self.failure.size_bytes()
    }
}

impl OutboxRow {
    /// How many times it was dispatched since it was emitted or replayed, without those that came
    /// back unbegun: a slow machine is no failure of whoever delivers.
    #[must_use]
    pub const fn n_attempts(&self) -> u32 {
        self.attempt
            .saturating_sub(self.attempts_before_replay)
            .saturating_sub(self.attempts_returned)
    }

    /// Whether it was a dead letter before: then its step has failed already and is not to fail
    /// again.
    #[must_use]
    pub const fn is_replay(&self) -> bool {
        self.attempts_before_replay > 0
    }

    /// Whether a worker had it that has never said what became of it.
    pub(crate) fn may_have_gone_out(&self) -> bool {
        let mut failures = self.attempts.iter().map(|it| it.failure.as_deref());
        failures.any(|failure| failure.is_none_or(|it| it == NO_ANSWER))
    }

    /// Notes a dispatch. Of many the first and the newest are kept.
    pub(crate) fn begin_attempt(&mut self, at: Timestamp, worker: &str) {
        self.attempts.push(Attempt {
            number: self.attempt,
            at,
            worker: worker.to_owned(),
            failure: None,
        });
        if self.attempts.len() > ATTEMPTS_KEPT_FIRST + ATTEMPTS_KEPT_LAST {
            self.attempts.remove(ATTEMPTS_KEPT_FIRST);
        }
    }

    /// Notes why the last dispatch failed, unless that is known.
    pub(crate) fn end_attempt(&mut self, reason: &str) {
        if let Some(attempt) = self.attempts.last_mut() {
            attempt.failure.get_or_insert_with(|| reason.to_owned());
        }
    }

    /// Notes that the last dispatch came back unbegun, and answers in which words. Of many in a
    /// row the newest stands for all, so that they push no failure out.
    pub(crate) fn return_attempt(&mut self) -> String {
        self.attempts_returned += 1;
        self.returned_in_a_row += 1;
        let reason = match self.returned_in_a_row {
            1 => RETURNED.to_owned(),
            n => {
                if let Some(before) = self.attempts.len().checked_sub(2) {
                    self.attempts.remove(before);
                }
                format!("{RETURNED}, {n} times in a row")
            }
        };
        self.end_attempt(&reason);
        reason
    }

    /// Whether the last dispatch came back unbegun.
    #[must_use]
    pub(crate) const fn came_back(&self) -> bool {
        self.returned_in_a_row > 0 && !matches!(self.status, EffectStatus::Claimed { .. })
    }

    /// What it takes as a dead letter.
    pub(crate) fn dead_size_bytes(&self, reason: &str) -> u32 {
        u32::try_from(self.size_bytes() + reason.len()).unwrap_or(u32::MAX)
    }
}
