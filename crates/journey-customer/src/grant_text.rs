//! Writes and parses the explanation that is stored with a granted message.

/// The stored explanation of a grant. It is the timeline's only record of the purpose.
pub(crate) fn grant_text(purpose: &str, channel_choice: &str) -> String {
    format!("purpose {purpose}; {channel_choice}")
}

/// The purpose in a [`grant_text`].
pub(crate) fn purpose_of_grant(text: &str) -> Option<&str> {
    text.strip_prefix("purpose ")?.split(';').next()
}
