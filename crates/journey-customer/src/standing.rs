//! Standing conditions as a customer meets them: segments that they are in, journeys that they
//! qualify for.
//!
//! Whatever a condition reads has it looked at in the same turn, so one that is not here does not
//! hold, and nobody keeps anything for conditions that they do not meet.

pub(crate) mod fact;
pub(crate) mod pending;
mod queries;

use std::collections::{BTreeMap, BTreeSet};

use journey_types::{ConditionId, Timestamp};

use crate::measure::Measure;
use crate::part::{Empty, MeasureInMemory};

/// What is known of the conditions that every customer is held against.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Standing {
    /// Those that hold.
    pub met: BTreeSet<ConditionId>,
    /// When one is looked at again by itself, because time alone may change it.
    pub looks: BTreeMap<ConditionId, Timestamp>,
    /// The newest bulk operation when the customer last changed. Sweeps skip it and earlier ones.
    /// Before stored format 4, it is recorded only during the operation's sweep.
    pub operation: u32,
}

impl Standing {
    /// When a condition is looked at again by itself.
    #[must_use]
    pub fn next_look_at(&self) -> Option<Timestamp> {
        self.looks.values().min().copied()
    }
}

impl Empty for Standing {
    const EMPTY: &'static Self = &Self {
        met: BTreeSet::new(),
        looks: BTreeMap::new(),
        operation: 0,
    };
}

impl Measure for ConditionId {
    fn size_bytes(&self) -> usize {
        size_of::<Self>() + 1
    }
}

impl Measure for BTreeMap<ConditionId, Timestamp> {
    fn size_bytes(&self) -> usize {
        // With the framing of an entry.
        self.len() * (size_of::<ConditionId>() + 10)
    }
}

impl Measure for Standing {
    fn size_bytes(&self) -> usize {
        let met = self.met.iter().map(Measure::size_bytes);
        met.sum::<usize>()
            + self.looks.size_bytes()
            + usize::from(self.operation > 0) * size_of::<u32>()
    }
}

impl MeasureInMemory for Standing {
    fn memory_size_bytes(&self) -> usize {
        // The nodes of an ordered map are about two thirds full.
        2 * self.size_bytes()
    }
}
