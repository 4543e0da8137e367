//! Channels: which one a message takes.

use journey_types::{Channel, Value};

use super::{Intent, Reason, Verdict};
use crate::turn::{EvaluationSubject, Turn};

/// The preferred channel first if it is listed, then listed order; without those the content has no
/// variant for, those that failed for good for this intent, and those on which the customer has no
/// address or one that is no use.
pub(super) fn is_available(turn: &Turn<'_>, intent: &Intent<'_>, channels: &[Channel]) -> Verdict {
    let preferred = turn.state().profile.traits.get("preferred_channel");
    let preferred = preferred.and_then(Value::as_text);
    let contents = &turn.context.catalog.contents;
    let content = contents.get(&intent.message.content);
    let is_left = |channel: &&Channel| {
        let has_variant = content.is_some_and(|content| content.variants.contains_key(*channel));
        has_variant && !intent.failed_channels.contains(*channel) && is_usable(turn, channel)
    };
    let mut left: Vec<Channel> = channels.iter().filter(is_left).cloned().collect();
    if intent.message.is_placed_best {
        let rate = |it: &Channel| turn.state().learning.response_rate(it.as_str(), turn.stamp);
        left.sort_by(|one, other| rate(other).total_cmp(&rate(one)));
    }
    // Stable: the others stay in listed order.
    left.sort_by_key(|channel| preferred != Some(channel.as_str()));
    if left.is_empty() {
        Verdict::Refuse(Reason::Unreachable)
    } else {
        Verdict::Narrow(left)
    }
}

/// Why it is this one, once every rule has had its say.
pub(super) fn why(turn: &Turn<'_>, intent: &Intent<'_>, chosen: &Channel) -> String {
    let preferred = turn.state().profile.traits.get("preferred_channel");
    let how = if preferred.and_then(Value::as_text) == Some(chosen.as_str()) {
        "preferred"
    } else if intent.message.is_placed_best {
        "likeliest to get a response"
    } else {
        "first available"
    };
    let mut why = format!("channel {chosen} is {how}");
    if !intent.failed_channels.is_empty() {
        let failed = intent.failed_channels.iter();
        let failed: Vec<&str> = failed.map(Channel::as_str).collect();
        why.push_str("; after ");
        why.push_str(&failed.join(", "));
        why.push_str(" failed");
    }
    why
}

/// Whether the customer can be reached there: has an address if a policy says which, and one that is
/// of use.
pub(super) fn is_usable(turn: &Turn<'_>, channel: &Channel) -> bool {
    let address = address_on(turn, channel);
    let is_named = turn.context.catalog.policies.channels.get(channel);
    let is_named = is_named.is_some_and(|rule| rule.address.is_some());
    let contact = &turn.state().contact;
    (address.is_some() || !is_named) && contact.suppresses(channel, address.as_deref()).is_none()
}

/// The customer's address on a channel, where a policy says which it is.
pub(crate) fn address_on(turn: &Turn<'_>, channel: &Channel) -> Option<String> {
    let rule = turn.context.catalog.policies.channels.get(channel)?;
    let address = rule.address.as_ref()?;
    match turn.evaluate(address, EvaluationSubject::default()).ok()? {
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
