//! External merge sort. Items that do not fit in memory are written to temporary files as sorted
//! runs, which are merged on read.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::fs::File;
use std::io::{self, BufRead as _, BufReader, BufWriter, Read, Seek as _, Write};

/// Maximum number of runs. Each needs a buffer and an open file. At this limit, the runs are merged
/// into one.
const RUNS_MAX: usize = 64;

/// An item that can be spilled to disk and read back.
pub trait Sortable: Ord + Sized {
    /// The approximate size in memory.
    fn size_bytes(&self) -> usize;

    /// Serializes the item.
    ///
    /// # Errors
    /// If writing to `out` fails.
    fn write(&self, out: &mut impl Write) -> io::Result<()>;

    /// Deserializes an item written by [`Self::write`].
    ///
    /// # Errors
    /// If reading from `run` fails.
    fn read(run: &mut impl Read) -> io::Result<Self>;
}

impl Sortable for (u64, u64) {
    fn size_bytes(&self) -> usize {
        size_of::<Self>()
    }

    fn write(&self, out: &mut impl Write) -> io::Result<()> {
        out.write_all([self.0, self.1].map(u64::to_le_bytes).as_flattened())
    }

    fn read(run: &mut impl Read) -> io::Result<Self> {
        let mut words = [[0; 8]; 2];
        run.read_exact(words.as_flattened_mut())?;
        Ok(words.map(u64::from_le_bytes).into())
    }
}

/// Collects items and sorts them in bounded memory.
#[derive(Debug)]
pub struct Sorter<T> {
    size_bytes_max: usize,
    size_bytes: usize,
    in_memory: Vec<T>,
    runs: Vec<File>,
}

impl<T: Sortable> Sorter<T> {
    /// Creates a sorter that keeps about `size_bytes_max` bytes in memory.
    #[must_use]
    pub const fn new(size_bytes_max: usize) -> Self {
        Self {
            size_bytes_max,
            size_bytes: 0,
            in_memory: Vec::new(),
            runs: Vec::new(),
        }
    }

    /// Adds an item.
    ///
    /// # Errors
    /// If a run cannot be written.
    pub fn push(&mut self, item: T) -> io::Result<()> {
        self.size_bytes += item.size_bytes();
        self.in_memory.push(item);
        if self.size_bytes < self.size_bytes_max {
            return Ok(());
        }
        self.size_bytes = 0;
        self.in_memory.sort_unstable();
        self.runs.push(write(self.in_memory.drain(..).map(Ok))?);
        if self.runs.len() >= RUNS_MAX {
            let all = Sorted::<T>::new(std::mem::take(&mut self.runs), Vec::new())?;
            self.runs.push(write(all)?);
        }
        Ok(())
    }

    /// Returns all items in sorted order.
    ///
    /// # Errors
    /// If a run cannot be read.
    pub fn finish(mut self) -> io::Result<Sorted<T>> {
        self.in_memory.sort_unstable();
        Sorted::new(self.runs, self.in_memory)
    }
}

fn write<T: Sortable>(sorted: impl Iterator<Item = io::Result<T>>) -> io::Result<File> {
    let mut out = BufWriter::new(tempfile::tempfile()?);
    for item in sorted {
        item?.write(&mut out)?;
    }
    let mut file = out.into_inner()?;
    file.rewind()?;
    Ok(file)
}

/// An iterator over the sorted items.
#[derive(Debug, Default)]
pub struct Sorted<T: Sortable> {
    runs: Vec<BufReader<File>>,
    in_memory: std::vec::IntoIter<T>,
    /// The next item of each source, with the source's index. The in-memory source is last.
    heads: BinaryHeap<Reverse<(T, usize)>>,
}

impl<T: Sortable> Sorted<T> {
    fn new(runs: Vec<File>, in_memory: Vec<T>) -> io::Result<Self> {
        let mut sorted = Self {
            runs: runs.into_iter().map(BufReader::new).collect(),
            in_memory: in_memory.into_iter(),
            heads: BinaryHeap::new(),
        };
        for source_idx in 0..=sorted.runs.len() {
            sorted.refill(source_idx)?;
        }
        Ok(sorted)
    }

    fn refill(&mut self, source_idx: usize) -> io::Result<()> {
        let next = match self.runs.get_mut(source_idx) {
            None => self.in_memory.next(),
            Some(run) => match run.fill_buf()? {
                [] => None,
                _ => Some(T::read(run)?),
            },
        };
        self.heads
            .extend(next.map(|item| Reverse((item, source_idx))));
        Ok(())
    }
}

impl<T: Sortable> Iterator for Sorted<T> {
    type Item = io::Result<T>;

    fn next(&mut self) -> Option<Self::Item> {
        let Reverse((item, source_idx)) = self.heads.pop()?;
        Some(self.refill(source_idx).map(|()| item))
    }
}

#[cfg(test)]
mod tests;
