//! What every kind of source can do.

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
use crate::limits::ANSWER_MAX;

/// By source partition.
pub(crate) type Bookmarks = BTreeMap<u64, Bookmark>;

/// One connection to a source. After an error it is dropped.
#[async_trait]
pub(crate) trait Reader: Send {
    /// Every source partition as it is now, held against what was read of it.
    async fn poll_status(
        &mut self,
        known: &Bookmarks,
    ) -> Result<Vec<SourcePartitionStatus>, SourceError>;

    /// The records that follow the bookmarks, which it moves behind them; after a short while none.
    /// There is one for each source partition of the status poll, and nobody else moves them.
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

    /// Something of what was read last is rejected; told before the watermarks pass it.
    async fn note_rejected(&mut self) -> Result<(), SourceError> {
        Ok(())
    }

    /// The record at a place, as [`Record::place`] names it; of a file, all that its line gives.
    async fn find(&mut self, place: &str) -> Result<Vec<Record>, SourceError>;
}

/// One source partition as it is now. Places are (serial, part).
#[derive(Debug, Clone)]
pub(crate) struct SourcePartitionStatus {
    pub(crate) source_partition: u64,
    /// See [`Bookmark::history`].
    pub(crate) history: String,
    /// Where its oldest record is.
    pub(crate) earliest: (u64, u64),
    /// Where its next one will be.
    pub(crate) latest: (u64, u64),
    pub(crate) fault: Option<Fault>,
}

/// Why a source partition does not follow its bookmark, in words.
#[derive(Debug, Clone)]
pub(crate) enum Fault {
    /// Records are gone that were not read.
    Cut(String),
    /// Its numbers mean other records now.
    Replaced(String),
}

/// What one read has brought.
#[derive(Debug, Default)]
pub(crate) struct Reading {
    /// In their order within each source partition.
    pub(crate) records: Vec<Record>,
    /// What is left behind them, where that was looked at.
    pub(crate) lag: Option<Lag>,
    /// Whether the next read counts on the watermarks being where the bookmarks are.
    pub(crate) needs_advance: bool,
    /// Whether the order of the writes, which [`Position::part`] gives, differs from the order of
    /// the positions. Only for a source with one source partition.
    pub(crate) needs_reordering: bool,
}

/// What is still to be read.
#[derive(Debug, Clone, Default)]
pub(crate) struct Lag {
    pub(crate) n_records: u64,
    /// For how long it cannot be, and why.
    pub(crate) held_back: Option<(Duration, String)>,
}

/// A message, a row, or an event of a file.
#[derive(Debug, Clone)]
pub(crate) struct Record {
    pub(crate) source_partition: u64,
    pub(crate) position: Position,
    /// As people name it.
    pub(crate) place: String,
    pub(crate) content: Content,
}

/// What a record holds.
#[derive(Debug, Clone)]
pub(crate) enum Content {
    /// As its producer wrote it.
    Raw {
        value: Bytes,
        headers: CloudEventHeaders,
        /// With its place, tells it from every record of any history.
        witness: u64,
        /// When it was written, where the source knows.
        at: Option<Timestamp>,
    },
    /// An event, or a stable word, a colon and why it is none.
    Read(Box<Result<CustomerEvent, LineProblem>>),
}

/// A step of a reader, which does not take for ever.
pub(crate) async fn in_time<T>(
    step: impl Future<Output = Result<T, SourceError>>,
) -> Result<T, SourceError> {
    let late = || SourceError::Failed(format!("no answer in {} s", ANSWER_MAX.as_secs()));
    let answered = tokio::time::timeout(ANSWER_MAX, step).await;
    answered.unwrap_or_else(|_| Err(late()))
}

/// Work that would hold up other tasks.
pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, SourceError> {
    let done = tokio::task::spawn_blocking(work).await;
    done.map_err(|_| SourceError::Failed("reading failed with an internal error".to_owned()))
}

/// The refusal of what is no place of that source.
pub(crate) fn no_place(example: &str) -> SourceError {
    SourceError::Failed(format!(
        "invalid position for this source; a position looks like `{example}`"
    ))
}
