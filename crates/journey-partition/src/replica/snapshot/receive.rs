//! Receives a snapshot into a new tree, and activates the tree once it is complete, verified and
//! durable. A crash at any point leaves either the old or the new state intact.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_codec::{HASH_VERSION, decode_counts, decode_series_day};
use journey_customer::reporting::JourneyCounts;
use journey_types::{Lsn, Timestamp};

use super::generation::{self, partition_tree};
use super::wire::{Header, Record, RecordReader, SnapshotChunk, Trailer};
use crate::body::Body;
use crate::error::PartitionError;
use crate::limits::{SNAPSHOT_ROWS_MAX, TIMER_HORIZON_AHEAD_MIN};
use crate::replica::counts::CountsKey;
use crate::replica::moves::Tally;
use crate::replica::place::Place;
use crate::replica::rows::{CheckpointPosition, Rows, Taken, Tidying};
use crate::replica::{Replica, ReplicaOptions, SharedReplica};

/// Receives a snapshot. Dropping it before [`Self::install`] leaves an unused tree, which is
/// deleted by the next checkpoint of a running replica, or when the partition is next opened.
#[derive(Debug)]
pub struct SnapshotReceiver {
    /// The replica's options, with the new tree.
    options: ReplicaOptions,
    generation: u32,
    rows: Rows,
    reader: RecordReader,
    n_bytes: u64,
    header: Option<Header>,
    last_place: Option<Place>,
    n_customers: u64,
    n_counts: u64,
    puts: Vec<journey_storage::Put>,
    trailer: Option<Trailer>,
    /// Set by [`Self::recount`].
    tally: Option<Box<Tally>>,
    /// Set by [`Self::recount_messages`]: the open messages whose counts are still to come.
    open_messages: Option<BTreeMap<CountsKey, JourneyCounts>>,
    /// The counts as they were before their messages were recounted, for the state hash.
    received_counts: BTreeMap<CountsKey, JourneyCounts>,
    /// Whether the tree is verified and durable, and can be activated.
    is_finished: bool,
    /// Lets the replica detect whether this receiver still exists.
    liveness: Arc<()>,
}

impl SnapshotReceiver {
    /// Starts to receive into a new tree, and ignores `options.tree`. A partition may receive only
    /// one snapshot at a time.
    ///
    /// # Errors
    /// When the database fails.
    pub fn open(mut options: ReplicaOptions) -> Result<Self, PartitionError> {
        let (engine, partition) = (options.engine.as_ref(), options.partition);
        let failed = generation::failed(engine, partition);
        let generation = generation::read(engine, partition).map_err(&failed)? + 1;
        let name = generation::tree_name(partition, generation);
        // An earlier attempt may have left a partial tree.
        engine.remove_tree(&name).map_err(&failed)?;
        options.tree = engine.tree(&name).map_err(&failed)?;
        Ok(Self {
            rows: Rows::open(&options)?,
            options,
            generation,
            reader: RecordReader::default(),
            n_bytes: 0,
            header: None,
            last_place: None,
            n_customers: 0,
            n_counts: 0,
            puts: Vec::new(),
            trailer: None,
            tally: None,
            open_messages: None,
            received_counts: BTreeMap::new(),
            is_finished: false,
            liveness: Arc::new(()),
        })
    }

    /// As [`Self::open`], for a running replica, which deletes the tree if the transfer fails.
    pub(crate) fn open_for(replica: &SharedReplica) -> Result<Self, PartitionError> {
        let writer = Arc::clone(&replica.lock().writer);
        let _only = writer.lock();
        let options = replica.lock().options();
        let receiver = Self::open(options)?;
        replica.lock().streams.incoming = Some(Arc::downgrade(&receiver.liveness));
        Ok(receiver)
    }

    /// Rebuilds the totals and live counts from the received customers, for a backup from which
    /// customers were erased. Call this before the first chunk. It changes the state hash.
    pub fn recount(&mut self) {
        self.tally = Some(Box::new(Tally::new(self.options.cluster_key)));
    }

    /// Counts the open messages of erased customers as withdrawn. Call this before the first chunk,
    /// for every partition of a backup from which customers were erased.
    pub fn recount_messages(&mut self) {
        self.open_messages = Some(BTreeMap::new());
    }

    /// Processes the next chunk.
    ///
    /// # Errors
    /// [`PartitionError::SnapshotRefused`] when the chunk is out of order or invalid. Also when the
    /// database fails. After an error, drop the receiver and start again.
    pub fn take(&mut self, chunk: &SnapshotChunk) -> Result<(), PartitionError> {
        if chunk.offset != self.n_bytes {
            return Err(self.refused(format!(
                "its chunk at byte {} arrived when byte {} was expected",
                chunk.offset, self.n_bytes
            )));
        }
        self.n_bytes += chunk.bytes.len() as u64;
        self.reader.push(&chunk.bytes);
        while let Some(record) = self.reader.next().map_err(|reason| self.refused(reason))? {
            self.take_record(record)?;
            if self.puts.len() >= SNAPSHOT_ROWS_MAX {
                self.write()?;
            }
        }
        self.write()
    }

    /// Verifies that the snapshot is complete, and makes it durable.
    ///
    /// # Errors
    /// [`PartitionError::SnapshotRefused`] when the snapshot is incomplete or its state hash
    /// differs. Also when the database fails. The receiver cannot be used after an error.
    pub fn finish(&mut self) -> Result<(), PartitionError> {
        let (Some(header), Some(trailer)) = (&self.header, self.trailer) else {
            return Err(self.refused("it ended before its last record".to_owned()));
        };
        if !self.reader.is_empty() {
            return Err(self.refused("it has data after its last record".to_owned()));
        }
        let (mut control, consensus) = journey_codec::decode_checkpoint(&header.checkpoint)
            .map_err(|error| self.refused(error.to_string()))?;
        if let Some(tally) = &self.tally {
            tally.replace_totals(&mut control);
        }
        let at = header.at;
        let checkpoint = CheckpointPosition { lsn: at, consensus };
        let mut puts = vec![Rows::put_rows_through(at)];
        puts.extend(self.rows.write_checkpoint(&checkpoint, &control)?);
        self.rows.put(&puts)?;
        self.rows.flush()?;
        // Hash the stored rows, to verify the data that will be served.
        let mut replica = Replica::open(self.options.clone())?;
        for (key, counts) in std::mem::take(&mut self.received_counts) {
            replica.counts.restore(key, at, counts);
        }
        let found = replica.state_hash()?;
        if trailer.hash_version == HASH_VERSION && found != trailer.state_hash {
            return Err(self.refused(format!(
                "its state hash is {:032x}, but the received data hashes to {found:032x}",
                trailer.state_hash
            )));
        }
        // A merge or a resize can bring messages of a journey that has no counts here.
        for (key, remaining) in self.open_messages.take().into_iter().flatten() {
            let mut counts = JourneyCounts::default();
            counts.withdraw_erased_messages(&remaining);
            self.rows.put(self.rows.write_counts(&key, at, &counts)?)?;
            self.rows.flush()?;
        }
        self.is_finished = true;
        Ok(())
    }

    /// Activates the snapshot with one durable write. Calls [`SnapshotReceiver::finish`] first if
    /// necessary. Returns the entry at which the replica will open.
    ///
    /// # Errors
    /// As [`SnapshotReceiver::finish`]. The old state stays as it was.
    pub fn install(mut self) -> Result<Lsn, PartitionError> {
        if !self.is_finished {
            self.finish()?;
        }
        let at = self.at();
        let engine = self.options.engine.as_ref();
        let switched = generation::switch(engine, self.options.partition, self.generation);
        switched.map_err(generation::failed(engine, self.options.partition))?;
        tracing::info!(
            partition_id = %self.options.partition,
            lsn = %at,
            n_customers = self.n_customers,
            n_bytes = self.n_bytes,
            "snapshot installed"
        );
        Ok(at)
    }

    /// As [`SnapshotReceiver::install`], for a running replica. Its readers continue with the new
    /// state.
    ///
    /// # Errors
    /// As [`SnapshotReceiver::install`].
    pub fn install_into(self, replica: &SharedReplica) -> Result<Lsn, PartitionError> {
        let options = self.options.clone();
        let writer = Arc::clone(&replica.lock().writer);
        // No checkpoint step may run while the trees are switched.
        let _only = writer.lock();
        let at = self.install()?;
        let mut next = Replica::open(options.clone())?;
        {
            let mut current = replica.lock();
            next.writer = Arc::clone(&writer);
            next.n_superseded = current.n_superseded;
            next.n_adopted = current.n_adopted;
            next.damage = current.damage();
            next.timers_read = current.timers_read.clone();
            // Streams of the old state end, and their IDs are not reused.
            next.streams.n_opened = current.streams.n_opened;
            next.inherit_archive(&current)?;
            *current = next;
        }
        // Deletes the tree of the old generation.
        partition_tree(options.engine.as_ref(), options.partition)?;
        Ok(at)
    }

    fn take_record(&mut self, record: Record) -> Result<(), PartitionError> {
        if self.header.is_none() != matches!(record, Record::Header(_)) || self.trailer.is_some() {
            return Err(self.refused("its records are out of order".to_owned()));
        }
        match record {
            Record::Header(header) => {
                if header.partition != self.options.partition {
                    let found = header.partition;
                    return Err(self.refused(format!("it belongs to partition {found}")));
                }
                let (control, _) = journey_codec::decode_checkpoint(&header.checkpoint)
                    .map_err(|error| self.refused(error.to_string()))?;
                let needed = control.stamp.plus(TIMER_HORIZON_AHEAD_MIN);
                self.rows.start_timer_horizon(needed)?;
                self.header = Some(header);
                Ok(())
            }
            Record::Customer(bytes) => self.take_customer(bytes.to_vec()),
            Record::Series(key, bytes) => {
                let day =
                    decode_series_day(&bytes).map_err(|error| self.refused(error.to_string()))?;
                let puts = self.rows.write_day(&key, self.at(), &day)?;
                self.puts.extend(puts);
                Ok(())
            }
            Record::Counts(key, bytes) => {
                let mut counts =
                    decode_counts(&bytes).map_err(|error| self.refused(error.to_string()))?;
                // Counts come after all customers.
                if let Some(tally) = &self.tally {
                    counts.end_erased_instances(&tally.counts_of(&key));
                }
                if let Some(open) = &mut self.open_messages {
                    self.received_counts.insert(key.clone(), counts.clone());
                    counts.withdraw_erased_messages(&open.remove(&key).unwrap_or_default());
                }
                let puts = self.rows.write_counts(&key, self.at(), &counts)?;
                self.puts.extend(puts);
                self.n_counts += 1;
                Ok(())
            }
            Record::Trailer(trailer) => {
                let (size_bytes, bytes_hash) = self.reader.passed();
                let found = Trailer {
                    n_customers: self.n_customers,
                    n_counts: self.n_counts,
                    size_bytes,
                    bytes_hash,
                    ..trailer
                };
                if found != trailer {
                    return Err(self.refused(format!("received {found:?}, expected {trailer:?}")));
                }
                self.trailer = Some(trailer);
                Ok(())
            }
        }
    }

    fn take_customer(&mut self, bytes: Vec<u8>) -> Result<(), PartitionError> {
        let (place, read) = self.rows.decode_whole(&self.options.cluster_key, bytes)?;
        if self.last_place.as_ref().is_some_and(|last| *last >= place) {
            return Err(self.refused("its customers are out of order".to_owned()));
        }
        if let Some(tally) = &mut self.tally {
            tally.count(place.slot, &read.state);
        }
        if let Some(open) = &mut self.open_messages {
            JourneyCounts::count_open_messages(open, &read.state);
        }
        let taken = Taken {
            place: place.clone(),
            body: Body::of(read.state),
            through: self.at(),
            first: self.at(),
            // The tree is new, and no customer comes twice.
            written: None,
            timers_far_from: Timestamp::MAX,
        };
        self.rows
            .write_customer(&taken, Tidying::NotNeeded, &mut self.puts)?;
        self.last_place = Some(place);
        self.n_customers += 1;
        Ok(())
    }

    fn write(&mut self) -> Result<(), PartitionError> {
        self.rows.put(std::mem::take(&mut self.puts))
    }

    fn at(&self) -> Lsn {
        self.header.as_ref().map_or(Lsn::new(0), |header| header.at)
    }

    fn refused(&self, reason: String) -> PartitionError {
        PartitionError::SnapshotRefused {
            partition: self.options.partition,
            reason: format!("the received snapshot: {reason}"),
        }
    }
}

/// Deletes the tree of a snapshot that was never installed. A key renewal would otherwise keep its
/// copies of erased customers readable. The caller holds the writer's lock.
pub(in crate::replica) fn remove_abandoned_snapshot(
    replica: &SharedReplica,
) -> Result<(), PartitionError> {
    let locked = replica.lock();
    if !locked.streams.has_incoming_rows() || locked.streams.is_receiving() {
        return Ok(());
    }
    locked.check_running()?;
    let options = locked.options();
    drop(locked);
    let (engine, partition) = (options.engine.as_ref(), options.partition);
    let failed = generation::failed(engine, partition);
    let next = generation::read(engine, partition).map_err(&failed)? + 1;
    let name = generation::tree_name(partition, next);
    engine.remove_tree(&name).map_err(&failed)?;
    replica.lock().streams.incoming = None;
    Ok(())
}
