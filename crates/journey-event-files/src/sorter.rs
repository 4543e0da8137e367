//! Things in order, however many: what does not fit into memory goes to temporary files in sorted
//! runs, which are merged while they are read.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::fs::File;
use std::io::{self, BufRead as _, BufReader, BufWriter, Read, Seek as _, Write};

/// Runs that are merged at once: each takes a buffer and an open file. When there are so many they
/// become one.
const RUNS_MAX: usize = 64;

/// What can be spilled to disk and read back.
pub trait Sortable: Ord + Sized {
    /// About what it takes in memory.
    fn size_bytes(&self) -> usize;

    /// Spills it to disk.
    ///
    /// # Errors
    /// Those of `out`.
    fn write(&self, out: &mut impl Write) -> io::Result<()>;

    /// Reads what [`Self::write`] wrote.
    ///
    /// # Errors
    /// Those of `run`.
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

/// Takes things in any order.
#[derive(Debug)]
pub struct Sorter<T> {
    size_bytes_max: usize,
    size_bytes: usize,
    in_memory: Vec<T>,
    runs: Vec<File>,
}

impl<T: Sortable> Sorter<T> {
    /// Keeps about so many bytes in memory.
    #[must_use]
    pub const fn new(size_bytes_max: usize) -> Self {
        Self {
            size_bytes_max,
            size_bytes: 0,
            in_memory: Vec::new(),
            runs: Vec::new(),
        }
    }

    /// Takes one.
    ///
    /// # Errors
    /// When a run cannot be written.
    pub fn push(&mut self, one: T) -> io::Result<()> {
        self.size_bytes += one.size_bytes();
        self.in_memory.push(one);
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

    /// Ends the taking: from now on they come out in order.
    ///
    /// # Errors
    /// When a run cannot be read.
    pub fn finish(mut self) -> io::Result<Sorted<T>> {
        self.in_memory.sort_unstable();
        Sorted::new(self.runs, self.in_memory)
    }
}

fn write<T: Sortable>(sorted: impl Iterator<Item = io::Result<T>>) -> io::Result<File> {
    let mut out = BufWriter::new(tempfile::tempfile()?);
    for one in sorted {
        one?.write(&mut out)?;
    }
    let mut file = out.into_inner()?;
    file.rewind()?;
    Ok(file)
}

/// All of them in order.
#[derive(Debug, Default)]
pub struct Sorted<T: Sortable> {
    runs: Vec<BufReader<File>>,
    in_memory: std::vec::IntoIter<T>,
    /// The next of each source; the one in memory comes after the runs.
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
            .extend(next.map(|one| Reverse((one, source_idx))));
        Ok(())
    }
}

impl<T: Sortable> Iterator for Sorted<T> {
    type Item = io::Result<T>;

    fn next(&mut self) -> Option<Self::Item> {
        let Reverse((one, source_idx)) = self.heads.pop()?;
        Some(self.refill(source_idx).map(|()| one))
    }
}

#[cfg(test)]
mod tests;
