//! Sorts events by time with the external sort of `journey-event-files`. Events of the same time
//! keep their input order.

use std::cmp::Ordering;
use std::io::{self, Read, Write};

use journey_codec::{decode_event, encode_event};
use journey_customer::profile::IngestMode;
use journey_event_files::{Sortable, Sorter};
use journey_types::{CustomerEvent, Timestamp};

/// Maximum bytes of events that are sorted in memory. Actual memory use is about twice this.
pub(crate) const SORT_SIZE_BYTES_MAX: usize = 256 * 1024 * 1024;
/// The estimated size of an event without its properties.
const EVENT_SIZE_BYTES: usize = 256;

/// Collects events and sorts them in bounded memory.
pub(crate) type EventSorter = Sorter<PlacedEvent>;

/// An event and its position in the input.
#[derive(Debug, Clone)]
pub(crate) struct PlacedEvent {
    /// The position among all events of the input. It is unique, unlike the line.
    pub(crate) sequence: u64,
    /// The index of the file.
    pub(crate) file_idx: usize,
    /// The line number, starting at 1.
    pub(crate) line: u64,
    pub(crate) event: CustomerEvent,
    pub(crate) mode: IngestMode,
}

impl PlacedEvent {
    const fn key(&self) -> (Timestamp, u64) {
        (self.event.occurred_at, self.sequence)
    }
}

impl Ord for PlacedEvent {
    fn cmp(&self, other: &Self) -> Ordering {
        self.key().cmp(&other.key())
    }
}

impl PartialOrd for PlacedEvent {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for PlacedEvent {
    fn eq(&self, other: &Self) -> bool {
        self.key() == other.key()
    }
}

impl Eq for PlacedEvent {}

impl Sortable for PlacedEvent {
    fn size_bytes(&self) -> usize {
        let values = self.event.properties.iter();
        let values = values.map(|(name, value)| name.len() + 64 + value.size_bytes() * 2);
        EVENT_SIZE_BYTES + values.sum::<usize>()
    }

    fn write(&self, out: &mut impl Write) -> io::Result<()> {
        let event = encode_event(&self.event);
        let header = [
            self.sequence,
            self.file_idx as u64,
            self.line,
            u64::from(self.mode == IngestMode::History),
            event.len() as u64,
        ];
        out.write_all(header.map(u64::to_le_bytes).as_flattened())?;
        out.write_all(&event)
    }

    fn read(run: &mut impl Read) -> io::Result<Self> {
        let mut header = [[0; 8]; 5];
        run.read_exact(header.as_flattened_mut())?;
        let [sequence, file_idx, line, is_history, size_bytes] = header.map(u64::from_le_bytes);
        let mut event = vec![0; usize::try_from(size_bytes).map_err(io::Error::other)?];
        run.read_exact(&mut event)?;
        Ok(Self {
            sequence,
            file_idx: usize::try_from(file_idx).map_err(io::Error::other)?,
            line,
            event: decode_event(&event).map_err(io::Error::other)?,
            mode: match is_history {
                0 => IngestMode::Live,
                _ => IngestMode::History,
            },
        })
    }
}

#[cfg(test)]
mod tests;
