//! Erasures in slots that move, and the timers of a slot whose key is renewed.

use journey_codec::MoveRecord;
use journey_storage::EncryptedEngine;
use journey_storage::limits::BLOCK_VALUE_SIZE_BYTES_MAX;
use journey_storage::tables::timer_key;
use journey_types::{N_SLOTS, Slot, SlotRange};

use super::*;
use crate::replica::SlotExport;
use crate::replica::rows::HeadIndex;

impl Partition {
    fn journal(&mut self, record: MoveRecord) {
        self.log.push(JournalEntry::Batch(Batch {
            session: SessionId::new(1),
            number: BatchNumber::new(self.log.len() as u64),
            records: vec![Record::Move(Box::new(record))],
        }));
        self.catch_up();
    }

    /// The hashes of the erased customers in all slots, from pages of about `n_max`.
    fn list(&self, step: u64, n_max: usize) -> Vec<u64> {
        let mut slots = BTreeSet::from_iter((0..N_SLOTS).filter_map(Slot::new));
        let mut hashes = Vec::new();
        while !slots.is_empty() {
            let found = Erasures::find_in_slots(&self.replica, &slots, step, n_max);
            let (found, last_slot) = found.unwrap();
            hashes.extend(found.events().by_hash.into_keys());
            slots.retain(|slot| last_slot.is_some_and(|last| *slot > last));
        }
        hashes.sort_unstable();
        hashes
    }
}

fn hashes(numbers: impl IntoIterator<Item = usize>) -> Vec<u64> {
    let hash = |number| hash::of_customer(&KEY, &customer(number));
    Vec::from_iter(BTreeSet::from_iter(numbers.into_iter().map(hash)))
}

#[test]
fn pages_of_slots_list_each_erasure_after_a_step_once() {
    let mut partition = Partition::with(30);
    (0..10).for_each(|number| partition.erase(number));
    let step = partition.pending().n;
    (10..20).for_each(|number| partition.erase(number));
    for n_max in [1, 7, 100] {
        assert_eq!(partition.list(0, n_max), hashes(0..20));
        assert_eq!(partition.list(step, n_max), hashes(10..20));
    }
    let slots = [slot_of(&KEY, &customer(3))].into();
    let (found, _) = Erasures::find_in_slots(&partition.replica, &slots, 0, 100).unwrap();
    assert_eq!(
        Vec::from_iter(found.events().by_hash.into_keys()),
        hashes([3])
    );
}

#[test]
fn finished_and_unfinished_erasures_move_with_their_slots() {
    let (mut source, mut target) = (Partition::with(10), Partition::with(0));
    source.erase(1);
    source.begin_erasure(2);
    let before = Erasures::find(&source.replica).unwrap();
    assert!(before.is_under_way);

    source.journal(MoveRecord::freeze(1, SlotRange::new(0, N_SLOTS).unwrap()));
    let mut export = SlotExport::open(&source.replica, 1).unwrap().unwrap();
    let mut shredded = BTreeSet::new();
    while let Some(record) = export.next_record().unwrap() {
        target.journal(record);
        // A pass between the import and the activation must not skip the steps.
        shredded.extend(target.shred().0.events().by_hash.into_keys());
    }
    assert_eq!(Vec::from_iter(shredded), hashes([1]));
    assert!(Erasures::find(&target.replica).unwrap().is_under_way);
    source.journal(export.release().unwrap());

    assert!(!before.updated(&source.replica).unwrap().is_under_way);
    assert_erased(&source.shred().0, &[]);
    assert_eq!(source.list(0, 100), hashes([]));

    target.states = source.states.clone();
    target.end_erasure(2);
    target.shred();
    assert_eq!(target.list(0, 100), hashes([1, 2]));
    assert!(!target.names(1) && !target.names(2));
}

/// The storage layer reads the time of a customer's timer row from its head row.
#[test]
fn a_key_renewal_finds_the_timer_that_a_head_row_names() {
    let disk = Arc::new(MemoryEngine::without_batch_limit(
        BLOCK_VALUE_SIZE_BYTES_MAX,
    ));
    let engine = EncryptedEngine::for_memory_with_blocks(disk, STATE_VALUE_SIZE_BYTES_MAX);
    let tree = engine.tree("p0").unwrap();
    let (place, at) = (Place::of(&KEY, &customer(0)), Timestamp::from_unix_ms);
    let index = HeadIndex {
        due_at: Some(at(9)),
        filed_at: Some(at(5)),
        ..HeadIndex::of(&CustomerState::new(customer(0)), Lsn::new(3))
    };
    let [named, abandoned] = [5, 9].map(|ms| timer_key(at(ms), &place.in_index()));
    let puts = [
        Put::set(place.head_key(), index.empty_row()),
        Put::set(named.clone(), Vec::new()),
        Put::set(abandoned, Vec::new()),
    ];
    tree.put_ordered(&puts).unwrap();
    engine.renew_keys(0, Some(&[place.head_key()])).unwrap();
    let timers = Scan::prefix(tree.as_ref(), b"t").map(|row| row.unwrap().0);
    assert_eq!(Vec::from_iter(timers), [named]);
}
