//! Collects the customers whose opt-outs may have changed, for the restore log.

use std::collections::BTreeSet;

use journey_customer::{ContactFact, FactBody, IdentityFact};
use journey_types::CustomerKey;

use super::Replica;
use crate::limits::CONSENT_CHANGES_MAX;

/// The changes that a replica has applied since they were last taken.
#[derive(Debug, Default)]
pub struct ConsentChanges {
    /// The customers who gave an explicit answer, or whose answers a merge or split has replaced.
    pub customers: BTreeSet<CustomerKey>,
    /// Whether there were too many, so that `customers` is incomplete.
    pub has_overflowed: bool,
}

impl ConsentChanges {
    pub(super) fn note(&mut self, customer: &CustomerKey, fact: &FactBody) {
        let is_change = if let FactBody::Contact(ContactFact::ConsentAnswered { scope, .. }) = fact
        {
            !scope.is_implicit
        } else {
            matches!(fact, FactBody::Identity(IdentityFact::HoldingsSet { .. }))
        };
        if !is_change {
            return;
        }
        if self.customers.len() < CONSENT_CHANGES_MAX {
            self.customers.insert(customer.clone());
        } else {
            self.has_overflowed = true;
        }
    }
}

impl Replica {
    pub(crate) fn take_consent_changes(&mut self) -> ConsentChanges {
        std::mem::take(&mut self.consent_changes)
    }
}
