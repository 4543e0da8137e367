//! Resolves where a customer is reached, from the profile as it is now.

use std::collections::BTreeMap;

use journey_types::email::domain_of;
use journey_types::{Channel, ChannelKind, Value, find_trait};

use crate::kernel::{EvaluationSubject, Turn};
use crate::messaging::address::{Address, AddressLookup};
use crate::messaging::effect::{ADDRESS_TRAITS, Recipient};
use crate::messaging::transactional::envelope::NamedRecipient;

/// The trait that holds a channel's address when no policy names one.
fn default_trait(turn: &Turn<'_>, channel: &Channel) -> Option<&'static str> {
    let policies = &turn.context.catalog.policies;
    policies.kind_of(channel.as_str()).address_trait()
}

/// The address that a policy names for the channel, as the profile spells it.
pub(in crate::messaging) fn address_on(turn: &Turn<'_>, channel: &Channel) -> Option<String> {
    let rule = turn.context.catalog.policies.channels.get(channel)?;
    let value = turn.evaluate(rule.address.as_ref()?, EvaluationSubject::default());
    text_of(&value.ok()?)
}

/// The address of a message: the one that a policy names, or else the channel's default trait.
#[must_use]
pub fn message_address<'m>(
    kind: ChannelKind,
    of_policy: Option<&'m str>,
    traits: &'m BTreeMap<String, Value>,
) -> Option<&'m str> {
    of_policy.or_else(|| Some(traits.get(kind.address_trait()?)?.as_text()?.trim()))
}

/// Whether a policy names the channel's address. A customer without that address is unreachable.
pub(super) fn needs_address(turn: &Turn<'_>, channel: &Channel) -> bool {
    let rule = turn.context.catalog.policies.channels.get(channel);
    rule.is_some_and(|rule| rule.address.is_some())
}

/// Whether the channel delivers to an address from the profile, by policy or by default.
pub(super) fn uses_address(turn: &Turn<'_>, channel: &Channel) -> bool {
    needs_address(turn, channel) || default_trait(turn, channel).is_some()
}

/// Whether the channel delivers to its default trait, and the customer has no address in that trait.
/// A broadcast skips such a customer. Any other message is dispatched, because its worker may look
/// the address up by the customer's id.
pub(super) fn lacks_default_address(turn: &Turn<'_>, channel: &Channel) -> bool {
    let Some(name) = default_trait(turn, channel).filter(|_| !needs_address(turn, channel)) else {
        return false;
    };
    let is_email = turn.context.catalog.policies.is_email(channel);
    let address = turn.state().profile.traits.get(name).and_then(text_of);
    address.is_none_or(|address| is_email && domain_of(&address).is_none())
}

/// The address that a message on the channel would go to, by policy or by default.
pub(in crate::messaging) fn normalized_address_on(
    turn: &Turn<'_>,
    channel: &Channel,
) -> Option<Address> {
    let text = if needs_address(turn, channel) {
        address_on(turn, channel)?
    } else {
        let name = default_trait(turn, channel)?;
        text_of(turn.state().profile.traits.get(name)?)?
    };
    Address::new(&text)
}

/// The address on the channel, if the traits of a transactional call set it. The traits must have
/// been applied to the profile.
pub(in crate::messaging) fn address_named_by(
    turn: &Turn<'_>,
    channel: &Channel,
    traits: &BTreeMap<String, Value>,
) -> Option<String> {
    let rule = turn.context.catalog.policies.channels.get(channel);
    let Some(expression) = rule.and_then(|it| it.address.as_ref()) else {
        return text_of(traits.get(default_trait(turn, channel)?)?);
    };
    let mut read = expression.dependencies().traits.iter();
    let is_named = read.any(|name| name == "*" || find_trait(traits, name).is_some());
    address_on(turn, channel).filter(|_| is_named)
}

/// A named recipient as workers and connectors receive it: in every field that they may read the
/// address from.
pub(in crate::messaging) fn recipient_of(
    turn: &Turn<'_>,
    channel: &Channel,
    to: &NamedRecipient,
) -> Recipient {
    let (mut traits, has_rule) = (address_traits(turn), needs_address(turn, channel));
    if let Some(name) = default_trait(turn, channel).filter(|_| !has_rule || !to.is_own) {
        traits.insert(name.to_owned(), Value::text(to.address.as_str()));
    }
    Recipient {
        address: (has_rule || !to.is_own).then(|| to.address.clone()),
        address_id: Some(to.id),
        traits,
    }
}

/// Every address of the customer, some of them more than once.
pub(in crate::messaging) fn addresses_of(turn: &Turn<'_>) -> Vec<Address> {
    let traits = &turn.state().profile.traits;
    let of_traits = ADDRESS_TRAITS
        .iter()
        .filter_map(|name| text_of(traits.get(*name)?));
    let channels = turn.context.catalog.policies.channels.keys();
    let of_policies = channels.filter_map(|channel| address_on(turn, channel));
    of_traits
        .chain(of_policies)
        .filter_map(|it| Address::new(&it))
        .collect()
}

/// The address traits that the customer has, as workers receive them.
pub(in crate::messaging) fn address_traits(turn: &Turn<'_>) -> BTreeMap<String, Value> {
    let traits = ADDRESS_TRAITS.into_iter().filter_map(|name| {
        let value = turn.state().profile.traits.get(name)?;
        let text = text_of(value)?;
        Some((
            name.to_owned(),
            Value::text(value.as_text().unwrap_or(&text)),
        ))
    });
    traits.collect()
}

/// The address traits of a message on a channel. Without a known address of the channel, its worker
/// or connector chooses one of the traits, so those that are suppressed on all channels are
/// withheld.
pub(in crate::messaging) fn deliverable_traits(
    turn: &Turn<'_>,
    channel: &Channel,
) -> BTreeMap<String, Value> {
    let mut traits = address_traits(turn);
    let lookups = &turn.state().addresses.book.current;
    let has_suppressions = |it: &AddressLookup| !it.restrictions.suppressions.is_empty();
    if !uses_address(turn, channel) && lookups.values().any(has_suppressions) {
        let channel = turn.context.catalog.policies.resolve(channel);
        traits.retain(|_, value| {
            let address = value.as_text().and_then(Address::new);
            let lookup = address.and_then(|it| turn.lookup_of(&it, channel.name));
            lookup.is_none_or(|it| !it.restrictions.suppresses(channel))
        });
    }
    traits
}

fn text_of(value: &Value) -> Option<String> {
    match value {
        Value::Text(text) => Some(text.trim().to_owned()).filter(|text| !text.is_empty()),
        // A phone number may have come as a number.
        Value::Int(_) | Value::Double(_) => value.as_integer().map(|number| number.to_string()),
        Value::Null | Value::Bool(_) | Value::Time(_) | Value::List(_) | Value::Map(_) => None,
    }
}
