//! The settings that every email connector has.

use std::net::SocketAddr;

use crate::error::{EndpointError, noted};
use crate::key::{FORMAT_6, Key};
use crate::mail::address::NamedAddress;
use crate::mail::pattern::{ReturnPath, UnsubscribeLink};
use crate::mail::writer::MailWriter;
use crate::settings::settings;

settings! {
    /// The sender and the headers that the operator sets.
    #[derive(Clone, Default, Eq)]
    pub struct MailOptions {
        /// The `From` address, with or without a name.
        pub sender: String = Key::new(
            "from",
            "From address",
            "The sender, such as Corner shop <hello@shop.example>. A brand or a message can \
             override it.",
        )
        .example(r#""Corner shop <hello@shop.example>""#),
        /// The address for bounces.
        pub return_path: Option<String> = Key::new(
            "return-path",
            "Bounce address",
            "The address that receives bounces. {effect} is replaced with a reference to the \
             effect. Defaults to `from`.",
        )
        .example(r#""bounces+{effect}@shop.example""#),
        /// The operator's own unsubscribe URL.
        pub unsubscribe: Option<String> = Key::new(
            "unsubscribe",
            "Unsubscribe URL",
            "The unsubscribe URL (https: or mailto:), with the placeholders {customer}, {effect} \
             and {purpose}. If it is set, it is added to the headers of every email, except those \
             with the purpose `service`. It replaces the hosted link of `public.url` in the header.",
        )
        .example(r#""https://shop.example/unsubscribe?customer={customer}""#),
        /// The sender's id in the header `Feedback-ID`.
        pub feedback_id: Option<String> = Key::new(
            "feedback-id",
            "Feedback ID",
            "Your sender id for Gmail's Postmaster Tools, 5 to 15 letters and digits. If it is set, \
             every email has the header `Feedback-ID: JOURNEY:PURPOSE:ID`.",
        )
        .example(r#""cornershop""#),
        /// The DKIM selector that a connector test looks up.
        pub dkim_selector: Option<String> = Key::new(
            "dkim-selector",
            "DKIM selector",
            "The DKIM selector that the connector test looks up. By default, it tries the \
             provider's usual ones.",
        )
        .example(r#""s1""#),
        /// The name server of a connector test.
        pub dns_server: Option<SocketAddr> = Key::new(
            "dns-server",
            "DNS server",
            "The name server for the connector test, as address:port. Defaults to the first one in \
             /etc/resolv.conf.",
        )
        .example(r#""192.0.2.53:53""#)
        .stored_since(FORMAT_6),
    }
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
