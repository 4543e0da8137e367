//! Tests of the restore log across a resize from one partition.

use journey_types::{N_SLOTS, Slot, SlotMap};

use super::*;
use crate::manifest::tests::{manifest, resized};
use crate::{Location, S3Options};

const SOURCE: PartitionId = PartitionId::new(0);
const TARGET: PartitionId = PartitionId::new(1);
/// The first slot stays in the source, and the last one moves to the target.
const ANN: (&str, u16) = ("ann", 0);
const BOB: (&str, u16) = ("bob", N_SLOTS - 1);

fn open() -> (RestoreLog, tempfile::TempDir) {
    let directory = tempfile::tempdir().unwrap();
    let key = BackupKey::create(&directory.path().join("key")).unwrap();
    let location = Location::Directory(directory.path().to_owned());
    let store = Store::open(location, &S3Options::from_environment([])).unwrap();
    (RestoreLog::new(store, key, 1), directory)
}

/// Writes the file of a partition at a time, as its leader does. All opt-outs are from time 15.
async fn write(log: &RestoreLog, id: PartitionId, map: &SlotMap, ms: i64, of: &[(&str, u16)]) {
    let opt_out = |(customer, slot): &(&str, u16)| OptOut {
        slot: *slot,
        workspace: "shop".to_owned(),
        customer: (*customer).to_owned(),
        purpose: None,
        channel: None,
        answered_at_ms: 15,
        recorded_by_ms: 15,
    };
    let mut file = PartitionLog {
        opt_outs_up_to_ms: ms,
        erasures_up_to_ms: ms,
        opt_outs: of.iter().map(opt_out).collect(),
        n_partitions: map.n_partitions(),
        ..PartitionLog::default()
    };
    let slots = (0..N_SLOTS).filter_map(Slot::new);
    file.set_slots(&slots.filter(|it| map.partition_of(*it) == id).collect());
    log.keep_moved_slots(id, &mut file, map, 0).await.unwrap();
    log.write_partition(id, &file).await.unwrap();
}

/// The customers whose opt-outs a restore reapplies, and the time that it reports.
async fn restored(log: &RestoreLog, map: &SlotMap, backup_at_ms: i64) -> (String, i64) {
    let logged = log.opt_outs_after(&manifest(map, backup_at_ms)).await;
    assert!(logged.errors.is_empty(), "{logged:?}");
    let customers: Vec<_> = logged.opt_outs.into_iter().map(|it| it.customer).collect();
    (customers.join(" "), logged.up_to_ms)
}

async fn n_opt_outs(log: &RestoreLog, id: PartitionId) -> usize {
    log.partition(id).await.unwrap().unwrap().opt_outs.len()
}

#[tokio::test]
async fn the_source_keeps_moved_opt_outs_until_the_target_has_written_them() {
    let ((log, _directory), before, after) = (open(), SlotMap::founded(1), resized(1, 2));
    write(&log, SOURCE, &before, 20, &[ANN, BOB]).await;
    for ms in [30, 40] {
        write(&log, SOURCE, &after, ms, &[ANN]).await;
        assert_eq!(restored(&log, &before, 10).await, ("ann bob".into(), 20));
    }
    write(&log, TARGET, &after, 50, &[BOB]).await;
    assert_eq!(restored(&log, &before, 10).await, ("ann bob".into(), 40));
    write(&log, SOURCE, &after, 60, &[ANN]).await;
    assert_eq!(n_opt_outs(&log, SOURCE).await, 1);
    for map in [&before, &after] {
        assert_eq!(restored(&log, map, 10).await, ("ann bob".into(), 50));
        assert_eq!(restored(&log, map, 16).await, (String::new(), 50));
    }
}

#[tokio::test]
async fn the_opt_outs_of_frozen_slots_expire_only_after_their_move() {
    let ((log, _directory), before, after) = (open(), SlotMap::founded(1), resized(1, 2));
    write(&log, SOURCE, &before, 20, &[BOB]).await;
    for (owners, n_kept) in [(&before, 1), (&after, 0)] {
        let mut file = PartitionLog::default();
        log.keep_moved_slots(SOURCE, &mut file, owners, 25)
            .await
            .unwrap();
        assert_eq!(file.opt_outs.len(), n_kept);
    }
}

#[tokio::test]
async fn a_missing_file_hides_no_later_file_and_resets_the_reported_time() {
    let ((log, _directory), map) = (open(), resized(1, 4));
    write(&log, SOURCE, &map, 20, &[ANN]).await;
    let last = PartitionId::new(3);
    let slot = map.ranges_of(last).next().unwrap().first();
    write(&log, last, &map, 20, &[("cy", slot)]).await;
    let found = restored(&log, &SlotMap::founded(1), 10).await;
    assert_eq!(found, ("ann cy".into(), 0));
}

#[tokio::test]
async fn files_of_partitions_that_a_restore_removed_are_cleared_once_they_are_covered() {
    let ((log, _directory), before, after) = (open(), SlotMap::founded(1), resized(1, 2));
    write(&log, SOURCE, &after, 20, &[ANN]).await;
    write(&log, TARGET, &after, 20, &[BOB]).await;
    log.clear_orphans(&before, 0).await.unwrap();
    assert_eq!(n_opt_outs(&log, TARGET).await, 1);
    write(&log, SOURCE, &before, 30, &[ANN, BOB]).await;
    log.clear_orphans(&before, 0).await.unwrap();
    assert_eq!(n_opt_outs(&log, TARGET).await, 0);
    assert_eq!(restored(&log, &before, 10).await, ("ann bob".into(), 30));
}
