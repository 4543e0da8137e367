//! What is asked again when a message is about to be handed over: it may have waited for hours.

use journey_model::HoldAction;
use journey_types::Timestamp;

use super::{Reason, channel, consent, quiet_hours, recovery};
use crate::effect::OutboxRow;
use crate::turn::Turn;

/// What becomes of a message that was granted before.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum HandOverRuling {
    /// It goes out.
    Go,
    /// It goes out then, and others of its channel before it.
    Hold(Timestamp, Reason),
    /// It does not go out, and no other channel is tried: the customer does not want it, or it came
    /// at the wrong time.
    Withdraw(Reason),
    /// It does not go out here: the address is no use any more.
    TryOther,
}

/// Rules on a message of the outbox by what the customer has said since it was granted, whatever
/// the hour.
pub(crate) fn rule_on_wishes(turn: &Turn<'_>, row: &OutboxRow) -> HandOverRuling {
    let Some(channel) = row.destination.channel() else {
        return HandOverRuling::Go;
    };
    if !consent::is_granted(turn, &row.purpose, channel) {
        HandOverRuling::Withdraw(Reason::NoConsent)
    } else if channel::is_usable(turn, channel) {
        HandOverRuling::Go
    } else {
        HandOverRuling::TryOther
    }
}

/// Rules on a message of the outbox once more.
pub(crate) fn rule_on_hand_over(turn: &Turn<'_>, row: &OutboxRow) -> HandOverRuling {
    let by_wishes = rule_on_wishes(turn, row);
    if by_wishes != HandOverRuling::Go || row.destination.channel().is_none() {
        return by_wishes;
    }
    let Some(plan) = turn.context.catalog.plan(&row.journey, row.version) else {
        return HandOverRuling::Go;
    };
    match recovery::hold(turn, plan).or_else(|| quiet_hours::hold(turn, plan)) {
        None => HandOverRuling::Go,
        Some(hold) => match hold.action {
            HoldAction::Defer(_) | HoldAction::Digest => {
                HandOverRuling::Hold(hold.until, hold.reason)
            }
            HoldAction::Skip => HandOverRuling::Withdraw(hold.reason),
        },
    }
}
