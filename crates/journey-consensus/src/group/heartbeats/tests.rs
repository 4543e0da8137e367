//! Idle groups over real connections: they keep their leader, and wake up for writes and failures.

use std::time::Duration;

use super::is_muted;
use crate::testing::{TestCluster, applied, proposed, timings, until};
use crate::{GroupHandle, ProposeOutcome, ReplicaId};

const ALL: [u64; 3] = [1, 2, 3];

/// Waits until the leader has been quiescent for so long that its lease has expired.
async fn quiescent_leader(cluster: &TestCluster) -> u64 {
    let mut since = tokio::time::Instant::now();
    until(|| {
        let is_quiescent = |number: &u64| cluster.group(*number).metrics().is_quiescent;
        let leader = ALL.into_iter().find(is_quiescent);
        if leader.is_none() {
            since = tokio::time::Instant::now();
        }
        // This is also longer than any follower waits for a heartbeat.
        leader.filter(|_| since.elapsed() > timings().election_max * 3)
    })
    .await
}

async fn quiescent_cluster() -> (TestCluster, u64) {
    let cluster = TestCluster::with_voters(3).await;
    cluster.applied_among(&ALL, "one").await;
    let leader = quiescent_leader(&cluster).await;
    (cluster, leader)
}

fn term(group: &GroupHandle) -> u64 {
    group.leadership().borrow().term
}

#[tokio::test]
async fn an_idle_group_keeps_its_leader_and_wakes_for_writes_in_order() {
    let (cluster, leader) = quiescent_cluster().await;
    let group = cluster.group(leader);
    assert_eq!(cluster.leader_among(&ALL).await, leader);
    assert!(!group.holds_lease(), "a keepalive grants no lease");
    cluster.group(leader % 3 + 1).catch_up().await.unwrap();

    let leader = quiescent_leader(&cluster).await;
    let group = cluster.group(leader);
    let mut last = 0;
    for outcome in ["two", "three", "four"].map(|it| proposed(group, it)) {
        let outcome = outcome.await.unwrap();
        let ProposeOutcome::Applied { index } = outcome else {
            panic!("{outcome:?}");
        };
        last = index;
    }
    assert!(!group.metrics().is_quiescent);
    let values = cluster.same_everywhere(last).await;
    assert_eq!(values, ["one", "two", "three", "four"]);
}

#[tokio::test]
async fn an_idle_group_replaces_a_leader_that_was_killed() {
    let (mut cluster, leader) = quiescent_cluster().await;
    let disk = cluster.kill(leader);
    let rest: Vec<u64> = cluster.nodes.keys().copied().collect();
    let index = cluster.applied_among(&rest, "two").await;
    cluster.come_back(leader, disk).await;
    assert_eq!(cluster.same_everywhere(index).await, ["one", "two"]);
    quiescent_leader(&cluster).await;
}

#[tokio::test]
async fn an_idle_leader_that_is_cut_off_steps_down_and_applies_nothing() {
    let (cluster, old) = quiescent_cluster().await;
    cluster.cut_off(&[old]);
    let stale = proposed(cluster.group(old), "stale").await.unwrap();
    assert!(matches!(stale, ProposeOutcome::Refused(_)), "{stale:?}");
    until(|| (!cluster.group(old).leadership().borrow().is_leader).then_some(())).await;
    let rest: Vec<u64> = ALL.into_iter().filter(|it| *it != old).collect();
    let index = cluster.applied_among(&rest, "two").await;
    cluster.heal();
    assert_eq!(cluster.same_everywhere(index).await, ["one", "two"]);
}

#[tokio::test]
async fn a_follower_that_misses_keepalives_does_not_depose_an_idle_leader() {
    let (cluster, leader) = quiescent_cluster().await;
    let (group, lonely) = (cluster.group(leader), leader % 3 + 1);
    let before = term(group);
    // The follower's requests for votes still reach both other replicas.
    cluster.cut(leader, lonely);
    let known = || cluster.group(lonely).leadership().borrow().leader;
    until(|| known().is_none().then_some(())).await;
    assert!(!group.metrics().is_quiescent);
    applied(group, "two").await;
    assert_eq!(term(group), before);
}

#[tokio::test]
async fn an_idle_group_transfers_its_leadership_and_changes_its_voters() {
    let (cluster, leader) = quiescent_cluster().await;
    let to = ReplicaId::new(leader % 3 + 1);
    cluster.group(leader).transfer_leadership(to).await.unwrap();

    let group = cluster.group(quiescent_leader(&cluster).await);
    let voters = [group.replica()].into();
    group.change_voters(voters).await.unwrap();
    assert_eq!(group.membership().learners.len(), 2);
}

#[tokio::test]
async fn a_leader_leads_again_after_a_failed_transfer_if_no_other_replica_can_win() {
    let mut cluster = TestCluster::with_voters(3).await;
    let index = cluster.applied_among(&ALL, "one").await;
    cluster.same_everywhere(index).await;
    let old = cluster.leader_among(&ALL).await;
    let target = old % 3 + 1;
    cluster.kill(target % 3 + 1);
    cluster.cut_off(&[target]);
    let to = ReplicaId::new(target);
    assert!(cluster.group(old).transfer_leadership(to).await.is_err());

    // The target can answer, but cannot ask for votes.
    cluster.heal();
    cluster.cut(target, old);
    cluster.applied_among(&[old, target], "two").await;
}

#[test]
fn a_leader_without_a_quorum_alternates_between_silence_and_heartbeats() {
    let options = timings();
    let muted = |ms| {
        is_muted(
            Duration::from_millis(ms),
            options.heartbeat,
            options.election_max,
        )
    };
    let times_ms = [0, 999, 1_000, 1_849, 1_850, 2_699, 2_700];
    let expected = [false, false, true, true, false, false, true];
    assert_eq!(times_ms.map(muted), expected);
}
