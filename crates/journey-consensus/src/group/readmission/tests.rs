//! Replicas that restart from an older copy of their disk.

use bytes::Bytes;
use journey_proto::internal as wire;
use journey_storage::CrashPoint;
use wire::peer_request;

use crate::ReplicaId;
use crate::testing::{Disk, TestCluster, applied, proposed, until};

/// Copies the disk of a running node.
fn copy_of(cluster: &TestCluster, number: u64) -> Disk {
    let node = &cluster.nodes[&number];
    let engine = node.engine.survivor(CrashPoint::Written);
    Disk {
        engine,
        machine: node.machine.restarted(),
    }
}

/// The reason why the replica rejects vote requests, if it does.
async fn refusal_of(cluster: &TestCluster, number: u64) -> Option<String> {
    let far_ahead = wire::VoteQuestion {
        vote: Some(wire::Vote {
            term: 1_000,
            leader: 1,
            committed: false,
        }),
        last: Some(wire::LogPosition {
            term: 1_000,
            leader: 1,
            index: 1_000,
        }),
        leadership_transfer: false,
    };
    let asked = cluster
        .group(number)
        .answer_peer(peer_request::Body::PreVote(far_ahead));
    asked.await.err()
}

/// A follower and the leader of a group with three voters.
async fn follower(cluster: &TestCluster) -> (u64, u64) {
    let leader = cluster.leader_among(&[1, 2, 3]).await;
    (leader % 3 + 1, leader)
}

#[tokio::test]
async fn an_older_copy_catches_up_under_the_same_leader() {
    let mut cluster = TestCluster::with_voters(3).await;
    let (follower, leader) = follower(&cluster).await;
    let mut index = applied(cluster.group(leader), "old").await;
    cluster.applied_on(follower, index).await;
    let copy = copy_of(&cluster, follower);
    for number in 0..20 {
        index = applied(cluster.group(leader), format!("new {number}")).await;
    }
    cluster.applied_on(follower, index).await;
    drop(cluster.kill(follower));
    cluster.come_back(follower, copy).await;
    // The loss is detected without any new entry.
    assert_eq!(cluster.same_everywhere(index).await.len(), 21);
    until(|| cluster.group(follower).lacks().is_none().then_some(())).await;
    until(|| (cluster.group(leader).lag_of(ReplicaId::new(follower)) == Some(0)).then_some(()))
        .await;
    let index = applied(
        cluster.group(cluster.leader_among(&[1, 2, 3]).await),
        "last",
    )
    .await;
    cluster.same_everywhere(index).await;
}

#[tokio::test]
async fn an_older_copy_does_not_vote_before_it_has_caught_up() {
    let mut cluster = TestCluster::with_voters(3).await;
    let (reverted, leader) = follower(&cluster).await;
    let other = 6 - reverted - leader;
    let old = applied(cluster.group(leader), "old").await;
    cluster.applied_on(reverted, old).await;
    let copy = copy_of(&cluster, reverted);
    let new = applied(cluster.group(leader), "new").await;
    cluster.same_everywhere(new).await;
    // The leader sends each replica the log positions of the others.
    let (known, asking) = (cluster.group(other).clone(), reverted);
    until_async(|| knows(&known, asking, new)).await;
    drop(cluster.kill(reverted));
    let disk = cluster.kill(leader);

    cluster.come_back(reverted, copy).await;
    let reason = until(|| cluster.group(reverted).lacks()).await;
    assert!(reason.contains("is an older copy"), "{reason}");
    let refusal = refusal_of(&cluster, reverted).await;
    assert_eq!(refusal.as_deref(), Some(&*reason));
    // The marker survives a restart, after which no peer may remember the lost entries.
    let disk_again = cluster.kill(reverted);
    cluster.come_back(reverted, disk_again).await;
    until(|| cluster.group(reverted).lacks()).await;
    assert!(refusal_of(&cluster, reverted).await.is_some());

    cluster.come_back(leader, disk).await;
    let values = cluster.same_everywhere(new).await;
    assert_eq!(values, [Bytes::from("old"), Bytes::from("new")]);
    until(|| cluster.group(reverted).lacks().is_none().then_some(())).await;
    assert_eq!(refusal_of(&cluster, reverted).await, None);
}

#[tokio::test]
async fn a_leader_that_crashes_before_its_own_flush_keeps_its_vote() {
    let mut cluster = TestCluster::with_voters(3).await;
    let (lost, leader) = follower(&cluster).await;
    let other = 6 - lost - leader;
    let old = applied(cluster.group(leader), "old").await;
    cluster.same_everywhere(old).await;
    // The followers know the leader's durable entries, so they would recognize an older copy.
    until_async(|| knows(cluster.group(other), leader, old)).await;
    let (disk, flushes) = (
        copy_of(&cluster, leader),
        cluster.nodes[&leader].flushes.clone(),
    );
    flushes.close_gate();
    drop(proposed(cluster.group(leader), "new"));
    cluster.applied_on(other, old + 1).await;
    drop((cluster.kill(lost), cluster.kill(leader)));
    until(|| {
        cluster
            .group(other)
            .leadership()
            .borrow()
            .leader
            .is_none()
            .then_some(())
    })
    .await;
    flushes.open_gate();

    cluster.come_back(leader, disk).await;
    until_async(|| async {
        assert_eq!(cluster.group(leader).lacks(), None);
        refusal_of(&cluster, leader).await.is_none()
    })
    .await;
    let index = cluster.applied_among(&[leader, other], "last").await;
    assert_eq!(
        cluster.same_everywhere(index).await[..3],
        ["old", "new", "last"]
    );
}

#[tokio::test]
async fn a_cluster_that_starts_as_a_whole_asks_nobody_for_long() {
    let mut cluster = TestCluster::with_voters(3).await;
    let (_, leader) = follower(&cluster).await;
    let index = applied(cluster.group(leader), "one").await;
    cluster.same_everywhere(index).await;
    let disks: Vec<_> = (1..=3)
        .map(|number| (number, cluster.kill(number)))
        .collect();
    for (number, disk) in disks {
        cluster.come_back(number, disk).await;
    }
    let leader = cluster.leader_among(&[1, 2, 3]).await;
    let index = applied(cluster.group(leader), "two").await;
    assert_eq!(cluster.same_everywhere(index).await, ["one", "two"]);
}

#[tokio::test]
async fn of_two_voters_the_other_one_brings_an_older_copy_up_to_date() {
    let mut cluster = TestCluster::with_voters(2).await;
    let leader = cluster.leader_among(&[1, 2]).await;
    let reverted = 3 - leader;
    let old = applied(cluster.group(leader), "old").await;
    cluster.applied_on(reverted, old).await;
    let copy = copy_of(&cluster, reverted);
    let new = applied(cluster.group(leader), "new").await;
    cluster.same_everywhere(new).await;
    drop(cluster.kill(reverted));
    cluster.come_back(reverted, copy).await;
    assert_eq!(cluster.same_everywhere(new).await, ["old", "new"]);
    let leader = cluster.leader_among(&[1, 2]).await;
    let index = applied(cluster.group(leader), "last").await;
    cluster.same_everywhere(index).await;
}

/// Whether the replica knows the log position that `asking` had reached.
async fn knows(group: &crate::GroupHandle, asking: u64, index: u64) -> bool {
    let recall = peer_request::Body::Recall(wire::Recall { replica: asking });
    let Ok(wire::peer_answer::Body::Recall(answer)) = group.answer_peer(recall).await else {
        return false;
    };
    let last = answer.held.and_then(|held| held.last);
    last.is_some_and(|last| last.index >= index)
}

async fn until_async<F: Future<Output = bool>>(look: impl Fn() -> F) {
    let looking = async {
        while !look().await {
            tokio::task::yield_now().await;
        }
    };
    let found = tokio::time::timeout(std::time::Duration::from_secs(60), looking).await;
    found.expect("it never happened");
}
