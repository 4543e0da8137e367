//! One decoded draft: its size limits and its form in the API.

use data_encoding::HEXLOWER;
use journey_consensus::MetadataState;
use journey_consensus::limits::{DRAFT_SIZE_BYTES_MAX, DRAFTS_MAX, DRAFTS_SIZE_BYTES_MAX};
use journey_model::Catalog;
use journey_node::drafts::history::History;
use journey_node::drafts::{Body, Header};
use journey_node::error::ServerError;
use journey_node::limits::{WORKSPACE_DRAFTS_MAX, WORKSPACE_DRAFTS_SIZE_BYTES_MAX};
use journey_proto::v1 as wire;
use journey_types::Timestamp;
use journey_wire::timestamp_to_wire;
use sha2::{Digest as _, Sha256};

pub(super) struct Stored {
    pub(super) id: String,
    /// The version of the metadata record; 0 for a draft that is not stored yet.
    pub(super) revision: u64,
    pub(super) header: Header,
    pub(super) body: Body,
}

impl Stored {
    pub(super) fn has_base(&self, base: &wire::DraftBase) -> bool {
        let mut bases = self.body.bases.iter();
        bases.any(|it| it.kind == base.kind && it.id == base.id)
    }

    /// Encodes the record. The history is dropped if the record would be too large with it.
    pub(super) fn encode(&mut self) -> Result<String, ServerError> {
        let mut record = self.body.to_record(&self.header);
        if record.len() > DRAFT_SIZE_BYTES_MAX {
            self.body.history = History::default();
            record = self.body.to_record(&self.header);
        }
        if record.len() > DRAFT_SIZE_BYTES_MAX {
            let reason = format!(
                "needs {} bytes together with the published documents that it started from, at most {DRAFT_SIZE_BYTES_MAX} are allowed; use several drafts",
                record.len()
            );
            return Err(ServerError::invalid("text", reason));
        }
        Ok(record)
    }

    /// Checks that the cluster and each workspace of the draft have room for a record of this size.
    /// Concurrent requests can exceed a workspace's limit by their number.
    pub(super) fn check_room(
        &self,
        metadata: &MetadataState,
        size_bytes: usize,
    ) -> Result<(), ServerError> {
        let check = |workspace: Option<&String>, n_max: usize, size_bytes_max: usize| {
            let others = metadata.drafts().filter(|(id, draft)| {
                let has = |name| {
                    Header::of_record(&draft.value).is_some_and(|it| it.workspaces.contains(name))
                };
                *id != self.id && workspace.is_none_or(has)
            });
            let sizes: Vec<usize> = others.map(|(_, draft)| draft.value.len()).collect();
            let has_slot = self.revision > 0 || sizes.len() < n_max;
            if has_slot && sizes.iter().sum::<usize>() + size_bytes <= size_bytes_max {
                return Ok(());
            }
            let owner = workspace.map_or("the cluster".to_owned(), |it| format!("workspace {it}"));
            let reason = format!(
                "{owner} has no room for this draft: the limit is {n_max} drafts and {} MiB; publish or discard other drafts",
                size_bytes_max >> 20
            );
            Err(ServerError::Precondition { reason })
        };
        for workspace in &self.header.workspaces {
            let size_bytes_max = WORKSPACE_DRAFTS_SIZE_BYTES_MAX;
            check(Some(workspace), WORKSPACE_DRAFTS_MAX, size_bytes_max)?;
        }
        check(None, DRAFTS_MAX, DRAFTS_SIZE_BYTES_MAX)
    }

    /// Rejects a draft of a workspace that is being deleted, because it could outlive the deletion.
    pub(super) fn check_not_deleted(&self, catalog: &Catalog) -> Result<(), ServerError> {
        for (workspace, deletion) in catalog.deletions.iter() {
            if deletion.is_running() && self.header.workspaces.contains(workspace.as_str()) {
                let reason =
                    format!("the draft belongs to workspace {workspace}, which is being deleted");
                return Err(ServerError::Precondition { reason });
            }
        }
        Ok(())
    }

    /// The error for a change that is based on an earlier revision.
    pub(super) fn conflict(&self) -> ServerError {
        let by = match self.header.updated_by.as_str() {
            "" => String::new(),
            name => format!(" by `{name}`"),
        };
        let at = Timestamp::from_unix_ms(self.header.updated_at_ms);
        let reason = format!(
            "draft `{}` was changed{by} at {at} and is now at revision {}",
            self.id, self.revision
        );
        ServerError::Conflict { reason }
    }

    pub(super) fn into_wire(self) -> wire::Draft {
        let Self { header, body, .. } = self;
        let time = |ms| Some(timestamp_to_wire(Timestamp::from_unix_ms(ms)));
        let bases = body.bases.into_iter().map(|it| wire::DraftBase {
            kind: it.kind,
            id: it.id,
            version: it.version,
            source: it.source,
        });
        wire::Draft {
            id: self.id,
            revision: self.revision,
            text: body.text,
            bases: bases.collect(),
            workspaces: header.workspaces.into_iter().collect(),
            created_by: header.created_by,
            created_at: time(header.created_at_ms),
            updated_by: header.updated_by,
            updated_at: time(header.updated_at_ms),
            can_undo: body.history.can_undo(),
            can_redo: body.history.can_redo(),
        }
    }
}

/// A 96-bit digest of a sequence of texts, in hexadecimal.
pub(super) fn digest<'t>(parts: impl IntoIterator<Item = &'t str>) -> String {
    let mut hasher = Sha256::new();
    for part in parts {
        hasher.update((part.len() as u64).to_be_bytes());
        hasher.update(part);
    }
    HEXLOWER.encode(&hasher.finalize()[..12])
}
