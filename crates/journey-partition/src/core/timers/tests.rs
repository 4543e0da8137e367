//! The heap and its horizon, over a reader that holds a sorted list.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use journey_codec::Held;
use journey_customer::kernel::{CanaryPlaces, CustomerState, ExpectedValues};
use journey_customer::profile::IdPlace;
use journey_model::Catalog;
use journey_storage::IndexPlace;
use journey_types::{
    CatalogRevision, ClusterKey, CustomerId, CustomerKey, DefinitionVersion, Fingerprint,
    JourneyId, Lsn, SessionId, StoredFormat, TimeSpan, Timestamp, WorkspaceId,
};
use parking_lot::Mutex;

use super::TimerHeap;
use crate::error::PartitionError;
use crate::reader::{CommittedControl, CommittedReader, CustomerPages};
use crate::replica::TimerPage;

const CLUSTER_KEY: ClusterKey = ClusterKey::new([7; 16]);

/// The timers, and the steps that their index still needs.
#[derive(Default)]
struct Rows(BTreeSet<(Timestamp, IndexPlace)>, Mutex<usize>);

impl Rows {
    fn arm(&mut self, due_at: Timestamp, customer: &CustomerKey) {
        let place = IndexPlace::of(&CLUSTER_KEY, customer);
        self.0.insert((due_at, place));
    }

    fn disarm(&mut self, customer: &CustomerKey) {
        self.0.retain(|(_, place)| place.customer != *customer);
    }

    fn customers(&self) -> Vec<CustomerKey> {
        let places = self.0.iter();
        places.map(|(_, place)| place.customer.clone()).collect()
    }
}

fn heap(timers_max: usize) -> TimerHeap {
    TimerHeap::with_cap(CLUSTER_KEY, timers_max)
}

impl CommittedReader for Rows {
    fn control(&self) -> CommittedControl {
        CommittedControl {
            applied: Lsn::new(0),
            session: SessionId::new(0),
            stamp: Timestamp::EPOCH,
            catalog_revision: CatalogRevision::new(0),
            catalog_digest: [0; 32],
            dead_letters: Held::default(),
            quarantined: Held::default(),
            n_parked: 0,
            n_sweeps: 0,
            stored_format: StoredFormat::default(),
            needs_backfill: false,
        }
    }

    fn producers(&self) -> journey_types::Producers {
        journey_types::Producers::default()
    }

    fn waves(&self) -> BTreeMap<JourneyId, Timestamp> {
        BTreeMap::new()
    }

    fn canary_places(&self, _catalog: &Catalog, _n_partitions: u32) -> CanaryPlaces {
        CanaryPlaces::default()
    }

    fn expected_values(&self, _catalog: &Catalog) -> ExpectedValues {
        ExpectedValues::default()
    }

    fn retired_versions(&self, _catalog: &Catalog) -> Vec<(JourneyId, DefinitionVersion)> {
        Vec::new()
    }

    fn customer(&self, _key: &CustomerKey) -> Result<Option<Arc<CustomerState>>, PartitionError> {
        Ok(None)
    }

    fn accepted_at(
        &self,
        key: &CustomerKey,
        fingerprint: &Fingerprint,
        places: &[IdPlace],
    ) -> Result<Option<Timestamp>, PartitionError> {
        unreachable!("nothing is decided: {key} {fingerprint:?} {places:?}")
    }

    fn index_timers(&self, _until: Timestamp) -> Result<bool, PartitionError> {
        let mut n_left = self.1.lock();
        Ok(n_left.checked_sub(1).map(|it| *n_left = it).is_some())
    }

    fn timers_after(
        &self,
        after: Option<&(Timestamp, IndexPlace)>,
        before: Timestamp,
        n_max: usize,
    ) -> Result<TimerPage, PartitionError> {
        let rows = self.0.iter();
        let rows = rows.filter(|row| after.is_none_or(|after| *row > after));
        let (near, far): (Vec<_>, Vec<_>) = rows.partition(|row| row.0 <= before);
        Ok(TimerPage {
            timers: near.into_iter().take(n_max).cloned().collect(),
            may_have_later: !far.is_empty(),
        })
    }

    fn open_effects(
        &self,
        _after: Option<&IndexPlace>,
        _n_max: usize,
    ) -> Result<Vec<IndexPlace>, PartitionError> {
        Ok(Vec::new())
    }

    fn scan(&self) -> Box<dyn CustomerPages> {
        Box::new(VecDeque::new())
    }
}

fn key(n: usize) -> CustomerKey {
    CustomerKey {
        workspace: WorkspaceId::default_workspace(),
        customer: CustomerId::new(format!("{n:04}")).unwrap(),
    }
}

fn at(n: usize) -> Timestamp {
    Timestamp::from_unix_ms(i64::try_from(n).unwrap())
}

/// Arms the timer in the heap and in storage, as an applied turn does.
fn arm(heap: &mut TimerHeap, rows: &mut Rows, n: usize, due_at: Option<usize>) {
    rows.disarm(&key(n));
    if let Some(due_at) = due_at {
        rows.arm(at(due_at), &key(n));
    }
    heap.arm(&key(n), due_at.map(at));
}

#[test]
fn every_timer_comes_out_once_in_due_order_through_a_heap_that_is_too_small() {
    let mut rows = Rows::default();
    let mut heap = heap(8);
    heap.load(&rows, at(0), &|_| false).unwrap();
    for n in 0..500 {
        arm(&mut heap, &mut rows, n, Some((n * 7919) % 1_000));
        assert!(heap.len() <= 8);
    }
    let expected = rows.customers();
    let mut fired = Vec::new();
    loop {
        heap.load(&rows, at(0), &|_| false).unwrap();
        let Some(customer) = heap.next_due(at(10_000)) else {
            break;
        };
        heap.take(&customer);
        rows.disarm(&customer);
        fired.push(customer);
    }
    assert_eq!(fired, expected);
}

#[test]
fn what_is_armed_beyond_the_horizon_is_found_later_and_what_is_disarmed_is_not() {
    let mut rows = Rows::default();
    let mut heap = heap(4);
    heap.load(&rows, at(0), &|_| false).unwrap();
    for n in 0..20 {
        arm(&mut heap, &mut rows, n, Some(100 + n));
    }
    // Beyond the horizon, and moved below it.
    arm(&mut heap, &mut rows, 19, Some(1));
    assert_eq!(heap.next_due(at(2)), Some(key(19)));
    arm(&mut heap, &mut rows, 19, None);
    arm(&mut heap, &mut rows, 10, None);
    let mut n_fired = 0;
    loop {
        heap.load(&rows, at(0), &|_| false).unwrap();
        let Some(customer) = heap.next_due(at(1_000)) else {
            break;
        };
        assert!(customer != key(19) && customer != key(10));
        arm(
            &mut heap,
            &mut rows,
            customer.customer.as_str().parse().unwrap(),
            None,
        );
        n_fired += 1;
    }
    assert_eq!(n_fired, 18);
}

#[test]
fn a_timer_is_due_only_strictly_before_the_stamp() {
    let mut heap = heap(4);
    heap.load(&Rows::default(), at(0), &|_| false).unwrap();
    heap.arm(&key(1), Some(at(50)));
    assert_eq!(heap.next_due(at(50)), None);
    assert_eq!(heap.next_due(at(51)), Some(key(1)));
    assert_eq!((heap.overdue(at(50)).n(), heap.overdue(at(51)).n()), (0, 1));
}

#[test]
fn the_overdue_are_counted_as_they_are_armed_moved_fired_and_pressed_out() {
    let mut heap = heap(4);
    heap.load(&Rows::default(), at(0), &|_| false).unwrap();
    let overdue = |heap: &TimerHeap| {
        let ages = heap.overdue(at(60));
        (ages.n(), ages.sum())
    };
    let age_ms = |due_at| at(60).since(at(due_at)).ms().unsigned_abs();
    for n in 1..=4 {
        heap.arm(&key(n), Some(at(50)));
    }
    assert_eq!(overdue(&heap), (4, 4 * age_ms(50)));
    heap.arm(&key(1), Some(at(40)));
    heap.take(&key(2));
    assert_eq!(overdue(&heap), (3, age_ms(40) + 2 * age_ms(50)));
    for n in 5..=7 {
        heap.arm(&key(n), Some(at(30)));
    }
    assert_eq!(overdue(&heap), (4, age_ms(40) + 3 * age_ms(30)));
}

#[test]
fn customers_in_flight_are_not_loaded() {
    let mut rows = Rows::default();
    rows.arm(at(1), &key(1));
    rows.arm(at(2), &key(2));
    let mut heap = heap(4);
    heap.load(&rows, at(0), &|customer| *customer == key(1))
        .unwrap();
    assert_eq!(heap.next_due(at(9)), Some(key(2)));
    assert_eq!(heap.len(), 1);
}

#[test]
fn what_is_postponed_comes_back_though_it_lies_beyond_the_horizon() {
    let mut rows = Rows::default();
    let mut heap = heap(4);
    heap.load(&rows, at(0), &|_| false).unwrap();
    for n in 0..20 {
        arm(&mut heap, &mut rows, n, Some(100 + n));
    }
    heap.postpone(&key(0), at(500));
    assert_eq!(heap.next_due(at(400)), Some(key(1)));
    let mut fired = Vec::new();
    loop {
        heap.load(&rows, at(0), &|_| false).unwrap();
        let Some(customer) = heap.next_due(at(1_000)) else {
            break;
        };
        let n = customer.customer.as_str().parse().unwrap();
        arm(&mut heap, &mut rows, n, None);
        fired.push(n);
    }
    let expected: Vec<usize> = (1..20).chain([0]).collect();
    assert_eq!(fired, expected);
}

fn key_in(workspace: &str, n: usize) -> CustomerKey {
    CustomerKey {
        workspace: WorkspaceId::new(workspace).unwrap(),
        ..key(n)
    }
}

/// Fires all due timers, and returns the customers in firing order.
fn fire_all(heap: &mut TimerHeap, rows: &mut Rows, stamp: Timestamp) -> Vec<CustomerKey> {
    let mut fired = Vec::new();
    loop {
        heap.load(rows, stamp, &|_| false).unwrap();
        assert!(heap.len() <= heap.timers_max);
        let Some(customer) = heap.next_due(stamp) else {
            if heap.wants_more(stamp) {
                continue;
            }
            return fired;
        };
        heap.take(&customer);
        rows.disarm(&customer);
        fired.push(customer);
    }
}

#[test]
fn workspaces_fire_in_turn() {
    let mut rows = Rows::default();
    for n in 0..9 {
        rows.arm(at(n), &key_in("early", n));
        rows.arm(at(100 + n), &key_in("late", n));
    }
    let mut heap = heap(100);
    let fired = fire_all(&mut heap, &mut rows, at(1_000));
    let expected = (0..9).flat_map(|n| [key_in("early", n), key_in("late", n)]);
    assert_eq!(fired, expected.collect::<Vec<_>>());
}

#[test]
fn a_storm_beyond_the_heap_does_not_hide_another_workspace() {
    let mut rows = Rows::default();
    for n in 0..2_000 {
        rows.arm(at(5), &key_in("storm", n));
    }
    for n in 0..20 {
        rows.arm(at(6 + n), &key_in("calm", n));
    }
    let mut heap = heap(64);
    let fired = fire_all(&mut heap, &mut rows, at(1_000));
    assert_eq!(fired.len(), 2_020);
    let storm = fired.iter().filter(|c| c.workspace.as_str() == "storm");
    let storm = storm.map(|customer| IndexPlace::of(&CLUSTER_KEY, customer));
    assert!(storm.is_sorted(), "each in its own order");
    let last_calm = fired.iter().rposition(|c| c.workspace.as_str() == "calm");
    // The calm workspace's timers are found early in the burst, four pages at a time. After that,
    // the two workspaces alternate.
    assert!(last_calm < Some(60), "{last_calm:?}");
}

#[test]
fn timers_armed_and_disarmed_in_a_storm_come_out_once_each() {
    let mut rows = Rows::default();
    let mut heap = heap(16);
    let workspaces = ["a", "b", "c"];
    let mut expected = 0;
    for n in 0..600_usize {
        let customer = key_in(workspaces[n * 7 % 11 % 3], n % 300);
        rows.disarm(&customer);
        let due_at = (n % 5 != 4).then(|| at(n * 7919 % 97));
        if let Some(due_at) = due_at {
            rows.arm(due_at, &customer);
        }
        heap.arm(&customer, due_at);
        heap.load(&rows, at(n % 50), &|_| false).unwrap();
        assert!(heap.len() <= 16);
        expected = rows.0.len();
    }
    let mut left = rows.customers();
    let mut fired = fire_all(&mut heap, &mut rows, at(1_000));
    left.sort();
    fired.sort();
    assert_eq!((fired.len(), fired), (expected, left));
}

#[test]
fn what_is_due_far_ahead_stays_in_rows_until_it_comes_near() {
    let at = |hours: i64| Timestamp::EPOCH.plus(TimeSpan::from_hours(hours));
    let mut rows = Rows::default();
    let mut heap = heap(100);
    heap.load(&rows, at(0), &|_| false).unwrap();
    assert_eq!(heap.loads_at(), None, "there is nothing to load");
    for (number, hours) in [(1, 100), (2, 1_000), (3, 150), (4, 2_000), (5, 160)] {
        rows.arm(at(hours), &key(number));
        heap.arm(&key(number), Some(at(hours)));
    }
    assert_eq!(heap.len(), 3, "a week is kept");
    assert_eq!(heap.loads_at(), Some(at(84)));
    // Move one timer far into the future, and another one close to now.
    heap.arm(&key(1), Some(at(3_000)));
    heap.arm(&key(4), Some(at(2)));
    rows.disarm(&key(1));
    rows.disarm(&key(4));
    rows.arm(at(3_000), &key(1));
    rows.arm(at(2), &key(4));
    assert_eq!(heap.len(), 3);
    let mut fired = Vec::new();
    // Like the core, wake up for due timers and for loads.
    while let Some(wake_at) = heap.next_due_at().into_iter().chain(heap.loads_at()).min() {
        let stamp = wake_at.plus(TimeSpan::from_ms(1));
        heap.look(stamp);
        heap.load(&rows, stamp, &|_| false).unwrap();
        while let Some(customer) = heap.next_due(stamp) {
            heap.take(&customer);
            rows.disarm(&customer);
            fired.push((wake_at, customer));
        }
        assert!(heap.len() <= 3);
    }
    let expected = [(2, 4), (150, 3), (160, 5), (1_000, 2), (3_000, 1)];
    assert_eq!(
        fired,
        expected.map(|(hours, number)| (at(hours), key(number)))
    );
}

#[test]
fn an_index_that_is_behind_catches_up_over_many_loads() {
    let (mut heap, mut rows) = (heap(8), Rows::default());
    rows.arm(at(5), &key(1));
    *rows.1.lock() = 100;
    let mut n_loads = 0;
    while heap.wants_more(at(9)) {
        assert_eq!(heap.next_due(at(9)), None);
        heap.load(&rows, at(9), &|_| false).unwrap();
        n_loads += 1;
    }
    assert_eq!(n_loads, 100 / super::TIMER_PAGES_PER_LOAD_MAX + 1);
    assert_eq!(heap.next_due(at(9)), Some(key(1)));
}
