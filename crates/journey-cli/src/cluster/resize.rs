//! `journeyctl cluster resize`: shows the plan, starts a resize and follows its progress.

use std::time::Duration;

use anyhow::Context as _;
use journey_client::wire;
use journey_types::TimeSpan;
use tokio::time::Instant;

use super::{findings_text, get_status};
use crate::asking::{CHANGE_MAX, ask};
use crate::nodes::Nodes;
use crate::output::{Output, confirm, counted, remark, share, span};

/// Interval between polls for the progress. Each poll makes the node call all other nodes.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Minimum interval between two lines of progress.
const REPORT_INTERVAL: Duration = Duration::from_secs(2);
/// How long polls may fail before the command gives up. It covers a restart of the node.
const OUTAGE_MAX: Duration = Duration::from_secs(60);

/// Shows the plan.
pub(super) async fn preview(partitions: u32, nodes: &Nodes, output: Output) -> anyhow::Result<()> {
    let plan = request(partitions, true, nodes).await?;
    output.print(&plan, plan_text(&plan))
}

/// Starts the resize, unless it has started already.
pub(super) async fn run(
    partitions: u32,
    is_confirmed: bool,
    waits: bool,
    nodes: &Nodes,
    output: Output,
) -> anyhow::Result<()> {
    let mut plan = request(partitions, true, nodes).await?;
    if plan.changed {
        remark(plan_text(&plan));
        if !is_confirmed {
            confirm(&format!("resize the cluster to {partitions} partitions"))?;
        }
        plan = request(partitions, false, nodes).await?;
    }
    if waits {
        let finished = wait(partitions, nodes).await;
        finished.context("the resize continues; see `journeyctl cluster status`")?;
    }
    let partitions = counted(partitions, "partition");
    let text = if waits || plan.slots_to_move == 0 {
        format!("the cluster has {partitions}")
    } else {
        format!("resizing to {partitions}; see `journeyctl cluster status`")
    };
    output.print(&plan, text)
}

async fn request(
    partitions: u32,
    dry_run: bool,
    nodes: &Nodes,
) -> anyhow::Result<wire::ResizeClusterResponse> {
    ask(nodes, CHANGE_MAX, |client| async move {
        let request = wire::ResizeClusterRequest {
            partitions,
            dry_run,
        };
        client.resize_cluster(request).await
    })
    .await
}

async fn wait(n_target: u32, nodes: &Nodes) -> anyhow::Result<()> {
    let (mut shown, mut report_at) = ((String::new(), String::new()), Instant::now());
    let mut answered_at = Instant::now();
    loop {
        match poll(n_target, nodes).await {
            Ok(None) => return Ok(()),
            Ok(Some(status)) => {
                answered_at = Instant::now();
                let progress = status.resize.as_ref().map(progress_text);
                let progress = progress.unwrap_or_default();
                let problems = findings_text(&status.findings);
                if answered_at >= report_at && (&progress, &problems) != (&shown.0, &shown.1) {
                    let new_problems = if problems == shown.1 { "" } else { &problems };
                    remark(format_args!("{progress}{new_problems}"));
                    (shown, report_at) = ((progress, problems), answered_at + REPORT_INTERVAL);
                }
            }
            Err(_) if answered_at.elapsed() < OUTAGE_MAX => {}
            Err(error) => return Err(error),
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Returns the cluster's status, or `None` once the resize is finished.
async fn poll(n_target: u32, nodes: &Nodes) -> anyhow::Result<Option<wire::GetStatusResponse>> {
    let status = get_status(nodes).await?;
    let n_partitions = status.partitions.map_or(0, |it| it.total);
    let is_finished = match &status.resize {
        Some(resize) => resize.to_partitions > n_target,
        // A node that has not seen the resize yet also reports none. A plan has the latest layout.
        None if n_partitions == n_target => {
            request(n_target, true, nodes).await?.slots_to_move == 0
        }
        None => n_partitions > n_target,
    };
    Ok((!is_finished).then_some(status))
}

fn plan_text(plan: &wire::ResizeClusterResponse) -> String {
    let to = counted(plan.to_partitions, "partition");
    if plan.slots_to_move == 0 {
        return format!("the cluster already has {to}");
    }
    let state = if plan.changed {
        "A resize cannot be canceled or reversed."
    } else {
        "This resize is in progress."
    };
    format!(
        "partitions  {} -> {}\nto move     {} of {} slots, about {} of the customers\nreplicas    \
         about {} per node\n{state}",
        plan.from_partitions,
        plan.to_partitions,
        plan.slots_to_move,
        plan.slots,
        share(plan.slots_to_move.into(), plan.slots.into()),
        plan.replicas_per_node,
    )
}

/// The progress in one line.
pub(super) fn progress_text(progress: &wire::ResizeProgress) -> String {
    let outlook = match progress.seconds_left {
        _ if !progress.wait_reason.is_empty() => format!("; waiting for {}", progress.wait_reason),
        Some(seconds) => {
            let left = TimeSpan::from_ms(i64::from(seconds.max(1)) * 1_000);
            format!("; about {} left", span(left))
        }
        None => String::new(),
    };
    format!(
        "{} of {} partitions, {} of {} slots and {} moved{outlook}",
        progress.partitions,
        progress.to_partitions,
        progress.slots_moved,
        progress.slots_total,
        counted(progress.customers_moved, "customer"),
    )
}

/// The advice for a cluster with too few partitions.
pub(super) fn advice(n_partitions: u32) -> String {
    format!(
        "too few partitions to use all nodes evenly; run `journeyctl cluster resize --partitions \
         {n_partitions}`"
    )
}
