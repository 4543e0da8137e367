//! System failures of a partition. Rejections by domain rules are not errors of this kind.

use journey_storage::StorageError;
use journey_types::{CustomerKey, Lsn, PartitionId, Sequence, Timestamp};

/// A failure of one partition. After a failure to apply or store entries, the replica serves no
/// requests until it is reopened.
#[derive(Debug, thiserror::Error)]
pub enum PartitionError {
    /// The rows could not be read or written.
    #[error("partition {partition} failed in {database} while {attempt}")]
    Storage {
        /// The partition.
        partition: PartitionId,
        /// The location of the database.
        database: String,
        /// The failed operation, for example `writing rows of customers`.
        attempt: &'static str,
        /// The storage layer's own error.
        source: StorageError,
    },
    /// A row cannot be decoded.
    #[error(
        "partition {partition} cannot read a {table} row in {database}: {reason}; start the release that wrote the row, or restore this replica from another one or from a backup"
    )]
    UnreadableRow {
        /// The partition.
        partition: PartitionId,
        /// The location of the database.
        database: String,
        /// The kind of row, for example `head`.
        table: &'static str,
        /// The decoding error.
        reason: String,
    },
    /// A value cannot be written as rows.
    #[error("partition {partition} cannot write its {table} row: {reason}")]
    UnwritableRow {
        /// The partition.
        partition: PartitionId,
        /// The kind of row.
        table: &'static str,
        /// The encoding error.
        reason: String,
    },
    /// An entry did not follow the last one.
    #[error(
        "partition {partition} was given journal entry {lsn} after entry {applied}; an entry was \
         lost or duplicated, so restart the node to read it again"
    )]
    EntryOutOfOrder {
        /// The partition.
        partition: PartitionId,
        /// The entry that was received.
        lsn: Lsn,
        /// The last entry applied.
        applied: Lsn,
    },
    /// A valid batch holds a fact that is out of sequence for its customer. This is a bug in the
    /// leader that decided it.
    #[error(
        "partition {partition} stopped at journal entry {lsn}: fact {found} of a customer follows fact {last}; install a fixed release, or skip the entry"
    )]
    FactOutOfOrder {
        /// The partition.
        partition: PartitionId,
        /// The entry.
        lsn: Lsn,
        /// The customer. It is omitted from the message, which is logged.
        customer: CustomerKey,
        /// The fact's sequence number.
        found: Sequence,
        /// The last sequence applied to this customer.
        last: Sequence,
    },
    /// The state that the leader computed differs from the result of applying its facts. This is a
    /// bug in `decide`.
    #[error(
        "partition {partition} stopped at journal entry {lsn}: a customer's computed state does \
         not match its facts; restart the node, which applies the facts, and report this bug"
    )]
    DecidedOtherwise {
        /// The partition.
        partition: PartitionId,
        /// The entry.
        lsn: Lsn,
        /// The customer. It is omitted from the message, which is logged.
        customer: CustomerKey,
    },
    /// Applying a committed entry panicked.
    #[error(
        "partition {partition} stopped at journal entry {lsn}: applying it panicked: {reason}; install a fixed release, or skip the entry"
    )]
    ApplyPanicked {
        /// The partition.
        partition: PartitionId,
        /// The entry.
        lsn: Lsn,
        /// The panic message, limited to the program's own text.
        reason: String,
    },
    /// A committed entry cannot be decoded: it is corrupt, or a newer release wrote it.
    #[error("journal entry {lsn} cannot be decoded: {reason}")]
    Undecodable {
        /// The entry.
        lsn: Lsn,
        /// The decoding error.
        reason: String,
    },
    /// A customer's packed in-memory state cannot be decoded.
    #[error("the packed in-memory state of {customer} cannot be decoded: {reason}")]
    NotUnpacked {
        /// The customer.
        customer: CustomerKey,
        /// The decoding error.
        reason: String,
    },
    /// A snapshot cannot be read now, or a received snapshot was rejected.
    #[error("partition {partition} rejected a snapshot: {reason}")]
    SnapshotRefused {
        /// The partition.
        partition: PartitionId,
        /// The cause.
        reason: String,
    },
    /// A snapshot stream was cancelled. The replica keeps running, and another stream may be
    /// opened.
    #[error("partition {partition} stopped reading a snapshot: {reason}; open another one")]
    SnapshotCancelled {
        /// The partition.
        partition: PartitionId,
        /// The cause.
        reason: String,
    },
    /// The event archive cannot be written.
    #[error("partition {partition} cannot write its event archive: {reason}")]
    NotArchived {
        /// The partition.
        partition: PartitionId,
        /// The cause.
        reason: String,
    },
    /// The customer's slot is moving to another partition, or has left. The replica keeps running.
    #[error("the customer is moving from partition {partition} to another one; try again")]
    SlotMoving {
        /// The partition.
        partition: PartitionId,
    },
    /// The customer is not stored, and its slot has lost customers. The replica keeps running.
    #[error("disk damage may have destroyed this customer's data; run `journeyd repair`")]
    CustomerLost,
    /// The partition's actor did not start.
    #[error("partition {partition} did not start: {reason}")]
    NotStarted {
        /// The partition.
        partition: PartitionId,
        /// The cause.
        reason: String,
    },
    /// The caller cancelled a simulation.
    #[error("the simulation was interrupted at virtual time {at}")]
    Interrupted {
        /// The virtual time that the simulation had reached.
        at: Timestamp,
    },
    /// An earlier failure stopped this replica. The message matches that of a node that exits
    /// because of the failure, since either may be reported first.
    #[error("partition {partition} stopped: {reason}")]
    Stopped {
        /// The partition.
        partition: PartitionId,
        /// The message of the first failure.
        reason: String,
    },
}

impl PartitionError {
    /// Whether this replica's stored rows are corrupt, so that another replica can repair them.
    #[must_use]
    pub const fn is_damage(&self) -> bool {
        if let Self::Storage { source, .. } = self {
            return source.is_damage();
        }
        matches!(self, Self::UnreadableRow { .. })
    }
}
