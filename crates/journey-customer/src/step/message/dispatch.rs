//! Takes an outbox row through the dispatch gate and carries out the ruling.

use std::sync::Arc;

use journey_types::{Channel, MessageStatus, Timestamp};

use super::{redirect, refuse_granted, withdraw};
use crate::arbiter::{
    Clearance, Dispatch, Reason, address_on, deliverable_traits, gate, permission,
};
use crate::effect::fact::EffectFact;
use crate::effect::{ADDRESS_TRAITS, MessageBody, OutboxRow, Recipient};
use crate::turn::Turn;

/// The result of an attempt to dispatch a message.
pub(crate) enum Passage {
    /// The message leaves. If its address has changed since the grant, this is the new one.
    Cleared(Option<Recipient>),
    /// The message stays in the outbox and is offered again from that instant at the earliest.
    Waiting(Timestamp),
    /// The row has left the outbox.
    Stopped(Reason),
}

/// Resolves the address and applies the gate, to the message or to each item of a digest.
pub(crate) fn pass_gate(
    turn: &mut Turn<'_>,
    row: &OutboxRow,
    body: &MessageBody,
    channel: &Channel,
) -> Passage {
    let recipient = recipient(turn, channel);
    let address = recipient.address_id;
    let changed = readdress(turn, row, body, recipient);
    if turn.state().awaits_split() || address.is_some_and(|id| turn.state().awaits_lookup(id)) {
        return Passage::Waiting(turn.stamp);
    }
    if turn.state().awaits_device_lookup(Some(channel)) {
        return Passage::Waiting(turn.stamp);
    }
    join_global_holdout(turn, row, channel);
    if let Some(digest) = &body.digest {
        let passes = |request| {
            let dispatch = Dispatch {
                request,
                purpose: turn.purpose_of(&request),
                channel,
                effect: Some(row.effect),
            };
            gate(turn, &dispatch) == Clearance::Go
        };
        if !digest.is_stale && digest.messages.iter().map(|it| it.request()).all(passes) {
            return Passage::Cleared(changed);
        }
        rebuild_digest(turn, row);
        return Passage::Stopped(Reason::DigestChanged);
    }
    let dispatch = Dispatch {
        request: row.request(),
        purpose: &row.purpose,
        channel,
        effect: Some(row.effect),
    };
    match gate(turn, &dispatch) {
        Clearance::Go => Passage::Cleared(changed),
        Clearance::Paused => Passage::Waiting(turn.stamp),
        Clearance::Hold(until, reason) => {
            let (effect, reason) = (row.effect, reason.code());
            turn.record(EffectFact::Held {
                effect,
                until,
                reason: reason.clone(),
            });
            turn.track(row, MessageStatus::Queued, &reason);
            Passage::Waiting(until)
        }
        Clearance::Suppress(reason) => {
            refuse_granted(turn, row, &reason);
            Passage::Stopped(reason)
        }
        Clearance::TryOther => {
            redirect(turn, row);
            Passage::Stopped(Reason::Unreachable)
        }
    }
}

/// A message that was granted before the current period starts the customer's measurement.
fn join_global_holdout(turn: &mut Turn<'_>, row: &OutboxRow, channel: &Channel) {
    if turn.global_holdout().is_none() {
        return;
    }
    let items = row.digest_items().map(|it| turn.purpose_of(&it.request()));
    let covered = items.chain([row.purpose.as_str()]).find(|it| {
        turn.would_join_global_holdout(it) && permission(turn, it, channel) == Clearance::Go
    });
    if let Some(purpose) = covered.map(str::to_owned) {
        turn.join_global_holdout(&purpose);
    }
}

/// Applies consent and suppressions to the outbox at once, so that the journeys need not wait for a
/// worker to learn that their messages will not leave.
pub(crate) fn withdraw_unwanted(turn: &mut Turn<'_>) {
    let rows = turn
        .state()
        .outbox
        .values()
        .filter(|row| row.withdrawn.is_none());
    for row in rows.cloned().collect::<Vec<Arc<OutboxRow>>>() {
        let Some(channel) = row.destination.channel() else {
            continue;
        };
        if row.is_digest() {
            let purposes = row.digest_items().map(|it| turn.purpose_of(&it.request()));
            let mut permissions = purposes.map(|it| permission(turn, it, channel));
            if !row.is_with_worker(turn.stamp) && permissions.any(|it| it != Clearance::Go) {
                drop(permissions);
                rebuild_digest(turn, &row);
            }
            continue;
        }
        match permission(turn, &row.purpose, channel) {
            Clearance::Suppress(reason) => refuse_granted(turn, &row, &reason),
            Clearance::TryOther => redirect(turn, &row),
            Clearance::Go | Clearance::Paused | Clearance::Hold(..) => {}
        }
    }
}

/// Withdraws a rendered digest, and builds a new one from the items that still pass the gate.
pub(crate) fn rebuild_digest(turn: &mut Turn<'_>, row: &OutboxRow) {
    let Some((body, digest)) = row.message().and_then(|it| Some((it, it.digest.as_ref()?))) else {
        return;
    };
    withdraw(turn, row, Reason::DigestChanged.code(), false);
    turn.send_digest(&digest.cap, &digest.messages, &body.failed_channels);
}

/// The customer's address on the channel now. A new address starts its lookup.
pub(crate) fn recipient(turn: &mut Turn<'_>, channel: &Channel) -> Recipient {
    Recipient {
        address: address_on(turn, channel),
        address_id: turn.look_up_address(channel),
        traits: deliverable_traits(turn, channel),
    }
}

/// Returns the recipient if the row has another one. Otherwise a retry stays the same, byte for byte.
fn readdress(
    turn: &mut Turn<'_>,
    row: &OutboxRow,
    body: &MessageBody,
    recipient: Recipient,
) -> Option<Recipient> {
    let differs = |name: &&str| body.traits.get(*name) != recipient.traits.get(*name);
    let has_changed = match (body.address_id, recipient.address_id) {
        (Some(before), Some(now)) => before != now,
        (None, _) | (_, None) => {
            body.address != recipient.address || ADDRESS_TRAITS.iter().any(differs)
        }
    };
    if (has_changed || body.address_id != recipient.address_id) && turn.stores_messaging() {
        turn.record(EffectFact::Readdressed {
            effect: row.effect,
            recipient: recipient.clone(),
            has_changed,
        });
    }
    has_changed.then_some(recipient)
}
