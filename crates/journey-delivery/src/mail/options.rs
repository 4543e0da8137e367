//! The settings that every email connector has.

use std::net::SocketAddr;

use crate::error::{EndpointError, noted};
use crate::mail::address::NamedAddress;
use crate::mail::pattern::{ReturnPath, UnsubscribeLink};
use crate::mail::writer::MailWriter;

/// The sender and the headers that the operator sets.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MailOptions {
    /// The `From` address, with or without a name.
    pub sender: String,
    /// The address for bounces, in which `{effect}` names the message. Defaults to the sender.
    pub return_path: Option<String>,
    /// The operator's own unsubscribe URL.
    pub unsubscribe: Option<String>,
    /// The sender's id in the header `Feedback-ID`.
    pub feedback_id: Option<String>,
    /// The DKIM selector that a connector test looks up.
    pub dkim_selector: Option<String>,
    /// The name server of a connector test. Defaults to that of the system.
    pub dns_server: Option<SocketAddr>,
}

impl MailOptions {
    /// Whether `return_path` has `{effect}` but leaves no room for the message token.
    #[must_use]
    pub fn is_return_path_too_long(&self) -> bool {
        let path = self.return_path.as_deref().map(ReturnPath::parse);
        matches!(path, Some(Ok(path)) if !path.has_room_for_token())
    }

    /// Returns the writer, or adds every invalid setting to `problems`.
    pub(crate) fn writer(&self, problems: &mut Vec<EndpointError>) -> Option<MailWriter> {
        let of_key = |key| move |reason: String| EndpointError::setting(key, reason);
        let sender = NamedAddress::parse(&self.sender)
            .map_err(|reason| format!("`{}` {reason}", self.sender.escape_debug()))
            .and_then(only_ascii)
            .map_err(of_key("from"));
        let return_path = self.return_path.as_deref().map(ReturnPath::parse);
        let return_path = return_path.transpose().map_err(of_key("return-path"));
        let unsubscribe = self.unsubscribe.as_deref().map(UnsubscribeLink::parse);
        let unsubscribe = unsubscribe.transpose().map_err(of_key("unsubscribe"));
        let sender = noted(sender, problems);
        let return_path = noted(return_path, problems);
        let unsubscribe = noted(unsubscribe, problems);
        let feedback_id = self
            .feedback_id
            .clone()
            .map(checked_feedback_id)
            .transpose();
        let feedback_id = noted(feedback_id.map_err(of_key("feedback-id")), problems);
        let mut writer = MailWriter::new(sender?, return_path?, unsubscribe?);
        writer.feedback_id = feedback_id?;
        Some(writer)
    }
}

/// Gmail's rule for the sender's id.
fn checked_feedback_id(id: String) -> Result<String, String> {
    if (5..=15).contains(&id.len()) && id.bytes().all(|it| it.is_ascii_alphanumeric()) {
        Ok(id)
    } else {
        Err("must have 5 to 15 letters and digits".to_owned())
    }
}

/// Not every server accepts an international sender address.
fn only_ascii(sender: NamedAddress) -> Result<NamedAddress, String> {
    if sender.address.is_ascii() {
        Ok(sender)
    } else {
        Err("the sender's address has non-ASCII characters before the @".to_owned())
    }
}
