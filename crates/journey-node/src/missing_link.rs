//! Detects marketing email without a working unsubscribe link.

use std::fmt;

use journey_model::Catalog;
use journey_types::{Channel, WorkspaceId};

use crate::node::Node;

/// The reason why an email has no working unsubscribe link. It is displayed as the cause.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MissingLink {
    /// The node has no public URL.
    NoPublicUrl,
    /// No listener of the node serves its public URL.
    NoListener,
    /// The email is an HTTP request, to which the node cannot add a link.
    Request,
}

impl MissingLink {
    /// The change that adds a working link.
    #[must_use]
    pub const fn advice(self) -> &'static str {
        match self {
            Self::NoPublicUrl => {
                "set the public URL in the console's Settings, or start every node with --public-url and --public-listen"
            }
            Self::NoListener => "start every node with --public-url and --public-listen",
            Self::Request => "put `{{ unsubscribe_url }}` in the request",
        }
    }
}

impl fmt::Display for MissingLink {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::NoPublicUrl => "the node has no public URL, so journeyd adds no unsubscribe link",
            Self::NoListener => "the node has no public listener that serves the unsubscribe link",
            Self::Request => "journeyd cannot add an unsubscribe link to an HTTP request",
        })
    }
}

/// Checks the links in a node's emails, with the published brand or with a draft of it.
#[derive(Debug, Clone, Copy)]
pub struct LinkCheck<'n> {
    /// The node that sends the emails.
    pub node: &'n Node,
    /// Whether the node's configuration or the brand sets a public URL.
    pub has_public_url: bool,
}

impl Node {
    /// Checks links with the published brand.
    #[must_use]
    pub fn link_check(&self) -> LinkCheck<'_> {
        self.link_check_with(&self.catalog())
    }

    /// Checks links as if the shared brand of `catalog` were published.
    #[must_use]
    pub fn link_check_with(&self, catalog: &Catalog) -> LinkCheck<'_> {
        LinkCheck {
            node: self,
            has_public_url: self.has_own_public_url() || catalog.brand.public_url.is_some(),
        }
    }
}

impl LinkCheck<'_> {
    /// Why the node's connector for the channel defers a marketing email whose template has no
    /// unsubscribe link of its own. A missing listener is no cause, because another node or a proxy
    /// can serve the public URL.
    #[must_use]
    pub fn deferral(
        self,
        workspace: &WorkspaceId,
        channel: &Channel,
        is_request_without_link: bool,
    ) -> Option<MissingLink> {
        let (name, connector) = self.node.test_connector_of(workspace, channel).ok()?;
        if !connector.relies_on_hosted_link(&name) {
            None
        } else if !self.has_public_url {
            Some(MissingLink::NoPublicUrl)
        } else {
            is_request_without_link.then_some(MissingLink::Request)
        }
    }

    /// Why a marketing email of the node has no working unsubscribe link; `None` if it has one.
    #[must_use]
    pub fn missing(self, is_request_without_link: bool) -> Option<MissingLink> {
        if !self.has_public_url {
            Some(MissingLink::NoPublicUrl)
        } else if !self.node.serves_public_url {
            Some(MissingLink::NoListener)
        } else {
            is_request_without_link.then_some(MissingLink::Request)
        }
    }
}
