//! Checks authored files against each other and what is published, before anything is published.

mod cap_edges;
mod conditions;
mod context;
pub(crate) mod cycles;
mod event_loops;
mod inboxes;
mod kinds;
mod names;
mod open;
mod outlook;
mod participants;
mod policies;
mod published;
mod purchases;
mod purposes;
mod risks;
mod schedules;
mod templates;
mod together;
mod topics;
mod touchpoint_maps;
mod trait_reads;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::str::FromStr;
use std::sync::Arc;

use journey_content::Content;
use journey_expression::{AggregateNeed, Budget, Expression, HistoryCall, with_parser_stack};
use journey_types::{
    AggregateId, Channel, ChannelKind, ConnectorId, ContentId, JourneyId, WorkspaceId,
};

use self::names::names_by_workspace;
use self::outlook::MergedView;
pub use self::schedules::CheckedSchedule;
use crate::catalog::{Catalog, ConditionOwner, PublishedDocument, aggregates_of};
use crate::diagnostic::problems::Problems;
use crate::diagnostic::{Diagnostic, Severity, Source};
use crate::document::kind::DocumentKind;
use crate::document::policy::PublishRisk;
use crate::document::{Document, read_document};
use crate::plan::graph::JourneyGraph;
use crate::reader::{Known, Reader};
use crate::yaml::Node;

/// The result of `check`.
#[derive(Debug, Clone, Default)]
pub struct CheckReport {
    /// Every problem, by source in the order given and by place.
    pub diagnostics: Vec<Diagnostic>,
    /// The documents without an error, in the order of the text.
    pub documents: Vec<CheckedDocument>,
    /// Every document, also those with errors, with the workspace that it names.
    pub named: Vec<(DocumentKind, String, Option<WorkspaceId>)>,
    /// The owners of conditions that need a sweep, because they or their re-entry rules are new.
    pub new_conditions: Vec<ConditionOwner>,
    /// The `schedule` and `anniversary` triggers of the valid journeys.
    pub schedules: Vec<CheckedSchedule>,
    /// The new or changed entries of [`Catalog::customer_schedules`]. Each customer needs a timer.
    pub new_customer_schedules: BTreeMap<JourneyId, u64>,
    /// The labels of aggregates that no published document uses yet, such as `count(purchase)`.
    pub new_aggregates: Vec<String>,
    /// The ids of the new aggregates.
    pub new_aggregate_ids: Vec<AggregateId>,
    /// The published aggregates that are now read over a longer window, each with its description.
    pub extended_windows: BTreeMap<AggregateId, String>,
    /// The `history` calls of journeys and segments, each with its position in `documents`.
    pub history_calls: Vec<(usize, HistoryCall)>,
    /// The custom traits that each of `documents` reads by name.
    pub read_traits: Vec<BTreeSet<String>>,
    /// The traits that the documents set.
    pub written_traits: BTreeSet<String>,
    /// The safeguards that a publish of the documents removes or loosens.
    pub risks: Vec<PublishRisk>,
    /// The journeys whose parallel run a publish of the documents ends.
    pub going_live: Vec<JourneyId>,
}

/// Whether an edit changes when the customers who still qualify enter again.
fn changes_reentries(document: &Document, published: &Catalog) -> bool {
    let Document::Journey(plan) = document else {
        return false;
    };
    let live = published.newest_plan(&plan.journey);
    plan.reentry.again == crate::Again::WhileQualified
        && live.is_some_and(|live| live.reentry != plan.reentry)
}

/// A document that can be published.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CheckedDocument {
    /// The document kind.
    pub kind: DocumentKind,
    /// Its id.
    pub id: String,
    /// The owning workspace; `None` for a shared document.
    pub workspace: Option<WorkspaceId>,
    /// SHA-256 of `canonical_json`, lower-case hex: equal hashes mean that nothing changed.
    pub hash: String,
    /// The canonical form (RFC 8785).
    pub canonical_json: String,
    /// The name of the source file.
    pub source_name: String,
    /// The document's source text, which can be parsed on its own.
    pub source: String,
    /// The step graph, if the document is a journey.
    pub graph: Option<JourneyGraph>,
}

impl CheckedDocument {
    /// Converts this into a published document with the given version.
    #[must_use]
    pub fn published(self, version: u32) -> PublishedDocument {
        PublishedDocument {
            kind: self.kind,
            id: self.id,
            version,
            hash: self.hash,
            source_name: self.source_name,
            source: self.source,
        }
    }
}

impl CheckReport {
    /// Records the customer data that the next of `documents` uses.
    fn add_reads(&mut self, document: &Document) {
        let (expressions, position) = (expressions_of(document), self.documents.len());
        let calls = expressions
            .iter()
            .copied()
            .flat_map(Expression::history_calls);
        self.history_calls
            .extend(calls.map(|call| (position, call.clone())));
        self.read_traits
            .push(trait_reads::read_by(document, &expressions));
        self.written_traits
            .extend(trait_reads::written_by(document));
    }

    /// Whether the report has no errors.
    #[must_use]
    pub fn is_publishable(&self) -> bool {
        let is_error = |diagnostic: &Diagnostic| diagnostic.severity == Severity::Error;
        !self.diagnostics.iter().any(is_error)
    }

    /// Renders all diagnostics, separated by empty lines.
    #[must_use]
    pub fn render(&self) -> String {
        let rendered: Vec<String> = self.diagnostics.iter().map(Diagnostic::render).collect();
        rendered.join("\n")
    }
}

/// The runtime environment of the documents, as far as it is known at check time.
#[derive(Debug, Clone, Default)]
pub struct Surroundings {
    /// The node's connectors, which `call: { webhook: … }` may name. `None` if they are unknown, as
    /// on an author's machine; connector names are then not validated.
    pub connectors: Option<BTreeSet<ConnectorId>>,
    /// The connectors among them that `call: { http: … }` names instead.
    pub http_connectors: BTreeSet<ConnectorId>,
    /// The kind of message that the connector of each channel sends, if it sends only one.
    pub connector_kinds: BTreeMap<Channel, ChannelKind>,
}

/// Checks files together, without a runtime environment. They may refer to each other and to the
/// documents in `published`.
#[must_use]
pub fn check(sources: &[Source], published: &Catalog) -> CheckReport {
    check_within(sources, published, &Surroundings::default())
}

/// Like [`check`], with a known runtime environment.
#[must_use]
pub fn check_within(
    sources: &[Source],
    published: &Catalog,
    surroundings: &Surroundings,
) -> CheckReport {
    with_parser_stack(|| check_sources(sources, published, surroundings))
}

fn check_sources(
    sources: &[Source],
    published: &Catalog,
    surroundings: &Surroundings,
) -> CheckReport {
    let size_bytes = sources.iter().map(|it| it.text.len()).sum();
    let budget = Arc::new(Budget::for_sources(size_bytes));
    let mut files: Vec<File<'_>> = sources.iter().map(|it| File::open(it, &budget)).collect();
    let mut known = names_by_workspace(&mut files, published, surroundings);
    reject_duplicate_ids(&mut files);
    reject_other_owners(&mut files, published);
    for (workspace, known) in &mut known {
        let ids = files
            .iter()
            .flat_map(|file| file.ids(DocumentKind::Journey, workspace));
        known.journeys.get_or_insert_default().extend(ids);
        let ids = files
            .iter()
            .flat_map(|file| file.ids(DocumentKind::Segment, workspace));
        known.segments.get_or_insert_default().extend(ids);
        known.purposes = Some(topics::known(&files, workspace, published, surroundings));
    }
    templates::register_partials(&files, &mut known);
    // Read dependencies first: all documents may refer to schemas and global variables, and
    // journeys refer to contents.
    for kind in [
        DocumentKind::Schema,
        DocumentKind::Context,
        DocumentKind::Brand,
        DocumentKind::Partial,
        DocumentKind::Layout,
        DocumentKind::Content,
        DocumentKind::Map,
        DocumentKind::Policy,
        DocumentKind::Identity,
        DocumentKind::InboundWebhook,
    ] {
        for file in &mut files {
            file.read(kind, &known);
        }
        learn(&files, kind, &mut known);
    }
    templates::recompile_dependents(&mut files, published, &mut known);
    for kind in [
        DocumentKind::Segment,
        DocumentKind::Journey,
        DocumentKind::TouchpointMap,
        DocumentKind::Form,
    ] {
        for file in &mut files {
            file.read(kind, &known);
        }
    }
    kinds::check(&mut files, published, surroundings);
    check_references(files, published)
}

/// Checks the documents that were read against each other and against the published ones.
fn check_references(mut files: Vec<File<'_>>, published: &Catalog) -> CheckReport {
    reject_duplicate_events(&mut files);
    touchpoint_maps::check_links(&mut files, published);
    templates::reject_second_brands(&mut files, published);
    policies::reject_duplicate_names(&mut files, published);
    topics::reject_changed_ids(&mut files, published);
    policies::reject_removed_caps(&mut files, published);
    policies::reject_workspace_rates(&mut files);
    policies::check_contagion(&mut files, published);
    policies::warn_of_redundant_caps(&mut files);
    purchases::warn_of_missing_policy(&mut files, published);
    policies::warn_of_new_holdout_groups(&mut files, published);
    inboxes::warn_of_empty_messages(&mut files, published);
    context::reject_removed_variables(&mut files, published);
    published::reject_removed_channels(&mut files, published);
    published::reject_new_needs(&mut files, published);
    conditions::reject_too_many(&mut files, published);
    together::check(&mut files, published);
    event_loops::warn(&mut files, published);
    let after_publish = MergedView::of(&files, published);
    let mut warnings = purposes::warnings(&after_publish, published);
    warnings.extend(cap_edges::warnings(&after_publish));
    warnings.extend(participants::warnings(&after_publish));
    warnings.extend(policies::removed_rules(&after_publish, published));
    let risks = risks::of_publish(&after_publish, published);
    outlook::report(&mut files, warnings);
    CheckReport {
        risks,
        ..report(files, published)
    }
}

/// One file while it is checked.
struct File<'s> {
    source: &'s Source,
    problems: Problems<'s>,
    parts: Vec<Part>,
    /// Published contents as they compile with a partial or layout of this file, with its id's place.
    dependents: Vec<(Range<usize>, Content)>,
}

/// One document of a file while it is checked.
struct Part {
    kind: DocumentKind,
    id: Option<String>,
    /// The owning workspace; `None` for a shared document.
    workspace: Option<WorkspaceId>,
    id_span: Range<usize>,
    root: Node,
    range: Range<usize>,
    document: Option<Document>,
}

impl File<'_> {
    fn read(&mut self, kind: DocumentKind, known: &KnownByWorkspace) {
        for part in self.parts.iter_mut().filter(|part| part.kind == kind) {
            self.problems.budget.start_document();
            let known = &known[&part.workspace];
            let mut reader = Reader::new(&mut self.problems, known);
            part.document = read_document(&mut reader, kind, &part.root);
            if part.document.is_some() {
                reader.report_lints();
            }
        }
    }

    fn journey_ids(&self) -> impl Iterator<Item = JourneyId> {
        let parts = self.parts.iter();
        let journeys = parts.filter(|part| part.kind == DocumentKind::Journey);
        journeys.filter_map(Part::parsed_id)
    }

    /// The ids of the file's documents of one kind that are visible in `workspace`, including
    /// invalid documents.
    fn ids<T: FromStr>(
        &self,
        kind: DocumentKind,
        workspace: &Option<WorkspaceId>,
    ) -> impl Iterator<Item = T> {
        let parts = self.parts.iter();
        let parts = parts.filter(move |part| part.kind == kind && part.serves(workspace));
        parts.filter_map(Part::parsed_id)
    }
}

impl Part {
    fn parsed_id<T: FromStr>(&self) -> Option<T> {
        self.id.as_ref()?.parse().ok()
    }

    /// Whether the documents of `workspace` may refer to this one.
    fn serves(&self, workspace: &Option<WorkspaceId>) -> bool {
        self.workspace.is_none() || self.workspace == *workspace
    }
}

/// The names that documents may refer to, by workspace.
type KnownByWorkspace = BTreeMap<Option<WorkspaceId>, Known>;

fn learn(files: &[File<'_>], kind: DocumentKind, known: &mut KnownByWorkspace) {
    for (workspace, known) in known {
        let parts = files.iter().flat_map(|file| &file.parts);
        let parts = parts.filter(|part| part.kind == kind && part.serves(workspace));
        learn_from(parts, known);
    }
}

fn learn_from<'f>(parts: impl Iterator<Item = &'f Part>, known: &mut Known) {
    for part in parts {
        match &part.document {
            Some(Document::Schema(schema)) => known.schemas.add(schema),
            Some(Document::Content(content)) => {
                let contents = known.contents.get_or_insert_default();
                contents.insert(content.id.clone(), content.needs());
            }
            Some(Document::Policy(policy)) => {
                let caps = policy.rules.caps.keys().cloned();
                known.caps.get_or_insert_default().extend(caps);
                let intents = policy.rules.care.intents.keys().cloned();
                known.intents.get_or_insert_default().extend(intents);
                let outcomes = policy.rules.care.bad_outcomes.keys().cloned();
                known.bad_outcomes.get_or_insert_default().extend(outcomes);
            }
            Some(Document::Context(context)) => {
                known.context = Some(context.facts.keys().cloned().collect());
            }
            Some(Document::Template(document)) => document.add_to(known),
            Some(
                Document::Journey(_)
                | Document::Map(_)
                | Document::InboundWebhook(_)
                | Document::TouchpointMap(_)
                | Document::Form(_)
                | Document::Segment(_)
                | Document::Identity(_),
            ) => {}
            None => {
                // A broken content is one problem, not one more for each message that names it.
                let id: Option<ContentId> = part.id.as_ref().and_then(|id| id.parse().ok());
                if let (DocumentKind::Content, Some(id)) = (part.kind, id) {
                    known.unreadable_contents.insert(id);
                }
                if let (DocumentKind::Layout, Some(id)) = (part.kind, part.parsed_id()) {
                    known.layouts.insert(id, true);
                }
            }
        }
    }
}

/// Two documents of one kind and id in one publish contradict each other.
fn reject_duplicate_ids(files: &mut [File<'_>]) {
    let mut first_by_id: BTreeMap<(DocumentKind, String), String> = BTreeMap::new();
    for file in files {
        for part in &file.parts {
            let Some(id) = &part.id else { continue };
            let line = 1 + file.source.text[..part.id_span.start].matches('\n').count();
            let place = format!("{}:{line}", file.source.name);
            let key = (part.kind, id.clone());
            match first_by_id.get(&key) {
                None => {
                    first_by_id.insert(key, place);
                }
                Some(first) => {
                    let message = format!("duplicate document `{}: {id}`", part.kind);
                    let advice =
                        format!("the other definition is at {first}; rename or remove one of them");
                    file.problems.error(part.id_span.clone(), message, advice);
                }
            }
        }
    }
}

/// A workspace cannot take over a shared document or one of another workspace, because other
/// workspaces use it or have used it.
fn reject_other_owners(files: &mut [File<'_>], published: &Catalog) {
    for file in files {
        for part in file.parts.iter().filter(|part| part.workspace.is_some()) {
            let Some(id) = &part.id else { continue };
            let is_own = published.owners.of(part.kind, id) == part.workspace.as_ref();
            if !is_own && published.has(part.kind, id) {
                let message = format!(
                    "the id `{id}` is already used by a {} outside this workspace",
                    part.kind
                );
                let advice = "use a different id";
                file.problems.error(part.id_span.clone(), message, advice);
            }
        }
    }
}

/// Two schemas of one publish that declare the same event contradict each other.
fn reject_duplicate_events(files: &mut [File<'_>]) {
    let mut first_by_event = BTreeMap::new();
    for file in files {
        for part in &file.parts {
            let Some(Document::Schema(schema)) = &part.document else {
                continue;
            };
            for event in schema.events.keys() {
                let first = first_by_event
                    .entry((part.workspace.clone(), event.clone()))
                    .or_insert_with(|| schema.id.clone());
                if *first != schema.id {
                    let message =
                        format!("event `{event}` is already declared by schema `{first}`");
                    let advice = "declare it once";
                    file.problems.error(part.id_span.clone(), message, advice);
                }
            }
        }
    }
}

fn expressions_of(document: &Document) -> Vec<&Expression> {
    if let Document::Journey(plan) = document {
        plan.expressions()
    } else {
        Vec::from_iter(conditions::condition_of(document).map(|(_, it)| it))
    }
}

/// The aggregates that a document reads.
fn aggregates_read_by(document: &Document) -> Vec<&AggregateNeed> {
    match document {
        Document::Journey(plan) => aggregates_of(plan).collect(),
        Document::Segment(segment) => segment.condition.aggregates().iter().collect(),
        Document::Policy(policy) => {
            let placements = policy.rules.learning.placements.values();
            let expressions = placements.flat_map(|it| it.point.expressions());
            let purchases = policy.rules.learning.purchases.iter();
            let needs = expressions.flat_map(|it| it.aggregates());
            needs
                .chain(purchases.flat_map(|it| it.aggregates()))
                .collect()
        }
        Document::Content(_)
        | Document::Schema(_)
        | Document::Map(_)
        | Document::InboundWebhook(_)
        | Document::TouchpointMap(_)
        | Document::Form(_)
        | Document::Template(_)
        | Document::Identity(_)
        | Document::Context(_) => Vec::new(),
    }
}

fn graph_of(document: &Document) -> Option<JourneyGraph> {
    if let Document::Journey(plan) = document {
        return Some(JourneyGraph::of(plan));
    }
    None
}

fn report(files: Vec<File<'_>>, published: &Catalog) -> CheckReport {
    let mut report = CheckReport::default();
    let mut new_aggregates = BTreeMap::new();
    for file in files {
        for part in file.parts {
            let id = part.id.clone().unwrap_or_default();
            report.named.push((part.kind, id, part.workspace.clone()));
            let Some(document) = part.document else {
                continue;
            };
            let published = published.around(part.workspace.as_ref());
            if let Some((owner, condition)) = conditions::condition_of(&document)
                && (published.conditions.get(owner.ask(condition)).is_none()
                    || changes_reentries(&document, published))
            {
                report.new_conditions.push(owner);
            }
            if let Document::Journey(plan) = &document {
                report
                    .schedules
                    .extend(schedules::of_journey(plan, &part.root, file.source));
                if published.is_parallel_run(&plan.journey) && !plan.is_parallel_run() {
                    report.going_live.push(plan.journey.clone());
                }
                if let Some(key) = plan.customer_schedule_key()
                    && published.customer_schedules.get(&plan.journey) != Some(&key)
                {
                    report
                        .new_customer_schedules
                        .insert(plan.journey.clone(), key);
                }
            }
            for need in aggregates_read_by(&document) {
                let mut counted = published.aggregates.get(&need.event).into_iter().flatten();
                match (counted.find(|known| known.id == need.id), need.window) {
                    (None, _) => drop(new_aggregates.insert(need.id, need.label.clone())),
                    (Some(known), Some(window)) if known.window_max < need.window => {
                        let text = format!("{} over {window}", need.label);
                        report.extended_windows.insert(need.id, text);
                    }
                    (Some(_), _) => {}
                }
            }
            report.add_reads(&document);
            let (canonical_json, hash) =
                purposes::canonical(&document, part.workspace.as_ref(), published);
            report.documents.push(CheckedDocument {
                kind: part.kind,
                id: document.id().to_owned(),
                workspace: part.workspace,
                hash,
                canonical_json,
                source_name: file.source.name.clone(),
                source: file.source.text[part.range.clone()].to_owned(),
                graph: graph_of(&document),
            });
        }
        report.diagnostics.extend(file.problems.into_diagnostics());
    }
    report.new_aggregate_ids = new_aggregates.keys().copied().collect();
    report.new_aggregates = new_aggregates.into_values().collect();
    report.new_aggregates.sort();
    report
}

#[cfg(test)]
mod tests;
