//! The status of a customer's open and recent messages.
//!
//! Every change is a fact that names the old and the new status, so the counts of a journey follow
//! from facts alone and always add up.
//!
//! The message log: the text of sent messages, stored with the customer if a policy asks for it.
//!
//! A fact carries only the retention of an entry. `apply` copies the text from the outbox at
//! dispatch, so the journal does not repeat the text with each status.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_model::SERVICE_PURPOSE;
use journey_types::report::{Dimension, Metric};
use journey_types::{
    AddressId, CatalogRevision, Channel, ContentId, DefinitionVersion, EffectKey, Fingerprint,
    InstanceNumber, JourneyId, MessageStatus, StepId, Timestamp,
};

use super::{Contact, MessageDetails};
use crate::journeys::ArmRef;
use crate::kernel::stored_constants::{
    LARGE_LOG_ENTRY_SIZE_BYTES, LATE_FALLBACK_WITHIN, LOG_ENTRIES_MAX, LOG_SIZE_BYTES_MAX,
    SENDS_KEPT_FOR,
};
use crate::kernel::{Measure, RECORD_SIZE_BYTES};
use crate::messaging::effect::OutboxRow;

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
    /// The consecutive soft bounces of the address, up to and including that of this message; 0 if
    /// the message had none that counts.
    pub n_soft_bounces: u8,
    /// How many raised events led to the message. It limits loops through `message_failed`.
    pub depth: u8,
    /// The step that asked for the message, if it is known.
    pub step: Option<StepId>,
    /// The experiment arms for which the message counts.
    pub arms: Vec<ArmRef>,
    /// The bits of the report metrics that have counted the message.
    pub metrics: u32,
    /// The labels of the links that the customer has clicked, in the order of their first clicks.
    pub clicked_links: Vec<String>,
    /// The entry of the message log, which exempts the message from the usual eviction.
    pub log: Option<Arc<LogEntry>>,
    /// The request behind a transactional message, which also exempts the message from eviction.
    pub send: Option<Arc<SendRecord>>,
    /// The tone, if tone learning chose the variant. Opens and clicks count for this tone.
    pub tone: Option<String>,
    /// The version, subject, address and times. A status fact does not carry them.
    pub details: Option<Arc<MessageDetails>>,
}

impl TrackedMessage {
    /// Whether a report with this filter has counted the message for the metric.
    #[must_use]
    pub fn is_counted(&self, metric: Metric, filter: &BTreeMap<Dimension, String>) -> bool {
        let is = |dimension: Dimension, label: Option<&str>| {
            let wanted = filter.get(&dimension);
            wanted.is_none_or(|it| Some(it.as_str()) == label)
        };
        let is_in_arm = |arm: Option<&ArmRef>| {
            is(Dimension::Experiment, arm.map(ArmRef::experiment_label))
                && is(Dimension::Arm, arm.map(|it| it.arm.as_str()))
        };
        let link = filter.get(&Dimension::Link);
        self.metrics & metric.bit() != 0
            && is(Dimension::Step, self.step.as_ref().map(StepId::as_str))
            && is(Dimension::Message, Some(self.content.as_str()))
            && is(
                Dimension::Channel,
                self.channel.as_ref().map(Channel::as_str),
            )
            && is(Dimension::Provider, self.mailbox_provider())
            && link.is_none_or(|it| self.clicked_links.contains(it))
            && (is_in_arm(None) || self.arms.iter().map(Some).any(is_in_arm))
    }

    /// The row from which a fallback can start at that instant.
    pub(in crate::messaging) fn fallback_at(&self, now: Timestamp) -> Option<&Arc<OutboxRow>> {
        let is_recent = now <= self.since.plus(LATE_FALLBACK_WITHIN);
        self.fallback.as_ref().filter(|_| is_recent)
    }

    /// Whether the message log or a transactional request keeps the finished message.
    pub(super) fn is_retained(&self, now: Timestamp) -> bool {
        self.log.is_some() || self.send.as_ref().is_some_and(|it| it.is_kept(now))
    }

    pub(super) fn awaits_report(&self, now: Timestamp) -> bool {
        matches!(self.status, MessageStatus::Sent | MessageStatus::Delivered)
            && now <= self.since.plus(LATE_FALLBACK_WITHIN)
    }

    /// Whether the message keeps its customer from expiring.
    pub(crate) fn is_activity(&self) -> bool {
        ![MessageStatus::Suppressed, MessageStatus::Withdrawn].contains(&self.status)
    }
}

impl Measure for TrackedMessage {
    fn size_bytes(&self) -> usize {
        let send = self.send.as_ref();
        let send = send.map_or(0, |it| {
            size_of::<SendRecord>() + size_of_val(it.copies.as_slice())
        });
        let texts = self.reason.len() + self.fallback.size_bytes() + self.log.size_bytes();
        let links: usize = self.clicked_links.iter().map(String::len).sum();
        let details = self.details.as_ref().map_or(0, |details| {
            RECORD_SIZE_BYTES + details.subject.len() + details.address.len()
        });
        RECORD_SIZE_BYTES + texts + links + send + details + self.tone.size_bytes()
    }
}

/// Identifies the request behind a transactional message. It contains none of the request's data.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SendRecord {
    /// The fingerprint of the customer id and the idempotency key.
    pub id: Fingerprint,
    /// The fingerprint of the request, which detects a key that is reused for another request.
    pub request_hash: Fingerprint,
    /// When the request was accepted.
    pub accepted_at: Timestamp,
    /// 0 for the first channel, and one more for each fallback.
    pub attempt: u32,
    /// Whether a `message_log` policy may store the text.
    pub allows_log: bool,
    /// Whether the call has named a recipient other than the customer.
    pub is_for_other: bool,
    /// The addresses of the copies, which reports can name.
    pub copies: Vec<AddressId>,
}

impl SendRecord {
    /// Whether the status can still be read, and the idempotency key still applies.
    pub(in crate::messaging) fn is_kept(&self, now: Timestamp) -> bool {
        now <= self.accepted_at.plus(SENDS_KEPT_FOR)
    }
}

/// The part of a message that a `message_log` policy stores.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LogEntry {
    /// When the entry is deleted.
    pub until: Timestamp,
    /// The catalog revision at dispatch, which shows whether the layout has changed since.
    pub revision: CatalogRevision,
    /// The address of the last dispatch.
    pub address: Option<String>,
    /// Whether the message had the purpose `service`, and so no unsubscribe link.
    pub is_service: bool,
    /// The fields of the last dispatch, without layout and links. Empty before the first dispatch.
    pub rendered: BTreeMap<String, String>,
}

impl LogEntry {
    /// An entry as a fact carries it.
    pub(in crate::messaging) const fn without_text(
        until: Timestamp,
        revision: CatalogRevision,
    ) -> Self {
        Self {
            until,
            revision,
            address: None,
            is_service: false,
            rendered: BTreeMap::new(),
        }
    }
}

impl Measure for LogEntry {
    fn size_bytes(&self) -> usize {
        self.address.size_bytes() + self.rendered.size_bytes()
    }
}

impl OutboxRow {
    /// The address of a message: that of its channel's policy, or else the channel's usual trait.
    /// `apply` has no catalog and never changes its meaning, so only main channels have a trait here.
    #[must_use]
    pub fn recipient_address(&self) -> Option<&str> {
        let body = self.message()?;
        let of_trait = || match self.destination.channel()?.as_str() {
            "email" => body.traits.get("email")?.as_text(),
            "sms" | "whatsapp" => body.traits.get("phone")?.as_text(),
            _ => None,
        };
        body.address.as_deref().or_else(of_trait)
    }
}

impl Contact {
    /// When the next log entry expires.
    pub(crate) fn next_log_expiry_at(&self) -> Option<Timestamp> {
        let entries = self.messages.values().filter_map(|it| it.log.as_ref());
        entries.map(|it| it.until).min()
    }

    /// Stores a message's new status and completes its log entry. Part of `apply`.
    pub(super) fn store_status(
        &mut self,
        effect: EffectKey,
        message: &Arc<TrackedMessage>,
        row: Option<&OutboxRow>,
    ) {
        let previous = self.messages.insert(effect, Arc::clone(message));
        let Some(entry) = &message.log else {
            return;
        };
        let dispatched = row.filter(|_| message.status == MessageStatus::Dispatched);
        let dispatched = dispatched.and_then(|row| {
            Some(Arc::new(LogEntry {
                address: row.recipient_address().map(str::to_owned),
                is_service: row.purpose == SERVICE_PURPOSE,
                rendered: row.message()?.rendered.clone(),
                ..LogEntry::without_text(entry.until, entry.revision)
            }))
        });
        if let Some(log) = dispatched.or_else(|| previous?.log.clone())
            && let Some(stored) = self.messages.get_mut(&effect)
        {
            Arc::make_mut(stored).log = Some(log);
        }
        self.trim_log();
    }

    /// Evicts the entries that expire first, until the log is within its limits.
    fn trim_log(&mut self) {
        let entries = self.messages.iter();
        let entries = entries.filter_map(|(effect, it)| Some((it.log.as_ref()?, *effect)));
        let entries = entries.map(|(entry, effect)| (entry.until, effect, entry.size_bytes()));
        let mut entries: Vec<_> = entries.collect();
        entries.sort_unstable();
        let (mut total_bytes, mut n_large) = (0, 0);
        for (n_newer, (_, effect, size_bytes)) in entries.into_iter().rev().enumerate() {
            // The newest large entry has a place of its own, or it would evict all others.
            let is_over = if size_bytes > LARGE_LOG_ENTRY_SIZE_BYTES {
                n_large += 1;
                n_large > 1
            } else {
                total_bytes += size_bytes;
                total_bytes > LOG_SIZE_BYTES_MAX
            };
            if (n_newer >= LOG_ENTRIES_MAX || is_over)
                && let Some(message) = self.messages.get_mut(&effect)
            {
                Arc::make_mut(message).log = None;
            }
        }
    }
}
