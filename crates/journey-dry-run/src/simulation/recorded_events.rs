//! The input events of a simulation, read from files or added one by one.

use std::sync::Arc;

use journey_customer::profile::IngestMode;
use journey_event_files::read_events;
use journey_types::{CustomerEvent, Timestamp};

use super::{LineCounts, Notice, Recording, SimulationOptions};
use crate::error::DryRunError;
use crate::sorted_events::{EventSorter, PlacedEvent, SORT_SIZE_BYTES_MAX};

/// Events to replay. They spill to disk if they do not fit in memory.
#[derive(Debug)]
pub struct RecordedEvents {
    pub(super) sorter: EventSorter,
    pub(super) lines: LineCounts,
    /// The display names of the events' sources.
    pub(super) names: Vec<Arc<str>>,
    /// If these events cover only some customers, the time of the last event of all customers.
    pub(super) last: Option<Timestamp>,
}

impl RecordedEvents {
    /// An empty set of events, for a source that is not a file.
    #[must_use]
    pub fn named(name: &str) -> Self {
        Self {
            sorter: EventSorter::new(SORT_SIZE_BYTES_MAX),
            lines: LineCounts::default(),
            names: vec![name.into()],
            last: None,
        }
    }

    /// An empty part of the archive, for some of its customers. It is never written to disk. `last`
    /// is the time of the last event of all customers.
    #[must_use]
    pub fn part_of_archive(last: Timestamp) -> Self {
        Self {
            sorter: EventSorter::new(usize::MAX),
            last: Some(last),
            ..Self::named("archive")
        }
    }

    /// Adds the next event.
    ///
    /// # Errors
    /// If events cannot be spilled to disk.
    pub fn push(&mut self, event: CustomerEvent, mode: IngestMode) -> Result<(), DryRunError> {
        self.lines.read += 1;
        let placed = PlacedEvent {
            sequence: self.lines.read,
            file_idx: 0,
            line: self.lines.read,
            event,
            mode,
        };
        self.sorter.push(placed).map_err(DryRunError::Spill)
    }

    /// Reads all files.
    ///
    /// # Errors
    /// If a file cannot be read or has too many events, or if the read is cancelled.
    pub fn read(
        recording: &Recording<'_>,
        options: &SimulationOptions,
        notice: &mut dyn FnMut(Notice),
    ) -> Result<Self, DryRunError> {
        let mut sorter = EventSorter::new(SORT_SIZE_BYTES_MAX);
        let mut lines = LineCounts::default();
        for (file_idx, file) in recording.files.iter().enumerate() {
            let file = file.read_until(Arc::clone(&options.is_over));
            let remarks = read_events(&file, recording.format, |line, event| {
                if (options.is_over)() {
                    return Err(stopped_reading(&lines));
                }
                lines.read += 1;
                if let Some(events_max) = options.events_max.filter(|max| lines.read > *max) {
                    return Err(DryRunError::TooManyEvents {
                        events_max,
                        file: Arc::clone(file.name()),
                        line,
                    });
                }
                match event {
                    Ok(event) => {
                        let placed = PlacedEvent {
                            sequence: lines.read,
                            file_idx,
                            line,
                            event,
                            mode: IngestMode::Live,
                        };
                        sorter.push(placed).map_err(DryRunError::Spill)?;
                    }
                    Err(bad) => {
                        lines.rejected += 1;
                        notice(Notice::BadLine(bad));
                    }
                }
                Ok(())
            });
            let remarks = remarks.map_err(|error| {
                if matches!(error, DryRunError::File(_)) && (options.is_over)() {
                    stopped_reading(&lines)
                } else {
                    error
                }
            })?;
            for remark in remarks {
                notice(Notice::File(remark));
            }
        }
        let names = recording.files.iter().map(|file| Arc::clone(file.name()));
        Ok(Self {
            sorter,
            lines,
            names: names.collect(),
            last: None,
        })
    }
}

const fn stopped_reading(lines: &LineCounts) -> DryRunError {
    DryRunError::StoppedReading {
        n_events: lines.read,
    }
}
