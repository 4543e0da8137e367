//! The message history: every finished message that has left a customer's recent messages, for as
//! long as reports are kept.
//!
//! ```text
//!   recent messages ──evicted──► open block (in the state) ──full──► segment ──► row
//!         ▲                                                                       │
//!         └──────────────── recalled by a late receipt, open or click ◄───────────┘
//! ```
//!
//! Segments are immutable, and are stored and moved like those of the timeline. A recalled message
//! is added again when it is evicted, and its newest copy counts. `apply` never reads a segment. A
//! turn that needs them says so in its decision, and the host decides again with their rows.

mod block;
pub(crate) mod recall;
mod segments;

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_model::Catalog;
use journey_types::report::REPORT_RETENTION_DEFAULT;
use journey_types::{EffectKey, TimeSpan, Timestamp};

pub use self::block::MessageBlock;
use super::TrackedMessage;
use crate::kernel::{Measure, RECORD_SIZE_BYTES};

/// Messages by their effect.
pub type Messages = BTreeMap<EffectKey, Arc<TrackedMessage>>;

/// The part of the message history that is in a customer's state.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct MessageHistory {
    /// The oldest segment. Its row is missing once all of its messages have expired.
    pub first_segment: u64,
    /// The number that the next segment gets.
    pub next_segment: u64,
    /// The messages that are in no segment, oldest first. A stored state has at most one block.
    pub blocks: Vec<MessageBlock>,
    /// The retention at the time of the newest message.
    pub keep_days: u32,
    /// Identifies the published aggregates of messages that were last filled from the history.
    pub backfilled: u64,
}

/// How long the history keeps a message after its last status.
fn retention(catalog: &Catalog) -> TimeSpan {
    let retention = catalog.policies.report_retention;
    retention.unwrap_or(REPORT_RETENTION_DEFAULT)
}

impl MessageHistory {
    /// Messages whose last status is earlier have expired.
    #[must_use]
    pub fn kept_since(&self, now: Timestamp) -> Timestamp {
        now.minus(TimeSpan::from_days(self.keep_days.into()))
    }

    /// Adds an evicted message, and drops the expired ones of the open block. Part of `apply`.
    fn push(&mut self, effect: EffectKey, message: Arc<TrackedMessage>, now: Timestamp) {
        let open = self.blocks.pop_if(|block| !block.is_full());
        let mut messages: Messages = open.iter().flat_map(MessageBlock::messages).collect();
        messages.insert(effect, message);
        let kept_since = self.kept_since(now);
        messages.retain(|_, message| message.since >= kept_since);
        self.blocks.extend(MessageBlock::pack(&messages));
    }
}

impl Measure for MessageHistory {
    fn size_bytes(&self) -> usize {
        let blocks = self.blocks.iter().map(|block| block.0.len());
        RECORD_SIZE_BYTES + blocks.sum::<usize>()
    }
}

#[cfg(test)]
mod tests;
