//! What a replica tells the archive of its events.

use std::fmt;

use journey_codec::Batch;
use journey_types::{Lsn, Timestamp};

/// How far a journal has come.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct JournalPosition {
    /// The last entry.
    pub lsn: Lsn,
    /// No fact up to there has a later stamp.
    pub stamp: Timestamp,
}

impl JournalPosition {
    /// Before any fact.
    pub const START: Self = Self {
        lsn: Lsn::new(0),
        stamp: Timestamp::EPOCH,
    };
}

/// Keeps what a replica applies for longer than its log does.
pub trait ArchiveSink: fmt::Debug + Send + Sync {
    /// Takes the next entry, with its batch where one took effect. After a restart those behind the
    /// checkpoint index come again.
    ///
    /// # Errors
    /// A text that stops the replica.
    fn take(&self, position: JournalPosition, batch: Option<&Batch>) -> Result<(), String>;

    /// Goes on behind a snapshot, whose entries never come.
    ///
    /// # Errors
    /// A text that stops the replica.
    fn skip_to(&self, position: JournalPosition) -> Result<(), String>;

    /// Makes what it has taken durable: the checkpoint index is about to move, and the log to be
    /// purged.
    ///
    /// # Errors
    /// A text that stops the replica.
    fn make_durable(&self) -> Result<(), String>;
}
