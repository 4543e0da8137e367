//! Channel selection.

use journey_types::{Channel, ChannelKind, Value};

use super::candidate::Candidate;
use super::recipient::{address_on, lacks_default_address, needs_address, normalized_address_on};
use super::{Clearance, Reason, Verdict};
use crate::kernel::Turn;
use crate::messaging::intent::Intent;

/// Orders the channels: the preferred one first, then as listed or, with `placement: best`, by
/// response rate. Drops channels that have no content variant, have failed permanently for this
/// intent, or have a missing or suppressed address.
pub(super) fn is_available(
    turn: &Turn<'_>,
    candidate: &Candidate<'_>,
    channels: &[Channel],
) -> Verdict {
    let mut left = match candidate.intent {
        Some(intent) => with_variant(turn, intent, channels),
        None => channels.to_vec(),
    };
    left.retain(|channel| match candidate.named_permission(turn, channel) {
        Some(permission) => permission == Clearance::Go,
        None => is_usable(turn, channel),
    });
    if candidate
        .intent
        .is_some_and(|intent| intent.plan.is_broadcast())
    {
        left.retain(|channel| !lacks_default_address(turn, channel));
    }
    if candidate.intent.is_some_and(|it| it.message.is_placed_best) {
        let rate = |it: &Channel| turn.state().learning.response_rate(it.as_str(), turn.stamp);
        left.sort_by(|one, other| rate(other).total_cmp(&rate(one)));
    }
    // Stable: the others stay in listed order.
    left.sort_by_key(|channel| preference_of(turn, channel));
    if left.is_empty() {
        Verdict::Refuse(Reason::Unreachable)
    } else {
        Verdict::Narrow(left)
    }
}

/// The channel that the trait `preferred_channel` names, best match first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Preference {
    Channel,
    Kind,
    Neither,
}

fn preference_of(turn: &Turn<'_>, channel: &Channel) -> Preference {
    let preferred = turn.state().profile.traits.get("preferred_channel");
    let kind = || turn.context.catalog.policies.kind_of(channel.as_str());
    match preferred.and_then(Value::as_text) {
        Some(name) if name == channel.as_str() => Preference::Channel,
        Some(name) if ChannelKind::of_main_channel(name) == Some(kind()) => Preference::Kind,
        Some(_) | None => Preference::Neither,
    }
}

/// The channels for which the content has a variant, and that have not failed for this intent.
fn with_variant(turn: &Turn<'_>, intent: &Intent<'_>, channels: &[Channel]) -> Vec<Channel> {
    let (catalog, message) = (turn.context.catalog, intent.message);
    // An earlier version applies only if the newest has none of the step's remaining channels.
    let content = catalog
        .contents_for(&message.content, intent.scope.entered_at)
        .find(|content| {
            let mut covered = message.channels.iter();
            covered
                .any(|it| content.variants.contains_key(it) && !intent.failed_channels.contains(it))
        });
    let is_left = |channel: &&Channel| {
        let has_variant = content.is_some_and(|content| content.variants.contains_key(*channel));
        has_variant && !intent.failed_channels.contains(*channel)
    };
    channels.iter().filter(is_left).cloned().collect()
}

/// Explains the choice of channel after all rules have run.
pub(super) fn explain_choice(turn: &Turn<'_>, intent: &Intent<'_>, chosen: &Channel) -> String {
    let how = if preference_of(turn, chosen) != Preference::Neither {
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

/// Whether the customer has the address that a policy requires, and the address is not suppressed.
pub(super) fn is_usable(turn: &Turn<'_>, channel: &Channel) -> bool {
    let contact = &turn.state().contact;
    let resolved = turn.context.catalog.policies.resolve(channel);
    let is_suppressed = !contact.suppressed.is_empty()
        && contact.suppresses(resolved, normalized_address_on(turn, channel).as_ref());
    (!needs_address(turn, channel) || address_on(turn, channel).is_some())
        && !is_suppressed
        && !turn.lacks_device(channel)
        && turn
            .lookup_on(channel)
            .is_none_or(|it| !it.restrictions.suppresses(resolved))
}
