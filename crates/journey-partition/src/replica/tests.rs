//! Compares the replica with a reference that never writes or crashes, and tests fatal errors.

mod facts;
mod ids;
mod interrupted;
mod scans;
mod series;
mod snapshots;
mod timer_horizon;
mod world;

use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use journey_codec::{Batch, JournalEntry, Record};
use journey_customer::kernel::{Fact, FactBody};
use journey_customer::messaging::EffectFact;
use journey_customer::profile::ProfileFact;
use journey_storage::limits::{
    ENCRYPTED_ROW_OVERHEAD_BYTES, STATE_SEGMENT_SIZE_BYTES, STATE_VALUE_SIZE_BYTES_MAX,
};
use journey_storage::tables::{outbox_key, timer_key};
use journey_storage::{
    CrashPoint, Engine as _, IndexPlace, MemoryEngine, Put, Scan, SledEngine, SledOptions, Table,
};
use journey_types::{EffectKey, Lsn, Sequence, Timestamp, slot_of};
use proptest::prelude::*;

use self::facts::Draw;
use self::world::{Act, CLUSTER_KEY, N_CUSTOMERS, World, customer};
use super::place::Place;
use super::rows::Form;
use super::{ApplyVerdict, CheckpointProgress, Checkpointer, Replica};
use crate::body::Body;
use crate::decided::DecidedEntry;
use crate::error::PartitionError;
use crate::limits::CHECKPOINT_CUSTOMERS_MAX;

/// With this size, customers need many rows and a head may not fit in one. An ID segment fits.
const SHORT_ROW_SIZE_BYTES: usize = 400;

fn act() -> impl Strategy<Value = Act> {
    prop_oneof![
        12 => any::<u64>().prop_map(|seed| Act::Turns { seed }),
        2 => any::<u64>().prop_map(|seed| Act::BusyTurn { seed }),
        1 => any::<u64>().prop_map(|seed| Act::VoidBatch { seed }),
        1 => Just(Act::OpenSession),
        1 => any::<u64>().prop_map(|revision| Act::AdoptCatalog { revision }),
        1 => Just(Act::Blank),
        5 => (1..4_u8).prop_map(|n_steps| Act::Checkpoint { n_steps }),
        5 => any::<u64>().prop_map(|seed| Act::CheckpointUnderLoad { seed }),
        1 => Just(Act::CompleteCheckpoint),
        2 => any::<u64>().prop_map(|seed| Act::Read { seed }),
        2 => (any::<u16>(), any::<u8>(), any::<bool>()).prop_map(
            |(hours, n_max, is_during_checkpoint)| Act::PageTimers {
                hours: hours % 1_000,
                n_max: n_max % 8,
                is_during_checkpoint,
            }
        ),
    ]
}

fn act_or_crash() -> impl Strategy<Value = Act> {
    prop_oneof![
        9 => act(),
        1 => any::<u64>().prop_map(|seed| Act::Crash { seed }),
        1 => (any::<u8>(), any::<u64>()).prop_map(|(after, seed)| Act::Fault {
            after: after % 40,
            seed,
        }),
    ]
}

fn act_crash_and_check(acts: Vec<Act>, mut world: World<MemoryEngine>) {
    for act in acts {
        world.act(act);
        if matches!(act, Act::Crash { .. } | Act::Fault { .. }) {
            world.check();
        }
    }
    world.check();
    world.crash(CrashPoint::Flushed);
    world.check();
    world.audit_rows();
    world.crash(CrashPoint::Flushed);
    world.check();
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(journey_test_env::case_count(96)))]

    #[test]
    fn crashed_and_replayed_replica_equals_one_that_never_crashed(
        acts in prop::collection::vec(act_or_crash(), 1..60)
    ) {
        act_crash_and_check(acts, World::in_memory(STATE_VALUE_SIZE_BYTES_MAX));
    }

    #[test]
    fn packed_customers_in_blocks_survive_crashes(
        acts in prop::collection::vec(act_or_crash(), 1..60),
        // With short rows, customers outgrow the packed form and return to it.
        row_size_bytes_max in prop_oneof![Just(STATE_VALUE_SIZE_BYTES_MAX), 400..1_200_usize],
    ) {
        act_crash_and_check(acts, World::in_blocks(row_size_bytes_max));
    }

    #[test]
    fn customers_in_many_rows_survive_crashes_as_well(
        acts in prop::collection::vec(act_or_crash(), 1..60)
    ) {
        act_crash_and_check(acts, World::in_memory(SHORT_ROW_SIZE_BYTES));
    }
}

#[test]
fn a_timer_due_just_where_a_page_ends_comes_with_the_next_one() {
    let page = Act::PageTimers {
        hours: 0,
        n_max: 0,
        is_during_checkpoint: false,
    };
    let turns = [10_226_152_040_981_309_296, 11_027_616_463_778_599_604];
    let mut acts: Vec<Act> = turns.map(|seed| Act::Turns { seed }).into();
    acts.extend([
        page,
        Act::PageTimers {
            hours: 1,
            n_max: 0,
            is_during_checkpoint: false,
        },
    ]);
    act_crash_and_check(acts, World::in_memory(SHORT_ROW_SIZE_BYTES));
}

#[test]
fn replica_over_sled_goes_on_where_it_was() {
    let directory = tempfile::tempdir().unwrap();
    for seed in 0..6 {
        let path = directory.path().join(seed.to_string());
        let open = || SledEngine::open(sled_options(&path)).unwrap();
        let mut world = World::over(open(), STATE_VALUE_SIZE_BYTES_MAX);
        let mut draw = Draw::new(seed);
        for round in 0..40 {
            world.act_without_crash(Act::Turns { seed: draw.next() });
            match draw.below(6) {
                0 => world.act_without_crash(Act::CheckpointUnderLoad { seed: draw.next() }),
                1 => world.act_without_crash(Act::CompleteCheckpoint),
                2 if round % 3 == 0 => world.reopen(),
                _ => world.act_without_crash(Act::Checkpoint { n_steps: 1 }),
            }
        }
        world.check();
        world.reopen();
        world.check();
        world.audit_rows();
        let again = world.replaced_engine(open);
        again.check();
        again.engine.verify().unwrap();
    }
}

fn sled_options(path: &Path) -> SledOptions {
    SledOptions {
        path: path.to_owned(),
        segment_size_bytes: STATE_SEGMENT_SIZE_BYTES,
        value_size_bytes_max: STATE_VALUE_SIZE_BYTES_MAX + ENCRYPTED_ROW_OVERHEAD_BYTES,
        cache_capacity_bytes: 8 * 1024 * 1024,
    }
}

/// A replica with one customer after two facts, and its checkpoint.
fn small_world() -> World<MemoryEngine> {
    let mut world = World::in_memory(STATE_VALUE_SIZE_BYTES_MAX);
    world.act(Act::Turns { seed: 1 });
    world.act(Act::Turns { seed: 2 });
    world
}

#[test]
fn void_batch_moves_nothing_but_the_index() {
    let mut world = small_world();
    let before = world.replica.lock().applied();
    let n_superseded = world.replica.lock().stats().n_superseded;
    for seed in 0..9 {
        world.act(Act::VoidBatch { seed });
    }
    let replica = world.replica.lock();
    assert_eq!(replica.applied().get(), before.get() + 9);
    assert_eq!(replica.stats().n_superseded, n_superseded + 9);
    drop(replica);
    world.check();
    // The next valid batch continues the chain.
    world.act(Act::Turns { seed: 3 });
}

#[test]
fn batches_of_an_earlier_session_are_void() {
    let mut world = small_world();
    let late = world.journal.last().unwrap().clone();
    world.act(Act::OpenSession);
    assert_eq!(world.append(late.clone()), ApplyVerdict::Superseded);
    world.act(Act::Turns { seed: 3 });
    assert_eq!(world.append(late), ApplyVerdict::Superseded);
    world.check();
}

#[test]
fn replaying_twice_from_the_same_checkpoint_changes_nothing() {
    let mut world = small_world();
    world.act(Act::CompleteCheckpoint);
    for seed in 3..20 {
        world.act(Act::Turns { seed });
    }
    world.act(Act::Checkpoint { n_steps: 1 });
    for _ in 0..3 {
        world.crash(CrashPoint::Written);
        world.check();
    }
}

#[test]
fn what_an_unfinished_pass_has_written_is_not_replayed() {
    let mut world = small_world();
    for seed in 3..20 {
        world.act(Act::Turns { seed });
    }
    let n_dirty = |world: &World<_>| world.replica.lock().stats().n_dirty;
    assert!(n_dirty(&world) > 5);
    world.act(Act::Checkpoint { n_steps: 1 });
    world.crash(CrashPoint::Written);
    assert_eq!(world.replica.lock().checkpoint_index(), Lsn::new(0));
    assert_eq!(n_dirty(&world), 1, "only the slot that it was at");
    world.check();

    // Entries after the start of the pass are replayed.
    world.act(Act::Turns { seed: 20 });
    world.crash(CrashPoint::Written);
    world.check();
    world.audit_rows();
}

#[test]
fn a_pass_that_is_cut_in_the_middle_of_a_slot_loses_nobody() {
    if !journey_test_env::long_tests_wanted() {
        return;
    }
    // A step completes a small slot, so two slots must be larger than two steps.
    let of_slot = |(slot, n_customers)| {
        let is_in_slot = move |key: &_| slot_of(&CLUSTER_KEY, key).get() == slot;
        let customers = (N_CUSTOMERS..).map(customer).filter(is_in_slot);
        customers.take(n_customers)
    };
    let large = 2 * CHECKPOINT_CUSTOMERS_MAX + 1;
    let customers: Vec<_> = (0..)
        .zip([10, large, 10, large])
        .flat_map(of_slot)
        .collect();
    for seed in 0..6 {
        let mut world = World::in_memory(STATE_VALUE_SIZE_BYTES_MAX);
        let mut draw = Draw::new(seed);
        for n_steps in [1, 2, 0] {
            world.turns_of(&customers, &mut draw);
            world.act(Act::Checkpoint { n_steps });
            world.turns_of(&customers[..20], &mut draw);
            world.act(Act::Checkpoint { n_steps: 1 });
            world.crash(match seed {
                0 => CrashPoint::Written,
                _ => CrashPoint::Seeded(draw.next()),
            });
            world.check();
        }
        world.audit_rows();
    }
}

#[test]
fn customers_are_stored_packed_only_in_blocks() {
    let size_bytes = STATE_VALUE_SIZE_BYTES_MAX;
    let worlds = [
        (World::in_memory(size_bytes), Form::Inline),
        (World::in_blocks(size_bytes), Form::Packed),
    ];
    for (mut world, form) in worlds {
        world.turns_of(&[customer(0)], &mut Draw::new(1));
        world.act(Act::CompleteCheckpoint);
        let place = Place::of(&CLUSTER_KEY, &customer(0));
        let read = world.replica.lock().rows.read_customer(&place).unwrap();
        assert_eq!(read.unwrap().written.form, form);
    }
}

#[test]
fn a_checkpoint_leaves_only_later_turns_to_replay() {
    let mut world = World::in_blocks(STATE_VALUE_SIZE_BYTES_MAX);
    let cost = |world: &World<MemoryEngine>| world.replica.lock().n_turns_to_replay();
    world.turns_of(&[customer(0)], &mut Draw::new(1));
    let of_one = cost(&world);
    assert!(of_one > 0);
    world.act(Act::Checkpoint { n_steps: 1 });
    world.turns_of(&[customer(1)], &mut Draw::new(2));
    world.act(Act::Checkpoint { n_steps: 1 });
    assert_eq!(cost(&world), of_one);
    world.act(Act::CompleteCheckpoint);
    assert_eq!(cost(&world), 0);
}

#[test]
fn entries_are_taken_in_order_only() {
    let world = small_world();
    let mut replica = world.replica.lock();
    let applied = replica.applied();
    let error = replica.apply(applied, None, &Bytes::new()).unwrap_err();
    assert!(
        matches!(error, PartitionError::EntryOutOfOrder { .. }),
        "{error}"
    );
    drop(replica);
    let world = small_world();
    let mut replica = world.replica.lock();
    let error = replica.apply(applied.next().next(), None, &Bytes::new());
    assert!(matches!(error, Err(PartitionError::EntryOutOfOrder { .. })));
    let error = replica.apply(applied.next(), None, &Bytes::new());
    assert!(matches!(error, Err(PartitionError::Stopped { .. })));
}

/// Applies one more batch with these records and returns the error.
fn refused(world: &World<MemoryEngine>, records: Vec<Record>) -> PartitionError {
    let mut replica = world.replica.lock();
    let batch = JournalEntry::Batch(Batch {
        session: replica.control().session,
        number: replica.control().next_batch,
        records,
    });
    let next = replica.applied().next();
    replica
        .apply(next, Some(&batch), &Bytes::new())
        .unwrap_err()
}

fn turn_of(world: &World<MemoryEngine>, change: impl Fn(&mut Fact)) -> Record {
    let last = world.journal.last().unwrap().as_ref().unwrap();
    let JournalEntry::Batch(batch) = last else {
        panic!("the last entry is a batch");
    };
    let Record::Turn(mut turn) = batch.records.last().unwrap().clone() else {
        panic!("its last record is a turn");
    };
    let mut event = turn.events.last().unwrap().clone();
    change(&mut event);
    turn.events = vec![event];
    Record::Turn(turn)
}

#[test]
fn fact_out_of_order_in_a_valid_batch_stops_the_partition() {
    for gap in [0, 2] {
        let world = small_world();
        let record = turn_of(&world, |event| {
            event.sequence = Sequence::new(event.sequence.get() + gap);
        });
        let error = refused(&world, vec![record]);
        assert!(
            matches!(error, PartitionError::FactOutOfOrder { .. }),
            "{error}"
        );
        assert!(
            Checkpointer.step(&world.replica).is_err(),
            "nothing of it is written"
        );
        assert!(world.replica.lock().stopped().is_some());
    }
}

#[test]
fn a_state_of_the_leader_is_taken_over_as_it_is_and_held_against_its_facts() {
    let world = small_world();
    let Record::Turn(turn) = turn_of(&world, |event| {
        event.sequence = event.sequence.next();
        event.body = FactBody::Profile(ProfileFact::LifecycleChanged {
            stage: Some("won".to_owned()),
        });
    }) else {
        panic!("a turn");
    };
    let mut replica = world.replica.lock();
    let batch = |replica: &Replica| {
        JournalEntry::Batch(Batch {
            session: replica.control().session,
            number: replica.control().next_batch,
            records: vec![Record::Turn(turn.clone())],
        })
    };
    let mut decided = replica.customer(&turn.customer).unwrap().unwrap();
    journey_customer::kernel::apply(Arc::make_mut(&mut decided), &turn.events[0]);
    let entry = DecidedEntry::new(batch(&replica), vec![Body::of(Arc::clone(&decided))]);
    let next = replica.applied().next();
    replica.apply_decided(next, &entry, &Bytes::new()).unwrap();
    let held = replica.customer(&turn.customer).unwrap().unwrap();
    assert!(Arc::ptr_eq(&held, &decided), "one copy for both");

    // The leader's state does not match its facts.
    let mut turn = turn.clone();
    turn.events[0].sequence = turn.events[0].sequence.next();
    let mut otherwise = Arc::clone(&decided);
    journey_customer::kernel::apply(Arc::make_mut(&mut otherwise), &turn.events[0]);
    Arc::make_mut(&mut otherwise).profile.lifecycle = None;
    let mut entry = batch(&replica);
    if let JournalEntry::Batch(batch) = &mut entry {
        batch.records = vec![Record::Turn(turn)];
    }
    let entry = DecidedEntry::new(entry, vec![Body::of(otherwise)]);
    let next = replica.applied().next();
    let error = replica.apply_decided(next, &entry, &Bytes::new());
    let is_found_out = matches!(error, Err(PartitionError::DecidedOtherwise { .. }));
    assert!(is_found_out, "{error:?}");
    assert!(replica.stopped().is_some());
}

#[test]
fn panic_in_apply_stops_the_partition_with_its_reason() {
    let mut world = small_world();
    let record = turn_of(&world, |event| {
        event.sequence = event.sequence.next();
        event.body = FactBody::Effect(EffectFact::Claimed {
            effect: EffectKey::own(1 << 40),
            attempt: 1,
            until: event.stamp,
            worker: String::new(),
            rendering: None,
        });
    });
    let error = refused(&world, vec![record]);
    assert!(
        matches!(error, PartitionError::ApplyPanicked { .. }),
        "{error}"
    );
    assert!(
        error.to_string().contains("applying it panicked"),
        "{error}"
    );
    let reason = world.replica.lock().stopped().unwrap().to_owned();
    assert_eq!(reason, error.to_string());
    // No part of the batch was written, so the reopened replica has its previous state.
    world.crash(CrashPoint::Written);
    world.check();
}

#[test]
fn stale_index_rows_are_passed_over_and_removed() {
    let mut world = small_world();
    world.act(Act::CompleteCheckpoint);
    let tree = world.replica.lock().options().tree;
    let place = |number| IndexPlace::of(&CLUSTER_KEY, &customer(number));
    let (known, unknown) = (place(1), place(77));
    let due_at = Timestamp::from_unix_ms(5);
    let rows = [
        timer_key(due_at, &known),
        timer_key(due_at, &unknown),
        outbox_key(&unknown),
    ];
    tree.put_ordered(&rows.clone().map(|key| Put::set(key, b"")))
        .unwrap();
    world.check();
    world.act(Act::Blank);
    world.audit_rows();
    for row in rows {
        assert_eq!(tree.get(&row).unwrap(), None);
    }
}

#[test]
fn timers_far_ahead_leave_their_rows_where_they_are_until_somebody_reads_them() {
    let mut world = World::in_memory(STATE_VALUE_SIZE_BYTES_MAX);
    let mut n_early_max = 0;
    for seed in 0..200 {
        world.act(Act::Turns { seed });
        if seed % 5 == 0 {
            world.act(Act::CompleteCheckpoint);
            n_early_max = n_early_max.max(world.n_filed_early());
            // Timer reads are still correct.
            world.check();
        }
    }
    assert!(n_early_max > 2, "{n_early_max}");
    world.act(Act::PageTimers {
        hours: 61 * 24,
        n_max: 2,
        is_during_checkpoint: false,
    });
    world.act(Act::CompleteCheckpoint);
    assert_eq!(world.n_filed_early(), 0);
    world.audit_rows();
}

#[test]
fn checkpoint_index_moves_only_when_a_pass_is_finished() {
    let mut world = World::in_memory(STATE_VALUE_SIZE_BYTES_MAX);
    for seed in 0..30 {
        world.act(Act::Turns { seed });
    }
    let applied = world.replica.lock().applied();
    let progress = Checkpointer.step(&world.replica).unwrap();
    assert!(matches!(progress, CheckpointProgress::Written { n_customers, .. } if n_customers > 5));
    assert_eq!(world.replica.lock().checkpoint_index(), Lsn::new(0));
    assert_eq!(world.replica.lock().rows_through(), applied);
    world.act(Act::Turns { seed: 99 });
    let progress = Checkpointer.step(&world.replica).unwrap();
    assert_eq!(
        progress,
        CheckpointProgress::Completed {
            checkpoint: applied
        }
    );
    let replica = world.replica.lock();
    assert_eq!(replica.checkpoint_index(), applied);
    assert_eq!(replica.consensus_blob(), Some(world::consensus(applied)));
    assert!(
        replica.stats().n_dirty > 0,
        "the last turn is in the next pass"
    );
}

#[test]
fn restart_looks_for_rows_only_of_those_created_before_a_pass_began() {
    let mut world = small_world();
    let began_at = world.replica.lock().applied();
    world.act(Act::Checkpoint { n_steps: 1 });
    world.act(Act::Turns { seed: 3 });
    let mut n_with_rows = 0;
    for n_writes in 0..20 {
        let engine = world.engine.survivor(CrashPoint::Writes(n_writes));
        let replica = world::open(Arc::new(engine), STATE_VALUE_SIZE_BYTES_MAX);
        let replica = replica.lock();
        let heads = Table::Customer.key().finish();
        for head in Scan::prefix(replica.rows.tree(), &heads) {
            let slot = replica.rows.place_of(&head.unwrap().0).unwrap().slot;
            assert!(replica.reach.covers(began_at, slot), "{n_writes} writes");
            assert!(!replica.reach.covers(began_at.next(), slot));
            n_with_rows += 1;
        }
    }
    assert!(n_with_rows > 0);
    world.act(Act::CheckpointUnderLoad { seed: 4 });
    let replica = world.replica.lock();
    let first_slot = journey_types::Slot::of_hash(0);
    assert!(!replica.reach.covers(replica.applied(), first_slot));
}

#[test]
fn replica_is_not_exact_until_what_rows_reflect_is_replayed() {
    let mut world = small_world();
    world.act(Act::Checkpoint { n_steps: 1 });
    let engine = world.engine.crash(CrashPoint::Written);
    let replica = world::open(Arc::new(engine), STATE_VALUE_SIZE_BYTES_MAX);
    let mut replica = replica.lock();
    assert_eq!(replica.checkpoint_index(), Lsn::new(0));
    for (number, entry) in (1..).zip(&world.journal) {
        assert!(!replica.is_exact(), "before entry {number}");
        let entry = entry.as_ref();
        replica
            .apply(Lsn::new(number), entry, &Bytes::new())
            .unwrap();
    }
    assert!(replica.is_exact());
}

#[test]
fn halted_replica_neither_changes_nor_writes_and_says_why() {
    let world = small_world();
    let reason = "entry 3 is of a newer release";
    let mut replica = world.replica.lock();
    let next = replica.applied().next();
    let error = PartitionError::Stopped {
        partition: replica.partition(),
        reason: reason.to_owned(),
    };
    let error = replica.halt(error);
    assert!(error.to_string().ends_with(reason));
    assert!(replica.stopped().unwrap().ends_with(reason));
    assert!(replica.apply(next, None, &Bytes::new()).is_err());
    drop(replica);
    assert!(Checkpointer.run_to_completion(&world.replica).is_err());
    assert_eq!(world.replica.lock().checkpoint_index(), Lsn::new(0));
}

#[test]
fn first_entry_of_all_may_have_the_index_0() {
    let engine = world::memory(STATE_VALUE_SIZE_BYTES_MAX);
    let replica = world::open(Arc::new(engine), STATE_VALUE_SIZE_BYTES_MAX);
    let mut replica = replica.lock();
    for lsn in [0, 1, 2] {
        let verdict = replica.apply(Lsn::new(lsn), None, &Bytes::new()).unwrap();
        assert_eq!(verdict, ApplyVerdict::Applied);
    }
    assert_eq!(replica.applied(), Lsn::new(2));
    assert!(replica.apply(Lsn::new(0), None, &Bytes::new()).is_err());
}
