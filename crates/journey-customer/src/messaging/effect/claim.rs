//! `Claim`: dispatches an effect to a worker.

use std::sync::Arc;

use journey_types::{EffectKey, MessageStatus, TimeSpan, Timestamp};

use super::fact::EffectFact;
use super::{EffectBody, EffectStatus, NO_ANSWER, OutboxRow, unsubscribe, work};
use crate::insight::{Origin, UnscoredReason};
use crate::kernel::limits::WORKER_NAME_SIZE_BYTES_MAX;
use crate::kernel::{Rejection, Reply, Turn};
use crate::messaging::arbiter;
use crate::messaging::incident::dead_letters;
use crate::messaging::message::skip_cause::SkipCause;
use crate::messaging::message::{self, GateResult, Text};

/// The interval between attempts to render a message while the node loads its models.
const MODEL_RECHECK: TimeSpan = TimeSpan::from_secs(5);

/// Grants the claim if the effect is claimable and, on a channel, the oldest. An obsolete effect is
/// withdrawn; if it expired, a step that awaits it fails.
pub(crate) fn decide(
    turn: &mut Turn<'_>,
    effect: EffectKey,
    until: Timestamp,
    worker: &str,
) -> Result<Reply, Rejection> {
    let Some(row) = turn.state().outbox.get(&effect).cloned() else {
        if turn.has_recorded() {
            // A journey control removed the row in this turn. A rejection would discard that.
            let reason = "its journey was stopped".to_owned();
            return Ok(Reply::Withdrawn { reason });
        }
        return Err(not_claimable("it is gone"));
    };
    if turn.is_row_paused(&row) {
        if turn.has_recorded() {
            // The pause was applied in this turn. A rejection would discard it.
            return Ok(Reply::Held { until: turn.stamp });
        }
        return Err(not_claimable("its journey is paused"));
    }
    if has_earlier_effect(turn, &row) {
        return Err(not_claimable(
            "an earlier effect of its channel comes first",
        ));
    }
    if turn.stamp < row.claimable_from() && !turn.context.delivery.is_abandoned(&row) {
        return Err(not_claimable(match &row.status {
            EffectStatus::Claimed { .. } => "it is claimed by another worker",
            EffectStatus::Retrying { .. } => "it is waiting for a retry",
            EffectStatus::Held { .. } => "it is deferred",
            EffectStatus::Open => "it was not emitted yet",
        }));
    }
    if let Some(reason) = row.withdrawn.clone() {
        message::complete_withdrawal(turn, effect);
        return Ok(Reply::Withdrawn { reason });
    }
    if turn
        .state()
        .send_deadline(&row)
        .is_some_and(|send_by| send_by < turn.stamp)
    {
        return Ok(expire(turn, &row));
    }
    let passage = match row.message().zip(row.destination.channel()) {
        Some((body, channel)) => message::pass_gate(turn, &row, body, channel),
        None => GateResult::Cleared,
    };
    match passage {
        GateResult::Cleared => Ok(render_and_grant(turn, effect, until, worker)),
        GateResult::Waiting(until) => Ok(Reply::Held { until }),
        GateResult::Stopped(reason) => {
            turn.advance();
            let reason = reason.code();
            Ok(Reply::Withdrawn { reason })
        }
    }
}

/// Whether an earlier effect in the same queue of an ordered destination must leave first.
fn has_earlier_effect(turn: &Turn<'_>, row: &OutboxRow) -> bool {
    let is_ordered = row.destination.is_ordered();
    let mut rows = turn.state().outbox.values();
    let oldest = rows.find(|other| {
        is_ordered
            && other.destination == row.destination
            && other.is_held() == row.is_held()
            && other.awaits_unsubscribe_link() == row.awaits_unsubscribe_link()
            && other.is_transactional() == row.is_transactional()
            && !turn.is_row_paused(other)
    });
    oldest.is_some_and(|oldest| oldest.effect != row.effect)
}

/// Renders a message that has passed the gate, and grants the claim unless its text stops it.
fn render_and_grant(
    turn: &mut Turn<'_>,
    effect: EffectKey,
    until: Timestamp,
    worker: &str,
) -> Reply {
    let row = Arc::clone(&turn.state().outbox[&effect]);
    let Some((body, channel)) = row.message().zip(row.destination.channel()) else {
        return grant(turn, &row, None, until, worker);
    };
    let text = match Text::of(turn, &row, body, channel) {
        Ok(text) => text,
        Err(_) if (turn.context.learned).is_loading_for(turn.state(), turn.context.catalog) => {
            return defer_for_model(turn, effect);
        }
        Err(cause) => return stop(turn, &row, &cause),
    };
    let rendered = &text.rendering.rendered;
    if unsubscribe::has_wait_ended(turn, &row, rendered) {
        return expire(turn, &row);
    }
    match unsubscribe::defer_without_link(turn, &row, rendered) {
        Some(until) => Reply::Held { until },
        None => grant(turn, &row, Some(text), until, worker),
    }
}

/// Defers a message whose template may only lack the customer's predictions.
fn defer_for_model(turn: &mut Turn<'_>, effect: EffectKey) -> Reply {
    let until = turn.stamp.plus(MODEL_RECHECK);
    turn.record(EffectFact::Held {
        effect,
        until,
        reason: "model_loading".to_owned(),
    });
    Reply::Held { until }
}

/// Ends a message that its content skips or cannot render.
fn stop(turn: &mut Turn<'_>, row: &OutboxRow, cause: &SkipCause) -> Reply {
    let reason = cause.code();
    if matches!(cause, SkipCause::RenderFailed(_)) {
        fail(turn, row, &reason);
    } else {
        message::skip_with(turn, row, reason.clone());
    }
    turn.advance();
    Reply::Withdrawn { reason }
}

/// Records the claim of an effect.
fn grant(
    turn: &mut Turn<'_>,
    row: &OutboxRow,
    text: Option<Text>,
    until: Timestamp,
    worker: &str,
) -> Reply {
    let effect = row.effect;
    let is_unanswered = matches!(row.status, EffectStatus::Claimed { .. });
    if is_unanswered && dead_letters::dead_letter_if_exhausted(turn, row, NO_ANSWER) {
        turn.advance();
        let reason = format!("its retry budget is used up: {NO_ANSWER}");
        return Reply::Withdrawn { reason };
    }
    let attempt = row.attempt + 1;
    let end = worker.floor_char_boundary(WORKER_NAME_SIZE_BYTES_MAX);
    let rendering = text.as_ref().and_then(|text| text.to_record(turn, row));
    turn.record(EffectFact::Claimed {
        effect,
        attempt,
        until,
        worker: worker[..end].to_owned(),
        rendering,
    });
    let mut row = Box::new(OutboxRow::clone(&turn.state().outbox[&effect]));
    if let (Some(text), EffectBody::Message(body)) = (text, &mut row.body) {
        body.rendered = text.rendering.rendered;
    }
    turn.count_for_caps(&row);
    turn.track(&row, MessageStatus::Dispatched, "");
    arbiter::screen_copies(turn, &mut row);
    row.send_by = turn.state().send_deadline(&row);
    let may_track = turn.may_track(&row);
    let channel = row.destination.channel();
    let devices = channel.map_or_else(Vec::new, |it| turn.devices_on(it).cloned().collect());
    let quiet_hours_at = arbiter::quiet_hours_at(turn, &row);
    Reply::Claimed {
        row,
        may_track,
        devices,
        quiet_hours_at,
    }
}

pub(in crate::messaging) fn expire(turn: &mut Turn<'_>, row: &OutboxRow) -> Reply {
    let reason = "expired";
    fail(turn, row, reason);
    Reply::Withdrawn {
        reason: reason.to_owned(),
    }
}

/// Removes an effect that cannot be dispatched, and fails its step.
fn fail(turn: &mut Turn<'_>, row: &OutboxRow, reason: &str) {
    message::expire(turn, row, reason);
    match &row.body {
        _ if row.is_replay() => {}
        EffectBody::Message(body) => message::fail_message(turn, row, body, reason),
        EffectBody::Work(_) if row.is_text_scoring() => {
            turn.record_unscored(&Origin::of(row), UnscoredReason::Expired, "");
        }
        EffectBody::Work(_) => work::fail(turn, row.effect, reason),
    }
}

const fn not_claimable(reason: &'static str) -> Rejection {
    Rejection::NotClaimable { reason }
}
