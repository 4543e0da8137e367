//! Applies the records of a slot move.
//!
//! ```text
//!   source   Freeze ──────────────────────────────────► Release ─► checkpoint ─► rows removed
//!   target            Import, Import, … ─► Activate
//! ```
//!
//! A record's effect on the totals and counts depends only on the record and the control state. A
//! replay therefore gives the same result, whatever the rows already hold.

mod export;
mod released;

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use journey_codec::{
    Arrival, Census, Control, Departure, ExportPosition, Handover, Held, Import, MoveRecord,
    MoveStep, Swept, decode_id_segment,
};
use journey_customer::profile::IdSegment;
use journey_customer::reporting::JourneyCounts;
use journey_types::{CustomerKey, Lsn, N_SLOTS, SlotRange, slot_of};

pub use self::export::SlotExport;
pub(super) use self::export::Tally;
pub(super) use self::released::{ReleasedRows, remove_released_rows};
use super::Replica;
use crate::body::Body;
use crate::error::PartitionError;

impl Replica {
    /// Makes a partition that a resize has added start without slots. `n_founded` is the number of
    /// partitions that the cluster was founded with.
    ///
    /// Every replica must call this before it applies an entry. It is not a journal record, because
    /// a recovered replica can lack any record. Checkpoints and snapshots carry the result.
    pub fn init_slots(&mut self, n_founded: u32) {
        if self.partition.get() >= n_founded && self.applied == Lsn::default() {
            self.control.moves.not_activated = SlotRange::new(0, N_SLOTS).into_iter().collect();
        }
    }

    /// Whether the customer's slot is active here. See [`journey_codec::Moves::serves`].
    #[must_use]
    pub fn serves(&self, customer: &CustomerKey) -> bool {
        let moves = &self.control.moves;
        moves.serves_all() || moves.serves(slot_of(&self.cluster_key, customer))
    }

    /// Whether indexes return the customer. As in scans, frozen customers count until released.
    pub(crate) fn lists(&self, customer: &CustomerKey) -> bool {
        let is_frozen = |it: &Departure| it.slots.contains(slot_of(&self.cluster_key, customer));
        self.serves(customer) || self.control.moves.leaving.as_ref().is_some_and(is_frozen)
    }

    pub(super) fn apply_move(
        &mut self,
        lsn: Lsn,
        record: &MoveRecord,
    ) -> Result<(), PartitionError> {
        if record.number <= self.control.moves.last {
            return Ok(());
        }
        match &record.step {
            MoveStep::Freeze => self.freeze(lsn, record),
            MoveStep::Import(import) => self.import(lsn, record.slots, import)?,
            MoveStep::Activate(handover) => self.activate(lsn, record, handover),
            MoveStep::Release(census) => self.release(lsn, record, census),
        }
        Ok(())
    }

    fn freeze(&mut self, lsn: Lsn, record: &MoveRecord) {
        let control = &mut self.control;
        if control.moves.leaving.is_some() {
            return;
        }
        control.moves.frozen_at = lsn;
        control.moves.leaving = Some(Departure {
            number: record.number,
            slots: record.slots,
            swept: Swept {
                n_sweeps: control.n_sweeps,
                waves: control.waves.clone(),
                needs_backfill: control.needs_backfill,
            },
        });
    }

    /// Returns the arrival if a record at this position is the next one. The first record of any
    /// export restarts the arrival, because a recovery can shorten the source's log.
    fn arrival_at(&mut self, slots: SlotRange, position: ExportPosition) -> Option<&mut Arrival> {
        let arriving = &mut self.control.moves.arriving;
        if position.index == 0 {
            *arriving = Some(Arrival {
                slots,
                next: position,
                id_segments: BTreeMap::new(),
            });
        }
        arriving.as_mut().filter(|it| it.next == position)
    }

    fn import(
        &mut self,
        lsn: Lsn,
        slots: SlotRange,
        import: &Import,
    ) -> Result<(), PartitionError> {
        let Some(arrival) = self.arrival_at(slots, import.position) else {
            return Ok(());
        };
        arrival.next.index += 1;
        let (mut customers, id_segments) = (Vec::new(), &mut arrival.id_segments);
        for customer in &import.customers {
            id_segments.extend(customer.id_segments.clone());
            if !customer.state.is_empty() {
                customers.push((&customer.state, std::mem::take(id_segments)));
            }
        }
        self.control.producers.absorb(&import.producers);
        for (state, id_segments) in customers {
            self.import_customer(lsn, state, &id_segments)?;
        }
        Ok(())
    }

    fn import_customer(
        &mut self,
        lsn: Lsn,
        state: &Bytes,
        id_segments: &BTreeMap<u64, Bytes>,
    ) -> Result<(), PartitionError> {
        let undecodable = |reason: String| PartitionError::Undecodable { lsn, reason };
        let decoded = self.rows.decode_whole(&self.cluster_key, state.to_vec());
        let (place, mut read) = decoded.map_err(|error| undecodable(error.to_string()))?;
        let mut segments = Vec::with_capacity(id_segments.len());
        for (number, ids) in id_segments {
            let ids = decode_id_segment(ids).map_err(|error| undecodable(error.to_string()))?;
            segments.push(Arc::new(IdSegment::new(*number, ids)));
        }
        Arc::make_mut(&mut read.state).dedupe.unwritten = segments.into();
        self.control.stamp = self.control.stamp.max(read.state.stamp);
        self.index_imported(&read.state)?;
        self.usage.note_moving(&place, &read.state);
        self.n_turns_to_replay += 1;
        let idx = self.at_hand(&place)?;
        self.change(lsn, idx, &place, |body, _| {
            *body = Body::of(read.state);
            Ok(())
        })?;
        self.cache.shrink();
        Ok(())
    }

    fn activate(&mut self, lsn: Lsn, record: &MoveRecord, handover: &Handover) {
        if self.arrival_at(record.slots, handover.position).is_none() {
            return;
        }
        let control = &mut self.control;
        (control.moves.last, control.moves.arriving) = (record.number, None);
        control.moves.activate(record.slots);
        control.stamp = control.stamp.max(handover.stamp);
        repeat_missed_sweeps(control, &handover.swept);
        change_totals(control, &handover.census, u64::saturating_add);
        self.counts
            .count_move(lsn, &handover.census.counts, JourneyCounts::add);
        self.unused_versions.restart();
        self.usage.note_activation(record.slots);
    }

    fn release(&mut self, lsn: Lsn, record: &MoveRecord, census: &Census) {
        let control = &mut self.control;
        (control.moves.last, control.moves.leaving) = (record.number, None);
        control.moves.release(record.slots);
        change_totals(control, census, u64::saturating_sub);
        self.counts
            .count_move(lsn, &census.counts, JourneyCounts::count_departure);
        // A later erasure runs in the target, and would not reach these examples. They cannot move,
        // because other customers change the same entries between the activation and the release.
        let has_left = |it: &CustomerKey| record.slots.contains(slot_of(&self.cluster_key, it));
        self.counts
            .change_all(lsn, |counts| counts.forget_moved(has_left));
        self.remove_error_texts(lsn);
        self.usage.note_release(record.slots);
    }
}

/// Sets the partition back to the sweeps that have visited the arriving customers. Its own
/// customers are visited again, as after a failover. Each has recorded the operations to skip.
fn repeat_missed_sweeps(control: &mut Control, swept: &Swept) {
    control.n_sweeps = control.n_sweeps.min(swept.n_sweeps);
    control.needs_backfill |= swept.needs_backfill;
    for (journey, at) in &mut control.waves {
        *at = swept.waves.get(journey).map_or(*at, |it| (*at).min(*it));
    }
}

fn change_totals(control: &mut Control, census: &Census, change: fn(u64, u64) -> u64) {
    let change_held = |held: Held, by: Held| Held {
        n: change(held.n, by.n),
        size_bytes: change(held.size_bytes, by.size_bytes),
    };
    control.n_customers = change(control.n_customers, census.n_customers);
    control.n_erased = change(control.n_erased, census.n_erased);
    control.n_parked = change(control.n_parked, census.n_parked);
    control.dead_letters = change_held(control.dead_letters, census.dead_letters);
    control.quarantined = change_held(control.quarantined, census.quarantined);
    for (condition, n_moved) in &census.met {
        let n = control.met.entry(*condition).or_default();
        *n = change(*n, *n_moved);
    }
    control.met.retain(|_, n| *n > 0);
}
