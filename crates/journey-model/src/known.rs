//! What the other documents of a publish, and those published before, declare: for checks across
//! documents.

use std::collections::{BTreeMap, BTreeSet};

use journey_types::{CapId, Channel, ConnectorId, ContentId, JourneyId, SegmentId, TemplateId};

use crate::content::{Needs, Partials};
use crate::schema::Schemas;

/// What may be named. `None` means that names are not held against anything: a catalog is built
/// from documents that were checked when they were published.
#[derive(Debug, Clone, Default)]
pub(crate) struct Known {
    /// Whether the documents are to be published. What was published is read as it was then.
    pub(crate) is_new: bool,
    pub(crate) journeys: Option<BTreeSet<JourneyId>>,
    pub(crate) segments: Option<BTreeSet<SegmentId>>,
    /// Names of global variables.
    pub(crate) context: Option<BTreeSet<String>>,
    pub(crate) intents: Option<BTreeSet<String>>,
    pub(crate) bad_outcomes: Option<BTreeSet<String>>,
    /// Of each content its channels, with what each cannot be rendered without.
    pub(crate) contents: Option<BTreeMap<ContentId, BTreeMap<Channel, Needs>>>,
    pub(crate) schemas: Schemas,
    /// Of which policies say something.
    pub(crate) purposes: Option<BTreeSet<String>>,
    pub(crate) caps: Option<BTreeSet<CapId>>,
    /// Connectors of the node, which only the node knows.
    pub(crate) connectors: Option<BTreeSet<ConnectorId>>,
    /// The connectors of kind `http` among them.
    pub(crate) http_connectors: BTreeSet<ConnectorId>,
    /// Contents of this publish that have problems of their own: naming them is no further problem.
    pub(crate) unreadable_contents: BTreeSet<ContentId>,
    pub(crate) partials: Partials,
    /// The layouts, each with whether it is MJML.
    pub(crate) layouts: BTreeMap<TemplateId, bool>,
}
