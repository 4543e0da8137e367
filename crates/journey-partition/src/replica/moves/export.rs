//! Reads the frozen slots of a move, and turns them into records for the target.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::mem;
use std::sync::Arc;

use bytes::Bytes;
use journey_codec::{
    Census, Control, Departure, ExportPosition, Handover, Import, MoveRecord, MoveStep,
    MovedCustomer,
};
use journey_customer::kernel::CustomerState;
use journey_customer::reporting::JourneyCounts;
use journey_types::{ClusterKey, CustomerKey, Producers, Slot, SourcePartition};

use crate::error::PartitionError;
use crate::limits::{
    IMPORT_ID_SEGMENTS_MAX, IMPORT_POSITIONS_MAX, IMPORT_SIZE_BYTES_TARGET, MOVED_SENDERS_MAX,
};
use crate::replica::counts::CountsKey;
use crate::replica::place::Place;
use crate::replica::reads::is_in_state;
use crate::replica::rows::Rows;
use crate::replica::{CustomerScan, SharedReplica};

/// A source partition's note is as large as this many positions.
const POSITIONS_PER_SOURCE_PARTITION: usize = 16;

/// One attempt to copy the frozen slots. Its methods block while they read rows.
#[derive(Debug)]
pub struct SlotExport {
    replica: SharedReplica,
    rows: Rows,
    departure: Departure,
    scan: CustomerScan,
    /// The position of the next record. `None` after the last one.
    next: Option<ExportPosition>,
    producers: Vec<Producers>,
    /// Items that were read but not returned yet.
    items: VecDeque<MovedCustomer>,
    tally: Tally,
}

impl SlotExport {
    /// Starts an export on a replica that has applied the move's freeze. Returns `None` if the
    /// slots are already released.
    ///
    /// # Errors
    /// When the replica is stopped, or has not applied the freeze.
    pub fn open(replica: &SharedReplica, number: u64) -> Result<Option<Self>, PartitionError> {
        let locked = replica.lock();
        locked.check_running()?;
        let control = &locked.control;
        if number <= control.moves.last {
            return Ok(None);
        }
        let departure = control.moves.leaving.clone();
        let Some(departure) = departure.filter(|it| it.number == number) else {
            return Err(PartitionError::SnapshotRefused {
                partition: locked.partition,
                reason: format!("the slots of move {number} are not frozen"),
            });
        };
        Ok(Some(Self {
            replica: Arc::clone(replica),
            rows: locked.rows.clone(),
            scan: CustomerScan::of_slots(replica, departure.slots),
            departure,
            next: Some(ExportPosition {
                export: locked.applied,
                index: 0,
            }),
            producers: split_producers(&control.producers),
            items: VecDeque::new(),
            tally: Tally::new(locked.cluster_key),
        }))
    }

    /// Returns the next record for the target: imports, then the activation, then `None`.
    ///
    /// # Errors
    /// When rows cannot be read, or a snapshot has replaced them. Open another export.
    pub fn next_record(&mut self) -> Result<Option<MoveRecord>, PartitionError> {
        let Some(position) = self.next else {
            return Ok(None);
        };
        let import = Import {
            position,
            producers: self.producers.pop().unwrap_or_default(),
            customers: self.next_items()?,
        };
        let step = if import.customers.is_empty() && import.producers.0.is_empty() {
            self.next = None;
            MoveStep::Activate(Box::new(self.handover(position)))
        } else {
            let index = position.index + 1;
            self.next = Some(ExportPosition { index, ..position });
            MoveStep::Import(import)
        };
        self.record(step).map(Some)
    }

    /// Returns the record that ends the move in the source. Reads the remaining customers first.
    ///
    /// # Errors
    /// As [`Self::next_record`].
    pub fn release(&mut self) -> Result<MoveRecord, PartitionError> {
        while self.next_customer()?.is_some() {}
        self.replica.lock().usage.note_export(self.departure.slots);
        self.record(MoveStep::Release(Box::new(self.tally.census())))
    }

    /// The number of customers that have been read.
    #[must_use]
    pub fn n_customers(&self) -> u64 {
        self.tally.census().n_customers
    }

    fn record(&self, step: MoveStep) -> Result<MoveRecord, PartitionError> {
        let locked = self.replica.lock();
        if !locked.rows.is_same_tree(&self.rows) {
            return Err(PartitionError::SnapshotCancelled {
                partition: locked.partition,
                reason: "its rows were replaced during a slot move".to_owned(),
            });
        }
        Ok(MoveRecord {
            number: self.departure.number,
            slots: self.departure.slots,
            step,
        })
    }

    fn handover(&mut self, position: ExportPosition) -> Handover {
        let locked = self.replica.lock();
        // Schedules may have been published since the export began.
        let departure = locked.control.moves.leaving.as_ref();
        let departure = departure.filter(|it| it.number == self.departure.number);
        Handover {
            position,
            stamp: locked.control.stamp,
            catalog_revision: locked.control.catalog_revision,
            swept: departure.unwrap_or(&self.departure).swept.clone(),
            census: self.tally.census(),
            senders: mem::take(&mut self.tally.senders),
        }
    }

    /// The items of the next import. An item that exceeds the target size is sent alone.
    fn next_items(&mut self) -> Result<Vec<MovedCustomer>, PartitionError> {
        let (mut items, mut size_bytes) = (Vec::new(), 0);
        loop {
            if self.items.is_empty()
                && let Some((place, state)) = self.next_customer()?
            {
                self.encode(&place, &state)?;
            }
            let Some(next) = self.items.front() else {
                return Ok(items);
            };
            let id_bytes: usize = next.id_segments.values().map(Bytes::len).sum();
            size_bytes += next.state.len() + id_bytes;
            if size_bytes > IMPORT_SIZE_BYTES_TARGET && !items.is_empty() {
                return Ok(items);
            }
            items.extend(self.items.pop_front());
        }
    }

    fn next_customer(&mut self) -> Result<Option<(Place, Arc<CustomerState>)>, PartitionError> {
        while let Some(customer) = self.scan.next().transpose()? {
            if let Some(state) = customer.state()?.filter(|it| is_in_state(it)) {
                self.tally.count(customer.place.slot, &state);
                self.replica
                    .lock()
                    .usage
                    .note_moving(&customer.place, &state);
                return Ok(Some((customer.place, state)));
            }
        }
        Ok(None)
    }

    fn encode(&mut self, place: &Place, state: &CustomerState) -> Result<(), PartitionError> {
        let mut segments = self.rows.segments_of(place, state)?.into_iter();
        while segments.len() > 0 {
            self.items.push_back(MovedCustomer {
                id_segments: segments.by_ref().take(IMPORT_ID_SEGMENTS_MAX).collect(),
                state: Bytes::new(),
            });
        }
        self.items.push_back(MovedCustomer {
            id_segments: BTreeMap::new(),
            state: self.rows.encode_without_ids(place, state)?.into(),
        });
        Ok(())
    }
}

/// Splits the positions into parts that each fit into an import.
fn split_producers(producers: &Producers) -> Vec<Producers> {
    let (mut parts, mut size) = (Vec::<Producers>::new(), IMPORT_POSITIONS_MAX);
    for (id, producer) in &producers.0 {
        for (number, known) in &producer.source_partitions {
            let mut taken = known.taken.iter().copied();
            loop {
                if size >= IMPORT_POSITIONS_MAX {
                    parts.push(Producers::default());
                    size = 0;
                }
                let piece = SourcePartition {
                    next: known.next,
                    note: known.note.clone(),
                    taken: taken.by_ref().take(IMPORT_POSITIONS_MAX - size).collect(),
                };
                size += POSITIONS_PER_SOURCE_PARTITION + piece.taken.len();
                let part = parts.last_mut().expect("the first piece starts a part");
                let producer = part.0.entry(id.clone()).or_default();
                producer.source_partitions.insert(*number, piece);
                if taken.len() == 0 {
                    break;
                }
            }
        }
    }
    parts
}

/// Sums the customers that have been read.
#[derive(Debug)]
pub(in crate::replica) struct Tally {
    cluster_key: ClusterKey,
    totals: Census,
    counts: BTreeMap<CountsKey, JourneyCounts>,
    /// The slot of the last customer.
    slot: Option<Slot>,
    /// Its tombstones under a pseudonym, and whether each is that of an erasure.
    tombstones: BTreeMap<CustomerKey, bool>,
    /// The pseudonyms of erased customers that have rows again. Their tombstones do not count.
    returned: BTreeSet<CustomerKey>,
    senders: Vec<CustomerKey>,
}

impl Tally {
    pub(in crate::replica) fn new(cluster_key: ClusterKey) -> Self {
        Self {
            cluster_key,
            totals: Census::default(),
            counts: BTreeMap::new(),
            slot: None,
            tombstones: BTreeMap::new(),
            returned: BTreeSet::new(),
            senders: Vec::new(),
        }
    }

    /// Customers must come in slot order.
    pub(in crate::replica) fn count(&mut self, slot: Slot, state: &CustomerState) {
        // A pseudonym is in its customer's slot, so only one slot's keys stay in memory.
        if self.slot.replace(slot) != Some(slot) {
            self.totals = self.totals_with_tombstones();
            self.tombstones.clear();
            self.returned.clear();
        }
        let (totals, erasure) = (&mut self.totals, state.identity.erasure);
        if erasure.is_tombstone && state.key.customer.is_pseudonym() {
            self.tombstones
                .insert(state.key.clone(), !erasure.is_expiry);
            return;
        }
        if erasure.forgotten.is_some() {
            self.returned.insert(state.key.pseudonym(&self.cluster_key));
        }
        totals.n_customers += u64::from(!state.key.is_address_record());
        totals.n_parked += u64::from(state.incidents.parked.is_some());
        for letter in state.incidents.dead_letters.values() {
            totals.dead_letters.add(letter.size_bytes);
        }
        for command in state.incidents.quarantined.values() {
            totals.quarantined.add(command.size_bytes);
        }
        for condition in &state.conditions.met {
            *totals.met.entry(*condition).or_default() += 1;
        }
        JourneyCounts::count_arrival(&mut self.counts, state);
        if state.identity.relay_lane().is_some() && self.senders.len() < MOVED_SENDERS_MAX {
            self.senders.push(state.key.clone());
        }
    }

    pub(in crate::replica) fn counts_of(&self, key: &CountsKey) -> JourneyCounts {
        self.counts.get(key).cloned().unwrap_or_default()
    }

    fn census(&self) -> Census {
        Census {
            counts: self.counts.clone().into_iter().collect(),
            ..self.totals_with_tombstones()
        }
    }

    /// Replaces the totals of a partition, after all of its customers have been counted.
    pub(in crate::replica) fn replace_totals(&self, control: &mut Control) {
        control.met.clear();
        super::change_totals(control, &self.totals_with_tombstones(), |_, n| n);
    }

    fn totals_with_tombstones(&self) -> Census {
        let mut census = self.totals.clone();
        for (pseudonym, is_erasure) in &self.tombstones {
            if !self.returned.contains(pseudonym) {
                census.n_customers += u64::from(!pseudonym.is_address_record());
                census.n_erased += u64::from(*is_erasure);
            }
        }
        census
    }
}

#[cfg(test)]
mod tests {
    use journey_types::{Position, Producer};

    use super::*;

    #[test]
    fn split_positions_add_up_to_the_original() {
        let known = |n_taken: u64| SourcePartition {
            note: "offsets".to_owned(),
            taken: Iterator::collect((0..n_taken).map(|serial| Position {
                serial,
                ..Position::default()
            })),
            ..SourcePartition::default()
        };
        let sizes = [0, 3 * IMPORT_POSITIONS_MAX as u64, 5, 0];
        let producer = Producer {
            source_partitions: (0..).zip(sizes.map(known)).collect(),
            ..Producer::default()
        };
        let all = Producers([("orders".parse().unwrap(), producer)].into());

        let (parts, mut sum) = (split_producers(&all), Producers::default());
        for part in &parts {
            assert!(part.n_taken() <= IMPORT_POSITIONS_MAX);
            sum.absorb(part);
        }
        assert_eq!((parts.len(), sum), (4, all));
        assert!(split_producers(&Producers::default()).is_empty());
    }
}
