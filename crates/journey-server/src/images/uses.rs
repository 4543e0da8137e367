//! Finds the published documents and the drafts that refer to uploaded images.

use std::collections::BTreeSet;

use journey_consensus::MetadataState;
use journey_content::{IMAGE_PATH, image_ids};
use journey_model::{Catalog, DocumentKind};
use journey_node::access::grant::Workspaces;
use journey_node::drafts::{Body, Header};
use journey_proto::v1::ImageUse;

/// The uses that the caller can see: published documents first, and then drafts.
pub(super) fn all(
    metadata: &MetadataState,
    catalog: &Catalog,
    caller: &Workspaces,
) -> Vec<ImageUse> {
    let mut uses = Vec::new();
    let mut add = |source: &str, kind: &str, id: &str, draft_id: &str| {
        let image_ids: BTreeSet<&str> = image_ids(source).collect();
        uses.extend(image_ids.into_iter().map(|image_id| ImageUse {
            image_id: image_id.to_owned(),
            kind: kind.to_owned(),
            id: id.to_owned(),
            draft_id: draft_id.to_owned(),
        }));
    };
    for document in metadata.documents() {
        let kind = DocumentKind::from_word(&document.kind);
        if kind.is_some_and(|kind| caller.have(&catalog.owners, kind, &document.id))
            && !Catalog::is_archived_hash(&document.hash)
        {
            add(&document.source, &document.kind, &document.id, "");
        }
    }
    for (draft_id, record) in metadata.drafts() {
        if record.value.contains(IMAGE_PATH)
            && Header::of_record(&record.value).is_some_and(|header| header.is_visible_to(caller))
            && let Some(body) = Body::of_record(&record.value)
        {
            for source in body.text.split("\n---") {
                let (kind, id) = name_of(source).unwrap_or_default();
                add(source, kind, id, draft_id);
            }
        }
    }
    uses
}

/// The kind and the id of a document. It is not parsed, because a draft can have syntax errors.
fn name_of(source: &str) -> Option<(&str, &str)> {
    source.lines().find_map(|line| {
        let (kind, value) = line.split_once(':')?;
        DocumentKind::from_word(kind)?;
        let id = value.split_whitespace().next()?;
        Some((kind, id.trim_matches(['"', '\''])))
    })
}
