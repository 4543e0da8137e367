//! The period during which a customer hosted another identifier.

use journey_types::{Sequence, Timestamp};

/// The part of a customer's life in which it took the events of another identifier.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Stretch {
    /// The stamp of the merge.
    pub since: Timestamp,
    /// The stamp of its last fact.
    pub until: Timestamp,
    /// That fact.
    pub through: Sequence,
}

impl Stretch {
    /// Whether a fact lies in it.
    #[must_use]
    pub fn holds(&self, sequence: Sequence, stamp: Timestamp) -> bool {
        self.since <= stamp && sequence <= self.through
    }

    /// From the earlier beginning to the later end.
    #[must_use]
    pub(super) fn with(self, other: Self) -> Self {
        Self {
            since: self.since.min(other.since),
            until: self.until.max(other.until),
            through: self.through.max(other.through),
        }
    }

    pub(super) fn spans(&self, stamp: Timestamp) -> bool {
        (self.since..=self.until).contains(&stamp)
    }
}
