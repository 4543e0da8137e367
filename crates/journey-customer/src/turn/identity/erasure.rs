//! Journals an erasure: first the person, then every identifier. Replicas remove the data from
//! files when they apply [`IdentityFact::Forgotten`].

use std::collections::BTreeSet;
use std::sync::Arc;

use journey_types::{CustomerId, MessageStatus, Sequence, Timestamp};

use crate::address::AddressChange;
use crate::effect::fact::EffectFact;
use crate::identity::fact::IdentityFact;
use crate::identity::remains::Remains;
use crate::identity::{Erasure, Holdings, RelayBody, RelayMessage};
use crate::incident::fact::IncidentFact;
use crate::incident::{Closing, IncidentRef, Incidents};
use crate::instance::Ending;
use crate::rejection::Rejection;
use crate::turn::Turn;

impl Turn<'_> {
    /// Rejects input that would recreate an erased person.
    ///
    /// # Errors
    /// The customer is a tombstone, or the input occurred before an erasure.
    pub(crate) fn refuse_erased(&self, occurred_at: Timestamp) -> Result<(), Rejection> {
        let erasure = &self.state.identity.erasure;
        let (catalog, workspace) = (self.context.catalog, &self.state.key.workspace);
        match erasure
            .erased_at
            .filter(|at| !catalog.is_deleted_since(workspace, *at))
            .filter(|at| erasure.is_tombstone || occurred_at < *at)
        {
            Some(at) if erasure.is_tombstone => Err(Rejection::Erased { at }),
            Some(at) => Err(Rejection::BeforeErasure { at }),
            None => Ok(()),
        }
    }

    /// Ends each instance, effect and incident with its own fact, so that counts stay correct.
    pub(crate) fn erase(&mut self) {
        let first = |turn: &Self| turn.state.instances.values().next().cloned();
        while let Some(instance) = first(self) {
            self.end(&instance, Ending::Exited(Ending::ERASED.to_owned()));
        }
        for row in self.state.outbox.clone().values() {
            let message = row
                .message_ref()
                .filter(|_| !row.is_with_worker(self.stamp));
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
        self.ask_to_disown();
        let members = self.state.identity.merges.members.clone();
        self.set_holdings(Holdings::default(), self.state.next_instance);
        self.record(IdentityFact::LinkSet { link: None });
        self.leave_conditions();
        for (id, member) in members {
            self.send(
                &id,
                RelayBody::Forget {
                    link: (!member.is_former).then_some(member.link),
                },
            );
        }
        let erased_at = Some(self.stamp);
        self.forget_past(Erasure {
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
        self.note_delivered(&numbers);
        self.record(IdentityFact::ErasureSet(Erasure {
            erased_at: Some(started_at),
            ..self.state.identity.erasure
        }));
    }

    /// Notifies customers who were once wrongly merged with this one, unless they are erased too.
    fn ask_to_disown(&mut self) {
        let key = &self.state.key;
        let own = self.state.identity.merges.members.keys();
        let own = own.chain([&key.customer]).map(|id| key.beside(id));
        let own = own.map(|it| it.pseudonym(self.context.cluster_key).customer);
        let identifiers: Vec<_> = own.collect();
        for other in self.parted_from() {
            let identifiers = identifiers.clone();
            self.send(&other, RelayBody::Disown { identifiers });
        }
    }

    /// The customers that were merged with this one and have been split off.
    fn parted_from(&self) -> BTreeSet<CustomerId> {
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
    pub(crate) fn disown(&mut self, pseudonyms: &[CustomerId]) -> Result<(), Rejection> {
        let identity = &self.state.identity;
        if identity.erasure.is_tombstone {
            return Ok(());
        }
        let named = self.state.named_among(self.context.cluster_key, pseudonyms);
        let names_one = |it: &Arc<RelayMessage>| it.identifiers().any(|id| named.contains_key(id));
        if identity.outgoing.iter().any(names_one) {
            return Err(Rejection::not_now(
                "an earlier cross-partition message still names the erased customer",
            ));
        }
        let stretch = identity.stretch_of(&named);
        let shared = self.state.sift_incidents(&named, true);
        let mut holdings = Holdings::of(&self.state);
        holdings.disown(&named, stretch);
        // This terminates: links lead to stronger identifiers, and each drops the ids only once.
        let mut others = match holdings.merges == identity.merges {
            true => BTreeSet::new(),
            false => self.parted_from(),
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
            self.send(&other, RelayBody::Disown { identifiers });
        }
        self.record(IdentityFact::Disowned { identifiers, named });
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
            self.forget_past(self.state.identity.erasure);
        }
    }

    fn forget_past(&mut self, erasure: Erasure) {
        self.remove_addresses(&AddressChange::Erase);
        let forgets_after = Some(self.state.last_sequence);
        self.record(IdentityFact::ErasureSet(Erasure {
            forgets_after,
            is_expiry: false,
            ..erasure
        }));
    }

    /// Pseudonymizes a tombstone once it has no outgoing messages or incidents.
    pub(super) fn pseudonymize_if_done(&mut self) {
        let identity = &self.state.identity;
        if identity.erasure.is_tombstone
            && identity.outgoing.is_empty()
            && *self.state.incidents == Incidents::default()
        {
            self.record(IdentityFact::Pseudonymized(Arc::new(Remains::of(
                &self.state,
            ))));
        }
    }

    pub(super) fn discard_incidents(&mut self) {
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
            self.note_standing();
        }
        Ok(())
    }
}
