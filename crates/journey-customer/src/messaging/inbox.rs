//! The in-app inbox: the delivered messages of inbox channels, with their read state.
//!
//! Each message also keeps its status in [`crate::messaging::Contact::messages`]. A late open therefore still
//! counts in reports, and a split finds the message's instance.

mod store;

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{EffectKey, Generation, Timestamp};

use crate::kernel::{CLICKED, Measure, OPENED, RECORD_SIZE_BYTES};

/// The source of the events that the browser's inbox routes raise.
pub const SOURCE: &str = "journeyd.inbox";
/// The event by which a customer hides a message.
pub const ARCHIVED: &str = "inbox_message_archived";
/// The worker name under which the built-in connector claims messages.
pub const WORKER: &str = "inbox:built-in";
/// The fields of a message that an inbox stores. All of them are plain text.
pub const FIELDS: [&str; 5] = ["title", "subject", "body", "link", "image"];

/// Maximum number of messages in an inbox. One response lists them all, without paging.
pub const MESSAGES_MAX: usize = 50;
/// Maximum total size of an inbox: a sixteenth of the state size limit. The newest message is kept
/// even if it is larger.
pub const SIZE_BYTES_MAX: usize = 64 * 1024;

/// A customer's inbox.
pub type Inbox = BTreeMap<EffectKey, Arc<InboxMessage>>;

/// One message in an inbox.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InboxMessage {
    /// The generation of the effect's id.
    pub generation: Generation,
    /// When the message was rendered.
    pub created_at: Timestamp,
    /// When it arrived in the inbox.
    pub delivered_at: Timestamp,
    /// When it is deleted.
    pub expires_at: Timestamp,
    /// The consent purpose, for its unsubscribe link.
    pub purpose: String,
    /// Its [`FIELDS`], with placeholders for the signed links.
    pub rendered: BTreeMap<String, String>,
    /// When the customer first opened or clicked it.
    pub read_at: Option<Timestamp>,
    /// When the customer archived it.
    pub archived_at: Option<Timestamp>,
}

/// An action of the customer on a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum InboxMark {
    /// The customer has read the message.
    Read,
    /// The customer has followed its link, which also marks it as read.
    Clicked,
    /// The customer has hidden it.
    Archived,
}

impl InboxMark {
    /// The event that reports the action.
    #[must_use]
    pub const fn event_name(self) -> &'static str {
        match self {
            Self::Read => OPENED,
            Self::Clicked => CLICKED,
            Self::Archived => ARCHIVED,
        }
    }

    fn of_event(name: &str) -> Option<Self> {
        let mut marks = [Self::Read, Self::Clicked, Self::Archived].into_iter();
        marks.find(|it| it.event_name() == name)
    }
}

impl Measure for InboxMessage {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES + self.purpose.len() + self.rendered.size_bytes()
    }
}

/// The messages that exceed the limits. Archived messages are evicted first, then read ones, and
/// the oldest first among equals.
fn overflow(inbox: &Inbox) -> Vec<EffectKey> {
    let mut ranked: Vec<_> = inbox.iter().collect();
    ranked.sort_by_key(|(_, it)| {
        (
            it.archived_at.is_none(),
            it.read_at.is_none(),
            it.delivered_at,
        )
    });
    let (mut evicted, mut total_bytes) = (Vec::new(), 0);
    for (n_before, (effect, message)) in ranked.into_iter().rev().enumerate() {
        total_bytes += message.size_bytes();
        if n_before >= MESSAGES_MAX || (n_before > 0 && total_bytes > SIZE_BYTES_MAX) {
            evicted.push(*effect);
        }
    }
    evicted
}

/// Adds the inbox of a merged identifier.
pub(crate) fn merge_from(own: &mut Inbox, other: Inbox) {
    own.extend(other);
    for effect in overflow(own) {
        own.remove(&effect);
    }
}
