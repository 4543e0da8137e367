//! The period during which a customer hosted another identifier.

use journey_types::{Sequence, Timestamp};

/// A period in which a customer received the events of another identifier.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Stretch {
    /// The stamp of the merge.
    pub since: Timestamp,
    /// The stamp of the period's last fact.
    pub until: Timestamp,
    /// The sequence number of that fact.
    pub through: Sequence,
}

impl Stretch {
    /// Whether the period contains a fact.
    #[must_use]
    pub fn holds(&self, sequence: Sequence, stamp: Timestamp) -> bool {
        self.since <= stamp && sequence <= self.through
    }

    /// The smallest period that covers both.
    #[must_use]
    pub(super) fn with(self, other: Self) -> Self {
        Self {
            since: self.since.min(other.since),
            until: self.until.max(other.until),
            through: self.through.max(other.through),
        }
    }

    /// Whether the two periods have an instant in common.
    pub(crate) fn overlaps(&self, other: &Self) -> bool {
        self.since <= other.until && other.since <= self.until
    }

    pub(super) fn spans(&self, stamp: Timestamp) -> bool {
        (self.since..=self.until).contains(&stamp)
    }
}
