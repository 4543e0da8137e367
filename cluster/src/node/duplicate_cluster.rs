//! Stops a node at startup if another node of `--join` runs a separate copy of its cluster.
//!
//! This happens when a backup is restored on every node, or when a data directory is copied. Each
//! copy is a complete cluster of one node, and would deliver the same messages.

use std::time::Duration;

use futures::future::join_all;
use journey_consensus::{MetadataHandle, MetadataState, NodeMembership};
use journey_membership::local_member::LocalMember;
use journey_node::clock::monotonic_now;
use journey_node::member_calls;
use journey_node::node_error::NodeError;
use journey_proto::internal::{IdentifyAnswer, IdentifyRequest};
use journey_types::NodeId;

/// How long the first copy in `--join` waits for the others to exit. They need one election and one
/// round of calls.
const EXIT_WAIT_MAX: Duration = Duration::from_secs(10);
/// Interval between polls during that wait.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Who answered at an address of `--join`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Seed {
    ThisNode,
    Copy,
    Other,
}

/// Checks the seeds of a node that is its cluster's only member. Only such a node is certain to
/// know all members. Of copies that start together, the first one in `--join` continues.
///
/// The peer server must be running, so that at least one of two copies sees the other.
pub(super) async fn check(
    own: &LocalMember,
    metadata: &MetadataHandle,
    member: NodeMembership,
    seeds: &[String],
) -> Result<(), NodeError> {
    if metadata
        .current()
        .nodes()
        .filter(|it| it.is_member())
        .count()
        > 1
    {
        return Ok(());
    }
    let (dialer, began) = (own.directory.dialer(), monotonic_now());
    let request = IdentifyRequest {
        join_key: own.join_key.to_vec().into(),
        ..Default::default()
    };
    loop {
        let ask = |seed| member_calls::identify(&dialer, seed, request.clone());
        let answers = join_all(seeds.iter().map(String::as_str).map(ask)).await;
        // Read after the answers, because a seed may have joined in the meantime.
        let known = metadata.current();
        let classify =
            |answer: Result<_, _>| answer.map_or(Seed::Other, |it| seed_of(&it, &known, member));
        let found: Vec<Seed> = answers.into_iter().map(classify).collect();
        let Some(copy_idx) = found.iter().position(|it| *it == Seed::Copy) else {
            return Ok(());
        };
        let is_first = found[..copy_idx].contains(&Seed::ThisNode);
        if !is_first || monotonic_now() - began > EXIT_WAIT_MAX {
            return Err(NodeError::DuplicateCluster {
                seed: seeds[copy_idx].clone(),
                cluster_id: member.cluster_id,
            });
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

fn seed_of(answer: &IdentifyAnswer, known: &MetadataState, own: NodeMembership) -> Seed {
    let is_same_id = answer.cluster == own.cluster_id;
    let Some(node) = answer.node.as_ref().filter(|_| is_same_id) else {
        return Seed::Other;
    };
    match known.node(NodeId::new(node.node)) {
        Some(record) if record.id != own.node => Seed::Other,
        // A copied directory has the same join key, but advertises another address.
        Some(record) if answer.is_caller && record.place.peer_address == node.peer_address => {
            Seed::ThisNode
        }
        Some(_) | None => Seed::Copy,
    }
}
