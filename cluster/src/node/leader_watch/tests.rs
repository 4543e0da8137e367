//! Counting of leader changes.

use std::sync::atomic::Ordering;

use journey_consensus::{GroupId, ReplicaId};
use journey_types::PartitionId;

use super::{LeaderChanges, LeaderWatch};

#[test]
fn only_another_leader_is_a_change() {
    let (mut watch, changes) = (LeaderWatch::default(), LeaderChanges::default());
    let partition = GroupId::of_partition(PartitionId::new(3));
    let (one, other) = (Some(ReplicaId::new(1)), Some(ReplicaId::new(2)));
    for leader in [None, one, one, None, one, other, None, one] {
        watch.look(partition, leader, &changes);
    }
    watch.look(GroupId::METADATA, one, &changes);
    watch.look(GroupId::METADATA, other, &changes);
    assert_eq!(changes.n_partitions.load(Ordering::Relaxed), 2);
    assert_eq!(changes.n_metadata.load(Ordering::Relaxed), 1);
}
