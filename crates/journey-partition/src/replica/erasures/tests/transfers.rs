//! Snapshot transfers that the sender interrupts.

use super::*;
use crate::Applier;

/// Receives a complete snapshot of the partition, without installing it.
fn stage(partition: &Partition, applier: &Applier) -> SnapshotReceiver {
    let mut sender = SnapshotSender::open(&partition.replica).unwrap();
    let mut receiver = applier.receive_snapshot().unwrap();
    while let Some(chunk) = sender.next_chunk().unwrap() {
        receiver.take(&chunk).unwrap();
    }
    receiver.finish().unwrap();
    receiver
}

#[test]
fn an_abandoned_snapshot_does_not_keep_an_erased_customer() {
    for is_open_during_erasure in [false, true] {
        let mut partition = Partition::with(10);
        let (applier, _applied) = Applier::new(Arc::clone(&partition.replica));
        let receiver = stage(&partition, &applier);
        partition.erase(1);
        if is_open_during_erasure {
            partition.shred();
        }
        drop(receiver);
        partition.shred();
        for name in partition.disk.tree_names() {
            let row = partition.disk.tree(&name).unwrap().get(&head(1)).unwrap();
            assert!(row.is_none(), "tree {name} contains the erased customer");
        }
        assert_eq!(partition.last_renewal(), Some(vec![head(1)]));
    }
}
