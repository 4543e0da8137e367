//! A journal entry together with the customer states that the leader computed from its facts.
//!
//! The leader runs `apply` on a scratch copy before it proposes. If the same entry returns to the
//! same process as valid, the replica adopts that copy instead of applying the facts again. The
//! leader's core and the replica then share one state in memory.

use std::fmt;

use journey_codec::{JournalEntry, Record};
use parking_lot::Mutex;
use tracing::Span;

use crate::body::Body;

/// An entry with the customer's state after each of its turns.
///
/// # Invariants
/// `after` holds one state for each turn of the entry, in order. Each is the result of applying
/// exactly that turn's facts to the state that the turn was decided on.
pub struct DecidedEntry {
    entry: JournalEntry,
    after: Vec<Body>,
    /// The parent span of the entry's next stage: the request's until the entry is proposed, and
    /// then the proposal's until it is applied.
    span: Mutex<Option<Span>>,
}

impl DecidedEntry {
    /// Pairs an entry with the state after each of its turns.
    ///
    /// # Panics
    /// When there is not one state for each turn.
    pub(crate) fn new(entry: JournalEntry, after: Vec<Body>) -> Self {
        let n_turns = match &entry {
            JournalEntry::SessionOpened(_) => 0,
            JournalEntry::Batch(batch) => {
                let is_turn = |record: &&Record| matches!(record, Record::Turn(_));
                batch.records.iter().filter(is_turn).count()
            }
        };
        assert!(
            n_turns == after.len(),
            "{n_turns} turns with {} states",
            after.len()
        );
        let span = Mutex::new(None);
        Self { entry, after, span }
    }

    /// Sets the parent span of the next stage.
    pub(crate) fn set_span(&self, span: &Span) {
        if !span.is_disabled() {
            *self.span.lock() = Some(span.clone());
        }
    }

    /// Takes the span, so that the entry does not keep it open.
    pub(crate) fn take_span(&self) -> Option<Span> {
        self.span.lock().take()
    }

    /// The entry.
    #[must_use]
    pub const fn entry(&self) -> &JournalEntry {
        &self.entry
    }

    pub(crate) fn after(&self) -> &[Body] {
        &self.after
    }
}

impl fmt::Debug for DecidedEntry {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.entry.fmt(formatter)
    }
}
