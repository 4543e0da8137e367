//! Channel selection.

use journey_types::{Channel, Value};

use super::recipient::{address_on, needs_address, normalized_address_on};
use super::{Candidate, Reason, Verdict};
use crate::intent::Intent;
use crate::turn::Turn;

/// Orders the channels: the preferred one first, then as listed or, with `placement: best`, by
/// response rate. Drops channels that have no content variant, have failed permanently for this
/// intent, or have a missing or suppressed address.
pub(super) fn is_available(
    turn: &Turn<'_>,
    candidate: &Candidate<'_>,
    channels: &[Channel],
) -> Verdict {
    let preferred = turn.state().profile.traits.get("preferred_channel");
    let preferred = preferred.and_then(Value::as_text);
    let mut left = match candidate.intent {
        Some(intent) => with_variant(turn, intent, channels),
        None => channels.to_vec(),
    };
    left.retain(|channel| is_usable(turn, channel));
    if candidate.intent.is_some_and(|it| it.message.is_placed_best) {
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

/// Whether the customer has the address that a policy requires, and the address is not suppressed.
pub(super) fn is_usable(turn: &Turn<'_>, channel: &Channel) -> bool {
    let contact = &turn.state().contact;
    let is_suppressed = !contact.suppressed.is_empty()
        && contact.suppresses(channel, normalized_address_on(turn, channel).as_ref());
    (!needs_address(turn, channel) || address_on(turn, channel).is_some())
        && !is_suppressed
        && !turn.lacks_device(channel)
        && turn
            .lookup_on(channel)
            .is_none_or(|it| !it.restrictions.suppresses(channel))
}
