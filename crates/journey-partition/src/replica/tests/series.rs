//! The counters of reports under crashes, snapshots, expiry and the deletion of journeys.

use std::collections::BTreeMap;

use journey_codec::{JournalEntry, Record};
use journey_customer::journeys::InstanceFact;
use journey_customer::kernel::{FactBody, InstanceRef};
use journey_storage::limits::STATE_VALUE_SIZE_BYTES_MAX;
use journey_storage::{CrashPoint, MemoryEngine, Scan};
use journey_types::report::{Interval, Metric, ReportQuery, ReportRange, UtcDay};
use journey_types::{DefinitionVersion, InstanceNumber, JourneyId, Timestamp};
use proptest::prelude::*;

use super::facts::Draw;
use super::snapshots::{read_at_mark, read_while_it_goes_on};
use super::world::{Act, World, customer};
use super::{SHORT_ROW_SIZE_BYTES, act, act_crash_and_check, act_or_crash};
use crate::report::read_report;

const KEEP_ALL: Act = Act::AdoptSeries {
    retention_days: 400,
    deletes_cart: false,
};

fn with_time(others: impl Strategy<Value = Act> + 'static) -> impl Strategy<Value = Act> {
    let adoption =
        (1..12_u16, any::<bool>()).prop_map(|(retention_days, deletes_cart)| Act::AdoptSeries {
            retention_days,
            deletes_cart,
        });
    prop_oneof![
        12 => others,
        3 => Just(Act::NextDay),
        1 => adoption,
    ]
}

/// Several batches on each of that many days. Twenty days have more rows than a page.
fn history(n_days: u64) -> Vec<Act> {
    let day = |day: u64| {
        let turns = (0..5).map(move |number| Act::Turns {
            seed: day * 5 + number,
        });
        [Act::NextDay].into_iter().chain(turns)
    };
    let days = (0..n_days).flat_map(day);
    [KEEP_ALL].into_iter().chain(days).collect()
}

fn after_history(n_days: u64, acts: Vec<Act>) -> Vec<Act> {
    [history(n_days), vec![Act::CompleteCheckpoint], acts].concat()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(journey_test_env::case_count(24)))]

    #[test]
    fn series_are_the_same_after_a_crash_and_a_replay(
        acts in prop::collection::vec(with_time(act_or_crash()), 1..60)
    ) {
        act_crash_and_check(after_history(2, acts), World::in_memory(SHORT_ROW_SIZE_BYTES));
    }

    #[test]
    fn a_snapshot_has_the_series_as_of_its_entry(
        before in prop::collection::vec(with_time(act()), 0..10),
        between in prop::collection::vec((0..30_u8, with_time(act())), 0..30),
    ) {
        read_while_it_goes_on(after_history(10, before), between, SHORT_ROW_SIZE_BYTES);
    }
}

#[test]
fn a_backup_keeps_the_series_that_expire_after_its_mark() {
    let expire = Act::AdoptSeries {
        retention_days: 1,
        deletes_cart: true,
    };
    let behind = vec![Act::Turns { seed: 1 }, expire, Act::CompleteCheckpoint];
    read_at_mark(after_history(20, vec![Act::Turns { seed: 2 }]), behind);
}

/// Entries per day, counted from the journal.
fn ledger(world: &World<MemoryEngine>, journey: &str) -> BTreeMap<UtcDay, i64> {
    let mut entries = BTreeMap::new();
    for entry in world.journal.iter().flatten() {
        let JournalEntry::Batch(batch) = entry else {
            continue;
        };
        for record in &batch.records {
            let Record::Turn(turn) = record else { continue };
            for fact in &turn.events {
                if let FactBody::Instance(InstanceFact::Entered(entered)) = &fact.body
                    && entered.journey.as_str() == journey
                {
                    *entries.entry(UtcDay::of(fact.stamp)).or_default() += 1;
                }
            }
        }
    }
    entries
}

fn reported(world: &World<MemoryEngine>, journey: &str, now: Timestamp) -> BTreeMap<UtcDay, i64> {
    let range = ReportRange {
        from: "2025-10-01".to_owned(),
        to: "2025-12-31".to_owned(),
        ..ReportRange::default()
    };
    let mut query = ReportQuery::new(range.buckets(Interval::Day, now).unwrap());
    query.metrics.insert(Metric::Entered);
    let journey = JourneyId::new(journey).unwrap();
    let report = read_report(&world.replica, &journey, &query, now).unwrap();
    let days = report.buckets.starts().iter().map(|it| UtcDay::of(*it));
    let values = report.series.values().flatten().copied();
    days.zip(values).filter(|(_, n)| *n > 0).collect()
}

fn n_rows(world: &World<MemoryEngine>, prefix: &[u8]) -> usize {
    Scan::prefix(world.replica.lock().rows.tree(), prefix).count()
}

#[test]
fn a_report_equals_the_journal_and_old_days_leave_memory() {
    let mut world = World::in_memory(STATE_VALUE_SIZE_BYTES_MAX);
    history(40).into_iter().for_each(|act| world.act(act));
    let expected = ledger(&world, "cart");
    assert!(expected.len() > 16, "{expected:?}");
    assert_eq!(reported(&world, "cart", Timestamp::EPOCH), expected);

    world.act(Act::CompleteCheckpoint);
    assert_eq!(world.replica.lock().series.n_days(), 0);
    (0..20).for_each(|seed| world.act(Act::Turns { seed }));
    assert!(world.replica.lock().series.n_days() < 10);
    let expected = ledger(&world, "cart");
    assert_eq!(reported(&world, "cart", Timestamp::EPOCH), expected);
    world.crash(CrashPoint::Flushed);
    assert_eq!(reported(&world, "cart", Timestamp::EPOCH), expected);
}

#[test]
fn expired_days_and_deleted_journeys_lose_their_rows_for_good() {
    let mut world = World::in_memory(SHORT_ROW_SIZE_BYTES);
    let acts = after_history(40, Vec::new());
    acts.into_iter().for_each(|act| world.act(act));
    world.act(Act::AdoptSeries {
        retention_days: 10,
        deletes_cart: true,
    });
    let today = UtcDay::of(world.replica.lock().control().stamp);
    let retained = ledger(&world, "welcome").split_off(&UtcDay(today.0 - 10));
    assert!(!retained.is_empty());
    // The journal's time does not advance in an idle partition.
    let later = UtcDay(today.0 + 11).start();
    assert_eq!(reported(&world, "welcome", later), BTreeMap::new());

    world.act(KEEP_ALL);
    for _ in 0..2 {
        assert_eq!(reported(&world, "welcome", Timestamp::EPOCH), retained);
        assert_eq!(reported(&world, "cart", Timestamp::EPOCH), BTreeMap::new());
        world.act(Act::CompleteCheckpoint);
    }
    assert!(n_rows(&world, b"aswelcome") <= 11);
    assert_eq!(n_rows(&world, b"ascart") + n_rows(&world, b"a~scart"), 0);
}

#[test]
fn a_day_in_many_chunks_is_whole_after_a_power_cut_during_its_rewrite() {
    let goals = (0..200).map(|number| {
        FactBody::Instance(InstanceFact::GoalReached {
            instance: InstanceRef {
                number: InstanceNumber::new(999),
                journey: JourneyId::new("cart").unwrap(),
                version: DefinitionVersion::new(1),
            },
            goal: format!("goal_{number}"),
            conversion: None,
            arms: Vec::new(),
        })
    });
    let mut world = World::in_memory(SHORT_ROW_SIZE_BYTES);
    world.act(KEEP_ALL);
    world.turns_of(&[customer(0)], &mut Draw::new(1));
    for seed in 0..30 {
        world.record(customer(0), goals.clone().collect());
        // The flush fails, and the crash keeps a random prefix of the checkpoint's writes.
        world.act(Act::Fault { after: 0, seed });
        world.check();
        world.act(Act::CompleteCheckpoint);
        // The day has 13 chunks. A crash can leave the former ones until the day's next write.
        let n_chunks = n_rows(&world, b"a~scart");
        assert!((13..=26).contains(&n_chunks), "{n_chunks} with seed {seed}");
    }
}

#[test]
fn nothing_is_stored_before_format_4() {
    let mut world = World::in_memory(STATE_VALUE_SIZE_BYTES_MAX);
    (0..20).for_each(|seed| world.act(Act::Turns { seed }));
    world.act(Act::CompleteCheckpoint);
    assert!(n_rows(&world, b"ac") > 0);
    assert_eq!(n_rows(&world, b"as"), 0);
}
