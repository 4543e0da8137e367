//! The encrypted engine against the contract, against a plain map whose keys name customers, and
//! what lies in the one below it.

use std::collections::BTreeMap;
use std::ops::Bound::Unbounded;

use journey_types::{ClusterKey, CustomerId, CustomerKey, Slot, Timestamp, WorkspaceId};
use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::conformance::{self, Fixture, VALUE_SIZE_BYTES_MAX};
use crate::engine::is_empty_range;
use crate::keys::prefix_bounds;
use crate::limits::ENCRYPTED_ROW_OVERHEAD_BYTES;
use crate::memory::{CrashPoint, MemoryEngine};
use crate::scan::Scan;
use crate::tables::{IndexPlace, incident_key, outbox_key, timer_key};

const SAID: &[u8] = b"she lives here";
/// In every customer's id, and so long that no encrypted bytes hold it by chance.
const IN_EVERY_ID: &[u8] = b"@example.org";
const CLUSTER_KEY: ClusterKey = ClusterKey::new([7; 16]);

fn below() -> MemoryEngine {
    MemoryEngine::new(VALUE_SIZE_BYTES_MAX + ENCRYPTED_ROW_OVERHEAD_BYTES)
}

fn encrypted(below: &MemoryEngine, holds_earlier: bool) -> EncryptedEngine {
    let engine = Arc::new(below.clone());
    let keys = EncryptionKeys::for_memory();
    EncryptedEngine::new(engine, keys, VALUE_SIZE_BYTES_MAX, holds_earlier)
}

struct EncryptedFixture(MemoryEngine);

impl Fixture for EncryptedFixture {
    fn open(&self) -> Result<Arc<dyn Engine>, StorageError> {
        Ok(Arc::new(encrypted(&self.0, false)))
    }
}

#[test]
fn encrypted_database_holds_the_contract() {
    conformance::holds_the_contract(|| EncryptedFixture(below()));
}

fn customer(number: u8) -> CustomerKey {
    // Texts that begin alike, and more customers than one in a workspace.
    let workspace = ["shop", "shops"][usize::from(number % 2)];
    let customer = format!("ann{}@example.org", "n".repeat(usize::from(number / 2)));
    CustomerKey {
        workspace: WorkspaceId::new(workspace).unwrap(),
        customer: CustomerId::new(customer).unwrap(),
    }
}

/// A row of some table; few enough that calls meet, and several customers in a slot.
fn key_of_row(kind: u8, number: u8, part: u8) -> Vec<u8> {
    let customer = customer(number);
    let slot = Slot::new(u16::from(number % 3)).unwrap();
    let at = Timestamp::from_unix_ms(i64::from(part));
    let place = IndexPlace::of(&CLUSTER_KEY, &customer);
    let of_parts = |table: Table| {
        let key = table.customer_key(slot, &customer);
        key.u64(u64::from(part)).finish()
    };
    match kind {
        0 => Table::Customer.customer_key(slot, &customer).finish(),
        1 => of_parts(Table::CustomerPart),
        2 => of_parts(Table::Dedupe),
        3 => of_parts(Table::Timeline),
        4 => incident_key(at, &customer),
        5 => outbox_key(&place),
        6 => timer_key(at, &place),
        7 => Table::Aggregate.key().u64(u64::from(part)).finish(),
        _ => Table::Control.key().u64(u64::from(part)).finish(),
    }
}

fn key() -> impl Strategy<Value = Vec<u8>> {
    (0..9_u8, 0..8_u8, 0..3_u8).prop_map(|(kind, number, part)| key_of_row(kind, number, part))
}

/// Some key, the beginning of one, or what lies behind all with that beginning.
fn bound() -> impl Strategy<Value = Bound<Vec<u8>>> {
    let cut = (key(), any::<prop::sample::Index>(), 0..4_u8);
    let cut = cut.prop_map(|(mut key, end, kind)| {
        key.truncate(end.index(key.len()) + 1);
        match kind {
            0 => Bound::Included(key),
            1 => Bound::Excluded(key),
            _ => prefix_bounds(&key).1,
        }
    });
    prop_oneof![
        1 => Just(Unbounded),
        3 => key().prop_map(Bound::Included),
        3 => key().prop_map(Bound::Excluded),
        6 => cut,
    ]
}

#[derive(Debug, Clone)]
enum Call {
    Put(Vec<(Vec<u8>, Option<u8>)>),
    Range(Bound<Vec<u8>>, Bound<Vec<u8>>, usize),
    /// Goes on behind the last of these, whatever was written since.
    Next(usize),
    /// All rows that begin as this one does, a page at a time.
    Prefix(Vec<u8>, prop::sample::Index),
    /// Moves some of what an earlier release stored.
    Move,
    /// Loses what was not flushed, all of it or a part.
    Crash(u64),
}

fn call() -> impl Strategy<Value = Call> {
    prop_oneof![
        4 => vec((key(), any::<Option<u8>>()), 1..12).prop_map(Call::Put),
        4 => (bound(), bound(), 0..30_usize).prop_map(|(from, to, max)| Call::Range(from, to, max)),
        6 => (1..5_usize).prop_map(Call::Next),
        2 => (key(), any::<prop::sample::Index>()).prop_map(|(key, end)| Call::Prefix(key, end)),
        1 => Just(Call::Move),
        1 => any::<u64>().prop_map(Call::Crash),
    ]
}

type Map = BTreeMap<Vec<u8>, Vec<u8>>;

fn rows_of(map: &Map, from: Bound<&[u8]>, to: Bound<&[u8]>, rows_max: usize) -> Vec<Row> {
    if is_empty_range(from, to) {
        return Vec::new();
    }
    let rows = map.range::<[u8], _>((from, to)).take(rows_max);
    rows.map(|(key, value)| (key.clone(), value.clone()))
        .collect()
}

/// Rows without a slot as if they were moved: where they stand until then is told by another test.
fn all_moved(rows: Vec<Row>) -> Map {
    let moved = rows.into_iter().map(|(key, value)| {
        let of = |table: Table, at: usize| {
            let mut reader = table.read(&key).ok()?;
            (at > 1).then(|| reader.timestamp()).transpose().ok()?;
            let customer = reader.index_place().ok()?.customer;
            let place = IndexPlace::of(&CLUSTER_KEY, &customer);
            Some([&key[..at], &place.slot_bytes(), &key[at + 2..]].concat())
        };
        let moved = of(Table::Timer, 9).or_else(|| of(Table::Outbox, 1));
        (moved.unwrap_or(key), value)
    });
    moved.collect()
}

/// The row as an earlier release stored it: format 2 encrypted some tables, format 1 none.
fn earlier_row(key: &[u8], value: u8) -> Put {
    let Some(table) = table_of(key) else {
        return Put::set(key, [value]);
    };
    let earlier = earlier_key(table, key);
    let is_encrypted = [Table::Customer, Table::CustomerPart, Table::Timeline].contains(&table);
    if !is_encrypted || value.is_multiple_of(2) {
        return Put::set(earlier, [value]);
    }
    let keys = EncryptionKeys::for_memory();
    let address = earlier_address(table, &earlier).unwrap();
    let encryption_key = keys.customer(&keys.hash(address)).unwrap();
    let value = encryption_key.encrypt(&earlier, &[value]);
    Put::set(earlier, value)
}

fn lies_below(engine: &MemoryEngine, text: &[u8]) -> bool {
    let rows = engine.tree("p1").unwrap();
    let rows = rows.range(Unbounded, Unbounded, usize::MAX).unwrap();
    let holds = |bytes: &[u8]| bytes.windows(text.len()).any(|part| part == text);
    rows.iter().any(|(key, value)| holds(key) || holds(value))
}

proptest! {
    #[test]
    fn rows_are_those_of_a_map_whose_keys_name_customers(
        calls in vec(call(), 1..40),
        has_blocks: bool,
    ) {
        let below = below();
        let engine = if has_blocks { EncryptedEngine::for_memory_with_blocks(Arc::new(below.clone()), 1) } else { encrypted(&below, false) };
        let tree = engine.tree("p1").unwrap();
        let mut map = Map::new();
        let mut last = None;
        for call in calls {
            match call {
                Call::Put(rows) => put(tree.as_ref(), &mut map, &rows),
                Call::Next(rows_max) => {
                    let from = last.as_deref().map_or(Unbounded, Bound::Excluded);
                    let found = tree.range(from, Unbounded, rows_max).unwrap();
                    prop_assert_eq!(&found, &rows_of(&map, from, Unbounded, rows_max));
                    last = found.into_iter().next_back().map(|(key, _)| key);
                }
                Call::Range(from, to, rows_max) => {
                    let (from, to) = (from.as_ref(), to.as_ref());
                    let (from, to) = (from.map(Vec::as_slice), to.map(Vec::as_slice));
                    let found = tree.range(from, to, rows_max).unwrap();
                    prop_assert_eq!(found, rows_of(&map, from, to, rows_max));
                }
                Call::Prefix(key, end) => {
                    let prefix = &key[..=end.index(key.len())];
                    let (from, to) = prefix_bounds(prefix);
                    let scan = Scan::by_pages_of(2, tree.as_ref(), from, to);
                    let found: Result<Vec<Row>, _> = scan.collect();
                    let expected = map.iter().filter(|(key, _)| key.starts_with(prefix));
                    let expected = expected.map(|(key, value)| (key.clone(), value.clone()));
                    prop_assert_eq!(found.unwrap(), expected.collect::<Vec<_>>());
                }
                Call::Move | Call::Crash(_) => {}
            }
            for (key, value) in &map {
                let found = tree.get(key).unwrap();
                prop_assert_eq!(found.as_ref(), Some(value));
            }
        }
        prop_assert!(!lies_below(&below, IN_EVERY_ID));
    }

    #[test]
    fn what_an_earlier_release_stored_is_there_whole_while_it_is_moved_and_written(
        // No plain value begins as an encrypted one does.
        first in vec((key(), 9..u8::MAX), 1..40),
        calls in vec(call(), 1..40),
    ) {
        let mut below = below();
        let plain = below.tree("p1").unwrap();
        let mut map = Map::new();
        for (key, value) in first {
            plain.put_ordered(&[earlier_row(&key, value)]).unwrap();
            map.insert(key, vec![value]);
        }
        below.flush_durable().unwrap();
        let directory = tempfile::tempdir().unwrap();
        let mark = directory.path().join("UNSEALED");
        std::fs::write(&mark, "").unwrap();
        let mut engine = encrypted(&below, true);
        let mut pass = EncryptionPass::new(engine.clone(), CLUSTER_KEY, mark.clone());
        for call in calls {
            match call {
                Call::Put(rows) => {
                    put(engine.tree("p1").unwrap().as_ref(), &mut map, &rows);
                    engine.flush_durable().unwrap();
                }
                Call::Move => {
                    pass.step().unwrap();
                }
                Call::Crash(seed) => {
                    below = below.crash(CrashPoint::Seeded(seed));
                    engine = encrypted(&below, mark.exists());
                    pass = EncryptionPass::new(engine.clone(), CLUSTER_KEY, mark.clone());
                }
                Call::Range(..) | Call::Next(_) | Call::Prefix(..) => {}
            }
            let tree = engine.tree("p1").unwrap();
            let found = Scan::by_pages_of(3, tree.as_ref(), Unbounded, Unbounded);
            let found: Result<Vec<Row>, _> = found.collect();
            prop_assert_eq!(&all_moved(found.unwrap()), &map);
            for from in 0..4 {
                let heads = map.keys().filter_map(|key| Table::Customer.read(key).ok());
                let slots = heads.map(|mut key| key.u16().unwrap());
                let expected = slots.filter(|slot| *slot >= from).min();
                prop_assert_eq!(tree.first_slot_from(from).unwrap(), expected);
            }
            for (key, value) in &map {
                let found = tree.get(key).unwrap();
                prop_assert_eq!(found.as_ref(), Some(value));
            }
        }
        while pass.step().unwrap() {}
        prop_assert!(!mark.exists() && !lies_below(&below, IN_EVERY_ID));
        let tree = engine.tree("p1").unwrap();
        let found = tree.range(Unbounded, Unbounded, usize::MAX).unwrap();
        prop_assert_eq!(found.into_iter().collect::<Map>(), map);
    }
}

fn put(tree: &dyn Tree, map: &mut Map, rows: &[(Vec<u8>, Option<u8>)]) {
    let puts = rows.iter().map(|(key, value)| Put {
        key: key.clone(),
        value: value.map(|value| vec![value]),
    });
    tree.put_ordered(&puts.collect::<Vec<_>>()).unwrap();
    for (key, value) in rows {
        match value {
            Some(value) => map.insert(key.clone(), vec![*value]),
            None => map.remove(key),
        };
    }
}

#[test]
fn what_belongs_to_a_customer_is_read_only_through_the_keys() {
    let below = below();
    let engine = encrypted(&below, false);
    let tree = engine.tree("p1").unwrap();
    let rows = (0..9).map(|kind| Put::set(key_of_row(kind, 2, 1), SAID));
    let rows: Vec<Put> = rows.take(8).collect();
    tree.put_ordered(&rows).unwrap();
    tree.apply_atomic(&rows[..1]).unwrap();
    for text in [SAID, IN_EVERY_ID, b"shop"] {
        assert!(!lies_below(&below, text));
    }
    // A row of one customer under the key of another.
    let plain = below.tree("p1").unwrap();
    let place = |number| {
        let key = key_of_row(0, number, 0);
        let row = CustomerRow::read(Table::Customer, &key).unwrap();
        row.stored(&engine.keys.hash(row.address))
    };
    let moved = plain.get(&place(2)).unwrap().unwrap();
    plain.put_ordered(&[Put::set(place(3), moved)]).unwrap();
    let error = tree.get(&key_of_row(0, 3, 0)).unwrap_err();
    assert!(
        error
            .to_string()
            .contains("cannot be decrypted with its key"),
        "{error}"
    );
}

#[test]
fn rows_that_nobody_has_moved_stand_before_those_with_a_slot() {
    let below = below();
    let plain = below.tree("p1").unwrap();
    let timer = |number, ms| {
        let place = IndexPlace::of(&CLUSTER_KEY, &customer(number));
        timer_key(Timestamp::from_unix_ms(ms), &place)
    };
    let earlier = [timer(0, 5), timer(2, 5), timer(4, 6)];
    let puts = earlier
        .iter()
        .map(|key| Put::set(earlier_key(Table::Timer, key), b""));
    plain.put_ordered(&puts.collect::<Vec<_>>()).unwrap();
    let engine = encrypted(&below, true);
    let tree = engine.tree("p1").unwrap();
    tree.put_ordered(&[Put::set(timer(6, 5), b"")]).unwrap();
    // Page by page, each behind the last row of the one before.
    let (from, to) = prefix_bounds(b"t");
    let scan = Scan::by_pages_of(1, tree.as_ref(), from, to);
    let customers = scan.map(|row| {
        let (key, _) = row.unwrap();
        let mut reader = Table::Timer.read(&key).unwrap();
        let at = reader.timestamp().unwrap().unix_ms();
        (at, reader.index_place().unwrap().customer)
    });
    let expected = [(5, 0), (5, 2), (5, 6), (6, 4)].map(|(at, number)| (at, customer(number)));
    assert_eq!(customers.collect::<Vec<_>>(), expected);
}

/// Checks during a tree removal that the lock of all reads and writes is free. Otherwise a key
/// renewal would wait for the lock, and every partition would queue behind the renewal.
#[derive(Debug)]
struct RemovalProbe(MemoryEngine, Arc<RwLock<()>>);

impl Engine for RemovalProbe {
    fn tree(&self, name: &str) -> Result<Arc<dyn Tree>, StorageError> {
        self.0.tree(name)
    }

    fn tree_names(&self) -> Vec<String> {
        self.0.tree_names()
    }

    fn remove_tree(&self, name: &str) -> Result<bool, StorageError> {
        assert!(!self.1.is_locked(), "the removal holds the shared lock");
        self.0.remove_tree(name)
    }

    fn flush_durable(&self) -> Result<(), StorageError> {
        self.0.flush_durable()
    }

    fn size_bytes(&self) -> Result<u64, StorageError> {
        self.0.size_bytes()
    }

    fn verify(&self) -> Result<(), StorageError> {
        self.0.verify()
    }
}

#[test]
fn removing_a_tree_does_not_hold_the_lock_of_other_partitions() {
    let disk = below();
    let mut engine = encrypted(&disk, false);
    engine.engine = Arc::new(RemovalProbe(disk, Arc::clone(&engine.writing)));
    let tree = engine.tree("p3").unwrap();
    tree.put_ordered(&[Put::set(b"m".to_vec(), "row")]).unwrap();
    assert!(engine.remove_tree("p3").unwrap());
}
