//! Archives, restores and deletes documents. Each change is a publish of marker versions, so it has
//! the atomicity and the approvals of a publish.
//!
//! ```text
//!   published ── archive ──► archived ── delete ──► tombstone
//!       ▲─────── restore ───────┘
//! ```
//!
//! A journey is always archived before it is deleted, so that no customer can enter between the
//! check that it is empty and its deletion.

mod blockers;
pub(crate) mod prune;
pub(crate) mod settle;

use std::sync::Arc;

use journey_consensus::{MetadataState, StoredDocument};
use journey_model::{
    Catalog, CheckReport, CheckedDocument, DocumentKind, JourneyControl, Source, TOMBSTONE_HASH,
    check_within,
};
use journey_node::access::grant::Workspaces;
use journey_node::catalogs;
use journey_node::control::document_of;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_proto::v1 as wire;
use journey_proto::v1::document_service_server::DocumentService;
use journey_types::JourneyId;
use tonic::{Request, Response, Status};

use self::blockers::Blockers;
use crate::access::caller_of;
use crate::audit::audit;
use crate::check_findings::refuse_errors;
use crate::journeys::publish::{checked, publish};
use crate::{approval, documents};

/// Documents of one request. Each one is searched for in the whole catalog.
const IDS_PER_REQUEST_MAX: usize = 100;

/// Implements `DocumentService`.
#[derive(Debug, Clone)]
pub(crate) struct DocumentApi(pub(crate) Arc<Node>);

type ChangeRequest = Request<wire::ChangeDocumentsRequest>;
type ChangeResult = Result<Response<wire::ChangeDocumentsResponse>, Status>;

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl DocumentService for DocumentApi {
    async fn archive_documents(&self, request: ChangeRequest) -> ChangeResult {
        change(&self.0, Action::Archive, &request).await
    }

    async fn restore_documents(&self, request: ChangeRequest) -> ChangeResult {
        self.0.admit_documents()?;
        audit(&self.0, &request).await?;
        change(&self.0, Action::Restore, &request).await
    }

    async fn delete_documents(&self, request: ChangeRequest) -> ChangeResult {
        change(&self.0, Action::Delete, &request).await
    }

    async fn list_archived_documents(
        &self,
        request: Request<wire::ListDocumentsRequest>,
    ) -> Result<Response<wire::ListDocumentsResponse>, Status> {
        let workspaces = Workspaces::of(request.metadata())?;
        let listed = documents::list_archived(&self.0, &workspaces, request.get_ref())?;
        Ok(Response::new(listed))
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Action {
    Archive,
    Restore,
    Delete,
}

async fn change(node: &Node, action: Action, request: &ChangeRequest) -> ChangeResult {
    let (caller, workspaces) = (caller_of(request), Workspaces::of(request.metadata())?);
    let request = request.get_ref();
    let _one_at_a_time = node.publishing.lock().await;
    let (metadata, catalog) = catalogs::current(node).await?;
    let mut selected = select(&metadata, &catalog, &workspaces, request)?;
    selected.retain(|it| match action {
        Action::Archive => !it.is_archived(),
        Action::Restore => it.is_archived(),
        Action::Delete => true,
    });
    if selected.is_empty() {
        return Ok(Response::new(wire::ChangeDocumentsResponse::default()));
    }
    let report = if action == Action::Restore {
        restoring(node, &metadata, &catalog, &selected)?
    } else {
        let blockers = Blockers::find(node, &catalog, &catalog, &selected).await?;
        blockers.require_none(action, &selected)?;
        markers(&catalog, action, &selected)
    };
    workspaces.admit_documents(&report)?;
    refuse_errors(&report)?;
    let documents = if request.approve {
        approval::give(node, &caller, &report, None).await?;
        checked(&report.documents)
    } else {
        let advice = "the same command with `--approve`";
        approval::require_by(node, &caller, &report, None, advice)?;
        let published = if action == Action::Delete && selected[0].kind == DocumentKind::Journey {
            delete_journeys(node, catalog, &selected).await?
        } else {
            publish(node, &catalog, report, None).await?
        };
        published.documents
    };
    Ok(Response::new(wire::ChangeDocumentsResponse { documents }))
}

/// The newest version of a journey, a segment or a content.
#[derive(Debug, Clone, Copy)]
struct Selected<'m> {
    kind: DocumentKind,
    stored: &'m StoredDocument,
}

impl<'m> Selected<'m> {
    /// Every document of the metadata that can be archived or deleted.
    fn all(metadata: &'m MetadataState) -> impl Iterator<Item = Self> {
        metadata.documents().filter_map(|stored| {
            let kind = DocumentKind::from_word(&stored.kind)?;
            let exists = Catalog::REMOVABLE_KINDS.contains(&kind) && stored.hash != TOMBSTONE_HASH;
            exists.then_some(Self { kind, stored })
        })
    }

    fn is(&self, kind: DocumentKind, id: &str) -> bool {
        self.kind == kind && self.stored.id == id
    }

    fn is_archived(&self) -> bool {
        Catalog::is_archived_hash(&self.stored.hash)
    }
}

fn select<'m>(
    metadata: &'m MetadataState,
    catalog: &Catalog,
    workspaces: &Workspaces,
    request: &wire::ChangeDocumentsRequest,
) -> Result<Vec<Selected<'m>>, ServerError> {
    let kind = DocumentKind::from_word(&request.kind);
    let kind = kind.filter(|it| Catalog::REMOVABLE_KINDS.contains(it));
    let expected = "must be journey, segment, content, touchpoint_map or form";
    let kind = kind.ok_or_else(|| ServerError::invalid("kind", expected))?;
    if !(1..=IDS_PER_REQUEST_MAX).contains(&request.ids.len()) {
        let text = format!("must contain 1 to {IDS_PER_REQUEST_MAX} ids");
        return Err(ServerError::invalid("ids", text));
    }
    let is_named = |it: &Selected<'_>| {
        request.ids.iter().any(|id| it.is(kind, id))
            && workspaces.have(&catalog.owners, kind, &it.stored.id)
    };
    let selected: Vec<_> = Selected::all(metadata).filter(is_named).collect();
    let mut ids = request.ids.iter();
    match ids.find(|id| !selected.iter().any(|it| it.is(kind, id))) {
        None => Ok(selected),
        Some(id) => Err(ServerError::NotFound {
            kind: kind.word(),
            name: id.clone(),
            hint: "`journeyctl document list` lists the documents, and with `--archived` the archived ones",
        }),
    }
}

/// The versions that archive or delete these documents.
fn markers(catalog: &Catalog, action: Action, selected: &[Selected<'_>]) -> CheckReport {
    let marker = |&Selected { kind, stored }: &Selected<'_>| {
        let (hash, source) = match action {
            Action::Delete => (TOMBSTONE_HASH.to_owned(), String::new()),
            Action::Archive | Action::Restore => {
                (Catalog::archived_hash(&stored.hash), stored.source.clone())
            }
        };
        CheckedDocument {
            kind,
            id: stored.id.clone(),
            workspace: catalog.owners.of(kind, &stored.id).cloned(),
            hash,
            canonical_json: String::new(),
            source_name: stored.source_name.clone(),
            source,
            graph: None,
        }
    };
    CheckReport {
        documents: selected.iter().map(marker).collect(),
        ..CheckReport::default()
    }
}

/// Checks the archived sources like a publish, with the archived segments and contents that the
/// journeys among them refer to.
fn restoring(
    node: &Node,
    metadata: &MetadataState,
    catalog: &Arc<Catalog>,
    selected: &[Selected<'_>],
) -> Result<CheckReport, ServerError> {
    let is_selected = |kind, id: &str| selected.iter().any(|it| it.is(kind, id));
    let needed = Selected::all(metadata).filter(|it| {
        let id = it.stored.id.as_str();
        let is_needed = || {
            let referrers = catalog.referrers(it.kind, id);
            referrers.iter().any(|by| is_selected(by.kind, by.id))
        };
        it.is_archived() && !is_selected(it.kind, id) && is_needed()
    });
    let needed: Vec<_> = needed.collect();
    // A journey sends messages, so only an explicit request restores it.
    if let Some(journey) = needed.iter().find(|it| it.kind == DocumentKind::Journey) {
        let reason = format!(
            "the documents refer to the archived journey `{}`; restore it first or in the same command",
            journey.stored.id
        );
        return Err(ServerError::Precondition { reason });
    }
    let sources = selected.iter().chain(&needed).map(|it| it.stored);
    let sources: Vec<_> = sources
        .map(|it| Source::new(it.source_name.as_str(), it.source.as_str()))
        .collect();
    let live = Arc::clone(catalog).without_archived();
    Ok(check_within(&sources, &live, &node.surroundings()))
}

/// Archives the journeys, verifies that they are empty, and deletes them.
async fn delete_journeys(
    node: &Node,
    mut catalog: Arc<Catalog>,
    selected: &[Selected<'_>],
) -> Result<wire::PublishJourneysResponse, Status> {
    let live = selected.iter().filter(|it| !it.is_archived());
    let live: Vec<_> = live.copied().collect();
    if !live.is_empty() {
        let archiving = markers(&catalog, Action::Archive, &live);
        let archived = publish(node, &catalog, archiving, None).await?;
        catalog = catalogs::current(node).await?.1;
        if catalog.revision.get() != archived.revision {
            let reason = "the journeys are archived, but another publish came before their deletion; repeat the command".to_owned();
            return Err(ServerError::Precondition { reason }.into());
        }
    }
    let mut controls = Vec::new();
    for journey in selected.iter().flat_map(|it| JourneyId::new(&it.stored.id)) {
        settle::require_empty(node, &journey).await?;
        // The sweep removes the journey from every customer. A new journey of this id starts running.
        let control = JourneyControl {
            n_sweeps: catalog.controls.get(&journey).map_or(0, |it| it.n_sweeps) + 1,
            ..JourneyControl::default()
        };
        controls.push(document_of(&journey, &control));
    }
    let tombstones = markers(&catalog, Action::Delete, selected);
    Ok(publish(node, &catalog, tombstones, Some(controls)).await?)
}
