//! The interface that every kind of source implements.

use std::collections::BTreeMap;
use std::future::Future;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use journey_model::LineProblem;
use journey_types::{CustomerEvent, Position, Timestamp};

use crate::bookmark::Bookmark;
use crate::envelope::CloudEventHeaders;
use crate::error::SourceError;
use crate::limits::OPERATION_TIMEOUT;

/// Bookmarks by source partition.
pub(crate) type Bookmarks = BTreeMap<u64, Bookmark>;

/// One connection to a source. It is dropped after an error.
#[async_trait]
pub(crate) trait Reader: Send {
    /// Returns the current status of each source partition, checked against its bookmark.
    async fn poll_status(
        &mut self,
        known: &Bookmarks,
    ) -> Result<Vec<SourcePartitionStatus>, SourceError>;

    /// Returns the records after the bookmarks, and advances the bookmarks past them. Returns no
    /// records after a short wait. There is one bookmark per source partition of the status poll,
    /// and only this method moves them.
    async fn read(
        &mut self,
        bookmarks: &mut Bookmarks,
        now: Timestamp,
    ) -> Result<Reading, SourceError>;

    /// After a read that [needs reordering](Reading::needs_reordering), returns the next page of
    /// records that were written before one of its records but have a later position. The last page
    /// is empty.
    async fn read_overtaken(&mut self) -> Result<Vec<Record>, SourceError> {
        Ok(Vec::new())
    }

    /// Called if the last read had a rejected item, before the watermarks pass it.
    async fn on_rejected(&mut self) -> Result<(), SourceError> {
        Ok(())
    }

    /// Returns the record at `place`, in the format of [`Record::place`]. For a file, returns all
    /// records of the line.
    async fn find(&mut self, place: &str) -> Result<Vec<Record>, SourceError>;
}

/// The current status of one source partition. Positions are (serial, part).
#[derive(Debug, Clone)]
pub(crate) struct SourcePartitionStatus {
    pub(crate) source_partition: u64,
    /// See [`Bookmark::history`].
    pub(crate) history: String,
    /// The position of the oldest record.
    pub(crate) earliest: (u64, u64),
    /// The position of the next new record.
    pub(crate) latest: (u64, u64),
    pub(crate) fault: Option<Fault>,
}

/// The reason why a source partition cannot continue from its bookmark.
#[derive(Debug, Clone)]
pub(crate) enum Fault {
    /// Unread records were deleted.
    Truncated(String),
    /// The same positions now refer to different records.
    Replaced(String),
}

/// The result of one read.
#[derive(Debug, Default)]
pub(crate) struct Reading {
    /// The records, in order within each source partition.
    pub(crate) records: Vec<Record>,
    /// The remaining backlog, if it was measured.
    pub(crate) lag: Option<Lag>,
    /// Whether the watermarks must reach the bookmarks before the next read.
    pub(crate) needs_advance: bool,
    /// Whether the order of the writes, which [`Position::part`] gives, differs from the order of
    /// the positions. Only for a source with one source partition.
    pub(crate) needs_reordering: bool,
}

/// The backlog of unread records.
#[derive(Debug, Clone, Default)]
pub(crate) struct Lag {
    pub(crate) n_records: u64,
    /// How long the records have been blocked, and the reason.
    pub(crate) held_back: Option<(Duration, String)>,
}

/// A message, a row, or an event from a file.
#[derive(Debug, Clone)]
pub(crate) struct Record {
    pub(crate) source_partition: u64,
    pub(crate) position: Position,
    /// The human-readable location.
    pub(crate) place: String,
    pub(crate) content: Content,
}

/// The content of a record.
#[derive(Debug, Clone)]
pub(crate) enum Content {
    /// The bytes that the producer wrote.
    Raw {
        value: Bytes,
        headers: CloudEventHeaders,
        /// Together with the location, identifies the record across all histories.
        witness: u64,
        /// The time of the write, if the source provides it.
        at: Option<Timestamp>,
    },
    /// An already parsed event, or the reason why it is invalid.
    Read(Box<Result<CustomerEvent, LineProblem>>),
}

/// Applies the reader timeout to an operation.
pub(crate) async fn with_timeout<T>(
    step: impl Future<Output = Result<T, SourceError>>,
) -> Result<T, SourceError> {
    let timed_out =
        || SourceError::Failed(format!("no answer in {} s", OPERATION_TIMEOUT.as_secs()));
    let result = tokio::time::timeout(OPERATION_TIMEOUT, step).await;
    result.unwrap_or_else(|_| Err(timed_out()))
}

/// Runs blocking work on the blocking thread pool.
pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, SourceError> {
    let done = tokio::task::spawn_blocking(work).await;
    done.map_err(|_| SourceError::Failed("reading failed with an internal error".to_owned()))
}

/// The error for a position that is invalid for this source.
pub(crate) fn invalid_position(example: &str) -> SourceError {
    SourceError::Failed(format!(
        "invalid position for this source; a position looks like `{example}`"
    ))
}
