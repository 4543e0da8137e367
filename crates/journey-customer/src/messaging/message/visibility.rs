//! Keeps the data of an unproved member out of messages to any address that is not that member's.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{AddressId, Channel, InstanceNumber, Value};

use crate::journeys::EntrySource;
use crate::kernel::{CustomerState, Turn};
use crate::messaging::address::Address;
use crate::messaging::arbiter::normalized_address_on;
use crate::messaging::effect::{ADDRESS_TRAITS, FallbackScope};
use crate::messaging::intent::Intent;

/// The state and the intent from which a message is rendered, if it must not show everything.
pub(super) fn restrict<'a>(
    turn: &Turn<'a>,
    intent: &Intent<'a>,
    channel: &Channel,
) -> Option<(CustomerState, Intent<'a>)> {
    turn.state.unproved_members().next()?;
    let destination = destination(turn, intent, channel);
    let is_addressed = turn.state.unproved_members().all(|(_, member)| {
        let traits = member.share.iter().flat_map(|share| {
            let values = ADDRESS_TRAITS
                .iter()
                .map(|name| share.profile.traits.get(*name));
            values.flatten().filter_map(Value::as_text)
        });
        let own = traits.filter_map(Address::new);
        let own = own.map(|address| turn.address_id(&address));
        own.chain(member.unproved_address)
            .any(|id| destination == Some(id))
    });
    if is_addressed {
        return None;
    }
    let is_of_member = |number| is_of_unproved(turn, number);
    let mut intent = intent.clone();
    if is_of_member(intent.instance.number) {
        intent.scope = Arc::new(FallbackScope {
            key: None,
            entry: EntrySource::Qualified,
            vars: BTreeMap::new(),
            ..FallbackScope::clone(&intent.scope)
        });
    }
    if let Some(digest) = &mut intent.gathered {
        digest
            .messages
            .retain(|item| !is_of_member(item.instance.number));
    }
    Some((turn.state.without_unproved()?, intent))
}

/// Whether an unproved member began the instance.
fn is_of_unproved(turn: &Turn<'_>, instance: InstanceNumber) -> bool {
    let root = turn.root_of(instance);
    let members = turn.state.unproved_members();
    let mut shares = members.filter_map(|(_, member)| member.share.as_ref());
    shares.any(|share| share.instances.contains(&root))
}

/// The address that the message goes to. A device and an inbox have none.
fn destination(turn: &Turn<'_>, intent: &Intent<'_>, channel: &Channel) -> Option<AddressId> {
    let envelope = intent.scope.envelope.as_deref();
    if envelope.is_some_and(|envelope| envelope.copies().next().is_some()) {
        return None;
    }
    match envelope.and_then(|envelope| envelope.to.get(channel)) {
        Some(recipient) => Some(recipient.id),
        None => normalized_address_on(turn, channel).map(|address| turn.address_id(&address)),
    }
}
