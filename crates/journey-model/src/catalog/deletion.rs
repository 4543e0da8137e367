//! The deletion of a workspace, and the versions that mark a document as deleted or archived.

use std::collections::BTreeSet;

use journey_types::{JourneyId, Timestamp, WorkspaceId, stored};
use serde::{Deserialize, Serialize};

use super::Catalog;
use crate::document::canonical::hash_of;

/// The hash of a document version that deletes the document. The version stays in the metadata, so
/// that a later document with the same id never reuses a version number.
pub const TOMBSTONE_HASH: &str = "deleted";

/// Starts the hash of a document version that archives the document. That version repeats the source
/// of the one before it, so publishing the source again restores the document as a new version.
pub(crate) const ARCHIVED_HASH_PREFIX: &str = "archived:";

/// The latest deletion of a workspace. It is stored as a document, and stays after it has finished.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct WorkspaceDeletion {
    /// When the deletion started. Erasures up to this time do not affect a reuse of the name.
    #[serde(rename = "started_at_ms", with = "stored::instant")]
    pub started_at: Timestamp,
    /// The partitions that have erased the workspace's customers.
    pub partitions_done: BTreeSet<u32>,
    /// When the deletion finished. Until then, the workspace rejects all input.
    #[serde(rename = "finished_at_ms", with = "stored::optional_instant")]
    pub finished_at: Option<Timestamp>,
    /// The share of the deleted documents in [`crate::Catalog::n_sweeps`], which must never fall.
    pub n_sweeps: u64,
}

impl WorkspaceDeletion {
    /// Whether the deletion has not finished.
    #[must_use]
    pub const fn is_running(&self) -> bool {
        self.finished_at.is_none()
    }

    /// Returns the text and the hash of its document.
    #[must_use]
    pub fn to_document(&self) -> (String, String) {
        let text = serde_json::json!(self).to_string();
        let hash = hash_of(&text);
        (text, hash)
    }
}

impl Catalog {
    /// The id under which the orders and subscribers of a workspace are counted.
    #[must_use]
    pub fn totals_id(&self, workspace: &WorkspaceId) -> JourneyId {
        let deleted_at = self
            .deletions
            .get(workspace)
            .map(|deletion| deletion.started_at);
        JourneyId::of_workspace_totals(workspace, deleted_at)
    }
}
