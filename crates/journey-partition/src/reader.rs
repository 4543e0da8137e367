//! The leader's read access to its own replica: committed state, and the indexes that wake
//! customers.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_codec::{Held, Moves};
use journey_customer::kernel::{CanaryPlaces, CustomerState, ExpectedValues};
use journey_customer::profile::IdPlace;
use journey_model::Catalog;
use journey_storage::IndexPlace;
use journey_types::{
    CatalogRevision, CustomerKey, DefinitionVersion, Fingerprint, JourneyId, Lsn, Producers,
    SessionId, StoredFormat, Timestamp,
};

use crate::error::PartitionError;
use crate::prefetch::{Upcoming, fetch_bodies};
use crate::replica::{CustomerScan, SharedReplica, StoredMessages, TimerPage};

/// The partition-level state, as of the last applied entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CommittedControl {
    /// The highest entry applied in memory.
    pub applied: Lsn,
    /// The session whose batches are valid.
    pub session: SessionId,
    /// The latest stamp of any fact.
    pub stamp: Timestamp,
    /// The adopted catalog.
    pub catalog_revision: CatalogRevision,
    /// The digest of that catalog.
    pub catalog_digest: [u8; 32],
    /// The number and size of all customers' dead letters.
    pub dead_letters: Held,
    /// The number and size of all customers' quarantined commands.
    pub quarantined: Held,
    /// How many customers are parked.
    pub n_parked: u64,
    /// The number of the last catalog sweep that this partition has completed.
    pub n_sweeps: u64,
    /// Whether customers from before stored format 4 have yet to register their addresses.
    pub needs_backfill: bool,
    /// The stored format, which determines the facts that may be written.
    pub stored_format: StoredFormat,
}

/// The result of loading a customer.
#[derive(Debug, Clone)]
pub struct Loaded {
    /// The state, or `None` if the customer is unknown.
    pub state: Option<Arc<CustomerState>>,
    /// Whether the load had to read storage.
    pub was_read: bool,
}

/// Reads committed state. Results reflect only applied entries, never entries in flight.
pub trait CommittedReader: Send {
    /// The partition's own state.
    fn control(&self) -> CommittedControl;

    /// For each scheduled journey, the time up to which its waves have evaluated all customers.
    fn waves(&self) -> BTreeMap<JourneyId, Timestamp>;

    /// The positions of the producers that number their events.
    fn producers(&self) -> Producers;

    /// The slots that are moving or have left.
    fn moves(&self) -> Moves {
        Moves::default()
    }

    /// The expected value of each journey, based on the goals reached so far.
    fn expected_values(&self, catalog: &Catalog) -> ExpectedValues;

    /// The remaining canary capacity of this partition, which is one of `n_partitions`.
    fn canary_places(&self, catalog: &Catalog, n_partitions: u32) -> CanaryPlaces;

    /// Versions that still have their own counters, but are no longer in the catalog.
    fn retired_versions(&self, catalog: &Catalog) -> Vec<(JourneyId, DefinitionVersion)>;

    /// A customer's state, or `None` if the customer is unknown.
    ///
    /// # Errors
    /// When storage fails.
    fn customer(&self, key: &CustomerKey) -> Result<Option<Arc<CustomerState>>, PartitionError>;

    /// Loads a customer, and reports whether that had to read storage.
    ///
    /// # Errors
    /// When storage fails.
    fn load(&self, key: &CustomerKey) -> Result<Loaded, PartitionError> {
        Ok(Loaded {
            state: self.customer(key)?,
            was_read: true,
        })
    }

    /// The bytes left in the replica's cache before it packs the least recently used states, or
    /// `None` if the replica is locked. Sharing a state with the replica uses no extra memory.
    fn room_size_bytes(&self) -> Option<usize> {
        Some(0)
    }

    /// The rows of the customers' message histories.
    fn stored_messages(&self) -> StoredMessages {
        StoredMessages::default()
    }

    /// Hints that these customers are about to be loaded.
    fn prefetch(&self, _customers: &Upcoming<'_>) {}

    /// Whether the replica has so many customers in memory that transient activations are to be
    /// packed after their turns.
    fn is_crowded(&self) -> bool {
        false
    }

    /// Hints that these customers are not needed soon. Returns whether dirty customers almost fill
    /// the cache.
    fn put_away(&self, _customers: &[CustomerKey]) -> bool {
        false
    }

    /// Looks up when a customer's event ID was accepted. Returns `None` if no row at `places` holds
    /// the ID. `places` must come from a state that this reader returned, or one derived from it.
    ///
    /// # Errors
    /// When storage fails.
    fn accepted_at(
        &self,
        key: &CustomerKey,
        fingerprint: &Fingerprint,
        places: &[IdPlace],
    ) -> Result<Option<Timestamp>, PartitionError>;

    /// Does one step of the work that [`Self::timers_after`] would otherwise do before it can read
    /// up to `until`. Returns whether to call again.
    ///
    /// # Errors
    /// When storage fails.
    fn index_timers(&self, _until: Timestamp) -> Result<bool, PartitionError> {
        Ok(false)
    }

    /// Up to `n_max` customers, ordered by their earliest timer, from `after` (exclusive) to
    /// `before` (inclusive). To go back to an earlier position, the caller must restart paging from
    /// there.
    ///
    /// # Errors
    /// When storage fails.
    fn timers_after(
        &self,
        after: Option<&(Timestamp, IndexPlace)>,
        before: Timestamp,
        n_max: usize,
    ) -> Result<TimerPage, PartitionError>;

    /// Up to `n_max` customers whose outbox is not empty, in order after the given one.
    ///
    /// # Errors
    /// When storage fails.
    fn open_effects(
        &self,
        after: Option<&IndexPlace>,
        n_max: usize,
    ) -> Result<Vec<IndexPlace>, PartitionError>;

    /// Starts a scan of the customers of all workspaces, for a caller that will load them.
    fn scan(&self) -> Box<dyn CustomerPages>;

    /// Starts a scan of the people in the query index, if the reader has one.
    fn scan_index(&self) -> Option<CustomerScan> {
        None
    }
}

/// A scan of all customers, in a fixed order.
pub trait CustomerPages: Send + std::fmt::Debug {
    /// Returns the next `n_max` customers. A shorter page is the last.
    ///
    /// # Errors
    /// When storage fails.
    fn next_page(&mut self, n_max: usize) -> Result<Vec<CustomerKey>, PartitionError>;
}

impl CommittedReader for SharedReplica {
    fn moves(&self) -> Moves {
        self.lock().control().moves.clone()
    }

    fn producers(&self) -> Producers {
        self.lock().control().producers.clone()
    }

    fn waves(&self) -> BTreeMap<JourneyId, Timestamp> {
        self.lock().control().waves.clone()
    }

    fn expected_values(&self, catalog: &Catalog) -> ExpectedValues {
        ExpectedValues::of(catalog, self.lock().counts())
    }

    fn canary_places(&self, catalog: &Catalog, n_partitions: u32) -> CanaryPlaces {
        let replica = self.lock();
        CanaryPlaces::of(
            catalog,
            replica.counts(),
            replica.partition().get(),
            n_partitions,
        )
    }

    fn retired_versions(&self, catalog: &Catalog) -> Vec<(JourneyId, DefinitionVersion)> {
        self.lock().retired_versions(catalog)
    }

    fn control(&self) -> CommittedControl {
        let replica = self.lock();
        let control = replica.control();
        CommittedControl {
            applied: replica.applied(),
            session: control.session,
            stamp: control.stamp,
            catalog_revision: control.catalog_revision,
            catalog_digest: control.catalog_digest,
            dead_letters: control.dead_letters,
            quarantined: control.quarantined,
            n_parked: control.n_parked,
            n_sweeps: control.n_sweeps,
            needs_backfill: control.needs_backfill,
            stored_format: control.stored_format,
        }
    }

    fn customer(&self, key: &CustomerKey) -> Result<Option<Arc<CustomerState>>, PartitionError> {
        self.lock().customer(key)
    }

    fn load(&self, key: &CustomerKey) -> Result<Loaded, PartitionError> {
        self.lock().load(key)
    }

    fn prefetch(&self, customers: &Upcoming<'_>) {
        if let Some(replica) = self.try_lock() {
            fetch_bodies(&replica.prefetch_customers(customers).into_iter().flatten());
        }
    }

    fn index_timers(&self, until: Timestamp) -> Result<bool, PartitionError> {
        self.lock().index_timers(until)
    }

    fn stored_messages(&self) -> StoredMessages {
        StoredMessages::of(self)
    }

    fn is_crowded(&self) -> bool {
        self.lock().is_crowded()
    }

    fn put_away(&self, customers: &[CustomerKey]) -> bool {
        self.lock().put_away(customers)
    }

    fn room_size_bytes(&self) -> Option<usize> {
        Some(self.try_lock()?.room_size_bytes())
    }

    fn accepted_at(
        &self,
        key: &CustomerKey,
        fingerprint: &Fingerprint,
        places: &[IdPlace],
    ) -> Result<Option<Timestamp>, PartitionError> {
        self.lock().accepted_at(key, fingerprint, places)
    }

    fn timers_after(
        &self,
        after: Option<&(Timestamp, IndexPlace)>,
        before: Timestamp,
        n_max: usize,
    ) -> Result<TimerPage, PartitionError> {
        // Terminates: each iteration permanently moves the horizon or reindexes some timers.
        loop {
            let mut replica = self.lock();
            let page = replica.page_of_timers(after, before, n_max)?;
            // A fair unlock lets waiting entries be applied between the steps.
            parking_lot::MutexGuard::unlock_fair(replica);
            if let Some(page) = page {
                return Ok(page);
            }
        }
    }

    fn open_effects(
        &self,
        after: Option<&IndexPlace>,
        n_max: usize,
    ) -> Result<Vec<IndexPlace>, PartitionError> {
        self.lock().open_effects(after, n_max)
    }

    fn scan(&self) -> Box<dyn CustomerPages> {
        Box::new(CustomerScan::after(self, None))
    }

    fn scan_index(&self) -> Option<CustomerScan> {
        Some(CustomerScan::after(self, None).indexed())
    }
}
