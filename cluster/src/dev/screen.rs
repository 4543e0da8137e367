//! The output of `journeyd dev`. A stalled or closed reader does not affect the cluster.

use std::path::Path;
use std::sync::LazyLock;

use journey_client::wire;

use crate::background_writer::BackgroundWriter;
use crate::dev::plan::NodePlan;
use crate::mail_catcher::MailCatcher;

/// The process-wide writer for standard output.
static OUT: LazyLock<BackgroundWriter> = LazyLock::new(BackgroundWriter::of_standard_output);

/// Prints a text and a line break.
pub(super) fn say(text: &str) {
    OUT.say(format!("{text}\n").into_bytes());
}

/// Waits until all output is written or the reader stalls.
pub(super) fn flush() {
    OUT.flush();
}

pub(super) fn announce(
    plans: &[NodePlan],
    directory: &Path,
    is_kept: bool,
    catcher: Option<&MailCatcher>,
) {
    let kept = if is_kept {
        "kept"
    } else {
        "removed at the end"
    };
    let nodes = if plans.len() == 1 { "node" } else { "nodes" };
    say(&format!(
        "journeyd dev: {} {nodes} on this machine, data and logs in {} ({kept})",
        plans.len(),
        directory.display()
    ));
    if let Some(catcher) = catcher {
        say(&format!("  emails go to the catcher at {catcher}"));
    }
}

pub(super) fn started(plan: &NodePlan, process_id: u32) {
    say(&format!(
        "  {}  api {}  http {}  peers {}  pid {process_id}",
        plan.name, plan.api, plan.http, plan.peers
    ));
}

pub(super) fn ready(plans: &[&NodePlan], status: &wire::GetStatusResponse, console: Option<&str>) {
    let sums = status.partitions.unwrap_or_default();
    let plural = if sums.replicas_wanted == 1 { "" } else { "s" };
    say(&format!(
        "ready: cluster {}, {} partitions with {} replica{plural} each",
        status.cluster_id, sums.total, sums.replicas_wanted
    ));
    for plan in plans {
        let api = plan.api.to_string();
        let found = status.nodes.iter().find(|node| node.api_address == api);
        if let Some(node) = found {
            say(&format!(
                "  {}  is node {}, leads {}",
                plan.name, node.node, node.leads
            ));
        }
    }
    let addresses: Vec<String> = plans.iter().map(|plan| plan.api.to_string()).collect();
    say(&format!(
        "  try   journeyctl --address {} cluster status",
        addresses.join(",")
    ));
    if let Some(console) = console {
        say(&format!("  console  {console}"));
    }
    for plan in plans.iter().filter(|plan| plan.inbox.is_some()) {
        say(&format!("  inbox    http://{}/console/inbox", plan.http));
    }
    say("  type  `kill n2` (kill -9), `stop n2` (graceful), `start n2`; Ctrl-C stops all");
}

pub(super) fn ended(plan: &NodePlan, how: &str, is_told: bool) {
    let told = if is_told { ", as requested" } else { "" };
    say(&format!(
        "{} ended by {how}{told}; its log is {}; bring it back with `start {}` here, or elsewhere with\n  {}",
        plan.name,
        plan.log.display(),
        plan.name,
        plan.command()
    ));
}
