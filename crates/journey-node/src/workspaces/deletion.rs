//! The metadata of a workspace deletion. Every step can be repeated by any node.
//!
//! ```text
//!   start ──► each partition erases its customers ──► credentials, quota, documents ──► finished
//! ```

use journey_consensus::limits::PUBLISH_DOCUMENTS_MAX;
use journey_consensus::{MetadataState, NewDocument};
use journey_model::{Catalog, Context, DocumentKind, TOMBSTONE_HASH, WorkspaceDeletion};
use journey_proto::v1 as wire;
use journey_types::{PartitionId, WorkspaceId};
use journey_wire::timestamp_to_wire;

use crate::error::ServerError;
use crate::node::Node;
use crate::quotas::Quota;
use crate::{catalogs, control};

/// Starts a deletion, unless one is running.
///
/// # Errors
/// When the metadata cannot be written.
pub async fn start(node: &Node, workspace: &WorkspaceId) -> Result<(), ServerError> {
    let written = control::write(node, |_, catalog| {
        let earlier = catalog.deletions.get(workspace);
        if earlier.is_some_and(WorkspaceDeletion::is_running) {
            return Ok(Vec::new());
        }
        let deletion = WorkspaceDeletion {
            started_at: node.now(),
            n_sweeps: earlier.map_or(0, |it| it.n_sweeps),
            ..WorkspaceDeletion::default()
        };
        Ok(vec![document_of(workspace, &deletion)])
    });
    written.await.map(drop)
}

/// Records that partitions have erased the workspace's customers for this deletion.
///
/// # Errors
/// When the metadata cannot be written.
pub async fn note_done(
    node: &Node,
    workspace: &WorkspaceId,
    of: &WorkspaceDeletion,
    partitions: &[PartitionId],
) -> Result<(), ServerError> {
    let written = control::write(node, |_, catalog| {
        let Some(mut deletion) = still_running(catalog, workspace, of) else {
            return Ok(Vec::new());
        };
        let mut is_new = false;
        for partition in partitions {
            is_new |= deletion.partitions_done.insert(partition.get());
        }
        Ok(Vec::from_iter(
            is_new.then(|| document_of(workspace, &deletion)),
        ))
    });
    written.await.map(drop)
}

/// Takes the next step after all partitions are done: deletes documents, or ends the deletion.
///
/// # Errors
/// When the metadata cannot be written, or a partition has not adopted the catalog.
pub async fn finish(
    node: &Node,
    workspace: &WorkspaceId,
    of: &WorkspaceDeletion,
) -> Result<(), ServerError> {
    node.metadata().latest().await?;
    let (metadata, catalog) = catalogs::current(node).await?;
    if still_running(&catalog, workspace, of).is_none() {
        return Ok(());
    }
    node.access().tokens().remove_workspace(workspace).await?;
    let write_keys = node.access().write_keys();
    write_keys.remove_workspace(workspace).await?;
    crate::stream::consumers::remove_workspace(node, workspace).await?;
    crate::connectors::stored::remove_workspace(node, workspace).await?;
    crate::drafts::remove_workspace(node, workspace).await?;
    crate::images::remove_workspace(node, workspace).await?;
    node.quotas()
        .change(workspace, |_| Quota::default())
        .await?;
    // A partition drops the counts of deleted journeys when it adopts their tombstones.
    let adopted = catalogs::adopt(node, metadata.revision()).await?;
    let written = control::write(node, |metadata, catalog| {
        let deletion = still_running(catalog, workspace, of);
        let Some(mut deletion) = deletion.filter(|_| metadata.revision() == adopted) else {
            return Ok(Vec::new());
        };
        let mut documents = Vec::new();
        for (kind, id, n_sweeps) in documents_of(metadata, catalog, workspace) {
            let hash = TOMBSTONE_HASH.to_owned();
            documents.push(control::said(kind, id, String::new(), hash));
            deletion.n_sweeps += n_sweeps;
        }
        deletion.finished_at = documents.is_empty().then(|| node.now());
        documents.push(document_of(workspace, &deletion));
        Ok(documents)
    });
    written.await.map(drop)
}

fn still_running(
    catalog: &Catalog,
    workspace: &WorkspaceId,
    of: &WorkspaceDeletion,
) -> Option<WorkspaceDeletion> {
    let running = catalog.running_deletion(workspace);
    running.filter(|it| it.started_at == of.started_at).cloned()
}

/// As many of the workspace's documents as fit into one publish, each with its share in
/// [`Catalog::n_sweeps`]. A control comes before its journey, which determines its workspace.
fn documents_of(
    metadata: &MetadataState,
    catalog: &Catalog,
    workspace: &WorkspaceId,
) -> Vec<(DocumentKind, String, u64)> {
    let is_own = |kind, id: &str| catalog.owners.of(kind, id) == Some(workspace);
    let controls = catalog.controls.iter();
    let controls = controls
        .filter(|(journey, _)| is_own(DocumentKind::Journey, journey.as_str()))
        .map(|(journey, it)| (DocumentKind::Control, journey.to_string(), it.n_sweeps));
    let values = catalog.context.by_workspace.get(workspace).into_iter();
    let values = values.flatten().map(|(name, (version, _))| {
        let id = Context::value_id(name, Some(workspace));
        (DocumentKind::ContextValue, id, *version)
    });
    let authored = metadata.documents().filter_map(|document| {
        let kind =
            DocumentKind::from_word(&document.kind).filter(|it| is_own(*it, &document.id))?;
        let is_segment = kind == DocumentKind::Segment;
        let n_sweeps = if is_segment { document.version } else { 0 };
        Some((kind, document.id.clone(), n_sweeps))
    });
    let all = controls.chain(values).chain(authored);
    all.take(PUBLISH_DOCUMENTS_MAX - 1)
        .map(|(kind, id, n_sweeps)| (kind, id, u64::from(n_sweeps)))
        .collect()
}

fn document_of(workspace: &WorkspaceId, deletion: &WorkspaceDeletion) -> NewDocument {
    let (source, hash) = deletion.to_document();
    let id = workspace.to_string();
    control::said(DocumentKind::WorkspaceDeletion, id, source, hash)
}

/// Converts a deletion for the API.
pub fn to_wire(node: &Node, deletion: &WorkspaceDeletion) -> wire::WorkspaceDeletion {
    wire::WorkspaceDeletion {
        started_at: Some(timestamp_to_wire(deletion.started_at)),
        finished_at: deletion.finished_at.map(timestamp_to_wire),
        partitions_done: u32::try_from(deletion.partitions_done.len()).unwrap_or(u32::MAX),
        partitions: node.n_partitions(),
    }
}
