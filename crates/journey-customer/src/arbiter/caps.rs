//! Frequency caps: limits on the number of messages per customer and time window.
//!
//! A message counts from its grant. While it waits for a first attempt or a retry, it counts as if
//! sent now. After each dispatch, it counts for the cap's window. A message that is never sent
//! stops counting. An open reservation counts like a waiting message.

mod dispatch;
mod freed;
mod uses;

use journey_model::limits::DEFER_SPAN_DEFAULT;
use journey_model::{Cap, CapScope, Catalog, HoldAction, InboundPoint, zone_of_traits};
use journey_types::{CapId, Channel, JourneyId, Timestamp};

use super::{Candidate, Hold, Reason, Sender, Verdict};
use crate::care::first_instant;
use crate::contact::CountedMessage;
use crate::contact::reservation::Reservation;
use crate::effect::OutboxRow;
use crate::limits::COUNTED_MESSAGES_MAX;
use crate::state::CustomerState;
use crate::turn::Turn;

pub(super) use self::dispatch::hold_at_dispatch;
pub use self::uses::{CapUse, cap_uses};

/// The customer and the time for which caps are evaluated.
#[derive(Clone, Copy)]
struct Look<'c> {
    catalog: &'c Catalog,
    state: &'c CustomerState,
    at: Timestamp,
    /// The time zone of calendar caps if the customer has none.
    default_zone: &'c str,
}

impl<'c> Look<'c> {
    fn of(turn: &'c Turn<'_>, sender: Sender<'c>) -> Self {
        Self {
            catalog: turn.context.catalog,
            state: turn.state(),
            at: turn.stamp,
            default_zone: sender.zone.unwrap_or(turn.context.workspace_zone),
        }
    }

    /// When a cap stops counting a message that was sent at `sent_at`.
    fn expiry(self, cap: &Cap, sent_at: Timestamp) -> Timestamp {
        let zone = || zone_of_traits(&self.state.profile.traits).unwrap_or(self.default_zone);
        cap.expiry(sent_at, zone)
    }
}

/// Keeps the channels on which no cap is full. If there are none, holds the message until the first
/// channel has room.
pub(super) fn leave_room(
    turn: &Turn<'_>,
    candidate: &Candidate<'_>,
    channels: &[Channel],
) -> Verdict {
    if turn.context.catalog.policies.caps.is_empty() {
        return Verdict::Allow;
    }
    let sender = candidate.sender;
    let look = Look::of(turn, sender);
    let counted = counted(look);
    let mut free = Vec::new();
    let mut first: Option<Hold> = None;
    for channel in channels {
        match hold(look, sender.caps, Ask::of(sender, channel), &counted) {
            None => free.push(channel.clone()),
            Some(hold) if first.as_ref().is_none_or(|first| hold.until < first.until) => {
                first = Some(hold);
            }
            Some(_) => {}
        }
    }
    match first {
        Some(hold) if free.is_empty() => Verdict::Hold(hold),
        Some(_) => Verdict::Narrow(free),
        None => Verdict::Allow,
    }
}

/// The attributes of a message that caps match on.
#[derive(Clone, Copy)]
struct Ask<'m> {
    journey: &'m JourneyId,
    purpose: &'m str,
    channel: &'m Channel,
}

impl<'m> Ask<'m> {
    const fn of(sender: Sender<'m>, channel: &'m Channel) -> Self {
        Self {
            journey: sender.journey,
            purpose: sender.purpose,
            channel,
        }
    }
}

/// A counted message and the start of its window.
struct Counted<'m> {
    message: Ask<'m>,
    at: Timestamp,
}

/// Every message that caps may count: those that were dispatched, will be, or are reserved.
fn counted(look: Look<'_>) -> Vec<Counted<'_>> {
    let outbox = &look.state.outbox;
    let is_waiting = |row: &OutboxRow| !row.is_with_worker(look.at) && row.withdrawn.is_none();
    let waiting = outbox.values().filter(|row| is_waiting(row));
    let waiting = waiting.filter_map(|row| {
        let message = Ask {
            journey: &row.journey,
            purpose: &row.purpose,
            channel: row.destination.channel()?,
        };
        Some(Counted {
            message,
            at: look.at,
        })
    });
    let dispatched = look.state.contact.counted_messages();
    let dispatched = dispatched.filter(|(effect, _)| {
        let row = outbox.get(effect);
        row.is_none_or(|row| !is_waiting(row))
    });
    let dispatched = dispatched.map(|(_, it)| Counted {
        message: of_counted(it),
        at: it.at,
    });
    waiting.chain(dispatched).chain(reserved(look)).collect()
}

/// The open reservations, whose contacts can be made at any moment.
fn reserved(look: Look<'_>) -> impl Iterator<Item = Counted<'_>> {
    let open = look.state.contact.open_reservations();
    open.map(move |it| Counted {
        message: of_reservation(it),
        at: look.at,
    })
}

fn of_reservation(reservation: &Reservation) -> Ask<'_> {
    Ask {
        journey: &reservation.sender,
        purpose: &reservation.purpose,
        channel: &reservation.channel,
    }
}

fn of_counted(message: &CountedMessage) -> Ask<'_> {
    Ask {
        journey: &message.journey,
        purpose: &message.purpose,
        channel: &message.channel,
    }
}

/// The hold on the message, if any. Of several full caps, the last to have room applies.
fn hold(look: Look<'_>, joined: &[CapId], ask: Ask<'_>, counted: &[Counted<'_>]) -> Option<Hold> {
    let caps = look.catalog.policies.caps.iter();
    let mut caps = caps
        .filter(|(id, cap)| covers(id, cap, ask, joined))
        .peekable();
    caps.peek()?;
    let held = caps.filter_map(|(id, cap)| {
        let until = free_at(look, id, cap, ask, counted)?;
        Some(Hold {
            until,
            action: cap.action,
            reason: Reason::CapReached(id.clone()),
        })
    });
    held.max_by_key(|hold| hold.until)
        .or_else(|| hold_for_room(look))
}

/// Holds the message if the limit on tracked messages is reached, because it could not be counted.
fn hold_for_room(look: Look<'_>) -> Option<Hold> {
    let counted = &look.state.contact.counted;
    let still = counted.values().filter(|it| it.until > look.at);
    if counted.len() < COUNTED_MESSAGES_MAX || still.clone().count() < COUNTED_MESSAGES_MAX {
        return None;
    }
    Some(Hold {
        until: still.map(|it| it.until).min()?,
        action: HoldAction::Defer(DEFER_SPAN_DEFAULT),
        reason: Reason::TooManyCounted,
    })
}

/// Whether the cap applies to a message whose sender has joined these opt-in caps.
fn covers(id: &CapId, cap: &Cap, ask: Ask<'_>, joined: &[CapId]) -> bool {
    is_of_kind(cap, ask) && (!cap.opt_in || joined.contains(id))
}

fn is_of_kind(cap: &Cap, ask: Ask<'_>) -> bool {
    !ask.journey.is_transactional_service()
        && cap.coverage.covers(ask.purpose, ask.channel, ask.journey)
}

/// When the cap has room for the message, if it has none now.
fn free_at(
    look: Look<'_>,
    id: &CapId,
    cap: &Cap,
    ask: Ask<'_>,
    counted: &[Counted<'_>],
) -> Option<Timestamp> {
    let is_alike = |other| scope_of(cap, other) == scope_of(cap, ask);
    let counts = counted
        .iter()
        .filter(|it| is_alike(it.message) && counts(look, id, cap, it));
    frees_at(look, cap, counts.map(|it| it.at).collect())
}

/// The message's grouping key under the cap. Messages with the same key share the cap's `max`.
fn scope_of<'m>(cap: &Cap, message: Ask<'m>) -> &'m str {
    match cap.scope {
        CapScope::Customer => "",
        CapScope::Purpose => message.purpose,
        CapScope::Journey => message.journey.as_str(),
        CapScope::Channel => message.channel.as_str(),
    }
}

/// Whether the cap counts the message now.
fn counts(look: Look<'_>, id: &CapId, cap: &Cap, counted: &Counted<'_>) -> bool {
    let names_cap = |journey: &JourneyId| {
        let plan = look.catalog.newest_plan(journey);
        plan.is_some_and(|plan| plan.policy.caps.contains(id))
    };
    is_of_kind(cap, counted.message)
        && look.expiry(cap, counted.at) > look.at
        && (!cap.opt_in || names_cap(counted.message.journey))
}

/// When a cap that counts messages of these times has room for one more, if it has none now.
fn frees_at(look: Look<'_>, cap: &Cap, mut times: Vec<Timestamp>) -> Option<Timestamp> {
    times.sort_unstable();
    let frees_for = |max: u32| {
        let last_to_go = times.len().checked_sub(max as usize)?;
        Some(look.expiry(cap, times[last_to_go]))
    };
    let latest = frees_for(max_of(look, cap))?;
    if cap.shrinks_to.is_none() {
        return Some(latest);
    }
    // The cap grows back as the customer's negative valence decays.
    let has_room = |at| frees_for(max_of(Look { at, ..look }, cap)).is_none_or(|free| free <= at);
    Some(first_instant(look.at, latest, has_room))
}

/// How many messages the cap allows the customer.
fn max_of(look: Look<'_>, cap: &Cap) -> u32 {
    match cap.shrinks_to {
        None => cap.max,
        Some(_) => cap.max_at(look.state.care.emotion(look.at).valence.get()),
    }
}

/// Until when some cap counts a message that is dispatched now; `None`: none does.
pub(crate) fn counted_until(turn: &Turn<'_>, row: &OutboxRow) -> Option<Timestamp> {
    let catalog = turn.context.catalog;
    let plan = catalog.plan(&row.journey, row.version)?;
    let ask = Ask {
        journey: &row.journey,
        purpose: &row.purpose,
        channel: row.destination.channel()?,
    };
    latest_expiry(turn, &plan.policy.caps, ask)
}

/// Until when some cap counts a reservation that is confirmed now; `None`: none does.
pub(crate) fn reservation_counted_until(
    turn: &Turn<'_>,
    reservation: &Reservation,
) -> Option<Timestamp> {
    latest_expiry(turn, &[], of_reservation(reservation))
}

fn latest_expiry(turn: &Turn<'_>, joined: &[CapId], ask: Ask<'_>) -> Option<Timestamp> {
    let caps = turn.context.catalog.policies.caps.iter();
    let caps = caps.filter(|(id, cap)| covers(id, cap, ask, joined));
    caps.map(|(_, cap)| cap.latest_expiry(turn.stamp)).max()
}

/// Until when a decision counts, if caps cover it and leave room.
pub(super) fn count_inbound(
    turn: &Turn<'_>,
    inbound: &InboundPoint,
) -> Result<Option<Timestamp>, Reason> {
    let sender = Sender::with_policy(&inbound.point.placement, &inbound.policy);
    let (look, ask) = (Look::of(turn, sender), Ask::of(sender, &inbound.channel));
    hold(look, sender.caps, ask, &counted(look)).map_or(Ok(()), |hold| Err(hold.reason))?;
    Ok(latest_expiry(turn, sender.caps, ask))
}
