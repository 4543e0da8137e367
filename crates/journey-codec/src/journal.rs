//! The decoded entries of a partition's journal: the opening of a session, or a batch of records.

use std::collections::BTreeMap;

use journey_customer::kernel::Fact;
use journey_types::{
    Advance, BackupMark, BatchNumber, CatalogRevision, CustomerKey, DefinitionVersion, JourneyId,
    SessionId, StoredFormat, Taken, TimeSpan, Timestamp,
};

use crate::moves::MoveRecord;

/// One entry of the journal.
#[derive(Debug, Clone, PartialEq)]
pub enum JournalEntry {
    /// A leader opens a session, whose ID is this entry's index.
    SessionOpened(SessionOpened),
    /// A leader's decisions, numbered within its session.
    Batch(Batch),
}

/// The opening of a session.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SessionOpened {
    /// A random token by which the leader recognizes its own entry.
    pub opener: u64,
}

/// Records that take effect or are superseded together.
#[derive(Debug, Clone, PartialEq)]
pub struct Batch {
    /// The session it was decided in.
    pub session: SessionId,
    /// Its number in the session: 1, 2, 3 …
    pub number: BatchNumber,
    /// Its records, in order.
    pub records: Vec<Record>,
}

/// One record of a batch.
#[derive(Debug, Clone, PartialEq)]
pub enum Record {
    /// The partition switches to another catalog.
    CatalogAdopted(CatalogAdopted),
    /// One turn of one customer.
    Turn(Turn),
    /// A backup holds everything before this record, and nothing after it.
    BackupMarked(BackupMarked),
    /// The watermark of a producer that numbers its events has advanced.
    Advanced(Advance),
    /// An event of such a producer was processed in this batch.
    Taken(Taken),
    /// A step of a slot move. It is alone in its batch.
    Move(Box<MoveRecord>),
}

/// The partition's cut point for a backup.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BackupMarked {
    /// Which backup.
    pub mark: BackupMark,
}

/// The adoption of a catalog.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CatalogAdopted {
    /// The leader's timestamp.
    pub stamp: Timestamp,
    /// The catalog's revision.
    pub revision: CatalogRevision,
    /// The SHA-256 of its documents, so that a replica with another text under that number stops.
    pub digest: [u8; 32],
    /// The last of the catalog's sweeps that has visited every customer, if it has just completed.
    /// Otherwise 0.
    pub n_sweeps: u64,
    /// The stored format that later facts may use.
    pub stored_format: StoredFormat,
    /// Journey versions removed from the catalog. Their counts are merged into the journey's
    /// totals.
    pub retired: Vec<(JourneyId, DefinitionVersion)>,
    /// The time through which each journey's schedule has evaluated all customers, if it has
    /// changed. The epoch means that the journey no longer has a schedule.
    pub waves: BTreeMap<JourneyId, Timestamp>,
    /// Whether the backfill for stored format 4 has just visited every customer.
    pub has_backfilled: bool,
    /// How long the counters of reports are kept; `None` for the default.
    pub report_retention: Option<TimeSpan>,
}

/// The facts of one turn of one customer.
#[derive(Debug, Clone, PartialEq)]
pub struct Turn {
    /// The customer.
    pub customer: CustomerKey,
    /// Its facts, in order of their sequence.
    pub events: Vec<Fact>,
}
