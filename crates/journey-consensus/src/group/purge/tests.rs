//! When a purge is due, and when it needs a new checkpoint.

use crate::testing::{TestCluster, TestMachine, applied, until};
use crate::{ConsensusError, GroupHandle, PurgeOutcome, StateMachine as _};

const ENTRY_SIZE_BYTES: usize = 1_000;

struct Leader {
    cluster: TestCluster,
    number: u64,
}

impl Leader {
    async fn of_voters(n_voters: u64) -> Self {
        let cluster = TestCluster::with_voters(n_voters).await;
        let number = cluster.leader_among(&Vec::from_iter(1..=n_voters)).await;
        Self { cluster, number }
    }

    fn group(&self) -> &GroupHandle {
        self.cluster.group(self.number)
    }

    fn machine(&self) -> TestMachine {
        self.cluster.nodes[&self.number].machine.clone()
    }

    fn checkpoint_index(&self) -> u64 {
        self.machine().applied().0
    }

    /// Returns the index of the last entry.
    async fn append(&self, n_entries: usize) -> u64 {
        let mut index = 0;
        for _ in 0..n_entries {
            index = applied(self.group(), vec![1; ENTRY_SIZE_BYTES]).await;
        }
        index
    }

    /// Appends entries before and after a background checkpoint, and returns its index.
    async fn checkpoint_between(&self, n_before: usize, n_after: usize) -> u64 {
        self.append(n_before).await;
        let index = self.machine().checkpoint().unwrap();
        self.append(n_after).await;
        index
    }

    async fn purged_index(&self, log_bytes_max: u64) -> Option<u64> {
        match self.group().purge_if_above(log_bytes_max).await.unwrap() {
            PurgeOutcome::Purged { purged_index, .. } => Some(purged_index),
            PurgeOutcome::NotNeeded { .. } | PurgeOutcome::NothingToPurge { .. } => None,
        }
    }
}

#[tokio::test]
async fn a_purge_uses_a_background_checkpoint_and_a_restart_replays_the_rest() {
    let mut leader = Leader::of_voters(1).await;
    let checkpoint = leader.checkpoint_between(30, 5).await;
    assert_eq!(leader.purged_index(10_000).await, Some(checkpoint));
    assert_eq!(leader.checkpoint_index(), checkpoint);

    let values = leader.machine().values();
    let disk = leader.cluster.kill(leader.number);
    leader.cluster.come_back(leader.number, disk).await;
    until(|| (leader.machine().values() == values).then_some(())).await;
}

#[tokio::test]
async fn a_purge_writes_a_checkpoint_if_the_log_would_stay_too_large() {
    let leader = Leader::of_voters(1).await;
    let checkpoint = leader.checkpoint_between(30, 15).await;
    assert_eq!(leader.purged_index(10_000).await, Some(checkpoint + 15));
}

#[tokio::test]
async fn a_single_replica_purges_early_but_writes_no_checkpoint_for_it() {
    let leader = Leader::of_voters(1).await;
    let checkpoint = leader.checkpoint_between(5, 0).await;
    assert_eq!(leader.purged_index(80_000).await, None);
    leader.append(20).await;
    assert_eq!(leader.purged_index(80_000).await, Some(checkpoint));
    assert_eq!(leader.purged_index(80_000).await, None);
    assert_eq!(leader.checkpoint_index(), checkpoint);
}

#[tokio::test]
async fn a_replicated_group_keeps_its_log_up_to_the_limit() {
    let leader = Leader::of_voters(3).await;
    let checkpoint = leader.checkpoint_between(60, 2).await;
    assert_eq!(leader.purged_index(80_000).await, None);
    assert_eq!(leader.purged_index(10_000).await, Some(checkpoint));
    assert_eq!(leader.checkpoint_index(), checkpoint);
}

#[tokio::test]
async fn an_erasure_purges_beyond_the_background_checkpoint() {
    let leader = Leader::of_voters(1).await;
    leader.checkpoint_between(30, 0).await;
    let erased = leader.append(1).await;
    assert!(leader.group().purge_through(erased).await.unwrap());
    assert_eq!(leader.checkpoint_index(), erased);
}

#[tokio::test]
async fn a_failed_checkpoint_stops_the_group() {
    let leader = Leader::of_voters(1).await;
    leader.append(1).await;
    leader.machine().0.lock().fails_checkpoints = true;
    let error = leader.group().purge_if_above(0).await.unwrap_err();
    assert!(matches!(error, ConsensusError::Stopped { .. }), "{error}");
    assert!(error.to_string().contains("the disk is full"), "{error}");
    assert_eq!(leader.group().metrics().purged_index, 0);
}
