//! Vote requests as they arrive from a peer, and the leases that block them.

use journey_proto::internal as wire;
use wire::{peer_answer, peer_request};

use crate::GroupHandle;
use crate::testing::{TestCluster, applied, timings};

/// A request of replica 9, whose term and log are far ahead.
fn request(leadership_transfer: bool) -> wire::VoteQuestion {
    let (term, leader) = (1_000, 9);
    wire::VoteQuestion {
        vote: Some(wire::Vote {
            term,
            leader,
            committed: false,
        }),
        last: Some(wire::LogPosition {
            term: term - 1,
            leader,
            index: 1_000,
        }),
        leadership_transfer,
    }
}

async fn grants(group: &GroupHandle, request: peer_request::Body) -> bool {
    let answer = group.answer_peer(request).await;
    matches!(answer, Ok(peer_answer::Body::Vote(vote)) if vote.granted)
}

#[tokio::test]
async fn only_a_transfer_overrides_the_lease_of_a_leader_and_its_followers() {
    let cluster = TestCluster::with_voters(3).await;
    let index = cluster.applied_among(&[1, 2, 3], "one").await;
    let leader = cluster.leader_among(&[1, 2, 3]).await;
    let follower = leader % 3 + 1;
    cluster.applied_on(follower, index).await;
    // The follower's new vote must not depose the leader before the leader is asked.
    cluster.cut(leader, follower);
    for group in [cluster.group(follower), cluster.group(leader)] {
        assert!(!grants(group, peer_request::Body::Vote(request(false))).await);
        assert!(grants(group, peer_request::Body::Vote(request(true))).await);
    }
}

#[tokio::test]
async fn a_restarted_follower_keeps_the_lease_of_its_leader() {
    let mut cluster = TestCluster::with_voters(3).await;
    let leader = cluster.leader_among(&[1, 2, 3]).await;
    let follower = leader % 3 + 1;
    let index = applied(cluster.group(leader), "one").await;
    cluster.applied_on(follower, index).await;
    let disk = cluster.kill(follower);
    // No heartbeat renews the lease after the restart.
    cluster.cut(leader, follower);
    let restarted_at = tokio::time::Instant::now();
    cluster.come_back(follower, disk).await;
    let pre_vote = || peer_request::Body::PreVote(request(false));
    let granted = async {
        while !grants(cluster.group(follower), pre_vote()).await {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(timings().election_max * 100, granted)
        .await
        .unwrap();
    assert!(restarted_at.elapsed() >= timings().election_max);
}
