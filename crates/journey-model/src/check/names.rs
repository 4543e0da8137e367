//! The names in the published catalog that new documents can refer to.

use std::collections::BTreeSet;

use journey_types::WorkspaceId;

use super::Surroundings;
use crate::catalog::Catalog;
use crate::document_kind::DocumentKind;
use crate::known::Known;

/// Collects the published names that a document of the workspace, or a shared document, can use.
pub(super) fn published_names(
    published: &Catalog,
    workspace: Option<&WorkspaceId>,
    surroundings: &Surroundings,
) -> Known {
    let serves = |kind, id: &str| published.owners.serves(kind, id, workspace);
    let journeys = published.journeys.keys();
    let journeys = journeys.filter(|id| serves(DocumentKind::Journey, id.as_str()));
    let segments = published.segments.keys();
    let segments = segments.filter(|id| serves(DocumentKind::Segment, id.as_str()));
    let contents = published.contents.iter();
    let contents = contents.filter(|(id, _)| serves(DocumentKind::Content, id.as_str()));
    let contents = contents.map(|(id, content)| (id.clone(), content.needs()));
    let context = published.context.declared.facts.keys();
    let mut partials = published.templates.partials.clone();
    partials.retain(|id, _| serves(DocumentKind::Partial, id.as_str()));
    let layouts = published.templates.layouts.iter();
    let layouts = layouts.filter(|(id, _)| serves(DocumentKind::Layout, id.as_str()));
    let around = published.around(workspace);
    Known {
        is_new: true,
        journeys: Some(journeys.cloned().collect()),
        segments: Some(segments.cloned().collect()),
        context: Some(context.cloned().collect()),
        intents: Some(around.policies.care.intents.keys().cloned().collect()),
        bad_outcomes: Some(around.policies.care.bad_outcomes.keys().cloned().collect()),
        contents: Some(contents.collect()),
        schemas: around.schemas.clone(),
        purposes: Some(around.policies.purposes.keys().cloned().collect()),
        caps: Some(around.policies.caps.keys().cloned().collect()),
        connectors: surroundings.connectors.clone(),
        http_connectors: surroundings.http_connectors.clone(),
        unreadable_contents: BTreeSet::new(),
        partials,
        layouts: layouts.map(|(id, it)| (id.clone(), it.is_mjml())).collect(),
    }
}
