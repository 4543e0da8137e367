//! The number of messages in each status.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use journey_types::{Channel, ContentId, MessageStatus};

use crate::messaging::TrackedMessage;

/// Messages by content, channel and status.
///
/// One partition's number can be negative, because a merge moves messages to another partition.
/// Only the sum over all partitions has a meaning.
pub type StatusCounts = BTreeMap<StatusKey, i64>;

/// One line of [`StatusCounts`].
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct StatusKey {
    /// The content.
    pub content: ContentId,
    /// The channel; `None` for messages that were stopped before a channel was chosen.
    pub channel: Option<Channel>,
    /// The status.
    pub status: MessageStatus,
}

/// Moves one message from its former status to the one that it has now.
pub(super) fn count(
    counts: &mut StatusCounts,
    from: Option<MessageStatus>,
    message: &TrackedMessage,
) {
    let key = |status| StatusKey {
        content: message.content.clone(),
        channel: message.channel.clone(),
        status,
    };
    add(counts, key(message.status), 1);
    if let Some(from) = from {
        add(counts, key(from), -1);
    }
}

pub(super) fn add(counts: &mut StatusCounts, key: StatusKey, n: i64) {
    match counts.entry(key) {
        Entry::Occupied(known) if *known.get() + n == 0 => {
            known.remove();
        }
        Entry::Occupied(known) => *known.into_mut() += n,
        Entry::Vacant(place) => {
            place.insert(n);
        }
    }
}
