//! Published journeys and their counts.

use std::sync::Arc;

use journey_analysis::counts::{
    add_entries_of, counts_to_wire, local_goal_values, merge_counts, sum_here, total_counts,
};
use journey_analysis::graph::graph_to_wire;
use journey_analysis::requests::{no_journey, service};
use journey_consensus::StoredDocument;
use journey_model::{Catalog, DocumentKind, EntryRule, EntryTrigger, JourneyGraph, PurposeChoice};
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::paging::{Page, page_size, token_parts, token_text};
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_types::{DefinitionVersion, DirectiveText, JourneyId, TimeSpan, Timestamp};
use journey_wire::timestamp_to_wire;
use tonic::{Code, Response, Status};

use crate::control::{instruction_to_wire, pause_to_wire};
use crate::documents::workspace_of;

/// The counts of one journey, summed over the partitions in scope.
pub(crate) async fn counts_of(
    node: &Node,
    scope: &RequestScope,
    id: &JourneyId,
    version: u32,
) -> Result<wire::JourneyCounts, Status> {
    let scatter = node.scatter(scope).await?;
    let counts = sum_here(&scatter.here, id, version);
    let mut sum = counts_to_wire(&counts, node.now());
    if let Some(versions) = node.catalog().journeys.get(id) {
        sum.goal_values = local_goal_values(&scatter.here, versions, version);
    }
    let request = wire::GetJourneyCountsRequest {
        id: id.to_string(),
        version,
        allow_partial: false,
    };
    let call = |channel, request| async move {
        match service(channel).get_journey_counts(request).await {
            // The node does not know the journey yet, so it has no enrollments.
            Err(status) if status.code() == Code::NotFound => {
                Ok(Response::new(wire::GetJourneyCountsResponse::default()))
            }
            answered => answered,
        }
    };
    let elsewhere: Vec<wire::GetJourneyCountsResponse> = scatter.ask(node, &request, call).await?;
    for counts in elsewhere.into_iter().filter_map(|answer| answer.counts) {
        merge_counts(&mut sum, counts);
    }
    if !scope.is_forwarded {
        total_counts(&mut sum);
    }
    Ok(sum)
}

/// Lists one page of journeys.
pub(super) async fn list(
    node: &Node,
    scope: &RequestScope,
    request: &wire::ListJourneysRequest,
) -> Result<wire::ListJourneysResponse, Status> {
    let scatter = node.scatter(scope).await?;
    let n_max = page_size(request.page_size)?;
    let after = token_parts(&request.page_token)?.map(|(_, last)| last);
    let catalog = node.catalog_for(&scope.workspaces).without_archived();
    let is_later = |id: &&JourneyId| after.as_deref().is_none_or(|after| id.as_str() > after);
    // Filled without counts, so that a page has the same journeys at every node.
    let mut page = Page::new(n_max);
    let nothing = wire::JourneyCounts::default();
    let later = catalog.journeys.keys().filter(is_later);
    let is_whole = later
        .filter_map(|id| journey_to_wire(node, &catalog, id, &nothing))
        .all(|journey| page.push(journey));
    let last = page.last().filter(|_| !is_whole);
    let next_page_token = last.map_or_else(String::new, |last| token_text(0, &last.id));
    let mut journeys = page.into_items();
    for journey in &mut journeys {
        let id = journey_id(&journey.id)?;
        let inside = journey.versions.iter().map(|version| {
            let counts = sum_here(&scatter.here, &id, *version);
            (*version, counts.active() + counts.parked())
        });
        journey.inside_by_version = inside.filter(|(_, n)| *n > 0).collect();
        let counts = sum_here(&scatter.here, &id, 0);
        (journey.entered, journey.active) = (counts.entered, counts.active());
    }
    let call = |channel, request| async move { service(channel).list_journeys(request).await };
    let elsewhere = scatter.ask(node, request, call).await?;
    for other in elsewhere.into_iter().flat_map(|page| page.journeys) {
        if let Some(journey) = journeys.iter_mut().find(|journey| journey.id == other.id) {
            journey.entered += other.entered;
            journey.active += other.active;
            for (version, n) in other.inside_by_version {
                *journey.inside_by_version.entry(version).or_default() += n;
            }
        }
    }
    Ok(wire::ListJourneysResponse {
        journeys,
        next_page_token,
        partitions_missing: Vec::new(),
    })
}

/// Returns a journey with the source and graph of the requested version.
pub(super) async fn get(
    node: &Node,
    scope: &RequestScope,
    request: &wire::GetJourneyRequest,
) -> Result<wire::GetJourneyResponse, Status> {
    let catalog = node.catalog_for(&scope.workspaces);
    let id = journey_id(&request.id)?;
    if catalog.newest_plan(&id).is_none() {
        return Err(no_journey(&request.id).into());
    }
    let counts = counts_of(node, scope, &id, 0).await?;
    let journey =
        journey_to_wire(node, &catalog, &id, &counts).ok_or_else(|| no_journey(&request.id))?;
    let version = if request.version == 0 {
        journey.version
    } else {
        request.version
    };
    let document =
        document_of(node, &id, version).ok_or_else(|| no_version(&catalog, &id, version))?;
    let plan = catalog.plan(&id, DefinitionVersion::new(version));
    let graph = plan.map(|plan| JourneyGraph::of(plan));
    let workspace = catalog.owners.of(DocumentKind::Journey, id.as_str());
    let mut warnings = crate::message_links::of_journey(node, &catalog, &id);
    if counts.active > 0 {
        // An explanation that is unavailable must not hide the journey.
        let waits = Box::pin(crate::broadcasts::waits::explain(node, scope, &id)).await;
        let mut waits = waits.unwrap_or_default();
        waits.retain(|wait| !warnings.contains(wait));
        warnings.extend(waits);
    }
    Ok(wire::GetJourneyResponse {
        journey: Some(wire::Journey {
            version,
            hash: document.hash.clone(),
            published_at: Some(published_at(&document)),
            ..journey
        }),
        source: document.source.clone(),
        graph: graph.as_ref().map(graph_to_wire),
        warnings,
        partitions_missing: Vec::new(),
        respects_opt_outs: plan
            .is_some_and(|plan| catalog.around(workspace).respects_opt_outs(plan)),
        purpose_choice: purpose_choice_of(&catalog, &id).into(),
    })
}

/// The stored choice for a journey without a purpose, while that choice applies.
fn purpose_choice_of(catalog: &Catalog, id: &JourneyId) -> wire::PurposeChoice {
    let stored = catalog.purpose_choice(id);
    match stored.filter(|_| catalog.takes_purpose_choice(id)) {
        None => wire::PurposeChoice::Unspecified,
        Some(PurposeChoice::Service) => wire::PurposeChoice::Service,
        Some(PurposeChoice::RespectOptOuts) => wire::PurposeChoice::RespectOptOuts,
    }
}

/// Returns the counts of one journey.
pub(super) async fn counts(
    node: &Node,
    scope: &RequestScope,
    request: &wire::GetJourneyCountsRequest,
) -> Result<wire::GetJourneyCountsResponse, Status> {
    let id = journey_id(&request.id)?;
    let catalog = node.catalog_for(&scope.workspaces);
    if catalog.newest_plan(&id).is_none() {
        return Err(no_journey(&request.id).into());
    }
    let version = DefinitionVersion::new(request.version);
    if request.version != 0 && catalog.plan(&id, version).is_none() {
        return Err(no_version(&catalog, &id, request.version).into());
    }
    let mut counts = counts_of(node, scope, &id, request.version).await?;
    let catalog = node.catalog();
    let plan = match request.version {
        0 => catalog.newest_plan(&id),
        _ => catalog.plan(&id, version),
    };
    let mut steps = Vec::new();
    if let Some(plan) = plan {
        add_entries_of(plan, &mut counts.entries);
        steps.extend(plan.steps.iter().map(|step| step.id.to_string()));
    }
    let control = catalog.controls.get(&id);
    Ok(wire::GetJourneyCountsResponse {
        counts: Some(counts),
        paused: control.and_then(pause_to_wire),
        stopped: control.and_then(|it| it.stopped.as_ref().map(instruction_to_wire)),
        steps,
        partitions_missing: Vec::new(),
    })
}

fn journey_id(text: &str) -> Result<JourneyId, ServerError> {
    JourneyId::new(text).map_err(|error| ServerError::invalid("id", error.to_string()))
}

/// Version numbers have no gaps, so a missing version below the newest has been retired.
fn no_version(catalog: &Catalog, journey: &JourneyId, version: u32) -> ServerError {
    let name = format!("{journey} version {version}");
    let newest = catalog.newest_plan(journey);
    if newest.is_none_or(|newest| newest.version.get() < version) {
        return no_journey(&name);
    }
    ServerError::NotFound {
        kind: "journey",
        name,
        hint: "that version is retired because it was no longer in use; its counts are included in the journey's totals",
    }
}

fn journey_to_wire(
    node: &Node,
    catalog: &Catalog,
    id: &JourneyId,
    counts: &wire::JourneyCounts,
) -> Option<wire::Journey> {
    let plan = catalog.newest_plan(id)?;
    let document = document_of(node, id, plan.version.get());
    let control = catalog.controls.get(id);
    let default_max_age = catalog.default_max_age(plan);
    Some(wire::Journey {
        id: id.to_string(),
        title: plan.title.clone().unwrap_or_default(),
        owner: plan.owner.clone().unwrap_or_default(),
        version: plan.version.get(),
        hash: plan.hash.clone(),
        published_at: document.as_deref().map(published_at),
        steps: plan.steps.iter().map(|step| step.id.to_string()).collect(),
        entered: counts.entered,
        active: counts.active,
        paused: control.and_then(pause_to_wire),
        stopped: control.and_then(|it| it.stopped.as_ref().map(instruction_to_wire)),
        entry_events: (plan.entry.iter())
            .filter_map(|rule| entry_event(rule, default_max_age))
            .collect(),
        versions: versions_of(node, id),
        inside_by_version: Default::default(),
        filters: control
            .iter()
            .flat_map(|it| &it.filters)
            .map(|(number, it)| {
                let text = DirectiveText {
                    journey: String::new(),
                    ..it.clone().into()
                };
                format!("operation {number}: {text}")
            })
            .collect(),
        canary: catalog
            .canary(id)
            .map(|it| it.size().to_string())
            .unwrap_or_default(),
        parallel_run: plan.parallel_run.as_ref().map(|it| wire::ParallelRun {
            campaigns: it.campaigns.clone(),
            live: it.is_live,
        }),
        archived: catalog.is_archived(DocumentKind::Journey, id.as_str()),
        workspace: workspace_of(&catalog.owners, DocumentKind::Journey, id.as_str()),
    })
}

fn entry_event(rule: &EntryRule, default_max_age: Option<TimeSpan>) -> Option<wire::EntryEvent> {
    match &rule.trigger {
        EntryTrigger::Event { name, max_age } => Some(wire::EntryEvent {
            name: name.to_string(),
            max_age_ms: max_age
                .or(default_max_age)
                .map_or(0, |max_age| max_age.ms().unsigned_abs()),
        }),
        EntryTrigger::Api
        | EntryTrigger::Qualify
        | EntryTrigger::Schedule(_)
        | EntryTrigger::AfterJourney { .. } => None,
    }
}

/// The document as it was published, of one version.
fn document_of(node: &Node, id: &JourneyId, version: u32) -> Option<Arc<StoredDocument>> {
    let metadata = node.metadata().current();
    let versions = metadata.versions(DocumentKind::Journey.word(), id.as_str());
    versions
        .iter()
        .find(|document| document.version == version)
        .cloned()
}

/// The versions that are kept, the newest last.
fn versions_of(node: &Node, id: &JourneyId) -> Vec<u32> {
    let metadata = node.metadata().current();
    let versions = metadata.versions(DocumentKind::Journey.word(), id.as_str());
    let kept = versions
        .iter()
        .filter(|it| it.hash != journey_model::TOMBSTONE_HASH);
    kept.map(|document| document.version).collect()
}

fn published_at(document: &StoredDocument) -> pbjson_types::Timestamp {
    timestamp_to_wire(Timestamp::from_unix_ms(document.published_at_ms))
}
