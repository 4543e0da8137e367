//! The status of a customer's messages, and the reason for it.

use std::sync::Arc;

use journey_customer::kernel::stored_constants::FINISHED_MESSAGES_MAX;
use journey_customer::kernel::{CustomerState, describe_reason};
use journey_customer::messaging::{Digest, EffectStatus, OutboxRow, TrackedMessage};
use journey_customer::reporting::TimelineItem;
use journey_model::Catalog;
use journey_proto::v1 as wire;
use journey_proto::v1::customer_message::Wait;
use journey_types::{EffectKey, JourneyId, MessageStatus, Timestamp};
use journey_wire::{
    message_status_name, message_status_to_wire, timestamp_from_wire, timestamp_to_wire,
};

use super::{ExplainInput, instant};
use crate::customer::waits::blocker_of;

/// The inputs for describing the status of a customer's message.
#[derive(Debug, Clone, Copy)]
pub struct MessageView<'v> {
    /// The customer.
    pub state: &'v CustomerState,
    /// The catalog in effect.
    pub catalog: &'v Catalog,
    /// The time of the request.
    pub now: Timestamp,
}

/// The open and the latest messages of the journey, oldest status first.
pub(super) fn list(explained: &ExplainInput<'_>) -> Vec<wire::CustomerMessage> {
    let view = MessageView {
        state: explained.state,
        catalog: explained.catalog,
        now: explained.now,
    };
    of_journey(view, explained.journey)
}

/// Explains the transactional messages of one content. They have no instance, only a status.
pub(super) fn transactional(view: MessageView<'_>, id: &JourneyId) -> wire::JourneyExplanation {
    let messages = of_journey(view, id);
    wire::JourneyExplanation {
        journey: id.to_string(),
        state: "transactional".to_owned(),
        sentences: messages.iter().rev().map(sentence).collect(),
        messages,
        ..Default::default()
    }
}

fn of_journey(view: MessageView<'_>, journey: &JourneyId) -> Vec<wire::CustomerMessage> {
    let messages = statuses(view).filter(|(_, it)| it.journey == *journey);
    let mut messages: Vec<_> = messages.collect();
    messages.sort_by_key(|(_, it)| it.since);
    let n_older = messages.len().saturating_sub(FINISHED_MESSAGES_MAX);
    let is_listed = |idx: usize, effect: &EffectKey| {
        idx >= n_older
            || view.state.contact.messages.contains_key(effect)
            || view.state.outbox.contains_key(effect)
    };
    let listed = messages.iter().enumerate();
    listed
        .filter(|(idx, (effect, _))| is_listed(*idx, effect))
        .map(|(_, (effect, message))| wire::CustomerMessage {
            subject: message.subject(),
            ..view.to_wire(*effect, message)
        })
        .collect()
}

/// The subject that a message had, if its content has changed since.
pub(in crate::customer) fn replaced_subject(
    catalog: &Catalog,
    message: &TrackedMessage,
) -> Option<String> {
    let newest = catalog.contents.get(&message.content);
    let is_newest =
        newest.is_some_and(|newest| newest.version == message.details().content_version);
    (!is_newest)
        .then(|| message.subject())
        .filter(|subject| !subject.is_empty())
}

/// Every message whose status the customer stores.
pub fn statuses(view: MessageView<'_>) -> impl Iterator<Item = (EffectKey, Arc<TrackedMessage>)> {
    let (state, tracked) = (view.state, &view.state.contact.messages);
    let rows = state
        .outbox
        .values()
        .filter(|row| !tracked.contains_key(&row.effect));
    let older = rows.filter_map(|row| Some((row.effect, Arc::new(untracked(row)?))));
    let all = state.all_messages(view.catalog, view.now);
    all.into_iter().chain(older)
}

/// The status of an open message from before stored format 4, which recorded none.
fn untracked(row: &OutboxRow) -> Option<TrackedMessage> {
    let is_claimed = matches!(row.status, EffectStatus::Claimed { .. });
    Some(TrackedMessage {
        step: Some(row.step.clone()),
        arms: Vec::new(),
        metrics: 0,
        status: if is_claimed {
            MessageStatus::Dispatched
        } else {
            MessageStatus::Queued
        },
        since: row.created_at,
        created_at: row.created_at,
        reason: String::new(),
        instance: row.position.instance,
        journey: row.journey.clone(),
        version: row.version,
        content: row.message()?.content.clone(),
        channel: row.destination.channel().cloned(),
        address: None,
        fallback: None,
        cohort: None,
        has_complaint: false,
        n_soft_bounces: 0,
        clicked_links: Vec::new(),
        depth: row.message()?.depth,
        log: None,
        send: None,
        tone: None,
        details: None,
    })
}

impl MessageView<'_> {
    /// Describes one message with its status.
    pub fn to_wire(self, effect: EffectKey, message: &TrackedMessage) -> wire::CustomerMessage {
        let row = self.state.outbox.get(&effect);
        let waiting = row.and_then(|row| wait_of(self, row));
        let finished = || (Wait::Unspecified, None, describe_reason(&message.reason));
        let (wait, until, detail) = waiting.unwrap_or_else(finished);
        wire::CustomerMessage {
            effect: effect.to_string(),
            instance: message.instance.get(),
            content: message.content.to_string(),
            channel: message
                .channel
                .as_ref()
                .map_or_else(String::new, ToString::to_string),
            status: message_status_to_wire(message.status).into(),
            since: Some(timestamp_to_wire(message.since)),
            reason: message.reason.clone(),
            wait: wait.into(),
            until: until.map(timestamp_to_wire),
            detail,
            ..Default::default()
        }
    }
}

/// The wait of an outbox row, its end and its description; `None` while a worker has the row.
fn wait_of(view: MessageView<'_>, row: &OutboxRow) -> Option<(Wait, Option<Timestamp>, String)> {
    let from = row.claimable_from();
    let is_due = from <= view.now;
    if matches!(row.status, EffectStatus::Claimed { .. }) && !is_due {
        return None;
    }
    if let Some((wait, words)) = blocker_of(row, view.state, view.catalog) {
        return Some((wait, None, format!("waiting for {words}")));
    }
    let rule = (row.destination.channel()).and_then(|it| view.catalog.policies.channels.get(it));
    let warms_up = rule.is_some_and(|it| it.warm_up.is_some());
    Some(match &row.status {
        EffectStatus::Retrying { reason, .. } if !is_due => {
            let detail = format!("waiting for a retry; attempt {}: {reason}", row.attempt);
            (Wait::Retry, Some(from), detail)
        }
        EffectStatus::Held { reason, .. } if !is_due => {
            (Wait::Hold, Some(from), describe_reason(reason))
        }
        EffectStatus::Retrying { reason, .. } if !reason.is_empty() => {
            let detail = format!("waiting for a worker; attempt {}: {reason}", row.attempt);
            (Wait::Worker, None, detail)
        }
        EffectStatus::Open if warms_up && row.purpose != journey_model::SERVICE_PURPOSE => {
            let detail = "waiting for a worker, within the daily limit of the channel's warm-up";
            (Wait::Worker, None, detail.to_owned())
        }
        EffectStatus::Open
        | EffectStatus::Claimed { .. }
        | EffectStatus::Retrying { .. }
        | EffectStatus::Held { .. } => (Wait::Worker, None, "waiting for a worker".to_owned()),
    })
}

/// The status of one message as a sentence.
pub(super) fn sentence(message: &wire::CustomerMessage) -> String {
    let mut text = format!("Message `{}`", message.content);
    if !message.subject.is_empty() {
        // Backticks mark ids.
        text.push_str(&format!(
            " with the subject “{}”",
            message.subject.replace('`', "'")
        ));
    }
    if !message.channel.is_empty() {
        text.push_str(&format!(" on {}", message.channel));
    }
    text.push_str(&format!(
        " has the status {}",
        message_status_name(message.status())
    ));
    for (word, at) in [("since", &message.since), ("until", &message.until)] {
        text.extend(
            at.iter()
                .map(|at| format!(" {word} {}", instant(timestamp_from_wire(at)))),
        );
    }
    match message.detail.trim_end_matches('.') {
        "" => format!("{text}."),
        detail => format!("{text}: {detail}."),
    }
}

/// One sentence for each message that waits for a digest.
pub(super) fn digest_sentences(explained: &ExplainInput<'_>) -> Vec<String> {
    let mut sentences = Vec::new();
    for (cap, digest) in &explained.state.contact.digests {
        let due = if digest.due_at == Digest::PAUSED {
            "when the pause ends".to_owned()
        } else {
            format!("on {}", instant(digest.due_at))
        };
        let items = digest
            .messages
            .iter()
            .filter(|it| it.instance.journey == *explained.journey);
        sentences.extend(items.map(|it| {
            format!(
                "The message of step `{}` waits for the digest of cap `{cap}`, due {due}.",
                it.step
            )
        }));
    }
    sentences
}

/// The final failure of a call, a task, or a message that is too old to be listed.
pub(super) fn failure_sentence(
    item: &TimelineItem,
    listed: &[wire::CustomerMessage],
) -> Option<String> {
    let (effect, reason) = (item.field("effect"), item.field("reason"));
    let is_final = item.field("retry_at").is_empty() && item.field("until").is_empty();
    let is_failure = item.kind == "delivery" && !reason.is_empty() && is_final;
    (is_failure && listed.iter().all(|it| it.effect != effect)).then(|| {
        let (when, reason) = (instant(item.stamp), describe_reason(reason));
        format!(
            "On {when} effect {effect} failed: {}.",
            reason.trim_end_matches('.')
        )
    })
}
