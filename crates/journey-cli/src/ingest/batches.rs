//! Files into batches that a node takes: bounded in events and in bytes, each event with where it
//! was read.

use std::sync::Arc;

use journey_client::{event_to_wire, wire};
use journey_event_files::{BadLine, InputFile, LineFormat, read_events};
use journey_types::CustomerEvent;
use prost::Message as _;
use tokio::sync::mpsc;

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

impl ReadEvent {
    /// What the node says of it, with its place.
    pub(super) fn refused(&self, result: &wire::EventResult) -> String {
        let Self { file, line, event } = self;
        // A message may begin with its reason already.
        let prefix = format!("{}: ", result.reason);
        let message = result.message.strip_prefix(&prefix);
        let message = message.unwrap_or(&result.message);
        let reason = &result.reason;
        format!("{file}:{line}: {reason}: {message} (event {})", event.id)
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
}

impl Batcher {
    pub(super) const fn new(queue: mpsc::Sender<Read>, n_events_max: usize) -> Self {
        Self {
            queue,
            n_events_max,
            batch: Vec::new(),
            size_bytes: 0,
        }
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
        let event = match event {
            Ok(event) => event_to_wire(&event),
            Err(bad) => return Ok(self.queue.blocking_send(Read::Bad(bad))?),
        };
        self.size_bytes += event.encoded_len();
        let file = Arc::clone(file);
        self.batch.push(ReadEvent { file, line, event });
        if self.batch.len() == self.n_events_max || self.size_bytes > BATCH_SIZE_BYTES_MAX {
            self.size_bytes = 0;
            self.queue
                .blocking_send(Read::Batch(std::mem::take(&mut self.batch)))?;
        }
        Ok(())
    }

    pub(crate) fn finish(self) -> anyhow::Result<()> {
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
