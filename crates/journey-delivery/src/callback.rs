//! Requests that a provider posts to its connector, such as delivery receipts and replies.

use http::HeaderMap;

use crate::inbound::Inbound;
use crate::message_event::MessageEvent;

/// A request to `/v1/connectors/NAME/...` on the public listener. It is not authenticated yet.
#[derive(Debug, Clone, Copy)]
pub struct Callback<'c> {
    /// The URL that the provider has called: the node's public URL, the path and the query.
    pub url: &'c str,
    /// The path after `NAME/`, such as `status`.
    pub path: &'c str,
    /// The query without the `?`, still percent-encoded.
    pub query: &'c str,
    /// The request's headers.
    pub headers: &'c HeaderMap,
    /// The raw body.
    pub body: &'c [u8],
}

/// The content of a verified callback, and the response to it.
#[derive(Debug, Clone, PartialEq)]
pub struct CallbackReply {
    /// The node stores all items durably before it responds.
    pub items: Vec<CallbackItem>,
    /// The media type of `body`.
    pub content_type: &'static str,
    /// The body of the response, whose status is 200.
    pub body: String,
}

/// One report in a callback.
#[derive(Debug, Clone, PartialEq)]
pub enum CallbackItem {
    /// A report about a message that this cluster has sent.
    Receipt {
        /// The message's token. A receipt with an unknown token is acknowledged and ignored.
        message_token: String,
        /// The message's channel. It may be `None` if the connector has only one channel.
        channel: Option<String>,
        /// The event for the message's customer.
        event: MessageEvent,
    },
    /// A message, an opt-out or an opt-in from an address.
    Inbound(Inbound),
}

/// Why a callback is rejected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CallbackError {
    /// The provider has no callback at this path. The status is 404.
    NotFound,
    /// The signature is missing or wrong. The status is 401.
    Unverified(&'static str),
    /// The request is authentic, but unreadable. The status is 400.
    Malformed(&'static str),
}
