//! The status of a message, as every count, page and command shows it.

use std::fmt;

/// The status of one message on one channel. A fallback to another channel is a new message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum MessageStatus {
    /// The message waits for a worker, a retry, or the end of a hold.
    Queued,
    /// A worker or connector has the message and has not answered yet.
    Dispatched,
    /// The provider accepted the message.
    Sent,
    /// The message reached the customer.
    Delivered,
    /// The recipient's side rejected the message.
    Bounced,
    /// The message could not be rendered or sent, expired, or was dead-lettered.
    Failed,
    /// Consent, a suppressed or missing address, a cap or another policy stopped the message.
    Suppressed,
    /// An exit, a goal, an erasure or an operator cancelled the message.
    Withdrawn,
}

impl MessageStatus {
    /// Every status, in lifecycle order.
    pub const ALL: [Self; 8] = [
        Self::Queued,
        Self::Dispatched,
        Self::Sent,
        Self::Delivered,
        Self::Bounced,
        Self::Failed,
        Self::Suppressed,
        Self::Withdrawn,
    ];

    /// The lower-case name, as in output and metric labels.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Queued => "queued",
            Self::Dispatched => "dispatched",
            Self::Sent => "sent",
            Self::Delivered => "delivered",
            Self::Bounced => "bounced",
            Self::Failed => "failed",
            Self::Suppressed => "suppressed",
            Self::Withdrawn => "withdrawn",
        }
    }
}

impl fmt::Display for MessageStatus {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.as_str())
    }
}
