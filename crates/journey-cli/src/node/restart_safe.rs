//! `journeyctl node restart-safe`: whether everything is served while a node is away, and nothing is
//! lost if another one fails meanwhile.
//!
//! ```text
//!   status, partitions ─► what lacks beside the node ─► 0, or 10 with each reason and what to do
//! ```
//!
//! It judges by what any release answers, so that it works on the way to the first one that has it.

use std::collections::BTreeMap;
use std::process::ExitCode;
use std::time::Duration;

use journey_client::wire::ClusterHealth::Degraded;
use journey_client::wire::cluster_node::State;
use journey_client::wire::partition_replica::Role;
use journey_client::{FindingSubject, wire};
use serde::Serialize;
use tokio::time::Instant;

use crate::arguments::NodeChoice;
use crate::asking::{LOOK_MAX, ask};
use crate::cluster::{UNHEALTHY, findings_text};
use crate::nodes::Nodes;
use crate::output::{Output, counted, remark};

/// Pause between two looks of `--wait`.
const LOOK_INTERVAL: Duration = Duration::from_secs(1);

/// What is printed.
#[derive(Debug, Serialize)]
struct Verdict {
    node: u64,
    safe: bool,
    reasons: Vec<wire::Finding>,
}

/// Answers at once, or, with patience, when the node can be stopped or that is used up.
pub(super) async fn run(
    node: NodeChoice,
    patience: Option<Duration>,
    nodes: &Nodes,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let began = Instant::now();
    let mut told = None;
    loop {
        let waits = patience.is_some_and(|patience| began.elapsed() < patience);
        let (status, partitions) = match look(nodes).await {
            Ok(looked) => looked,
            // The nodes that are asked may be starting at this moment.
            Err(error) if waits => {
                tell(&mut told, format!("{error:#}"));
                tokio::time::sleep(LOOK_INTERVAL).await;
                continue;
            }
            Err(error) => return Err(error),
        };
        let node = match node {
            NodeChoice::This => status.asked_node,
            NodeChoice::Id(node) => node,
        };
        anyhow::ensure!(
            status.nodes.iter().any(|known| known.node == node),
            "there is no node {node}: `journeyctl node list` lists all nodes"
        );
        let reasons = reasons(&status, &partitions, node);
        let verdict = Verdict {
            node,
            safe: reasons.is_empty(),
            reasons,
        };
        let text = text(&verdict);
        if verdict.safe || !waits {
            output.print(&verdict, text)?;
            let code = if verdict.safe { 0 } else { UNHEALTHY };
            return Ok(ExitCode::from(code));
        }
        tell(&mut told, text);
        tokio::time::sleep(LOOK_INTERVAL).await;
    }
}

/// Says what is waited for, each time that it changes.
fn tell(told: &mut Option<String>, text: String) {
    if told.as_ref() != Some(&text) {
        remark(&text);
        *told = Some(text);
    }
}

async fn look(nodes: &Nodes) -> anyhow::Result<(wire::GetStatusResponse, Vec<wire::Partition>)> {
    ask(nodes, LOOK_MAX, |client| async move {
        let status = client.get_status(wire::GetStatusRequest::default()).await?;
        let partitions = client.list_partitions(wire::ListPartitionsRequest::default());
        Ok((status, partitions.await?.partitions))
    })
    .await
}

fn text(verdict: &Verdict) -> String {
    let node = verdict.node;
    if verdict.safe {
        return format!(
            "node {node} can be stopped: all partitions stay available, and all other replicas \
             are in sync"
        );
    }
    let reasons = findings_text(&verdict.reasons);
    format!("node {node} should not be stopped now:{reasons}")
}

/// Why the node should not be stopped now.
fn reasons(
    status: &wire::GetStatusResponse,
    partitions: &[wire::Partition],
    node: u64,
) -> Vec<wire::Finding> {
    // A problem of the node itself may be the reason for the restart.
    let others = status
        .findings
        .iter()
        .filter(|finding| match FindingSubject::of(finding) {
            FindingSubject::Node(other) => other != node && !is_out_of_service(status, other),
            FindingSubject::MetadataReplica(other) => other != node,
            FindingSubject::Metadata | FindingSubject::Unknown => true,
            // Each partition is checked below, without the node.
            FindingSubject::Partitions => false,
            // These do not affect availability.
            FindingSubject::Restore
            | FindingSubject::Stream
            | FindingSubject::Delivery
            | FindingSubject::Channel
            | FindingSubject::Backup => false,
        });
    let mut reasons: Vec<wire::Finding> = others.cloned().collect();
    reasons.extend(metadata_reason(status, node));
    let wanted = status.partitions.unwrap_or_default().replicas_wanted;
    let stays = |it: &&wire::ClusterNode| {
        it.node != node && ![State::Draining, State::Removed].contains(&it.state())
    };
    let n_staying = status.nodes.iter().filter(stays).count();
    let mut by_reason: BTreeMap<Lack, Vec<u32>> = BTreeMap::new();
    for partition in partitions {
        if let Some(lack) = lack(partition, node, wanted, n_staying) {
            by_reason.entry(lack).or_default().push(partition.partition);
        }
    }
    let lacks = by_reason.into_iter().map(|(lack, ids)| {
        let (text, advice) = lack.words(node);
        FindingSubject::Partitions.finding(Degraded, subject(&ids), text, advice)
    });
    reasons.extend(lacks);
    reasons
}

/// Whether the node is drained or down, and has no partition replicas left. [`metadata_reason`]
/// checks whether its metadata vote is needed.
fn is_out_of_service(status: &wire::GetStatusResponse, node: u64) -> bool {
    let found = status.nodes.iter().find(|it| it.node == node);
    found.is_some_and(|it| {
        !it.answers && it.replicas == 0 && [State::Draining, State::Down].contains(&it.state())
    })
}

fn subject(ids: &[u32]) -> String {
    match ids {
        [id] => format!("partition {id}"),
        [first, .., last] if (last - first) as usize == ids.len() - 1 => {
            format!("partitions {first}-{last}")
        }
        _ => {
            let ids: Vec<String> = ids.iter().map(u32::to_string).collect();
            format!("partitions {}", ids.join(", "))
        }
    }
}

/// What a partition would lack without the node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Lack {
    Leader,
    Majority { others: usize, voters: usize },
    Replicas { others: usize, wanted: usize },
    Moves,
}

impl Lack {
    fn words(self, node: u64) -> (String, &'static str) {
        match self {
            Self::Leader => (
                "no leader with a quorum".to_owned(),
                "an election takes about a second; `journeyctl cluster health` shows what blocks \
                 it",
            ),
            Self::Majority { others, voters } => (
                format!(
                    "{others} of {voters} votes without node {node}: no quorum, so events would \
                     wait for it"
                ),
                "add another node first, or stop this node when downtime is acceptable: \
                 processing resumes once the node is back",
            ),
            Self::Replicas { others, wanted } => {
                let others = counted(others, "other replica");
                (
                    format!("{others} in sync, {wanted} required"),
                    "replicas catch up automatically once their nodes are up: wait (--wait)",
                )
            }
            Self::Moves => (
                "a replica is being moved".to_owned(),
                "wait until the move completes (--wait)",
            ),
        }
    }
}

fn lack(partition: &wire::Partition, node: u64, wanted: u32, n_staying: usize) -> Option<Lack> {
    let replicas = &partition.replicas;
    if partition.leader_node == 0 {
        return Some(Lack::Leader);
    }
    let voters = || replicas.iter().filter(|replica| replica.votes);
    let others = || voters().filter(|replica| replica.node != node);
    let (n_others, n_voters) = (others().count(), voters().count());
    if n_others * 2 <= n_voters {
        return Some(Lack::Majority {
            others: n_others,
            voters: n_voters,
        });
    }
    if replicas.iter().any(|replica| replica.role() != Role::Voter) {
        return Some(Lack::Moves);
    }
    let is_held = replicas.iter().any(|replica| replica.node == node);
    let wanted = if is_held {
        (wanted as usize).saturating_sub(1)
    } else {
        // A drained node can stop, even if the drain has left too few nodes for all replicas.
        (wanted as usize).min(n_staying)
    };
    let others = others().filter(|replica| replica.follows).count();
    (others < wanted).then_some(Lack::Replicas { others, wanted })
}

/// The metadata group takes publishes, joins and moves.
fn metadata_reason(status: &wire::GetStatusResponse, node: u64) -> Option<wire::Finding> {
    let voters = status.metadata.clone().unwrap_or_default().voter_nodes;
    let answers = |voter: &&u64| {
        let mut nodes = status.nodes.iter();
        **voter != node && nodes.any(|it| it.node == **voter && it.answers)
    };
    let others = voters.iter().filter(answers).count();
    let is_needed = voters.contains(&node) && others * 2 <= voters.len();
    is_needed.then(|| {
        let voters = voters.len();
        FindingSubject::Metadata.finding(
            Degraded,
            "metadata".to_owned(),
            format!("{others} of {voters} votes without node {node}: publishes, joins and moves would wait for it"),
            "add another node first, or stop this node when downtime is acceptable",
        )
    })
}

#[cfg(test)]
mod tests;
