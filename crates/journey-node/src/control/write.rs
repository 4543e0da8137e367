//! Writes operators' instructions to the metadata group.

use std::sync::Arc;

use futures::future::join_all;
use journey_consensus::{MetadataError, MetadataState, NewDocument, Publication};
use journey_model::Catalog;

use crate::error::ServerError;
use crate::limits::{CONTROL_ATTEMPTS_MAX, STATUS_POLL_ANSWER_MAX};
use crate::node::{Node, within};
use crate::{catalogs, retirement};

/// Publishes the documents that `say` builds from the current state, and retries after a concurrent
/// publish. Returns the revision to wait for, and whether anything was written.
///
/// # Errors
/// When `say` fails, an older node cannot read the documents, or the write fails.
pub async fn write(
    node: &Node,
    say: impl Fn(&MetadataState, &Catalog) -> Result<Vec<NewDocument>, ServerError>,
) -> Result<(u64, bool), ServerError> {
    let mut conflict = None;
    for _ in 0..CONTROL_ATTEMPTS_MAX {
        let (metadata, catalog) = catalogs::current(node).await?;
        let documents = say(&metadata, &catalog)?;
        let Some(document) = documents.first() else {
            return Ok((metadata.revision(), false));
        };
        refuse_older_nodes(node, &metadata, &document.kind).await?;
        let retired = retirement::replaced(&metadata, &catalog, &documents);
        let publication = Publication { documents, retired };
        let at_ms = node.now().unix_ms();
        let written = node
            .metadata()
            .publish(metadata.revision(), publication, at_ms);
        match within(node.answer_max(), written).await {
            Some(Ok(outcome)) => return Ok((outcome.revision, true)),
            Some(Err(error @ MetadataError::RevisionConflict { .. })) => conflict = Some(error),
            Some(Err(error)) => return Err(error.into()),
            None => return Err(MetadataError::OutcomeUnknown.into()),
        }
    }
    Err(conflict.unwrap_or(MetadataError::OutcomeUnknown).into())
}

/// Rejects a document kind that an older node cannot read, because that node could no longer
/// process commands with the catalog.
///
/// Only the first document of a kind is checked, since a later check protects nothing. Unresponsive
/// nodes are ignored, so that they cannot prevent an operator from stopping a journey.
async fn refuse_older_nodes(
    node: &Node,
    metadata: &Arc<MetadataState>,
    kind: &str,
) -> Result<(), ServerError> {
    if metadata.documents().any(|document| document.kind == kind) {
        return Ok(());
    }
    let others = metadata
        .nodes()
        .filter(|record| record.is_member() && !record.place.peer_address.is_empty());
    let asked = others.map(|record| async move {
        let address = record.place.peer_address.clone();
        let report = node.status_source().ask(address);
        let report = tokio::time::timeout(STATUS_POLL_ANSWER_MAX, report).await;
        let report = report.ok()?.ok()?;
        let is_older = !report.document_kinds.iter().any(|known| known == kind);
        is_older.then(|| format!("node {} (release {})", record.id, report.release))
    });
    let older: Vec<String> = join_all(asked).await.into_iter().flatten().collect();
    if older.is_empty() {
        return Ok(());
    }
    let reason = format!(
        "{} cannot read this operator command: upgrade every node to this release first",
        older.join(", ")
    );
    Err(ServerError::Precondition { reason })
}
