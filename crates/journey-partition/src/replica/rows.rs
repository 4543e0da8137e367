//! The row layout of a partition's tree: checkpoint index, counts, customers and index rows.
//!
//! ```text
//!   m floor                   control state and consensus blob     mark = checkpoint index
//!   m through                 the last entry that any row may reflect
//!   m reach                   the customers that may have rows: see `reach.rs`
//!   m horizon                 the time up to which timers have rows: see `timer_horizon.rs`
//!   m passed                  the progress of the last checkpoint pass: see `passed.rs`
//!   a c <journey> <version>   counts                               each with its own mark
//!   a s <journey> <day>       hourly counters: see `series.rs`     each with its own mark
//!   s, r, t, o                customers: see `customer.rs`         each with its own mark
//!   d                         event IDs: see `ids.rs`              written once
//!   h                         timelines: see `timeline.rs`         written once
//!   h                         earlier messages: see `messages.rs`  written once
//! ```

mod customer;
mod head;
mod ids;
mod messages;
mod passed;
mod reach;
mod series;
mod slots;
mod timeline;
mod timer_horizon;
mod whole;

use std::borrow::Cow;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use bytes::Bytes;
use journey_codec::Control;
use journey_customer::reporting::JourneyCounts;
use journey_storage::keys::prefix_bounds;
use journey_storage::limits::STATE_VALUE_SIZE_BYTES_MAX;
use journey_storage::{Engine, MemoryEngine, Put, Row, Scan, StorageError, Table, Tree};
use journey_types::{ClusterKey, DefinitionVersion, JourneyId, Lsn, N_SLOTS, PartitionId};
use parking_lot::RwLock;

pub(super) use self::customer::{Taken, Tidying};
#[cfg(test)]
pub(super) use self::head::Form;
pub(super) use self::head::{HeadIndex, Written, is_whole, packed_bytes};
#[cfg(test)]
pub(super) use self::ids::segment_key;
pub(super) use self::passed::Passed;
pub(super) use self::reach::Reach;
pub(super) use self::series::{DayKey, DayRange};
use self::timer_horizon::TimerHorizon;
pub(super) use self::whole::{customer_of_whole, whole_of};
use super::ReplicaOptions;
use super::counts::{Counts, CountsKey};
use super::marked::{self, Marked};
use super::place::Place;
use crate::error::PartitionError;

/// The journal position up to which the rows are complete and durable.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct CheckpointPosition {
    /// The checkpoint index.
    pub(super) lsn: Lsn,
    /// The consensus blob as of that entry.
    pub(super) consensus: Option<Bytes>,
}

/// The rows of one partition.
#[derive(Debug, Clone)]
pub(super) struct Rows {
    partition: PartitionId,
    cluster_key: ClusterKey,
    /// The location of the database, for error messages.
    database: Arc<str>,
    engine: Arc<dyn Engine>,
    tree: Arc<dyn Tree>,
    row_size_bytes_max: usize,
    /// Counts the writes of head rows by slot. Shared by all clones.
    n_head_writes: Arc<[AtomicU32]>,
    /// Read-locked during each write. Shared by all clones.
    timer_horizon: Arc<RwLock<TimerHorizon>>,
}

/// Distinguishes counts from other aggregates.
const COUNTS: u8 = b'c';

impl Rows {
    /// The options that these rows were opened with, for opening another tree of the same database.
    pub(super) fn options(&self, customers_size_bytes_max: usize) -> ReplicaOptions {
        ReplicaOptions {
            partition: self.partition,
            cluster_key: self.cluster_key,
            engine: Arc::clone(&self.engine),
            tree: Arc::clone(&self.tree),
            row_size_bytes_max: self.row_size_bytes_max,
            customers_size_bytes_max,
        }
    }

    pub(super) fn open(options: &ReplicaOptions) -> Result<Self, PartitionError> {
        let rows = Self::new(options);
        *rows.timer_horizon.write() = rows.open_timer_horizon()?;
        Ok(rows)
    }

    fn new(options: &ReplicaOptions) -> Self {
        Self {
            partition: options.partition,
            cluster_key: options.cluster_key,
            database: Arc::from(options.engine.location()),
            engine: Arc::clone(&options.engine),
            tree: Arc::clone(&options.tree),
            row_size_bytes_max: options.row_size_bytes_max,
            n_head_writes: (0..N_SLOTS).map(|_| AtomicU32::new(0)).collect(),
            timer_horizon: Arc::new(RwLock::new(TimerHorizon::UNLIMITED)),
        }
    }

    /// Creates an empty in-memory tree, for decoding and encoding snapshot records.
    pub(super) fn empty(
        partition: PartitionId,
        cluster_key: ClusterKey,
    ) -> Result<Self, StorageError> {
        let engine = MemoryEngine::new(STATE_VALUE_SIZE_BYTES_MAX);
        Ok(Self::new(&ReplicaOptions {
            partition,
            cluster_key,
            tree: engine.tree("empty")?,
            engine: Arc::new(engine),
            row_size_bytes_max: STATE_VALUE_SIZE_BYTES_MAX,
            customers_size_bytes_max: 0,
        }))
    }

    pub(super) fn tree(&self) -> &dyn Tree {
        self.tree.as_ref()
    }

    /// Writes the changes in order, except those of timer rows beyond the horizon.
    pub(super) fn put<'p>(&self, puts: impl Into<Cow<'p, [Put]>>) -> Result<(), PartitionError> {
        let (mut puts, horizon) = (puts.into(), self.timer_horizon.read());
        horizon.filter(&mut puts);
        let written = self.tree.put_ordered(&puts);
        drop(horizon);
        for put in puts.iter() {
            let slot = Table::Customer.read(&put.key).and_then(|mut key| key.u16());
            if let Some(n_writes) = slot.ok().and_then(|slot| self.head_writes(slot)) {
                n_writes.fetch_add(1, Ordering::Relaxed);
            }
        }
        written.map_err(self.failed("writing rows"))
    }

    /// Returns a number that changes after each write of a head row in the slot. Read it under the
    /// replica's lock: a writer holds or takes that lock before its customer can leave the cache.
    pub(super) fn n_head_writes(&self, slot: u16) -> u32 {
        let n_writes = self.head_writes(slot);
        n_writes.map_or(0, |n_writes| n_writes.load(Ordering::Relaxed))
    }

    fn head_writes(&self, slot: u16) -> Option<&AtomicU32> {
        self.n_head_writes.get(usize::from(slot))
    }

    /// Whether both are clones of one value. Installing a snapshot creates a new one.
    pub(super) fn is_same_tree(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.n_head_writes, &other.n_head_writes)
    }

    pub(super) fn flush(&self) -> Result<(), PartitionError> {
        let flushed = self.engine.flush_durable();
        flushed.map_err(self.failed("flushing rows"))
    }

    /// Reads the checkpoint position and its control state. Returns the values of an empty
    /// partition before the first checkpoint.
    pub(super) fn read_checkpoint(&self) -> Result<(CheckpointPosition, Control), PartitionError> {
        let row = marked::read(self.tree(), &checkpoint_key());
        let Some(row) = row.map_err(self.failed("reading the checkpoint index"))? else {
            let checkpoint = CheckpointPosition {
                lsn: Lsn::default(),
                consensus: None,
            };
            return Ok((checkpoint, Control::default()));
        };
        let (control, consensus) =
            journey_codec::decode_checkpoint(&row.value).map_err(self.unreadable("floor"))?;
        let checkpoint = CheckpointPosition {
            lsn: row.mark,
            consensus,
        };
        Ok((checkpoint, control))
    }

    /// The changes that move the checkpoint index.
    pub(super) fn write_checkpoint(
        &self,
        checkpoint: &CheckpointPosition,
        control: &Control,
    ) -> Result<Vec<Put>, PartitionError> {
        let value = journey_codec::encode_checkpoint(control, checkpoint.consensus.as_ref());
        self.write_marked(&checkpoint_key(), checkpoint.lsn, &value)
    }

    /// Changes the control state without moving the checkpoint index. Atomic only with blocks.
    pub(super) fn replace_control(
        &self,
        checkpoint: &CheckpointPosition,
        control: &Control,
    ) -> Result<(), PartitionError> {
        let (key, failed) = (checkpoint_key(), self.failed("replacing the control state"));
        let marked = Marked {
            mark: checkpoint.lsn,
            value: journey_codec::encode_checkpoint(control, checkpoint.consensus.as_ref()).into(),
        };
        let mut puts = marked::remove(self.tree(), &key).map_err(&failed)?;
        puts.extend(marked::encode(&key, &marked, self.row_size_bytes_max).map_err(&failed)?);
        self.put(puts)
    }

    /// The last entry that any row may reflect.
    pub(super) fn read_rows_through(&self) -> Result<Lsn, PartitionError> {
        let row = self.tree.get(&rows_through_key());
        let Some(row) = row.map_err(self.failed("reading the last index that the rows reflect"))?
        else {
            return Ok(Lsn::default());
        };
        let number = row.as_slice().try_into().map(u64::from_be_bytes);
        number.map(Lsn::new).map_err(|_| {
            self.unreadable("rows through")(format!("{} bytes are not a valid index", row.len()))
        })
    }

    /// Returns the change that must be written before any row that reflects entries up to `lsn`.
    pub(super) fn put_rows_through(lsn: Lsn) -> Put {
        Put::set(rows_through_key(), lsn.get().to_be_bytes())
    }

    pub(super) fn read_counts(&self) -> Result<Counts, PartitionError> {
        let mut counts = Counts::default();
        let prefix = Table::Aggregate.key().u8(COUNTS).finish();
        for row in marked::rows_of(self.tree(), &prefix) {
            let (key, row) = row.map_err(self.failed("reading counts"))?;
            let key = self.counts_key_of(&key)?;
            let by_step =
                journey_codec::decode_counts(&row.value).map_err(self.unreadable("counts"))?;
            counts.restore(key, row.mark, by_step);
        }
        Ok(counts)
    }

    /// The changes that write a version's counts as of the entry.
    pub(super) fn write_counts(
        &self,
        key: &CountsKey,
        mark: Lsn,
        counts: &JourneyCounts,
    ) -> Result<Vec<Put>, PartitionError> {
        let counts = journey_codec::encode_counts(counts);
        self.write_marked(&counts_key(key), mark, &counts)
    }

    /// The changes that remove a version's counts.
    pub(super) fn remove_counts(&self, key: &CountsKey) -> Result<Vec<Put>, PartitionError> {
        let puts = marked::remove(self.tree(), &counts_key(key));
        puts.map_err(self.failed("removing counts"))
    }

    /// Removes all rows of a customer that has no index rows, the head last.
    pub(super) fn remove_pseudonymized(&self, place: &Place) -> Result<(), PartitionError> {
        let mut puts = Vec::new();
        for table in [Table::Dedupe, Table::Timeline, Table::CustomerPart] {
            let prefix = table.customer_key(place.slot, &place.customer).finish();
            for row in Scan::prefix(self.tree(), &prefix) {
                let (key, _) =
                    row.map_err(self.failed("finding the rows of an erased customer"))?;
                puts.push(Put::remove(key));
            }
        }
        puts.push(Put::remove(place.head_key()));
        self.put(&puts)
    }

    /// Reads all head rows of a slot in one call, which decrypts each of them once.
    pub(super) fn heads_in(&self, slot: u16) -> Result<Vec<Row>, PartitionError> {
        let (from, to) = prefix_bounds(&Table::Customer.key().u16(slot).finish());
        let (from, to) = (from.as_ref(), to.as_ref());
        let (from, to) = (from.map(Vec::as_slice), to.map(Vec::as_slice));
        let rows = self.tree.range(from, to, usize::MAX);
        rows.map_err(self.failed("scanning head rows"))
    }

    /// Parses the key of a head row, and verifies its slot.
    pub(super) fn place_of(&self, head_key: &[u8]) -> Result<Place, PartitionError> {
        let mut reader = Table::Customer
            .read(head_key)
            .map_err(self.unreadable("head"))?;
        let (slot, customer) = reader.customer().map_err(self.unreadable("head"))?;
        let place = Place::of(&self.cluster_key, &customer);
        if place.slot != slot {
            let (slot, right) = (slot.get(), place.slot.get());
            let reason = format!("{customer} is stored in slot {slot} but belongs in {right}");
            return Err(self.unreadable("head")(reason));
        }
        Ok(place)
    }

    fn write_marked(
        &self,
        key: &[u8],
        mark: Lsn,
        value: &[u8],
    ) -> Result<Vec<Put>, PartitionError> {
        let marked = Marked {
            mark,
            value: value.to_vec(),
        };
        let puts = marked::write(self.tree(), key, &marked, self.row_size_bytes_max);
        puts.map_err(self.failed("writing a marked row"))
    }

    fn counts_key_of(&self, key: &[u8]) -> Result<CountsKey, PartitionError> {
        let parse = || -> Result<CountsKey, String> {
            let mut reader = Table::Aggregate.read(key).map_err(|bad| bad.to_string())?;
            reader.u8().map_err(|bad| bad.to_string())?;
            let journey = reader.text().map_err(|bad| bad.to_string())?;
            let version = reader.u32().map_err(|bad| bad.to_string())?;
            let journey = JourneyId::new(journey).map_err(|bad| bad.to_string())?;
            Ok((journey, DefinitionVersion::new(version)))
        };
        parse().map_err(self.unreadable("counts"))
    }

    pub(super) fn failed(&self, attempt: &'static str) -> impl Fn(StorageError) -> PartitionError {
        let (partition, database) = (self.partition, &self.database);
        move |source| PartitionError::Storage {
            partition,
            database: database.to_string(),
            attempt,
            source,
        }
    }

    pub(super) fn unreadable<E: ToString>(
        &self,
        table: &'static str,
    ) -> impl Fn(E) -> PartitionError {
        let (partition, database) = (self.partition, &self.database);
        move |reason| PartitionError::UnreadableRow {
            partition,
            database: database.to_string(),
            table,
            reason: reason.to_string(),
        }
    }
}

fn counts_key(counted: &CountsKey) -> Vec<u8> {
    let (journey, version) = counted;
    let key = Table::Aggregate.key().u8(COUNTS);
    key.text(journey.as_str()).u32(version.get()).finish()
}

fn checkpoint_key() -> Vec<u8> {
    Table::Control.key().text("floor").finish()
}

fn rows_through_key() -> Vec<u8> {
    Table::Control.key().text("through").finish()
}
