//! Builds the catalog from published documents. The result is the same on every node.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_content::{Brand, Content, TemplateLibrary};
use journey_expression::with_parser_stack;
use journey_types::{
    CatalogRevision, ContentId, ContentVersion, DefinitionVersion, IdentityId, InboundWebhookId,
    JourneyId, MapId, PolicyId, SchemaId, SegmentId, TemplateId, Timestamp, TouchpointMapId,
    WorkspaceId,
};
use sha2::{Digest, Sha256};

use super::{Catalog, EarlierContent, JourneyVersions, RemovedDocuments};
use crate::catalog::control::JourneyControl;
use crate::catalog::deletion::WorkspaceDeletion;
use crate::catalog::operation::{Operation, Operations};
use crate::diagnostic::problems::Problems;
use crate::diagnostic::{Severity, Source};
use crate::document::context::{Context, ContextValue};
use crate::document::form::SignupForm;
use crate::document::identity::IdentityRules;
use crate::document::inbound_webhook::InboundWebhook;
use crate::document::kind::DocumentKind;
use crate::document::map::MapDocument;
use crate::document::owners::{self, Owners};
use crate::document::policy::PolicyDocument;
use crate::document::schema::Schema;
use crate::document::segment::Segment;
use crate::document::templates::{Template, TemplateDocument};
use crate::document::touchpoint_map::TouchpointMap;
use crate::document::{Document, read_document};
use crate::limits::FORM_REVISION_DIGITS;
use crate::plan::{Plan, StepKind};
use crate::reader::{Known, Reader};
use crate::yaml::documents;

/// A published document as it is stored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PublishedDocument {
    /// The document kind.
    pub kind: DocumentKind,
    /// Its id.
    pub id: String,
    /// 1, 2, 3 … per kind and id.
    pub version: u32,
    /// SHA-256 of its canonical JSON, lower-case hex.
    pub hash: String,
    /// The file it came from.
    pub source_name: String,
    /// The source text.
    pub source: String,
}

/// Why a catalog cannot be built. This is never an authoring error, because documents are checked
/// before they are published.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CatalogError {
    /// A document cannot be read by this build.
    #[error(
        "{kind} `{id}` version {version} cannot be read by this build ({problem}); a different \
         build published it: run a build that supports it"
    )]
    Unreadable {
        /// The document kind.
        kind: DocumentKind,
        /// Its id.
        id: String,
        /// Its version.
        version: u32,
        /// The first problem.
        problem: String,
    },
    /// A document's text does not match the key under which it is stored.
    #[error(
        "{kind} `{id}` version {version} has the text of another document; the stored documents are damaged: restore them from a backup"
    )]
    Misfiled {
        /// The kind under which the document is stored.
        kind: DocumentKind,
        /// Its id.
        id: String,
        /// Its version.
        version: u32,
    },
    /// Two documents of one kind, id and version.
    #[error(
        "{kind} `{id}` version {version} is stored twice; the stored documents are damaged: \
         restore them from a backup"
    )]
    Twice {
        /// The document kind.
        kind: DocumentKind,
        /// Its id.
        id: String,
        /// Its version.
        version: u32,
    },
}

impl Catalog {
    /// Compiles published documents. Their order makes no difference.
    ///
    /// # Errors
    /// [`CatalogError`] when a document cannot be read or appears twice.
    pub fn build(
        revision: CatalogRevision,
        published: &[PublishedDocument],
    ) -> Result<Self, CatalogError> {
        Self::build_dated(revision, published, &|_| Timestamp::EPOCH)
    }

    /// Like [`Self::build`], with the time at which each version was published. The times decide
    /// which instances may still send an earlier version of a content, and when a schedule starts.
    ///
    /// # Errors
    /// As [`Self::build`].
    pub fn build_dated(
        revision: CatalogRevision,
        published: &[PublishedDocument],
        published_at: &dyn Fn(&PublishedDocument) -> Timestamp,
    ) -> Result<Self, CatalogError> {
        let mut by_key = BTreeMap::new();
        for document in published {
            let key = (document.kind, document.id.as_str(), document.version);
            if by_key.insert(key, document).is_some() {
                return Err(CatalogError::Twice {
                    kind: document.kind,
                    id: document.id.clone(),
                    version: document.version,
                });
            }
        }
        let digest = digest_of(by_key.values().copied());
        let mut found = Documents::default();
        let mut documents: Vec<_> = by_key.into_values().collect();
        // Contents and layouts are compiled with the newest partials.
        documents.sort_by_key(|document| document.kind != DocumentKind::Partial);
        for versions in documents.chunk_by(|a, b| (a.kind, &a.id) == (b.kind, &b.id)) {
            with_parser_stack(|| found.add_versions(versions, published_at))?;
        }
        let deleted = found.removed.deleted_journeys();
        let deleted = deleted.filter(|it| !found.journeys.contains_key(*it));
        let deleted_journeys = deleted.cloned().collect();
        found.index_event_reads();
        let schemas = found.schemas;
        let mut catalog = Self {
            revision,
            digest,
            owners: Arc::new(found.owners),
            journeys: Arc::new(found.journeys),
            contents: Arc::new(found.contents),
            earlier_contents: Arc::new(found.earlier_contents),
            replaced_contents: Arc::new(found.replaced_contents),
            segments: Arc::new(found.segments),
            maps: Arc::new(found.maps),
            inbound_webhooks: Arc::new(found.inbound_webhooks),
            touchpoint_maps: Arc::new(found.touchpoint_maps),
            forms: Arc::new(found.forms),
            templates: Arc::new(found.templates),
            brands: Arc::new(found.brands),
            schema_ids: Arc::new(schemas.keys().cloned().collect()),
            policy_documents: Arc::new(found.policies),
            context: Arc::new(found.context),
            identity_documents: Arc::new(found.identities),
            controls: Arc::new(found.controls),
            operations: Arc::new(found.operations),
            deletions: Arc::new(found.deletions),
            deleted_journeys: Arc::new(deleted_journeys),
            removed: Arc::new(found.removed),
            ..Self::default()
        };
        catalog.index_schedules();
        catalog.index_transactional();
        let owners = Arc::clone(&catalog.owners);
        let own = owners.workspaces().into_iter().map(|workspace| {
            let own = catalog.indexed_for(Some(workspace), &schemas);
            (workspace.clone(), Arc::new(own))
        });
        let by_workspace = own.collect();
        Ok(Self {
            by_workspace,
            ..catalog.indexed_for(None, &schemas)
        })
    }
}

/// The published documents, by id.
#[derive(Default)]
struct Documents {
    owners: Owners,
    journeys: BTreeMap<JourneyId, JourneyVersions>,
    contents: BTreeMap<ContentId, Arc<Content>>,
    earlier_contents: BTreeMap<ContentId, Vec<EarlierContent>>,
    replaced_contents: Vec<Arc<Content>>,
    removed: RemovedDocuments,
    segments: BTreeMap<SegmentId, Segment>,
    maps: BTreeMap<MapId, Arc<MapDocument>>,
    inbound_webhooks: BTreeMap<InboundWebhookId, InboundWebhook>,
    touchpoint_maps: BTreeMap<TouchpointMapId, Arc<TouchpointMap>>,
    forms: BTreeMap<TemplateId, Vec<SignupForm>>,
    templates: TemplateLibrary,
    brands: BTreeMap<TemplateId, Brand>,
    /// The partials, for the documents that include them.
    known: Known,
    policies: BTreeMap<PolicyId, PolicyDocument>,
    schemas: BTreeMap<SchemaId, Schema>,
    context: Context,
    identities: BTreeMap<IdentityId, IdentityRules>,
    controls: BTreeMap<JourneyId, JourneyControl>,
    operations: Operations,
    deletions: BTreeMap<WorkspaceId, WorkspaceDeletion>,
}

impl Documents {
    /// Adds the versions of one document, which are ordered from the oldest to the newest.
    fn add_versions(
        &mut self,
        versions: &[&PublishedDocument],
        published_at: &dyn Fn(&PublishedDocument) -> Timestamp,
    ) -> Result<(), CatalogError> {
        let Some((newest, earlier)) = self.removed.note(versions).split_last() else {
            return Ok(());
        };
        let (kind, id) = (newest.kind, newest.id.as_str());
        if kind != DocumentKind::Journey && self.removed.is_archived(kind, id) {
            self.owners.set(kind, id, workspace_in(newest));
            return Ok(());
        }
        for version in earlier {
            let added = self.add(version, published_at(version));
            // An earlier content is only a fallback, and a newer partial may have broken it.
            if kind != DocumentKind::Content {
                added?;
            }
        }
        self.add(newest, published_at(newest))
    }

    /// Adds a document. Its older versions must be added first.
    fn add(&mut self, published: &PublishedDocument, at: Timestamp) -> Result<(), CatalogError> {
        match published.kind {
            DocumentKind::Control => return self.add_control(published),
            DocumentKind::ContextValue => return self.add_context_value(published),
            DocumentKind::WorkspaceDeletion => return self.add_deletion(published),
            DocumentKind::Operations => {
                let operation = Operation::read(&published.source);
                let operation = operation.map_err(|problem| unreadable(published, problem))?;
                self.operations
                    .insert(operation.number, Arc::new(operation));
                return Ok(());
            }
            DocumentKind::Journey
            | DocumentKind::Content
            | DocumentKind::Schema
            | DocumentKind::Map
            | DocumentKind::InboundWebhook
            | DocumentKind::Layout
            | DocumentKind::Partial
            | DocumentKind::Brand
            | DocumentKind::TouchpointMap
            | DocumentKind::Form
            | DocumentKind::Policy
            | DocumentKind::Segment
            | DocumentKind::Identity
            | DocumentKind::Context => {}
        }
        let (document, workspace) = compile(published, &self.known)?;
        self.owners.set(published.kind, &published.id, workspace);
        match document {
            Document::Journey(plan) => self.add_plan(published, *plan, at),
            Document::Content(mut content) => {
                content.version = ContentVersion::new(published.version);
                self.add_content(content, at);
            }
            Document::Schema(schema) => {
                self.schemas.insert(schema.id.clone(), schema);
            }
            Document::Map(map) => {
                self.maps.insert(map.id().clone(), Arc::new(map));
            }
            Document::InboundWebhook(webhook) => {
                self.inbound_webhooks.insert(webhook.id.clone(), webhook);
            }
            Document::Template(document) => self.add_template(document),
            Document::TouchpointMap(map) => {
                self.touchpoint_maps.insert(map.id.clone(), Arc::new(map));
            }
            Document::Form(mut form) => {
                form.revision = published.hash.chars().take(FORM_REVISION_DIGITS).collect();
                self.forms.entry(form.id.clone()).or_default().push(*form);
            }
            Document::Policy(policy) => {
                self.policies.insert(policy.id.clone(), *policy);
            }
            Document::Identity(identity) => {
                self.identities.insert(identity.id, identity.rules);
            }
            Document::Context(context) => self.context.declared = context,
            Document::Segment(mut segment) => {
                segment.version = published.version;
                self.segments.insert(segment.id.clone(), segment);
            }
        }
        Ok(())
    }

    fn add_content(&mut self, content: Content, published_at: Timestamp) {
        if let Some(replaced) = self.contents.remove(&content.id) {
            self.replaced_contents.push(Arc::clone(&replaced));
            let replaced = EarlierContent {
                content: replaced,
                replaced_at: published_at,
            };
            let earlier = self.earlier_contents.entry(content.id.clone());
            replaced.keep(&content, earlier.or_default());
        }
        self.contents.insert(content.id.clone(), Arc::new(content));
    }

    fn add_template(&mut self, document: TemplateDocument) {
        document.add_to(&mut self.known);
        match document.template {
            Template::Layout(layout) => {
                self.templates.layouts.insert(document.id, layout);
            }
            Template::Partial(body) => {
                self.templates.partials.insert(document.id, body);
            }
            Template::Brand(brand) => {
                self.brands.insert(document.id, *brand);
            }
        }
    }

    fn add_plan(&mut self, document: &PublishedDocument, mut plan: Plan, at: Timestamp) {
        plan.version = DefinitionVersion::new(document.version);
        plan.hash.clone_from(&document.hash);
        if Catalog::is_archived_hash(&document.hash) {
            if self.removed.is_archived(document.kind, &document.id) {
                let plans = &mut self.removed.plans;
                plans.insert(plan.journey.clone(), plan.clone());
            }
            plan.entry.clear();
        }
        let versions = self
            .journeys
            .entry(plan.journey.clone())
            .or_insert_with(|| JourneyVersions {
                newest: plan.version,
                scheduled_since: None,
                published_at: BTreeMap::new(),
                versions: BTreeMap::new(),
            });
        versions.newest = versions.newest.max(plan.version);
        // A retired version may have had no schedule, so a gap restarts it.
        let previous = DefinitionVersion::new(document.version.saturating_sub(1));
        let previous = versions.versions.get(&previous);
        if !previous.is_some_and(|it| it.has_shared_schedule()) {
            versions.scheduled_since = (at > Timestamp::EPOCH).then_some(at);
        }
        versions.published_at.insert(plan.version, at);
        versions.versions.insert(plan.version, Arc::new(plan));
    }

    fn add_control(&mut self, document: &PublishedDocument) -> Result<(), CatalogError> {
        let journey = document.id.parse().map_err(|_| misfiled(document))?;
        let control = JourneyControl::read(&document.source);
        let control = control.map_err(|problem| unreadable(document, problem))?;
        self.controls.insert(journey, control);
        Ok(())
    }

    fn add_deletion(&mut self, document: &PublishedDocument) -> Result<(), CatalogError> {
        let workspace = WorkspaceId::new(&document.id).map_err(|_| misfiled(document))?;
        let deletion = serde_json::from_str(&document.source);
        let deletion = deletion.map_err(|error| unreadable(document, error.to_string()))?;
        self.deletions.insert(workspace, deletion);
        Ok(())
    }

    fn add_context_value(&mut self, document: &PublishedDocument) -> Result<(), CatalogError> {
        let value = ContextValue::read(&document.source);
        let value = value.map_err(|problem| unreadable(document, problem))?;
        let said = self
            .context
            .set_value(&document.id, document.version, value);
        said.map_err(|_| misfiled(document))
    }

    /// Records in each plan the event data that its contents read.
    fn index_event_reads(&mut self) {
        let (contents, earlier) = (&self.contents, &self.earlier_contents);
        let journeys = self.journeys.values_mut();
        for plan in journeys.flat_map(|versions| versions.versions.values_mut()) {
            let plan = Arc::make_mut(plan);
            let messages = plan.steps.iter().filter_map(|step| match &step.kind {
                StepKind::Message(message) => contents.get(&message.content),
                _ => None,
            });
            let versions = messages.flat_map(|newest| {
                let earlier = earlier.get(&newest.id).into_iter().flatten();
                earlier.map(|it| &it.content).chain([newest])
            });
            let sent: Vec<&Arc<Content>> = versions.collect();
            plan.index_event_reads(sent.into_iter().flat_map(|content| content.variables()));
        }
    }
}

/// The workspace of a document that is not compiled.
fn workspace_in(published: &PublishedDocument) -> Option<WorkspaceId> {
    let source = Source::new(published.source_name.as_str(), published.source.as_str());
    let found = documents(&source.text, &mut Problems::of_published(&source));
    owners::workspace_of(&found.first()?.root)
}

fn misfiled(document: &PublishedDocument) -> CatalogError {
    CatalogError::Misfiled {
        kind: document.kind,
        id: document.id.clone(),
        version: document.version,
    }
}

fn unreadable(document: &PublishedDocument, problem: String) -> CatalogError {
    CatalogError::Unreadable {
        kind: document.kind,
        id: document.id.clone(),
        version: document.version,
        problem,
    }
}

/// Compiles a document and returns it with its workspace.
fn compile(
    published: &PublishedDocument,
    known: &Known,
) -> Result<(Document, Option<WorkspaceId>), CatalogError> {
    let source = Source::new(published.source_name.as_str(), published.source.as_str());
    let mut problems = Problems::of_published(&source);
    let found = documents(&source.text, &mut problems);
    let [only] = found.as_slice() else {
        return Err(unreadable(published, first_of(problems)));
    };
    let mut reader = Reader::new(&mut problems, known);
    match read_document(&mut reader, published.kind, &only.root) {
        Some(document) if document.id() == published.id => {
            Ok((document, owners::workspace_of(&only.root)))
        }
        Some(_) => Err(misfiled(published)),
        None => Err(unreadable(published, first_of(problems))),
    }
}

/// The first error of a document.
fn first_of(problems: Problems<'_>) -> String {
    let diagnostics = problems.into_diagnostics();
    let mut errors = diagnostics
        .iter()
        .filter(|it| it.severity == Severity::Error);
    let first = errors.next();
    first.map_or_else(|| "it is not one document".to_owned(), ToString::to_string)
}

fn digest_of<'d>(documents: impl Iterator<Item = &'d PublishedDocument>) -> [u8; 32] {
    let mut digest = Sha256::new();
    digest.update(b"journeyd catalog 1\0");
    for document in documents {
        for text in [document.kind.word(), &document.id, &document.hash] {
            digest.update((text.len() as u64).to_be_bytes());
            digest.update(text.as_bytes());
        }
        digest.update(document.version.to_be_bytes());
    }
    digest.finalize().into()
}

#[cfg(test)]
mod tests;
