//! Errors that stop the reading of a file.

use std::io;
use std::sync::Arc;

/// A file cannot be read. An invalid line is reported as a [`crate::BadLine`] instead.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// The file is missing or cannot be opened.
    #[error("opening {file}")]
    Opening {
        /// The file's display name.
        file: Arc<str>,
        /// The I/O error.
        source: io::Error,
    },
    /// Reading failed after the file was opened.
    #[error("reading {file}")]
    Reading {
        /// The file's display name.
        file: Arc<str>,
        /// The I/O error.
        source: io::Error,
    },
    /// The input is not text: a directory, an archive or a binary format.
    #[error("{file} is {kind}")]
    NoText {
        /// The file's display name.
        file: Arc<str>,
        /// The kind of input, and how to convert it.
        kind: &'static str,
    },
    /// The table is invalid, for example because a required column is missing.
    #[error("{file}: {problem}")]
    NoTable {
        /// The file's display name.
        file: Arc<str>,
        /// The problem with the table.
        problem: String,
    },
    /// Standard input is named more than once.
    #[error("standard input (`-`) is named {n_times} times; it can be read once")]
    ReadTwice {
        /// The number of occurrences.
        n_times: usize,
    },
    /// Rows that do not fit in memory could not be written to a temporary file.
    #[error("cannot write rows to the temporary directory (set TMPDIR to use another one)")]
    Spill(#[source] io::Error),
}
