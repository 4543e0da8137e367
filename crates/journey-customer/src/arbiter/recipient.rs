//! Resolves where a customer is reached, from the profile as it is now.

use std::collections::BTreeMap;

use journey_types::{Channel, Value};

use crate::address::{Address, AddressLookup};
use crate::effect::ADDRESS_TRAITS;
use crate::turn::{EvaluationSubject, Turn};

/// The trait that holds a channel's address when no policy names one.
const DEFAULT_TRAITS: [(&str, &str); 3] =
    [("email", "email"), ("sms", "phone"), ("whatsapp", "phone")];

/// The address that a policy names for the channel, as the profile spells it.
pub(crate) fn address_on(turn: &Turn<'_>, channel: &Channel) -> Option<String> {
    let rule = turn.context.catalog.policies.channels.get(channel)?;
    let value = turn.evaluate(rule.address.as_ref()?, EvaluationSubject::default());
    text_of(&value.ok()?)
}

/// The address of a message: the one that a policy names, or else the channel's default trait.
#[must_use]
pub fn message_address<'m>(
    channel: &Channel,
    of_policy: Option<&'m str>,
    traits: &'m BTreeMap<String, Value>,
) -> Option<&'m str> {
    of_policy.or_else(|| {
        let mut defaults = DEFAULT_TRAITS.iter();
        let (_, name) = defaults.find(|(it, _)| *it == channel.as_str())?;
        Some(traits.get(*name)?.as_text()?.trim())
    })
}

/// Whether a policy names the channel's address. A customer without that address is unreachable.
pub(super) fn needs_address(turn: &Turn<'_>, channel: &Channel) -> bool {
    let rule = turn.context.catalog.policies.channels.get(channel);
    rule.is_some_and(|rule| rule.address.is_some())
}

/// Whether the channel delivers to an address from the profile, by policy or by default.
pub(super) fn uses_address(turn: &Turn<'_>, channel: &Channel) -> bool {
    needs_address(turn, channel) || DEFAULT_TRAITS.iter().any(|(it, _)| *it == channel.as_str())
}

/// The address that a message on the channel would go to, by policy or by default.
pub(crate) fn normalized_address_on(turn: &Turn<'_>, channel: &Channel) -> Option<Address> {
    let text = if needs_address(turn, channel) {
        address_on(turn, channel)?
    } else {
        let (_, name) = DEFAULT_TRAITS
            .iter()
            .find(|(it, _)| *it == channel.as_str())?;
        text_of(turn.state().profile.traits.get(*name)?)?
    };
    Address::new(&text)
}

/// Every address of the customer, some of them more than once.
pub(crate) fn addresses_of(turn: &Turn<'_>) -> Vec<Address> {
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
pub(crate) fn address_traits(turn: &Turn<'_>) -> BTreeMap<String, Value> {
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
pub(crate) fn deliverable_traits(turn: &Turn<'_>, channel: &Channel) -> BTreeMap<String, Value> {
    let mut traits = address_traits(turn);
    let lookups = &turn.state().addresses.book.current;
    let has_suppressions = |it: &AddressLookup| !it.restrictions.suppressions.is_empty();
    if !uses_address(turn, channel) && lookups.values().any(has_suppressions) {
        traits.retain(|_, value| {
            let address = value.as_text().and_then(Address::new);
            let lookup = address.and_then(|it| lookups.get(&turn.address_id(&it)));
            lookup.is_none_or(|it| !it.restrictions.suppresses(channel))
        });
    }
    traits
}

fn text_of(value: &Value) -> Option<String> {
    match value {
        Value::Text(text) => Some(text.trim().to_owned()).filter(|text| !text.is_empty()),
        // A phone number may have come as a number.
        Value::Int(number) => Some(number.to_string()),
        Value::Null
        | Value::Bool(_)
        | Value::Double(_)
        | Value::Time(_)
        | Value::List(_)
        | Value::Map(_) => None,
    }
}
