//! One copy of a partition's state. Only journal entries change it, so it is the same on the leader
//! and on followers.
//!
//! ```text
//!   journal entry ─► chain rule ─► customers and counts in memory ─► rows ─► checkpoint index
//!                        │ superseded              ▲
//!                        ▼                         │
//!              only `applied` advances     reads (from rows on a cache miss)
//! ```
//!
//! Entries are applied in memory, and the checkpointer writes the rows later (write-behind). Each
//! row has a *mark*: the last entry that it reflects. The checkpoint index is the entry up to which
//! all changes are in rows. A restart replays the entries after the checkpoint index. Each customer
//! and each row of counts skips the entries up to its own mark.
//!
//! An entry must be durable in this replica's own log before it is applied. Otherwise, a crash
//! could leave rows that reflect a lost entry. The owner of the log checks this at startup with
//! [`Replica::rows_through`].

mod apply;
mod archiving;
mod cache;
mod checkpoint;
mod consent_changes;
mod counts;
mod damage;
mod erasures;
mod marked;
mod moves;
mod place;
mod query_index;
mod reads;
mod relay_messages;
mod remembered;
mod rows;
mod salvage;
mod scan;
mod seed;
mod series;
mod shredding;
mod snapshot;
mod state_hash;
mod stored_messages;
mod timers;
mod tombstones;
mod unused_versions;
mod usage;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use journey_codec::Control;
use journey_customer::kernel::CustomerState;
use journey_customer::profile::IdPlace;
use journey_customer::reporting::JourneyCounts;
use journey_model::Catalog;
use journey_storage::{Engine, Tree};
use journey_types::{
    ClusterKey, CustomerKey, DefinitionVersion, Fingerprint, JourneyId, Lsn, PartitionId, Timestamp,
};
use parking_lot::Mutex;

pub use self::apply::ApplyVerdict;
pub use self::cache::MemoryPressure;
use self::cache::ReplicaCache;
use self::checkpoint::Pass;
pub use self::checkpoint::{CheckpointProgress, Checkpointer};
pub use self::consent_changes::ConsentChanges;
use self::counts::Counts;
pub use self::damage::{Damage, Scrub};
pub use self::erasures::{ErasableEvent, ErasedCustomer, ErasedEvents, ErasedFacts, Erasures};
use self::moves::ReleasedRows;
pub use self::moves::SlotExport;
use self::place::Place;
use self::query_index::QueryIndex;
pub use self::remembered::Remembered;
use self::rows::{CheckpointPosition, Passed, Reach, Rows};
pub use self::salvage::{Repair, salvage};
pub use self::scan::{CustomerScan, ScannedCustomer};
pub(crate) use self::seed::Seed;
use self::series::LoadedSeries;
pub(crate) use self::series::SeriesScan;
pub use self::shredding::Shredding;
pub(crate) use self::snapshot::MarkedSnapshot;
use self::snapshot::Streams;
pub use self::snapshot::{
    SnapshotAssembler, SnapshotCheck, SnapshotChunk, SnapshotEnd, SnapshotPlace, SnapshotReceiver,
    SnapshotRecord, SnapshotRecords, SnapshotSender, SnapshotStart, partition_tree,
    remove_partition,
};
pub use self::stored_messages::StoredMessages;
pub use self::timers::{TimerPage, index_approaching_timers};
use self::unused_versions::UnusedVersions;
use self::usage::UsageLook;
pub use self::usage::{Usage, Usages};
use crate::archive_sink::ArchiveSink;
use crate::body::Body;
use crate::error::PartitionError;
use crate::limits::{INDEX_PART_OF_MEMORY, RETIRED_PER_ADOPTION_MAX};
use crate::prefetch::{CUSTOMERS_FETCHED_AT_ONCE, Upcoming};
use crate::reader::Loaded;

/// A replica that is shared by its applier, its checkpointer and its readers.
pub type SharedReplica = Arc<Mutex<Replica>>;

/// The options for opening a replica.
#[derive(Debug, Clone)]
pub struct ReplicaOptions {
    /// The replica's partition.
    pub partition: PartitionId,
    /// The key that hashes customers to slots.
    pub cluster_key: ClusterKey,
    /// The database that contains the tree.
    pub engine: Arc<dyn Engine>,
    /// The partition's tree. The replica must be its only writer.
    pub tree: Arc<dyn Tree>,
    /// The maximum size of a value in the database; at least 1 KiB.
    pub row_size_bytes_max: usize,
    /// The memory limit of the customer cache and the query index. Dirty customers cannot be
    /// evicted. [`Replica::memory_pressure`] reports when they approach the limit.
    pub customers_size_bytes_max: usize,
}

/// One copy of a partition's state.
///
/// # Invariants
/// A cached customer is at least as new as its rows. `checkpoint` never exceeds `applied`. The rows
/// of all customers and counts reflect every entry up to `checkpoint`. A stopped replica neither
/// changes nor writes.
#[derive(Debug)]
pub struct Replica {
    partition: PartitionId,
    cluster_key: ClusterKey,
    rows: Rows,
    cache: ReplicaCache,
    index: QueryIndex,
    /// The memory that the cache and the index share.
    size_bytes_max: usize,
    counts: Counts,
    series: LoadedSeries,
    control: Control,
    applied: Lsn,
    consensus: Option<Bytes>,
    checkpoint: CheckpointPosition,
    /// The last entry that any row may reflect.
    rows_through: Lsn,
    /// The customers that may have rows.
    reach: Reach,
    /// `rows_through` at startup. Customers that changed up to this entry may have torn rows.
    torn_through: Lsn,
    /// The checkpointer's stored progress at startup. A replay skips the turns that it covers.
    passed: Option<Passed>,
    pass: Option<Pass>,
    /// Turns that were applied after the checkpoint index.
    n_turns_to_replay: usize,
    /// The progress of paged timer reads. Timers up to there are indexed at their due time.
    timers_read: Option<timers::ReadThrough>,
    /// Index rows that a reader found stale.
    stale_rows: Mutex<BTreeSet<Vec<u8>>>,
    /// Snapshots that are being read.
    streams: Streams,
    released_rows: ReleasedRows,
    unused_versions: UnusedVersions,
    usage: UsageLook,
    consent_changes: ConsentChanges,
    archive: Option<Arc<dyn ArchiveSink>>,
    /// Allows only one writer of rows at a time.
    writer: Arc<Mutex<()>>,
    n_superseded: u64,
    /// The number of states that were adopted from the leader in this process.
    n_adopted: u64,
    /// The reason why the replica has stopped.
    stopped: Option<String>,
    damage: Damage,
}

/// Metrics of a replica.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReplicaStats {
    /// The number of customers ever created.
    pub n_customers: u64,
    /// The number of customers with unwritten changes.
    pub n_dirty: usize,
    /// The estimated memory usage of the dirty customers.
    pub dirty_size_bytes: usize,
    /// The number of cached customers without unwritten changes.
    pub n_clean: usize,
    /// The estimated memory usage of the clean customers.
    pub clean_size_bytes: usize,
    /// The estimated memory usage of the query index.
    pub index_size_bytes: usize,
    /// The memory limit of the cache and the index.
    pub size_bytes_max: usize,
    /// The number of superseded entries since the replica was opened.
    pub n_superseded: u64,
}

impl Replica {
    /// Opens a replica at its durable checkpoint index.
    ///
    /// # Errors
    /// When the rows cannot be read or initialized, or another release wrote them.
    pub fn open(options: ReplicaOptions) -> Result<Self, PartitionError> {
        let rows = Rows::open(&options)?;
        let (checkpoint, control) = rows.read_checkpoint()?;
        let rows_through = rows.read_rows_through()?.max(checkpoint.lsn);
        Ok(Self {
            partition: options.partition,
            cluster_key: options.cluster_key,
            cache: ReplicaCache::new(options.customers_size_bytes_max),
            index: QueryIndex::new(
                rows_through == Lsn::default(),
                options.customers_size_bytes_max / INDEX_PART_OF_MEMORY,
            ),
            size_bytes_max: options.customers_size_bytes_max,
            counts: rows.read_counts()?,
            series: LoadedSeries::default(),
            released_rows: ReleasedRows::read(&rows, &control.moves.released)?,
            unused_versions: UnusedVersions::at(control.catalog_revision),
            control,
            applied: checkpoint.lsn,
            consensus: checkpoint.consensus.clone(),
            checkpoint,
            rows_through,
            reach: (rows.read_reach()?).unwrap_or_else(|| Reach::of_rows_through(rows_through)),
            torn_through: rows_through,
            passed: rows.read_passed()?,
            pass: None,
            n_turns_to_replay: 0,
            timers_read: None,
            stale_rows: Mutex::default(),
            streams: Streams::default(),
            usage: UsageLook::default(),
            consent_changes: ConsentChanges::default(),
            archive: None,
            writer: Arc::default(),
            n_superseded: 0,
            n_adopted: 0,
            stopped: None,
            damage: Damage::default(),
            rows,
        })
    }

    /// The replica's options, with the current cache limit.
    #[must_use]
    pub fn options(&self) -> ReplicaOptions {
        self.rows.options(self.size_bytes_max)
    }

    /// Changes [`ReplicaOptions::customers_size_bytes_max`]. Dirty customers above a lower limit
    /// stay until the next checkpoint.
    pub fn resize_cache(&mut self, size_bytes_max: usize) {
        self.size_bytes_max = size_bytes_max;
        self.index.resize(size_bytes_max / INDEX_PART_OF_MEMORY);
        self.fit_cache();
    }

    /// Shrinks or grows the cache to the memory that the index leaves.
    fn fit_cache(&mut self) {
        let size_bytes_max = self.size_bytes_max - self.index.size_bytes();
        self.cache.resize(size_bytes_max);
    }

    /// The replica's partition.
    #[must_use]
    pub const fn partition(&self) -> PartitionId {
        self.partition
    }

    /// The last entry applied, in memory.
    #[must_use]
    pub const fn applied(&self) -> Lsn {
        self.applied
    }

    /// The entry up to which all changes are durable in rows. A replay starts after it.
    #[must_use]
    pub const fn checkpoint_index(&self) -> Lsn {
        self.checkpoint.lsn
    }

    /// The last entry that any row may reflect. A log that ends before it has lost entries that
    /// were durable.
    #[must_use]
    pub const fn rows_through(&self) -> Lsn {
        self.rows_through
    }

    /// Whether the state is exactly that after [`Self::applied`]. After a restart, until the
    /// entries that rows already reflect have been applied again, some customers are ahead.
    #[must_use]
    pub fn is_exact(&self) -> bool {
        self.applied >= self.torn_through
    }

    /// The partition's control state, such as session and timestamp, as of the last entry applied.
    #[must_use]
    pub const fn control(&self) -> &Control {
        &self.control
    }

    /// The consensus blob as of the checkpoint index; `None` before the first checkpoint.
    #[must_use]
    pub fn consensus_blob(&self) -> Option<Bytes> {
        self.checkpoint.consensus.clone()
    }

    /// Returns a customer as of the last entry applied, or `None` if it does not exist.
    ///
    /// # Errors
    /// When the replica is stopped or its rows cannot be read.
    pub fn customer(
        &mut self,
        customer: &CustomerKey,
    ) -> Result<Option<Arc<CustomerState>>, PartitionError> {
        self.load(customer).map(|loaded| loaded.state)
    }

    /// The bytes left in the cache before it packs the least recently used customers.
    #[must_use]
    pub const fn room_size_bytes(&self) -> usize {
        self.cache.room_size_bytes()
    }

    /// Looks up a customer's event ID at the given positions in its rows. Returns the time at which
    /// the event was accepted, or `None` if no position has the ID.
    ///
    /// The positions must come from a state of this replica, or from a state derived from one.
    ///
    /// # Errors
    /// When the replica is stopped or its rows cannot be read.
    pub fn accepted_at(
        &self,
        customer: &CustomerKey,
        fingerprint: &Fingerprint,
        places: &[IdPlace],
    ) -> Result<Option<Timestamp>, PartitionError> {
        self.check_running()?;
        let place = Place::of(&self.cluster_key, customer);
        self.rows.accepted_at(&place, fingerprint, places)
    }

    /// Returns a customer with its timeline and message history, or `None` if it does not exist.
    ///
    /// # Errors
    /// As [`Self::customer`].
    pub fn remembered(
        &mut self,
        customer: &CustomerKey,
        now: Timestamp,
    ) -> Result<Option<Remembered>, PartitionError> {
        let Some(mut state) = self.customer(customer)? else {
            return Ok(None);
        };
        let place = Place::of(&self.cluster_key, customer);
        let (segments, is_cut) = self.rows.read_timeline(&place, &state, now)?;
        if !state.contact.message_segments().is_empty() {
            let messages = self.rows.message_segments(&place, &state)?;
            Arc::make_mut(&mut state).include_messages(&messages);
        }
        Ok(Some(Remembered {
            state,
            segments,
            is_cut,
        }))
    }

    /// A customer as of the last entry applied, and whether it had to be read from rows.
    ///
    /// # Errors
    /// As [`Self::customer`].
    pub fn load(&mut self, customer: &CustomerKey) -> Result<Loaded, PartitionError> {
        self.check_running()?;
        let place = Place::of(&self.cluster_key, customer);
        let (found, was_read) = match self.cache.find(&place) {
            Some(idx) => {
                self.cache.touch(idx);
                (Some(self.cache.body(idx).state(customer)?), false)
            }
            None => {
                let read = self.rows.read_customer(&place)?;
                let found = read.map(|read| {
                    // One file chunk would displace hundreds of customers.
                    if !customer.is_file_chunk() {
                        self.cache.keep(&place, read.body(), Some(read.written));
                    }
                    read.state
                });
                (found, true)
            }
        };
        self.cache.shrink();
        let state = match found.filter(|state| reads::was_created(state)) {
            None if self.control.n_erasures > 0 => self.tombstone_of(customer)?,
            state => state,
        };
        if state.is_none() && self.control.moves.is_damaged(place.slot) {
            return Err(PartitionError::CustomerLost);
        }
        Ok(Loaded { state, was_read })
    }

    /// Prefetches and returns the likely cache hits.
    pub(crate) fn prefetch_customers(
        &self,
        customers: &Upcoming<'_>,
    ) -> [Option<&Body>; CUSTOMERS_FETCHED_AT_ONCE] {
        self.cache.prefetch(customers.map(|it| Some(it?.0)))
    }

    /// Whether transient activations should be packed after their turns.
    #[must_use]
    pub fn is_crowded(&self) -> bool {
        self.cache.is_crowded()
    }

    /// Packs the given customers if they are dirty, and evicts them otherwise. Returns whether
    /// dirty customers almost fill the cache.
    pub fn put_away(&mut self, customers: &[CustomerKey]) -> bool {
        for customer in customers {
            if let Some(idx) = self.cache.find(&Place::of(&self.cluster_key, customer)) {
                self.cache.put_away(idx);
            }
        }
        self.cache.is_nearly_full()
    }

    /// How close the dirty customers are to the cache's memory limit.
    #[must_use]
    pub const fn memory_pressure(&self) -> MemoryPressure {
        self.cache.pressure()
    }

    /// Counts by journey version and step, as of the last entry applied.
    #[must_use]
    pub const fn counts(&self) -> &BTreeMap<(JourneyId, DefinitionVersion), JourneyCounts> {
        self.counts.by_version()
    }

    /// The versions that still have their own counts but are no longer in the catalog. Includes
    /// deleted journeys, and returns at most `RETIRED_PER_ADOPTION_MAX` items.
    #[must_use]
    pub fn retired_versions(&self, catalog: &Catalog) -> Vec<(JourneyId, DefinitionVersion)> {
        let is_retired = |(journey, version): &&(JourneyId, DefinitionVersion)| {
            // A journey that is missing from the catalog does not prove that a version is retired.
            let known = catalog.journeys.get(journey);
            known.is_some_and(|known| !known.versions.contains_key(version))
        };
        let retired = self.counts.versions().filter(is_retired);
        let retired = retired.cloned().chain(self.counts.deleted(catalog));
        retired.take(RETIRED_PER_ADOPTION_MAX).collect()
    }

    /// The number of customers ever created, as of the last entry applied.
    #[must_use]
    pub const fn n_customers(&self) -> u64 {
        self.control.n_customers
    }

    /// Counters for metrics and for pacing.
    #[must_use]
    pub fn stats(&self) -> ReplicaStats {
        ReplicaStats {
            n_customers: self.n_customers(),
            n_dirty: self.cache.n_dirty(),
            dirty_size_bytes: self.cache.dirty_size_bytes(),
            n_clean: self.cache.n_clean(),
            clean_size_bytes: self.cache.clean_size_bytes(),
            index_size_bytes: self.index.size_bytes(),
            size_bytes_max: self.size_bytes_max,
            n_superseded: self.n_superseded,
        }
    }

    /// Why the replica stopped, if it has.
    #[must_use]
    pub fn stopped(&self) -> Option<&str> {
        self.stopped.as_deref()
    }

    fn check_running(&self) -> Result<(), PartitionError> {
        match &self.stopped {
            None => Ok(()),
            Some(reason) => Err(PartitionError::Stopped {
                partition: self.partition,
                reason: reason.clone(),
            }),
        }
    }

    /// Stops the replica after a failure, such as an entry that cannot be decoded, and returns the
    /// error.
    ///
    /// A stopped replica does not apply, read or write. [`Self::stopped`] reports the first
    /// failure.
    pub fn halt(&mut self, error: PartitionError) -> PartitionError {
        if self.stopped.is_none() {
            tracing::error!(partition_id = %self.partition, %error, "replica stopped");
            self.stopped = Some(error.to_string());
        }
        self.damage.note(&error);
        error
    }
}

#[cfg(test)]
mod tests;
