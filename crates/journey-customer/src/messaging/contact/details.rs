//! What was sent, to whom, and when the recipient reacted.
//!
//! `apply` derives these details from the outbox row and the stamps, so no fact repeats them.

use std::sync::Arc;

use journey_types::email::mailbox_provider;
use journey_types::report::Metric;
use journey_types::{ContentVersion, MessageStatus, Timestamp};

use super::TrackedMessage;
use super::order::Touch;
use crate::kernel::stored_constants::{MESSAGE_DETAIL_SIZE_BYTES_MAX, MESSAGE_TOUCHES_MAX};
use crate::messaging::effect::OutboxRow;

/// The details of a message, from stored format 6 on.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MessageDetails {
    /// The content version of the last dispatch; 0 before the first.
    pub content_version: ContentVersion,
    /// The rendered subject or title. Empty if a transactional call has not allowed to store it.
    pub subject: String,
    /// The customer's address at the last dispatch.
    pub address: String,
    /// Whether a transactional call has named another recipient or copies.
    pub has_other_recipients: bool,
    /// When the provider accepted the message.
    pub sent_at: Option<Timestamp>,
    /// When the delivery was reported.
    pub delivered_at: Option<Timestamp>,
    /// The first open by a person.
    pub opened_at: Option<Timestamp>,
    /// The first click by a person.
    pub clicked_at: Option<Timestamp>,
    /// When the latest opens occurred, oldest first.
    pub opens: Vec<Timestamp>,
    /// When the latest clicks occurred, oldest first.
    pub clicks: Vec<Timestamp>,
}

impl MessageDetails {
    /// The details of a message that was never dispatched.
    pub const NONE: &'static Self = &Self {
        content_version: ContentVersion::new(0),
        subject: String::new(),
        address: String::new(),
        has_other_recipients: false,
        sent_at: None,
        delivered_at: None,
        opened_at: None,
        clicked_at: None,
        opens: Vec::new(),
        clicks: Vec::new(),
    };

    pub(super) fn into_stored(self) -> Option<Arc<Self>> {
        (self != *Self::NONE).then(|| Arc::new(self))
    }

    /// The details after a new status of the message. Part of `apply`.
    pub(super) fn after(
        &self,
        message: &TrackedMessage,
        row: Option<&OutboxRow>,
        new_metrics: u32,
        now: Timestamp,
    ) -> Option<Arc<Self>> {
        let now_if = |metric: Metric| (new_metrics & metric.bit() != 0).then_some(now);
        let mut details = Self {
            sent_at: self.sent_at.or(now_if(Metric::Sent)),
            delivered_at: self.delivered_at.or(now_if(Metric::Delivered)),
            opened_at: self.opened_at.or(now_if(Metric::Opened)),
            clicked_at: self.clicked_at.or(now_if(Metric::Clicked)),
            ..self.clone()
        };
        let dispatched = row.filter(|_| message.status == MessageStatus::Dispatched);
        if let Some((row, body)) = dispatched.and_then(|row| Some((row, row.message()?))) {
            let send = message.send.as_deref();
            let is_for_other = send.is_some_and(|send| send.is_for_other);
            // The subject of a transactional message can be a secret, such as a one-time code.
            let may_store = send.map_or(!row.journey.is_transactional(), |send| send.allows_log);
            let mut subjects = ["subject", "title"].into_iter();
            let subject = subjects.find_map(|field| body.rendered.get(field));
            details.content_version = body.content_version;
            details.subject = shortened(subject.filter(|_| may_store).map(String::as_str));
            details.address = shortened(row.recipient_address().filter(|_| !is_for_other));
            details.has_other_recipients =
                is_for_other || send.is_some_and(|send| !send.copies.is_empty());
        }
        details.into_stored()
    }
}

fn shortened(text: Option<&str>) -> String {
    let text = text.unwrap_or_default();
    text[..text.floor_char_boundary(MESSAGE_DETAIL_SIZE_BYTES_MAX)].to_owned()
}

impl TrackedMessage {
    /// The details, which are empty for a message of an earlier stored format.
    #[must_use]
    pub fn details(&self) -> &MessageDetails {
        self.details.as_deref().unwrap_or(MessageDetails::NONE)
    }

    /// Stores the time of an open or a click. Part of `apply`.
    pub(super) fn add_touch(&mut self, touch: Touch, at: Timestamp) {
        let details = self
            .details
            .get_or_insert_with(|| Arc::new(MessageDetails::NONE.clone()));
        let details = Arc::make_mut(details);
        let times = match touch {
            Touch::Click => &mut details.clicks,
            Touch::Open | Touch::Sent => &mut details.opens,
        };
        times.insert(times.partition_point(|other| *other <= at), at);
        times.drain(..times.len().saturating_sub(MESSAGE_TOUCHES_MAX));
    }

    /// The mailbox provider, if the message went to the customer's email address.
    pub(in crate::messaging) fn mailbox_provider(&self) -> Option<&'static str> {
        let address = &self.details().address;
        address.contains('@').then(|| mailbox_provider(address))
    }

    /// The subject that was sent, as plain text. Empty if it is not stored.
    #[must_use]
    pub fn subject(&self) -> String {
        let fields = [("subject".to_owned(), self.details().subject.clone())];
        let subject = journey_content::readable(&fields.into()).remove("subject");
        subject.unwrap_or_default()
    }

    /// When a metric counted the message, if that time is stored.
    #[must_use]
    pub fn counted_at(&self, metric: Metric) -> Option<Timestamp> {
        let details = self.details();
        let times = [
            (Metric::Sent, details.sent_at),
            (Metric::Delivered, details.delivered_at),
            (Metric::Opened, details.opened_at),
            (Metric::Clicked, details.clicked_at),
        ];
        let found = times.into_iter().find(|(counted, _)| *counted == metric);
        found.and_then(|(_, at)| at)
    }

    /// Removes the texts that may quote a person.
    pub(crate) fn redact(&mut self) {
        self.reason.clear();
        self.log = None;
        if let Some(details) = self.details.as_mut().map(Arc::make_mut) {
            details.subject.clear();
            details.address.clear();
        }
    }
}
