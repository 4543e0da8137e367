//! Compares the world's replica with the reference replica and the leader's customers.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use journey_customer::kernel::{CustomerState, Projection};
use journey_storage::tables::{outbox_key, timer_key};
use journey_storage::{Engine, Scan, Table};
use journey_types::Timestamp;

use super::{Act, CLUSTER_KEY, N_CUSTOMERS, World, customer, place};
use crate::reader::CommittedReader as _;
use crate::replica::place::Place;
use crate::replica::rows::{HeadIndex, segment_key};
use crate::replica::{CustomerScan, Replica};

impl<E: Engine + Clone> World<E> {
    /// Checks that the leader has every timer up to its cursor.
    pub(super) fn check_timers(&self) {
        let timers = self.timers.lock();
        let Some(cursor) = &timers.cursor else {
            return;
        };
        let heads = self.heads.values();
        let due = heads.filter_map(|head| Some((head.next_wake_at()?, place(&head.key))));
        let due = due.filter(|timer| timer <= cursor);
        let expected = due.map(|(due_at, place)| (place.customer, due_at));
        let expected: BTreeMap<_, _> = expected.collect();
        assert_eq!(timers.held, expected);
    }

    /// Compares the results of all reads with the reference replica.
    pub(in crate::replica::tests) fn check(&self) {
        self.check_scan();
        let mut replica = self.replica.lock();
        let mut reference = self.reference.lock();
        assert_eq!(replica.applied(), reference.applied());
        assert_eq!(replica.control(), reference.control());
        assert_eq!(replica.counts(), reference.counts());
        let n_heads = self.heads.len() as u64;
        assert_eq!(
            (replica.n_customers(), n_heads),
            (reference.n_customers(), n_heads)
        );
        for number in 0..N_CUSTOMERS {
            let key = customer(number);
            let found = replica.customer(&key).unwrap();
            assert_eq!(found.as_deref(), self.heads.get(&key));
        }
        self.check_indexes(&replica);
        replica.put_away(&[customer(0), customer(1)]);
        self.ids.check(&mut replica, self.stamp);
        assert_eq!(
            replica.state_hash().unwrap(),
            reference.state_hash().unwrap()
        );
    }

    /// Completes a checkpoint, and checks that no row is missing or orphaned.
    pub(in crate::replica::tests) fn audit_rows(&mut self) {
        self.act_without_crash(Act::CompleteCheckpoint);
        // Reading all timers indexes them by due time, and finds the stale rows of a crash.
        self.page_timers(Timestamp::MAX, 3, false);
        self.act_without_crash(Act::Blank);
        self.act_without_crash(Act::CompleteCheckpoint);
        let replica = self.replica.lock();
        let mut expected = BTreeSet::new();
        for head in self.heads.values() {
            expected.extend(
                head.next_wake_at()
                    .map(|due_at| timer_key(due_at, &place(&head.key))),
            );
            expected.extend((!head.outbox.is_empty()).then(|| outbox_key(&place(&head.key))));
            let place = Place::of(&CLUSTER_KEY, &head.key);
            expected.extend(replica.rows.part_rows(&place).unwrap());
            expected.insert(place.head_key());
            let segments = head.dedupe.segments();
            expected.extend(segments.map(|number| segment_key(&place, number)));
        }
        let tree = replica.rows.tree();
        let tables = [
            Table::Timer,
            Table::Outbox,
            Table::CustomerPart,
            Table::Customer,
            Table::Dedupe,
        ];
        let found: BTreeSet<Vec<u8>> = tables
            .into_iter()
            .flat_map(|table| Scan::prefix(tree, &table.key().finish()).collect::<Vec<_>>())
            .map(|row| row.unwrap().0)
            .collect();
        assert_eq!(found, expected);
        let n_counted = Scan::prefix(tree, b"ac").count();
        assert_eq!(n_counted, replica.counts().len());
        let n_bodies = Scan::prefix(tree, b"a~c").count() + Scan::prefix(tree, b"m~").count();
        assert_eq!(n_bodies, 0, "counts and floor fit their rows here");
    }

    /// The number of customers whose timers are indexed before their due time.
    pub(in crate::replica::tests) fn n_filed_early(&self) -> usize {
        let replica = self.replica.lock();
        let indexes = self.heads.keys().filter_map(|customer| {
            let place = Place::of(&CLUSTER_KEY, customer);
            replica.rows.head_index(&place).unwrap()
        });
        indexes.filter(HeadIndex::is_filed_early).count()
    }

    fn check_indexes(&self, replica: &Replica) {
        let heads = self.heads.values();
        let mut due: Vec<_> = heads
            .clone()
            .filter_map(|head| Some((head.next_wake_at()?, place(&head.key))))
            .collect();
        due.sort();
        let middle = due
            .get(due.len() / 2)
            .map_or(Timestamp::EPOCH, |(due_at, _)| *due_at);
        for before in [middle, Timestamp::MAX] {
            let expected: Vec<_> = due
                .iter()
                .filter(|(at, _)| *at <= before)
                .cloned()
                .collect();
            let paged = paged(2, |after| replica.timers_due(after, before, 2).unwrap());
            assert_eq!(paged, expected);
        }
        let mut open: Vec<_> = heads
            .clone()
            .filter(|head| !head.outbox.is_empty())
            .map(|head| place(&head.key))
            .collect();
        open.sort();
        assert_eq!(
            paged(3, |after| replica.open_effects(after, 3).unwrap()),
            open
        );
        let heads = self.heads.values();
        let incidents =
            heads.filter_map(|head| Some((head.incidents.oldest_since()?, head.key.clone())));
        let mut incidents: Vec<_> = incidents.collect();
        incidents.sort();
        assert_eq!(
            paged(2, |after| replica.incident_customers(after, 2).unwrap()),
            incidents
        );
        let letters = self
            .heads
            .values()
            .flat_map(|head| head.incidents.dead_letters.values());
        let sizes = letters.map(|letter| u64::from(letter.size_bytes));
        assert_eq!(
            replica.control().dead_letters.size_bytes,
            sizes.sum::<u64>()
        );
        let commands = self
            .heads
            .values()
            .map(|head| head.incidents.quarantined.len() as u64);
        assert_eq!(replica.control().quarantined.n, commands.sum::<u64>());
    }

    /// Checks that a scan that is resumed every three customers returns all of them, in order.
    fn check_scan(&self) {
        let scanned = paged(3, |after: Option<&Arc<CustomerState>>| {
            let scan = CustomerScan::after(&self.replica, after.map(|state| &state.key));
            let states = scan.map(|customer| customer.unwrap().state().unwrap().unwrap());
            states.take(3).collect()
        });
        let mut expected: Vec<_> = self.heads.values().collect();
        expected.sort_by_key(|head| place(&head.key));
        assert_eq!(Vec::from_iter(scanned.iter().map(Arc::as_ref)), expected);
        // The cache is so small that some slots are indexed, and others are not.
        let projection = Projection::of_conditions().with_traits(|_| true);
        let indexed = CustomerScan::after(&self.replica, None).indexed();
        let indexed = indexed.map(|customer| customer.unwrap().projected(&projection).unwrap());
        let data = |state: &CustomerState| {
            let traits = state.profile.traits.clone();
            (
                state.key.clone(),
                state.stamp,
                traits,
                state.conditions.clone(),
            )
        };
        let people = expected.into_iter().filter(|head| head.is_person());
        assert_eq!(
            Vec::from_iter(indexed.map(|state| data(&state.unwrap()))),
            Vec::from_iter(people.map(data))
        );
        // Caches some customers, so that later reads cover both the cache and the rows.
        self.replica.scan().next_page(self.heads.len() / 2).unwrap();
    }
}

/// Concatenates all pages.
fn paged<T: Clone>(n_max: usize, page: impl Fn(Option<&T>) -> Vec<T>) -> Vec<T> {
    let mut all: Vec<T> = Vec::new();
    loop {
        let found = page(all.last());
        assert!(found.len() <= n_max);
        if found.is_empty() {
            return all;
        }
        all.extend(found);
    }
}
