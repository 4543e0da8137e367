//! Journeys that people are inside of: `journeyctl journey plan`, `diff`, and a publish as an operation.

use std::process::ExitCode;

use anyhow::Context as _;
use journey_client::{Client, wire};
use journey_model::{Catalog, DocumentKind, PublishedDocument, SharedPlan, differences};
use journey_types::CatalogRevision;
use journey_wire::add_effect;
use serde_json::json;

use crate::arguments::PublishArguments;
use crate::nodes::Nodes;
use crate::operation;
use crate::output::{Output, counted, remark};

pub(super) async fn plan(
    files: Vec<wire::SourceFile>,
    nodes: &Nodes,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let client = nodes.connect().await?;
    if let Some(failure) = super::report_errors(&client, &files, output).await? {
        return Ok(failure);
    }
    let mut request = wire::PlanEditRequest {
        files,
        page_token: String::new(),
    };
    let mut plan = client.plan_edit(request.clone()).await?;
    let mut effect = plan.effect.take().unwrap_or_default();
    while !effect.next_page_token.is_empty() {
        remark(format!("{} scanned", counted(effect.customers, "customer")));
        request.page_token.clone_from(&effect.next_page_token);
        let page = client.plan_edit(request.clone()).await?;
        anyhow::ensure!(
            page.plan_id == plan.plan_id,
            "another publish happened during planning; run the plan again"
        );
        add_effect(&mut effect, page.effect.unwrap_or_default());
    }
    let mut lines = Vec::new();
    for document in &plan.documents {
        let wire::EditedDocument {
            kind, id, version, ..
        } = document;
        if *version == 1 {
            lines.push(format!("{kind} {id} is new"));
        } else if kind != DocumentKind::Journey.word() {
            lines.push(format!("{kind} {id} becomes version {version}, for all customers; a revert does not undo this"));
        } else if document.migrates {
            lines.push(format!("{kind} {id} becomes version {version}"));
        } else {
            lines.push(format!("{kind} {id} becomes version {version}; it has no `migrate`, so running instances keep their version"));
            add_effect(&mut effect, all_kept(&client, id).await?);
        }
        lines.extend(document.differences.iter().map(|it| format!("  {it}")));
        lines.extend(
            document
                .warnings
                .iter()
                .map(|it| format!("  warning: {it}")),
        );
    }
    lines.extend(operation::changes_table(&effect));
    lines.push(if lines.is_empty() {
        "these files change nothing".to_owned()
    } else {
        format!(
            "to apply exactly this plan, publish these files with --plan {}",
            plan.plan_id
        )
    });
    if output.is_json() {
        output.json(&wire::PlanEditResponse {
            effect: Some(effect),
            ..plan
        })?;
    } else {
        output.text(&lines.join("\n"))?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Everybody inside a journey, by step.
async fn all_kept(client: &Client, journey: &str) -> anyhow::Result<wire::OperationEffect> {
    let request = wire::GetJourneyCountsRequest {
        id: journey.to_owned(),
        version: 0,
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
        change: journey_customer::InstanceChange::Kept.word().to_owned(),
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
    let request = wire::PublishEditRequest {
        files,
        plan_id: arguments.plan.unwrap_or_default(),
        canary: arguments
            .canary
            .map(|it| it.to_string())
            .unwrap_or_default(),
        bake_ms: arguments.bake.map_or(0, |it| it.ms().unsigned_abs().max(1)),
        by: arguments.asker.said_by,
        reason: arguments.asker.reason.unwrap_or_default(),
    };
    let response = nodes.connect().await?.publish_edit(request).await?;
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
    if output.is_json() {
        output.json(&json!({ "from": from, "to": to, "differences": found }))?;
    } else if found.is_empty() {
        output.text(&format!("versions {from} and {to} behave the same"))?;
    } else {
        output.text(&format!(
            "from version {from} to {to}:\n  {}",
            found.join("\n  ")
        ))?;
    }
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
