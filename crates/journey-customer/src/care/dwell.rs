//! How long people stay on each page. A partition's leader learns it from its own customers and keeps it in
//! memory: what `decide` makes of it stands in facts.

use std::collections::BTreeMap;

use journey_types::{TimeSpan, WorkspaceId};

use super::fact::CareFact;
use crate::fact::{Fact, FactBody};
use crate::limits::{DWELL_CASES_MIN, DWELL_PAGES_MAX};

/// By workspace and page: how many stays took about so long.
#[derive(Debug, Clone, Default)]
pub struct DwellNorms(BTreeMap<(WorkspaceId, String), BTreeMap<u32, u64>>);

impl DwellNorms {
    /// Learns from the facts of a turn.
    pub fn take(&mut self, workspace: &WorkspaceId, facts: &[Fact]) {
        for fact in facts {
            if let FactBody::Care(CareFact::Dwelt { page, span }) = &fact.body {
                *self
                    .0
                    .entry((workspace.clone(), page.clone()))
                    .or_default()
                    .entry(class_of(*span))
                    .or_default() += 1;
            }
        }
        if self.0.len() > DWELL_PAGES_MAX {
            // The rarer half goes: addresses with ids in them never come to enough cases.
            let mut sizes: Vec<u64> = self.0.values().map(|it| it.values().sum()).collect();
            let (_, median, _) = sizes.select_nth_unstable(DWELL_PAGES_MAX / 2);
            self.0.retain(|_, it| it.values().sum::<u64>() > *median);
        }
    }

    /// Whether a stay took longer than 95 of 100 there.
    pub(crate) fn is_long(&self, workspace: &WorkspaceId, page: &str, span: TimeSpan) -> bool {
        self.0
            .get(&(workspace.clone(), page.to_owned()))
            .is_some_and(|stays| {
                let (n_all, n_shorter): (u64, u64) = (
                    stays.values().sum(),
                    stays.range(..class_of(span)).map(|(_, n)| n).sum(),
                );
                n_all >= DWELL_CASES_MIN && n_shorter * 100 >= n_all * 95
            })
    }
}

/// Eight classes for each doubling, of tenths of a second.
fn class_of(span: TimeSpan) -> u32 {
    u128::from(span.ms().unsigned_abs() / 100 + 1)
        .saturating_pow(8)
        .ilog2()
}
