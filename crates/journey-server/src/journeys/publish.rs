//! Publishes files as a revision that every partition adopts.

use journey_analysis::graph::graph_to_wire;
use journey_consensus::{MetadataError, NewDocument, Publication};
use journey_model::{
    Again, Catalog, CheckReport, CheckedDocument, ConditionOwner, DocumentKind, Plan, Source,
};
use journey_node::error::ServerError;
use journey_node::node::{Node, within};
use journey_node::{catalogs, retirement};
use journey_proto::v1 as wire;
use journey_types::JourneyId;
use prost::Message as _;

use super::inside::Inside;
use crate::archive::{backfill_notes, request_backfills};
use crate::check_findings::{diagnostics_to_wire, risks_to_wire};
use crate::control;
use crate::limits::{FILES_PER_PUBLISH_MAX, GRAPHS_SIZE_BYTES_MAX};
use crate::removal::settle::require_forgotten;

pub(crate) fn sources_of(files: Vec<wire::SourceFile>) -> Result<Vec<Source>, ServerError> {
    if files.is_empty() || files.len() > FILES_PER_PUBLISH_MAX {
        let text = format!(
            "contains {} files, 1 to {FILES_PER_PUBLISH_MAX} are allowed",
            files.len()
        );
        return Err(ServerError::invalid("files", text));
    }
    Ok(files
        .into_iter()
        .map(|file| Source {
            name: file.name,
            text: file.text,
        })
        .collect())
}

/// Writes the documents, including any in `operation`, to the metadata group and waits until every
/// partition has adopted them.
pub(crate) async fn publish(
    node: &Node,
    catalog: &Catalog,
    report: CheckReport,
    operation: Option<Vec<NewDocument>>,
) -> Result<wire::PublishJourneysResponse, ServerError> {
    // The checks against this node come after those of the documents, and can add errors.
    crate::check_findings::refuse_errors(&report)?;
    refuse_deleted_workspaces(catalog, &report)?;
    crate::broadcasts::edits::refuse(node, &report).await?;
    for document in report
        .documents
        .iter()
        .filter(|it| it.kind == DocumentKind::Journey)
    {
        if let Some(journey) = catalog.deleted_journeys.get(document.id.as_str()) {
            require_forgotten(node, journey).await?;
        }
    }
    let is_operation = operation.is_some();
    let documents = report
        .documents
        .iter()
        .map(|document| NewDocument {
            kind: document.kind.to_string(),
            id: document.id.clone(),
            hash: document.hash.clone(),
            source_name: document.source_name.clone(),
            source: document.source.clone(),
        })
        .chain(operation.unwrap_or_else(|| control::visits(catalog, &report, node.now())))
        .collect::<Vec<_>>();
    let retired = retirement::retired_by(node, catalog, &documents).await;
    let publication = Publication { documents, retired };
    request_backfills(node, catalog.revision.get() + 1, &report).await?;
    let at_ms = node.now().unix_ms();
    let written = node
        .metadata()
        .publish(catalog.revision.get(), publication, at_ms);
    // Without a quorum, the write would wait forever and block the next publish.
    let written = within(node.answer_max(), written).await;
    let written = written.unwrap_or(Err(MetadataError::OutcomeUnknown));
    let outcome = written?;
    let revision = outcome.revision;
    // The publish is stored, so a partition without a leader is no failure.
    let delayed = match catalogs::adopt(node, revision).await {
        Err(ServerError::Unavailable { reason }) => {
            Some(format!("{reason}; they apply it when they recover"))
        }
        adopted => adopted.map(|_| None)?,
    };
    let documents = report
        .documents
        .iter()
        .zip(&outcome.versions)
        .map(|(document, version)| summary(document, version.version, version.unchanged))
        .collect();
    let counting = backfill_notes(node, revision, &report).await;
    let live = node.catalog();
    let conditions = report.new_conditions.iter();
    let conditions = conditions.map(|owner| condition_note(owner, catalog, &live));
    let staying = staying_notes(node, catalog, &report, is_operation).await;
    let restored = report
        .documents
        .iter()
        .filter(|it| catalog.is_archived(it.kind, &it.id) && live.has(it.kind, &it.id));
    let restored = restored.map(|it| format!("{} {} was archived and is restored", it.kind, it.id));
    let notes = counting.into_iter().chain(conditions).chain(staying);
    let notes = notes.chain(restored).chain(delayed);
    let notes = notes.chain(content_note(catalog, &live)).collect();
    Ok(wire::PublishJourneysResponse {
        revision,
        documents,
        diagnostics: diagnostics_to_wire(&report.diagnostics),
        notes,
        risks: risks_to_wire(&report.risks),
    })
}

/// Reports the customers who stay on earlier versions of the changed journeys. An operation reports
/// the journeys that it migrates by itself.
async fn staying_notes(
    node: &Node,
    before: &Catalog,
    report: &CheckReport,
    is_operation: bool,
) -> Vec<String> {
    let live = node.catalog().without_archived();
    let plans = changed_journeys(before, report).filter_map(|it| live.newest_plan(it));
    let plans = plans.filter(|it| !is_operation || it.migration.is_none());
    let plans: Vec<_> = plans.collect();
    if plans.is_empty() {
        return Vec::new();
    }
    // The publish has succeeded, also if the partitions cannot be counted.
    let inside = within(node.answer_max(), Inside::count(node)).await;
    let inside = inside.and_then(Result::ok);
    let note = |plan: &Plan| {
        let journey = &plan.journey;
        let staying = match &inside {
            Some(inside) => inside.describe(plan, ..plan.version.get())?,
            None => "running instances".to_owned(),
        };
        Some(format!(
            "{staying} will stay on an earlier version of {journey}, unless `journeyctl journey migrate {journey}` moves them"
        ))
    };
    plans.into_iter().filter_map(|plan| note(plan)).collect()
}

fn refuse_deleted_workspaces(catalog: &Catalog, report: &CheckReport) -> Result<(), ServerError> {
    for (kind, id, workspace) in &report.named {
        let workspace = workspace.as_ref();
        if let Some(workspace) = workspace.filter(|it| catalog.running_deletion(it).is_some()) {
            let reason = format!(
                "{kind} `{id}` belongs to workspace {workspace}, which is being deleted; publish it when `journeyctl workspace list` no longer shows the deletion"
            );
            return Err(ServerError::Precondition { reason });
        }
    }
    Ok(())
}

/// A message is rendered when it is queued, so a new content version does not reach the queue.
fn content_note(before: &Catalog, after: &Catalog) -> Option<String> {
    let changed = before.contents.iter().filter(|(id, old)| {
        let new = after.contents.get(*id);
        new.is_some_and(|new| new.version != old.version)
    });
    let ids: Vec<&str> = changed.map(|(id, _)| id.as_str()).collect();
    (!ids.is_empty()).then(|| {
        let ids = ids.join(", ");
        format!("content changed ({ids}): messages that are already queued keep the earlier text")
    })
}

/// Rejects a third version while a canary compares two.
pub(crate) fn refuse_canaries(catalog: &Catalog, report: &CheckReport) -> Result<(), ServerError> {
    let refusal =
        changed_journeys(catalog, report).find_map(|it| Some(catalog.canary(it)?.refusal(it)));
    refusal.map_or(Ok(()), |reason| Err(ServerError::Precondition { reason }))
}

/// The live journeys that get a new version.
fn changed_journeys<'c>(
    catalog: &'c Catalog,
    report: &CheckReport,
) -> impl Iterator<Item = &'c JourneyId> {
    let journeys = report
        .documents
        .iter()
        .filter(|it| it.kind == DocumentKind::Journey);
    journeys.filter_map(|document| {
        let live = catalog.newest_plan(&JourneyId::new(&document.id).ok()?)?;
        (live.hash != document.hash).then_some(&live.journey)
    })
}

/// Summarizes the valid documents, with as many journey graphs as fit in the response.
pub(crate) fn checked(documents: &[CheckedDocument]) -> Vec<wire::DocumentSummary> {
    let mut left = GRAPHS_SIZE_BYTES_MAX;
    let checked = documents.iter().map(|document| {
        let graph = document.graph.as_ref().map(graph_to_wire);
        let graph = graph.filter(|graph| {
            let size_bytes = graph.encoded_len();
            let fits = size_bytes <= left;
            left = left.saturating_sub(size_bytes);
            fits
        });
        wire::DocumentSummary {
            graph,
            ..summary(document, 0, false)
        }
    });
    checked.collect()
}

fn summary(document: &CheckedDocument, version: u32, unchanged: bool) -> wire::DocumentSummary {
    wire::DocumentSummary {
        kind: document.kind.to_string(),
        id: document.id.clone(),
        version,
        hash: document.hash.clone(),
        unchanged,
        graph: None,
    }
}

/// Explains what a new or edited condition does with the customers who already meet it.
fn condition_note(owner: &ConditionOwner, before: &Catalog, live: &Catalog) -> String {
    let reenrolls = |journey: &JourneyId| {
        let again = live.newest_plan(journey).map(|plan| plan.reentry.again);
        before.newest_plan(journey).is_some() && again == Some(Again::WhileQualified)
    };
    match owner {
        ConditionOwner::Journey(journey) if reenrolls(journey) => format!(
            "{journey} enrolls customers who start to qualify from now on; earlier entrants who qualify enter again after `min_gap`"
        ),
        ConditionOwner::Journey(journey) => format!(
            "{journey} enrolls customers who start to qualify from now on, but not customers who already qualify"
        ),
        ConditionOwner::Segment(segment) => format!(
            "segment {segment} is being counted: `journeyctl segment show {segment}`; existing members raise no event"
        ),
    }
}
