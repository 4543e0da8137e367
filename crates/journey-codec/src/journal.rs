//! What a partition's journal carries, decoded: the opening of a session, or a batch of records.

use std::collections::BTreeMap;

use journey_customer::Fact;
use journey_types::{
    Advance, BackupMark, BatchNumber, CatalogRevision, CustomerKey, DefinitionVersion, JourneyId,
    SessionId, StoredFormat, Taken, TimeSpan, Timestamp,
};

use crate::moves::MoveRecord;

/// One entry of the journal.
#[derive(Debug, Clone, PartialEq)]
pub enum JournalEntry {
    /// A leader begins: the index of this entry is the id of its session.
    SessionOpened(SessionOpened),
    /// What a leader decided, numbered inside its session.
    Batch(Batch),
}

/// The opening of a session.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SessionOpened {
    /// A random token of the opening leader, by which it knows its own entry again.
    pub opener: u64,
}

/// Records that are valid or void together.
#[derive(Debug, Clone, PartialEq)]
pub struct Batch {
    /// The session it was decided in.
    pub session: SessionId,
    /// Its place in the session: 1, 2, 3 …
    pub number: BatchNumber,
    /// Its records, in order.
    pub records: Vec<Record>,
}

/// One thing of a batch.
#[derive(Debug, Clone, PartialEq)]
pub enum Record {
    /// From here on the partition decides by another catalog.
    CatalogAdopted(CatalogAdopted),
    /// One turn of one customer.
    Turn(Turn),
    /// A backup holds everything before this record, and nothing behind it.
    BackupMarked(BackupMarked),
    /// A producer that numbers its events has come further.
    Advanced(Advance),
    /// An event of such a producer has had its turn in this batch.
    Taken(Taken),
    /// A step of a slot move. It is alone in its batch.
    Move(Box<MoveRecord>),
}

/// The partition's place in a backup.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BackupMarked {
    /// Which backup.
    pub mark: BackupMark,
}

/// The adoption of a catalog.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CatalogAdopted {
    /// When, by the leader's stamp.
    pub stamp: Timestamp,
    /// Which.
    pub revision: CatalogRevision,
    /// The SHA-256 of its documents, so that a replica with another text under that number stops.
    pub digest: [u8; 32],
    /// Up to which of the catalog's sweeps every customer has been visited, where that has just
    /// been reached; 0 elsewhere.
    pub n_sweeps: u64,
    /// What facts may say from here on.
    pub stored_format: StoredFormat,
    /// Versions of journeys that the catalog holds no longer: what was counted of them counts for
    /// the journey as a whole from here on.
    pub retired: Vec<(JourneyId, DefinitionVersion)>,
    /// Up to which instant everybody was asked by the schedule of these journeys, where that is
    /// news; the earliest of all where they have none any more.
    pub waves: BTreeMap<JourneyId, Timestamp>,
    /// Whether the backfill for stored format 4 has just visited every customer.
    pub has_backfilled: bool,
    /// How long the counters of reports are kept; `None` for the default.
    pub report_retention: Option<TimeSpan>,
}

/// The facts of one turn of one customer.
#[derive(Debug, Clone, PartialEq)]
pub struct Turn {
    /// Whose turn.
    pub customer: CustomerKey,
    /// Its facts, in order of their sequence.
    pub events: Vec<Fact>,
}
