//! Tests the transitions between dirty, clean and packed, and their effect on the indexes.

use std::sync::Arc;

use journey_customer::kernel::CustomerState;
use journey_customer::profile::IdSegment;
use journey_types::{ClusterKey, CustomerId, Fingerprint, WorkspaceId};

use super::*;
use crate::replica::rows::HeadIndex;

fn place(name: &str) -> Place {
    let customer = CustomerKey {
        workspace: WorkspaceId::default_workspace(),
        customer: CustomerId::new(name).unwrap(),
    };
    Place::of(&ClusterKey::new([0; 16]), &customer)
}

fn places(n: usize) -> Vec<Place> {
    (0..n)
        .map(|number| place(&format!("{number:02}")))
        .collect()
}

fn lsn(number: u64) -> Lsn {
    Lsn::new(number)
}

/// The row metadata of a customer with this mark.
fn written(place: &Place, mark: u64) -> Written {
    let state = CustomerState::new(place.customer.clone());
    Written {
        index: HeadIndex::of(&state, lsn(mark)),
        form: crate::replica::rows::Form::Inline,
    }
}

fn cache(size_bytes_max: usize) -> ReplicaCache {
    ReplicaCache::new(size_bytes_max)
}

/// Caches a customer whose rows have this mark. With 0, the customer has no rows.
fn keep(cache: &mut ReplicaCache, place: &Place, mark: u64) -> CacheIdx {
    let state = Arc::new(CustomerState::new(place.customer.clone()));
    let written = (mark > 0).then(|| written(place, mark));
    let idx = cache.keep(place, state, written);
    cache.shrink();
    idx
}

/// Changes a customer by the entry, as the applier does.
fn change(cache: &mut ReplicaCache, place: &Place, number: u64) {
    change_by(cache, place, number, |_| {});
}

fn change_by(cache: &mut ReplicaCache, place: &Place, number: u64, by: impl Fn(&mut Body)) {
    let idx = cache.find(place).unwrap_or_else(|| {
        let state = Arc::new(CustomerState::new(place.customer.clone()));
        cache.keep(place, state, None)
    });
    cache.change(idx, lsn(number), Timestamp::MAX, |body, _| {
        edit(body, |state| {
            state.last_sequence = state.last_sequence.next()
        });
        by(body);
    });
    cache.shrink();
}

fn edit(body: &mut Body, change: impl FnOnce(&mut CustomerState)) {
    body.change(&body.key(), change).unwrap();
}

/// Writes all dirty customers.
fn write_all(cache: &mut ReplicaCache) {
    let taken = take(cache, &mut Sweep::default(), u64::MAX);
    assert_eq!(taken.len(), cache.n_dirty());
    for taken in &taken {
        cache.settle(taken, written(&taken.place, taken.through.get()));
    }
    cache.shrink();
}

fn is_packed(cache: &ReplicaCache, place: &Place) -> Option<bool> {
    let idx = cache.find(place)?;
    Some(matches!(cache.body(idx), Body::Packed(_)))
}

const fn limit(n_customers: usize, size_bytes: usize) -> TakeLimit {
    TakeLimit {
        n_customers,
        size_bytes,
    }
}

fn take(cache: &mut ReplicaCache, sweep: &mut Sweep, through: u64) -> Vec<Taken> {
    let max = limit(usize::MAX, usize::MAX);
    cache.take_dirty(sweep, lsn(through), Timestamp::MAX, max)
}

/// The memory usage of one test customer.
fn each() -> usize {
    let mut cache = cache(1_000_000);
    keep(&mut cache, &place("a"), 1);
    cache.clean_size_bytes()
}

#[test]
fn customers_unused_for_longest_are_packed_and_then_dropped() {
    let places = places(500);
    let mut cache = cache(128 * each());
    for place in &places[..100] {
        keep(&mut cache, place, 1);
    }
    assert_eq!(cache.n_clean(), 100);
    assert!(
        places[..100]
            .iter()
            .all(|place| is_packed(&cache, place) == Some(false))
    );
    let first = cache.find(&places[0]).unwrap();
    for place in &places[100..] {
        cache.touch(first);
        keep(&mut cache, place, 1);
    }
    assert!(cache.n_clean() > 128, "packed ones take less");
    assert!(cache.clean_size_bytes() <= 128 * each());
    let packed: Vec<_> = places
        .iter()
        .map(|place| is_packed(&cache, place))
        .collect();
    let n_dropped = packed.iter().filter(|packed| packed.is_none()).count();
    assert!(n_dropped > 0);
    assert_eq!(packed[1..=n_dropped], vec![None; n_dropped]);
    assert!(packed[0].is_some(), "it was used");
    assert_eq!(packed[499], Some(false));
    assert_eq!(packed[n_dropped + 1], Some(true));
}

#[test]
fn dirty_customers_push_clean_ones_out_but_for_a_part_and_tell_when_they_fill_memory() {
    let places = places(400);
    let mut cache = cache(64 * each());
    for place in &places[..32] {
        keep(&mut cache, place, 1);
    }
    let mut pressures = Vec::new();
    for (number, place) in (1..).zip(&places[32..]) {
        change(&mut cache, place, number);
        pressures.push(cache.pressure());
        let clean_max = cache.size_bytes_max - cache.dirty_size_bytes();
        let kept = cache.size_bytes_max / CLEAN_PART_OF_MEMORY;
        assert!(cache.clean_size_bytes() <= clean_max.max(kept));
        if pressures.last() == Some(&MemoryPressure::Full) {
            break;
        }
    }
    assert_eq!(pressures[..55], [MemoryPressure::Low; 55], "seven eighths");
    assert!(pressures.contains(&MemoryPressure::High));
    assert!(pressures.is_sorted());
    assert!(cache.n_dirty() > 120, "most of them are packed");
    assert!(cache.n_clean() > 0, "a sixteenth is theirs");

    write_all(&mut cache);
    assert_eq!(cache.pressure(), MemoryPressure::Low);
    assert_eq!((cache.n_dirty(), cache.dirty_size_bytes()), (0, 0));
    assert!(cache.clean_size_bytes() <= cache.size_bytes_max);
}

#[test]
fn memory_is_crowded_long_before_it_is_full_and_stays_so_when_all_are_packed() {
    let places = places(16);
    let mut cache = cache(8 * CROWDED_BELOW_BYTES_EACH);
    for (number, place) in (1..).zip(&places) {
        change(&mut cache, place, number);
        assert_eq!(cache.is_crowded(), number > 8, "{number} states");
    }
    for place in &places {
        change_by(&mut cache, place, 17, Body::pack);
    }
    assert!(cache.is_crowded());
    assert_eq!(cache.table.live_size_bytes(), 0);
    assert!(cache.dirty_size_bytes() < 8 * each());
}

#[test]
fn a_large_cache_is_crowded_by_many_customers() {
    let mut cache = cache(1 << 30);
    for place in &places(CROWDED_ABOVE_CUSTOMERS + 1) {
        assert!(!cache.is_crowded());
        keep(&mut cache, place, 1);
    }
    assert!(cache.is_crowded());
}

#[test]
fn a_customer_that_was_put_away_leaves_once_it_is_written() {
    let (mut cache, [used, put_away]) = (cache(1_000_000), ["a", "b"].map(place));
    change(&mut cache, &used, 1);
    change_by(&mut cache, &put_away, 2, Body::pack);
    assert_eq!(is_packed(&cache, &put_away), Some(true));
    write_all(&mut cache);
    assert_eq!(
        [used, put_away].map(|it| is_packed(&cache, &it)),
        [Some(false), None]
    );
}

#[test]
fn packed_customer_keeps_event_ids_until_they_are_written_and_no_longer() {
    let place = place("a");
    // A crowded cache keeps a packed customer after its write.
    let mut cache = cache(CROWDED_BELOW_BYTES_EACH - 1);
    let ids = vec![(Fingerprint::from_bytes([7; 16]), Timestamp::EPOCH); 16];
    let segment = Arc::new(IdSegment::new(0, ids));
    change_by(&mut cache, &place, 1, |body| {
        edit(body, |it| it.dedupe.unwritten.push(Arc::clone(&segment)));
        body.pack();
    });
    let idx = cache.find(&place).unwrap();
    let n_segments = |cache: &ReplicaCache| {
        let state = cache.body(idx).state(&place.customer).unwrap();
        state.dedupe.unwritten.len()
    };
    assert_eq!(n_segments(&cache), 1);
    let with_ids = cache.dirty_size_bytes();
    write_all(&mut cache);
    assert!(segment.is_written(), "other copies learn it too");
    assert_eq!(n_segments(&cache), 0);
    assert!(cache.clean_size_bytes() + 16 * 24 < with_ids);
}

#[test]
fn timers_of_one_instant_come_in_the_order_of_rows_from_wherever_one_begins() {
    // Enough customers that some share a slot.
    let places = places(600);
    let mut cache = cache(usize::MAX / 2);
    let mut expected = Vec::new();
    for (number, place) in (1..).zip(&places) {
        let due_at = Timestamp::from_unix_ms(1 + i64::from(number % 5 == 0));
        change_by(&mut cache, place, number, |body| {
            edit(body, |state| state.identity.resend_at = Some(due_at));
            if number % 2 == 0 {
                body.pack();
            }
        });
        expected.push((due_at, place.in_index()));
    }
    expected.sort();
    let shares_slot = |pair: &[(Timestamp, IndexPlace)]| pair[0].1.slot() == pair[1].1.slot();
    assert!(expected.windows(2).any(shares_slot));
    let all: Vec<_> = cache.due_after(None).map(|(filed, _)| filed).collect();
    assert_eq!(all, expected);
    for pair in expected.windows(2) {
        let next = cache.due_after(Some(&pair[0])).next();
        assert_eq!(next, Some((pair[1].clone(), pair[1].0)));
    }
    write_all(&mut cache);
    assert_eq!(cache.due_after(None).count(), 0);
}

#[test]
fn customer_changed_while_it_is_written_stays_dirty_from_that_entry_on() {
    let place = place("a");
    let mut cache = cache(1_000_000);
    change(&mut cache, &place, 5);
    change(&mut cache, &place, 6);
    let taken = take(&mut cache, &mut Sweep::default(), 9);
    assert_eq!((taken[0].first, taken[0].through), (lsn(5), lsn(6)));
    change(&mut cache, &place, 8);
    change(&mut cache, &place, 9);
    cache.settle(&taken[0], written(&place, 6));
    assert!(cache.is_dirty(&place));
    assert!(take(&mut cache, &mut Sweep::default(), 7).is_empty());
    let taken = take(&mut cache, &mut Sweep::default(), 8);
    assert_eq!((taken[0].first, taken[0].through), (lsn(8), lsn(9)));
    assert_eq!(taken[0].written, Some(written(&place, 6)));
    cache.settle(&taken[0], written(&place, 9));
    assert!(!cache.is_dirty(&place));
    assert_eq!((cache.n_dirty(), cache.dirty_size_bytes()), (0, 0));
    let idx = cache.find(&place).unwrap();
    assert_eq!(cache.table.get(idx).mark(), lsn(9));
}

#[test]
fn sweep_takes_each_customer_once_in_the_order_of_rows_within_both_bounds() {
    let mut places = places(60);
    let mut cache = cache(1_000_000);
    for (number, place) in (1..).zip(&places) {
        change(&mut cache, place, number);
    }
    // The last ten changed after the pass's start entry.
    places.truncate(50);
    places.sort();
    let mut sweep = Sweep::default();
    let mut swept = Vec::new();
    loop {
        let taken = cache.take_dirty(&mut sweep, lsn(50), Timestamp::MAX, limit(7, usize::MAX));
        assert!(taken.len() <= 7);
        if taken.is_empty() {
            break;
        }
        for taken in &taken {
            cache.settle(taken, written(&taken.place, taken.through.get()));
            // These changes are after the pass's start entry, wherever its cursor is.
            change(&mut cache, &taken.place, 61);
            change(&mut cache, &places[0], 61);
        }
        swept.extend(taken.into_iter().map(|taken| taken.place));
    }
    assert_eq!(swept, places);
    let of_one = cache.take_dirty(&mut Sweep::default(), lsn(99), Timestamp::MAX, limit(7, 1));
    assert_eq!(of_one.len(), 1, "at least one, however large");
}

#[test]
fn customer_ahead_of_a_replayed_entry_is_written_again_with_its_own_mark() {
    let place = place("a");
    let mut cache = cache(1_000_000);
    keep(&mut cache, &place, 8);
    change(&mut cache, &place, 5);
    let taken = take(&mut cache, &mut Sweep::default(), 5);
    assert_eq!((taken[0].first, taken[0].through), (lsn(5), lsn(8)));
}

#[test]
fn a_step_completes_its_slot_with_at_most_twice_as_many_customers() {
    let mut cache = cache(1_000_000);
    for (slot, n_customers) in [(0, 3), (1, 3), (2, 9), (3, 1)] {
        let all = (0_u32..).map(|number| place(&number.to_string()));
        for place in all.filter(|it| it.slot.get() == slot).take(n_customers) {
            change(&mut cache, &place, 1);
        }
    }
    let (mut sweep, max) = (Sweep::default(), limit(4, usize::MAX));
    let steps = [(); 5].map(|()| cache.take_dirty(&mut sweep, lsn(1), Timestamp::MAX, max));
    assert_eq!(steps.map(|taken| taken.len()), [6, 4, 5, 1, 0]);
}

#[test]
fn a_change_with_many_facts_is_measured_at_once() {
    let (mut cache, ann) = (cache(1 << 20), place("ann"));
    change(&mut cache, &ann, 1);
    let before = cache.dirty_size_bytes();
    change_by(&mut cache, &ann, 2, |body| {
        edit(body, |state| {
            for number in 0..20 {
                state
                    .profile
                    .traits
                    .insert(format!("trait_{number}"), journey_types::Value::Null);
                state.last_sequence = state.last_sequence.next();
            }
        });
    });
    assert!(cache.dirty_size_bytes() > before + 2_000);
}
