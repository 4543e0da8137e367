//! Slot moves between two cores with real replicas.

mod distant_timers;
mod examples;
mod limits;
mod operations;
mod schedule_edits;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use bytes::Bytes;
use journey_codec::{MoveRecord, MoveStep};
use journey_customer::kernel::{Command, Reply};
use journey_customer::messaging::DeliverySettings;
use journey_customer::reporting::JourneyCounts;
use journey_model::{Catalog, PublishedDocument, Source, check};
use journey_storage::limits::{BLOCK_VALUE_SIZE_BYTES_MAX, STATE_VALUE_SIZE_BYTES_MAX};
use journey_storage::{EncryptedEngine, Engine, MemoryEngine};
use journey_types::{
    CatalogRevision, CustomerKey, N_SLOTS, PartitionId, SlotRange, TimeSpan, Timestamp, slot_of,
};
use parking_lot::Mutex;

use super::harness::{CLUSTER_KEY, catalog, catalog_of, ingest, key};
use crate::limits::IMPORT_ID_SEGMENTS_MAX;
use crate::{
    Answer, Applier, CheckpointProgress, Checkpointer, Committed, CoreOptions, CustomerScan,
    EntryForm, Input, MemoryBounds, Output, PartitionCore, ProposeResult, Refusal, Replica,
    ReplicaOptions, SharedReplica, SlotExport, SnapshotSender, TicketId,
};

const UPPER_HALF: SlotRange = SlotRange::new(N_SLOTS / 2, N_SLOTS).unwrap();
const N_CUSTOMERS: usize = 40;
/// Partition 0 starts with all slots, and partition 1 with none.
const N_FOUNDED: u32 = 1;

/// A leader whose proposals are applied at once.
struct Partition {
    core: PartitionCore,
    replica: SharedReplica,
    applier: Applier,
    journal: Vec<Committed>,
    now: Timestamp,
    n_tickets: u64,
    n_dispatched: usize,
    answers: BTreeMap<TicketId, Vec<Answer>>,
    steps: BTreeMap<TicketId, Result<(), Refusal>>,
}

/// A catalog with one journey that every scheduled run enters and completes.
fn scheduled(schedule: &str, published_at: Option<Timestamp>) -> Input {
    let yaml = format!(
        "journey: news
entry: [ {{ schedule: '{schedule}' }} ]
reentry: {{ concurrent: 100 }}
steps: {{ tell: {{ update: {{ traits.told: true }} }} }}"
    );
    let mut catalog = Catalog::clone(&catalog_of(&yaml, 2));
    for versions in Arc::make_mut(&mut catalog.journeys).values_mut() {
        versions.scheduled_since = published_at;
    }
    Input::CatalogOffered(Arc::new(catalog))
}

/// A version of the journey of [`scheduled`], with any trigger.
fn version_with(trigger: &str, version: u32) -> PublishedDocument {
    let yaml = format!(
        "journey: news
entry: [ {{ {trigger} }} ]
steps: {{ tell: {{ update: {{ traits.told: true }} }} }}"
    );
    let mut report = check(&[Source::new("test", yaml.as_str())], &Catalog::default());
    let document = report.documents.remove(0);
    PublishedDocument {
        kind: document.kind,
        id: document.id,
        version,
        hash: document.hash,
        source_name: document.source_name,
        source: document.source,
    }
}

impl Partition {
    fn new(number: u32) -> Self {
        let disk = Arc::new(MemoryEngine::without_batch_limit(
            BLOCK_VALUE_SIZE_BYTES_MAX,
        ));
        let engine = EncryptedEngine::for_memory_with_blocks(disk, STATE_VALUE_SIZE_BYTES_MAX);
        let replica = Replica::open(ReplicaOptions {
            partition: PartitionId::new(number),
            cluster_key: CLUSTER_KEY,
            tree: engine.tree(&format!("p{number}")).unwrap(),
            engine: Arc::new(engine),
            row_size_bytes_max: STATE_VALUE_SIZE_BYTES_MAX,
            customers_size_bytes_max: 16 << 20,
        });
        let replica = Arc::new(Mutex::new(replica.unwrap()));
        replica.lock().init_slots(N_FOUNDED);
        let options = CoreOptions {
            decide: journey_customer::kernel::decide,
            cluster_key: CLUSTER_KEY,
            former_incarnations: [].into(),
            hosted_customers_max: 100,
            memory: MemoryBounds::default(),
            opener_seed: 1,
            clock_step_max: None,
            delivery: DeliverySettings::default(),
            n_partitions: 1,
        };
        let mut partition = Self {
            core: PartitionCore::new(options, Box::new(Arc::clone(&replica))),
            applier: Applier::new(Arc::clone(&replica)).0,
            replica,
            journal: Vec::new(),
            now: Timestamp::parse("2026-01-05T09:00:00Z").unwrap(),
            n_tickets: 0,
            n_dispatched: 0,
            answers: BTreeMap::new(),
            steps: BTreeMap::new(),
        };
        partition.input(Input::CatalogOffered(catalog(1)));
        partition.input(Input::LeadershipGained);
        partition
    }

    /// A source whose customers each wait for a minute.
    fn filled() -> Self {
        let mut source = Self::new(0);
        for customer in customers() {
            assert_eq!(
                source.send(&customer, "wait_a_minute", "1"),
                Ok(Reply::Accepted)
            );
        }
        source
    }

    fn input(&mut self, input: Input) {
        let mut inputs = VecDeque::from([input]);
        while let Some(input) = inputs.pop_front() {
            for output in self.core.handle(input, self.now) {
                inputs.extend(self.carry_out(output));
            }
        }
    }

    fn carry_out(&mut self, output: Output) -> Option<Input> {
        match output {
            Output::Propose {
                proposal, encoded, ..
            } => {
                let (lsn, entry) = (self.applier.applied().next(), EntryForm::Encoded(encoded));
                let entry = Some(entry);
                let committed = [Committed { lsn, entry }];
                self.applier.apply(&committed, &Bytes::new()).unwrap();
                self.journal.extend(committed);
                let result = ProposeResult::Applied { lsn };
                return Some(Input::Proposed { proposal, result });
            }
            Output::ConfirmLeadership(confirmation) => {
                let leads = true;
                return Some(Input::LeadershipConfirmed {
                    confirmation,
                    leads,
                });
            }
            Output::WakeAt(at) if at <= self.now => return Some(Input::Wake),
            Output::Reply { ticket, answers } => drop(self.answers.insert(ticket, answers)),
            Output::ReadProven { ticket, result } => drop(self.steps.insert(ticket, result)),
            Output::Dispatch(_) => self.n_dispatched += 1,
            Output::Stopped { reason, .. } => panic!("{reason}"),
            _ => {}
        }
        None
    }

    const fn ticket(&mut self) -> TicketId {
        self.n_tickets += 1;
        TicketId(self.n_tickets)
    }

    fn submit(&mut self, commands: Vec<(CustomerKey, Command)>) -> Vec<Answer> {
        let (ticket, order) = (self.ticket(), None);
        self.input(Input::Submit {
            ticket,
            commands,
            order,
        });
        self.answers.remove(&ticket).unwrap()
    }

    fn send(&mut self, customer: &str, name: &str, id: &str) -> Result<Reply, Refusal> {
        match self
            .submit(vec![ingest(customer, name, id, self.now)])
            .remove(0)
        {
            Answer::Done { reply, .. } => Ok(reply),
            Answer::Refused(refusal) => Err(refusal),
            Answer::Rejected(rejection) => panic!("{rejection}"),
        }
    }

    fn step(&mut self, record: &MoveRecord) -> Result<(), Refusal> {
        let (ticket, record) = (self.ticket(), Box::new(record.clone()));
        self.input(Input::Move { ticket, record });
        self.steps.remove(&ticket).unwrap()
    }

    fn steps(&mut self, records: &[MoveRecord]) {
        for record in records {
            self.step(record).unwrap();
        }
    }

    /// A partition with customers who are in no journey.
    fn with_idle(customers: impl IntoIterator<Item = String>) -> Self {
        let mut partition = Self::new(0);
        for customer in customers {
            partition.send(&customer, "viewed", "1").unwrap();
        }
        partition
    }

    /// Freezes the upper half, and returns the records for the target and the release.
    fn export(&mut self) -> (Vec<MoveRecord>, MoveRecord) {
        self.steps(&[MoveRecord::freeze(1, UPPER_HALF)]);
        let mut export = SlotExport::open(&self.replica, 1).unwrap().unwrap();
        let records = std::iter::from_fn(|| export.next_record().unwrap()).collect();
        (records, export.release().unwrap())
    }

    fn pass_two_minutes(&mut self) {
        self.now = self.now.plus(TimeSpan::from_secs(120));
        self.input(Input::Wake);
    }

    fn counts(&self) -> JourneyCounts {
        let mut sum = JourneyCounts::default();
        self.replica
            .lock()
            .counts()
            .values()
            .for_each(|it| sum.add(it));
        sum
    }

    fn n_scanned(&self) -> usize {
        CustomerScan::after(&self.replica, None).count()
    }

    fn write_everything(&self) {
        while Checkpointer.step(&self.replica).unwrap() != CheckpointProgress::Idle {}
    }

    /// The state hash after a restart, which replays the entries after the checkpoint.
    fn replayed_hash(&self) -> u128 {
        let mut replica = Replica::open(self.replica.lock().options()).unwrap();
        replica.init_slots(N_FOUNDED);
        let applied = usize::try_from(replica.applied().get()).unwrap();
        for Committed { lsn, entry } in &self.journal[applied..] {
            let Some(EntryForm::Encoded(bytes)) = entry else {
                unreachable!()
            };
            let entry = journey_codec::decode_entry(bytes).unwrap();
            replica.apply(*lsn, Some(&entry), &Bytes::new()).unwrap();
        }
        replica.state_hash().unwrap()
    }
}

fn customers() -> impl Iterator<Item = String> {
    (0..N_CUSTOMERS).map(|n| format!("c{n}"))
}

fn moving() -> Vec<String> {
    let moves = |it: &String| UPPER_HALF.contains(slot_of(&CLUSTER_KEY, &key(it)));
    customers().filter(moves).collect()
}

#[test]
fn each_timer_fires_once_and_only_where_its_customer_is_served() {
    let (mut source, mut target) = (Partition::filled(), Partition::new(1));
    let n_moved = moving().len() as u64;
    let (mut records, release) = source.export();
    let activation = records.pop().unwrap();
    target.steps(&records);

    for partition in [&mut source, &mut target] {
        partition.pass_two_minutes();
        let answer = partition.send(&moving()[0], "viewed", "2");
        assert_eq!(answer, Err(Refusal::SlotMoving));
    }
    assert_eq!(source.counts().completed, N_CUSTOMERS as u64 - n_moved);
    assert_eq!((target.counts().completed, target.n_scanned()), (0, 0));

    target.steps(&[activation]);
    source.steps(&[release]);
    assert_eq!(target.counts().completed, n_moved);
    assert_eq!((source.counts().active(), target.counts().active()), (0, 0));
    assert_eq!(target.replica.lock().n_customers(), n_moved);
    assert_eq!(
        source.replica.lock().n_customers(),
        N_CUSTOMERS as u64 - n_moved
    );
    assert_eq!(source.n_scanned() + target.n_scanned(), N_CUSTOMERS);
    assert_eq!(
        target.send(&moving()[0], "wait_a_minute", "1"),
        Ok(Reply::Duplicate)
    );
    assert_eq!(
        source.send(&moving()[0], "viewed", "2"),
        Err(Refusal::SlotMoving)
    );
}

#[test]
fn due_timers_activate_no_customer_of_a_frozen_slot() {
    let mut source = Partition::filled();
    source.input(Input::LeadershipLost);
    source.input(Input::LeadershipGained);
    source.export();
    let n_before = source.core.counters().n_activations;
    source.pass_two_minutes();
    let n_activated = source.core.counters().n_activations - n_before;
    assert_eq!(n_activated, (N_CUSTOMERS - moving().len()) as u64);
}

#[test]
fn event_ids_that_need_several_items_are_all_remembered() {
    let (mut source, mut target) = (Partition::filled(), Partition::new(1));
    let (customer, n_ids) = (moving().remove(0), IMPORT_ID_SEGMENTS_MAX * 16 * 2 + 64);
    let ids: Vec<_> = (0..n_ids).map(|n| format!("e{n}")).collect();
    for ids in ids.chunks(64) {
        let now = source.now;
        source.submit(
            ids.iter()
                .map(|id| ingest(&customer, "viewed", id, now))
                .collect(),
        );
    }
    source.write_everything();

    let (records, _) = source.export();
    assert!(records.len() > 2, "{} records", records.len());
    for record in &records {
        target.steps(std::slice::from_ref(record));
        target.write_everything();
    }
    for id in ids.iter().step_by(97) {
        assert_eq!(
            target.send(&customer, "viewed", id),
            Ok(Reply::Duplicate),
            "{id}"
        );
    }
}

#[test]
fn an_activation_needs_its_whole_export_and_old_steps_change_nothing() {
    let (mut source, mut target) = (Partition::filled(), Partition::new(1));
    let (first, _) = source.export();
    let (second, release) = source.export();
    target.steps(&first[..1]);
    target.steps(&second[1..]);
    assert_eq!(target.replica.lock().control().moves.last, 0);

    target.steps(&second[..1]);
    target.steps(&first);
    target.steps(&second[1..]);
    source.steps(std::slice::from_ref(&release));
    assert_eq!(
        target.send(&moving()[0], "viewed", "2"),
        Ok(Reply::Accepted)
    );

    let before = (source.counts(), target.counts());
    target.steps(&second);
    source.steps(&[MoveRecord::freeze(1, UPPER_HALF), release]);
    assert_eq!((source.counts(), target.counts()), before);
    assert_eq!(target.counts().active(), moving().len() as u64);
    assert_eq!(
        target.send(&moving()[0], "viewed", "2"),
        Ok(Reply::Duplicate)
    );
    assert!(SlotExport::open(&source.replica, 1).unwrap().is_none());
}

#[test]
fn a_source_that_is_recovered_with_a_shorter_log_completes_its_move() {
    let (mut lost, mut target) = (Partition::filled(), Partition::new(1));
    lost.send(&moving()[0], "viewed", "2").unwrap();
    let (records, _) = lost.export();
    target.steps(&records[..1]);

    let (records, _) = Partition::filled().export();
    target.steps(&records);
    target.pass_two_minutes();
    assert_eq!(target.counts().completed, moving().len() as u64);
}

#[test]
fn a_target_that_is_recovered_without_the_move_takes_another_export() {
    let (mut source, mut recovered) = (Partition::filled(), Partition::new(1));
    let (lost, _) = source.export();
    Partition::new(1).steps(&lost);
    // The slot map already routes the customer here.
    let customer = &moving()[0];
    let opt_out = |target: &mut Partition| target.send(customer, "unsubscribed", "2");
    assert_eq!(opt_out(&mut recovered), Err(Refusal::SlotMoving));
    assert!(!recovered.replica.lock().serves(&key(customer)));

    recovered.steps(&source.export().0);
    assert_eq!(opt_out(&mut recovered), Ok(Reply::Accepted));
    recovered.steps(&source.export().0);
    assert_eq!(opt_out(&mut recovered), Ok(Reply::Duplicate));
    let n_customers = recovered.replica.lock().n_customers();
    assert_eq!(n_customers, moving().len() as u64);
    recovered.pass_two_minutes();
    assert_eq!(recovered.counts().completed, moving().len() as u64);
    let repeated = recovered.send(&moving()[0], "wait_a_minute", "1");
    assert_eq!(repeated, Ok(Reply::Duplicate));
}

#[test]
fn an_added_partition_serves_only_its_activated_slots_also_after_a_restart() {
    let (mut source, mut target) = (Partition::filled(), Partition::new(1));
    let moved = moving();
    let stayed = customers().find(|it| !moved.contains(it)).unwrap();
    target.steps(&source.export().0);
    let answer = target.send(&stayed, "viewed", "2");
    assert_eq!(answer, Err(Refusal::SlotMoving));

    target.write_everything();
    let mut restarted = Replica::open(target.replica.lock().options()).unwrap();
    restarted.init_slots(N_FOUNDED);
    assert!(restarted.serves(&key(&moved[0])) && !restarted.serves(&key(&stayed)));
}

#[test]
fn an_export_after_the_activation_does_not_reach_the_log() {
    let (mut source, mut target) = (Partition::filled(), Partition::new(1));
    target.steps(&source.export().0);
    let n_entries = target.journal.len();
    target.steps(&source.export().0);
    assert_eq!(target.journal.len(), n_entries);
}

#[test]
fn the_target_first_adopts_the_catalog_of_the_source() {
    let (mut source, mut target) = (Partition::filled(), Partition::new(1));
    source.input(Input::CatalogOffered(catalog(2)));
    let (mut records, _) = source.export();
    let activation = records.pop().unwrap();
    assert!(matches!(activation.step, MoveStep::Activate(_)));
    target.steps(&records);

    assert!(target.step(&activation).unwrap_err().is_retryable());
    target.input(Input::CatalogOffered(catalog(2)));
    target.steps(&[activation]);
    assert_eq!(target.n_scanned(), moving().len());
}

#[test]
fn frozen_customers_have_the_runs_of_a_schedule_that_is_published_during_their_move() {
    // The freeze is at 09:00, and the publish at 09:02.
    for (schedule, n_runs) in [("3 9 * * *", 1), ("1 9 * * *", 0)] {
        for target_adopts_late in [false, true] {
            let mut source = Partition::with_idle(customers());
            let own = (0..).map(|n| format!("t{n}"));
            let own = own.filter(|it| !UPPER_HALF.contains(slot_of(&CLUSTER_KEY, &key(it))));
            let mut target = Partition::with_idle(own.take(3));
            source.steps(&[MoveRecord::freeze(1, UPPER_HALF)]);
            let mut export = SlotExport::open(&source.replica, 1).unwrap().unwrap();
            target.steps(&[export.next_record().unwrap().unwrap()]);

            for (partition, is_late) in [(&mut source, false), (&mut target, target_adopts_late)] {
                partition.pass_two_minutes();
                if !is_late {
                    partition.input(scheduled(schedule, None));
                }
                partition.pass_two_minutes();
                partition.input(scheduled(schedule, None));
            }
            let rest: Vec<_> = std::iter::from_fn(|| export.next_record().unwrap()).collect();
            target.steps(&rest);
            target.pass_two_minutes();

            let n_moved = moving().len();
            let entered = [source.counts().entered, target.counts().entered];
            let expected = [N_CUSTOMERS - n_moved, n_moved + 3].map(|n| n as u64 * n_runs);
            assert_eq!(entered, expected, "{schedule}, {target_adopts_late}");
        }
    }
}

#[test]
fn a_partition_without_a_leader_since_the_publish_catches_up_on_the_run() {
    // The leader is lost at 09:00, the publish is at 09:02, and the next leader starts at 09:04.
    for (schedule, n_runs) in [("3 9 * * *", 1), ("1 9 * * *", 0)] {
        let mut partition = Partition::with_idle(customers());
        partition.input(Input::LeadershipLost);
        partition.pass_two_minutes();
        partition.input(scheduled(schedule, Some(partition.now)));
        partition.pass_two_minutes();
        partition.input(Input::LeadershipGained);
        partition.pass_two_minutes();
        let expected = N_CUSTOMERS as u64 * n_runs;
        assert_eq!(partition.counts().entered, expected, "{schedule}");
    }
}

#[test]
fn a_partition_without_a_leader_over_two_publishes_catches_up_on_the_run() {
    // The publishes are at 09:02 and 09:04, and the next leader starts at 09:06.
    let daily = "schedule: '3 9 * * *'";
    for (first, newest, n_runs) in [(daily, 2, 1), ("event: ordered", 2, 0), (daily, 3, 0)] {
        let mut partition = Partition::with_idle(customers());
        partition.input(Input::LeadershipLost);
        let lost_at = partition.now;
        let published_at = |it: &PublishedDocument| {
            lost_at.plus(TimeSpan::from_secs(if it.version == 1 { 120 } else { 240 }))
        };
        let versions = [version_with(first, 1), version_with(daily, newest)];
        let built = Catalog::build_dated(CatalogRevision::new(2), &versions, &published_at);
        partition.now = lost_at.plus(TimeSpan::from_secs(360));
        partition.input(Input::CatalogOffered(Arc::new(built.unwrap())));
        partition.input(Input::LeadershipGained);
        partition.pass_two_minutes();
        let expected = N_CUSTOMERS as u64 * n_runs;
        assert_eq!(partition.counts().entered, expected, "{first}, {newest}");
    }
}

#[test]
fn released_rows_stay_for_an_open_snapshot_and_are_then_removed() {
    let mut source = Partition::filled();
    source.write_everything();
    let hash_before = source.replica.lock().state_hash().unwrap();
    let snapshot = SnapshotSender::open(&source.replica).unwrap();
    let (_, release) = source.export();
    source.steps(&[release]);
    let hash_after = source.replica.lock().state_hash().unwrap();

    source.write_everything();
    assert!(source.replica.lock().has_released_rows());
    assert_eq!(snapshot.into_state_hash().unwrap(), hash_before);

    source.write_everything();
    let mut replica = source.replica.lock();
    assert!(!replica.has_released_rows());
    assert_eq!(replica.state_hash().unwrap(), hash_after);
    assert!(replica.customer(&key(&moving()[0])).unwrap().is_none());
    let timers = replica
        .timers_due(None, Timestamp::MAX, N_CUSTOMERS)
        .unwrap();
    assert_eq!(timers.len(), N_CUSTOMERS - moving().len());
    assert!(
        !Replica::open(replica.options())
            .unwrap()
            .has_released_rows()
    );
}

#[test]
fn a_replay_over_rows_that_are_ahead_gives_the_same_state() {
    let (mut source, mut target) = (Partition::filled(), Partition::new(1));
    let (records, release) = source.export();
    target.steps(&records);
    source.steps(&[release]);
    for partition in [&mut source, &mut target] {
        partition.pass_two_minutes();
        let written = Checkpointer.step(&partition.replica).unwrap();
        assert!(matches!(written, CheckpointProgress::Written { .. }));
        let hash = partition.replica.lock().state_hash().unwrap();
        assert_eq!(partition.replayed_hash(), hash);
    }
}
