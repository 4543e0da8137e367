//! The stored form of a draft, and the deletion of a workspace's drafts.
//!
//! A record has two lines of JSON. The first is short, so that access and quota checks never parse
//! a text.

pub mod history;

use std::collections::BTreeSet;

use journey_consensus::SettingKind;
use journey_types::WorkspaceId;
use serde::{Deserialize, Serialize};

use self::history::History;
use crate::access::grant::Workspaces;
use crate::error::ServerError;
use crate::node::Node;

/// The owner of a draft and its last change.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Header {
    /// Empty means all workspaces.
    pub workspaces: BTreeSet<String>,
    /// The name of the token that created the draft.
    pub created_by: String,
    /// UTC milliseconds.
    pub created_at_ms: i64,
    /// The name of the token that made the last change.
    pub updated_by: String,
    /// UTC milliseconds.
    pub updated_at_ms: i64,
    /// The digest of the last request, which identifies a retry.
    pub last_request: String,
}

/// The text of a draft, with its origin and its history.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Body {
    /// YAML documents.
    pub text: String,
    /// The published documents that the draft started from.
    pub bases: Vec<Base>,
    /// The changes that can be undone and redone.
    pub history: History,
}

/// A published version. The source is kept because the version may be retired before the review.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Base {
    /// The kind of the document.
    pub kind: String,
    /// The id of the document.
    pub id: String,
    /// The published version.
    pub version: u32,
    /// The YAML source of that version.
    pub source: String,
}

impl Header {
    /// Reads the header of a record.
    pub fn of_record(record: &str) -> Option<Self> {
        serde_json::from_str(record.split_once('\n')?.0).ok()
    }

    /// Whether a caller with access to these workspaces may see the draft.
    pub fn is_visible_to(&self, caller: &Workspaces) -> bool {
        caller.covers(self.workspaces.iter())
    }
}

impl Body {
    /// Reads the body of a record.
    pub fn of_record(record: &str) -> Option<Self> {
        serde_json::from_str(record.split_once('\n')?.1).ok()
    }

    /// Encodes a record.
    pub fn to_record(&self, header: &Header) -> String {
        let lines = [serde_json::to_string(header), serde_json::to_string(self)];
        let lines = lines.map(|it| it.expect("texts and numbers are JSON"));
        lines.join("\n")
    }
}

/// Deletes the drafts that belong to this workspace alone.
pub(crate) async fn remove_workspace(
    node: &Node,
    workspace: &WorkspaceId,
) -> Result<(), ServerError> {
    let (metadata, own) = (node.metadata(), BTreeSet::from([workspace.to_string()]));
    let latest = metadata.latest().await?;
    let drafts: Vec<_> = latest.drafts().collect();
    for (id, draft) in drafts {
        if Header::of_record(&draft.value).is_some_and(|it| it.workspaces == own) {
            let removed = metadata.set_setting(SettingKind::Draft, id, draft.version, None);
            removed.await?;
        }
    }
    Ok(())
}
