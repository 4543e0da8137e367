//! The dispatch gate: the last check before a message leaves.
//!
//! A message may have waited for hours since its grant. Every attempt passes [`gate`]: the first
//! one, a retry, a fallback, the replay of a dead letter, and each item of a digest.

use journey_model::HoldAction;
use journey_types::{Channel, EffectKey, Timestamp};

use super::recipient::lacks_default_address;
use super::{Reason, Sender, caps, channel, consent, no_purpose, quiet_hours, recovery};
use crate::insight::queries;
use crate::kernel::Turn;
use crate::messaging::arbiter;
use crate::messaging::effect::request::Request;

/// A request that is about to leave on a channel.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Dispatch<'d> {
    pub(crate) request: Request<'d>,
    pub(crate) purpose: &'d str,
    pub(crate) channel: &'d Channel,
    /// The outbox row, which does not count against its own caps; `None` before a digest is built.
    pub(crate) effect: Option<EffectKey>,
}

/// The gate's ruling.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Clearance {
    /// The message may leave.
    Go,
    /// The message waits until an operator or the customer ends a pause.
    Paused,
    /// The message waits until then; later messages of its channel may overtake it.
    Hold(Timestamp, Reason),
    /// The message is dropped, and no other channel is tried.
    Suppress(Reason),
    /// The address is missing or suppressed; the next channel is tried.
    TryOther,
}

/// Checks consent, the current address and its suppressions, pauses, service recovery, quiet hours
/// and caps. Exits and goals have marked their messages when the event came, and a marked message
/// never gets here.
pub(in crate::messaging) fn gate(turn: &Turn<'_>, dispatch: &Dispatch<'_>) -> Clearance {
    let scope = dispatch.request.scope;
    let permission = arbiter::permission_in(turn, scope, dispatch.purpose, dispatch.channel);
    if permission != Clearance::Go {
        return permission;
    }
    if no_purpose::is_opted_out(turn, &dispatch.request, dispatch.channel) {
        return Clearance::Suppress(Reason::OptedOut);
    }
    // The message can be older than the parallel run.
    if turn
        .context
        .catalog
        .is_parallel_run(dispatch.request.journey)
    {
        return Clearance::Suppress(Reason::ParallelRun);
    }
    if queries::is_held_out(turn, dispatch.purpose) {
        return Clearance::Suppress(Reason::GlobalHoldout);
    }
    if turn.pauses(&dispatch.request, Some(dispatch.purpose)) {
        return Clearance::Paused;
    }
    let Some(plan) = dispatch.request.plan(turn.context.catalog) else {
        // The content or the purpose of a transactional message was removed, so no cap can count
        // it.
        let journey = dispatch.request.journey;
        if journey.is_transactional() && !journey.is_transactional_service() {
            return Clearance::Suppress(Reason::Unpublished);
        }
        return Clearance::Go;
    };
    if plan.is_broadcast() && lacks_default_address(turn, dispatch.channel) {
        return Clearance::TryOther;
    }
    let sender = Sender::of(plan);
    let hold = recovery::hold(turn, sender)
        .or_else(|| quiet_hours::hold(turn, sender))
        .or_else(|| caps::hold_at_dispatch(turn, sender, dispatch));
    hold.map_or(Clearance::Go, |hold| match hold.action {
        HoldAction::Defer(_) | HoldAction::Digest => Clearance::Hold(hold.until, hold.reason),
        HoldAction::Skip => Clearance::Suppress(hold.reason),
    })
}

/// The part of the gate that does not depend on the time: consent and the address.
pub(in crate::messaging) fn permission(
    turn: &Turn<'_>,
    purpose: &str,
    channel: &Channel,
) -> Clearance {
    if !consent::is_granted(turn, purpose, channel) {
        Clearance::Suppress(Reason::NoConsent)
    } else if channel::is_usable(turn, channel) {
        Clearance::Go
    } else {
        Clearance::TryOther
    }
}
