//! The status of a customer's open and recent messages.
//!
//! Every change is a fact that names the old and the new status, so the counts of a journey follow
//! from facts alone and always add up.

use std::sync::Arc;

use journey_types::{
    AddressId, Channel, ContentId, DefinitionVersion, InstanceNumber, JourneyId, MessageStatus,
    Timestamp,
};

use super::{LogEntry, SendRecord};
use crate::effect::OutboxRow;
use crate::frozen::LATE_FALLBACK_WITHIN;
use crate::measure::{Measure, RECORD_SIZE_BYTES};

/// A message and its status.
#[derive(Debug, Clone, PartialEq)]
pub struct TrackedMessage {
    /// The status.
    pub status: MessageStatus,
    /// When the message got this status.
    pub since: Timestamp,
    /// When the effect was created, which determines the cluster incarnation in its ID.
    pub created_at: Timestamp,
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
    /// The cohort of a dispatched email, if a safety brake was configured at the time.
    pub cohort: Option<Timestamp>,
    /// Whether the recipient has reported the message as spam.
    pub has_complaint: bool,
    /// How many raised events led to the message. It limits loops through `message_failed`.
    pub depth: u8,
    /// The step that asked for the message, if it is known.
    pub step: Option<journey_types::StepId>,
    /// The experiment arms for which the message counts.
    pub arms: Vec<crate::ArmRef>,
    /// The bits of the report metrics that have counted the message.
    pub metrics: u32,
    /// The entry of the message log, which exempts the message from the usual eviction.
    pub log: Option<Arc<LogEntry>>,
    /// The request behind a transactional message, which also exempts the message from eviction.
    pub send: Option<Arc<SendRecord>>,
    /// The tone, if tone learning chose the variant. Opens and clicks count for this tone.
    pub tone: Option<String>,
}

impl TrackedMessage {
    /// The row from which a fallback can start at that instant.
    pub(crate) fn fallback_at(&self, now: Timestamp) -> Option<&Arc<OutboxRow>> {
        let is_recent = now <= self.since.plus(LATE_FALLBACK_WITHIN);
        self.fallback.as_ref().filter(|_| is_recent)
    }
}

impl TrackedMessage {
    /// Whether the message log or a transactional request keeps the finished message.
    pub(super) fn is_retained(&self, now: Timestamp) -> bool {
        self.log.is_some() || self.send.as_ref().is_some_and(|it| it.is_kept(now))
    }

    pub(super) fn awaits_report(&self, now: Timestamp) -> bool {
        matches!(self.status, MessageStatus::Sent | MessageStatus::Delivered)
            && now <= self.since.plus(LATE_FALLBACK_WITHIN)
    }
}

impl Measure for TrackedMessage {
    fn size_bytes(&self) -> usize {
        let send = self.send.as_ref().map_or(0, |_| size_of::<SendRecord>());
        let texts = self.reason.len() + self.fallback.size_bytes() + self.log.size_bytes();
        RECORD_SIZE_BYTES + texts + send + self.tone.as_ref().map_or(0, String::len)
    }
}
