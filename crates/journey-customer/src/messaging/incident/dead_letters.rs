//! Dead-letters effects and replays them.

use std::sync::Arc;

use journey_types::{EffectKey, Generation, MessageStatus};

use super::fact::IncidentFact;
use super::{Closing, DeadLetter, IncidentRef};
use crate::insight::{Origin, UnscoredReason};
use crate::kernel::{Rejection, Reply, Turn};
use crate::messaging::effect::fact::EffectFact;
use crate::messaging::effect::{EffectBody, OutboxRow, Outcome, work};
use crate::messaging::message;

/// Dead-letters an effect whose retry budget is exhausted, and returns whether it did. If the
/// dead-letter queue is full, the effect stays in its queue and blocks it; nothing is dropped.
pub(in crate::messaging) fn dead_letter_if_exhausted(
    turn: &mut Turn<'_>,
    row: &OutboxRow,
    reason: &str,
) -> bool {
    let budget = turn.context.delivery.budget(&row.destination);
    let has_room =
        turn.context.has_incident_room && turn.state().incidents.has_room_for_dead_letter();
    if budget.allows_another(row.n_attempts()) {
        return false;
    }
    if row.is_text_scoring() {
        // A failing scorer must not fill the dead-letter queue that messages need.
        turn.record(EffectFact::Withdrawn {
            effect: row.effect,
            reason: reason.to_owned(),
            stays: false,
            message: None,
        });
        fail_permanently(turn, row, reason);
        return true;
    }
    if !has_room {
        return false;
    }
    turn.record(IncidentFact::DeadLettered {
        effect: row.effect,
        reason: reason.to_owned(),
        size_bytes: row.dead_size_bytes(reason),
    });
    turn.track(row, MessageStatus::Failed, reason);
    turn.uncount_dead_letter(row);
    fail_permanently(turn, row, reason);
    true
}

/// Handles a permanent failure: a message falls back to its next channel, and a call or task fails
/// its step. The step of a replayed effect already failed when it was first dead-lettered.
pub(in crate::messaging) fn fail_permanently(turn: &mut Turn<'_>, row: &OutboxRow, reason: &str) {
    match &row.body {
        _ if row.is_replay() => {}
        EffectBody::Message(body) if row.is_cancelled() => {
            message::fail_message(turn, row, body, reason);
        }
        EffectBody::Message(body) => message::fall_back(turn, row, body, reason),
        EffectBody::Work(_) if row.is_text_scoring() => {
            turn.record_unscored(&Origin::of(row), UnscoredReason::Failed, reason);
        }
        EffectBody::Work(_) => work::fail(turn, row.effect, reason),
    }
}

/// Closes a dead letter if a worker reports a late success. Returns whether it did.
pub(in crate::messaging) fn settle_late(
    turn: &mut Turn<'_>,
    effect: EffectKey,
    attempt: u32,
    outcome: &Outcome,
) -> bool {
    let is_done = match outcome {
        Outcome::Sent | Outcome::Delivered | Outcome::Completed { .. } => true,
        Outcome::FailedForGood { .. } | Outcome::FailedForNow { .. } | Outcome::Returned { .. } => {
            false
        }
    };
    let letter = turn.state().incidents.dead_letters.get(&effect);
    let was_tried = |letter: &&Arc<DeadLetter>| (1..=letter.row.attempt).contains(&attempt);
    let Some(letter) = letter
        .filter(|letter| is_done && was_tried(letter))
        .cloned()
    else {
        return false;
    };
    turn.record(IncidentFact::Closed {
        what: IncidentRef::DeadLetter(effect),
        how: Closing::Settled,
        size_bytes: letter.size_bytes,
    });
    if !letter.row.may_have_been_sent() {
        // The message stopped counting when it was dead-lettered.
        turn.count_for_caps(&letter.row);
    }
    let status = if *outcome == Outcome::Delivered {
        MessageStatus::Delivered
    } else {
        MessageStatus::Sent
    };
    // The next channel was tried when the message was dead-lettered.
    let withdrawn = Some(letter.reason.clone());
    turn.track(
        &OutboxRow {
            withdrawn,
            ..letter.row.clone()
        },
        status,
        "",
    );
    if let (Outcome::Completed { result }, Some(_)) = (outcome, letter.row.work()) {
        work::complete_parked(turn, &letter.row, result);
    }
    true
}

/// Requeues a dead letter with a fresh retry budget.
pub(crate) fn replay_dead_letter(
    turn: &mut Turn<'_>,
    generation: Generation,
    effect: EffectKey,
    even_withdrawn: bool,
) -> Result<Reply, Rejection> {
    let letter = turn.state().incidents.dead_letters.get(&effect).cloned();
    let letter = letter.filter(|letter| letter.row.generation == generation);
    let letter = letter.ok_or(Rejection::NoSuchIncident)?;
    if let Some(send_by) = letter.row.send_by.filter(|send_by| *send_by < turn.stamp) {
        let reason = format!("its send deadline passed at {send_by}; discard it");
        return Err(Rejection::NotReplayable { reason });
    }
    let note = match &letter.row.withdrawn {
        None => position_text(turn, &letter.row),
        Some(why) if even_withdrawn => format!("it had been withdrawn: {why}"),
        Some(why) => {
            let reason = format!(
                "it was withdrawn: {why}; pass --withdrawn to send it anyway, or discard it"
            );
            return Err(Rejection::NotReplayable { reason });
        }
    };
    turn.record(IncidentFact::Closed {
        what: IncidentRef::DeadLetter(effect),
        how: Closing::Replayed,
        size_bytes: letter.size_bytes,
    });
    turn.track(&letter.row, MessageStatus::Queued, "");
    Ok(Reply::Replayed { note })
}

/// Describes the current position of a dead letter's instance, which did not wait for it.
fn position_text(turn: &Turn<'_>, row: &OutboxRow) -> String {
    match turn.state().instances.get(&row.position.instance) {
        Some(instance) if instance.step == row.step => String::new(),
        Some(instance) => format!("its instance has moved on to step {}", instance.step),
        None => "its instance has ended".to_owned(),
    }
}
