//! External merge sort of events by (`occurred_at`, line). Events that do not fit in memory are
//! written to temporary files as sorted runs, which are merged on read.

mod run;

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::io;

use journey_customer::IngestMode;
use journey_types::{CustomerEvent, Timestamp};

use run::{Run, RunWriter};

/// Maximum bytes of events that are sorted in memory. Actual memory use is about twice this.
pub(crate) const SORT_SIZE_BYTES_MAX: usize = 256 * 1024 * 1024;
/// Maximum number of runs. Each needs a buffer and an open file. At this limit, the runs are merged
/// into one.
const RUNS_MAX: usize = 64;
/// The estimated size of an event without its properties.
const EVENT_SIZE_BYTES: usize = 256;

/// An event and its position in the input.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct PlacedEvent {
    /// The index of the file.
    pub(crate) file_idx: usize,
    /// The line number, starting at 1.
    pub(crate) line: u64,
    pub(crate) event: CustomerEvent,
    pub(crate) mode: IngestMode,
}

/// Time, file and line. The sort is stable, so events of one line keep their order.
type SortKey = (Timestamp, usize, u64);

impl PlacedEvent {
    const fn key(&self) -> SortKey {
        (self.event.occurred_at, self.file_idx, self.line)
    }

    fn size_bytes(&self) -> usize {
        let values = self.event.properties.iter();
        let values = values.map(|(name, value)| name.len() + 64 + value.size_bytes() * 2);
        EVENT_SIZE_BYTES + values.sum::<usize>()
    }
}

/// Collects events and sorts them in bounded memory.
#[derive(Debug)]
pub(crate) struct EventSorter {
    size_bytes_max: usize,
    events: Vec<PlacedEvent>,
    size_bytes: usize,
    runs: Vec<Run>,
}

impl EventSorter {
    /// Creates a sorter that keeps about `size_bytes_max` bytes of events in memory.
    pub(crate) const fn new(size_bytes_max: usize) -> Self {
        Self {
            size_bytes_max,
            events: Vec::new(),
            size_bytes: 0,
            runs: Vec::new(),
        }
    }

    /// Adds an event, and spills a run if the memory limit is exceeded.
    pub(crate) fn push(&mut self, placed: PlacedEvent) -> io::Result<()> {
        self.size_bytes += placed.size_bytes();
        self.events.push(placed);
        if self.size_bytes > self.size_bytes_max {
            self.spill()?;
        }
        Ok(())
    }

    /// Returns all events in sorted order.
    pub(crate) fn finish(mut self) -> io::Result<SortedEvents> {
        self.events.sort_by_key(PlacedEvent::key);
        let mut sources = std::mem::take(&mut self.runs)
            .into_iter()
            .map(|run| Ok(Source::Run(run.read()?)))
            .collect::<io::Result<Vec<Source>>>()?;
        let in_memory = std::mem::take(&mut self.events);
        sources.push(Source::Memory(in_memory.into_iter()));
        SortedEvents::new(sources)
    }

    fn spill(&mut self) -> io::Result<()> {
        self.events.sort_by_key(PlacedEvent::key);
        let mut writer = RunWriter::new()?;
        for placed in self.events.drain(..) {
            writer.write(&placed)?;
        }
        self.size_bytes = 0;
        self.runs.push(writer.finish()?);
        if self.runs.len() >= RUNS_MAX {
            self.merge_runs()?;
        }
        Ok(())
    }

    /// Merges all runs into one.
    fn merge_runs(&mut self) -> io::Result<()> {
        let sources = self
            .runs
            .drain(..)
            .map(|run| Ok(Source::Run(run.read()?)))
            .collect::<io::Result<Vec<Source>>>()?;
        let mut writer = RunWriter::new()?;
        for placed in SortedEvents::new(sources)? {
            writer.write(&placed?)?;
        }
        self.runs.push(writer.finish()?);
        Ok(())
    }
}

/// One sorted input of the merge.
#[derive(Debug)]
enum Source {
    Memory(std::vec::IntoIter<PlacedEvent>),
    Run(run::RunReader),
}

impl Source {
    fn next(&mut self) -> io::Result<Option<PlacedEvent>> {
        match self {
            Self::Memory(events) => Ok(events.next()),
            Self::Run(reader) => reader.next(),
        }
    }
}

/// An iterator over the sorted events.
#[derive(Debug)]
pub(crate) struct SortedEvents {
    sources: Vec<Source>,
    /// The next event of each source. `order` ranks them by key and source index.
    heads: Vec<Option<PlacedEvent>>,
    order: BinaryHeap<Reverse<(SortKey, usize)>>,
}

impl SortedEvents {
    fn new(sources: Vec<Source>) -> io::Result<Self> {
        let mut sorted = Self {
            heads: (0..sources.len()).map(|_| None).collect(),
            order: BinaryHeap::with_capacity(sources.len()),
            sources,
        };
        for source_idx in 0..sorted.sources.len() {
            sorted.refill(source_idx)?;
        }
        Ok(sorted)
    }

    fn refill(&mut self, source_idx: usize) -> io::Result<()> {
        let head = self.sources[source_idx].next()?;
        if let Some(placed) = &head {
            self.order.push(Reverse((placed.key(), source_idx)));
        }
        self.heads[source_idx] = head;
        Ok(())
    }
}

impl Iterator for SortedEvents {
    type Item = io::Result<PlacedEvent>;

    fn next(&mut self) -> Option<Self::Item> {
        let Reverse((_, source_idx)) = self.order.pop()?;
        let placed = self.heads[source_idx].take()?;
        Some(self.refill(source_idx).map(|()| placed))
    }
}

#[cfg(test)]
mod tests;
