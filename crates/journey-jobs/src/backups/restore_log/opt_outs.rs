//! Tracks the opt-outs of one partition that the oldest backup may lack.
//!
//! A new leader scans its partition once. After that, it rereads only the customers whose consent
//! has changed. All methods block on disk reads.

use std::collections::BTreeMap;

use journey_backup::OptOut;
use journey_customer::CustomerState;
use journey_partition::{PartitionError, PartitionHandle};
use journey_types::{CustomerKey, Timestamp};

/// Customers in one piece of the scan, after which the job rests.
const SCAN_PAGE_SIZE: usize = 1_024;

/// The opt-outs of a partition that this node leads.
#[derive(Debug, Clone, Default)]
pub(super) struct OptOuts {
    by_customer: BTreeMap<CustomerKey, Vec<OptOut>>,
    /// The last customer that the scan has read.
    scanned_through: Option<CustomerKey>,
    /// Whether the scan has finished, so that no opt-out is missing.
    pub(super) is_complete: bool,
    /// Whether the opt-outs have changed since they were written.
    pub(super) is_dirty: bool,
}

impl OptOuts {
    /// Scans one page. Customers without a turn since `oldest` are the same in all backups.
    pub(super) fn scan_page(
        &mut self,
        handle: &PartitionHandle,
        oldest: Timestamp,
    ) -> Result<(), PartitionError> {
        let mut n_read = 0;
        let scan = handle.scan(self.scanned_through.as_ref());
        for customer in scan.take(SCAN_PAGE_SIZE) {
            let customer = customer?;
            let state = customer.state()?.filter(|state| state.stamp >= oldest);
            self.set(customer.key(), state.as_deref());
            self.scanned_through = Some(customer.key().clone());
            n_read += 1;
        }
        self.is_complete = n_read < SCAN_PAGE_SIZE;
        self.is_dirty = true;
        Ok(())
    }

    /// Rereads the customers whose consent has changed. After an erasure, it rereads all listed
    /// customers, so that the erased ones leave the log.
    pub(super) fn follow(
        &mut self,
        handle: &PartitionHandle,
        is_after_erasure: bool,
    ) -> Result<(), PartitionError> {
        let mut changes = handle.take_consent_changes();
        if changes.has_overflowed {
            (self.scanned_through, self.is_complete) = (None, false);
        }
        if is_after_erasure {
            changes.customers.extend(self.by_customer.keys().cloned());
        }
        for key in &changes.customers {
            self.set(key, handle.customer(key)?.as_deref());
        }
        Ok(())
    }

    /// Drops the opt-outs that every backup contains, and returns the others.
    pub(super) fn since(&mut self, oldest: Timestamp) -> Vec<OptOut> {
        let is_needed = |it: &OptOut| it.recorded_by_ms >= oldest.unix_ms();
        self.by_customer.retain(|_, all| all.iter().any(is_needed));
        self.by_customer.values().flatten().cloned().collect()
    }

    fn set(&mut self, key: &CustomerKey, state: Option<&CustomerState>) {
        let state = state.filter(|it| !it.has_expired());
        let opt_outs = state.map(explicit_opt_outs).unwrap_or_default();
        if opt_outs.is_empty() {
            self.is_dirty |= self.by_customer.remove(key).is_some();
        } else {
            self.by_customer.insert(key.clone(), opt_outs);
            self.is_dirty = true;
        }
    }
}

/// Implicit answers are left out, because the customer's next event repeats them.
fn explicit_opt_outs(state: &CustomerState) -> Vec<OptOut> {
    let answers = state.contact.consents.iter();
    let opt_outs = answers.filter(|(scope, answer)| !scope.is_implicit && !answer.is_granted);
    // A backup from before a merge has each identifier as a customer of its own.
    let identifiers = || [&state.key.customer].into_iter().chain(state.identifiers());
    let logged = opt_outs.flat_map(|(scope, answer)| {
        identifiers().map(|customer| OptOut {
            workspace: state.key.workspace.to_string(),
            customer: customer.to_string(),
            purpose: scope.purpose.clone(),
            channel: scope.channel.as_ref().map(ToString::to_string),
            answered_at_ms: answer.answered_at.unix_ms(),
            recorded_by_ms: state.stamp.unix_ms(),
        })
    });
    logged.collect()
}
