//! Members that joined by an address which the customer has not proved.
//!
//! Such a member may be a stranger whose address the customer has typed. Its data appears only in
//! messages to its own addresses and to staff, and it leaves when the customer's address changes.

use std::sync::Arc;

use journey_model::SERVICE_PURPOSE;
use journey_types::{AddressId, CustomerId, Sequence};

use super::holdings::Holdings;
use super::transfer::leave;
use crate::identity::fact::{IdentityFact, set_holdings};
use crate::identity::state::Member;
use crate::kernel::{CustomerState, FactBody, RelayBody, Turn};
use crate::messaging::owner::joining_address_id;
use crate::messaging::{AddressFact, ContactFact, Messages};

impl CustomerState {
    /// The members whose address the customer has not proved.
    pub fn unproved_members(&self) -> impl Iterator<Item = (&CustomerId, &Member)> {
        let members = self.identity.merges.members.iter();
        members.filter(|(_, member)| member.unproved_address.is_some())
    }

    /// The state without the data of unproved members, as after their split. `None` if there are no
    /// such members. Use it for everything that the customer sees.
    #[must_use]
    pub fn without_unproved(&self) -> Option<Self> {
        let members = self.unproved_members();
        let joined_at = members.map(|(_, member)| member.since).min()?;
        let mut holdings = Holdings::of(self);
        for (id, _) in self.unproved_members() {
            holdings.split_off(id);
        }
        // A message to a member's address can quote the member in its subject.
        let redact = |messages: &mut Messages| {
            let later = messages.values_mut();
            for message in later.filter(|message| message.since >= joined_at) {
                Arc::make_mut(message).redact();
            }
        };
        redact(&mut holdings.contact.messages);
        holdings.contact.rewrite_history(redact);
        let mut visible = self.clone();
        set_holdings(&mut visible, holdings);
        // Segments were evaluated on the data of both.
        visible.conditions.met.clear();
        Some(visible)
    }
}

/// Makes the joins by a proved address final, and undoes those by an address that the customer has
/// given up.
pub(crate) fn review(turn: &mut Turn<'_>) {
    let state = &turn.state;
    let is_relevant = |fact: &FactBody| {
        matches!(
            fact,
            FactBody::Address(AddressFact::BookSet(_))
                | FactBody::Identity(IdentityFact::HoldingsSet { .. })
        )
    };
    if state.unproved_members().next().is_none()
        || !state.facts().iter().any(|fact| is_relevant(&fact.body))
    {
        return;
    }
    if let Some(proved) = state.addresses.book.proved {
        finalize(turn, proved);
    }
    let (state, mut leaving) = (&turn.state, Vec::new());
    for (id, member) in state.unproved_members() {
        let address = member.unproved_address;
        if address.is_some_and(|id| !state.addresses.book.current.contains_key(&id)) {
            leaving.push((id.clone(), member.link));
        }
    }
    for (id, link) in leaving {
        let may_rejoin = true;
        turn.send(&id, RelayBody::Detach { link, may_rejoin });
    }
}

/// Copies an unproved member's opt-outs to the customer, when the customer leaves the address with
/// which the customer began. That address was most likely the customer's own, unlike one that the
/// customer has changed to. Call it before the address book has followed the change.
pub(crate) fn keep_opt_outs(turn: &mut Turn<'_>) {
    let (state, mut opt_outs) = (&turn.state, Vec::new());
    let book = &state.addresses.book;
    for (_, member) in state.unproved_members() {
        let is_left = member.unproved_address.is_some_and(|id| {
            book.current.contains_key(&id)
                && !book.replacements.contains(&id)
                && joining_address_id(turn) != Some(id)
        });
        let answers = member
            .share
            .iter()
            .flat_map(|share| &share.contact.consents);
        let refused = answers.filter(|(scope, answer)| {
            is_left && !answer.is_granted && scope.purpose.as_deref() != Some(SERVICE_PURPOSE)
        });
        opt_outs.extend(refused.map(|(scope, answer)| (scope.clone(), *answer)));
    }
    for (scope, answer) in opt_outs {
        if turn.state.contact.consents.get(&scope) == Some(&answer) {
            turn.record(ContactFact::AnswerKeptForSplit { scope, answer });
        }
    }
}

fn finalize(turn: &mut Turn<'_>, proved: AddressId) {
    let is_proved = |member: &Member| member.unproved_address == Some(proved);
    let mut members = turn.state.identity.merges.members.values();
    if !members.any(is_proved) {
        return;
    }
    let mut holdings = Holdings::of(&turn.state);
    let members = holdings.merges.members.values_mut();
    for member in members.filter(|member| is_proved(member)) {
        member.unproved_address = None;
    }
    turn.set_holdings(holdings, turn.state.next_instance);
}

/// Splits the identifier off, unless its link has already ended.
pub(crate) fn detach(turn: &mut Turn<'_>, number: Sequence, may_rejoin: bool) {
    let link = turn.state.identity.link.clone();
    if let Some(link) = link.filter(|link| link.number == number && !link.is_leaving) {
        leave(turn, link, may_rejoin);
    }
}
