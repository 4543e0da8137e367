//! A journal with two replicas: one that checkpoints and crashes, and a reference that does not.

mod batches;
mod checks;

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use journey_codec::{BackupMarked, Batch, CatalogAdopted, JournalEntry, Record, SessionOpened};
use journey_customer::kernel::CustomerState;
use journey_storage::limits::{
    BLOCK_VALUE_SIZE_BYTES_MAX, ENCRYPTED_ROW_OVERHEAD_BYTES, STATE_VALUE_SIZE_BYTES_MAX,
};
use journey_storage::{CrashPoint, EncryptedEngine, Engine, Fault, IndexPlace, MemoryEngine};
use journey_types::{
    BackupMark, BatchNumber, CatalogRevision, ClusterKey, CustomerId, CustomerKey,
    DefinitionVersion, JourneyId, Lsn, PartitionId, SessionId, StoredFormat, TimeSpan, Timestamp,
    WorkspaceId,
};
use parking_lot::Mutex;

use super::super::{
    ApplyVerdict, CheckpointProgress, Checkpointer, Replica, ReplicaOptions, SharedReplica,
};
use super::facts::Draw;
use super::ids::AcceptedIds;
use super::interrupted::{InterruptedEngine, Interrupter};
use crate::reader::CommittedReader as _;

pub(super) const CLUSTER_KEY: ClusterKey = ClusterKey::new(*b"a cluster's key!");
pub(super) const N_CUSTOMERS: u64 = 12;

/// An engine whose value limit fits rows of this size after encryption.
pub(super) fn memory(row_size_bytes_max: usize) -> MemoryEngine {
    MemoryEngine::new(row_size_bytes_max + ENCRYPTED_ROW_OVERHEAD_BYTES)
}

/// Adds encryption as on a real node, so that no customer ID appears on disk.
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
        // A small cache forces frequent reads from rows.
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

/// A test action.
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
    /// A backup mark.
    Mark {
        mark: u64,
    },
    /// An internal entry of the consensus layer.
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
    /// A disk failure during a checkpoint, followed by a power loss.
    Fault {
        after: u8,
        seed: u64,
    },
    /// A power loss that keeps a prefix of the unflushed writes, followed by a replay.
    Crash {
        seed: u64,
    },
    /// A leader reads the next timers, optionally during a checkpoint step.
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
    /// The leader's view: each customer's state after the whole journal.
    heads: BTreeMap<CustomerKey, CustomerState>,
    session: SessionId,
    next_batch: BatchNumber,
    stamp: Timestamp,
    ids: AcceptedIds,
    /// The leader's loaded timers.
    timers: Arc<Mutex<HeldTimers>>,
}

/// The timers that a leader has loaded: all timers up to its cursor.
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

    /// Updates the timers after a batch's turns, as a leader does.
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

    /// Reopens the replica on the same engine, and replays the journal after the checkpoint index.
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

    /// Picks some versions that have counts, usually none. They may get new counts later.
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
        // Runs the action if the step wrote nothing.
        self.interrupter.run();
    }

    /// Does this part of a checkpoint ahead, because an interruption must not run under its lock.
    fn start_timer_horizon(&self) {
        let replica = self.replica.lock();
        let needed = replica.timer_horizon_needed();
        replica.rows.start_timer_horizon(needed).unwrap();
    }

    /// Continues the paged read of timers from the cursor.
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
                // The cursor never moves back. Timers with the same due time that sort after it are
                // in the next page.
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
}

pub(super) fn consensus(lsn: Lsn) -> Bytes {
    Bytes::from(format!("log {lsn}"))
}
