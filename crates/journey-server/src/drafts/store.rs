//! Reads and changes drafts in the metadata for one caller. Every write is a compare-and-set.

use std::collections::BTreeSet;
use std::sync::Arc;

use journey_consensus::limits::PUBLISH_DOCUMENTS_MAX;
use journey_consensus::{MetadataError, MetadataState, SettingKind};
use journey_model::DocumentKind;
use journey_node::access::grant::Workspaces;
use journey_node::drafts::{Base, Body, Header};
use journey_node::error::ServerError;
use journey_node::limits::DRAFT_TEXT_SIZE_BYTES_MAX;
use journey_node::node::{Node, within};
use journey_node::paging::{Page, page_size, token_parts, token_text};
use journey_proto::v1 as wire;

use super::stored::{Stored, digest};

/// The drafts that one caller can see.
pub(super) struct Store<'n> {
    pub(super) node: &'n Node,
    pub(super) workspaces: Workspaces,
    /// The name of the caller's token.
    pub(super) caller: String,
}

/// A change of a draft's text.
#[derive(Clone, Copy)]
pub(super) enum Change<'r> {
    Save(&'r str, &'r [wire::DraftBase]),
    Undo,
    Redo,
}

impl Store<'_> {
    pub(super) async fn get(&self, id: &str) -> Result<wire::Draft, ServerError> {
        let latest = self.latest().await?;
        let found = self.find(&latest, id).ok_or_else(|| not_found(id))?;
        Ok(found.into_wire())
    }

    pub(super) async fn list(
        &self,
        request: &wire::ListDraftsRequest,
    ) -> Result<wire::ListDraftsResponse, ServerError> {
        let mut page = Page::new(page_size(request.page_size)?);
        let (_, after) = token_parts(&request.page_token)?.unwrap_or_default();
        let latest = self.latest().await?;
        let ids = latest.drafts().map(|(id, _)| id);
        let ids = ids.filter(|id| *id > after.as_str());
        let is_whole = ids.filter_map(|id| self.find(&latest, id)).all(|mut it| {
            it.body.bases.iter_mut().for_each(|it| it.source.clear());
            page.push(it.into_wire())
        });
        let last = page.last().filter(|_| !is_whole);
        Ok(wire::ListDraftsResponse {
            next_page_token: last.map_or_else(String::new, |last| token_text(0, &last.id)),
            drafts: page.into_items(),
        })
    }

    pub(super) async fn create(
        &self,
        request: &wire::CreateDraftRequest,
    ) -> Result<wire::CreateDraftResponse, ServerError> {
        let latest = self.latest().await?;
        let mut draft = self.empty_draft(request);
        draft.body.text.clone_from(&request.text);
        self.add_bases(&mut draft, &request.bases)?;
        let id = draft.id.clone();
        let shared = request.bases.first();
        let shared = shared.filter(|_| request.request_id.is_empty());
        let existing = self.find(&latest, &id).or_else(|| {
            let base = shared?;
            let mut all = latest.drafts().filter_map(|(id, _)| self.find(&latest, id));
            all.find(|it| it.has_base(base))
        });
        let (draft, created) = match existing {
            Some(existing) => (existing, false),
            None => match self.write(&latest, draft).await? {
                Some(draft) => (draft, true),
                None => {
                    let winner = self.find(&self.node.metadata().current(), &id);
                    (winner.ok_or_else(|| not_found(&id))?, false)
                }
            },
        };
        let draft = Some(draft.into_wire());
        Ok(wire::CreateDraftResponse { draft, created })
    }

    /// Requests for the same published document get the same id, so only one of them creates it.
    fn empty_draft(&self, request: &wire::CreateDraftRequest) -> Stored {
        let first = request.bases.first();
        let workspaces: BTreeSet<String> = match first.and_then(|it| self.owner_of(it)) {
            Some(owner) => [owner].into(),
            None => self.workspaces.list().into_iter().collect(),
        };
        let key = match (request.request_id.as_str(), first) {
            ("", Some(base)) => format!("document {} {}", base.kind, base.id),
            ("", None) => format!("random {}", rand::random::<u128>()),
            (request_id, _) => format!("request {request_id}"),
        };
        let id = digest(workspaces.iter().chain([&key]).map(String::as_str));
        let header = Header {
            workspaces,
            created_by: self.caller.clone(),
            created_at_ms: self.node.now().unix_ms(),
            ..Header::default()
        };
        Stored {
            id,
            revision: 0,
            header,
            body: Body::default(),
        }
    }

    pub(super) async fn change(
        &self,
        id: &str,
        revision: u64,
        change: Change<'_>,
    ) -> Result<wire::Draft, ServerError> {
        let number = revision.to_string();
        let request = match change {
            Change::Save(text, _) => digest([number.as_str(), "save", text]),
            Change::Undo => digest([number.as_str(), "undo"]),
            Change::Redo => digest([number.as_str(), "redo"]),
        };
        let latest = self.latest().await?;
        let mut draft = self.find(&latest, id).ok_or_else(|| not_found(id))?;
        if draft.revision == revision {
            if !self.apply(&mut draft, change)? {
                return Ok(draft.into_wire());
            }
            draft.header.last_request.clone_from(&request);
            if let Some(written) = self.write(&latest, draft).await? {
                return Ok(written.into_wire());
            }
            let current = self.node.metadata().current();
            draft = self.find(&current, id).ok_or_else(|| not_found(id))?;
        }
        if draft.header.last_request == request {
            return Ok(draft.into_wire());
        }
        Err(draft.conflict())
    }

    /// Returns whether the draft changed.
    fn apply(&self, draft: &mut Stored, change: Change<'_>) -> Result<bool, ServerError> {
        let nothing_to = |verb: &str| ServerError::Precondition {
            reason: format!("the draft has no change to {verb}"),
        };
        let Body { text, history, .. } = &mut draft.body;
        match change {
            Change::Undo => *text = history.undo(text).ok_or_else(|| nothing_to("undo"))?,
            Change::Redo => *text = history.redo(text).ok_or_else(|| nothing_to("redo"))?,
            Change::Save(new, bases) if new == text.as_str() => {
                return self.add_bases(draft, bases);
            }
            Change::Save(new, bases) => {
                check_text(new)?;
                history.record(text, new);
                new.clone_into(text);
                self.add_bases(draft, bases)?;
            }
        }
        Ok(true)
    }

    pub(super) async fn delete(&self, id: &str, revision: u64) -> Result<(), ServerError> {
        let mut found = self.find(&*self.latest().await?, id);
        if found.as_ref().is_some_and(|it| it.revision == revision) {
            if self.set(id, revision, None).await?.is_some() {
                return Ok(());
            }
            found = self.find(&self.node.metadata().current(), id);
        }
        found.map_or(Ok(()), |draft| Err(draft.conflict()))
    }

    /// Adds the bases that the draft lacks, and returns whether there were any.
    fn add_bases(
        &self,
        draft: &mut Stored,
        bases: &[wire::DraftBase],
    ) -> Result<bool, ServerError> {
        if bases.len() > PUBLISH_DOCUMENTS_MAX {
            let text = format!("has more than {PUBLISH_DOCUMENTS_MAX} documents");
            return Err(ServerError::invalid("bases", text));
        }
        let n_before = draft.body.bases.len();
        for base in bases {
            let own = &draft.header.workspaces;
            let is_own = |it: String| own.contains(&it);
            let is_allowed = own.is_empty() || self.owner_of(base).is_some_and(is_own);
            if !is_allowed {
                let own = Vec::from_iter(own.iter().map(String::as_str)).join(", ");
                let reason = format!(
                    "the draft belongs to workspace {own}, and {} `{}` does not; edit that document in a draft of its own",
                    base.kind, base.id
                );
                return Err(ServerError::Forbidden { reason });
            }
            if !draft.has_base(base) {
                draft.body.bases.push(Base {
                    kind: base.kind.clone(),
                    id: base.id.clone(),
                    version: base.version,
                    source: base.source.clone(),
                });
            }
        }
        Ok(draft.body.bases.len() > n_before)
    }

    /// The workspace of a published document, if the caller has access to it.
    fn owner_of(&self, base: &wire::DraftBase) -> Option<String> {
        let (catalog, kind) = (self.node.catalog(), DocumentKind::from_word(&base.kind)?);
        let owner = catalog.owners.of(kind, &base.id)?;
        let is_admitted = self.workspaces.admit(owner).is_ok();
        is_admitted.then(|| owner.to_string())
    }

    /// Stores the next revision. Returns `None` if another change came first.
    async fn write(
        &self,
        latest: &MetadataState,
        mut draft: Stored,
    ) -> Result<Option<Stored>, ServerError> {
        self.node.admit_documents()?;
        check_text(&draft.body.text)?;
        draft.header.updated_by.clone_from(&self.caller);
        draft.header.updated_at_ms = self.node.now().unix_ms();
        let record = draft.encode()?;
        draft.check_room(latest, record.len())?;
        draft.check_not_deleted(&self.node.catalog())?;
        let revision = self.set(&draft.id, draft.revision, Some(record)).await?;
        Ok(revision.map(|revision| Stored { revision, ..draft }))
    }

    async fn set(
        &self,
        id: &str,
        revision: u64,
        record: Option<String>,
    ) -> Result<Option<u64>, ServerError> {
        let metadata = self.node.metadata();
        let set = metadata.set_setting(SettingKind::Draft, id, revision, record);
        let set = within(self.node.answer_max(), set).await;
        let error = match set.unwrap_or(Err(MetadataError::OutcomeUnknown)) {
            Ok(revision) => return Ok(Some(revision)),
            Err(error) => error,
        };
        let current = metadata.current();
        let stored = current.setting(SettingKind::Draft, id);
        let is_stale = stored.map_or(0, |it| it.version) != revision;
        if is_stale && matches!(error, MetadataError::Conflict { .. }) {
            return Ok(None);
        }
        Err(error.into())
    }

    /// A linearizable read, so that a save through one node is visible through every other.
    async fn latest(&self) -> Result<Arc<MetadataState>, ServerError> {
        Ok(self.node.metadata().latest().await?)
    }

    fn find(&self, metadata: &MetadataState, id: &str) -> Option<Stored> {
        let stored = metadata.setting(SettingKind::Draft, id)?;
        let header = Header::of_record(&stored.value)?;
        header.is_visible_to(&self.workspaces).then_some(())?;
        Some(Stored {
            id: id.to_owned(),
            revision: stored.version,
            header,
            body: Body::of_record(&stored.value)?,
        })
    }
}

fn check_text(text: &str) -> Result<(), ServerError> {
    if text.len() <= DRAFT_TEXT_SIZE_BYTES_MAX {
        return Ok(());
    }
    let reason = format!(
        "has {} bytes, at most {DRAFT_TEXT_SIZE_BYTES_MAX} are allowed; move some documents to another draft",
        text.len()
    );
    Err(ServerError::invalid("text", reason))
}

fn not_found(id: &str) -> ServerError {
    ServerError::NotFound {
        kind: "draft",
        name: id.chars().take(64).collect(),
        hint: "it may have been published or discarded",
    }
}
