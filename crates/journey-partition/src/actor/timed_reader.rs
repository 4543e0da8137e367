//! The core's view of its replica, which measures the latency of storage reads.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Instant;

use journey_customer::kernel::{CanaryPlaces, CustomerState, ExpectedValues};
use journey_customer::profile::IdPlace;
use journey_model::Catalog;
use journey_storage::IndexPlace;
use journey_types::{CustomerKey, DefinitionVersion, Fingerprint, JourneyId, Timestamp};

use super::handle::Shared;
use crate::error::PartitionError;
use crate::prefetch::Upcoming;
use crate::reader::{CommittedControl, CommittedReader, CustomerPages, Loaded};
use crate::replica::{StoredMessages, TimerPage};

/// Reads the replica and times the activations that read rows, including the wait for the replica's
/// lock.
pub(super) struct TimedReader(pub(super) Arc<Shared>);

impl TimedReader {
    fn elapsed_us(&self, since: Instant) -> u64 {
        let elapsed = self.0.options.clock.monotonic_now().duration_since(since);
        u64::try_from(elapsed.as_micros()).unwrap_or(u64::MAX)
    }
}

impl CommittedReader for TimedReader {
    fn moves(&self) -> journey_codec::Moves {
        self.0.options.replica.moves()
    }

    fn producers(&self) -> journey_types::Producers {
        self.0.options.replica.producers()
    }

    fn waves(&self) -> BTreeMap<JourneyId, Timestamp> {
        self.0.options.replica.waves()
    }

    fn canary_places(&self, catalog: &Catalog, n_partitions: u32) -> CanaryPlaces {
        CommittedReader::canary_places(&self.0.options.replica, catalog, n_partitions)
    }

    fn expected_values(&self, catalog: &Catalog) -> ExpectedValues {
        CommittedReader::expected_values(&self.0.options.replica, catalog)
    }

    fn control(&self) -> CommittedControl {
        self.0.options.replica.control()
    }

    fn retired_versions(&self, catalog: &Catalog) -> Vec<(JourneyId, DefinitionVersion)> {
        CommittedReader::retired_versions(&self.0.options.replica, catalog)
    }

    fn customer(&self, key: &CustomerKey) -> Result<Option<Arc<CustomerState>>, PartitionError> {
        CommittedReader::customer(&self.0.options.replica, key)
    }

    fn load(&self, key: &CustomerKey) -> Result<Loaded, PartitionError> {
        let since = self.0.options.clock.monotonic_now();
        let loaded = CommittedReader::load(&self.0.options.replica, key)?;
        if loaded.was_read {
            self.0.activation_us.record(self.elapsed_us(since));
        }
        Ok(loaded)
    }

    fn prefetch(&self, customers: &Upcoming<'_>) {
        self.0.options.replica.prefetch(customers);
    }

    fn is_crowded(&self) -> bool {
        self.0.options.replica.is_crowded()
    }

    fn put_away(&self, customers: &[CustomerKey]) -> bool {
        self.0.options.replica.put_away(customers)
    }

    fn room_size_bytes(&self) -> Option<usize> {
        self.0.options.replica.room_size_bytes()
    }

    fn accepted_at(
        &self,
        key: &CustomerKey,
        fingerprint: &Fingerprint,
        places: &[IdPlace],
    ) -> Result<Option<Timestamp>, PartitionError> {
        CommittedReader::accepted_at(&self.0.options.replica, key, fingerprint, places)
    }

    fn stored_messages(&self) -> StoredMessages {
        StoredMessages::of(&self.0.options.replica)
    }

    fn index_timers(&self, until: Timestamp) -> Result<bool, PartitionError> {
        self.0.options.replica.index_timers(until)
    }

    fn timers_after(
        &self,
        after: Option<&(Timestamp, IndexPlace)>,
        before: Timestamp,
        n_max: usize,
    ) -> Result<TimerPage, PartitionError> {
        self.0.options.replica.timers_after(after, before, n_max)
    }

    fn open_effects(
        &self,
        after: Option<&IndexPlace>,
        n_max: usize,
    ) -> Result<Vec<IndexPlace>, PartitionError> {
        CommittedReader::open_effects(&self.0.options.replica, after, n_max)
    }

    fn scan(&self) -> Box<dyn CustomerPages> {
        self.0.options.replica.scan()
    }

    fn scan_index(&self) -> Option<crate::replica::CustomerScan> {
        self.0.options.replica.scan_index()
    }
}
