//! `journeyctl cluster`: how the cluster is as a whole.

mod resize;

use std::process::ExitCode;

use journey_client::wire;
use journey_client::wire::ClusterHealth;
use serde::Serialize;

use crate::arguments::{ClusterCommand, WatchArguments};
use crate::asking::{LOOK_MAX, ask};
use crate::backup::progress_text;
use crate::node::nodes_text;
use crate::nodes::Nodes;
use crate::output::{Output, counted, instant, remark};
use crate::watching::{Page, show};

/// The exit code of a cluster that is not healthy.
pub(crate) const UNHEALTHY: u8 = 10;
/// Pause between two looks of `--exit-when-healthy`.
const LOOK_INTERVAL: std::time::Duration = std::time::Duration::from_secs(1);

/// What `health` prints.
#[derive(Debug, Serialize)]
struct Health<'a> {
    address: &'a str,
    /// `healthy`, `degraded`, `unhealthy` or `unreachable`.
    health: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<String>,
    findings: Vec<wire::Finding>,
    /// Set if the cluster has too few partitions for its nodes.
    #[serde(skip_serializing_if = "Option::is_none")]
    recommended_partitions: Option<u32>,
}

pub(crate) async fn run(
    command: ClusterCommand,
    nodes: &Nodes,
    output: &Output,
) -> anyhow::Result<ExitCode> {
    match command {
        ClusterCommand::Status { watch } => {
            show(&watch, *output, || status(nodes)).await?;
            Ok(ExitCode::SUCCESS)
        }
        ClusterCommand::Health {
            exit_when_healthy,
            watch,
        } => health(nodes, exit_when_healthy, &watch, *output).await,
        ClusterCommand::Resize {
            partitions,
            dry_run,
            yes,
            no_wait,
        } => {
            if dry_run {
                resize::preview(partitions, nodes, *output).await?;
            } else {
                resize::run(partitions, yes, !no_wait, nodes, *output).await?;
            }
            Ok(ExitCode::SUCCESS)
        }
    }
}

async fn health(
    nodes: &Nodes,
    exit_when_healthy: bool,
    watch: &WatchArguments,
    output: Output,
) -> anyhow::Result<ExitCode> {
    if watch.watch {
        let page = || async { page_of(&look(nodes).await) };
        show(watch, output, page).await?;
    }
    let mut told = None;
    loop {
        let health = look(nodes).await;
        let page = page_of(&health)?;
        // Waiting for workers could block the deployment that starts them.
        let is_healthy = health.health == word(ClusterHealth::Healthy)
            || (exit_when_healthy
                && health.health == word(ClusterHealth::Degraded)
                && journey_client::are_nodes_healthy(&health.findings));
        if is_healthy || !exit_when_healthy {
            let once = WatchArguments::default();
            show(&once, output, || async { page_of(&health) }).await?;
            let code = if is_healthy { 0 } else { UNHEALTHY };
            return Ok(ExitCode::from(code));
        }
        // Whoever waits is told why, each time that it changes.
        if told.as_ref() != Some(&page.text) {
            remark(&page.text);
            told = Some(page.text);
        }
        tokio::time::sleep(LOOK_INTERVAL).await;
    }
}

async fn get_status(nodes: &Nodes) -> anyhow::Result<wire::GetStatusResponse> {
    ask(nodes, LOOK_MAX, |client| async move {
        client.get_status(wire::GetStatusRequest::default()).await
    })
    .await
}

async fn look(nodes: &Nodes) -> Health<'_> {
    match get_status(nodes).await {
        Ok(status) => Health {
            address: &nodes.addresses,
            health: word(status.health()),
            reason: (status.health() == ClusterHealth::Healthy).then(|| sums_text(&status)),
            recommended_partitions: Some(status.recommended_partitions).filter(|n| *n > 0),
            findings: status.findings,
        },
        Err(error) => Health {
            address: &nodes.addresses,
            health: "unreachable",
            reason: Some(format!("{error:#}")),
            findings: Vec::new(),
            recommended_partitions: None,
        },
    }
}

fn page_of(health: &Health<'_>) -> anyhow::Result<Page> {
    let mut text = format!("{}: {}", health.address, health.health);
    if let Some(reason) = &health.reason {
        text.push_str(&format!(": {reason}"));
    }
    text.push_str(&findings_text(&health.findings));
    if let Some(n_partitions) = health.recommended_partitions {
        text.push_str(&format!("\n  advice: {}", resize::advice(n_partitions)));
    }
    let json = serde_json::to_value(health)?;
    Ok(Page { text, json })
}

/// A health in one word.
pub(crate) const fn word(health: ClusterHealth) -> &'static str {
    match health {
        ClusterHealth::Unspecified => "unknown",
        ClusterHealth::Healthy => "healthy",
        ClusterHealth::Degraded => "degraded",
        ClusterHealth::Unhealthy => "unhealthy",
    }
}

async fn status(nodes: &Nodes) -> anyhow::Result<Page> {
    let status = get_status(nodes).await?;
    let json = serde_json::to_value(&status)?;
    Ok(Page {
        text: status_text(&status),
        json,
    })
}

fn status_text(status: &wire::GetStatusResponse) -> String {
    let metadata = status.metadata.clone().unwrap_or_default();
    let leader = match metadata.leader_node {
        0 => "no leader".to_owned(),
        node => format!("led by node {node}, term {}", metadata.term),
    };
    let voters: Vec<String> = metadata.voter_nodes.iter().map(u64::to_string).collect();
    let voters = match &*voters {
        [] => "voters unknown".to_owned(),
        [voter] => format!("voter {voter}"),
        voters => format!("voters {}", voters.join(", ")),
    };
    let zones = if status.zone_safe {
        format!(
            "{}, zone-safe: tolerates the loss of any one zone",
            status.zones
        )
    } else {
        format!(
            "{}, zone-unsafe: partition replicas or metadata voters share a zone and would fail together",
            status.zones
        )
    };
    let backups = status.nodes.iter().filter_map(|node| {
        let progress = progress_text(node.backup.as_ref()?);
        Some(format!(
            "backup      running on node {}: {progress}\n",
            node.node
        ))
    });
    let backups: String = backups.collect();
    let resize = match (&status.resize, status.recommended_partitions) {
        (Some(progress), _) => format!("resize      {}\n", resize::progress_text(progress)),
        (None, 0) => String::new(),
        (None, n_partitions) => format!("advice      {}\n", resize::advice(n_partitions)),
    };
    format!(
        "cluster     {}, created {}\nhealth      {}{}\npartitions  {}\n{resize}metadata    {leader}; \
         {voters}\nzones       {zones}\n{backups}queried     node {}, map version {}\n\n{}",
        status.cluster_id,
        instant(status.founded_at.as_ref()),
        word(status.health()),
        findings_text(&status.findings),
        sums_text(status),
        status.asked_node,
        status.version,
        nodes_text(&status.nodes),
    )
}

/// The partitions in a line.
fn sums_text(status: &wire::GetStatusResponse) -> String {
    let sums = status.partitions.unwrap_or_default();
    let nodes = counted(status.nodes.len(), "node");
    let partitions = counted(sums.total, "partition");
    let mut text = format!(
        "{partitions} on {nodes}, {} with a leader, target of {} each",
        all_or(sums.led, sums.total),
        counted(sums.replicas_wanted, "replica"),
    );
    if sums.under_replicated > 0 {
        text.push_str(&format!(", {} under-replicated", sums.under_replicated));
    }
    if sums.moving > 0 {
        text.push_str(&format!(", {} moving", sums.moving));
    }
    text
}

fn all_or(number: u32, total: u32) -> String {
    if number == total {
        "all".to_owned()
    } else {
        number.to_string()
    }
}

/// The findings, each with what to do about it.
pub(crate) fn findings_text(findings: &[wire::Finding]) -> String {
    let texts = findings.iter().map(|finding| {
        format!(
            "\n  {}: {}\n    -> {}",
            finding.subject, finding.text, finding.advice
        )
    });
    texts.collect()
}

#[cfg(test)]
mod tests;
