//! The sending side: reads a replica as it was at one entry, a bounded page at a time.

use std::collections::BTreeMap;
use std::mem;
use std::sync::Arc;

use bytes::Bytes;
use journey_codec::{Control, HASH_VERSION, HashChain, state_hash};
use journey_customer::kernel::CustomerState;
use journey_customer::reporting::JourneyCounts;
use journey_types::{Lsn, N_SLOTS, PartitionId, Timestamp};
use xxhash_rust::xxh3::Xxh3;

use super::spill::Spill;
use super::wire::{Header, Record, SnapshotChunk, Trailer};
use super::{SideTable, StreamId, close_stream};
use crate::error::PartitionError;
use crate::limits::{
    SIDE_TABLE_PART_OF_MEMORY, SNAPSHOT_CHUNK_SIZE_BYTES_MAX, SNAPSHOT_PAGE_CUSTOMERS_MAX,
    SNAPSHOT_SIDE_TABLE_BYTES_MAX, SNAPSHOT_STREAMS_MAX,
};
use crate::replica::counts::CountsKey;
use crate::replica::place::Place;
use crate::replica::reads::is_in_state;
use crate::replica::rows::Rows;
use crate::replica::series::{SeriesScan, push_day};
use crate::replica::state_hash::push_partition;
use crate::replica::{CustomerScan, Replica, SharedReplica};

/// Reads a snapshot of a replica, exact at one entry, chunk by chunk at the caller's pace. Dropping
/// it frees the side table and allows the log to be purged.
pub struct SnapshotSender {
    replica: SharedReplica,
    start: StreamStart,
    scan: CustomerScan,
    series: SeriesScan,
    /// States taken from the side table and not written yet: at most the rest of one slot.
    saved: SideTable,
    n_spilled_rows_read: u64,
    /// Customers whose last turn was before this time are hashed but not written.
    changed_since: Option<Timestamp>,
    phase: Phase,
    hashes: HashChain,
    n_customers: u64,
    /// A lower bound on the timestamps of turns after this snapshot.
    later_turns_from: Timestamp,
    /// Encoded bytes that have not been returned yet: at most a page and a chunk.
    buffer: Vec<u8>,
    n_bytes_written: u64,
    written: Xxh3,
    n_bytes_out: u64,
    /// The partition's state hash, set at the end of the snapshot.
    state_hash: Option<u128>,
}

/// The state that is captured when a stream opens.
#[derive(Debug)]
pub(super) struct StreamStart {
    pub(super) stream: StreamId,
    sizes: Sizes,
    partition: PartitionId,
    at: Lsn,
    control: Control,
    consensus: Option<Bytes>,
    counts: BTreeMap<CountsKey, JourneyCounts>,
}

/// The size limits of a stream. Tests use small values.
#[derive(Debug, Clone, Copy)]
pub(in crate::replica) struct Sizes {
    pub(in crate::replica) page_customers_max: usize,
    pub(in crate::replica) chunk_size_bytes_max: usize,
    pub(in crate::replica) side_table_bytes_max: usize,
}

impl Default for Sizes {
    fn default() -> Self {
        Self {
            page_customers_max: SNAPSHOT_PAGE_CUSTOMERS_MAX,
            chunk_size_bytes_max: SNAPSHOT_CHUNK_SIZE_BYTES_MAX,
            side_table_bytes_max: SNAPSHOT_SIDE_TABLE_BYTES_MAX,
        }
    }
}

/// A customer as it was at the stream's entry.
type Customer = (Place, Arc<CustomerState>);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    Header,
    Customers,
    Series,
    Trailer,
    Done,
}

impl SnapshotSender {
    /// Opens a stream at the last entry applied.
    ///
    /// # Errors
    /// When the replica is stopped, is still replaying its log, or has reached its stream limit.
    pub fn open(replica: &SharedReplica) -> Result<Self, PartitionError> {
        Self::open_with(replica, Sizes::default())
    }

    pub(in crate::replica) fn open_with(
        replica: &SharedReplica,
        sizes: Sizes,
    ) -> Result<Self, PartitionError> {
        let mut locked = replica.lock();
        locked.check_running()?;
        let partition = locked.partition;
        let refused = |reason: &str| PartitionError::SnapshotRefused {
            partition,
            reason: reason.to_owned(),
        };
        if !locked.is_exact() {
            return Err(refused("it is still replaying its log; try again"));
        }
        let streams = locked.streams.open.values();
        let n_for_replicas = streams.filter(|stream| stream.log_behind.is_some()).count();
        if n_for_replicas >= SNAPSHOT_STREAMS_MAX {
            return Err(refused(
                "too many snapshots of it are being read; try again",
            ));
        }
        let log_behind = Some(locked.applied);
        let mut start = locked.begin_stream(log_behind, sizes);
        start.consensus = locked.consensus.clone();
        drop(locked);
        Ok(Self::from_start(replica, start))
    }

    /// Creates the sender for a stream that is already open.
    pub(super) fn from_start(replica: &SharedReplica, start: StreamStart) -> Self {
        Self {
            later_turns_from: start.control.stamp,
            scan: CustomerScan::for_snapshot(replica, &start.control.moves),
            start,
            saved: SideTable::new(),
            series: SeriesScan::all(),
            n_spilled_rows_read: 0,
            changed_since: None,
            phase: Phase::Header,
            hashes: HashChain::default(),
            n_customers: 0,
            buffer: Vec::new(),
            n_bytes_written: 0,
            written: Xxh3::new(),
            n_bytes_out: 0,
            state_hash: None,
            replica: Arc::clone(replica),
        }
    }

    /// Makes the snapshot incremental: it omits customers without a turn at or after `since`. The
    /// trailer still covers all customers, and an earlier snapshot supplies the omitted ones.
    pub(super) fn only_changed(mut self, since: Option<Timestamp>) -> Self {
        self.changed_since = since;
        self
    }

    /// The entry that the snapshot is exact at.
    #[must_use]
    pub const fn at(&self) -> Lsn {
        self.start.at
    }

    /// The consensus blob as of the snapshot's entry.
    #[must_use]
    pub fn consensus(&self) -> Option<Bytes> {
        self.start.consensus.clone()
    }

    /// Returns the next chunk, or `None` after the last one.
    ///
    /// # Errors
    /// [`PartitionError::SnapshotCancelled`] when the replica has installed another snapshot or the
    /// side table could not spill; a new stream can be opened. Also when the replica is stopped or
    /// rows cannot be read.
    pub fn next_chunk(&mut self) -> Result<Option<SnapshotChunk>, PartitionError> {
        while self.buffer.len() < self.start.sizes.chunk_size_bytes_max && self.phase != Phase::Done
        {
            self.go_on()?;
        }
        if self.buffer.is_empty() {
            return Ok(None);
        }
        let n_bytes = self.buffer.len().min(self.start.sizes.chunk_size_bytes_max);
        // One copy is cheaper than growing a new buffer for each chunk.
        let bytes = Bytes::copy_from_slice(&self.buffer[..n_bytes]);
        self.buffer.drain(..n_bytes);
        let offset = self.n_bytes_out;
        self.n_bytes_out += bytes.len() as u64;
        Ok(Some(SnapshotChunk {
            offset,
            bytes,
            is_last: self.phase == Phase::Done && self.buffer.is_empty(),
        }))
    }

    /// Reads the whole snapshot, and returns only its state hash.
    ///
    /// # Errors
    /// As [`Self::next_chunk`].
    pub fn into_state_hash(mut self) -> Result<u128, PartitionError> {
        while self.next_chunk()?.is_some() {}
        Ok(self.state_hash.expect("a snapshot ends with its hash"))
    }

    fn go_on(&mut self) -> Result<(), PartitionError> {
        match self.phase {
            Phase::Header => {
                let checkpoint = journey_codec::encode_checkpoint(
                    &self.start.control,
                    self.start.consensus.as_ref(),
                );
                self.write(&Record::Header(Header {
                    partition: self.start.partition,
                    at: self.start.at,
                    checkpoint,
                }));
                self.phase = Phase::Customers;
            }
            Phase::Customers => {
                let rows = self.replica.lock().rows.clone();
                let (page, is_last) = self.next_page(&rows)?;
                self.n_customers += page.len() as u64;
                for (place, state) in page {
                    if let Some(paused) = &state.paused_turn {
                        // A paused turn resumes with the timestamp of its pause, however old.
                        self.later_turns_from = self.later_turns_from.min(paused.stamp);
                    }
                    if self.changed_since.is_some_and(|since| state.stamp < since) {
                        self.hashes.push(state_hash(&state));
                        continue;
                    }
                    let (bytes, hash) =
                        rows.encode_and_hash_whole(&place, &state, self.start.at)?;
                    self.hashes.push(hash);
                    self.write(&Record::Customer(Bytes::from(bytes)));
                }
                if is_last {
                    self.phase = Phase::Series;
                }
            }
            Phase::Series => self.write_series()?,
            Phase::Trailer => {
                self.write_end();
                self.phase = Phase::Done;
            }
            Phase::Done => {}
        }
        Ok(())
    }

    /// Returns the next customers as of the stream's entry, and whether they are the last.
    fn next_page(&mut self, rows: &Rows) -> Result<(Vec<Customer>, bool), PartitionError> {
        let sizes = self.start.sizes;
        let (mut page, mut size_bytes, mut is_last) = (Vec::new(), 0, false);
        while page.len() < sizes.page_customers_max && size_bytes < sizes.chunk_size_bytes_max {
            let Some(customer) = self.scan.next().transpose()? else {
                is_last = true;
                break;
            };
            let state = customer.state()?.filter(|state| is_in_state(state));
            size_bytes += state.as_ref().map_or(0, |state| state.size_bytes());
            page.push((customer.place, state));
        }
        // The side table is read after the scan. A customer that it lacks had not changed by then,
        // so the scan has returned the customer's state as of the stream's entry.
        let last = page.last().filter(|_| !is_last);
        let last = last.map(|(place, _)| place.clone());
        self.take_side_table(rows, last.as_ref())?;
        while let Some(first) = self.saved.first_entry()
            && last.as_ref().is_none_or(|last| first.key() <= last)
        {
            let (place, state) = first.remove_entry();
            match page.binary_search_by(|(scanned, _)| scanned.cmp(&place)) {
                Ok(idx) => page[idx].1 = state,
                Err(idx) => page.insert(idx, (place, state)),
            }
        }
        let page = page.into_iter();
        let page = page.filter_map(|(place, state)| Some((place, state?)));
        Ok((page.collect(), is_last))
    }

    /// Moves the cursor to `last`, or to the end, and adds the old states up to there to `saved`.
    fn take_side_table(&mut self, rows: &Rows, last: Option<&Place>) -> Result<(), PartitionError> {
        let mut replica = self.replica.lock();
        let cluster_key = replica.cluster_key;
        let stream = replica.stream_mut(self.start.stream)?;
        let (mut states, spill) = (Vec::from_iter(stream.pass(last)), stream.spill.clone());
        drop(replica);
        if let Some(spill) = spill {
            for customer in self.take_spilled(rows, &spill, last)? {
                let (place, read) = rows.decode_whole(&cluster_key, customer)?;
                states.push((place, Some(read.state).filter(|state| is_in_state(state))));
            }
        }
        for (place, state) in states {
            // A customer whose rows an erasure has removed can be saved a second time, as absent.
            let saved = self.saved.entry(place).or_default();
            *saved = saved.take().or(state);
        }
        Ok(())
    }

    fn take_spilled(
        &mut self,
        rows: &Rows,
        spill: &Spill,
        last: Option<&Place>,
    ) -> Result<Vec<Vec<u8>>, PartitionError> {
        let taken = spill.take_through(last.map_or(N_SLOTS, |last| last.slot.get()));
        let (customers, n_rows) = taken.map_err(rows.failed("reading a snapshot's side table"))?;
        self.n_spilled_rows_read += n_rows;
        // Installing a snapshot or removing the replica deletes the rows, possibly during this
        // read.
        if last.is_none() && self.n_spilled_rows_read != spill.n_rows {
            return Err(PartitionError::SnapshotCancelled {
                partition: self.start.partition,
                reason: "its side table was deleted".to_owned(),
            });
        }
        Ok(customers)
    }

    /// Writes the next page of series as of the stream's entry.
    fn write_series(&mut self) -> Result<(), PartitionError> {
        let mut replica = self.replica.lock();
        replica.stream_mut(self.start.stream)?;
        let saved = &replica.streams.open[&self.start.stream].saved_days;
        let page = self.series.next_page(&replica, saved)?;
        drop(replica);
        if page.is_none() {
            self.phase = Phase::Trailer;
        }
        for (key, bytes) in page.into_iter().flatten() {
            push_day(&mut self.hashes, &key, &bytes);
            self.write(&Record::Series(key, bytes));
        }
        Ok(())
    }

    fn write_end(&mut self) {
        let counts = mem::take(&mut self.start.counts);
        push_partition(&mut self.hashes, &counts, &self.start.control);
        let n_counts = counts.len() as u64;
        let state_hash = self.hashes.finish();
        self.state_hash = Some(state_hash);
        for (key, counts) in counts {
            let bytes = journey_codec::encode_counts(&counts);
            self.write(&Record::Counts(key, bytes));
        }
        let trailer = Trailer {
            n_customers: self.n_customers,
            n_counts,
            size_bytes: self.n_bytes_written,
            bytes_hash: self.written.digest128(),
            state_hash,
            hash_version: HASH_VERSION,
            later_turns_from: self.later_turns_from,
        };
        self.write(&Record::Trailer(trailer));
    }

    fn write(&mut self, record: &Record) {
        let before = self.buffer.len();
        record.write(&mut self.buffer);
        self.n_bytes_written += (self.buffer.len() - before) as u64;
        self.written.update(&self.buffer[before..]);
    }
}

impl std::fmt::Debug for SnapshotSender {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            formatter,
            "SnapshotSender({} at {})",
            self.start.partition, self.start.at
        )
    }
}

impl Drop for SnapshotSender {
    fn drop(&mut self) {
        close_stream(&self.replica, self.start.stream);
    }
}

impl Replica {
    /// Opens a stream at the last entry applied.
    pub(super) fn begin_stream(&mut self, log_behind: Option<Lsn>, sizes: Sizes) -> StreamStart {
        let share = self.cache.size_bytes_max() / SIDE_TABLE_PART_OF_MEMORY;
        let size_bytes_max = sizes.side_table_bytes_max.min(share);
        StreamStart {
            stream: self.streams.add(self.applied, log_behind, size_bytes_max),
            sizes,
            partition: self.partition,
            at: self.applied,
            control: self.control.clone(),
            consensus: None,
            counts: self.counts.by_version().clone(),
        }
    }

    /// The entry up to which the log may be purged. This is the checkpoint index, or the entry of
    /// an older open stream whose receiver needs the log from there.
    #[must_use]
    pub fn purge_limit(&self) -> Lsn {
        let oldest = self.streams.oldest();
        oldest.map_or(self.checkpoint.lsn, |oldest| {
            oldest.min(self.checkpoint.lsn)
        })
    }

    fn stream_mut(&mut self, stream: StreamId) -> Result<&mut super::Stream, PartitionError> {
        let partition = self.partition;
        let cancelled = |reason: &str| PartitionError::SnapshotCancelled {
            partition,
            reason: reason.to_owned(),
        };
        self.check_running()?;
        let stream = self.streams.open.get_mut(&stream);
        let stream = stream.ok_or_else(|| cancelled("its stream was closed"))?;
        match &stream.cancelled {
            None => Ok(stream),
            Some(reason) => Err(cancelled(reason)),
        }
    }
}
