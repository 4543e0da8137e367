//! Tests an erasure's read cost, and its completeness after crashes, snapshots and rollbacks.

mod moves;
mod spy;
mod transfers;

use std::sync::Arc;

use bytes::Bytes;
use journey_codec::{Batch, JournalEntry, Record, SessionOpened, Turn};
use journey_customer::identity::{IdentityFact, TombstoneData};
use journey_customer::kernel::{Fact, FactBody};
use journey_storage::limits::STATE_VALUE_SIZE_BYTES_MAX;
use journey_storage::{CrashPoint, Engine, MemoryEngine, Put, Scan, Tree};
use journey_types::{BatchNumber, SessionId, WorkspaceId, slot_of};
use parking_lot::Mutex;

use self::spy::{Calls, Spy};
use super::*;
use crate::replica::place::Place;
use crate::replica::{
    Checkpointer, ReplicaOptions, Shredding, SnapshotReceiver, SnapshotSender, partition_tree,
};

const KEY: ClusterKey = ClusterKey::new([1; 16]);
const PARTITION: PartitionId = PartitionId::new(0);

fn customer(number: usize) -> CustomerKey {
    CustomerKey {
        workspace: WorkspaceId::default_workspace(),
        customer: format!("person-{number}").parse().unwrap(),
    }
}

fn head(number: usize) -> Vec<u8> {
    Place::of(&KEY, &customer(number)).head_key()
}

fn open(disk: &MemoryEngine, calls: &Arc<Mutex<Calls>>) -> SharedReplica {
    let engine = Arc::new(Spy(disk.clone(), Arc::clone(calls)));
    let options = ReplicaOptions {
        partition: PARTITION,
        cluster_key: KEY,
        tree: partition_tree(engine.as_ref(), PARTITION).unwrap(),
        engine,
        row_size_bytes_max: STATE_VALUE_SIZE_BYTES_MAX,
        customers_size_bytes_max: 1 << 20,
    };
    Arc::new(Mutex::new(Replica::open(options).unwrap()))
}

struct Partition {
    disk: MemoryEngine,
    calls: Arc<Mutex<Calls>>,
    replica: SharedReplica,
    log: Vec<JournalEntry>,
    states: BTreeMap<usize, CustomerState>,
}

impl Partition {
    fn with(n_customers: usize) -> Self {
        let (disk, calls) = (
            MemoryEngine::new(STATE_VALUE_SIZE_BYTES_MAX),
            Arc::default(),
        );
        let mut partition = Self {
            replica: open(&disk, &calls),
            disk,
            calls,
            log: vec![JournalEntry::SessionOpened(SessionOpened { opener: 1 })],
            states: BTreeMap::new(),
        };
        for number in 0..n_customers {
            let state = CustomerState::new(customer(number));
            let generation = state.generation;
            partition.states.insert(number, state);
            partition.record(number, FactBody::Created { generation });
        }
        partition.checkpoint();
        partition
    }

    fn record(&mut self, number: usize, body: impl Into<FactBody>) {
        let (state, n_entries) = (self.states.get_mut(&number).unwrap(), self.log.len());
        let fact = Fact {
            sequence: state.last_sequence.next(),
            stamp: Timestamp::from_unix_ms(i64::try_from(n_entries).unwrap()).max(state.stamp),
            body: body.into(),
        };
        journey_customer::kernel::apply(state, &fact);
        let (customer, events) = (customer(number), vec![fact]);
        self.log.push(JournalEntry::Batch(Batch {
            session: SessionId::new(1),
            number: BatchNumber::new(n_entries as u64),
            records: vec![Record::Turn(Turn { customer, events })],
        }));
        self.catch_up();
    }

    fn catch_up(&self) {
        let mut replica = self.replica.lock();
        let n_applied = usize::try_from(replica.applied().get()).unwrap();
        for entry in &self.log[n_applied..] {
            let lsn = replica.applied().next();
            replica.apply(lsn, Some(entry), &Bytes::new()).unwrap();
        }
    }

    fn begin_erasure(&mut self, number: usize) {
        let erasure = Erasure {
            is_tombstone: true,
            forgets_after: Some(self.states[&number].last_sequence),
            ..Erasure::default()
        };
        self.record(number, IdentityFact::ErasureSet(erasure));
    }

    fn end_erasure(&mut self, number: usize) {
        self.record(number, IdentityFact::Forgotten);
        let remains = Arc::new(TombstoneData::of(&self.states[&number]));
        self.record(number, IdentityFact::Pseudonymized(remains));
    }

    fn erase(&mut self, number: usize) {
        self.begin_erasure(number);
        self.end_erasure(number);
    }

    fn checkpoint(&self) {
        Checkpointer.run_to_completion(&self.replica).unwrap();
    }

    fn crash(&mut self, seed: u64) {
        self.disk = self.disk.crash(CrashPoint::Seeded(seed));
        self.replica = open(&self.disk, &self.calls);
        self.catch_up();
    }

    fn pending(&self) -> Erasures {
        Erasures::find_after(&self.replica, u64::MAX).unwrap()
    }

    /// Runs a pass, and returns its erasures and the number of head rows that it read.
    fn shred(&self) -> (Erasures, usize) {
        self.calls.lock().n_heads_read = 0;
        let erasures = self.pending();
        let shredding = Shredding::begin(&self.replica, &erasures).unwrap();
        shredding.finish().unwrap();
        (erasures, self.calls.lock().n_heads_read)
    }

    fn tree(&self) -> Arc<dyn Tree> {
        self.replica.lock().options().tree
    }

    fn last_renewal(&self) -> Option<Vec<Vec<u8>>> {
        self.calls.lock().renewals.last().unwrap().clone()
    }

    fn names(&self, number: usize) -> bool {
        let (tree, id) = (self.tree(), customer(number).customer);
        let mut rows = Scan::prefix(tree.as_ref(), b"").map(Result::unwrap);
        rows.any(|(key, value)| {
            String::from_utf8_lossy(&[key, value].concat()).contains(id.as_str())
        })
    }

    /// Replaces the rows with a snapshot of themselves.
    fn install_snapshot(&self) {
        let mut sender = SnapshotSender::open(&self.replica).unwrap();
        let options = self.replica.lock().options();
        let mut receiver = SnapshotReceiver::open(options).unwrap();
        while let Some(chunk) = sender.next_chunk().unwrap() {
            receiver.take(&chunk).unwrap();
        }
        drop(sender);
        receiver.install_into(&self.replica).unwrap();
    }
}

fn assert_erased(erasures: &Erasures, numbers: &[usize]) {
    let found: BTreeSet<_> = erasures.customers().map(|it| it.customer).collect();
    let expected = numbers.iter().map(|it| customer(*it).pseudonym(&KEY));
    assert_eq!(found, expected.collect());
}

#[test]
fn an_erasure_reads_one_slot_and_decodes_nobody_else() {
    for n_customers in [500, 5_000] {
        let mut partition = Partition::with(n_customers);
        (1..100).for_each(|number| partition.erase(number));
        partition.shred();
        partition.erase(0);
        partition.checkpoint();
        // Decoding any other customer or any earlier tombstone now fails.
        let own = [customer(0), customer(0).pseudonym(&KEY)];
        let own = own.map(|it| Place::of(&KEY, &it).head_key());
        let tree = partition.tree();
        let heads = Scan::prefix(tree.as_ref(), b"s").map(|row| row.unwrap().0);
        let others = heads.filter(|key| !own.contains(key));
        let damage = Vec::from_iter(others.map(|key| Put::set(key, "damaged")));
        tree.put_ordered(&damage).unwrap();
        partition.disk.flush_durable().unwrap();
        partition.crash(0);

        let (erasures, n_heads_read) = partition.shred();
        assert_erased(&erasures, &[0]);
        assert_eq!(partition.last_renewal(), Some(vec![head(0)]));
        assert!(!partition.names(0));
        let slot = |number| slot_of(&KEY, &customer(number));
        let n_neighbors = (1..n_customers).filter(|it| slot(*it) == slot(0)).count();
        assert!(n_heads_read <= n_neighbors + 5, "{n_heads_read} rows read");
        assert!(Erasures::find(&partition.replica).is_err());
    }
}

#[test]
fn a_crash_at_any_stage_leaves_no_row_and_no_key() {
    for (stage, seed) in (0..5).flat_map(|stage| (0..8).map(move |seed| (stage, seed))) {
        let mut partition = Partition::with(10);
        partition.erase(1);
        partition.shred();
        partition.erase(2);
        partition.calls.lock().fails_renewal = stage == 2;
        match stage {
            0 => {}
            1 => partition.checkpoint(),
            2 | 3 => {
                let begun = Shredding::begin(&partition.replica, &partition.pending());
                assert_eq!(begun.is_err(), stage == 2);
            }
            _ => drop(partition.shred()),
        }
        partition.crash(seed);
        partition.shred();
        assert!(!partition.names(2), "stage {stage}, seed {seed}");
        let renewals = partition.calls.lock().renewals.split_off(1);
        let covers = |it: &Option<Vec<_>>| it.as_ref().is_none_or(|it| it.contains(&head(2)));
        assert!(renewals.iter().any(covers), "stage {stage}, seed {seed}");
        assert_erased(&Erasures::find(&partition.replica).unwrap(), &[1, 2]);
    }
}

#[test]
fn a_snapshot_causes_one_scan_and_one_renewal_of_all_keys() {
    let mut partition = Partition::with(200);
    partition.erase(1);
    let outdated = partition.pending();
    partition.erase(2);
    partition.install_snapshot();
    let shredding = Shredding::begin(&partition.replica, &outdated).unwrap();
    shredding.finish().unwrap();

    let (erasures, n_heads_read) = partition.shred();
    assert_erased(&erasures, &[1, 2]);
    assert!(n_heads_read >= 200);
    assert_eq!(partition.last_renewal(), None);

    partition.erase(3);
    partition.checkpoint();
    partition.crash(0);
    let (erasures, n_heads_read) = partition.shred();
    assert_erased(&erasures, &[3]);
    assert_eq!(partition.last_renewal(), Some(vec![head(3)]));
    assert_erased(&Erasures::find(&partition.replica).unwrap(), &[1, 2, 3]);
    let n_heads_read_in_all = partition.calls.lock().n_heads_read;
    assert!(n_heads_read < 10 && n_heads_read_in_all < 30);
}

#[test]
fn erasures_that_an_earlier_release_applied_are_found() {
    let mut partition = Partition::with(10);
    (1..=3).for_each(|number| partition.erase(number));
    let tree = partition.tree();
    let steps = Scan::prefix(tree.as_ref(), b"merased").map(|row| Put::remove(row.unwrap().0));
    let of_second = Vec::from_iter(steps.skip(3).take(3));
    tree.put_ordered(&of_second).unwrap();
    assert_erased(&partition.shred().0, &[1, 2, 3]);
    assert!(!(1..=3).any(|number| partition.names(number)));
}

#[test]
fn an_updated_list_equals_a_new_search() {
    let mut partition = Partition::with(10);
    partition.erase(1);
    partition.begin_erasure(2);
    partition.shred();
    let known = Erasures::find(&partition.replica).unwrap();
    partition.erase(3);
    let identifiers = vec![customer(3).pseudonym(&KEY).customer];
    let named = BTreeMap::new();
    partition.record(4, IdentityFact::Redacted { identifiers, named });
    let (pass, _) = partition.shred();
    let hashes = [3, 4].map(|it| hash::of_customer(&KEY, &customer(it)));
    assert_eq!(
        BTreeSet::from_iter(pass.events().by_hash.into_keys()),
        hashes.into()
    );
    assert!(partition.last_renewal().unwrap().contains(&head(4)));

    let known = known.updated(&partition.replica).unwrap();
    assert!(known.is_under_way);
    partition.end_erasure(2);
    let known = known.updated(&partition.replica).unwrap();
    assert!(!known.is_under_way);
    let expected = Vec::from_iter(Erasures::find(&partition.replica).unwrap().customers());
    assert_eq!(Vec::from_iter(known.customers()), expected);
    assert_eq!(expected.len(), 4);
}
