//! The outcome of an attempt to deliver an effect.

use journey_types::{Timestamp, Value};

use crate::measure::Measure;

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
