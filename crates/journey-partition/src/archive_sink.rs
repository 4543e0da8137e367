//! The interface between a replica and its event archive.

use std::fmt;

use journey_codec::Batch;
use journey_types::{Lsn, Timestamp};

/// A position in the journal.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct JournalPosition {
    /// The last entry.
    pub lsn: Lsn,
    /// An upper bound on the stamps of all facts up to that entry.
    pub stamp: Timestamp,
}

impl JournalPosition {
    /// Before any fact.
    pub const START: Self = Self {
        lsn: Lsn::new(0),
        stamp: Timestamp::EPOCH,
    };
}

/// Retains a replica's applied entries for longer than its log does.
pub trait ArchiveSink: fmt::Debug + Send + Sync {
    /// Receives the next entry, and its batch if one took effect. After a restart, the entries
    /// after the checkpoint index are delivered again.
    ///
    /// # Errors
    /// A description of the failure. An error stops the replica.
    fn take(&self, position: JournalPosition, batch: Option<&Batch>) -> Result<(), String>;

    /// Skips to the position of a snapshot, whose entries are never delivered.
    ///
    /// # Errors
    /// A description of the failure. An error stops the replica.
    fn skip_to(&self, position: JournalPosition) -> Result<(), String>;

    /// Makes the received entries durable, before the checkpoint index advances and the log is
    /// purged.
    ///
    /// # Errors
    /// A description of the failure. An error stops the replica.
    fn make_durable(&self) -> Result<(), String>;
}
