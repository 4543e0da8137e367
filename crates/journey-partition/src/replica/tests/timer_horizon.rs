//! Distant timers get their index rows only when the horizon reaches them, and none is lost.

use std::sync::Arc;

use journey_storage::limits::{BLOCK_VALUE_SIZE_BYTES_MAX, STATE_VALUE_SIZE_BYTES_MAX};
use journey_storage::{CrashPoint, EncryptedEngine, Engine as _, MemoryEngine, Put, Scan, Table};
use journey_types::Timestamp;
use parking_lot::Mutex;
use proptest::prelude::*;

use super::super::{
    Replica, ReplicaOptions, SharedReplica, SnapshotReceiver, SnapshotSender,
    index_approaching_timers, partition_tree,
};
use super::act_or_crash;
use super::world::{Act, World};
use crate::limits::{TIMER_HORIZON_AHEAD_MIN, TIMER_HORIZON_STEP};
use crate::reader::CommittedReader as _;

/// A checkpointed world whose timers are spread over 60 days.
fn world_with_timers() -> World<MemoryEngine> {
    let mut world = World::in_blocks(STATE_VALUE_SIZE_BYTES_MAX);
    (0..300).for_each(|seed| world.act(Act::Turns { seed }));
    world.act(Act::CompleteCheckpoint);
    world
}

fn row_times(replica: &SharedReplica) -> Vec<Timestamp> {
    let replica = replica.lock();
    let rows = Scan::prefix(replica.rows.tree(), &Table::Timer.key().finish());
    let time_of = |key: &[u8]| Table::Timer.read(key).unwrap().timestamp().unwrap();
    rows.map(|row| time_of(&row.unwrap().0)).collect()
}

fn due_times(world: &World<MemoryEngine>, until: Timestamp) -> Vec<Timestamp> {
    let timers = world.reference.lock().timers_due(None, until, usize::MAX);
    timers.unwrap().into_iter().map(|it| it.0).collect()
}

fn horizon_after_indexing(world: &World<MemoryEngine>) -> Timestamp {
    let stamp = world.replica.lock().control().stamp;
    stamp.plus(TIMER_HORIZON_AHEAD_MIN).plus(TIMER_HORIZON_STEP)
}

#[test]
fn timers_get_rows_as_they_approach_without_a_leader() {
    let mut world = world_with_timers();
    // The first checkpoint has set the horizon, so no scan is needed.
    assert!(!world.replica.lock().has_unindexed_timers());
    let mut n_rows = Vec::new();
    for _ in 0..8 {
        while index_approaching_timers(&world.replica).unwrap() {}
        assert!(!world.replica.lock().has_unindexed_timers());
        let expected = due_times(&world, horizon_after_indexing(&world));
        assert_eq!(row_times(&world.replica), expected);
        n_rows.push(expected.len());

        (0..8).for_each(|_| world.act(Act::NextDay));
        world.act(Act::AdoptCatalog { revision: 1 });
        assert!(world.replica.lock().has_unindexed_timers());
    }
    assert!(0 < n_rows[0] && n_rows[0] < n_rows[7], "{n_rows:?}");
    assert_eq!(n_rows[7], due_times(&world, Timestamp::MAX).len());
}

#[test]
fn a_page_reports_that_timers_without_rows_may_follow() {
    let world = world_with_timers();
    let page = |before| world.replica.timers_after(None, before, 1_000).unwrap();
    let horizon = horizon_after_indexing(&world);
    assert!(page(horizon).may_have_later);
    assert_eq!(row_times(&world.replica), due_times(&world, horizon));
    assert!(!page(Timestamp::MAX).may_have_later);
}

#[test]
fn a_received_snapshot_has_the_rows_of_its_near_timers() {
    let world = world_with_timers();
    let disk = Arc::new(MemoryEngine::without_batch_limit(
        BLOCK_VALUE_SIZE_BYTES_MAX,
    ));
    let engine = EncryptedEngine::for_memory_with_blocks(disk, STATE_VALUE_SIZE_BYTES_MAX);
    let sent = world.replica.lock().options();
    let options = || ReplicaOptions {
        tree: partition_tree(&engine, sent.partition).unwrap(),
        engine: Arc::new(engine.clone()),
        ..sent.clone()
    };
    let mut sender = SnapshotSender::open(&world.replica).unwrap();
    let mut receiver = SnapshotReceiver::open(options()).unwrap();
    while let Some(chunk) = sender.next_chunk().unwrap() {
        receiver.take(&chunk).unwrap();
    }
    receiver.install().unwrap();

    let copy = Arc::new(Mutex::new(Replica::open(options()).unwrap()));
    assert!(!copy.lock().has_unindexed_timers());
    let near = due_times(&world, horizon_after_indexing(&world));
    let all = due_times(&world, Timestamp::MAX);
    assert!(near.len() < all.len());
    assert_eq!(row_times(&copy), near);
    copy.lock().timers_due(None, Timestamp::MAX, 1).unwrap();
    assert_eq!(row_times(&copy), all);
}

#[test]
fn a_corrupt_block_is_recorded_as_damage_and_the_horizon_stays_before_it() {
    let mut world = world_with_timers();
    (0..8).for_each(|_| world.act(Act::NextDay));
    world.act(Act::AdoptCatalog { revision: 1 });
    let name = world.replica.lock().rows.tree().name().to_owned();
    let stored = world.engine.tree(&name).unwrap();
    // Stored keys set the highest bit of their table's byte.
    for row in Scan::prefix(stored.as_ref(), &[Table::Customer.byte() | 0x80]) {
        let corrupt = Put::set(row.unwrap().0, vec![0; 64]);
        stored.put_ordered(&[corrupt]).unwrap();
    }
    let error = index_approaching_timers(&world.replica).unwrap_err();
    assert!(error.is_damage(), "{error}");
    let replica = world.replica.lock();
    assert!(replica.damage().reason().is_some() && replica.stopped().is_none());
    assert!(replica.has_unindexed_timers());
}

fn act_or_move() -> impl Strategy<Value = Act> {
    prop_oneof![
        5 => act_or_crash(),
        1 => (0..1_500_u16, 1..12_u8)
            .prop_map(|(hours, n_slots)| Act::MoveTimerHorizon { hours, n_slots }),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(journey_test_env::case_count(96)))]

    /// A check reads all timers, which removes the horizon. So only the end is checked.
    #[test]
    fn no_row_is_lost_or_left_over_when_writes_and_crashes_interrupt_a_move(
        acts in prop::collection::vec(act_or_move(), 1..120)
    ) {
        let mut world = World::in_blocks(STATE_VALUE_SIZE_BYTES_MAX);
        acts.into_iter().for_each(|act| world.act(act));
        world.crash(CrashPoint::Flushed);
        world.act(Act::CompleteCheckpoint);
        world.replica.lock().timers_due(None, Timestamp::MAX, 1).unwrap();
        // Counted before any scan can queue a stale row for removal.
        prop_assert_eq!(row_times(&world.replica).len(), due_times(&world, Timestamp::MAX).len());
        world.check();
        world.audit_rows();
    }
}
