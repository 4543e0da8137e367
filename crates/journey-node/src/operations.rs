//! Drafts an operation and builds the documents that store it.

pub mod erasure;

use journey_consensus::{MetadataState, NewDocument};
use journey_model::{Catalog, DocumentKind, Instruction, Operation, OperationDraft};

use crate::control;
use crate::error::ServerError;
use crate::limits::{OPERATION_ID_SIZE_BYTES_MAX, OPERATION_REASON_SIZE_BYTES_MAX};
use crate::node::Node;

/// The origin of an operation.
#[derive(Debug, Clone, Copy, Default)]
pub struct Asker<'a> {
    /// The name of the operator.
    pub by: &'a str,
    /// The reason that the operator gave.
    pub reason: &'a str,
    /// The operation ID that the caller chose.
    pub id: &'a str,
}

impl Asker<'_> {
    /// Starts an empty draft of the next operation.
    ///
    /// # Errors
    /// When the ID or the reason is too long.
    pub fn draft<'c>(
        self,
        node: &Node,
        catalog: &'c Catalog,
    ) -> Result<OperationDraft<'c>, ServerError> {
        for (field, text, max) in [
            ("id", self.id, OPERATION_ID_SIZE_BYTES_MAX),
            ("reason", self.reason, OPERATION_REASON_SIZE_BYTES_MAX),
        ] {
            if text.len() > max {
                let text = format!("has {} bytes, at most {max} are allowed", text.len());
                return Err(ServerError::invalid(field, text));
            }
        }
        let mut draft = OperationDraft::new(catalog, Instruction::new(node.now(), self.by));
        self.id.clone_into(&mut draft.operation.id);
        self.reason.clone_into(&mut draft.operation.reason);
        Ok(draft)
    }
}

/// Builds the documents that store a draft.
///
/// # Errors
/// When the draft republishes a retired version.
pub fn documents_of(
    draft: &OperationDraft<'_>,
    metadata: &MetadataState,
) -> Result<Vec<NewDocument>, ServerError> {
    let controls = draft.changed_controls();
    let mut documents: Vec<_> = controls
        .map(|(journey, it)| control::document_of(journey, it))
        .collect();
    documents.push(document_of(&draft.operation));
    for (journey, version) in &draft.republished {
        let mut versions = metadata
            .versions(DocumentKind::Journey.word(), journey.as_str())
            .iter();
        let earlier = versions
            .find(|it| it.version == version.get())
            .ok_or_else(|| {
                let reason = format!(
                    "version {version} of journey `{journey}` is retired; publish its file again"
                );
                ServerError::Precondition { reason }
            })?;
        documents.push(NewDocument {
            kind: earlier.kind.clone(),
            id: earlier.id.clone(),
            hash: earlier.hash.clone(),
            source_name: earlier.source_name.clone(),
            source: earlier.source.clone(),
        });
    }
    Ok(documents)
}

/// Builds the document that stores an operation.
pub fn document_of(operation: &Operation) -> NewDocument {
    let (source, hash) = operation.to_document();
    control::said(
        DocumentKind::Operations,
        operation.document_id(),
        source,
        hash,
    )
}
