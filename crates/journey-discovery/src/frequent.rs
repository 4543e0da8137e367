//! Counts step sequences in bounded memory. The rarest are evicted, and the resulting undercount
//! has a known bound.

use std::collections::BTreeMap;

use journey_types::TimeSpan;
use serde::{Deserialize, Serialize};

use crate::encoding::pairs;
use crate::limits::WALKS_MAX;
use crate::names::Name;
use crate::tally::{Case, Tally, mergeable};

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Frequent {
    #[serde(with = "pairs")]
    pub(crate) walks: BTreeMap<Vec<Name>, WalkSums>,
    /// The maximum number of cases that any count is missing.
    pub(crate) shortfall: u64,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct WalkSums {
    #[serde(with = "mergeable")]
    pub(crate) tally: Tally,
    pub(crate) n_times: u64,
    pub(crate) n_reached: u64,
    pub(crate) total_ms: u64,
}

/// The case that is being counted.
pub(crate) struct CaseContext {
    pub(crate) case: Case,
    pub(crate) n_examples: usize,
    pub(crate) has_reached: bool,
    /// Whether the case may still continue.
    pub(crate) is_open: bool,
}

impl Frequent {
    pub(crate) fn count(&mut self, steps: &[Name], took: TimeSpan, context: &CaseContext) {
        let walk_sums = match self.walks.get_mut(steps) {
            Some(walk_sums) => walk_sums,
            None => self.walks.entry(steps.to_vec()).or_default(),
        };
        let is_new = walk_sums.tally.count(&context.case, context.n_examples);
        walk_sums.n_reached += u64::from(is_new && context.has_reached);
        walk_sums.n_times += 1;
        walk_sums.total_ms = walk_sums.total_ms.saturating_add(took.ms().unsigned_abs());
        self.evict();
    }

    pub(crate) fn add(&mut self, other: &Self, n_examples: usize) {
        for (steps, theirs) in &other.walks {
            let ours = self.walks.entry(steps.clone()).or_default();
            ours.tally.add(&theirs.tally, n_examples);
            ours.n_times += theirs.n_times;
            ours.n_reached += theirs.n_reached;
            ours.total_ms = ours.total_ms.saturating_add(theirs.total_ms);
        }
        self.shortfall += other.shortfall;
        self.evict();
    }

    fn evict(&mut self) {
        if self.walks.len() <= WALKS_MAX {
            return;
        }
        let mut counts: Vec<u64> = self.walks.values().map(|it| it.tally.cases).collect();
        let median_idx = counts.len() / 2;
        let median = *counts.select_nth_unstable(median_idx).1;
        self.walks.retain(|_, it| it.tally.cases > median);
        self.shortfall += median;
    }
}
