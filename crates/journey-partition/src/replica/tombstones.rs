//! The tombstones of erased customers, which are stored under their pseudonyms.
//!
//! ```text
//!   Pseudonymized ─► the tombstone is stored as the customer `erased:…` in the same slot;
//!                    shredding removes the rows of the original ID
//!   a read        ─► an ID without rows is looked up under its pseudonym
//!   Exhumed       ─► the ID has rows again: until the next pseudonymization, or permanently
//!                    if the customer is readmitted
//! ```

use std::sync::Arc;

use journey_codec::Turn;
use journey_customer::identity::{IdentityFact, TombstoneData};
use journey_customer::kernel::{CustomerState, Fact, FactBody};
use journey_types::{CustomerKey, Lsn, Sequence};

use super::Replica;
use super::place::Place;
use super::reads::was_created;
use crate::body::Body;
use crate::error::PartitionError;

impl Replica {
    /// The tombstone of an id that has no rows, if it was erased.
    pub(super) fn tombstone_of(
        &self,
        customer: &CustomerKey,
    ) -> Result<Option<Arc<CustomerState>>, PartitionError> {
        let place = Place::of(&self.cluster_key, &customer.pseudonym(&self.cluster_key));
        let tombstone = self.state_as_it_lies(&place)?.filter(|it| was_created(it));
        Ok(tombstone.map(|tombstone| {
            let (sequence, stamp) = (tombstone.last_sequence, tombstone.stamp);
            let mut state =
                TombstoneData::of(&tombstone).tombstone(customer.clone(), sequence, stamp);
            state.identity.is_pseudonymized = true;
            Arc::new(state)
        }))
    }

    /// Updates the tombstones, counts and erasure index for an identity fact.
    pub(super) fn note_erasure(
        &mut self,
        lsn: Lsn,
        customer: &CustomerKey,
        event: &Fact,
        fact: &IdentityFact,
    ) -> Result<(), PartitionError> {
        if let IdentityFact::Pseudonymized(remains) = fact {
            self.control.n_erased += u64::from(!remains.erasure.is_expiry);
            let pseudonym = customer.pseudonym(&self.cluster_key);
            self.put_tombstone(
                lsn,
                remains.tombstone(pseudonym, event.sequence, event.stamp),
            )?;
        } else if let IdentityFact::ErasureSet(erasure) = fact
            && erasure.forgets_after.is_none()
            && customer.customer.is_pseudonym()
        {
            // A restore has created this tombstone directly.
            self.control.n_erased += u64::from(erasure.is_tombstone && !erasure.is_expiry);
        } else if let IdentityFact::TombstoneSet(remains) = fact
            && !remains.erasure.is_expiry
        {
            // A restore by an earlier release did not count the tombstones of later erasures.
            self.control.n_erased = self.control.n_erased.saturating_sub(1);
        }
        if matches!(
            fact,
            IdentityFact::ErasureSet(_)
                | IdentityFact::Forgotten
                | IdentityFact::Pseudonymized(_)
                | IdentityFact::Redacted { .. }
        ) {
            self.index_erasure_step(customer)?;
            self.counts.forget(lsn, customer);
            self.remove_error_texts(lsn);
        }
        Ok(())
    }

    fn put_tombstone(&mut self, lsn: Lsn, tombstone: CustomerState) -> Result<(), PartitionError> {
        let place = Place::of(&self.cluster_key, &tombstone.key);
        let idx = self.at_hand(&place)?;
        self.change(lsn, idx, &place, |body, _| {
            *body = Body::of(Arc::new(tombstone));
            Ok(())
        })
    }
}

/// Returns the sequence number that the turn must follow. This is `last`, unless the customer's
/// rows are gone and the turn begins by restoring it from its tombstone.
pub(super) fn last_before(turn: &Turn, last: Sequence) -> Sequence {
    let is_exhumed =
        |fact: &&Fact| matches!(fact.body, FactBody::Identity(IdentityFact::TombstoneSet(_)));
    match turn.events.first().filter(is_exhumed) {
        Some(first) if last.get() == 0 => Sequence::new(first.sequence.get().saturating_sub(1)),
        Some(_) | None => last,
    }
}
