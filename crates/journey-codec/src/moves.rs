//! The journal records that move slots from one partition to another, and what a partition
//! remembers of them. Since stored format 4.

mod wire;

use std::collections::BTreeMap;

use bytes::Bytes;
use journey_customer::reporting::JourneyCounts;
use journey_types::{
    CatalogRevision, ConditionId, CustomerKey, DefinitionVersion, JourneyId, Lsn, Producers, Slot,
    SlotRange, Timestamp,
};

pub use self::wire::{decode_move, encode_move};
use crate::control::Held;

/// One step of a move. A record of a move that the partition has finished changes nothing, so every
/// step can be repeated.
#[derive(Debug, Clone, PartialEq)]
pub struct MoveRecord {
    /// The number of the move. Later moves have higher numbers.
    pub number: u64,
    /// The slots that move.
    pub slots: SlotRange,
    /// The step.
    pub step: MoveStep,
}

impl MoveRecord {
    /// The first step of a move.
    #[must_use]
    pub const fn freeze(number: u64, slots: SlotRange) -> Self {
        let step = MoveStep::Freeze;
        Self {
            number,
            slots,
            step,
        }
    }
}

/// The steps of a move, in order.
#[derive(Debug, Clone, PartialEq)]
pub enum MoveStep {
    /// In the source: the slots' customers have no further turns.
    Freeze,
    /// In the target: a part of the export is stored, but not served yet.
    Import(Import),
    /// In the target: it serves the slots, if it has every part of the export.
    Activate(Box<Handover>),
    /// In the source: the slots are gone.
    Release(Box<Census>),
}

/// The position of a record in an export. An interrupted export is replaced by a new one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct ExportPosition {
    /// The entry that the source had applied when the export began.
    pub export: Lsn,
    /// The number of records before this one.
    pub index: u64,
}

/// A part of an export.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Import {
    /// Its position.
    pub position: ExportPosition,
    /// Customers.
    pub customers: Vec<MovedCustomer>,
    /// Source positions.
    pub producers: Producers,
}

/// A customer, or some of the event IDs of a customer that does not fit into one entry.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct MovedCustomer {
    /// Encoded segments of event IDs, by number.
    pub id_segments: BTreeMap<u64, Bytes>,
    /// The rest of the customer, encoded as in a snapshot. Empty if the next item continues this
    /// one.
    pub state: Bytes,
}

/// The end of an export.
#[derive(Debug, Clone, PartialEq)]
pub struct Handover {
    /// Its position.
    pub position: ExportPosition,
    /// The source's latest timestamp. A customer's timestamps never decrease.
    pub stamp: Timestamp,
    /// The catalog that the target must have adopted.
    pub catalog_revision: CatalogRevision,
    /// The sweeps that have visited the customers.
    pub swept: Swept,
    /// The customers' share of the totals.
    pub census: Census,
    /// Customers with cross-partition messages to relay. Others resend theirs on a timer.
    pub senders: Vec<CustomerKey>,
}

/// The progress of a partition's sweeps, as in [`crate::Control`].
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Swept {
    /// See [`crate::Control::n_sweeps`].
    pub n_sweeps: u64,
    /// See [`crate::Control::waves`].
    pub waves: BTreeMap<JourneyId, Timestamp>,
    /// See [`crate::Control::needs_backfill`].
    pub needs_backfill: bool,
}

impl Swept {
    /// Keeps the schedules of frozen customers in step with the partition's `waves`. A new schedule
    /// keeps its first instant, because none of its runs visits these customers.
    pub(crate) fn follow_schedules(&mut self, waves: &BTreeMap<JourneyId, Timestamp>) {
        self.waves.retain(|journey, _| waves.contains_key(journey));
        for (journey, at) in waves {
            self.waves.entry(journey.clone()).or_insert(*at);
        }
    }
}

/// The share of some customers in the totals of [`crate::Control`] and in the counts.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Census {
    /// The number of customers.
    pub n_customers: u64,
    /// The number of erased identifiers.
    pub n_erased: u64,
    /// The number of parked customers.
    pub n_parked: u64,
    /// Their dead letters.
    pub dead_letters: Held,
    /// Their quarantined commands.
    pub quarantined: Held,
    /// The number of customers who meet each standing condition.
    pub met: BTreeMap<ConditionId, u64>,
    /// See [`JourneyCounts::count_arrival`].
    pub counts: Vec<((JourneyId, DefinitionVersion), JourneyCounts)>,
}

/// The state of a partition's slots. The default is that of an initial partition without moves.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Moves {
    /// The number of the last move that the partition has finished.
    pub last: u64,
    /// The slots that have left permanently, in order. Adjacent ranges are joined.
    pub released: Vec<SlotRange>,
    /// The move in which this partition is the source.
    pub leaving: Option<Departure>,
    /// The move in which this partition is the target.
    pub arriving: Option<Arrival>,
    /// The entry that last froze slots.
    pub frozen_at: Lsn,
    /// The slots that a partition which was added by a resize has never activated, in order. Empty
    /// in a partition that the cluster was founded with.
    pub not_activated: Vec<SlotRange>,
    /// The slots that have lost customers to damage and await a repair. Since stored format 5.
    pub damaged: Vec<SlotRange>,
    /// The last entry that may have a turn of a lost customer.
    pub damaged_through: Lsn,
}

/// Slots that are frozen.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Departure {
    /// The number of the move.
    pub number: u64,
    /// The slots.
    pub slots: SlotRange,
    /// The sweeps at the freeze, and the start of each later schedule. Later sweeps skip these
    /// slots.
    pub swept: Swept,
}

/// Slots that are being imported.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Arrival {
    /// The slots.
    pub slots: SlotRange,
    /// The position of the next record.
    pub next: ExportPosition,
    /// The event IDs of a customer whose state is yet to come. They are keyed hashes, so they need
    /// no encryption.
    pub id_segments: BTreeMap<u64, Bytes>,
}

impl Moves {
    /// Whether the slot's customers may have turns here, if the slot map routes them here.
    #[must_use]
    pub fn serves(&self, slot: Slot) -> bool {
        !self.has_left(slot) && !self.awaited().any(|slots| slots.contains(slot))
    }

    /// Whether a customer of the slot who is not stored may have been lost to damage.
    #[must_use]
    pub fn is_damaged(&self, slot: Slot) -> bool {
        self.damaged.iter().any(|slots| slots.contains(slot))
    }

    /// Whether the slot is frozen or released.
    #[must_use]
    pub fn has_left(&self, slot: Slot) -> bool {
        let leaving = self.leaving.iter().map(|it| &it.slots);
        let mut left = self.released.iter().chain(leaving);
        left.any(|slots| slots.contains(slot))
    }

    /// The slots that need an activation before they are served. The ranges can overlap.
    pub fn awaited(&self) -> impl Iterator<Item = SlotRange> {
        let arriving = self.arriving.iter().map(|it| it.slots);
        self.not_activated.iter().copied().chain(arriving)
    }

    /// Whether [`Self::serves`] is true for every slot.
    #[must_use]
    pub const fn serves_all(&self) -> bool {
        self.released.is_empty()
            && self.not_activated.is_empty()
            && self.leaving.is_none()
            && self.arriving.is_none()
    }

    /// Records that slots have arrived.
    pub fn activate(&mut self, slots: SlotRange) {
        let rest = self.not_activated.iter().flat_map(|it| {
            let below = SlotRange::new(it.first(), it.end().min(slots.first()));
            let above = SlotRange::new(it.first().max(slots.end()), it.end());
            below.into_iter().chain(above)
        });
        self.not_activated = rest.collect();
    }

    /// Records that slots have left.
    pub fn release(&mut self, slots: SlotRange) {
        self.released.push(slots);
        self.released.sort_unstable();
        self.released.dedup_by(|later, earlier| {
            let joined = SlotRange::new(earlier.first(), later.end());
            let joined = joined.filter(|_| earlier.end() == later.first());
            joined.inspect(|joined| *earlier = *joined).is_some()
        });
    }
}

#[cfg(test)]
mod tests;
