//! What the leader's core reads of its own replica: committed state, and the indexes that wake
//! customers.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_codec::{Held, Moves, PackedCustomer};
use journey_customer::{CanaryPlaces, CustomerState, ExpectedValues, IdPlace};
use journey_model::Catalog;
use journey_storage::IndexPlace;
use journey_types::{
    CatalogRevision, CustomerKey, DefinitionVersion, Fingerprint, JourneyId, Lsn, Producers,
    SessionId, StoredFormat, Timestamp,
};

use crate::error::PartitionError;
use crate::prefetch::{Upcoming, fetch_bodies};
use crate::replica::{CustomerScan, SharedReplica, TimerPage};

/// What the partition itself holds, as of the last applied entry.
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
    /// Its digest.
    pub catalog_digest: [u8; 32],
    /// What lies among the dead letters of all customers.
    pub dead_letters: Held,
    /// What lies in the quarantines of all customers.
    pub quarantined: Held,
    /// How many customers are parked.
    pub n_parked: u64,
    /// Up to which of the catalog's sweeps its customers have been visited.
    pub n_sweeps: u64,
    /// Whether customers from before stored format 4 have yet to register their addresses.
    pub needs_backfill: bool,
    /// What facts may say.
    pub stored_format: StoredFormat,
}

/// A customer as it was found.
#[derive(Debug, Clone)]
pub struct Loaded {
    /// The customer, `None` when nobody has heard of it.
    pub state: Option<Arc<CustomerState>>,
    /// The packed form, if `state` was just unpacked from it and is not shared.
    pub packed: Option<PackedCustomer>,
    /// Whether it had to be read from rows.
    pub was_read: bool,
}

/// Reads committed state. Every answer is as of some applied entry, never of one in flight.
pub trait CommittedReader: Send {
    /// The partition's own state.
    fn control(&self) -> CommittedControl;

    /// Up to which instant everybody was asked by the schedule of each journey that has one.
    fn waves(&self) -> BTreeMap<JourneyId, Timestamp>;

    /// How far those have come that number their events.
    fn producers(&self) -> Producers;

    /// The slots that are moving or have left.
    fn moves(&self) -> Moves {
        Moves::default()
    }

    /// What the goals of journeys have brought.
    fn expected_values(&self, catalog: &Catalog) -> ExpectedValues;

    /// What is left in canaries for this partition, as one of so many.
    fn canary_places(&self, catalog: &Catalog, n_partitions: u32) -> CanaryPlaces;

    /// Versions that are counted one by one, and that the catalog holds no longer.
    fn retired_versions(&self, catalog: &Catalog) -> Vec<(JourneyId, DefinitionVersion)>;

    /// A customer, `None` when nobody has heard of it.
    ///
    /// # Errors
    /// The storage engine's failure.
    fn customer(&self, key: &CustomerKey) -> Result<Option<Arc<CustomerState>>, PartitionError>;

    /// A customer, and whether it had to be read from rows.
    ///
    /// # Errors
    /// The storage engine's failure.
    fn load(&self, key: &CustomerKey) -> Result<Loaded, PartitionError> {
        Ok(Loaded {
            state: self.customer(key)?,
            packed: None,
            was_read: true,
        })
    }

    /// What states may still take of the replica's memory before it packs those unused for longest,
    /// in bytes; `None` where that cannot be told at once. Whoever keeps a state that the replica
    /// keeps as well takes nothing.
    fn room_size_bytes(&self) -> Option<usize> {
        Some(0)
    }

    /// These customers are about to be loaded.
    fn prefetch(&self, _customers: &Upcoming<'_>) {}

    /// Whether the replica has so many customers in memory that transient activations are to be
    /// packed after their turns.
    fn is_crowded(&self) -> bool {
        false
    }

    /// These customers are not needed soon. Answers whether memory is nearly full of those who are not
    /// written.
    fn put_away(&self, _customers: &[CustomerKey]) -> bool {
        false
    }

    /// When an event id of a customer was accepted, as one of these places in rows holds it; `None`
    /// when none does. Asked only for places that a state which was read here, or decided on one,
    /// has named.
    ///
    /// # Errors
    /// The storage engine's failure.
    fn accepted_at(
        &self,
        key: &CustomerKey,
        fingerprint: &Fingerprint,
        places: &[IdPlace],
    ) -> Result<Option<Timestamp>, PartitionError>;

    /// Does one step of the work that [`Self::timers_after`] would otherwise do before it can read up
    /// to `until`. Returns whether to call again.
    ///
    /// # Errors
    /// The storage engine's failure.
    fn index_timers(&self, _until: Timestamp) -> Result<bool, PartitionError> {
        Ok(false)
    }

    /// Up to `n_max` customers by the instant their earliest timer is due, after the given pair,
    /// due up to and with `before`. Whoever asks never goes back before the page without asking
    /// from there anew.
    ///
    /// # Errors
    /// The storage engine's failure.
    fn timers_after(
        &self,
        after: Option<&(Timestamp, IndexPlace)>,
        before: Timestamp,
        n_max: usize,
    ) -> Result<TimerPage, PartitionError>;

    /// Up to `n_max` customers whose outbox is not empty, in order after the given one.
    ///
    /// # Errors
    /// The storage engine's failure.
    fn open_effects(
        &self,
        after: Option<&IndexPlace>,
        n_max: usize,
    ) -> Result<Vec<IndexPlace>, PartitionError>;

    /// Starts a scan of the customers of all workspaces, for a caller that will load them.
    fn scan(&self) -> Box<dyn CustomerPages>;
}

/// A scan of all customers, in a fixed order.
pub trait CustomerPages: Send + std::fmt::Debug {
    /// Returns the next `n_max` customers. A shorter page is the last.
    ///
    /// # Errors
    /// The storage engine's failure.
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
        // Ends: each repetition permanently moves the horizon or refiles some timers.
        loop {
            if let Some(page) = self.lock().page_of_timers(after, before, n_max)? {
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
}
