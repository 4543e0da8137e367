//! Takes an outbox row through the dispatch gate and carries out the ruling.
//!
//! Sends a broadcast or a scheduled newsletter to an address only once, however many customers have
//! that address.
//!
//! A message claims its address after it has passed every other check. A customer who is outside the
//! audience, has no consent or is held by a cap therefore never takes the place of another. The
//! claim is replicated with the address record or with its delegate, so a failover cannot change the
//! winner.

use std::sync::Arc;

use journey_expression::{resolve_zone, zone_of_traits};
use journey_model::SERVICE_PURPOSE;
use journey_types::{
    Channel, Fingerprint, JourneyId, MessageStatus, StoredFormat, Timestamp, draw,
};

use super::text::intent_of;
use super::{redirect, skip_granted, withdraw};
use crate::journeys::EntrySource;
use crate::kernel::Turn;
use crate::messaging::address::SendClaim;
use crate::messaging::address::fact::AddressFact;
use crate::messaging::arbiter::{
    Clearance, Dispatch, Reason, address_on, deliverable_traits, gate, is_opted_out, permission,
    permission_in,
};
use crate::messaging::effect::fact::EffectFact;
use crate::messaging::effect::{ADDRESS_TRAITS, MessageBody, OutboxRow, Recipient};
use crate::messaging::transactional::envelope::Envelope;

/// The result of an attempt to dispatch a message.
pub(crate) enum GateResult {
    /// The message leaves.
    Cleared,
    /// The message stays in the outbox and is offered again from that instant at the earliest.
    Waiting(Timestamp),
    /// The row has left the outbox.
    Stopped(Reason),
}

/// Resolves the address and applies the gate, to the message or to each item of a digest.
pub(in crate::messaging) fn pass_gate(
    turn: &mut Turn<'_>,
    row: &OutboxRow,
    body: &MessageBody,
    channel: &Channel,
) -> GateResult {
    let mut address = body.address_id;
    if row.envelope().is_none_or(|it| !it.to.contains_key(channel)) {
        let recipient = recipient(turn, channel);
        address = recipient.address_id;
        readdress(turn, row, body, recipient);
    }
    let named = row.envelope().into_iter().flat_map(Envelope::address_ids);
    let mut addresses = address.into_iter().chain(named);
    if turn.state().awaits_split() || addresses.any(|id| turn.state().awaits_lookup(id)) {
        return GateResult::Waiting(turn.stamp);
    }
    if turn.state().awaits_device_lookup(Some(channel)) {
        return GateResult::Waiting(turn.stamp);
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
        // A policy can replace the content of a digest, or remove its cap.
        let has_text = !body.rendered.is_empty() || intent_of(turn.context.catalog, row).is_some();
        if has_text && !digest.is_stale && digest.messages.iter().map(|it| it.request()).all(passes)
        {
            return GateResult::Cleared;
        }
        rebuild_digest(turn, row);
        return GateResult::Stopped(Reason::DigestChanged);
    }
    let dispatch = Dispatch {
        request: row.request(),
        purpose: &row.purpose,
        channel,
        effect: Some(row.effect),
    };
    match gate(turn, &dispatch) {
        Clearance::Go => match claim_address(turn, row, channel) {
            Verdict::Send => GateResult::Cleared,
            Verdict::Pending => GateResult::Waiting(turn.stamp),
            Verdict::Duplicate => {
                skip_granted(turn, row, &Reason::DuplicateAddress);
                GateResult::Stopped(Reason::DuplicateAddress)
            }
        },
        Clearance::Paused => GateResult::Waiting(turn.stamp),
        Clearance::Hold(until, reason) => {
            let (effect, reason) = (row.effect, reason.code());
            turn.record(EffectFact::Held {
                effect,
                until,
                reason: reason.clone(),
            });
            turn.track(row, MessageStatus::Queued, &reason);
            GateResult::Waiting(until)
        }
        Clearance::Suppress(reason) => {
            skip_granted(turn, row, &reason);
            GateResult::Stopped(reason)
        }
        Clearance::TryOther => {
            redirect(turn, row);
            GateResult::Stopped(Reason::Unreachable)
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
pub(in crate::messaging) fn withdraw_ineligible(turn: &mut Turn<'_>) {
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
            if !row.is_in_flight(turn.stamp) && permissions.any(|it| it != Clearance::Go) {
                drop(permissions);
                rebuild_digest(turn, &row);
            }
            continue;
        }
        match permission_in(turn, row.request().scope, &row.purpose, channel) {
            Clearance::Suppress(reason) => skip_granted(turn, &row, &reason),
            Clearance::TryOther => redirect(turn, &row),
            Clearance::Go if is_opted_out(turn, &row.request(), channel) => {
                skip_granted(turn, &row, &Reason::OptedOut);
            }
            Clearance::Go | Clearance::Paused | Clearance::Hold(..) => {}
        }
    }
}

/// Withdraws a rendered digest, and builds a new one from the items that still pass the gate.
fn rebuild_digest(turn: &mut Turn<'_>, row: &OutboxRow) {
    let Some((body, digest)) = row.message().and_then(|it| Some((it, it.digest.as_ref()?))) else {
        return;
    };
    withdraw(turn, row, Reason::DigestChanged.code(), false);
    turn.send_digest(&digest.cap, &digest.messages, &body.failed_channels);
}

/// The customer's address on the channel now. A new address starts its lookup.
pub(in crate::messaging) fn recipient(turn: &mut Turn<'_>, channel: &Channel) -> Recipient {
    Recipient {
        address: address_on(turn, channel),
        address_id: turn.look_up_address(channel),
        traits: deliverable_traits(turn, channel),
    }
}

/// Records the recipient if the row has another one. Otherwise a retry stays the same, byte for byte.
fn readdress(turn: &mut Turn<'_>, row: &OutboxRow, body: &MessageBody, recipient: Recipient) {
    let differs = |name: &&str| body.traits.get(*name) != recipient.traits.get(*name);
    let has_changed = match (body.address_id, recipient.address_id) {
        (Some(before), Some(now)) => before != now,
        (None, _) | (_, None) => {
            body.address != recipient.address || ADDRESS_TRAITS.iter().any(differs)
        }
    };
    let clears_text = has_changed
        && turn.context.stored_format >= StoredFormat::RENDERING_AT_CLAIM
        && !body.rendered.is_empty()
        && intent_of(turn.context.catalog, row).is_some();
    if has_changed || body.address_id != recipient.address_id {
        turn.record(EffectFact::Readdressed {
            effect: row.effect,
            recipient,
            has_changed,
            clears_text,
        });
    }
}

/// Whether a message may go to its address.
pub(super) enum Verdict {
    /// The message has won the claim, or needs none.
    Send,
    /// The address record has not answered yet.
    Pending,
    /// Another customer's message has won the claim.
    Duplicate,
}

/// Reads the cached result of the message's claim, or else requests it.
fn claim_address(turn: &mut Turn<'_>, row: &OutboxRow, channel: &Channel) -> Verdict {
    let send = send_of(turn, row);
    let address = send.and_then(|_| turn.claimed_id(channel));
    let lookup = address.and_then(|id| turn.state().addresses.book.current.get(&id));
    let (Some(id), Some(lookup), Some(send)) = (address, lookup, send) else {
        return Verdict::Send;
    };
    // The emitter keeps its claim when a merge moves the message.
    let emitter = row.emitter.as_ref().unwrap_or(&turn.state().key.customer);
    let sender = Fingerprint::of_sender(turn.context.cluster_key, emitter.as_str());
    let claim = SendClaim { send, sender };
    let mut known = lookup.claim.iter().chain(&lookup.own_claims);
    match known.find(|winner| winner.send == send) {
        Some(winner) if winner.sender == sender => Verdict::Send,
        Some(_) => Verdict::Duplicate,
        None if lookup.is_delegated => {
            turn.record(AddressFact::SendClaimed { address: id, claim });
            Verdict::Send
        }
        None => {
            turn.claim_send(id, claim);
            Verdict::Pending
        }
    }
}

/// Identifies the send that a message is a copy of. Returns `None` for a personal message, such as
/// a scheduled statement with the purpose `service`.
fn send_of(turn: &Turn<'_>, row: &OutboxRow) -> Option<u64> {
    let journey = row.journey.as_str();
    let is_broadcast = journey.starts_with(JourneyId::BROADCAST_PREFIX);
    if row.purpose == SERVICE_PURPOSE && !is_broadcast {
        return None;
    }
    let request = row.request();
    let run = if let Some(EntrySource::Scheduled(run_at)) = request.scope.map(|it| &it.entry) {
        let plan = request.plan(turn.context.catalog)?;
        let of_traits = zone_of_traits(&turn.state().profile.traits);
        let of_workspace = Some(turn.context.workspace_zone);
        let zone = resolve_zone(of_traits, plan.zone.as_deref(), of_workspace);
        plan.run_name(*run_at, zone)?
    } else {
        // A new broadcast can reuse the name of a deleted one.
        is_broadcast.then(|| row.version.to_string())?
    };
    Some(draw([journey, row.step.as_str(), run.as_str()]))
}
