//! Reads files that are added to a directory. The directory is one source partition. Each file gets
//! a serial when it is claimed, and its line numbers are the parts.
//!
//! ```text
//!   orders.csv ─ settled ─► reading/<serial>/ ─ watermarks have passed it ─► done/<digest>/
//!                                                                        └─► set-aside/<serial>/
//! ```

mod arrivals;
mod lines;
mod tray;

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use journey_event_files::LineFormat;
use journey_types::{Position, Timestamp};
use parking_lot::Mutex;
use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};

use self::lines::Line;
use self::tray::{ClaimedFile, FileSummary, Tray};
use crate::error::SourceError;
use crate::limits::{EVENTS_AT_ONCE_MAX, POLL_WAIT};
use crate::reader::{
    Bookmarks, Content, Lag, Reader, Reading, Record, SourcePartitionStatus, blocking,
    invalid_position,
};

/// The reader of a directory.
pub(crate) struct Folder {
    tray: Arc<Mutex<Tray>>,
    format: LineFormat,
    stage: Stage,
    /// The files that were waiting at the last scan.
    waiting: Lag,
}

enum Stage {
    Idle,
    Reading(ClaimedFile, mpsc::Receiver<Line>),
    /// The file was read completely. The next read archives it, after the watermarks have passed
    /// it.
    Read(ClaimedFile, FileSummary),
}

impl Folder {
    pub(crate) fn new(path: &Path, rest: Duration, format: LineFormat) -> Self {
        Self {
            tray: Arc::new(Mutex::new(Tray::at(path, rest))),
            format,
            stage: Stage::Idle,
            waiting: Lag::default(),
        }
    }

    async fn with_tray<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut Tray) -> io::Result<T> + Send + 'static,
    ) -> Result<T, SourceError> {
        let tray = Arc::clone(&self.tray);
        blocking(move || {
            let mut tray = tray.lock();
            let attempt = format!("working in {}", tray.path().display());
            work(&mut tray).map_err(|error| SourceError::of(&attempt, &error))
        })
        .await?
    }

    /// Starts reading the next file, if one is ready.
    async fn start_next_file(&mut self, next: Position, now: Timestamp) -> Result<(), SourceError> {
        // Use the clock too: a restore moves watermarks back, and serials must never repeat.
        let serial = next.serial.max(now.unix_ms().unsigned_abs());
        let (file, waiting) = self.with_tray(move |tray| tray.claim_next(serial)).await?;
        self.waiting = waiting;
        let Some(file) = file else {
            sleep(POLL_WAIT).await;
            return Ok(());
        };
        let (lines, receiver) = mpsc::channel(EVENTS_AT_ONCE_MAX);
        let (taken, format) = (file.clone(), self.format.clone());
        tokio::task::spawn_blocking(move || lines::send(&taken, &format, &lines));
        self.stage = Stage::Reading(file, receiver);
        Ok(())
    }
}

#[async_trait]
impl Reader for Folder {
    async fn poll_status(
        &mut self,
        _: &Bookmarks,
    ) -> Result<Vec<SourcePartitionStatus>, SourceError> {
        let source_partition = self.with_tray(Tray::lock).await?;
        Ok(vec![SourcePartitionStatus {
            source_partition: source_partition.ok_or(SourceError::Taken)?,
            history: "folder".to_owned(),
            earliest: (0, 0),
            latest: (0, 0),
            fault: None,
        }])
    }

    async fn read(
        &mut self,
        bookmarks: &mut Bookmarks,
        now: Timestamp,
    ) -> Result<Reading, SourceError> {
        let bookmark = bookmarks.values_mut().next().ok_or(SourceError::Changed)?;
        let mut reading = Reading::default();
        match std::mem::replace(&mut self.stage, Stage::Idle) {
            Stage::Idle => self.start_next_file(bookmark.next, now).await?,
            Stage::Read(file, summary) => {
                self.with_tray(move |tray| tray.archive(&file, &summary))
                    .await?;
            }
            Stage::Reading(file, mut receiver) => {
                let mut lines = Vec::new();
                let received = receiver.recv_many(&mut lines, EVENTS_AT_ONCE_MAX);
                if timeout(POLL_WAIT, received).await == Ok(0) {
                    let problem =
                        format!("reading file {} failed with an internal error", file.serial);
                    return Err(SourceError::Failed(problem));
                }
                self.stage = Stage::Reading(file.clone(), receiver);
                for line in lines {
                    match line {
                        Line::Event { number, item, read } => {
                            let mut position = bookmark.position_of(file.serial, number);
                            position.item = item;
                            if position >= bookmark.next {
                                bookmark.next = position;
                                bookmark.next.item += 1;
                                reading.records.push(Record {
                                    source_partition: bookmark.source_partition,
                                    position,
                                    place: lines::place(file.serial, number),
                                    content: Content::Read(read),
                                });
                            }
                        }
                        Line::End(summary) => {
                            let next_file = bookmark.position_of(file.serial + 1, 0);
                            bookmark.next = bookmark.next.max(next_file);
                            reading.needs_advance = true;
                            self.stage = Stage::Read(file.clone(), summary);
                        }
                    }
                }
            }
        }
        reading.lag = reading.records.is_empty().then(|| Lag {
            n_records: self.waiting.n_records + u64::from(!matches!(self.stage, Stage::Idle)),
            held_back: self.waiting.held_back.clone(),
        });
        Ok(reading)
    }

    async fn on_rejected(&mut self) -> Result<(), SourceError> {
        let (Stage::Reading(file, _) | Stage::Read(file, _)) = &self.stage else {
            return Ok(());
        };
        let file = file.clone();
        self.with_tray(move |_| file.mark_rejected()).await
    }

    async fn find(&mut self, place: &str) -> Result<Vec<Record>, SourceError> {
        let (serial, number) = place.split_once(':').unwrap_or((place, "0"));
        let numbers = serial.parse().ok().zip(number.parse().ok());
        let (serial, number) = numbers.ok_or_else(|| invalid_position("1798236000123:42"))?;
        let Some(file) = self.with_tray(move |tray| tray.find(serial)).await? else {
            return Ok(Vec::new());
        };
        let format = self.format.clone();
        blocking(move || lines::find(&file, &format, number)).await
    }
}
