//! `Claim`: an effect is to be handed to a worker (DESIGN section 6).

use journey_types::{EffectKey, Timestamp};

use super::dead_letters;
use crate::arbiter::{HandOverRuling, Reason, rule_on_hand_over};
use crate::command::{Rejection, Reply};
use crate::effect::{EffectBody, EffectFact, EffectStatus, NO_ANSWER, OutboxRow};
use crate::limits::WORKER_NAME_SIZE_BYTES_MAX;
use crate::step::{message, work};
use crate::turn::Turn;

/// Grants the claim when the effect is free, and the oldest of its channel if it goes to one; an
/// effect not worth sending any more is withdrawn, and its step fails if it awaits.
pub(super) fn decide(
    turn: &mut Turn<'_>,
    effect: EffectKey,
    until: Timestamp,
    worker: &str,
) -> Result<Reply, Rejection> {
    let Some(row) = turn.state().outbox.get(&effect).cloned() else {
        if turn.has_recorded() {
            // It went when its instance followed what was said of the journey, and that stays.
            let reason = "its journey was stopped".to_owned();
            return Ok(Reply::Withdrawn { reason });
        }
        return Err(not_claimable("it is gone"));
    };
    if turn.holds_back(&row) {
        if turn.has_recorded() {
            // It was paused in this turn, and that stays.
            return Ok(Reply::Held { until: turn.stamp });
        }
        return Err(not_claimable("its journey is paused"));
    }
    let is_ordered = row.destination.is_ordered();
    let mut rows = turn.state().outbox.values();
    let oldest = rows.find(|other| {
        is_ordered
            && other.destination == row.destination
            && other.is_held() == row.is_held()
            && !turn.holds_back(other)
    });
    if oldest.is_some_and(|oldest| oldest.effect != effect) {
        return Err(not_claimable(
            "an earlier effect of its channel comes first",
        ));
    }
    if turn.stamp < row.claimable_from() {
        return Err(not_claimable(match &row.status {
            EffectStatus::Claimed { .. } => "it is claimed by another worker",
            EffectStatus::Retrying { .. } => "it waits for its retry",
            EffectStatus::Held { .. } => "it waits for a later hour",
            EffectStatus::Open => "it was not emitted yet",
        }));
    }
    if let Some(reason) = row.withdrawn.clone() {
        message::complete_withdrawal(turn, effect);
        return Ok(Reply::Withdrawn { reason });
    }
    if row.send_by.is_some_and(|send_by| send_by < turn.stamp) {
        return Ok(withdraw(turn, &row, "expired"));
    }
    if let Some(reply) = rule_again(turn, &row) {
        return Ok(reply);
    }
    let is_unanswered = matches!(row.status, EffectStatus::Claimed { .. });
    if is_unanswered && dead_letters::dead_letter_if_exhausted(turn, &row, NO_ANSWER) {
        turn.advance();
        let reason = format!("its retry budget is used up: {NO_ANSWER}");
        return Ok(Reply::Withdrawn { reason });
    }
    let attempt = row.attempt + 1;
    let end = worker.floor_char_boundary(WORKER_NAME_SIZE_BYTES_MAX);
    turn.record(EffectFact::Claimed {
        effect,
        attempt,
        until,
        worker: worker[..end].to_owned(),
    });
    turn.count_for_caps(&row);
    let row = turn.state().outbox.get(&effect).expect("claimed just now");
    let row = Box::new(OutboxRow::clone(row));
    Ok(Reply::Claimed { row })
}

/// Asks once more whether a message may go out now; the answer where it may not.
fn rule_again(turn: &mut Turn<'_>, row: &OutboxRow) -> Option<Reply> {
    let reason = match rule_on_hand_over(turn, row) {
        HandOverRuling::Go => return None,
        HandOverRuling::Hold(until, reason) => {
            let reason = reason.code();
            turn.record(EffectFact::Held {
                effect: row.effect,
                until,
                reason,
            });
            return Some(Reply::Held { until });
        }
        HandOverRuling::Withdraw(reason) => {
            message::refuse_granted(turn, row, &reason);
            reason
        }
        HandOverRuling::TryOther => {
            message::redirect(turn, row);
            Reason::Unreachable
        }
    };
    turn.advance();
    let reason = reason.code();
    Some(Reply::Withdrawn { reason })
}

fn withdraw(turn: &mut Turn<'_>, row: &OutboxRow, reason: &str) -> Reply {
    message::withdraw(turn, row, reason.to_owned(), false);
    match &row.body {
        _ if row.is_replay() => {}
        EffectBody::Message(body) => message::lose(turn, (row, body), reason),
        EffectBody::Work(_) => work::fail(turn, row.effect, reason),
    }
    Reply::Withdrawn {
        reason: reason.to_owned(),
    }
}

const fn not_claimable(reason: &'static str) -> Rejection {
    Rejection::NotClaimable { reason }
}
