//! An in-memory replica whose state a test can inspect and change.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Bound;
use std::sync::Arc;

use journey_codec::{Held, JournalEntry, Record};
use journey_customer::kernel::{
    CanaryPlaces, CustomerState, ExpectedValues, Fact, FactBody, apply,
};
use journey_customer::messaging::IncidentFact;
use journey_customer::profile::IdPlace;
use journey_model::Catalog;
use journey_storage::IndexPlace;
use journey_types::{
    BatchNumber, CatalogRevision, CustomerKey, DefinitionVersion, Fingerprint, JourneyId, Lsn,
    SessionId, StoredFormat, Timestamp,
};
use parking_lot::Mutex;

use super::harness::CLUSTER_KEY;
use crate::error::PartitionError;
use crate::reader::{CommittedControl, CommittedReader, CustomerPages};
use crate::replica::TimerPage;

/// The committed state. Like a replica, it applies only the next batch of the current session.
#[derive(Debug)]
pub(super) struct Committed {
    pub(super) control: CommittedControl,
    /// The time up to which the scheduled runs of each journey have visited all customers.
    pub(super) waves: BTreeMap<JourneyId, Timestamp>,
    next: BatchNumber,
    pub(super) customers: BTreeMap<CustomerKey, Arc<CustomerState>>,
    armed: BTreeSet<(Timestamp, IndexPlace)>,
    /// All applied facts, in order.
    pub(super) facts: Vec<(CustomerKey, Fact)>,
    pub(super) n_void: usize,
    pub(super) producers: journey_types::Producers,
    pub(super) room_size_bytes: usize,
    pub(super) is_crowded: bool,
}

impl Committed {
    pub(super) fn empty() -> Self {
        Self {
            control: CommittedControl {
                applied: Lsn::new(0),
                session: SessionId::new(0),
                stamp: Timestamp::EPOCH,
                catalog_revision: CatalogRevision::new(0),
                catalog_digest: [0; 32],
                dead_letters: Held::default(),
                quarantined: Held::default(),
                n_parked: 0,
                n_sweeps: 0,
                stored_format: StoredFormat::BASE,
                needs_backfill: false,
            },
            waves: BTreeMap::new(),
            producers: journey_types::Producers::default(),
            next: BatchNumber::new(1),
            customers: BTreeMap::new(),
            armed: BTreeSet::new(),
            facts: Vec::new(),
            n_void: 0,
            room_size_bytes: 0,
            is_crowded: false,
        }
    }

    /// Applies an entry. Returns `false` if it is superseded.
    pub(super) fn apply(&mut self, entry: &JournalEntry) -> bool {
        self.control.applied = self.control.applied.next();
        let batch = match entry {
            JournalEntry::SessionOpened(_) => {
                self.control.session = SessionId::new(self.control.applied.get());
                self.next = BatchNumber::new(1);
                return true;
            }
            JournalEntry::Batch(batch) => batch,
        };
        if batch.session != self.control.session || batch.number != self.next {
            self.n_void += 1;
            return false;
        }
        self.next = self.next.next();
        for record in &batch.records {
            match record {
                Record::CatalogAdopted(adopted) => {
                    self.control.catalog_revision = adopted.revision;
                    self.control.catalog_digest = adopted.digest;
                    self.control.n_sweeps = self.control.n_sweeps.max(adopted.n_sweeps);
                    self.control.stored_format = adopted.stored_format;
                    self.waves.extend(adopted.waves.clone());
                    self.control.stamp = self.control.stamp.max(adopted.stamp);
                }
                Record::BackupMarked(_) | Record::Move(_) => {}
                Record::Advanced(advance) => self.producers.advance(advance),
                Record::Taken(taken) => self.producers.take(taken),
                Record::Turn(turn) => {
                    let blank = || Arc::new(CustomerState::new(turn.customer.clone()));
                    let state = self
                        .customers
                        .entry(turn.customer.clone())
                        .or_insert_with(blank);
                    let wake_at = |state: &CustomerState| {
                        let place = IndexPlace::of(&CLUSTER_KEY, &state.key);
                        state.next_wake_at().map(|at| (at, place))
                    };
                    if let Some(before) = wake_at(state) {
                        self.armed.remove(&before);
                    }
                    for event in &turn.events {
                        apply(Arc::make_mut(state), event);
                        self.control.stamp = self.control.stamp.max(event.stamp);
                        match event.body {
                            FactBody::Incident(IncidentFact::CustomerParked { .. }) => {
                                self.control.n_parked += 1
                            }
                            FactBody::Incident(IncidentFact::CustomerReleased) => {
                                self.control.n_parked -= 1
                            }
                            _ => {}
                        }
                        self.facts.push((turn.customer.clone(), event.clone()));
                    }
                    self.armed.extend(wake_at(state));
                }
            }
        }
        true
    }
}

#[derive(Debug, Clone)]
pub(super) struct FakeReplica(pub(super) Arc<Mutex<Committed>>);

impl CommittedReader for FakeReplica {
    fn control(&self) -> CommittedControl {
        self.0.lock().control
    }

    fn producers(&self) -> journey_types::Producers {
        self.0.lock().producers.clone()
    }

    fn waves(&self) -> BTreeMap<JourneyId, Timestamp> {
        self.0.lock().waves.clone()
    }

    fn canary_places(&self, _catalog: &Catalog, _n_partitions: u32) -> CanaryPlaces {
        CanaryPlaces::default()
    }

    fn expected_values(&self, _catalog: &Catalog) -> ExpectedValues {
        ExpectedValues::default()
    }

    fn retired_versions(&self, _catalog: &Catalog) -> Vec<(JourneyId, DefinitionVersion)> {
        Vec::new()
    }

    fn customer(&self, key: &CustomerKey) -> Result<Option<Arc<CustomerState>>, PartitionError> {
        Ok(self.0.lock().customers.get(key).cloned())
    }

    fn room_size_bytes(&self) -> Option<usize> {
        Some(self.0.lock().room_size_bytes)
    }

    fn is_crowded(&self) -> bool {
        self.0.lock().is_crowded
    }

    fn accepted_at(
        &self,
        key: &CustomerKey,
        fingerprint: &Fingerprint,
        places: &[IdPlace],
    ) -> Result<Option<Timestamp>, PartitionError> {
        unreachable!("its states hold all ids: {key} {fingerprint:?} {places:?}")
    }

    fn timers_after(
        &self,
        after: Option<&(Timestamp, IndexPlace)>,
        before: Timestamp,
        n_max: usize,
    ) -> Result<TimerPage, PartitionError> {
        let committed = self.0.lock();
        let after = after.map_or(Bound::Unbounded, Bound::Excluded);
        let armed = committed.armed.range((after, Bound::Unbounded));
        let (near, far): (Vec<_>, Vec<_>) = armed.partition(|(due_at, _)| *due_at <= before);
        Ok(TimerPage {
            timers: near.into_iter().take(n_max).cloned().collect(),
            may_have_later: !far.is_empty(),
        })
    }

    fn open_effects(
        &self,
        after: Option<&IndexPlace>,
        n_max: usize,
    ) -> Result<Vec<IndexPlace>, PartitionError> {
        let committed = self.0.lock();
        let states = committed.customers.values();
        let open = states.filter(|state| !state.outbox.is_empty());
        let places = open.map(|state| IndexPlace::of(&CLUSTER_KEY, &state.key));
        let places: BTreeSet<_> = places.collect();
        let behind = places.into_iter().filter(|place| Some(place) > after);
        Ok(behind.take(n_max).collect())
    }

    fn scan(&self) -> Box<dyn CustomerPages> {
        let keys: VecDeque<_> = self.0.lock().customers.keys().cloned().collect();
        Box::new(keys)
    }
}

impl CustomerPages for VecDeque<CustomerKey> {
    fn next_page(&mut self, n_max: usize) -> Result<Vec<CustomerKey>, PartitionError> {
        Ok(self.drain(..n_max.min(self.len())).collect())
    }
}
