//! Effects: actions outside journeyd. An effect stays in the outbox from its grant until a terminal
//! outcome.

pub(crate) mod apply;
pub(crate) mod assign;
pub(crate) mod claim;
pub(crate) mod fact;
pub(super) mod link_wait;
pub(crate) mod request;
pub(crate) mod retry;
mod row;
pub(crate) mod settle;
mod unsubscribe;
pub(crate) mod work;

use journey_types::{ContentId, DefinitionVersion, JourneyId, NO_ANSWER_PREFIX, Timestamp, Value};

pub(crate) use self::row::{ADDRESS_TRAITS, UNREACHABLE};
pub use self::row::{
    Assignee, BatchedMessage, DigestItems, EffectBody, EffectStatus, FallbackScope, MessageBody,
    Outbox, OutboxRow, Recipient, Rendering, WorkBody, WorkKind,
};
use crate::kernel::Measure;
use crate::kernel::stored_constants::{ATTEMPTS_KEPT_FIRST, ATTEMPTS_KEPT_LAST};

/// The stored failure of an attempt whose claim expired. It must not change: `apply` writes it, and
/// connectors recognize it by [`NO_ANSWER_PREFIX`].
const NO_ANSWER: &str = "no answer by its until";

/// The stored reason for an attempt that the worker returned without starting it.
const RETURNED: &str = "returned unbegun";

/// Names a message with its journey, so that counts can be kept from the facts alone.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MessageRef {
    /// The journey.
    pub journey: JourneyId,
    /// The journey version.
    pub version: DefinitionVersion,
    /// The content.
    pub content: ContentId,
}

/// The record of one dispatch of an effect.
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

impl Attempt {
    fn is_unanswered(&self) -> bool {
        self.failure.as_deref().is_none_or(|it| it == NO_ANSWER)
    }
}

impl Measure for Attempt {
    fn size_bytes(&self) -> usize {
        24 + self.worker.len() + self.failure.size_bytes()
    }
}

impl OutboxRow {
    /// The number of attempts since the effect was emitted or replayed. Returned attempts are
    /// excluded, because a slow machine is not a delivery failure.
    #[must_use]
    pub const fn n_attempts(&self) -> u32 {
        self.attempt
            .saturating_sub(self.attempts_before_replay)
            .saturating_sub(self.attempts_returned)
    }

    /// Whether this is a replayed dead letter. Its step has already failed and must not fail again.
    #[must_use]
    pub const fn is_replay(&self) -> bool {
        self.attempts_before_replay > 0
    }

    /// Whether any attempt got no answer, from its worker or from the provider.
    pub(crate) fn may_have_been_sent(&self) -> bool {
        let mut failures = self.attempts.iter().map(|it| it.failure.as_deref());
        failures.any(|failure| failure.is_none_or(|it| it.starts_with(NO_ANSWER_PREFIX)))
    }

    /// Replaces the reported failure reasons, which can quote an address. Expired claims stay
    /// unchanged, because frequency caps count them.
    pub(crate) fn redact_failures(&mut self, replacement: &str) {
        for attempt in self.attempts.iter_mut().filter(|it| !it.is_unanswered()) {
            attempt.failure = Some(replacement.to_owned());
        }
    }

    /// Records a dispatch. Above the limit, only the first and the latest attempts are kept.
    fn begin_attempt(&mut self, at: Timestamp, worker: &str) {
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

    /// Records why the last attempt failed, unless it already has a reason.
    pub(super) fn end_attempt(&mut self, reason: &str) {
        if let Some(attempt) = self.attempts.last_mut() {
            attempt.failure.get_or_insert_with(|| reason.to_owned());
        }
    }

    /// Records that the last attempt was returned unstarted, and returns the stored reason.
    /// Consecutive returns share one entry, so that they do not evict failures.
    fn return_attempt(&mut self) -> String {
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

    /// Whether the last attempt was returned unstarted.
    #[must_use]
    const fn was_returned(&self) -> bool {
        self.returned_in_a_row > 0 && !matches!(self.status, EffectStatus::Claimed { .. })
    }

    /// The row's size as a dead letter.
    pub(crate) fn dead_size_bytes(&self, reason: &str) -> u32 {
        u32::try_from(self.size_bytes() + reason.len()).unwrap_or(u32::MAX)
    }
}

/// The outcome that a worker reports for an effect.
#[derive(Debug, Clone, PartialEq)]
pub enum Outcome {
    /// A message was handed to the channel. Terminal.
    Sent,
    /// A message arrived at the customer. Terminal.
    Delivered,
    /// A call or task is done. Terminal.
    Completed {
        /// The result, which is stored in `vars.<step>`.
        result: Value,
    },
    /// A permanent failure. A message falls back to the next channel; a call or task fails its
    /// step. Terminal.
    FailedForGood {
        /// The worker's error message, truncated to 512 bytes.
        reason: String,
    },
    /// A transient failure. The effect is retried no earlier than `retry_at`.
    FailedForNow {
        /// The worker's error message, truncated to 512 bytes.
        reason: String,
        /// The retry time. In a command, this is the worker's `Retry-After` or a past time, and the
        /// partition uses the later of it and its own backoff.
        retry_at: Timestamp,
    },
    /// The worker gave up the claim without acting on it. The effect is offered again, at no cost
    /// to the retry budget.
    Returned {
        /// The retry time; `None` for immediately. In a command, this is the worker's request, and
        /// the partition uses the later of it and a backoff that grows with consecutive returns.
        retry_at: Option<Timestamp>,
    },
}

impl Measure for Outcome {
    fn size_bytes(&self) -> usize {
        match self {
            Self::Sent | Self::Delivered | Self::Returned { .. } => 0,
            Self::Completed { result } => result.size_bytes(),
            Self::FailedForGood { reason } | Self::FailedForNow { reason, .. } => reason.len(),
        }
    }
}
