//! The data kept for an erased identifier: counters and timestamps, but not the id.
//!
//! Replicas store it as a customer whose id is a pseudonym, and rebuild the tombstone from it when
//! a request names the id.

use std::collections::{BTreeMap, BTreeSet};

use journey_types::{
    CustomerKey, DefinitionVersion, Generation, InstanceNumber, JourneyId, Sequence, Timestamp,
};

use crate::identity::state::Erasure;
use crate::kernel::CustomerState;
use crate::messaging::{AddressBook, Contact};

/// The data that a tombstone needs to reject late input and to resume after readmission.
#[derive(Debug, Clone, PartialEq)]
pub struct TombstoneData {
    /// Its generation.
    pub generation: Generation,
    /// The number that its next instance gets.
    pub next_instance: InstanceNumber,
    /// The number that its next segment of event ids gets.
    pub next_id_segment: u64,
    /// The last operation applied.
    pub operation: u32,
    /// The erasure status.
    pub erasure: Erasure,
    /// As [`crate::identity::state::Identity::received`].
    pub received: BTreeMap<u64, (Sequence, Timestamp)>,
    /// As [`crate::identity::state::Identity::moved_versions`].
    pub moved_versions: Option<(Timestamp, BTreeSet<(JourneyId, DefinitionVersion)>)>,
    /// The opt-outs of an expired customer.
    pub opt_outs: Option<Box<Contact>>,
    /// The hashed addresses of an expired customer, which a later erasure must reach.
    pub addresses: Option<AddressBook>,
}

impl TombstoneData {
    /// Extracts the remains of a tombstone.
    #[must_use]
    pub fn of(state: &CustomerState) -> Self {
        Self {
            generation: state.generation,
            next_instance: state.next_instance,
            next_id_segment: state.dedupe.next_segment,
            operation: state.conditions.operation,
            erasure: state.identity.erasure,
            received: state.identity.received.clone(),
            moved_versions: state.identity.moved_versions.clone(),
            opt_outs: state.contact.opt_outs().filter(|_| state.has_expired()),
            addresses: Some(&state.addresses.book)
                .filter(|book| state.has_expired() && book.records().next().is_some())
                .cloned(),
        }
    }

    /// Rebuilds the tombstone for `key`, as of a fact and its stamp.
    #[must_use]
    pub fn tombstone(
        &self,
        key: CustomerKey,
        last_sequence: Sequence,
        stamp: Timestamp,
    ) -> CustomerState {
        let mut state = CustomerState::new(key);
        (state.last_sequence, state.stamp) = (last_sequence, stamp);
        (state.generation, state.next_instance) = (self.generation, self.next_instance);
        state.dedupe.next_segment = self.next_id_segment;
        state.conditions.operation = self.operation;
        state.identity.erasure = self.erasure;
        state.identity.received.clone_from(&self.received);
        state
            .identity
            .moved_versions
            .clone_from(&self.moved_versions);
        if let Some(opt_outs) = &self.opt_outs {
            state.contact = Contact::clone(opt_outs).into();
        }
        if let Some(book) = &self.addresses {
            state.addresses.book = book.clone();
        }
        state
    }
}
