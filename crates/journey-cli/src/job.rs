//! `journeyctl job`: the background jobs of all nodes.

use std::process::ExitCode;

use journey_client::wire;
use journey_client::wire::job::{Scope, State};

use crate::arguments::JobCommand;
use crate::asking::{LOOK_MAX, ask};
use crate::nodes::Nodes;
use crate::output::{Output, instant, table_text};
use crate::watching::{Page, show};

pub(crate) async fn run(
    command: JobCommand,
    nodes: &Nodes,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let JobCommand::List {
        node,
        unhealthy,
        watch,
    } = command;
    show(&watch, output, || list(nodes, node, unhealthy)).await?;
    Ok(ExitCode::SUCCESS)
}

async fn list(nodes: &Nodes, node: Option<u64>, only_unhealthy: bool) -> anyhow::Result<Page> {
    let listed = ask(nodes, LOOK_MAX, |client| async move {
        client.list_jobs(wire::ListJobsRequest::default()).await
    });
    let mut listed = listed.await?;
    if let Some(node) = node {
        listed.jobs.retain(|job| job.node == node);
        listed.unreported_nodes.retain(|other| *other == node);
        anyhow::ensure!(
            !listed.jobs.is_empty() || !listed.unreported_nodes.is_empty(),
            "there is no node {node}: `journeyctl node list` lists all nodes"
        );
    }
    listed.jobs.retain(|job| !(only_unhealthy && job.healthy));
    let mut text = if listed.jobs.is_empty() && only_unhealthy {
        "every reported job is healthy".to_owned()
    } else {
        let headings = [
            "node",
            "job",
            "runs on",
            "state",
            "health",
            "restarts",
            "last panic",
        ];
        table_text(&headings, listed.jobs.iter().map(row).collect())
    };
    for job in listed.jobs.iter().filter(|job| !job.progress.is_empty()) {
        text += &format!("\n{} on node {}: {}", job.name, job.node, job.progress);
    }
    for node in &listed.unreported_nodes {
        text += &format!("\nnode {node} reports no jobs: it is unreachable");
    }
    let json = serde_json::to_value(&listed)?;
    Ok(Page { text, json })
}

fn row(job: &wire::Job) -> Vec<String> {
    let scope = match job.scope() {
        Scope::Node => "every node",
        Scope::Leader => "partition leaders",
        Scope::Cluster => "metadata leader",
        Scope::Unspecified => "-",
    };
    let state = match job.state() {
        State::Running => "running",
        State::Idle => "idle",
        State::Standby => "standby",
        State::Restarting => "restarting",
        State::Finished => "finished",
        State::Unspecified => "-",
    };
    vec![
        job.node.to_string(),
        job.name.clone(),
        scope.to_owned(),
        state.to_owned(),
        if job.healthy { "healthy" } else { "unhealthy" }.to_owned(),
        job.restarts.to_string(),
        instant(job.last_panic_at.as_ref()),
    ]
}
