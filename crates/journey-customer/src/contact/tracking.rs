//! The status of a customer's open and recent messages.
//!
//! Every change is a fact that names the old and the new status, so the counts of a journey follow
//! from facts alone and always add up.

use std::sync::Arc;

use journey_types::{
    AddressId, Channel, ContentId, DefinitionVersion, EffectKey, InstanceNumber, JourneyId,
    MessageStatus, Timestamp,
};

use crate::effect::OutboxRow;
use crate::frozen::{FINISHED_MESSAGES_MAX, LATE_FALLBACK_WITHIN};
use crate::measure::{Measure, RECORD_SIZE_BYTES};
use crate::state::CustomerState;

/// A message and its status.
#[derive(Debug, Clone, PartialEq)]
pub struct TrackedMessage {
    /// The status.
    pub status: MessageStatus,
    /// When the message got this status.
    pub since: Timestamp,
    /// The reason for the status; empty if it needs none.
    pub reason: String,
    /// The instance that asked for the message.
    pub instance: InstanceNumber,
    /// The journey of that instance.
    pub journey: JourneyId,
    /// The version of the journey; 0 once it is retired.
    pub version: DefinitionVersion,
    /// The content.
    pub content: ContentId,
    /// The channel; `None` if the message was stopped before a channel was chosen.
    pub channel: Option<Channel>,
    /// The address of the last dispatch, if the customer has one on the channel.
    pub address: Option<AddressId>,
    /// The sent message without its text, while a bounce would start a fallback.
    pub fallback: Option<Arc<OutboxRow>>,
}

impl TrackedMessage {
    /// The row from which a fallback can start at that instant.
    pub(crate) fn fallback_at(&self, now: Timestamp) -> Option<&Arc<OutboxRow>> {
        let is_recent = now <= self.since.plus(LATE_FALLBACK_WITHIN);
        self.fallback.as_ref().filter(|_| is_recent)
    }
}

/// Stores a status, and evicts the oldest finished message beyond the limit. Part of `apply`.
pub(super) fn track(state: &mut CustomerState, effect: EffectKey, message: &Arc<TrackedMessage>) {
    let (now, outbox, letters) = (state.stamp, &state.outbox, &state.incidents.dead_letters);
    let is_finished = |key: &EffectKey| !outbox.contains_key(key) && !letters.contains_key(key);
    let contact = &mut *state.contact;
    if message.status == MessageStatus::Bounced && is_finished(&effect) {
        contact.counted.remove(&effect);
    }
    let messages = &mut contact.messages;
    messages.insert(effect, Arc::clone(message));
    for message in messages.values_mut() {
        if message.fallback.is_some() && message.fallback_at(now).is_none() {
            Arc::make_mut(message).fallback = None;
        }
    }
    while messages.len() > FINISHED_MESSAGES_MAX + outbox.len() + letters.len() {
        // A report can still change a sent message, so the others are evicted first.
        let finished = messages
            .iter()
            .filter(|(key, _)| is_finished(key) && **key != effect);
        let oldest = finished.min_by_key(|(_, it)| (it.awaits_report(now), it.since));
        let Some((&oldest, _)) = oldest else { break };
        messages.remove(&oldest);
    }
}

impl TrackedMessage {
    fn awaits_report(&self, now: Timestamp) -> bool {
        matches!(self.status, MessageStatus::Sent | MessageStatus::Delivered)
            && now <= self.since.plus(LATE_FALLBACK_WITHIN)
    }
}

impl Measure for TrackedMessage {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES + self.reason.len() + self.fallback.size_bytes()
    }
}
