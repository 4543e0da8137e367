//! Frequency caps: limits on the number of messages per customer and time window.
//!
//! A message counts from its grant. While it waits for a first attempt or a retry, it counts as if
//! sent now. After each dispatch, it counts for the cap's window. A message that is never sent
//! stops counting. An open reservation counts like a waiting message.
//!
//! Caps at the dispatch gate.
//!
//! The grant has usually reserved the room. It has not for a fallback under a full cap, a replayed
//! dead letter, messages that a merge has brought together, a cap that was published since, or a
//! reservation that was confirmed late.

use std::collections::BTreeMap;

use journey_expression::{DEFAULT_ZONE, zone_of_traits};
use journey_model::limits::DEFER_SPAN_DEFAULT;
use journey_model::{Cap, CapScope, Catalog, HoldAction, InboundPoint};
use journey_types::{CapId, Channel, JourneyId, TimeSpan, Timestamp};

use super::candidate::Candidate;
use super::{Dispatch, Hold, Reason, Sender, Verdict};
use crate::insight::first_instant;
use crate::kernel::limits::COUNTED_MESSAGES_MAX;
use crate::kernel::{CustomerState, Turn};
use crate::messaging::contact::reservation::Reservation;
use crate::messaging::contact::{CountedMessage, FreedCapSlot};
use crate::messaging::effect::OutboxRow;
use crate::messaging::parallel_run::record::{RunRecord, RunRecordKind};

/// The customer and the time for which caps are evaluated.
#[derive(Clone, Copy)]
struct CapContext<'c> {
    catalog: &'c Catalog,
    state: &'c CustomerState,
    at: Timestamp,
    /// The time zone of calendar caps if the customer has none.
    default_zone: &'c str,
}

impl<'c> CapContext<'c> {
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
pub(super) fn check_caps(
    turn: &Turn<'_>,
    candidate: &Candidate<'_>,
    channels: &[Channel],
) -> Verdict {
    if turn.context.catalog.policies.caps.is_empty() {
        return Verdict::Allow;
    }
    let sender = candidate.sender;
    let look = CapContext::of(turn, sender);
    let mut counted = counted(look);
    counted.extend(of_runs(look, |it| counts_for(look, sender, it)));
    let mut free = Vec::new();
    let mut first: Option<Hold> = None;
    for channel in channels {
        match hold(look, sender.caps, CapQuery::of(sender, channel), &counted) {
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
struct CapQuery<'m> {
    journey: &'m JourneyId,
    purpose: &'m str,
    channel: &'m Channel,
}

impl<'m> CapQuery<'m> {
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
    message: CapQuery<'m>,
    at: Timestamp,
}

/// Every message that caps may count: those that were dispatched, will be, or are reserved.
fn counted(look: CapContext<'_>) -> Vec<Counted<'_>> {
    let outbox = &look.state.outbox;
    let is_waiting = |row: &OutboxRow| !row.is_in_flight(look.at) && row.withdrawn.is_none();
    let waiting = outbox.values().filter(|row| is_waiting(row));
    let waiting = waiting.filter_map(|row| {
        let message = CapQuery {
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

/// A parallel run counts the messages that parallel runs would have sent. After going live, the
/// journey counts the other tool's sends of its campaign. No other sender counts either.
fn counts_for(look: CapContext<'_>, sender: Sender<'_>, record: &RunRecord) -> bool {
    if look.catalog.is_parallel_run(sender.journey) {
        record.kind == RunRecordKind::WouldSend
    } else {
        record.is_external() && record.journey == *sender.journey
    }
}

/// The selected records of parallel runs, as messages of their journeys.
fn of_runs(
    look: CapContext<'_>,
    is_selected: impl Fn(&RunRecord) -> bool,
) -> impl Iterator<Item = Counted<'_>> {
    let records = look.state.contact.run_records.iter();
    records
        .filter(move |it| is_selected(it))
        .filter_map(move |it| {
            let message = CapQuery {
                journey: &it.journey,
                purpose: &look.catalog.newest_plan(&it.journey)?.policy.purpose,
                channel: &it.channel,
            };
            Some(Counted { message, at: it.at })
        })
}

/// The cap that the other tool's earlier sends had filled at the time of this row.
pub(super) fn exceeded_by(turn: &Turn<'_>, sender: Sender<'_>, row: &RunRecord) -> Option<Reason> {
    let look = CapContext {
        at: row.at,
        ..CapContext::of(turn, sender)
    };
    let earlier: Vec<_> = of_runs(look, |it| it.is_external() && it.at < row.at).collect();
    let held = hold(
        look,
        sender.caps,
        CapQuery::of(sender, &row.channel),
        &earlier,
    )?;
    matches!(held.reason, Reason::CapReached(_)).then_some(held.reason)
}

/// The open reservations, whose contacts can be made at any moment.
fn reserved(look: CapContext<'_>) -> impl Iterator<Item = Counted<'_>> {
    let open = look.state.contact.open_reservations();
    open.map(move |it| Counted {
        message: of_reservation(it),
        at: look.at,
    })
}

fn of_reservation(reservation: &Reservation) -> CapQuery<'_> {
    CapQuery {
        journey: &reservation.sender,
        purpose: &reservation.purpose,
        channel: &reservation.channel,
    }
}

fn of_counted(message: &CountedMessage) -> CapQuery<'_> {
    CapQuery {
        journey: &message.journey,
        purpose: &message.purpose,
        channel: &message.channel,
    }
}

/// The hold on the message, if any. Of several full caps, the last to have room applies.
fn hold(
    look: CapContext<'_>,
    joined: &[CapId],
    ask: CapQuery<'_>,
    counted: &[Counted<'_>],
) -> Option<Hold> {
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
        .or_else(|| hold_at_limit(look))
}

/// Holds the message if the limit on tracked messages is reached, because it could not be counted.
fn hold_at_limit(look: CapContext<'_>) -> Option<Hold> {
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
fn covers(id: &CapId, cap: &Cap, ask: CapQuery<'_>, joined: &[CapId]) -> bool {
    is_of_kind(cap, ask) && (!cap.opt_in || joined.contains(id))
}

fn is_of_kind(cap: &Cap, ask: CapQuery<'_>) -> bool {
    !ask.journey.is_transactional_service()
        && cap.coverage.covers(ask.purpose, ask.channel, ask.journey)
}

/// When the cap has room for the message, if it has none now.
fn free_at(
    look: CapContext<'_>,
    id: &CapId,
    cap: &Cap,
    ask: CapQuery<'_>,
    counted: &[Counted<'_>],
) -> Option<Timestamp> {
    let is_alike = |other| scope_of(cap, other) == scope_of(cap, ask);
    let counts = counted
        .iter()
        .filter(|it| is_alike(it.message) && counts(look, id, cap, it));
    frees_at(look, cap, counts.map(|it| it.at).collect())
}

/// The message's grouping key under the cap. Messages with the same key share the cap's `max`.
fn scope_of<'m>(cap: &Cap, message: CapQuery<'m>) -> &'m str {
    match cap.scope {
        CapScope::Customer => "",
        CapScope::Purpose => message.purpose,
        CapScope::Journey => message.journey.as_str(),
        CapScope::Channel => message.channel.as_str(),
    }
}

/// Whether the cap counts the message now.
fn counts(look: CapContext<'_>, id: &CapId, cap: &Cap, counted: &Counted<'_>) -> bool {
    let names_cap = |journey: &JourneyId| {
        let plan = look.catalog.newest_plan(journey);
        plan.is_some_and(|plan| plan.policy.caps.contains(id))
    };
    is_of_kind(cap, counted.message)
        && look.expiry(cap, counted.at) > look.at
        && (!cap.opt_in || names_cap(counted.message.journey))
}

/// When a cap that counts messages of these times has room for one more, if it has none now.
fn frees_at(look: CapContext<'_>, cap: &Cap, mut times: Vec<Timestamp>) -> Option<Timestamp> {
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
    let has_room =
        |at| frees_for(max_of(CapContext { at, ..look }, cap)).is_none_or(|free| free <= at);
    Some(first_instant(look.at, latest, has_room))
}

/// How many messages the cap allows the customer.
fn max_of(look: CapContext<'_>, cap: &Cap) -> u32 {
    match cap.shrinks_to {
        None => cap.max,
        Some(_) => cap.max_at(look.state.care.emotion(look.at).valence.get()),
    }
}

/// Until when some cap counts a message that is dispatched now; `None`: none does.
pub(in crate::messaging) fn counted_until(turn: &Turn<'_>, row: &OutboxRow) -> Option<Timestamp> {
    let catalog = turn.context.catalog;
    let plan = catalog.plan(&row.journey, row.version)?;
    let ask = CapQuery {
        journey: &row.journey,
        purpose: &row.purpose,
        channel: row.destination.channel()?,
    };
    latest_expiry(turn, &plan.policy.caps, ask)
}

/// Until when some cap counts a reservation that is confirmed now; `None`: none does.
pub(in crate::messaging) fn reservation_counted_until(
    turn: &Turn<'_>,
    reservation: &Reservation,
) -> Option<Timestamp> {
    latest_expiry(turn, &[], of_reservation(reservation))
}

fn latest_expiry(turn: &Turn<'_>, joined: &[CapId], ask: CapQuery<'_>) -> Option<Timestamp> {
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
    let (look, ask) = (
        CapContext::of(turn, sender),
        CapQuery::of(sender, &inbound.channel),
    );
    hold(look, sender.caps, ask, &counted(look)).map_or(Ok(()), |hold| Err(hold.reason))?;
    Ok(latest_expiry(turn, sender.caps, ask))
}

/// How much of a cap a customer has used up.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CapUse {
    /// The cap.
    pub cap: CapId,
    /// The purpose, journey or channel of this count; empty for a per-customer cap.
    pub scope: String,
    /// How many messages count now.
    pub n_used: usize,
    /// How many of them are open reservations.
    pub n_reserved: usize,
    /// The maximum number of messages.
    pub max: u32,
    /// The length of the window; the nominal length for a calendar period.
    pub per: TimeSpan,
    /// When a full cap has room again. `None` also if that depends on a message that awaits
    /// dispatch.
    pub free_at: Option<Timestamp>,
}

/// A customer's usage of the published caps at `at`. A cap by purpose, journey or channel reports
/// only the scopes with counted messages. A per-customer cap is reported even if unused.
#[must_use]
pub fn cap_uses(state: &CustomerState, catalog: &Catalog, at: Timestamp) -> Vec<CapUse> {
    // No journey is asking here, so the journey of the latest message supplies the default zone.
    let latest = state.contact.counted.values().max_by_key(|it| it.at);
    let plan = latest.and_then(|it| catalog.newest_plan(&it.journey));
    let journey_zone = plan.and_then(|plan| plan.zone.as_deref());
    let look = CapContext {
        catalog,
        state,
        at,
        default_zone: journey_zone.unwrap_or(DEFAULT_ZONE),
    };
    let counted = counted(look);
    let mut uses = Vec::new();
    for (id, cap) in &catalog.policies.caps {
        let mut times_by_scope: BTreeMap<&str, Vec<Timestamp>> = BTreeMap::new();
        let mut newest = catalog
            .journeys
            .keys()
            .filter_map(|it| catalog.newest_plan(it));
        let is_active = !cap.opt_in || newest.any(|plan| plan.policy.caps.contains(id));
        if cap.scope == CapScope::Customer && is_active {
            times_by_scope.insert("", Vec::new());
        }
        for it in counted.iter().filter(|it| counts(look, id, cap, it)) {
            let times = times_by_scope.entry(scope_of(cap, it.message));
            times.or_default().push(it.at);
        }
        let uses_of_cap = times_by_scope.into_iter().map(|(scope, times)| CapUse {
            cap: id.clone(),
            scope: scope.to_owned(),
            n_used: times.len(),
            n_reserved: reserved(look)
                .filter(|it| counts(look, id, cap, it) && scope_of(cap, it.message) == scope)
                .count(),
            max: max_of(look, cap),
            per: cap.per,
            // A waiting message always counts as sent now, so its expiry is unknown.
            free_at: frees_at(look, cap, times)
                .filter(|free_at| cap.period.is_some() || *free_at < at.plus(cap.per)),
        });
        uses.extend(uses_of_cap);
    }
    uses
}

impl FreedCapSlot {
    /// Whether a cap that covers the message may have room for a waiting message.
    pub(in crate::messaging) fn is_available(&self, turn: &Turn<'_>) -> bool {
        let catalog = turn.context.catalog;
        let plan = catalog.newest_plan(&self.journey);
        let zone = plan.and_then(|plan| plan.zone.as_deref());
        let look = CapContext {
            catalog,
            state: turn.state(),
            at: turn.stamp,
            default_zone: zone.unwrap_or(turn.context.workspace_zone),
        };
        let message = CapQuery {
            journey: &self.journey,
            purpose: &self.purpose,
            channel: &self.channel,
        };
        let freed = Counted {
            message,
            at: look.at,
        };
        // A message that is held at the gate counts already, so its cap always appears full.
        let has_held = look.state.outbox.values().any(|row| row.is_held());
        let others = counted(look);
        catalog.policies.caps.iter().any(|(id, cap)| {
            counts(look, id, cap, &freed)
                && (has_held || free_at(look, id, cap, message, &others).is_none())
        })
    }
}

/// The cap that has no room beside the dispatched messages and the open reservations.
pub(super) fn hold_at_dispatch(
    turn: &Turn<'_>,
    sender: Sender<'_>,
    dispatch: &Dispatch<'_>,
) -> Option<Hold> {
    if turn.context.catalog.policies.caps.is_empty() {
        return None;
    }
    let look = CapContext::of(turn, sender);
    let others = look.state.contact.counted_messages();
    let others = others.filter(|(effect, _)| Some(**effect) != dispatch.effect);
    let others = others.map(|(_, it)| Counted {
        message: of_counted(it),
        at: it.at,
    });
    let ask = CapQuery {
        journey: dispatch.request.journey,
        purpose: dispatch.purpose,
        channel: dispatch.channel,
    };
    let others: Vec<_> = others.chain(reserved(look)).collect();
    hold(look, sender.caps, ask, &others)
}
