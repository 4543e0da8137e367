//! The reasons for which a message is not sent.

use journey_types::MessageStatus;

use crate::messaging::arbiter::Reason;
use crate::messaging::transactional::ADDRESS_SUPPRESSED;

/// Why an intent does not become a message.
pub(crate) enum SkipCause {
    /// A rule of the arbiter skips it.
    Rule(Reason),
    /// Every address of a transactional message is suppressed.
    AddressSuppressed,
    /// The content skips the message, with the author's explanation, or the step's `skip_if` does.
    ContentSkipped(String),
    /// The content does not render, with the error.
    RenderFailed(String),
}

impl SkipCause {
    /// The stored form: the code, then any detail after a colon.
    pub(in crate::messaging) fn code(&self) -> String {
        match self {
            Self::Rule(reason) => reason.code(),
            Self::AddressSuppressed => ADDRESS_SUPPRESSED.to_owned(),
            Self::ContentSkipped(detail) => format!("content_skipped: {detail}"),
            Self::RenderFailed(detail) => format!("render_failed: {detail}"),
        }
    }

    pub(super) const fn status(&self) -> MessageStatus {
        match self {
            Self::RenderFailed(_) => MessageStatus::Failed,
            Self::Rule(_) | Self::AddressSuppressed | Self::ContentSkipped(_) => {
                MessageStatus::Suppressed
            }
        }
    }
}
