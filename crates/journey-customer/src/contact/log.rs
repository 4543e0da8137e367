//! The message log: the text of sent messages, stored with the customer if a policy asks for it.
//!
//! A fact carries only the retention of an entry. `apply` copies the text from the outbox at
//! dispatch, so the journal does not repeat the text with each status.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_model::SERVICE_PURPOSE;
use journey_types::{CatalogRevision, EffectKey, MessageStatus, Timestamp};

use super::{Contact, TrackedMessage};
use crate::effect::OutboxRow;
use crate::frozen::{LOG_ENTRIES_MAX, LOG_SIZE_BYTES_MAX};
use crate::measure::Measure;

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
    pub(crate) const fn without_text(until: Timestamp, revision: CatalogRevision) -> Self {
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
        let mut total_bytes = 0;
        for (n_newer, (_, effect, size_bytes)) in entries.into_iter().rev().enumerate() {
            total_bytes += size_bytes;
            if (n_newer >= LOG_ENTRIES_MAX || total_bytes > LOG_SIZE_BYTES_MAX)
                && let Some(message) = self.messages.get_mut(&effect)
            {
                Arc::make_mut(message).log = None;
            }
        }
    }
}
