//! Seeded tests of identities across partitions, with real cores and replicas. Partitions crash
//! before and after commits, and relays lose and duplicate messages.

mod retirement;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use bytes::Bytes;
use journey_codec::{decode_entry, decode_relay_message, encode_relay_message};
use journey_customer::kernel::{Command, CustomerState, RelayBody, RelayMessage, decide};
use journey_customer::messaging::DeliverySettings;
use journey_customer::profile::IngestMode;
use journey_customer::reporting::JourneyCounts;
use journey_model::Catalog;
use journey_storage::limits::STATE_VALUE_SIZE_BYTES_MAX;
use journey_storage::{CrashPoint, EncryptedEngine, Engine, MemoryEngine, Scan, Table};
use journey_types::{
    ClusterKey, CustomerEvent, CustomerKey, Lsn, PartitionId, TimeSpan, Timestamp, Value,
    WorkspaceId,
};
use parking_lot::Mutex;

use super::{catalog, start};
use crate::{
    Answer, Checkpointer, CoreOptions, Erasures, Input, MemoryBounds, Output, PartitionCore,
    ProposeResult, Replica, ReplicaOptions, SharedReplica, Shredding, TicketId,
};

const SHOP: &str = "
identity: house
verified: [app]
---
segment: regular
when: history.count('seen') >= 3
---
journey: visit
entry: [ { event: seen } ]
key: event.id
steps:
  wait: { delay: 20s, next: note }
  note: { emit: { event: noted }, next: end }
";

const IDS: [&str; 6] = ["anonymous:0", "anonymous:1", "device:2", "ann", "bob", "cy"];
const KEY: ClusterKey = ClusterKey::new([1; 16]);

struct Partition {
    disk: Arc<MemoryEngine>,
    /// The in-memory keys are the same after each crash, so an encrypted run must not rotate them.
    is_encrypted: bool,
    log: Vec<Bytes>,
    replica: SharedReplica,
    core: PartitionCore,
}

impl Partition {
    fn open(disk: MemoryEngine, log: Vec<Bytes>, is_encrypted: bool) -> Self {
        let disk = Arc::new(disk);
        let engine: Arc<dyn Engine> = if is_encrypted {
            Arc::new(EncryptedEngine::for_memory(
                disk.clone(),
                STATE_VALUE_SIZE_BYTES_MAX,
            ))
        } else {
            disk.clone()
        };
        let (partition, tree) = (PartitionId::new(0), engine.tree("p0").unwrap());
        let options = ReplicaOptions {
            partition,
            cluster_key: KEY,
            engine,
            tree,
            row_size_bytes_max: STATE_VALUE_SIZE_BYTES_MAX,
            customers_size_bytes_max: 1 << 20,
        };
        let mut replica = Replica::open(options).unwrap();
        for (index, entry) in (1..)
            .zip(&log)
            .skip(usize::try_from(replica.checkpoint_index().get()).unwrap())
        {
            replica
                .apply(
                    Lsn::new(index),
                    Some(&decode_entry(entry).unwrap()),
                    &Bytes::new(),
                )
                .unwrap();
        }
        let replica = Arc::new(Mutex::new(replica));
        let options = CoreOptions {
            decide,
            cluster_key: KEY,
            former_incarnations: [].into(),
            hosted_customers_max: 100,
            memory: MemoryBounds::default(),
            opener_seed: log.len() as u64,
            clock_step_max: None,
            delivery: DeliverySettings::default(),
            n_partitions: 3,
        };
        Self {
            disk,
            is_encrypted,
            log,
            core: PartitionCore::new(options, Box::new(Arc::clone(&replica))),
            replica,
        }
    }

    fn of_log(log: Vec<Bytes>) -> Self {
        Self::open(MemoryEngine::new(2 * STATE_VALUE_SIZE_BYTES_MAX), log, true)
    }
}

struct Simulation {
    catalog: Arc<Catalog>,
    partitions: [Partition; 3],
    senders: BTreeSet<CustomerKey>,
    /// The messages that the relays of former leaders still hold.
    stale: Vec<RelayMessage>,
    now: Timestamp,
    chance: u64,
    is_calm: bool,
}

fn key(id: &str) -> CustomerKey {
    CustomerKey {
        workspace: WorkspaceId::default_workspace(),
        customer: id.parse().unwrap(),
    }
}

fn partition_of(id: &str) -> usize {
    IDS.iter().position(|it| *it == id).unwrap() % 3
}

impl Simulation {
    fn new(seed: u64, is_encrypted: bool) -> Self {
        let disk = || MemoryEngine::new(2 * STATE_VALUE_SIZE_BYTES_MAX);
        let mut world = Self {
            catalog: catalog(SHOP),
            partitions: [(); 3].map(|()| Partition::open(disk(), Vec::new(), is_encrypted)),
            senders: BTreeSet::new(),
            stale: Vec::new(),
            now: start(),
            chance: seed,
            is_calm: false,
        };
        (0..3).for_each(|at| drop(world.run(at, world.lead())));
        world
    }

    fn shred(&self, at: usize) {
        let replica = &self.partitions[at].replica;
        let shredding = Shredding::begin(replica, &Erasures::find(replica).unwrap());
        shredding.unwrap().finish().unwrap();
    }

    fn draw(&mut self, n: usize) -> usize {
        self.chance = xxhash_rust::xxh3::xxh3_64(&self.chance.to_be_bytes());
        usize::try_from(self.chance % n as u64).unwrap()
    }

    fn fails(&mut self, one_in: usize) -> bool {
        !self.is_calm && self.draw(one_in) == 0
    }

    fn lead(&self) -> VecDeque<Input> {
        [
            Input::CatalogOffered(Arc::clone(&self.catalog)),
            Input::LeadershipGained,
        ]
        .into()
    }

    /// Returns the answers, unless the partition crashes.
    fn run(&mut self, at: usize, mut inputs: VecDeque<Input>) -> Vec<Answer> {
        let mut answered = Vec::new();
        while let Some(input) = inputs.pop_front() {
            for output in self.partitions[at].core.handle(input, self.now) {
                let (is_cut, is_lost) = (self.fails(60), self.fails(2));
                let partition = &mut self.partitions[at];
                match output {
                    _ if is_cut && is_lost => {}
                    Output::Propose {
                        proposal,
                        entry,
                        encoded,
                    } => {
                        partition.log.push(encoded);
                        let lsn = Lsn::new(partition.log.len() as u64);
                        partition
                            .replica
                            .lock()
                            .apply_decided(lsn, &entry, &Bytes::new())
                            .unwrap();
                        inputs.push_back(Input::Proposed {
                            proposal,
                            result: ProposeResult::Applied { lsn },
                        });
                    }
                    Output::ConfirmLeadership(confirmation) => {
                        inputs.push_back(Input::LeadershipConfirmed {
                            confirmation,
                            leads: true,
                        })
                    }
                    Output::Reply { answers, .. } => answered = answers,
                    Output::RelayMessages(sender, _) => drop(self.senders.insert(sender)),
                    Output::WakeAt(due) if due <= self.now => inputs.push_back(Input::Wake),
                    Output::Stopped { reason, .. } => panic!("{reason}"),
                    _ => {}
                }
                if is_cut {
                    *partition = Partition::open(
                        partition.disk.crash(CrashPoint::Seeded(self.chance)),
                        std::mem::take(&mut partition.log),
                        partition.is_encrypted,
                    );
                    self.senders
                        .retain(|it| partition_of(it.customer.as_str()) != at);
                    inputs = self.lead();
                    break;
                }
            }
        }
        answered
    }

    /// How many of the commands are known to have taken effect.
    fn submit(&mut self, id: &str, commands: Vec<Command>) -> usize {
        let commands = commands.into_iter().map(|it| (key(id), it)).collect();
        let ticket = TicketId(self.draw(usize::MAX) as u64);
        let answers = self.run(
            partition_of(id),
            [Input::Submit {
                ticket,
                commands,
                order: None,
            }]
            .into(),
        );
        assert!(
            !format!("{answers:?}").contains("Quarantined"),
            "{answers:?}"
        );
        answers
            .iter()
            .take_while(|it| matches!(it, Answer::Done { .. }))
            .count()
    }

    fn ask(&mut self, id: &str, body: RelayBody) {
        self.submit(
            id,
            vec![RelayMessage::request(&key(id).customer, body).into()],
        );
    }

    fn event(
        &self,
        id: &str,
        name: &str,
        number: usize,
        properties: BTreeMap<String, Value>,
    ) -> CustomerEvent {
        CustomerEvent {
            customer: key(id),
            source: "app".parse().unwrap(),
            id: format!("e{number}").parse().unwrap(),
            name: name.parse().unwrap(),
            occurred_at: self.now,
            channel: None,
            device: None,
            properties,
        }
    }

    fn send(&mut self, id: &str, name: &str, number: usize, properties: BTreeMap<String, Value>) {
        let event = self.event(id, name, number, properties);
        while self.submit(id, vec![Command::ingest(event.clone(), IngestMode::Live)]) == 0
            || self.fails(4)
        {
            self.tick();
        }
    }

    fn tick(&mut self) {
        self.now = self.now.plus(TimeSpan::from_ms(700));
        let at = self.draw(3);
        self.run(at, [Input::Wake].into());
        Checkpointer.step(&self.partitions[at].replica).unwrap();
        if self.fails(3) && !self.stale.is_empty() {
            let drawn = self.draw(self.stale.len());
            let message = self.stale.swap_remove(drawn);
            self.submit(message.to.clone().as_str(), vec![message.into()]);
        }
        for sender in std::mem::take(&mut self.senders) {
            let from = sender.customer.as_str();
            let queues = self.partitions[partition_of(from)]
                .replica
                .lock()
                .relay_messages(&sender)
                .unwrap();
            for (to, messages) in queues {
                self.stale.extend(messages.iter().cloned());
                if !self.fails(2) {
                    let n = self.submit(
                        to.customer.as_str(),
                        messages
                            .iter()
                            .map(|it| {
                                decode_relay_message(&encode_relay_message(it))
                                    .unwrap()
                                    .into()
                            })
                            .collect(),
                    );
                    self.ask(
                        from,
                        RelayBody::Delivered {
                            numbers: messages[..n].iter().map(|it| it.number).collect(),
                        },
                    );
                }
            }
        }
    }

    fn states(&self) -> Vec<Arc<CustomerState>> {
        IDS.iter()
            .filter_map(|id| {
                self.partitions[partition_of(id)]
                    .replica
                    .lock()
                    .customer(&key(id))
                    .unwrap()
            })
            .collect()
    }
}

#[test]
fn no_event_is_lost_or_doubled_and_no_step_taken_twice() {
    if !journey_test_env::long_tests_wanted() {
        return;
    }
    for seed in 0..30 {
        let mut world = Simulation::new(seed, true);
        let mut n_seen = 0;
        for number in 0..120 {
            let (id, other) = (IDS[world.draw(6)], IDS[world.draw(6)]);
            match world.draw(10) {
                0 => world.ask(
                    id,
                    RelayBody::merge(&key(id).customer, &key(other).customer),
                ),
                1 | 2 => world.ask(id, RelayBody::Split),
                3 => world.send(
                    id,
                    "alias",
                    number,
                    [("previous_id".to_owned(), Value::text(IDS[number % 3]))].into(),
                ),
                _ => {
                    world.send(id, "seen", number, BTreeMap::new());
                    n_seen += 1;
                }
            }
            world.tick();
        }
        world.is_calm = true;
        (0..120).for_each(|_| world.tick());

        expect_each_once(&world, n_seen, seed);
    }
}

#[test]
fn no_row_names_who_is_erased_and_every_replica_knows_that_she_is() {
    let mut n_erased = 0;
    for seed in 0..30 {
        let mut world = Simulation::new(seed, false);
        for number in 0..100 {
            let (id, other) = (IDS[world.draw(6)], IDS[world.draw(6)]);
            match world.draw(10) {
                0 | 1 => world.ask(
                    id,
                    RelayBody::merge(&key(id).customer, &key(other).customer),
                ),
                2 => world.ask(id, RelayBody::Split),
                3 => world.ask(id, RelayBody::Erase),
                4 | 5 => world.ask(id, RelayBody::Readmit),
                6 => world.shred(number % 3),
                _ => {
                    let event = world.event(id, "seen", number, BTreeMap::new());
                    world.submit(id, vec![Command::ingest(event, IngestMode::Live)]);
                }
            }
            world.tick();
        }
        world.is_calm = true;
        (0..120).for_each(|_| world.tick());
        for (at, partition) in world.partitions.iter().enumerate() {
            world.shred(at);
            let rows = partition.disk.tree("p0").unwrap();
            let heads: Vec<_> = Scan::prefix(rows.as_ref(), b"")
                .map(|it| it.unwrap().0)
                .collect();
            let again = Partition::of_log(partition.log.clone());
            let (mut replica, mut again) = (partition.replica.lock(), again.replica.lock());
            assert_eq!(
                replica.state_hash().unwrap(),
                again.state_hash().unwrap(),
                "seed {seed}"
            );
            for id in IDS.into_iter().filter(|id| partition_of(id) == at) {
                let state = replica.customer(&key(id)).unwrap();
                assert_eq!(state, again.customer(&key(id)).unwrap(), "seed {seed}");
                if state.is_some_and(|it| it.identity.erasure.is_tombstone) {
                    n_erased += 1;
                    let address = Table::Customer
                        .key()
                        .address(&key(id))
                        .finish()
                        .split_off(1);
                    let names = |row: &Vec<u8>| row.windows(address.len()).any(|it| it == address);
                    assert!(!heads.iter().any(names), "seed {seed}: {id}");
                }
            }
        }
    }
    assert!(n_erased > 30, "{n_erased}");
}

fn expect_each_once(world: &Simulation, n_seen: u64, seed: u64) {
    let (states, mut counts) = (world.states(), JourneyCounts::default());
    assert!(
        states.iter().all(|it| it.identity.outgoing.is_empty()
            && it
                .identity
                .link
                .as_ref()
                .is_none_or(|link| !link.is_leaving)),
        "seed {seed}"
    );
    for partition in &world.partitions {
        let mut replica = partition.replica.lock();
        replica.counts().values().for_each(|it| counts.add(it));
        assert_eq!(
            replica.state_hash().unwrap(),
            Partition::of_log(partition.log.clone())
                .replica
                .lock()
                .state_hash()
                .unwrap(),
            "seed {seed}"
        );
    }
    let n_counted: u64 = states
        .iter()
        .flat_map(|it| it.history.values())
        .map(|it| it.n_events)
        .sum();
    assert_eq!(
        [
            n_counted,
            counts.entered,
            counts.emitted["noted"],
            counts.completed
        ],
        [n_seen; 4],
        "seed {seed}"
    );
    assert!(
        counts.n_moved_in > 0 && counts.n_moved_in == counts.n_moved_out,
        "seed {seed}"
    );
}
