//! The outcome of an attempt to deliver an effect.

use journey_types::{Timestamp, Value};

use crate::measure::Measure;

/// What a worker says of an effect.
#[derive(Debug, Clone, PartialEq)]
pub enum Outcome {
    /// A message was handed to the channel. Terminal.
    Sent,
    /// A message arrived at the customer. Terminal.
    Delivered,
    /// A call or task is done. Terminal.
    Completed {
        /// Its answer: what `vars.<step>` becomes.
        result: Value,
    },
    /// Failed for good: of a message, the next channel is tried; of a call or task, its step fails.
    /// Terminal.
    FailedForGood {
        /// The worker's words, at most 512 bytes (longer ones are cut).
        reason: String,
    },
    /// Failed for now: offered again not before `retry_at`.
    FailedForNow {
        /// The worker's words, at most 512 bytes (longer ones are cut).
        reason: String,
        /// From when it is offered again. In a command: the earliest instant that the worker asks
        /// for (`Retry-After`), or one that has passed; the partition takes the later of it and its
        /// own backoff.
        retry_at: Timestamp,
    },
    /// Whoever held the claim did not act on it and never will: offered again, and nothing of the
    /// retry budget is taken.
    Returned {
        /// From when it is offered again; `None`: at once. In a command: the earliest instant that
        /// the worker asks for; the partition takes the later of it and a pause that grows with
        /// every return in a row.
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
