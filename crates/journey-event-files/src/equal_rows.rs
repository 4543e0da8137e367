//! Counts the identical rows that precede each row of a file, in bounded memory. The `{row}`
//! placeholder needs the count, which takes an extra pass over the file.

use std::fs::File;
use std::io::{self, Seek as _};
use std::iter::Peekable;
use std::sync::Arc;

use crate::error::ReadError;
use crate::events::MappedRows;
use crate::input_file::InputFile;
use crate::sorter::{Sorted, Sorter};
use crate::texts::{Kind, Texts};
use crate::window::Window;

/// Memory for sorting: two million rows.
const SORT_SIZE_BYTES_MAX: usize = 32 * 1024 * 1024;

/// The rows of a file that duplicate an earlier row.
#[derive(Debug)]
pub(crate) struct DuplicateRows {
    /// Pairs of row number and count of earlier identical rows, in row order.
    repeated: Peekable<Sorted<(u64, u64)>>,
    n_rows: u64,
}

impl Default for DuplicateRows {
    fn default() -> Self {
        Self {
            repeated: Sorted::default().peekable(),
            n_rows: 0,
        }
    }
}

impl DuplicateRows {
    /// Scans the whole file.
    pub(crate) fn find(mut texts: Texts<MappedRows>) -> Result<Self, ReadError> {
        let mut by_hash = Sorter::<(u64, u64)>::new(SORT_SIZE_BYTES_MAX);
        let mut n_rows = 0;
        texts.read(|(line, text), rows| {
            if let (Ok((Kind::Row, row)), Some(MappedRows(reader))) = (text, rows) {
                n_rows += 1;
                if let Some(hash) = reader.row_hash(line, row) {
                    by_hash.push((hash, n_rows)).map_err(spill_error)?;
                }
            }
            Ok::<(), ReadError>(())
        })?;
        let mut repeated = Sorter::<(u64, u64)>::new(SORT_SIZE_BYTES_MAX);
        let (mut last, mut n_before) = (None, 0);
        for pair in by_hash.finish().map_err(spill_error)? {
            let (hash, row) = pair.map_err(spill_error)?;
            n_before = if last == Some(hash) { n_before + 1 } else { 0 };
            last = Some(hash);
            if n_before > 0 {
                repeated.push((row, n_before)).map_err(spill_error)?;
            }
        }
        Ok(Self {
            repeated: repeated.finish().map_err(spill_error)?.peekable(),
            n_rows: 0,
        })
    }

    /// Advances to the next row, and returns the number of identical rows before it.
    pub(crate) fn count_for_next_row(&mut self) -> Result<u64, ReadError> {
        self.n_rows += 1;
        let is_next = |pair: &io::Result<(u64, u64)>| match pair {
            Ok((row, _)) => *row == self.n_rows,
            Err(_) => true,
        };
        let found = self
            .repeated
            .next_if(is_next)
            .transpose()
            .map_err(spill_error)?;
        Ok(found.map_or(0, |(_, n_before)| n_before))
    }
}

fn spill_error(source: io::Error) -> ReadError {
    ReadError::Spill(source)
}

/// A file that can be read twice. Standard input is copied to a temporary file for this.
#[derive(Debug)]
pub(crate) struct Rereadable<'f> {
    file: &'f InputFile,
    spilled: Option<File>,
}

impl<'f> Rereadable<'f> {
    pub(crate) fn open(file: &'f InputFile) -> Result<Self, ReadError> {
        let mut spilled = None;
        if file.is_standard_input() {
            let mut copy = tempfile::tempfile().map_err(spill_error)?;
            io::copy(&mut file.open()?, &mut copy).map_err(spill_error)?;
            spilled = Some(copy);
        }
        Ok(Self { file, spilled })
    }

    /// Opens the file from its start. The previous window must no longer be used.
    pub(crate) fn window(&self) -> Result<Window, ReadError> {
        let Some(copy) = &self.spilled else {
            return Window::open(self.file);
        };
        let mut copy = copy.try_clone().map_err(spill_error)?;
        copy.rewind().map_err(spill_error)?;
        Window::of(Arc::clone(self.file.name()), Box::new(copy))
    }
}
