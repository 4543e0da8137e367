//! Writes operators' instructions to the metadata group.

use journey_consensus::{MetadataError, MetadataState, NewDocument, Publication};
use journey_model::Catalog;

use crate::error::ServerError;
use crate::limits::CONTROL_ATTEMPTS_MAX;
use crate::node::{Node, within};
use crate::{catalogs, retirement};

/// Publishes the documents that `say` builds from the current state, and retries after a concurrent
/// publish. Returns the revision to wait for, and whether anything was written.
///
/// # Errors
/// When `say` fails or the write fails.
pub async fn write(
    node: &Node,
    say: impl Fn(&MetadataState, &Catalog) -> Result<Vec<NewDocument>, ServerError>,
) -> Result<(u64, bool), ServerError> {
    let mut conflict = None;
    for _ in 0..CONTROL_ATTEMPTS_MAX {
        let (metadata, catalog) = catalogs::current(node).await?;
        let documents = say(&metadata, &catalog)?;
        if documents.is_empty() {
            return Ok((metadata.revision(), false));
        }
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
