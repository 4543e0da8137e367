//! What the other documents of a publish, and those published before, declare: for checks across
//! documents.

use std::collections::{BTreeMap, BTreeSet};

use journey_types::{CapId, Channel, ConnectorId, ContentId, JourneyId, SegmentId, WorkspaceId};

use crate::catalog::Catalog;
use crate::check::Surroundings;
use crate::content::Needs;
use crate::document::DocumentKind;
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
    /// Of each content its channels, with what each cannot be rendered without.
    pub(crate) contents: Option<BTreeMap<ContentId, BTreeMap<Channel, Needs>>>,
    pub(crate) schemas: Schemas,
    /// Of which policies say something.
    pub(crate) purposes: Option<BTreeSet<String>>,
    pub(crate) caps: Option<BTreeSet<CapId>>,
    /// Connectors of the node, which only the node knows.
    pub(crate) connectors: Option<BTreeSet<ConnectorId>>,
    /// Contents of this publish that have problems of their own: naming them is no further problem.
    pub(crate) unreadable_contents: BTreeSet<ContentId>,
}

impl Known {
    /// What is published and may be named by a document for that workspace, or by one for everybody.
    pub(crate) fn of(
        published: &Catalog,
        workspace: Option<&WorkspaceId>,
        surroundings: &Surroundings,
    ) -> Self {
        let serves = |kind, id: &str| published.owners.serves(kind, id, workspace);
        let journeys = published.journeys.keys();
        let journeys = journeys.filter(|id| serves(DocumentKind::Journey, id.as_str()));
        let segments = published.segments.keys();
        let segments = segments.filter(|id| serves(DocumentKind::Segment, id.as_str()));
        let contents = published.contents.iter();
        let contents = contents.filter(|(id, _)| serves(DocumentKind::Content, id.as_str()));
        let contents = contents.map(|(id, content)| (id.clone(), content.needs()));
        let context = published.context.declared.facts.keys();
        let around = published.around(workspace);
        Self {
            is_new: true,
            journeys: Some(journeys.cloned().collect()),
            segments: Some(segments.cloned().collect()),
            context: Some(context.cloned().collect()),
            intents: Some(around.policies.care.intents.keys().cloned().collect()),
            contents: Some(contents.collect()),
            schemas: around.schemas.clone(),
            purposes: Some(around.policies.purposes.keys().cloned().collect()),
            caps: Some(around.policies.caps.keys().cloned().collect()),
            connectors: surroundings.connectors.clone(),
            unreadable_contents: BTreeSet::new(),
        }
    }
}
