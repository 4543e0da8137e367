//! A journal with one replica that crashes and writes behind, and one that never does.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use journey_codec::{
    BackupMarked, Batch, CatalogAdopted, JournalEntry, Record, SessionOpened, Turn,
};
use journey_customer::{CustomerState, Fact, FactBody, IdentityFact, Remains};
use journey_storage::limits::{
    BLOCK_VALUE_SIZE_BYTES_MAX, ENCRYPTED_ROW_OVERHEAD_BYTES, STATE_VALUE_SIZE_BYTES_MAX,
};
use journey_storage::tables::{outbox_key, timer_key};
use journey_storage::{
    CrashPoint, EncryptedEngine, Engine, Fault, IndexPlace, MemoryEngine, Scan, Table,
};
use journey_types::{
    BackupMark, BatchNumber, CatalogRevision, ClusterKey, CustomerId, CustomerKey,
    DefinitionVersion, JourneyId, Lsn, PartitionId, SessionId, StoredFormat, TimeSpan, Timestamp,
    WorkspaceId,
};
use parking_lot::Mutex;

use super::super::place::Place;
use super::super::rows::{HeadIndex, segment_key};
use super::super::{
    ApplyVerdict, CheckpointProgress, Checkpointer, CustomerScan, Replica, ReplicaOptions,
    SharedReplica,
};
use super::facts::{Draw, draw_turn};
use super::ids::{AcceptedIds, draw_busy_turn};
use super::interrupted::{InterruptedEngine, Interrupter};
use crate::body::Body;
use crate::decided::DecidedEntry;
use crate::reader::CommittedReader as _;

pub(super) const CLUSTER_KEY: ClusterKey = ClusterKey::new(*b"a cluster's key!");
pub(super) const N_CUSTOMERS: u64 = 12;

/// An engine that takes such rows once they are encrypted.
pub(super) fn memory(row_size_bytes_max: usize) -> MemoryEngine {
    MemoryEngine::new(row_size_bytes_max + ENCRYPTED_ROW_OVERHEAD_BYTES)
}

/// The engine as a node has it: customers are named nowhere on the disk.
pub(super) fn encrypted(engine: Arc<dyn Engine>, row_size_bytes_max: usize) -> Arc<dyn Engine> {
    Arc::new(EncryptedEngine::for_memory(engine, row_size_bytes_max))
}

pub(super) fn open(engine: Arc<dyn Engine>, row_size_bytes_max: usize) -> SharedReplica {
    open_as_is(encrypted(engine, row_size_bytes_max), row_size_bytes_max)
}

fn open_as_is(engine: Arc<dyn Engine>, row_size_bytes_max: usize) -> SharedReplica {
    let options = ReplicaOptions {
        partition: PartitionId::new(3),
        cluster_key: CLUSTER_KEY,
        tree: engine.tree("p3").unwrap(),
        engine,
        row_size_bytes_max,
        // So small a budget that customers are read from rows again and again.
        customers_size_bytes_max: 8_192,
    };
    Arc::new(Mutex::new(Replica::open(options).unwrap()))
}

pub(super) fn customer(number: u64) -> CustomerKey {
    let workspace = ["shop", "default"][usize::from(number.is_multiple_of(3))];
    CustomerKey {
        workspace: WorkspaceId::new(workspace).unwrap(),
        customer: CustomerId::new(format!("c-{number}")).unwrap(),
    }
}

fn place(customer: &CustomerKey) -> IndexPlace {
    IndexPlace::of(&CLUSTER_KEY, customer)
}

/// What a test does to the world.
#[derive(Debug, Clone, Copy)]
pub(super) enum Act {
    /// A valid batch of turns.
    Turns {
        seed: u64,
    },
    /// Many events of one customer, maybe days later.
    BusyTurn {
        seed: u64,
    },
    /// A batch of another session or number.
    VoidBatch {
        seed: u64,
    },
    OpenSession,
    AdoptCatalog {
        revision: u64,
    },
    /// An adoption with stored format 4.
    AdoptSeries {
        retention_days: u16,
        deletes_cart: bool,
    },
    NextDay,
    /// The place of a backup.
    Mark {
        mark: u64,
    },
    /// An entry of consensus' own.
    Blank,
    /// Steps of the checkpointer.
    Checkpoint {
        n_steps: u8,
    },
    CompleteCheckpoint,
    /// A step of the checkpointer, in the middle of which a valid batch is applied.
    CheckpointUnderLoad {
        seed: u64,
    },
    /// The disk fails under the checkpointer, then a power cut.
    Fault {
        after: u8,
        seed: u64,
    },
    /// A power cut that keeps a prefix of what was not flushed, then the journal from the
    /// checkpoint index on.
    Crash {
        seed: u64,
    },
    /// A leader reads the next timers, in the middle of a step of the checkpointer or not.
    PageTimers {
        hours: u16,
        n_max: u8,
        is_during_checkpoint: bool,
    },
    /// Moves the timer horizon of some slots toward that many hours ahead.
    MoveTimerHorizon {
        hours: u16,
        n_slots: u8,
    },
    /// Reads that load customers.
    Read {
        seed: u64,
    },
}

pub(super) struct World<E> {
    pub(super) engine: E,
    row_size_bytes_max: usize,
    stores_blocks: bool,
    pub(super) interrupter: Interrupter,
    pub(super) replica: SharedReplica,
    /// Never writes, never restarts.
    pub(super) reference: SharedReplica,
    pub(super) journal: Vec<Option<JournalEntry>>,
    /// What a leader knows: each customer after the whole journal.
    heads: BTreeMap<CustomerKey, CustomerState>,
    session: SessionId,
    next_batch: BatchNumber,
    stamp: Timestamp,
    ids: AcceptedIds,
    /// What a leader holds of the timers.
    timers: Arc<Mutex<HeldTimers>>,
}

/// Timers as a leader holds them: all of those up to where it has read.
#[derive(Debug, Default)]
struct HeldTimers {
    cursor: Option<(Timestamp, IndexPlace)>,
    held: BTreeMap<CustomerKey, Timestamp>,
}

impl HeldTimers {
    fn through(&self) -> Timestamp {
        let cursor = self.cursor.as_ref();
        cursor.map_or(Timestamp::EPOCH, |(through, _)| *through)
    }

    /// As a leader arms what a turn leaves.
    fn arm(&mut self, batch: &Batch, heads: &BTreeMap<CustomerKey, CustomerState>) {
        for record in &batch.records {
            if let Record::Turn(turn) = record {
                self.held.remove(&turn.customer);
                let head = heads.get(&turn.customer);
                if let Some(due_at) = head.and_then(CustomerState::next_wake_at)
                    && Some(&(due_at, place(&turn.customer))) <= self.cursor.as_ref()
                {
                    self.held.insert(turn.customer.clone(), due_at);
                }
            }
        }
    }
}

impl World<MemoryEngine> {
    pub(super) fn in_memory(row_size_bytes_max: usize) -> Self {
        let engine = memory(row_size_bytes_max);
        Self::over(engine, row_size_bytes_max)
    }

    /// A world in the block layout.
    pub(super) fn in_blocks(row_size_bytes_max: usize) -> Self {
        let engine = MemoryEngine::without_batch_limit(BLOCK_VALUE_SIZE_BYTES_MAX);
        let mut world = Self::over(engine, row_size_bytes_max);
        // Nothing was written yet.
        world.stores_blocks = true;
        world.reopen();
        world
    }

    pub(super) fn crash(&mut self, point: CrashPoint) {
        self.engine = self.engine.crash(point);
        self.reopen();
    }

    pub(super) fn act(&mut self, act: Act) {
        match act {
            Act::Crash { seed } => self.crash(CrashPoint::Seeded(seed)),
            Act::Fault { after, seed } => {
                self.fail_checkpoint(match after {
                    0 => Fault::NextFlush,
                    after => Fault::NextPut {
                        after: usize::from(after) - 1,
                    },
                });
                self.crash(CrashPoint::Seeded(seed));
            }
            Act::Turns { .. }
            | Act::BusyTurn { .. }
            | Act::VoidBatch { .. }
            | Act::OpenSession
            | Act::AdoptCatalog { .. }
            | Act::AdoptSeries { .. }
            | Act::NextDay
            | Act::Mark { .. }
            | Act::Blank
            | Act::Checkpoint { .. }
            | Act::CompleteCheckpoint
            | Act::CheckpointUnderLoad { .. }
            | Act::PageTimers { .. }
            | Act::MoveTimerHorizon { .. }
            | Act::Read { .. } => self.act_without_crash(act),
        }
    }

    fn fail_checkpoint(&self, fault: Fault) {
        self.engine.inject(fault);
        if Checkpointer.run_to_completion(&self.replica).is_ok() {
            return;
        }
        let mut replica = self.replica.lock();
        assert!(replica.stopped().is_some());
        assert!(replica.customer(&customer(0)).is_err());
        assert!(replica.timers_due(None, Timestamp::MAX, 1).is_err());
        let next = replica.applied().next();
        assert!(replica.apply(next, None, &consensus(next)).is_err());
        drop(replica);
        assert!(Checkpointer.step(&self.replica).is_err());
    }
}

impl<E: Engine + Clone> World<E> {
    pub(super) fn over(engine: E, row_size_bytes_max: usize) -> Self {
        let reference = memory(STATE_VALUE_SIZE_BYTES_MAX);
        let interrupter = Interrupter::default();
        let interrupted = InterruptedEngine {
            engine: engine.clone(),
            interrupter: interrupter.clone(),
        };
        let mut world = Self {
            replica: open(Arc::new(interrupted), row_size_bytes_max),
            engine,
            row_size_bytes_max,
            stores_blocks: false,
            interrupter,
            reference: open(Arc::new(reference), STATE_VALUE_SIZE_BYTES_MAX),
            journal: Vec::new(),
            heads: BTreeMap::new(),
            session: SessionId::default(),
            next_batch: BatchNumber::default(),
            stamp: Timestamp::from_unix_ms(1_760_000_000_000),
            ids: AcceptedIds::default(),
            timers: Arc::default(),
        };
        world.act_without_crash(Act::OpenSession);
        world
    }

    /// Opens the replica anew over what the engine holds, and replays the journal from the
    /// checkpoint index on.
    pub(super) fn reopen(&mut self) {
        let (engine, interrupter) = (self.engine.clone(), self.interrupter.clone());
        let size_bytes = self.row_size_bytes_max;
        self.replica = if self.stores_blocks {
            // Interrupted above the blocks, because an interruption must not run under their lock.
            let engine = EncryptedEngine::for_memory_with_blocks(Arc::new(engine), size_bytes);
            open_as_is(
                Arc::new(InterruptedEngine {
                    engine,
                    interrupter,
                }),
                size_bytes,
            )
        } else {
            open(
                Arc::new(InterruptedEngine {
                    engine,
                    interrupter,
                }),
                size_bytes,
            )
        };
        *self.timers.lock() = HeldTimers::default();
        let mut replica = self.replica.lock();
        let checkpoint = replica.checkpoint_index();
        assert_eq!(replica.applied(), checkpoint);
        let n_durable = usize::try_from(checkpoint.get()).unwrap();
        if n_durable > 0 {
            assert_eq!(replica.consensus_blob(), Some(consensus(checkpoint)));
        }
        for (entry_idx, entry) in self.journal.iter().enumerate().skip(n_durable) {
            let lsn = Lsn::new(entry_idx as u64 + 1);
            replica.apply(lsn, entry.as_ref(), &consensus(lsn)).unwrap();
        }
        assert!(replica.is_exact(), "rows are ahead of the whole journal");
    }

    /// Closes the engine and opens it again.
    pub(super) fn replaced_engine(self, open_engine: impl FnOnce() -> E) -> Self {
        let Self {
            engine,
            replica,
            interrupter,
            row_size_bytes_max,
            stores_blocks,
            reference,
            journal,
            heads,
            session,
            next_batch,
            stamp,
            ids,
            timers,
        } = self;
        drop((engine, replica));
        let engine = open_engine();
        let mut world = Self {
            replica: open(Arc::new(engine.clone()), row_size_bytes_max),
            engine,
            row_size_bytes_max,
            stores_blocks,
            interrupter,
            reference,
            journal,
            heads,
            session,
            next_batch,
            stamp,
            ids,
            timers,
        };
        world.reopen();
        world
    }

    pub(super) fn act_without_crash(&mut self, act: Act) {
        match act {
            Act::Turns { seed } => {
                let batch = self.draw_batch(&mut Draw::new(seed));
                let verdict = self.append(Some(JournalEntry::Batch(batch)));
                assert_eq!(verdict, ApplyVerdict::Applied);
            }
            Act::BusyTurn { seed } => {
                let batch = self.draw_busy_batch(&mut Draw::new(seed));
                let verdict = self.append(Some(JournalEntry::Batch(batch)));
                assert_eq!(verdict, ApplyVerdict::Applied);
            }
            Act::VoidBatch { seed } => self.void_batch(seed),
            Act::OpenSession => {
                let opener = self.journal.len() as u64;
                self.append(Some(JournalEntry::SessionOpened(SessionOpened { opener })));
                self.session = SessionId::new(self.journal.len() as u64);
                self.next_batch = BatchNumber::new(1);
            }
            Act::AdoptCatalog { revision } => self.adopt(self.adoption(revision)),
            Act::AdoptSeries {
                retention_days,
                deletes_cart,
            } => self.adopt_series(retention_days, deletes_cart),
            Act::NextDay => self.stamp = self.stamp.plus(TimeSpan::from_days(1)),
            Act::Mark { mark } => {
                let mark = BackupMark::new(mark);
                let batch = self.numbered(vec![Record::BackupMarked(BackupMarked { mark })]);
                self.append(Some(JournalEntry::Batch(batch)));
            }
            Act::Blank => {
                self.append(None);
            }
            Act::Checkpoint { n_steps } => {
                for _ in 0..n_steps {
                    Checkpointer.step(&self.replica).unwrap();
                }
            }
            Act::CompleteCheckpoint => {
                let checkpoint = Checkpointer.run_to_completion(&self.replica).unwrap();
                assert_eq!(checkpoint, self.replica.lock().applied());
                let progress = Checkpointer.step(&self.replica).unwrap();
                assert_eq!(progress, CheckpointProgress::Idle);
            }
            Act::Read { seed } => {
                let mut draw = Draw::new(seed);
                for _ in 0..4 {
                    let customer = customer(draw.below(N_CUSTOMERS + 2));
                    let found = self.replica.lock().customer(&customer).unwrap();
                    assert_eq!(found.as_deref(), self.heads.get(&customer));
                }
            }
            Act::CheckpointUnderLoad { seed } => self.checkpoint_under_load(seed),
            Act::PageTimers {
                hours,
                n_max,
                is_during_checkpoint,
            } => {
                let through = self.stamp.plus(TimeSpan::from_hours(i64::from(hours)));
                let n_max = usize::from(n_max).max(1);
                self.page_timers(through, n_max, is_during_checkpoint);
            }
            Act::MoveTimerHorizon { hours, n_slots } => {
                let needed = self.stamp.plus(TimeSpan::from_hours(i64::from(hours)));
                for _ in 0..n_slots {
                    self.replica.lock().rows.move_timer_horizon(needed).unwrap();
                }
            }
            Act::Crash { .. } | Act::Fault { .. } => unreachable!("only memory engines lose power"),
        }
    }

    /// An adoption that keeps the stored format and the retention.
    fn adoption(&self, revision: u64) -> CatalogAdopted {
        let control = self.reference.lock().control().clone();
        CatalogAdopted {
            n_sweeps: 0,
            stored_format: control.stored_format,
            stamp: self.stamp,
            revision: CatalogRevision::new(revision),
            digest: [u8::try_from(revision % 256).unwrap(); 32],
            retired: self.some_counted(revision),
            waves: BTreeMap::new(),
            has_backfilled: false,
            report_retention: control.report_retention,
        }
    }

    fn adopt_series(&mut self, retention_days: u16, deletes_cart: bool) {
        let deleted = (JourneyId::new("cart").unwrap(), DefinitionVersion::new(0));
        self.adopt(CatalogAdopted {
            stored_format: StoredFormat::SERIES,
            report_retention: Some(TimeSpan::from_days(retention_days.into())),
            retired: Vec::from_iter(deletes_cart.then_some(deleted)),
            ..self.adoption(1)
        });
    }

    fn adopt(&mut self, adoption: CatalogAdopted) {
        let batch = self.numbered(vec![Record::CatalogAdopted(adoption)]);
        self.append(Some(JournalEntry::Batch(batch)));
    }

    /// Some of the versions that are counted, mostly none. Others may be counted for them again
    /// later.
    fn some_counted(&self, seed: u64) -> Vec<(JourneyId, DefinitionVersion)> {
        let reference = self.reference.lock();
        let counted = reference.counts().keys();
        let counted = counted.filter(|(_, version)| version.get() > 0);
        let first = usize::try_from(seed % 8).unwrap();
        counted.skip(first).step_by(2).cloned().collect()
    }

    fn checkpoint_under_load(&mut self, seed: u64) {
        let batch = self.draw_batch(&mut Draw::new(seed));
        let entry = JournalEntry::Batch(batch);
        self.journal.push(Some(entry.clone()));
        let lsn = Lsn::new(self.journal.len() as u64);
        let applied = self
            .reference
            .lock()
            .apply(lsn, Some(&entry), &consensus(lsn));
        applied.unwrap();
        if let JournalEntry::Batch(batch) = &entry {
            self.timers.lock().arm(batch, &self.heads);
        }
        let replica = Arc::clone(&self.replica);
        self.start_timer_horizon();
        self.interrupter.set_for(&self.replica, move || {
            let mut replica = replica.lock();
            replica.apply(lsn, Some(&entry), &consensus(lsn)).unwrap();
        });
        Checkpointer.step(&self.replica).unwrap();
        // Where nothing was to be written.
        self.interrupter.run();
    }

    /// Does this part of a checkpoint ahead, because an interruption must not run under its lock.
    fn start_timer_horizon(&self) {
        let replica = self.replica.lock();
        let needed = replica.timer_horizon_needed();
        replica.rows.start_timer_horizon(needed).unwrap();
    }

    /// Reads on from where the last reading ended, page by page.
    fn page_timers(&self, through: Timestamp, n_max: usize, is_during_checkpoint: bool) {
        let (replica, timers) = (Arc::clone(&self.replica), Arc::clone(&self.timers));
        let page = move || {
            let mut timers = timers.lock();
            let through = through.max(timers.through());
            loop {
                let page = replica.timers_after(timers.cursor.as_ref(), through, n_max);
                let found = page.unwrap().timers;
                let is_full = found.len() == n_max;
                let cursor = match found.last() {
                    Some(last) if is_full => Some(last.clone()),
                    _ => Some((through, IndexPlace::before_slots())),
                };
                // It never goes back, and what is due just then and lies behind comes with the next
                // page.
                timers.cursor = cursor.max(timers.cursor.take());
                let cursor = timers.cursor.clone();
                let found = found
                    .into_iter()
                    .filter(|timer| Some(timer) <= cursor.as_ref());
                timers
                    .held
                    .extend(found.map(|(due_at, place)| (place.customer, due_at)));
                if !is_full {
                    break;
                }
            }
        };
        if is_during_checkpoint {
            // A move of the horizon waits for a write, so it cannot run inside one.
            self.start_timer_horizon();
            let rows = self.replica.lock().rows.clone();
            while rows.move_timer_horizon(through).unwrap() {}
            self.interrupter.set_for(&self.replica, page);
            Checkpointer.step(&self.replica).unwrap();
            self.interrupter.run();
        } else {
            page();
        }
        self.check_timers();
    }

    /// A leader holds every timer up to where it has read.
    fn check_timers(&self) {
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

    fn numbered(&mut self, records: Vec<Record>) -> Batch {
        let batch = Batch {
            session: self.session,
            number: self.next_batch,
            records,
        };
        self.next_batch = self.next_batch.next();
        self.ids.note(&batch);
        batch
    }

    fn draw_batch(&mut self, draw: &mut Draw) -> Batch {
        self.stamp = self.stamp.plus(TimeSpan::from_ms(100_001));
        let n_turns = 1 + draw.below(4);
        let turns = (0..n_turns).map(|_| self.turn_of(customer(draw.below(N_CUSTOMERS)), draw));
        let records = turns.collect();
        self.numbered(records)
    }

    /// A valid batch with a turn of each of them.
    pub(super) fn turns_of(&mut self, customers: &[CustomerKey], draw: &mut Draw) {
        let turns = customers.iter().map(|key| self.turn_of(key.clone(), draw));
        let records = turns.collect();
        let batch = self.numbered(records);
        let verdict = self.append(Some(JournalEntry::Batch(batch)));
        assert_eq!(verdict, ApplyVerdict::Applied);
    }

    /// A valid batch in which a known customer has one turn with these facts.
    pub(super) fn record(&mut self, customer: CustomerKey, bodies: Vec<FactBody>) {
        let head = self.heads.get_mut(&customer).unwrap();
        let mut events = Vec::new();
        for body in bodies {
            let fact = Fact {
                sequence: head.last_sequence.next(),
                stamp: self.stamp,
                body,
            };
            journey_customer::apply(head, &fact);
            events.push(fact);
        }
        let batch = self.numbered(vec![Record::Turn(Turn { customer, events })]);
        self.append(Some(JournalEntry::Batch(batch)));
    }

    /// Applies the fact that moves an erased customer to its pseudonym.
    pub(super) fn pseudonymize(&mut self, customer: CustomerKey) {
        let head = self.heads.remove(&customer).unwrap();
        let fact = IdentityFact::Pseudonymized(Arc::new(Remains::of(&head)));
        let events = vec![Fact {
            sequence: head.last_sequence.next(),
            stamp: self.stamp,
            body: FactBody::Identity(fact),
        }];
        let batch = self.numbered(vec![Record::Turn(Turn { customer, events })]);
        self.append(Some(JournalEntry::Batch(batch)));
    }

    fn turn_of(&mut self, customer: CustomerKey, draw: &mut Draw) -> Record {
        let head = self.heads.entry(customer.clone());
        let head = head.or_insert_with(|| CustomerState::new(customer.clone()));
        // A paused turn goes on at its own stamp, however long ago that was.
        let paused = head.paused_turn.as_ref().map(|paused| paused.stamp);
        let events = draw_turn(head, paused.unwrap_or(self.stamp), draw);
        Record::Turn(Turn { customer, events })
    }

    fn draw_busy_batch(&mut self, draw: &mut Draw) -> Batch {
        let days = if draw.below(4) == 0 {
            1 + draw.below(4)
        } else {
            0
        };
        let days = TimeSpan::from_days(i64::try_from(days).unwrap());
        self.stamp = self.stamp.plus(TimeSpan::from_ms(7)).plus(days);
        let key = customer(draw.below(3));
        let head = self.heads.entry(key.clone());
        let head = head.or_insert_with(|| CustomerState::new(key.clone()));
        if head.paused_turn.is_some() {
            return self.draw_batch(draw);
        }
        let events = draw_busy_turn(head, self.stamp, draw);
        let customer = key;
        self.numbered(vec![Record::Turn(Turn { customer, events })])
    }

    fn void_batch(&mut self, seed: u64) {
        let mut draw = Draw::new(seed);
        let key = customer(draw.below(N_CUSTOMERS));
        let mut scratch = CustomerState::new(key.clone());
        let events = draw_turn(&mut scratch, self.stamp, &mut draw);
        let turn = Record::Turn(Turn {
            customer: key,
            events,
        });
        let (session, number) = match draw.below(3) {
            0 => (self.session, self.next_batch.next()),
            1 => (self.session, BatchNumber::new(0)),
            _ => (SessionId::new(self.session.get() + 1), self.next_batch),
        };
        let before = self.replica.lock().state_hash().unwrap();
        let verdict = self.append(Some(JournalEntry::Batch(Batch {
            session,
            number,
            records: vec![turn],
        })));
        assert_eq!(verdict, ApplyVerdict::Superseded);
        assert_eq!(self.replica.lock().state_hash().unwrap(), before);
    }

    pub(super) fn append(&mut self, entry: Option<JournalEntry>) -> ApplyVerdict {
        self.journal.push(entry);
        let lsn = Lsn::new(self.journal.len() as u64);
        let entry = self.journal.last().unwrap().as_ref();
        let blob = consensus(lsn);
        let reference = self.reference.lock().apply(lsn, entry, &blob).unwrap();
        if let (Some(JournalEntry::Batch(batch)), ApplyVerdict::Applied) = (entry, reference) {
            self.timers.lock().arm(batch, &self.heads);
        }
        let verdict = match entry.and_then(|entry| self.decided(entry)) {
            Some(decided) => {
                let mut replica = self.replica.lock();
                replica.apply_decided(lsn, &decided, &blob).unwrap()
            }
            None => self.replica.lock().apply(lsn, entry, &blob).unwrap(),
        };
        assert_eq!(verdict, reference);
        verdict
    }

    /// The entry as the leader that decided it would have it, where no customer has two turns in
    /// it.
    fn decided(&self, entry: &JournalEntry) -> Option<DecidedEntry> {
        let JournalEntry::Batch(batch) = entry else {
            return None;
        };
        let turns = batch.records.iter().filter_map(|record| match record {
            Record::Turn(turn) => Some(turn),
            Record::CatalogAdopted(_)
            | Record::BackupMarked(_)
            | Record::Advanced(_)
            | Record::Taken(_)
            | Record::Move(_) => None,
        });
        let turns: Vec<_> = turns.collect();
        let customers = turns.iter().map(|turn| &turn.customer);
        if customers.collect::<BTreeSet<_>>().len() < turns.len() {
            return None;
        }
        let states = turns.into_iter().map(|turn| self.decided_state(turn));
        Some(DecidedEntry::new(entry.clone(), states.collect()))
    }

    /// Decided on what the replica holds: event ids that lie in its rows are not in it.
    fn decided_state(&self, turn: &Turn) -> Body {
        let key = &turn.customer;
        let committed = self.replica.lock().customer(key).unwrap();
        // What is decided on something else is void.
        let first = turn.events.first().map(|event| event.sequence);
        let committed = committed.filter(|state| Some(state.last_sequence.next()) == first);
        let blank = || Arc::new(CustomerState::new(key.clone()));
        let mut state = committed.unwrap_or_else(blank).as_ref().clone();
        for event in &turn.events {
            journey_customer::apply(&mut state, event);
        }
        let is_packed = state.last_sequence.get() % 2 == 0;
        let mut body = Body::of(Arc::new(state));
        if is_packed {
            body.pack();
        }
        body
    }

    /// Holds everything that can be read against the replica that never wrote or crashed.
    pub(super) fn check(&self) {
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

    /// Brings everything into rows and holds them against what there should be: nothing is missing
    /// or left over.
    pub(super) fn audit_rows(&mut self) {
        self.act_without_crash(Act::CompleteCheckpoint);
        // Whoever reads all timers files them where they are due, and finds what a crash left over.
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

    /// Customers whose timer rows lie before their timers.
    pub(super) fn n_filed_early(&self) -> usize {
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
        // Caches some customers, so that later reads cover both the cache and the rows.
        self.replica.scan().next_page(self.heads.len() / 2).unwrap();
    }
}

/// All pages one after the other.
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

pub(super) fn consensus(lsn: Lsn) -> Bytes {
    Bytes::from(format!("log {lsn}"))
}
