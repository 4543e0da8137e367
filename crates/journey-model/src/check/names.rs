//! The names in the published catalog that new documents can refer to.

use std::collections::{BTreeMap, BTreeSet};

use journey_types::WorkspaceId;

use super::{File, KnownByWorkspace, Surroundings};
use crate::catalog::Catalog;
use crate::document::kind::DocumentKind;
use crate::reader::Known;

/// The estimated memory of a name that a workspace can refer to, with the data that it needs.
const NAME_SIZE_BYTES: usize = 512;

/// Collects the published names for each workspace of the files. Each workspace has its own copy of
/// the shared names, so the documents of workspaces that exceed the budget are reported and removed.
pub(super) fn names_by_workspace(
    files: &mut [File<'_>],
    published: &Catalog,
    surroundings: &Surroundings,
) -> KnownByWorkspace {
    let parts = files.iter().flat_map(|file| &file.parts);
    let shared = parts.filter(|part| part.workspace.is_none());
    // A schema has about one name per line, and each of its names is copied too.
    let shared_size_bytes = shared.map(|part| match part.kind {
        DocumentKind::Schema => NAME_SIZE_BYTES + 8 * part.range.len(),
        _ => NAME_SIZE_BYTES,
    });
    let shared_size_bytes: usize = shared_size_bytes.sum();
    let mut by_workspace = KnownByWorkspace::new();
    for file in files {
        file.parts.retain(|part| {
            if by_workspace.contains_key(&part.workspace) {
                return true;
            }
            let known = published_names(published, part.workspace.as_ref(), surroundings);
            let n_names = known.contents.as_ref().map_or(0, BTreeMap::len)
                + known.journeys.as_ref().map_or(0, BTreeSet::len);
            let size_bytes = shared_size_bytes + n_names * NAME_SIZE_BYTES;
            // One workspace always fits, however much is published.
            let spent = if by_workspace.is_empty() {
                Some(())
            } else {
                file.problems.spend(part.id_span.clone(), size_bytes)
            };
            by_workspace.extend(spent.map(|()| (part.workspace.clone(), known)));
            spent.is_some()
        });
    }
    by_workspace
}

/// Collects the published names that a document of the workspace, or a shared document, can use.
fn published_names(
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
        purposes: None,
        caps: Some(around.policies.caps.keys().cloned().collect()),
        connectors: surroundings.connectors.clone(),
        http_connectors: surroundings.http_connectors.clone(),
        unreadable_contents: BTreeSet::new(),
        partials,
        layouts: layouts.map(|(id, it)| (id.clone(), it.is_mjml())).collect(),
    }
}
