//! Journals an erasure: first the person, then every identifier. Replicas remove the data from
//! files when they apply [`IdentityFact::Forgotten`].

pub(crate) mod expiry;
mod pseudonymize;
pub(crate) mod redaction;
mod retention;
pub(crate) mod tombstone;

use std::collections::BTreeSet;
use std::sync::Arc;

use journey_types::{CustomerId, CustomerKey, MessageStatus, Sequence, Timestamp};

use self::tombstone::TombstoneData;
use super::fact::IdentityFact;
use super::merge::holdings::Holdings;
use super::state::Erasure;
use crate::journeys::Ending;
use crate::kernel::{Rejection, RelayBody, RelayMessage, Turn};
use crate::messaging::{
    AddressChange, AddressRequest, Closing, EffectFact, IncidentFact, IncidentRef, Incidents,
    recall,
};

impl Turn<'_> {
    /// Ends each instance, effect and incident with its own fact, so that counts stay correct.
    pub(crate) fn erase(&mut self) {
        // A restore repeats the erasure of a customer whom it knows only by pseudonym.
        if self.state.key.customer.is_pseudonym() {
            self.record(IdentityFact::ErasureSet(Erasure {
                is_tombstone: true,
                erased_at: Some(self.stamp),
                forgotten: Some((self.state.last_sequence, self.stamp)),
                ..Erasure::default()
            }));
            return;
        }
        let first = |turn: &Self| turn.state.instances.values().next().cloned();
        while let Some(instance) = first(self) {
            self.end(&instance, Ending::Exited(Ending::ERASED.to_owned()));
        }
        for row in self.state.outbox.clone().values() {
            let message = row.message_ref().filter(|_| !row.is_in_flight(self.stamp));
            self.record(EffectFact::Withdrawn {
                effect: row.effect,
                reason: Ending::ERASED.to_owned(),
                stays: false,
                message,
            });
            self.track(row, MessageStatus::Withdrawn, Ending::ERASED);
        }
        self.unlearn();
        self.discard_incidents();
        self.request_redaction();
        let members = self.state.identity.merges.members.clone();
        self.set_holdings(Holdings::default(), self.state.next_instance);
        self.record(IdentityFact::LinkSet { link: None });
        self.clear_conditions();
        for (id, member) in members {
            self.send(
                &id,
                RelayBody::Forget {
                    link: (!member.is_former).then_some(member.link),
                },
            );
        }
        let erased_at = Some(self.stamp);
        self.erase_history(Erasure {
            is_tombstone: true,
            erased_at,
            ..self.state.identity.erasure
        });
    }

    /// Erases without notifying anybody, because the deletion of the workspace reaches every
    /// customer and address record. The erasure is dated to the start of that deletion, so it does
    /// not block the id afterwards.
    pub(crate) fn erase_with_workspace(&mut self, started_at: Timestamp) {
        self.erase();
        let outgoing = self.state.identity.outgoing.iter();
        let numbers: Vec<Sequence> = outgoing.map(|it| it.number).collect();
        self.record_delivered(&numbers);
        self.record(IdentityFact::ErasureSet(Erasure {
            erased_at: Some(started_at),
            ..self.state.identity.erasure
        }));
    }

    /// Notifies customers who were once wrongly merged with this one, unless they are erased too.
    fn request_redaction(&mut self) {
        let key = &self.state.key;
        let own = self.state.identity.merges.members.keys();
        let own = own.chain([&key.customer]).map(|id| key.beside(id));
        let own = own.map(|it| it.pseudonym(self.context.cluster_key).customer);
        let identifiers: Vec<_> = own.collect();
        for other in self.split_off_ids() {
            let identifiers = identifiers.clone();
            self.send(&other, RelayBody::Redact { identifiers });
        }
    }

    /// The customers that were merged with this one and have been split off.
    fn split_off_ids(&self) -> BTreeSet<CustomerId> {
        let identity = &self.state.identity;
        let all = identity
            .merges
            .split_from
            .iter()
            .chain(identity.hosted.keys());
        all.filter(|id| !self.state.owns_past_of(id.as_str()))
            .cloned()
            .collect()
    }

    /// Removes the data of erased people, and notifies the customers that may have received it from
    /// this one.
    ///
    /// # Errors
    /// An outgoing relay message still names an erased person, so files would retain the id.
    pub(crate) fn redact_erased(&mut self, pseudonyms: &[CustomerId]) -> Result<(), Rejection> {
        let identity = &self.state.identity;
        if identity.erasure.is_tombstone {
            return Ok(());
        }
        let named = self
            .state
            .erased_among(self.context.cluster_key, pseudonyms);
        let names_one = |it: &Arc<RelayMessage>| it.identifiers().any(|id| named.contains_key(id));
        if identity.outgoing.iter().any(names_one) {
            return Err(Rejection::not_now(
                "an earlier cross-partition message still names the erased customer",
            ));
        }
        let stretch = identity.merge_period(&named);
        let shared = self.state.filter_incidents(&named, true);
        let mut holdings = Holdings::of(&self.state);
        recall::include_stored(self, &mut holdings.contact);
        let identity = &self.state.identity;
        holdings.redact_erased(&named, stretch);
        // This terminates: links lead to stronger identifiers, and each drops the ids only once.
        let mut others = if holdings.merges == identity.merges {
            BTreeSet::new()
        } else {
            self.split_off_ids()
        };
        // Former members from the same period left with messages that may quote the erased person.
        let overlapping = identity.hosted.iter().filter(|(id, period)| {
            stretch.is_some_and(|it| it.overlaps(period)) && !self.state.owns_past_of(id.as_str())
        });
        others.extend(overlapping.map(|(id, _)| id.clone()));
        others.extend(self.state.merged_into().cloned());
        others.retain(|id| !named.contains_key(id));
        self.discard(&shared);
        self.set_holdings(holdings, self.state.next_instance);
        let identifiers = pseudonyms.to_vec();
        for other in others {
            let identifiers = identifiers.clone();
            self.send(&other, RelayBody::Redact { identifiers });
        }
        self.record(IdentityFact::Redacted { identifiers, named });
        Ok(())
    }

    /// Erases a merged identifier. If it has since been relinked, erases only its history.
    pub(crate) fn forget(&mut self, link: Option<Sequence>) {
        if self
            .state
            .identity
            .link
            .as_ref()
            .is_some_and(|it| Some(it.number) == link)
        {
            self.erase();
        } else {
            self.discard_incidents();
            self.erase_history(self.state.identity.erasure);
        }
    }

    fn erase_history(&mut self, erasure: Erasure) {
        self.remove_addresses(&AddressChange::Erase);
        let forgets_after = Some(self.state.last_sequence);
        self.record(IdentityFact::ErasureSet(Erasure {
            forgets_after,
            is_expiry: false,
            ..erasure
        }));
    }

    /// Pseudonymizes a tombstone once it has no outgoing messages or incidents.
    pub(crate) fn pseudonymize_if_done(&mut self) {
        let identity = &self.state.identity;
        if identity.erasure.is_tombstone
            && !self.state.key.customer.is_pseudonym()
            && identity.outgoing.is_empty()
            && *self.state.incidents == Incidents::default()
        {
            self.record(IdentityFact::Pseudonymized(Arc::new(TombstoneData::of(
                &self.state,
            ))));
        }
    }

    fn discard_incidents(&mut self) {
        self.discard(&self.state.incidents.clone());
    }

    fn discard(&mut self, incidents: &Incidents) {
        let letters = incidents
            .dead_letters
            .iter()
            .map(|(effect, it)| (IncidentRef::DeadLetter(*effect), it.size_bytes));
        let commands = incidents
            .quarantined
            .iter()
            .map(|(entry, it)| (IncidentRef::Command(*entry), it.size_bytes));
        for (what, size_bytes) in letters.chain(commands) {
            self.record(IncidentFact::Closed {
                what,
                how: Closing::Discarded,
                size_bytes,
            });
        }
    }

    /// # Errors
    /// The erasure has not yet reached all identifiers of the person.
    pub(crate) fn readmit(&mut self) -> Result<(), Rejection> {
        let erasure = self.state.identity.erasure;
        if erasure.is_tombstone {
            if erasure.forgets_after.is_some() {
                return Err(Rejection::not_now(
                    "its erasure has not reached all identifiers yet",
                ));
            }
            self.record(IdentityFact::ErasureSet(Erasure {
                is_tombstone: false,
                ..erasure
            }));
            self.skip_earlier_operations();
            self.store_all_conditions();
        }
        Ok(())
    }
}

/// Has replicas and backups rewrite the record, so that no file keeps the erased customer's id.
pub(crate) fn shred(turn: &mut Turn<'_>, customer: &CustomerId, request: &AddressRequest) {
    let erased = CustomerKey {
        workspace: request.workspace.clone(),
        customer: customer.clone(),
    };
    turn.record(IdentityFact::Redacted {
        identifiers: vec![erased.pseudonym(turn.context.cluster_key).customer],
        named: std::collections::BTreeMap::new(),
    });
}
