//! Collects the customers whose refusals, merges or erasures may have changed, for the restore log.

use std::collections::BTreeSet;

use journey_customer::identity::IdentityFact;
use journey_customer::kernel::FactBody;
use journey_customer::messaging::{AddressFact, ContactFact};
use journey_types::CustomerKey;

use super::Replica;
use crate::limits::CONSENT_CHANGES_MAX;

/// The changes that a replica has applied since they were last taken.
#[derive(Debug, Default)]
pub struct ConsentChanges {
    /// The customers and address records that may have an entry in the restore log.
    pub customers: BTreeSet<CustomerKey>,
    /// Address records without restrictions, of which few have had any. Beyond the limit, a lifted
    /// suppression stays in the log.
    pub unrestricted: BTreeSet<CustomerKey>,
    /// Whether there were too many, so that `customers` is incomplete.
    pub has_overflowed: bool,
}

impl ConsentChanges {
    pub(super) fn note(&mut self, customer: &CustomerKey, fact: &FactBody) {
        let is_change = if let FactBody::Contact(ContactFact::ConsentAnswered { scope, .. }) = fact
        {
            !scope.is_implicit
        } else if let FactBody::Address(AddressFact::RecordSet(record)) = fact {
            let restrictions = &record.restrictions;
            let is_free = restrictions.suppressions.is_empty() && restrictions.opt_outs.is_empty();
            if is_free && self.unrestricted.len() < CONSENT_CHANGES_MAX {
                self.unrestricted.insert(customer.clone());
            }
            !is_free
        } else {
            use IdentityFact::{ErasureSet, HoldingsSet, LinkSet};
            matches!(
                fact,
                FactBody::Identity(HoldingsSet { .. } | LinkSet { .. } | ErasureSet(_))
            )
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
