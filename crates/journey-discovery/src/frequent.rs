//! Rows of steps by how often they were walked, in bounded memory: the rarest are forgotten, and it
//! is known by how much that can have lowered a count.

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
    pub(crate) walks: BTreeMap<Vec<Name>, Walked>,
    /// No count lacks more cases.
    pub(crate) shortfall: u64,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Walked {
    #[serde(with = "mergeable")]
    pub(crate) tally: Tally,
    pub(crate) n_times: u64,
    pub(crate) n_reached: u64,
    pub(crate) total_ms: u64,
}

/// A case while it is counted.
pub(crate) struct Passage {
    pub(crate) case: Case,
    pub(crate) n_examples: usize,
    pub(crate) has_reached: bool,
    /// It may still go on.
    pub(crate) is_open: bool,
}

impl Frequent {
    pub(crate) fn count(&mut self, steps: &[Name], took: TimeSpan, passage: &Passage) {
        let walked = match self.walks.get_mut(steps) {
            Some(walked) => walked,
            None => self.walks.entry(steps.to_vec()).or_default(),
        };
        let is_new = walked.tally.count(&passage.case, passage.n_examples);
        walked.n_reached += u64::from(is_new && passage.has_reached);
        walked.n_times += 1;
        walked.total_ms = walked.total_ms.saturating_add(took.ms().unsigned_abs());
        self.forget();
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
        self.forget();
    }

    fn forget(&mut self) {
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
