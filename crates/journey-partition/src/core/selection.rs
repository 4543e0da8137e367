//! The selection of a sweep for new segments or launches, which gives a turn only to the customers
//! who match.
//!
//! ```text
//!   count     read the query index, and publish the sizes of the new segments
//!   select    read it again, and return the customers who need a turn, page by page
//! ```
//!
//! A new segment is usable after the count, because every turn first records the new conditions.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use journey_customer::kernel::{
    ConditionCount, CustomerState, DecideContext, SweepBaseline, SweepCounts, SweepFilter,
};
use journey_types::{ConditionId, CustomerKey};

use crate::core::limits::{CUSTOMERS_FILTERED_AT_ONCE, CUSTOMERS_SWEPT_AT_ONCE};
use crate::error::PartitionError;
use crate::reader::CommittedReader;
use crate::replica::CustomerScan;

/// The sizes of segments while a sweep runs.
#[derive(Debug, Default)]
pub(crate) struct InterimCounts {
    /// The sweep that is running.
    pub(crate) n_sweeps: u64,
    /// The conditions that the sweep does not affect.
    pub(crate) recorded: BTreeSet<ConditionId>,
    /// The counts of the conditions that are being recorded.
    pub(crate) scanned: BTreeMap<ConditionId, ConditionCount>,
}

/// The customers that one step of a sweep has read.
#[derive(Debug, Default)]
pub(crate) struct SweepPage {
    /// The customers who may need a turn.
    pub(crate) customers: Vec<CustomerKey>,
    /// The people that the sweep has passed, with or without a turn.
    pub(crate) n_visited: u64,
    pub(crate) is_last: bool,
    /// Whether the page has completed the sizes of all new segments.
    pub(crate) completes_count: bool,
}

/// The progress of a selection.
#[derive(Debug)]
pub(crate) struct Selection {
    filter: SweepFilter,
    scan: CustomerScan,
    counts: SweepCounts,
    /// The scan that follows the count, while the count runs.
    next_scan: Option<CustomerScan>,
    interim: Arc<InterimCounts>,
    /// Whether a backfill or a slot move has outdated the count.
    is_count_stale: bool,
}

impl Selection {
    /// Starts the selection for the sweep `n_sweeps`. Returns `None` if the reader has no index.
    pub(crate) fn new(
        filter: SweepFilter,
        baseline: &SweepBaseline,
        n_sweeps: u64,
        reader: &dyn CommittedReader,
    ) -> Option<Self> {
        Some(Self {
            scan: reader.scan_index()?,
            counts: filter.empty_counts(),
            next_scan: reader.scan_index().filter(|_| filter.has_new_conditions()),
            interim: Arc::new(InterimCounts {
                n_sweeps,
                recorded: baseline.conditions().clone(),
                scanned: BTreeMap::new(),
            }),
            is_count_stale: false,
            filter,
        })
    }

    pub(crate) const fn interim_counts(&self) -> &Arc<InterimCounts> {
        &self.interim
    }

    /// Withdraws the counts for the rest of the sweep.
    pub(crate) fn invalidate_counts(&mut self) {
        if !std::mem::replace(&mut self.is_count_stale, true) {
            self.publish(BTreeMap::new());
        }
    }

    /// Reads the next customers. `context_of` returns the context of a customer's next turn.
    pub(crate) fn next_page<'c>(
        &mut self,
        context_of: impl Fn(&CustomerState) -> DecideContext<'c>,
    ) -> Result<SweepPage, PartitionError> {
        let mut page = SweepPage::default();
        for _ in 0..CUSTOMERS_FILTERED_AT_ONCE {
            let Some(customer) = self.scan.next().transpose()? else {
                page.is_last = !self.begin_selecting();
                let mut counts = self.interim.scanned.values().peekable();
                page.completes_count =
                    !page.is_last && counts.peek().is_some() && counts.all(|it| it.is_usable);
                if page.is_last || page.completes_count {
                    break;
                }
                continue;
            };
            let Some(state) = customer.projected(self.filter.projection())? else {
                continue;
            };
            let context = context_of(&state);
            let is_selected = self.filter.selects(&state, &context, &mut self.counts);
            if self.next_scan.is_none() {
                page.n_visited += 1;
                page.customers.extend(is_selected.then_some(state.key));
            }
            if page.customers.len() == CUSTOMERS_SWEPT_AT_ONCE {
                break;
            }
        }
        Ok(page)
    }

    /// Ends the count, if it is running. Returns whether a second scan follows.
    fn begin_selecting(&mut self) -> bool {
        let Some(scan) = self.next_scan.take() else {
            return false;
        };
        let counts = std::mem::take(&mut self.counts);
        // One page is recorded at once, and the recorded counts follow later changes.
        if counts.n_selected > CUSTOMERS_SWEPT_AT_ONCE as u64 && !self.is_count_stale {
            self.publish(counts.conditions);
        }
        self.scan = scan;
        counts.n_selected > 0
    }

    fn publish(&mut self, scanned: BTreeMap<ConditionId, ConditionCount>) {
        self.interim = Arc::new(InterimCounts {
            n_sweeps: self.interim.n_sweeps,
            recorded: self.interim.recorded.clone(),
            scanned,
        });
    }
}
