//! Applies committed entries to the replica and publishes the applied index to readers. It is
//! independent of the consensus implementation.

use std::sync::Arc;

use bytes::Bytes;
use journey_codec::JournalEntry;
use journey_types::Lsn;
use tokio::sync::watch;
use tracing::Span;
use tracing::field::Empty;

use crate::decided::DecidedEntry;
use crate::error::PartitionError;
use crate::replica::{
    ApplyVerdict, CheckpointProgress, Checkpointer, MemoryPressure, SharedReplica,
    SnapshotReceiver, SnapshotSender,
};

/// A committed entry from the consensus layer.
#[derive(Debug, Clone)]
pub struct Committed {
    /// The log index.
    pub lsn: Lsn,
    /// `None` for entries that only consensus uses.
    pub entry: Option<EntryForm>,
}

/// The form of an entry: decided on the node that proposed it, and encoded on other nodes.
#[derive(Debug, Clone)]
pub enum EntryForm {
    /// The entry as this node decided it.
    Decided(Arc<DecidedEntry>),
    /// The entry as it is stored in the log.
    Encoded(Bytes),
}

/// The single writer of a replica.
#[derive(Debug)]
pub struct Applier {
    replica: SharedReplica,
    applied: watch::Sender<Lsn>,
}

impl Applier {
    /// Returns an applier for the replica, and a channel that reports the applied index.
    #[must_use]
    pub fn new(replica: SharedReplica) -> (Self, watch::Receiver<Lsn>) {
        let (applied, watched) = watch::channel(replica.lock().applied());
        (Self { replica, applied }, watched)
    }

    /// The durable checkpoint index, and the consensus metadata at that index.
    #[must_use]
    pub fn checkpoint_index(&self) -> (Lsn, Option<Bytes>) {
        let replica = self.replica.lock();
        (replica.checkpoint_index(), replica.consensus_blob())
    }

    /// Applies entries in order, and returns one verdict for each. The replica stays locked, so a
    /// checkpoint always falls at the end of a call and matches `consensus`.
    ///
    /// # Errors
    /// An undecodable entry, a broken chain or a storage failure. Each stops the partition.
    pub fn apply(
        &mut self,
        entries: &[Committed],
        consensus: &Bytes,
    ) -> Result<Vec<ApplyVerdict>, PartitionError> {
        let proposed_in = proposed_in(entries);
        let first = proposed_in.first().and_then(Span::id);
        let parent = first.or_else(|| Span::current().id());
        let apply = tracing::debug_span!(parent: parent, "apply", partition_id = Empty);
        let _inside = apply.enter();
        self.make_room()?;
        let mut replica = self.replica.lock();
        let partition_id = replica.partition().get();
        apply.record("partition_id", partition_id);
        // Each further proposal can belong to another trace.
        let _others: Vec<Span> = (proposed_in.iter().skip(1))
            .map(|it| tracing::debug_span!(parent: it, "apply", partition_id))
            .collect();
        let mut verdicts = Vec::with_capacity(entries.len());
        for committed in entries {
            let lsn = committed.lsn;
            // Decode one entry at a time, so that its facts are still in the CPU cache. A decoding
            // error halts the replica, because a checkpoint index must never fall inside a call.
            let ready = make_ready(committed).map_err(|error| replica.halt(error))?;
            tell(lsn, &ready);
            verdicts.push(match &ready {
                Ready::OfConsensus => replica.apply(lsn, None, consensus)?,
                Ready::Decided(decided) => replica.apply_decided(lsn, decided, consensus)?,
                Ready::Decoded(entry) => replica.apply(lsn, Some(entry), consensus)?,
            });
        }
        let applied = replica.applied();
        drop(replica);
        self.applied.send_replace(applied);
        Ok(verdicts)
    }

    /// Writes dirty customers while they fill their memory budget, before more are changed. Few
    /// proposals can be in flight, so this also applies backpressure to the leader.
    fn make_room(&self) -> Result<(), PartitionError> {
        while self.replica.lock().memory_pressure() == MemoryPressure::Full {
            if Checkpointer.step(&self.replica)? == CheckpointProgress::Idle {
                break;
            }
        }
        Ok(())
    }

    /// The last entry applied.
    #[must_use]
    pub fn applied(&self) -> Lsn {
        self.replica.lock().applied()
    }

    /// Opens a snapshot at the last entry applied.
    ///
    /// # Errors
    /// As [`SnapshotSender::open`].
    pub fn open_snapshot(&self) -> Result<SnapshotSender, PartitionError> {
        SnapshotSender::open(&self.replica)
    }

    /// Starts to receive a snapshot, which is stored separately from the replica.
    ///
    /// # Errors
    /// As [`SnapshotReceiver::open`].
    pub fn receive_snapshot(&self) -> Result<SnapshotReceiver, PartitionError> {
        SnapshotReceiver::open_for(&self.replica)
    }

    /// Replaces the replica's state with the received snapshot.
    ///
    /// # Errors
    /// As [`SnapshotReceiver::install_into`]. An error stops the replica.
    pub fn install(&mut self, received: SnapshotReceiver) -> Result<Lsn, PartitionError> {
        let installed = received.install_into(&self.replica);
        let at = installed.map_err(|error| self.replica.lock().halt(error))?;
        self.applied.send_replace(at);
        Ok(at)
    }

    /// How far the log may be purged; see [`crate::Replica::purge_limit`].
    #[must_use]
    pub fn purge_limit(&self) -> Lsn {
        self.replica.lock().purge_limit()
    }

    /// Makes everything applied durable and returns the checkpoint index.
    ///
    /// # Errors
    /// When storage fails.
    pub fn checkpoint(&mut self) -> Result<Lsn, PartitionError> {
        Checkpointer.run_to_completion(&self.replica)
    }
}

/// Takes the proposal spans of the entries that this node decided.
fn proposed_in(entries: &[Committed]) -> Vec<Span> {
    let decided = entries
        .iter()
        .filter_map(|committed| match &committed.entry {
            Some(EntryForm::Decided(decided)) => decided.take_span(),
            Some(EntryForm::Encoded(_)) | None => None,
        });
    decided.collect()
}

/// Logs entries that this node decided at DEBUG, and replicated or replayed entries at TRACE.
fn tell(lsn: Lsn, ready: &Ready<'_>) {
    match ready {
        Ready::OfConsensus => {}
        Ready::Decided(_) => tracing::debug!(lsn = lsn.get(), "entry applied"),
        Ready::Decoded(_) => tracing::trace!(lsn = lsn.get(), "entry applied"),
    }
}

/// An entry that can be applied.
enum Ready<'a> {
    OfConsensus,
    Decided(&'a DecidedEntry),
    Decoded(JournalEntry),
}

fn make_ready(committed: &Committed) -> Result<Ready<'_>, PartitionError> {
    match &committed.entry {
        None => Ok(Ready::OfConsensus),
        Some(EntryForm::Decided(decided)) => Ok(Ready::Decided(decided)),
        Some(EntryForm::Encoded(bytes)) => {
            let (lsn, decoded) = (committed.lsn, journey_codec::decode_entry(bytes));
            let undecodable = |error: journey_codec::CodecError| PartitionError::Undecodable {
                lsn,
                reason: error.to_string(),
            };
            decoded.map(Ready::Decoded).map_err(undecodable)
        }
    }
}
