//! Journeys that people are inside of: `journeyctl journey plan`, `diff`, and a publish as an operation.

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Context as _;
use journey_client::{Client, Pages, wire};
use journey_customer::journeys::InstanceChange;
use journey_model::{Catalog, DocumentKind, PublishedDocument, SharedPlan, differences};
use journey_types::CatalogRevision;
use journey_wire::add_effect;
use serde_json::json;

use crate::arguments::PublishArguments;
use crate::nodes::Nodes;
use crate::output::{Output, confirm, counted, remark};
use crate::{document_files, operation};

/// The directories among the paths, as the names of their files begin.
pub(super) fn pruned_directories(paths: &[PathBuf], prune: bool) -> anyhow::Result<Vec<String>> {
    let directories = paths.iter().filter(|path| prune && path.is_dir());
    let directories: Vec<_> = directories.map(|it| it.display().to_string()).collect();
    anyhow::ensure!(
        !prune || !directories.is_empty(),
        "--prune needs a directory, but all paths are files"
    );
    Ok(directories)
}

pub(super) async fn plan(
    paths: &[PathBuf],
    prune: bool,
    nodes: &Nodes,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let files = document_files::read(paths)?;
    let directories = pruned_directories(paths, prune)?;
    let client = nodes.connect().await?;
    let Some(risks) = super::review(&client, &files, false, nodes, output).await? else {
        return Ok(ExitCode::FAILURE);
    };
    let mut plan = whole_plan(&client, files, directories).await?;
    plan.risks = risks;
    let mut lines = plan_lines(&plan);
    lines.extend(super::risks::lines(&plan.risks));
    lines.push(if plan.documents.is_empty() {
        "these files change nothing".to_owned()
    } else {
        let prune = if prune { "--prune " } else { "" };
        format!(
            "to apply exactly this plan, publish these files with {prune}--plan {}",
            plan.plan_id
        )
    });
    output.print(&plan, lines.join("\n"))?;
    Ok(ExitCode::SUCCESS)
}

/// Returns the plan with its effect on all customers.
async fn whole_plan(
    client: &Client,
    files: Vec<wire::SourceFile>,
    prune_directories: Vec<String>,
) -> anyhow::Result<wire::PlanEditResponse> {
    let request = wire::PlanEditRequest {
        files,
        page_token: String::new(),
        prune_directories,
    };
    let mut pages = Pages::new(request, |it| client.plan_edit(it));
    let mut plan = pages.next().await?.unwrap_or_default();
    let mut effect = plan.effect.take().unwrap_or_default();
    while let Some(page) = pages.next().await? {
        remark(format!("{} scanned", counted(effect.customers, "customer")));
        anyhow::ensure!(
            page.plan_id == plan.plan_id,
            "another publish happened during planning; run the plan again"
        );
        add_effect(&mut effect, page.effect.unwrap_or_default());
    }
    for document in plan.documents.iter().filter(|it| keeps_instances(it)) {
        add_effect(&mut effect, all_kept(client, &document.id).await?);
    }
    plan.effect = Some(effect);
    Ok(plan)
}

/// Whether a live journey gets a version without `migrate`.
fn keeps_instances(document: &wire::EditedDocument) -> bool {
    document.kind == DocumentKind::Journey.word()
        && document.version > 1
        && !(document.is_new || document.archives || document.restores || document.migrates)
}

fn plan_lines(plan: &wire::PlanEditResponse) -> Vec<String> {
    let changes = plan.effect.iter().flat_map(|it| &it.changes);
    let kept = changes.filter(|it| it.change == InstanceChange::Kept.word());
    let mut lines = Vec::new();
    for document in &plan.documents {
        let wire::EditedDocument {
            kind, id, version, ..
        } = document;
        let is_journey = kind == DocumentKind::Journey.word();
        lines.push(if document.is_new || *version == 1 {
            format!("{kind} {id} is new")
        } else if document.archives {
            format!("{kind} {id} is archived, because it is no longer in these files")
        } else if document.restores {
            format!("{kind} {id} is restored from the archive as version {version}")
        } else if !is_journey {
            format!("{kind} {id} becomes version {version}, for all customers; a revert does not undo this")
        } else if document.migrates {
            format!("{kind} {id} becomes version {version}")
        } else {
            format!("{kind} {id} becomes version {version}; it has no `migrate`, so running instances keep their version")
        });
        lines.extend(document.differences.iter().map(|it| format!("  {it}")));
        let warnings = document.warnings.iter();
        lines.extend(warnings.map(|it| format!("  warning: {it}")));
        let own = kept.clone().filter(|it| is_journey && it.journey == *id);
        let n_kept: u64 = own.map(|it| it.instances).sum();
        if n_kept > 0 {
            let instances = counted(n_kept, "running instance");
            lines.push(format!("  {instances} will stay on an earlier version"));
        }
    }
    lines.extend(plan.notes.iter().map(|note| format!("note: {note}")));
    lines.extend(plan.effect.as_ref().and_then(operation::changes_table));
    lines
}

/// Plans a publish that prunes, and returns the plan's id once the user has confirmed it.
async fn confirmed_plan(
    client: &Client,
    request: &wire::PublishEditRequest,
    is_confirmed: bool,
) -> anyhow::Result<String> {
    let (files, directories) = (request.files.clone(), request.prune_directories.clone());
    let plan = whole_plan(client, files, directories).await?;
    let n_archived = plan.documents.iter().filter(|it| it.archives).count();
    if n_archived > 0 && !is_confirmed {
        remark(plan_lines(&plan).join("\n"));
        confirm(&format!("archive {}", counted(n_archived, "document")))?;
    } else {
        for note in &plan.notes {
            remark(format!("note: {note}"));
        }
    }
    Ok(plan.plan_id)
}

/// Everybody inside a journey, by step.
async fn all_kept(client: &Client, journey: &str) -> anyhow::Result<wire::OperationEffect> {
    let request = wire::GetJourneyCountsRequest {
        id: journey.to_owned(),
        version: 0,
        ..Default::default()
    };
    let counts = client
        .get_journey_counts(request)
        .await?
        .counts
        .unwrap_or_default();
    let steps = counts
        .steps
        .into_iter()
        .filter(|(_, counts)| counts.now > 0);
    let changes = steps.map(|(step, counts)| wire::ChangedInstances {
        journey: journey.to_owned(),
        step,
        change: InstanceChange::Kept.word().to_owned(),
        instances: counts.now,
    });
    Ok(wire::OperationEffect {
        changes: changes.collect(),
        ..Default::default()
    })
}

pub(super) async fn publish(
    files: Vec<wire::SourceFile>,
    arguments: PublishArguments,
    nodes: &Nodes,
    output: Output,
) -> anyhow::Result<()> {
    let mut request = wire::PublishEditRequest {
        files,
        prune_directories: pruned_directories(&arguments.paths, arguments.prune)?,
        plan_id: arguments.plan.unwrap_or_default(),
        canary: arguments
            .canary
            .map(|it| it.to_string())
            .unwrap_or_default(),
        bake_ms: arguments.bake.map_or(0, |it| it.ms().unsigned_abs().max(1)),
        by: arguments.asker.said_by,
        reason: arguments.asker.reason.unwrap_or_default(),
    };
    let client = nodes.connect().await?;
    if arguments.prune && request.plan_id.is_empty() {
        request.plan_id = confirmed_plan(&client, &request, arguments.yes).await?;
    }
    let response = client.publish_edit(request).await?;
    let number = response.operation;
    if output.is_json() {
        if number > 0 {
            operation::followed(number, nodes).await?;
        }
        return output.json(&response);
    }
    super::report_publish(&response.published.unwrap_or_default(), output)?;
    if number == 0 {
        return Ok(());
    }
    output.text(&format!(
        "operation {number} is in effect; undo it with `journeyctl op revert {number}`"
    ))?;
    match arguments.canary {
        Some(size) => output.text(&format!("{size} of the customers enter the new version at first; `journeyctl journey results` compares them with the others")),
        None => operation::wait(number, nodes, output).await,
    }
}

/// Two versions of a journey: the newest and the one before it, unless others are named.
pub(super) async fn diff(
    id: &str,
    from: Option<u32>,
    to: Option<u32>,
    nodes: &Nodes,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let client = nodes.connect().await?;
    let (after, versions) = version_of(&client, id, to.unwrap_or(0)).await?;
    let to = after.version.get();
    let from = from.or_else(|| versions.into_iter().rfind(|it| *it < to));
    let from = from.with_context(|| format!("no version of journey {id} before {to} is retained; use `journeyctl journey plan` to compare it with a file"))?;
    let (before, _) = version_of(&client, id, from).await?;
    let found = differences(&before, &after);
    let text = if found.is_empty() {
        format!("versions {from} and {to} behave the same")
    } else {
        format!("from version {from} to {to}:\n  {}", found.join("\n  "))
    };
    let json = json!({ "from": from, "to": to, "differences": found });
    output.print(&json, text)?;
    Ok(ExitCode::SUCCESS)
}

/// One version, with the numbers of all that are kept.
async fn version_of(
    client: &Client,
    id: &str,
    version: u32,
) -> anyhow::Result<(SharedPlan, Vec<u32>)> {
    let response = client
        .get_journey(wire::GetJourneyRequest {
            id: id.to_owned(),
            version,
            ..Default::default()
        })
        .await?;
    let journey = response.journey.unwrap_or_default();
    let document = PublishedDocument {
        kind: DocumentKind::Journey,
        id: journey.id,
        version: journey.version,
        hash: journey.hash,
        source_name: id.to_owned(),
        source: response.source,
    };
    let catalog = Catalog::build(CatalogRevision::default(), &[document])?;
    let plan = catalog
        .newest_plan(&id.parse()?)
        .context("the node returned a different journey")?;
    Ok((plan.clone(), journey.versions))
}
