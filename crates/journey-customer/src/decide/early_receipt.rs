//! A receipt for a message in the outbox or a dead letter: the provider's answer is late or lost.
//!
//! The receipt proves that the provider has the message, so it takes the place of the answer. The
//! message is not sent again, and the answer changes nothing when it arrives.

use journey_types::{CustomerEvent, MessageStatus};

use super::{dead_letters, settle};
use crate::effect::Outcome;
use crate::step::message;
use crate::turn::Turn;
use crate::turn::reports::{outcome_of_report, status_of_bounce};

/// Settles the dispatched message that the event reports on, if there is one.
pub(super) fn settle_message(turn: &mut Turn<'_>, event: &CustomerEvent) {
    let Some(outcome) = outcome_of_report(event).filter(|_| turn.stores_messaging()) else {
        return;
    };
    let Some(effect) = message::effect_named_by(turn, event) else {
        return;
    };
    let letter = turn.state().incidents.dead_letters.get(&effect);
    let letter = letter.filter(|it| it.row.message().is_some());
    if let Some(attempt) = letter.map(|it| it.row.attempt) {
        dead_letters::settle_late(turn, effect, attempt, &outcome);
        return;
    }
    let row = turn.state().outbox.get(&effect);
    let row = row.filter(|it| it.message().is_some() && settle::is_news(it, it.attempt, &outcome));
    let Some(row) = row.cloned() else {
        return;
    };
    if let Outcome::FailedForGood { reason } = &outcome
        && status_of_bounce(event) == MessageStatus::Bounced
    {
        turn.track(&row, MessageStatus::Bounced, reason);
    }
    settle::record(turn, row.effect, row.attempt, &outcome);
}
