//! Numeric ids and counters. Each is a newtype, so that they cannot be mixed up.

use std::fmt;

macro_rules! number {
    ($(#[$doc:meta])* $name:ident($inner:ty)) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
        pub struct $name($inner);

        impl $name {
            /// Wraps the number; every value is valid.
            #[must_use]
            pub const fn new(number: $inner) -> Self {
                Self(number)
            }

            /// The number.
            #[must_use]
            pub const fn get(self) -> $inner {
                self.0
            }

            /// Returns the next number.
            ///
            /// # Panics
            /// On overflow, which no counter reaches in practice.
            #[must_use]
            pub const fn next(self) -> Self {
                Self(self.0.checked_add(1).expect("counter range is never exhausted"))
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(formatter)
            }
        }
    };
}

number!(
    /// A partition of the customers. Raft group 0 is the metadata group, and partition p is group p
    /// + 1.
    PartitionId(u32)
);
number!(
    /// A node's id: the metadata log index at which it joined, so ids are never reused. The node
    /// that creates the cluster is 1.
    NodeId(u64)
);
number!(
    /// A position in one partition's journal: the index of its Raft entry, starting at 1.
    Lsn(u64)
);
number!(
    /// A leader's session: the journal index of the `SessionOpened` entry that began it.
    SessionId(u64)
);
number!(
    /// The number of a batch inside its session: 1, 2, 3 …
    BatchNumber(u64)
);
number!(
    /// The sequence number of a customer's journal event, starting at 1.
    Sequence(u64)
);
number!(
    /// Distinguishes the customers that had one ID: an erased customer who returns is a new
    /// generation, with a larger number. Part of every [`crate::EffectId`].
    Generation(u64)
);
number!(
    /// The number of a customer's journey instance across all journeys, starting at 1.
    InstanceNumber(u64)
);
number!(
    /// Version of a journey: 1, 2, 3 … per journey id.
    DefinitionVersion(u32)
);
number!(
    /// Version of a content document: 1, 2, 3 … per content id.
    ContentVersion(u32)
);
number!(
    /// The number of a publish. A catalog contains all publishes up to and including its revision.
    /// 0 is the empty catalog.
    CatalogRevision(u64)
);
number!(
    /// Identifies a backup by a marker in every partition's journal. Later marks are larger.
    BackupMark(u64)
);
number!(
    /// Identifies a history aggregate: a stable hash of its event name, filter and property.
    AggregateId(u64)
);
number!(
    /// Identifies a continuously evaluated condition: a stable hash of its text and its journey.
    ConditionId(u64)
);
number!(
    /// Changes with each restore from backup, so that effect ids of two incarnations of a cluster
    /// differ.
    Incarnation(u32)
);

impl Incarnation {
    /// The low 16 bits, which is all that fits into a message token.
    #[must_use]
    pub const fn short(self) -> u16 {
        let [_, _, high, low] = self.get().to_be_bytes();
        u16::from_be_bytes([high, low])
    }
}
