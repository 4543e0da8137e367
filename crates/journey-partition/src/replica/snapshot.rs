//! Snapshots that are exact at one entry, while further entries are applied.
//!
//! ```text
//!   SnapshotSender::open: S0 = applied now; keeps control, counts and the consensus blob as of S0
//!     ─► customers in scan order; a state in the side table replaces the scanned state
//!          ▲ the applier saves a customer's old state before its first change after S0,
//!            unless the stream has passed that customer
//!     ─► series, whose old days the applier saves in the same way
//!     ─► counts, and a trailer with the state hash at S0
//!   SnapshotReceiver: rows into a new tree, with rebuilt timer and outbox indexes ─► flush
//!     ─► verify the hash ─► one durable write activates the tree, with checkpoint index S0
//! ```
//!
//! A customer's state is an `Arc`, so saving it costs a map entry, and a copy when the applier
//! changes it. The side table's memory is bounded. Further states spill to disk (`spill.rs`).
//!
//! The caller transports the [`SnapshotChunk`]s between replicas, in order.

mod check;
mod erasing;
mod generation;
mod marked;
mod receive;
mod records;
mod send;
mod spill;
mod wire;

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use journey_customer::kernel::CustomerState;
use journey_customer::reporting::SeriesDay;
use journey_types::{BackupMark, Lsn};

pub use self::check::SnapshotCheck;
pub use self::generation::{partition_tree, remove_partition};
use self::marked::MarkState;
pub(crate) use self::marked::MarkedSnapshot;
pub use self::receive::SnapshotReceiver;
pub(super) use self::receive::remove_abandoned_snapshot;
pub use self::records::{
    SnapshotAssembler, SnapshotEnd, SnapshotPlace, SnapshotRecord, SnapshotRecords, SnapshotStart,
};
#[cfg(test)]
pub(in crate::replica) use self::send::Sizes;
pub use self::send::SnapshotSender;
use self::spill::Spill;
pub use self::wire::SnapshotChunk;
use super::place::Place;
use super::reads::is_in_state;
use super::rows::{DayKey, Rows};
use super::series::Days;
use super::{Replica, SharedReplica};
use crate::body::Body;
use crate::error::PartitionError;
use crate::limits::SNAPSHOT_SAVED_OVERHEAD_BYTES;

/// Identifies an open stream of one replica.
type StreamId = u64;

/// The streams that are open on a replica.
#[derive(Debug, Default)]
pub(super) struct Streams {
    open: BTreeMap<StreamId, Stream>,
    n_opened: StreamId,
    /// The backup marks for which a snapshot has been requested.
    marks: BTreeMap<BackupMark, MarkState>,
    /// Set while an incoming snapshot has a tree. The reference is valid while its receiver exists.
    incoming: Option<Weak<()>>,
}

/// Customers as of a stream's entry. `None` for a customer that was not part of the state then.
type SideTable = BTreeMap<Place, Option<Arc<CustomerState>>>;

/// The position of one stream, and the old states that it has yet to read.
#[derive(Debug)]
struct Stream {
    /// The entry at which the snapshot is exact.
    at: Lsn,
    /// The log after this entry is retained for the receiver.
    log_behind: Option<Lsn>,
    /// The last customer read; `None` before the first.
    cursor: Option<Place>,
    has_read_all: bool,
    /// Customers after the cursor that have changed since `at`, except the spilled ones.
    side_table: SideTable,
    side_table_bytes: usize,
    side_table_bytes_max: usize,
    spill: Option<Spill>,
    /// The days of series that have changed since `at`, as they were then.
    saved_days: Days,
    /// Why the stream cannot continue. The replica itself keeps running.
    cancelled: Option<String>,
}

impl Streams {
    /// Must be called before a customer changes. `changed_at` is the entry of its previous change.
    pub(super) fn before_change(
        &mut self,
        rows: &Rows,
        place: &Place,
        body: &Body,
        changed_at: Lsn,
    ) -> Result<(), PartitionError> {
        for (id, stream) in &mut self.open {
            if changed_at <= stream.at
                && stream.will_read(place)
                && let Err(error) = stream.save(*id, rows, place, body.state(&place.customer)?)
            {
                stream.cancelled = Some(error.to_string());
            }
        }
        Ok(())
    }

    /// Must be called before a day of series changes.
    pub(super) fn before_day_change(&mut self, key: &DayKey, day: &Arc<SeriesDay>) {
        for stream in self.open.values_mut() {
            let saved = stream.saved_days.entry(key.clone());
            saved.or_insert_with(|| Arc::clone(day));
        }
    }

    /// Whether a snapshot is being received or awaits installation.
    pub(super) fn is_receiving(&self) -> bool {
        let incoming = self.incoming.as_ref();
        incoming.is_some_and(|it| it.strong_count() > 0)
    }

    /// Whether an incoming snapshot has a tree, even if its transfer was abandoned.
    pub(super) const fn has_incoming_rows(&self) -> bool {
        self.incoming.is_some()
    }

    pub(super) fn is_any_open(&self) -> bool {
        !self.open.is_empty()
    }

    pub(super) fn is_any_open_before(&self, lsn: Lsn) -> bool {
        self.open.values().any(|stream| stream.at < lsn)
    }

    /// The oldest entry after which a stream needs the log.
    pub(super) fn oldest(&self) -> Option<Lsn> {
        let streams = self.open.values();
        streams.filter_map(|stream| stream.log_behind).min()
    }

    fn add(&mut self, at: Lsn, log_behind: Option<Lsn>, side_table_bytes_max: usize) -> StreamId {
        self.n_opened += 1;
        let stream = Stream {
            at,
            log_behind,
            cursor: None,
            has_read_all: false,
            side_table: SideTable::new(),
            side_table_bytes: 0,
            side_table_bytes_max,
            spill: None,
            saved_days: Days::new(),
            cancelled: None,
        };
        self.open.insert(self.n_opened, stream);
        self.n_opened
    }
}

impl Replica {
    /// Fails every open snapshot. Must be called before the replica's rows are deleted, or a
    /// snapshot would end normally without the deleted customers.
    pub fn cancel_snapshots(&mut self) {
        // A later replica of the partition may reuse the name of the incoming tree.
        self.streams.incoming = None;
        for stream in self.streams.open.values_mut() {
            stream.cancelled = Some("the replica is being removed from this node".to_owned());
        }
    }
}

/// Closes a stream. Its spilled rows are deleted without the replica's lock.
fn close_stream(replica: &SharedReplica, stream: StreamId) {
    let closed = replica.lock().streams.open.remove(&stream);
    if let Some(spill) = closed.and_then(|stream| stream.spill) {
        spill.delete();
    }
}

impl Stream {
    fn will_read(&self, place: &Place) -> bool {
        !self.has_read_all && self.cancelled.is_none() && Some(place) > self.cursor.as_ref()
    }

    fn save(
        &mut self,
        id: StreamId,
        rows: &Rows,
        place: &Place,
        state: Arc<CustomerState>,
    ) -> Result<(), PartitionError> {
        if self.side_table_bytes < self.side_table_bytes_max {
            if !self.side_table.contains_key(place) {
                let state = is_in_state(&state).then_some(state);
                self.side_table_bytes += saved_size_bytes(state.as_ref());
                self.side_table.insert(place.clone(), state);
            }
            return Ok(());
        }
        let failed = rows.failed("spilling a snapshot's side table");
        let spill = match &mut self.spill {
            Some(spill) => spill,
            None => {
                let created = Spill::create(rows.options(0), self.at, id);
                self.spill.insert(created.map_err(&failed)?)
            }
        };
        let customer = rows.encode_whole(place, &state, self.at)?;
        spill.add(place.slot.get(), &customer).map_err(&failed)
    }

    /// Moves the cursor to `last`, or to the end if it is `None`. Removes and returns the states in
    /// memory up to there.
    fn pass(&mut self, last: Option<&Place>) -> SideTable {
        let mut passed = SideTable::new();
        while let Some(first) = self.side_table.first_entry()
            && last.is_none_or(|last| first.key() <= last)
        {
            let (place, state) = first.remove_entry();
            self.side_table_bytes -= saved_size_bytes(state.as_ref());
            passed.insert(place, state);
        }
        self.has_read_all = last.is_none();
        self.cursor = last.cloned();
        passed
    }
}

fn saved_size_bytes(state: Option<&Arc<CustomerState>>) -> usize {
    SNAPSHOT_SAVED_OVERHEAD_BYTES + state.map_or(0, |state| state.size_bytes())
}
