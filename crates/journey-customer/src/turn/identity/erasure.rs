//! An erasure as the journal has it: the person first, then every identifier. What lies in files goes
//! when replicas meet [`IdentityFact::Forgotten`].

use journey_types::{Sequence, Timestamp};

use crate::turn::Turn;
use crate::{
    Closing, EffectFact, Ending, Erasure, Holdings, IdentityFact, IncidentFact, ParcelBody,
    Rejection, SetAside,
};

impl Turn<'_> {
    /// Refuses what would bring an erased person back.
    ///
    /// # Errors
    /// For a tombstone, and for what occurred before an erasure.
    pub(crate) fn refuse_erased(&self, occurred_at: Timestamp) -> Result<(), Rejection> {
        let erasure = &self.state.identity.erasure;
        match erasure
            .erased_at
            .filter(|at| erasure.is_tombstone || occurred_at < *at)
        {
            Some(at) => Err(Rejection::Erased { at }),
            None => Ok(()),
        }
    }

    /// Everything ends by facts of its own, so that counts stay right.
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
        }
        self.unlearn();
        self.discard_set_aside();
        self.ask_to_disown();
        let members = self.state.identity.merges.members.clone();
        self.set_holdings(Holdings::default(), self.state.next_instance);
        self.record(IdentityFact::LinkSet { link: None });
        self.leave_conditions();
        for (id, member) in members {
            self.send(
                &id,
                ParcelBody::Forget {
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

    /// Tells those whom a wrong merge gave her events, unless they are erased with her.
    fn ask_to_disown(&mut self) {
        let merges = &self.state.identity.merges;
        let own = merges.members.keys().chain([&self.state.key.customer]);
        let identifiers: Vec<_> = own.cloned().collect();
        for other in merges.split_from.clone() {
            if !identifiers.contains(&other) {
                let identifiers = identifiers.clone();
                self.send(&other, ParcelBody::Disown { identifiers });
            }
        }
    }

    /// An identifier that follows somebody else by now only loses its past.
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
            self.discard_set_aside();
            self.forget_past(self.state.identity.erasure);
        }
    }

    fn forget_past(&mut self, erasure: Erasure) {
        let forgets_after = Some(self.state.last_sequence);
        self.record(IdentityFact::ErasureSet(Erasure {
            forgets_after,
            ..erasure
        }));
    }

    fn discard_set_aside(&mut self) {
        let incidents = self.state.incidents.clone();
        let letters = incidents
            .dead_letters
            .iter()
            .map(|(effect, it)| (SetAside::DeadLetter(*effect), it.size_bytes));
        let commands = incidents
            .quarantined
            .iter()
            .map(|(entry, it)| (SetAside::Command(*entry), it.size_bytes));
        for (what, size_bytes) in letters.chain(commands) {
            self.record(IncidentFact::Closed {
                what,
                how: Closing::Discarded,
                size_bytes,
            });
        }
    }

    /// # Errors
    /// While the erasure has not reached all identifiers of the person.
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
            self.note_standing();
        }
        Ok(())
    }
}
