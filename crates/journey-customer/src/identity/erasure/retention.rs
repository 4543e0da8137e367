//! Expires an inactive customer, and lets an expired customer return.
//!
//! An expiry uses the facts of an erasure. Its tombstone differs in two ways: it keeps the
//! customer's opt-outs, and it accepts new events.

use journey_types::Sequence;

use super::expiry::Expiry;
use crate::identity::fact::IdentityFact;
use crate::identity::merge::holdings::Holdings;
use crate::identity::state::Erasure;
use crate::journeys::ConditionFact;
use crate::kernel::{EvaluationSubject, RelayBody, Turn};
use crate::messaging::{AddressChange, Contact};

impl Turn<'_> {
    /// Expires the customer if a rule matches in this turn, and no work is unfinished.
    pub(crate) fn expire_if_inactive(&mut self) -> Option<Expiry> {
        let (catalog, now) = (self.context.catalog, self.stamp);
        let (rule, _) = (self.state.due_retention_rules(catalog, now))
            .find(|(_, rule)| self.passes(rule.condition.as_ref(), EvaluationSubject::default()))?;
        let expiry = Expiry {
            rule: rule.clone(),
            postponed_by: self.state.unfinished_work(now),
        };
        if expiry.postponed_by.is_none() {
            self.expire_person();
        }
        Some(expiry)
    }

    /// Each merged identifier gets a copy of the opt-outs, because the person can return under any.
    fn expire_person(&mut self) {
        // Moves suppressions of an earlier stored format to the address records.
        self.sync_addresses();
        let opt_outs = self.state.contact.opt_outs();
        let members = self.state.identity.merges.members.clone();
        for (id, member) in members.iter().filter(|(_, it)| !it.is_former) {
            let (link, opt_outs) = (member.link, opt_outs.clone());
            self.send(id, RelayBody::Expire { link, opt_outs });
        }
        self.expire(opt_outs.as_deref());
    }

    /// Expires a merged identifier, unless it has been linked to another customer since.
    pub(crate) fn expire_member(&mut self, link: Sequence, opt_outs: Option<&Contact>) {
        let current = self.state.identity.link.as_ref();
        if current.is_some_and(|it| it.number == link) {
            self.discard_incidents();
            self.expire(opt_outs);
        }
    }

    /// Forgets the past in this turn, unlike an erasure, so that a return never has to wait.
    fn expire(&mut self, opt_outs: Option<&Contact>) {
        let holdings = Holdings {
            contact: opt_outs.cloned().unwrap_or_default(),
            ..Holdings::default()
        };
        self.set_holdings(holdings, self.state.next_instance);
        self.record(IdentityFact::LinkSet { link: None });
        self.clear_conditions();
        self.remove_addresses(&AddressChange::Expire);
        self.record(IdentityFact::ErasureSet(Erasure {
            is_tombstone: true,
            is_expiry: true,
            ..self.state.identity.erasure
        }));
        self.record(IdentityFact::Forgotten);
    }

    /// Turns a tombstone into a new customer. Operations that are under way do not apply to it.
    pub(crate) fn revive(&mut self) {
        let forgotten = self.state.identity.erasure.forgotten;
        let (catalog, workspace) = (self.context.catalog, &self.state.key.workspace);
        if forgotten.is_some_and(|(_, at)| catalog.is_deleted_since(workspace, at)) {
            // The opt-outs belong to the deleted workspace.
            self.set_holdings(Holdings::default(), self.state.next_instance);
        }
        self.record(IdentityFact::ErasureSet(Erasure {
            is_tombstone: false,
            ..self.state.identity.erasure
        }));
        if self.state.is_person() {
            if let Some(&up_to) = self.context.catalog.operations.keys().next_back() {
                self.record(ConditionFact::OperationsApplied { up_to });
            }
            self.store_all_conditions();
        }
    }
}
