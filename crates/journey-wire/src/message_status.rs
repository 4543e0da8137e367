//! The status of a message in the public API.

use journey_proto::v1 as wire;
use journey_types::MessageStatus;

/// Converts a status to its API value.
#[must_use]
pub const fn message_status_to_wire(status: MessageStatus) -> wire::MessageStatus {
    match status {
        MessageStatus::Queued => wire::MessageStatus::Queued,
        MessageStatus::Dispatched => wire::MessageStatus::Dispatched,
        MessageStatus::Sent => wire::MessageStatus::Sent,
        MessageStatus::Delivered => wire::MessageStatus::Delivered,
        MessageStatus::Bounced => wire::MessageStatus::Bounced,
        MessageStatus::Failed => wire::MessageStatus::Failed,
        MessageStatus::Suppressed => wire::MessageStatus::Suppressed,
        MessageStatus::Withdrawn => wire::MessageStatus::Withdrawn,
    }
}

/// The lower-case name of a status; `unknown` for a message without one.
#[must_use]
pub fn message_status_name(status: wire::MessageStatus) -> &'static str {
    let mut all = MessageStatus::ALL.into_iter();
    let known = all.find(|it| message_status_to_wire(*it) == status);
    known.map_or("unknown", MessageStatus::as_str)
}
