//! The interface of a replicated state machine, whose contents are opaque to consensus.

use std::any::Any;
use std::sync::Arc;

use bytes::Bytes;

/// A log entry's payload: its bytes, and on the replica that proposed it also the decoded form, so
/// that the leader does not decode what it just encoded. After a restart and on followers `decoded`
/// is `None`.
#[derive(Clone)]
pub struct Payload {
    /// The encoded entry, as it is stored in the log.
    pub bytes: Bytes,
    /// The same, decoded; opaque to consensus.
    pub decoded: Option<Arc<dyn Any + Send + Sync>>,
}

impl std::fmt::Debug for Payload {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "Payload({} bytes)", self.bytes.len())
    }
}

/// A committed entry on its way into the state machine.
#[derive(Debug, Clone)]
pub struct CommittedEntry {
    /// Its log index.
    pub index: u64,
    /// `None` for entries that only consensus uses (blank, membership): only the index moves.
    pub payload: Option<Payload>,
}

/// The result of applying one entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ApplyOutcome {
    /// The entry took effect.
    Applied,
    /// The entry was a no-op on every replica.
    Superseded,
}

/// A piece of a snapshot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SnapshotPiece {
    /// Its byte offset in the snapshot.
    pub offset: u64,
    /// The bytes, at most [`crate::limits::SNAPSHOT_PIECE_SIZE_BYTES_MAX`].
    pub bytes: Bytes,
    /// Whether the snapshot ends with it.
    pub is_last: bool,
}

/// A snapshot opened for reading.
pub struct OpenSnapshot {
    /// The last entry that the snapshot includes.
    pub index: u64,
    /// Consensus' blob that came with that entry.
    pub consensus: Option<Bytes>,
    /// Where it is read from.
    pub source: Box<dyn SnapshotSource>,
}

impl std::fmt::Debug for OpenSnapshot {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "OpenSnapshot({})", self.index)
    }
}

/// A snapshot reader. It stays consistent as of one entry while later entries are applied. Dropping
/// it ends the read.
pub trait SnapshotSource: Send + 'static {
    /// The next piece; `None` after the last. May block; called on threads that may be blocked.
    ///
    /// # Errors
    /// An error aborts the snapshot, and another may be opened later.
    fn next_piece(&mut self) -> Result<Option<SnapshotPiece>, String>;
}

/// Stages an incoming snapshot. Dropping it before installation leaves the state unchanged.
pub trait SnapshotSink: Send + 'static {
    /// Takes the next piece. May block; called on threads that may be blocked.
    ///
    /// # Errors
    /// An error aborts the transfer.
    fn take(&mut self, piece: &SnapshotPiece) -> Result<(), String>;

    /// Verifies the complete snapshot and makes it durable, so that [`StateMachine::install`] is
    /// fast.
    ///
    /// # Errors
    /// An error aborts the transfer.
    fn finish(&mut self) -> Result<(), String>;

    /// Lets [`StateMachine::install`] downcast the sink.
    fn into_any(self: Box<Self>) -> Box<dyn Any + Send>;
}

/// A replica's state, driven by one group.
///
/// Calls run one at a time on the group's applier thread and may block it:
/// [`StateMachine::applied`] first, then the others in any order. After an error or a panic nothing
/// is called any more.
pub trait StateMachine: Send + 'static {
    /// The highest index that is durably reflected in the state (the checkpoint index), and
    /// consensus' own blob stored with it: what the last durable checkpoint holds, not what is in
    /// memory. `(0, None)` when there is no checkpoint.
    ///
    /// The blob must be the one that came with the [`StateMachine::apply`] call whose last entry
    /// has exactly that index; a replica with another one does not start. So a checkpoint is taken
    /// as of the end of some call.
    fn applied(&self) -> (u64, Option<Bytes>);

    /// Applies entries in order, one outcome each. Called only for entries that are durable in this
    /// replica's own log. After a restart entries above the checkpoint index are replayed, in the
    /// same order but in different batches. `consensus` is an opaque blob (log position and
    /// membership) as of the last entry, to be kept beside the state and returned by
    /// [`StateMachine::applied`].
    ///
    /// # Errors
    /// An error stops the group, and its message is reported.
    fn apply(
        &mut self,
        entries: &[CommittedEntry],
        consensus: Bytes,
    ) -> Result<Vec<ApplyOutcome>, String>;

    /// Makes the applied state durable, all of it or up to an earlier call's end, and returns the
    /// new checkpoint index: from then on the log may be purged up to it, and
    /// [`StateMachine::applied`] returns the same index.
    ///
    /// # Errors
    /// An error stops the group, and its message is reported.
    fn checkpoint(&mut self) -> Result<u64, String>;

    /// Opens a snapshot as of the last call to [`StateMachine::apply`].
    ///
    /// # Errors
    /// When no snapshot is possible now. The group continues, and the call is retried.
    fn open_snapshot(&mut self) -> Result<OpenSnapshot, String>;

    /// Starts staging a snapshot while entries continue to be applied. One at a time.
    ///
    /// # Errors
    /// When no snapshot is possible now. The group continues, and the call is retried.
    fn receive_snapshot(&mut self) -> Result<Box<dyn SnapshotSink>, String>;

    /// Atomically and durably replaces the state with a finished sink from
    /// [`StateMachine::receive_snapshot`]. [`StateMachine::applied`] then returns the snapshot's
    /// index and blob.
    ///
    /// # Errors
    /// An error stops the group, and its message is reported.
    fn install(&mut self, received: Box<dyn Any + Send>) -> Result<(), String>;

    /// The state machine's limit for log purges, queried before each purge. The checkpoint index
    /// also applies. The limit is lower while a snapshot reader needs the entries after its
    /// snapshot.
    fn purge_limit(&self) -> u64 {
        u64::MAX
    }
}
