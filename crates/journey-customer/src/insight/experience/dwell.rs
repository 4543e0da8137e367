//! Dwell times per page. A partition's leader learns them from its own customers and keeps them in
//! memory. Facts record the conclusions that `decide` draws from them.

use std::collections::BTreeMap;

use journey_types::{TimeSpan, WorkspaceId};

use super::fact::CareFact;
use crate::kernel::limits::{DWELL_CASES_MIN, DWELL_PAGES_MAX};
use crate::kernel::{Fact, FactBody};

/// A histogram of dwell times for each workspace and page.
#[derive(Debug, Clone, Default)]
pub struct DwellTimes(BTreeMap<(WorkspaceId, String), BTreeMap<u32, u64>>);

impl DwellTimes {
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
            // Evict the less visited half: URLs that contain ids never collect enough samples.
            let mut sizes: Vec<u64> = self.0.values().map(|it| it.values().sum()).collect();
            let (_, median, _) = sizes.select_nth_unstable(DWELL_PAGES_MAX / 2);
            self.0.retain(|_, it| it.values().sum::<u64>() > *median);
        }
    }

    /// Whether a dwell time exceeds the page's 95th percentile.
    pub(super) fn is_long(&self, workspace: &WorkspaceId, page: &str, span: TimeSpan) -> bool {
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

/// The histogram bucket of a duration in tenths of a second: eight buckets per doubling.
fn class_of(span: TimeSpan) -> u32 {
    u128::from(span.ms().unsigned_abs() / 100 + 1)
        .saturating_pow(8)
        .ilog2()
}
