//! A customer's standing conditions, which define segment membership and qualification for
//! journeys.
//!
//! A condition is evaluated in the same turn in which its inputs change. A condition that is not
//! stored is therefore false, and customers store nothing for conditions that they do not meet.

pub(crate) mod fact;
pub(crate) mod failures;
pub(crate) mod pending;
pub(super) mod review;

use std::collections::{BTreeMap, BTreeSet};

use journey_types::{ConditionId, Timestamp};

use crate::kernel::{Empty, Measure, MeasureInMemory};

/// The customer's state for the conditions that are evaluated for every customer.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Conditions {
    /// The conditions that are true.
    pub met: BTreeSet<ConditionId>,
    /// The next evaluation time of each condition that time alone may change.
    pub rechecks: BTreeMap<ConditionId, Timestamp>,
    /// The newest bulk operation when the customer last changed. Sweeps skip it and earlier ones.
    /// Before stored format 4, it was recorded only during the operation's sweep.
    pub operation: u32,
}

impl Conditions {
    /// The time of the earliest scheduled evaluation.
    #[must_use]
    pub fn next_recheck_at(&self) -> Option<Timestamp> {
        self.rechecks.values().min().copied()
    }
}

impl Empty for Conditions {
    const EMPTY: &'static Self = &Self {
        met: BTreeSet::new(),
        rechecks: BTreeMap::new(),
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

impl Measure for Conditions {
    fn size_bytes(&self) -> usize {
        let met = self.met.iter().map(Measure::size_bytes);
        met.sum::<usize>()
            + self.rechecks.size_bytes()
            + usize::from(self.operation > 0) * size_of::<u32>()
    }
}

impl MeasureInMemory for Conditions {
    fn memory_size_bytes(&self) -> usize {
        // The nodes of an ordered map are about two thirds full.
        2 * self.size_bytes()
    }
}
