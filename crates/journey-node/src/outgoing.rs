//! Completes a message at dispatch: adds its layout, its signed links and tracking.
//!
//! Worker streams and connectors both call [`Node::outgoing`]. The result is not stored. A retry
//! computes the same bytes, unless a layout, a policy or the link key has changed in between.

mod attachments;
mod browser_view;
mod inbox;

use std::borrow::Cow;
use std::collections::BTreeSet;

use journey_content::{
    Composition, MessageLinks, MissingRecipient, Rendered, fill_recipient, has_link_placeholders,
    has_request,
};
use journey_customer::journeys::EntrySource;
use journey_customer::messaging::{OutboxRow, message_address};
use journey_model::{Catalog, SERVICE_PURPOSE};
use journey_partition::Dispatch;
use journey_types::{Channel, FixedParts, Link, LinkKind};

pub use self::attachments::ATTACHMENTS_LOAD_MAX;
pub use self::inbox::InboxReader;
use crate::link_tracking;
use crate::node::Node;

/// Maximum size of the purposes in a link, so that `List-Unsubscribe` fits in a mail's line of 998
/// bytes. The link of a digest with more purposes covers all purposes.
const PURPOSES_SIZE_BYTES_MAX: usize = 400;

/// Starts the payload of a link whose recipient is not the customer. No channel has an empty name.
pub const OTHER_RECIPIENT_MARK: &str = "\n";

/// The key in a transactional message's data whose value makes `confirm_url` confirm a form sign-up.
pub const SIGNUP_TOKEN_KEY: &str = "journeyd_signup_token";
/// The path before that value.
pub const SIGNUP_PATH: &str = "/m/s/";

/// A message as it leaves the node. All fields are empty for a call or a task.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct OutgoingMessage {
    /// The final text, by field.
    pub rendered: Rendered,
    /// The parts of an email's HTML that other copies have too.
    pub fixed_parts: FixedParts,
    /// Identifies the message in links, bounces and receipts.
    pub message_token: Option<String>,
    /// The one-click unsubscribe URL; `None` for a `service` message.
    pub unsubscribe_url: Option<String>,
}

/// The message lacks a part that this node cannot supply.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ComposeError {
    /// A link needs the public URL.
    #[error(
        "the content uses a link such as `unsubscribe_url`, but the node has \
         no public URL; set --public-url on every node"
    )]
    MissingPublicUrl,
    /// A chunk of the attachments cannot be read.
    #[error("the attachments cannot be read; check that every partition has a leader")]
    MissingAttachments,
    /// An HTTP request needs the address.
    #[error(transparent)]
    MissingRecipient(#[from] MissingRecipient),
}

/// The consent that an unsubscribe, preferences or confirmation link is about. The link carries it,
/// because it outlives the message and its journey.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LinkScope {
    /// The channel of the message.
    pub channel: Channel,
    /// Never contains `service`. Empty means all other purposes.
    pub purposes: BTreeSet<String>,
}

impl LinkScope {
    fn new<'p>(channel: &Channel, purposes: impl IntoIterator<Item = &'p str>) -> Self {
        let purposes = purposes.into_iter().filter(|it| *it != SERVICE_PURPOSE);
        Self {
            channel: channel.clone(),
            purposes: purposes.map(str::to_owned).collect(),
        }
    }

    /// Reads the payload of a link.
    #[must_use]
    pub fn from_payload(payload: &str) -> Option<Self> {
        let mut lines = payload.split('\n');
        Some(Self::new(&Channel::new(lines.next()?).ok()?, lines))
    }

    /// One line for the channel and one for each purpose. Their names contain no line break.
    fn payload(&self) -> String {
        let lines: String = self.purposes.iter().flat_map(|it| ["\n", it]).collect();
        if lines.len() <= PURPOSES_SIZE_BYTES_MAX {
            format!("{}{lines}", self.channel)
        } else {
            self.channel.to_string()
        }
    }
}

impl Node {
    /// Composes a dispatched effect for a worker or a connector.
    ///
    /// # Errors
    /// When the message would leave with a broken link or without its address.
    pub fn outgoing(&self, dispatch: &Dispatch) -> Result<OutgoingMessage, ComposeError> {
        let row = &dispatch.row;
        let (Some(message), Some(channel)) = (row.message(), row.destination.channel()) else {
            return Ok(OutgoingMessage::default());
        };
        let catalog = self.catalog();
        let catalog = catalog.within(&dispatch.customer.workspace);
        let scope = LinkScope::new(channel, purposes_of(row, catalog));
        let message_token = self.message_token(dispatch);
        let links = message_token.as_deref().and_then(|token| {
            let confirmed = LinkScope::new(channel, [confirmed_purpose(row, catalog)]);
            let head = browser_view::payload_head(row, &confirmed);
            let mut links =
                self.message_links(token, &scope, &confirmed, &head, row.is_for_other())?;
            if let Some(signup) = signup_token(row) {
                links.confirm = format!("{}{SIGNUP_PATH}{signup}", self.public_url()?);
            }
            Some(links)
        });
        if links.is_none() && has_link_placeholders(&message.rendered) {
            return Err(ComposeError::MissingPublicUrl);
        }
        let mut stored = Cow::Borrowed(&message.rendered);
        if has_request(&stored) {
            let kind = catalog.policies.kind_of(channel.as_str());
            let address = message_address(kind, message.address.as_deref(), &message.traits);
            fill_recipient(stored.to_mut(), address, message_token.as_deref())?;
        }
        if !scope.purposes.is_empty() && catalog.policies.is_email(channel) {
            self.warn_of_missing_link(row, &message.rendered);
        }
        let needs_unsubscribe = links.is_some() && !scope.purposes.is_empty();
        let message = Composition {
            channel,
            rendered: &stored,
            links: links.as_ref(),
            needs_unsubscribe,
        };
        let token = message_token.as_deref();
        let mut composed = link_tracking::compose(self, catalog, dispatch, message, token);
        crate::images::update_urls(self, &mut composed.fields);
        Ok(OutgoingMessage {
            rendered: composed.fields,
            fixed_parts: composed.fixed_parts,
            message_token,
            unsubscribe_url: links.filter(|_| needs_unsubscribe).map(|it| it.unsubscribe),
        })
    }

    /// Every marketing email passes here, whatever has caused it.
    fn warn_of_missing_link(&self, row: &OutboxRow, stored: &Rendered) {
        let is_request_without_link = has_request(stored) && !has_link_placeholders(stored);
        if let Some(cause) = self.link_check().missing(is_request_without_link)
            && self.link_warnings.opens(self.now())
        {
            let (journey, fix) = (&row.journey, cause.advice());
            tracing::warn!(%journey, %cause, fix, "marketing email has no working unsubscribe link");
        }
    }

    fn message_links(
        &self,
        token: &str,
        scope: &LinkScope,
        confirmed: &LinkScope,
        browser_head: &str,
        is_for_other: bool,
    ) -> Option<MessageLinks> {
        let (base, keys) = (self.public_url()?, self.link_keys());
        let mark = if is_for_other {
            OTHER_RECIPIENT_MARK
        } else {
            ""
        };
        let url = |kind, scope: &LinkScope| {
            let head = if kind == LinkKind::Browser {
                browser_head
            } else {
                ""
            };
            let link = Link {
                kind,
                message_token: token.to_owned(),
                payload: format!("{head}{mark}{}", scope.payload()),
            };
            format!("{base}{}", keys.sign(&link))
        };
        Some(MessageLinks {
            unsubscribe: url(LinkKind::Unsubscribe, scope),
            preferences: url(LinkKind::Preferences, scope),
            browser: url(LinkKind::Browser, scope),
            // Without a purpose to confirm, the customer chooses in the preference center.
            confirm: if confirmed.purposes.is_empty() {
                url(LinkKind::Preferences, scope)
            } else {
                url(LinkKind::Confirm, confirmed)
            },
        })
    }
}

/// The purpose of the message and, for a digest, those of all its items.
fn purposes_of<'a>(row: &'a OutboxRow, catalog: &'a Catalog) -> impl Iterator<Item = &'a str> {
    let digest = row.message().and_then(|it| it.digest.as_ref());
    let items = digest.into_iter().flat_map(|it| &it.messages);
    items
        .filter_map(|item| catalog.plan(&item.instance.journey, item.instance.version))
        .map(|plan| plan.policy.purpose.as_str())
        .chain([row.purpose.as_str()])
}

/// Links are inserted without escaping, so the token must be URL-safe Base64.
fn signup_token(row: &OutboxRow) -> Option<&str> {
    let message = row.message().filter(|_| row.is_transactional())?;
    let scope = message.fallback.as_ref().or(message.scope.as_ref())?;
    let EntrySource::Enrolled(request) = &scope.entry else {
        return None;
    };
    let is_safe = |it: u8| it.is_ascii_alphanumeric() || matches!(it, b'-' | b'_');
    let token = request.input.get(SIGNUP_TOKEN_KEY)?.as_text();
    token.filter(|it| it.bytes().all(is_safe))
}

fn confirmed_purpose<'a>(row: &'a OutboxRow, catalog: &'a Catalog) -> &'a str {
    let plan = catalog.plan(&row.journey, row.version);
    let confirms = plan.and_then(|it| it.policy.confirms.as_deref());
    confirms.unwrap_or(&row.purpose)
}

#[cfg(test)]
mod tests;
