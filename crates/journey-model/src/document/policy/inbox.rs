//! The `inbox` setting of a channel, which stores the channel's messages in the in-app inbox.

pub(crate) mod read;

use journey_types::TimeSpan;

/// The settings of an inbox channel.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct InboxRule {
    /// How long a message stays in the inbox, from its delivery.
    pub keep_for: TimeSpan,
}

impl InboxRule {
    /// A customer who signs in once a month still sees every message.
    pub const DEFAULT: Self = Self {
        keep_for: TimeSpan::from_days(30),
    };
}
