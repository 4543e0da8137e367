//! Files into batches that a node takes: bounded in events and in bytes, each event with where it
//! was read.

use std::sync::Arc;

use journey_client::{event_to_wire, wire};
use journey_event_files::{BadLine, InputFile, LineFormat, read_events};
use journey_types::{CustomerEvent, json_of_map};
use prost::Message as _;
use tokio::sync::mpsc;

use super::grouping::Grouping;
use crate::event_files::tell_remarks;

/// Bytes of one batch: with one more event of the largest size it stays below what a node takes in
/// a request (4 MiB).
const BATCH_SIZE_BYTES_MAX: usize = 2 * 1024 * 1024;

/// An event to send, and where it was read.
#[derive(Debug, Clone)]
pub(super) struct ReadEvent {
    pub(super) file: Arc<str>,
    pub(super) line: u64,
    pub(super) event: wire::CustomerEvent,
}

/// The origin of an event that waits for its result.
#[derive(Debug)]
pub(super) struct SentEvent {
    pub(super) file: Arc<str>,
    pub(super) line: u64,
    pub(super) id: String,
}

impl SentEvent {
    /// What the node says of it, with its place.
    pub(super) fn refused(&self, result: &wire::EventResult) -> String {
        let Self { file, line, id } = self;
        // A message may begin with its reason already.
        let prefix = format!("{}: ", result.reason);
        let message = result.message.strip_prefix(&prefix);
        let message = message.unwrap_or(&result.message);
        let reason = &result.reason;
        format!("{file}:{line}: {reason}: {message} (event {id})")
    }
}

/// What the reader makes of the files.
#[derive(Debug)]
pub(super) enum Read {
    Batch(Vec<ReadEvent>),
    Bad(BadLine),
}

/// Collects events into batches. Its methods block while the queue is full, and fail once nobody
/// reads the queue.
#[derive(Debug)]
pub(crate) struct Batcher {
    queue: mpsc::Sender<Read>,
    n_events_max: usize,
    batch: Vec<ReadEvent>,
    size_bytes: usize,
    grouping: Option<Grouping>,
}

impl Batcher {
    pub(super) const fn new(queue: mpsc::Sender<Read>, n_events_max: usize) -> Self {
        Self {
            queue,
            n_events_max,
            batch: Vec::new(),
            size_bytes: 0,
            grouping: None,
        }
    }

    /// Sends the events of each customer together. See [`Grouping`].
    pub(super) fn grouped(self) -> Self {
        let grouping = Some(Grouping::default());
        Self { grouping, ..self }
    }

    pub(crate) fn push(
        &mut self,
        file: &Arc<str>,
        line: u64,
        event: Result<CustomerEvent, BadLine>,
    ) -> anyhow::Result<()> {
        // Sizes are checked here, because an oversized event could exceed the size of a request.
        let event = event.and_then(|event| {
            let fits = event.validate(event.occurred_at);
            fits.map(|()| event).map_err(|fault| BadLine {
                file: Arc::clone(file),
                line,
                problem: fault.into(),
                needs_map: false,
            })
        });
        let mut event = match event {
            Ok(event) => event,
            Err(bad) => return Ok(self.queue.blocking_send(Read::Bad(bad))?),
        };
        if Grouping::ends_at(&event) {
            self.end_grouping()?;
        }
        // JSON text is exact, and takes less time and memory than a `Struct`.
        let properties_json = json_of_map(&std::mem::take(&mut event.properties));
        let read = ReadEvent {
            file: Arc::clone(file),
            line,
            event: wire::CustomerEvent {
                properties_json,
                ..event_to_wire(&event)
            },
        };
        let ungrouped = match &mut self.grouping {
            Some(grouping) => grouping.push(&event.customer, read)?,
            None => Some(read),
        };
        ungrouped.map_or(Ok(()), |read| self.send(read))
    }

    fn end_grouping(&mut self) -> anyhow::Result<()> {
        let Some(grouped) = self.grouping.take().map(Grouping::finish).transpose()? else {
            return Ok(());
        };
        for read in grouped {
            self.send(read?)?;
        }
        Ok(())
    }

    fn send(&mut self, read: ReadEvent) -> anyhow::Result<()> {
        self.size_bytes += read.event.encoded_len();
        self.batch.push(read);
        if self.batch.len() == self.n_events_max || self.size_bytes > BATCH_SIZE_BYTES_MAX {
            self.size_bytes = 0;
            self.queue
                .blocking_send(Read::Batch(std::mem::take(&mut self.batch)))?;
        }
        Ok(())
    }

    pub(crate) fn finish(mut self) -> anyhow::Result<()> {
        self.end_grouping()?;
        if !self.batch.is_empty() {
            self.queue.blocking_send(Read::Batch(self.batch))?;
        }
        Ok(())
    }
}

/// Reads the files into batches.
pub(super) fn read_batches(
    files: &[InputFile],
    format: &LineFormat,
    mut batcher: Batcher,
) -> anyhow::Result<()> {
    for file in files {
        let push = |line, event| batcher.push(file.name(), line, event);
        tell_remarks(&read_events(file, format, push)?);
    }
    batcher.finish()
}
