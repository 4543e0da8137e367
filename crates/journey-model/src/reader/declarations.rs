//! The declarations of published documents and of the other documents in a publish, for
//! cross-document checks.

use std::collections::{BTreeMap, BTreeSet};

use journey_content::{Needs, Partials};
use journey_types::{CapId, Channel, ConnectorId, ContentId, JourneyId, SegmentId, TemplateId};

use crate::document::schema::Schemas;

/// The names that documents can refer to. `None` disables a check, because a catalog is built from
/// documents that were validated at publish time.
#[derive(Debug, Clone, Default)]
pub(crate) struct Known {
    /// Whether the documents are being published. Published ones keep their original meaning.
    pub(crate) is_new: bool,
    pub(crate) journeys: Option<BTreeSet<JourneyId>>,
    pub(crate) segments: Option<BTreeSet<SegmentId>>,
    /// Names of global variables.
    pub(crate) context: Option<BTreeSet<String>>,
    pub(crate) intents: Option<BTreeSet<String>>,
    pub(crate) bad_outcomes: Option<BTreeSet<String>>,
    /// The channels of each content, with the data that each needs for rendering.
    pub(crate) contents: Option<BTreeMap<ContentId, BTreeMap<Channel, Needs>>>,
    pub(crate) schemas: Schemas,
    pub(crate) purposes: Option<KnownPurposes>,
    pub(crate) caps: Option<BTreeSet<CapId>>,
    /// Connectors of the node, which only the node knows.
    pub(crate) connectors: Option<BTreeSet<ConnectorId>>,
    /// The connectors of kind `http` among them.
    pub(crate) http_connectors: BTreeSet<ConnectorId>,
    /// Invalid contents in this publish. References to them cause no further errors.
    pub(crate) unreadable_contents: BTreeSet<ContentId>,
    pub(crate) partials: Partials,
    /// The layouts, each with whether it is MJML.
    pub(crate) layouts: BTreeMap<TemplateId, bool>,
}

/// The purposes that documents can refer to.
#[derive(Debug, Clone)]
pub(crate) struct KnownPurposes {
    /// The built-in purposes, and those that policies declare after the publish.
    pub(crate) declared: BTreeSet<String>,
    /// The purposes of published journeys and forms. Earlier releases required no declaration.
    pub(crate) in_use: BTreeSet<String>,
    /// False if an offline check sees no declaration, because the policy may be in another file.
    pub(crate) is_complete: bool,
    /// Whether the cluster's stored format is older than the labels of purposes and `if_passed`.
    pub(crate) is_upgrading: bool,
}
