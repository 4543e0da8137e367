//! Channel fallback: after a permanent failure, a new effect tries the next channel. After the last
//! channel, `message_failed` is raised, and a step that awaits the message fails.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_model::{MessageAwait, StepKind};
use journey_types::report::Metric;
use journey_types::{Channel, ContentId, EffectKey, EventName, MessageStatus, StepId, Value};

use super::awaiting;
use crate::kernel::limits::REASON_SIZE_BYTES_MAX;
use crate::kernel::{InstanceRef, NewEvent, Turn};
use crate::messaging::effect::{FallbackScope, MessageBody, OutboxRow};
use crate::messaging::intent::{Intent, IntentOrigin};

/// The event raised when a message fails on its last channel.
const MESSAGE_FAILED: &str = "message_failed";

/// Whether the message has another channel to try.
pub(in crate::messaging) fn has_fallback(
    turn: &Turn<'_>,
    row: &OutboxRow,
    body: &MessageBody,
) -> bool {
    let Some(digest) = &body.digest else {
        return body.fallback.is_some();
    };
    let failed = failed_channels(row, body);
    let cap = turn.context.catalog.policies.caps.get(&digest.cap);
    let message = cap.and_then(|it| it.digest.as_ref());
    message.is_some_and(|message| message.channels.iter().any(|it| !failed.contains(it)))
}

/// After a permanent failure, asks the arbiter for the next channel or fails the message.
pub(in crate::messaging) fn fall_back(
    turn: &mut Turn<'_>,
    row: &OutboxRow,
    body: &MessageBody,
    reason: &str,
) {
    if let Some(digest) = &body.digest
        && has_fallback(turn, row, body)
    {
        return turn.send_digest(&digest.cap, &digest.messages, &failed_channels(row, body));
    }
    let plan = turn.context.catalog.plan(&row.journey, row.version);
    let step = plan.and_then(|plan| Some((plan, plan.step(plan.step_idx(&row.step)?))));
    if let Some(scope) = &body.fallback
        && let Some((plan, step)) = step
        && let StepKind::Message(message) = &step.kind
    {
        turn.queue_intent(Intent {
            instance: instance_ref(row),
            plan,
            step,
            message,
            scope: Arc::new(FallbackScope {
                requested_at: Some(row.requested_at()),
                // A fallback is a new message, and reads the profile at its own grant.
                pinned: BTreeMap::new(),
                ..FallbackScope::clone(scope)
            }),
            failed_channels: failed_channels(row, body),
            origin: IntentOrigin::Fallback {
                of: row.effect,
                send_by: row.send_by,
            },
            gathered: None,
            depth: body.depth,
        });
    } else {
        fail_message(turn, row, body, reason);
    }
}

/// A bounce was reported. If the message had been sent and the bounce is final, the next channel is
/// tried; without one, the message fails. A message that is still in the outbox falls back
/// when it is settled.
pub(in crate::messaging) fn bounce(
    turn: &mut Turn<'_>,
    effect: EffectKey,
    status: MessageStatus,
    reason: &str,
    is_final: bool,
) {
    let tracked = turn.state().contact.messages.get(&effect);
    // Only a dead letter can be sent after it has counted as failed.
    let was_dead_letter = tracked.is_some_and(|it| it.metrics & Metric::Failed.bit() != 0);
    let sent = tracked.and_then(|it| {
        let row = it.fallback_at(turn.stamp)?;
        // A step that got the receipt that it awaited has met its timeout.
        let step = row.request().message_step(turn.context.catalog);
        let was_delivered = it.status == MessageStatus::Delivered && Some(it.since) <= row.send_by;
        let was_in_time = step.is_some_and(|step| match step.awaits {
            MessageAwait::Granted => false,
            MessageAwait::Sent => true,
            MessageAwait::Delivered => was_delivered,
        });
        // A merge renumbers the entry, not the row in it.
        Some(OutboxRow {
            effect,
            position: it.instance.into(),
            send_by: row.send_by.filter(|_| !was_in_time),
            ..OutboxRow::clone(row)
        })
    });
    let is_new = turn.track_receipt(effect, status, reason);
    if !is_new || !is_final || turn.state().outbox.contains_key(&effect) {
        return;
    }
    let reason = &reason[..reason.floor_char_boundary(REASON_SIZE_BYTES_MAX)];
    if let Some((row, body)) = sent.as_ref().and_then(|row| Some((row, row.message()?))) {
        fall_back(turn, row, body, reason);
    } else {
        fail_sent(turn, effect, reason, was_dead_letter);
    }
}

/// Fails a sent message of which only the status is left. A former dead letter raises no
/// `message_failed`, because it has already raised the event or started a fallback.
fn fail_sent(turn: &mut Turn<'_>, effect: EffectKey, reason: &str, was_dead_letter: bool) {
    let messages = &turn.state().contact.messages;
    let Some(sent) = messages.get(&effect).cloned() else {
        return;
    };
    let others = messages.values().filter(|it| {
        it.instance == sent.instance && it.step == sent.step && it.channel != sent.channel
    });
    let others = others.filter(|it| it.status > MessageStatus::Delivered);
    let channels = others.chain([&sent]).filter_map(|it| it.channel.clone());
    let mut failed_channels: Vec<_> = channels.collect();
    failed_channels.dedup();
    if let Some(step) = sent.step.as_ref().filter(|_| !was_dead_letter) {
        let lost = FailedMessage {
            instance: InstanceRef {
                number: sent.instance,
                journey: sent.journey.clone(),
                version: sent.version,
            },
            step,
            content: &sent.content,
            failed_channels,
            depth: sent.depth,
        };
        fail_all_channels(turn, lost, effect, reason);
    } else if let Some(position) = awaiting(turn, effect) {
        turn.fail(&position, reason.to_owned());
    }
}

/// Fails the row's message without trying another channel.
pub(in crate::messaging) fn fail_message(
    turn: &mut Turn<'_>,
    row: &OutboxRow,
    body: &MessageBody,
    reason: &str,
) {
    let lost = FailedMessage {
        instance: instance_ref(row),
        step: &row.step,
        content: &body.content,
        failed_channels: failed_channels(row, body),
        depth: body.depth,
    };
    fail_all_channels(turn, lost, row.effect, reason);
}

/// The arbiter found no other channel for an intent whose earlier effect failed.
pub(super) fn fail_fallback(turn: &mut Turn<'_>, intent: &Intent<'_>, of: EffectKey, reason: &str) {
    let lost = FailedMessage {
        instance: intent.instance.clone(),
        step: &intent.step.id,
        content: &intent.message.content,
        failed_channels: intent.failed_channels.clone(),
        depth: intent.depth,
    };
    fail_all_channels(turn, lost, of, reason);
}

/// A message that failed on every channel it could take.
struct FailedMessage<'m> {
    instance: InstanceRef,
    step: &'m StepId,
    content: &'m ContentId,
    failed_channels: Vec<Channel>,
    /// How many raised events led to it.
    depth: u8,
}

fn fail_all_channels(
    turn: &mut Turn<'_>,
    lost: FailedMessage<'_>,
    effect: EffectKey,
    reason: &str,
) {
    let channels = lost.failed_channels.iter();
    let channels = channels
        .map(|channel| Value::text(channel.as_str()))
        .collect();
    let version = i64::from(lost.instance.version.get());
    let properties = BTreeMap::from([
        (
            "journey".to_owned(),
            Value::text(lost.instance.journey.as_str()),
        ),
        ("version".to_owned(), Value::Int(version)),
        ("step".to_owned(), Value::text(lost.step.as_str())),
        ("content".to_owned(), Value::text(lost.content.as_str())),
        ("channels".to_owned(), Value::List(channels)),
        ("reason".to_owned(), Value::text(reason)),
    ]);
    let name = EventName::new(MESSAGE_FAILED).expect("a short text");
    let depth = lost.depth.saturating_add(1);
    // The queue is full only when one suppression fails hundreds of messages; each keeps its status.
    drop(turn.raise(NewEvent {
        depth,
        raised_by: Some(lost.instance),
        name,
        about: "",
        properties,
    }));
    if let Some(position) = awaiting(turn, effect) {
        turn.fail(&position, reason.to_owned());
    }
}

fn failed_channels(row: &OutboxRow, body: &MessageBody) -> Vec<Channel> {
    let mut channels = body.failed_channels.clone();
    channels.extend(row.destination.channel().cloned());
    channels
}

fn instance_ref(row: &OutboxRow) -> InstanceRef {
    InstanceRef {
        number: row.position.instance,
        journey: row.journey.clone(),
        version: row.version,
    }
}
