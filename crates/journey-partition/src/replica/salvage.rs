//! Continues without the customers that damage has destroyed in a partition's only replica.
//!
//! [`salvage`] copies the readable customers to a new database, and marks the slots that lost some.
//! The IDs of lost customers are unknown, so every customer of such a slot who is not stored counts
//! as lost. [`Repair`] takes them from a backup. Both run while the node is stopped.

use std::sync::Arc;

use journey_codec::{Control, Turn};
use journey_storage::{Engine, Put, Row, Scan, Table};
use journey_types::{CustomerKey, Lsn, N_SLOTS, Sequence, Slot, SlotRange, Timestamp};

use super::place::Place;
use super::rows::{CheckpointPosition, Rows, Taken, Tidying};
use super::tombstones::last_before;
use super::{Replica, ReplicaOptions};
use crate::body::Body;
use crate::error::PartitionError;

/// Copies a replica to `engine`, which the caller flushes. `log_end` is the last entry of its log.
/// Returns the slots that `is_own` accepts and that have lost customers.
///
/// # Errors
/// When the control state or the counts are damaged, or any failure is not damage.
pub fn salvage(
    from: &ReplicaOptions,
    engine: &Arc<dyn Engine>,
    log_end: Lsn,
    is_own: impl Fn(Slot) -> bool,
) -> Result<Vec<SlotRange>, PartitionError> {
    let old = Rows::open(from)?;
    let failed = old.failed("copying its readable rows");
    let tree = engine.tree(from.tree.name()).map_err(&failed)?;
    for table in [Table::Aggregate, Table::Control, Table::Producer] {
        for row in Scan::prefix(old.tree(), &table.key().finish()) {
            let put = row.and_then(|(key, value)| tree.put_ordered(&[Put::set(key, value)]));
            put.map_err(&failed)?;
        }
    }
    let new = Rows::open(&ReplicaOptions {
        engine: Arc::clone(engine),
        tree,
        ..from.clone()
    })?;
    let (checkpoint, mut control) = new.read_checkpoint()?;
    let (mut next, mut lost) = (0, Vec::new());
    // If the search for the next slot fails, that slot or a later one is damaged.
    while let Some(slot) =
        (old.tree().first_slot_from(next).unwrap_or(Some(next))).and_then(Slot::new)
    {
        next = slot.get() + 1;
        if !copy_slot(from, &old, &new, slot.get())? && is_own(slot) {
            let adjacent = lost.pop_if(|it: &mut SlotRange| it.end() == slot.get());
            lost.extend(SlotRange::new(
                adjacent.map_or(slot.get(), SlotRange::first),
                next,
            ));
        }
    }
    if !lost.is_empty() {
        control.moves.damaged.extend(&lost);
        control.moves.damaged_through = log_end;
        new.replace_control(&checkpoint, &control)?;
    }
    Ok(lost)
}

/// Returns whether every customer was readable.
fn copy_slot(
    from: &ReplicaOptions,
    old: &Rows,
    new: &Rows,
    slot: u16,
) -> Result<bool, PartitionError> {
    let all = unless_damaged(old.heads_in(slot))?;
    let mut is_complete = all.is_some();
    let heads: Vec<Row> = all.unwrap_or_else(|| {
        let keys = old.tree().readable_heads(slot).into_iter();
        keys.filter_map(|key| old.tree().get(&key).ok()?.map(|row| (key, row)))
            .collect()
    });
    let mut puts = Vec::new();
    for (key, row) in heads {
        let place = old.place_of(&key)?;
        let whole = old.decode_customer(&place, row).and_then(|read| {
            let mark = read.written.index.mark;
            Ok((old.encode_whole(&place, &read.state, mark)?, mark))
        });
        match unless_damaged(whole)? {
            Some((whole, mark)) => {
                let (place, read) = new.decode_whole(&from.cluster_key, whole)?;
                write_new(new, place, Body::of(read.state), mark, &mut puts)?;
            }
            None => is_complete = false,
        }
    }
    new.put(puts)?;
    Ok(is_complete)
}

/// A row that cannot be decoded is an error, because a later release may have written it.
fn unless_damaged<T>(read: Result<T, PartitionError>) -> Result<Option<T>, PartitionError> {
    match read {
        Err(PartitionError::Storage { source, .. }) if source.is_damage() => Ok(None),
        read => read.map(Some),
    }
}

/// Appends the rows of a customer who has none.
fn write_new(
    rows: &Rows,
    place: Place,
    body: Body,
    mark: Lsn,
    puts: &mut Vec<Put>,
) -> Result<(), PartitionError> {
    let taken = Taken {
        place,
        body,
        through: mark,
        first: mark,
        written: None,
        timers_far_from: Timestamp::MAX,
    };
    rows.write_customer(&taken, Tidying::NotNeeded, puts)
        .map(drop)
}

impl Replica {
    /// Whether a replay must skip the turn, because the state that it continues was lost.
    pub(super) fn continues_lost(
        &self,
        place: &Place,
        turn: &Turn,
    ) -> Result<bool, PartitionError> {
        let follows = last_before(turn, Sequence::default()).next();
        Ok(self.control.moves.is_damaged(place.slot)
            && turn.events.first().is_some_and(|it| it.sequence != follows)
            && self.state_as_it_lies(place)?.is_none())
    }
}

/// Puts lost customers back into a stopped replica.
#[derive(Debug)]
pub struct Repair {
    options: ReplicaOptions,
    rows: Rows,
    checkpoint: CheckpointPosition,
    control: Control,
}

impl Repair {
    /// Returns `None` if the replica has no damaged slot.
    ///
    /// # Errors
    /// When the rows cannot be read.
    pub fn open(options: ReplicaOptions) -> Result<Option<Self>, PartitionError> {
        let rows = Rows::open(&options)?;
        let (checkpoint, control) = rows.read_checkpoint()?;
        Ok((!control.moves.damaged.is_empty()).then_some(Self {
            options,
            rows,
            checkpoint,
            control,
        }))
    }

    /// Whether the next start replays no turn of a lost customer. Such a turn would not fit the
    /// customer's state in a backup.
    #[must_use]
    pub fn is_possible(&self) -> bool {
        self.checkpoint.lsn >= self.control.moves.damaged_through
    }

    /// The damaged slots.
    pub fn slots(&self) -> impl Iterator<Item = Slot> {
        let all = (0..N_SLOTS).filter_map(Slot::new);
        all.filter(|slot| self.control.moves.is_damaged(*slot))
    }

    /// Stores the customer of a snapshot record, and returns its key. Returns `None` for a customer
    /// who is stored or was erased.
    ///
    /// # Errors
    /// When the record is invalid or the database fails.
    pub fn take(&self, record: &[u8]) -> Result<Option<CustomerKey>, PartitionError> {
        let cluster_key = &self.options.cluster_key;
        let (place, read) = self.rows.decode_whole(cluster_key, record.to_vec())?;
        let tombstone = Place::of(cluster_key, &place.customer.pseudonym(cluster_key));
        if self
            .rows
            .head_index(&place)?
            .or(self.rows.head_index(&tombstone)?)
            .is_some()
        {
            return Ok(None);
        }
        let (customer, mut puts) = (place.customer.clone(), Vec::new());
        write_new(
            &self.rows,
            place,
            Body::of(read.state),
            self.checkpoint.lsn,
            &mut puts,
        )?;
        self.rows.put(puts)?;
        Ok(Some(customer))
    }

    /// Durably marks the slots as intact.
    ///
    /// # Errors
    /// When the database fails.
    pub fn finish(mut self) -> Result<(), PartitionError> {
        self.control.moves.damaged.clear();
        self.control.moves.damaged_through = Lsn::default();
        self.rows.replace_control(&self.checkpoint, &self.control)?;
        self.rows.flush()
    }
}
