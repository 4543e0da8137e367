//! The kinds of documents that the catalog stores.

use std::fmt;

/// The kind of a document.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum DocumentKind {
    /// A journey.
    Journey,
    /// A content with its variants.
    Content,
    /// Declared events and traits.
    Schema,
    /// How a delimited file is read.
    Map,
    /// Rules that apply to all journeys.
    Policy,
    /// A named condition that is evaluated for every customer.
    Segment,
    /// The declared global variables.
    Context,
    /// The operator controls of a journey. No author writes it.
    Control,
    /// The value that an operator has set for a global variable. No author writes it.
    ContextValue,
    /// Bulk operations on customers. No author writes it.
    Operations,
    /// Identity resolution rules.
    Identity,
    /// The deletion of a workspace. No author writes it.
    WorkspaceDeletion,
    /// Maps the requests of an inbound webhook to events.
    InboundWebhook,
    /// The frame around an email.
    Layout,
    /// A part of a template that contents and layouts include.
    Partial,
    /// The sender's name, logo, color and postal address.
    Brand,
    /// The intended experience of a persona, linked to journey steps.
    TouchpointMap,
    /// A hosted sign-up form.
    Form,
}

impl DocumentKind {
    /// Every kind that authors write.
    pub const ALL: [Self; 14] = [
        Self::Journey,
        Self::Content,
        Self::Schema,
        Self::Map,
        Self::Policy,
        Self::Segment,
        Self::Context,
        Self::Identity,
        Self::InboundWebhook,
        Self::Layout,
        Self::Partial,
        Self::Brand,
        Self::TouchpointMap,
        Self::Form,
    ];
    /// Every kind that is stored.
    pub const STORED: [Self; 18] = [
        Self::Journey,
        Self::Content,
        Self::Schema,
        Self::Map,
        Self::Policy,
        Self::Segment,
        Self::Context,
        Self::Identity,
        Self::Control,
        Self::ContextValue,
        Self::Operations,
        Self::WorkspaceDeletion,
        Self::InboundWebhook,
        Self::Layout,
        Self::Partial,
        Self::Brand,
        Self::TouchpointMap,
        Self::Form,
    ];

    /// The top-level key that identifies a document of this kind.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Self::Journey => "journey",
            Self::Content => "content",
            Self::Schema => "schema",
            Self::Map => "map",
            Self::Policy => "policy",
            Self::Segment => "segment",
            Self::Context => "context",
            Self::Identity => "identity",
            Self::Control => "control",
            Self::ContextValue => "context_value",
            Self::Operations => "operations",
            Self::WorkspaceDeletion => "workspace_deletion",
            Self::InboundWebhook => "inbound_webhook",
            Self::Layout => "layout",
            Self::Partial => "partial",
            Self::Brand => "brand",
            Self::TouchpointMap => "touchpoint_map",
            Self::Form => "form",
        }
    }

    /// The kind with this top-level key.
    #[must_use]
    pub fn from_word(word: &str) -> Option<Self> {
        let mut kinds = Self::STORED.into_iter();
        kinds.find(|kind| kind.word() == word)
    }
}

impl fmt::Display for DocumentKind {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.word())
    }
}
