//! Why a file is not read, or not to its end.

use std::io;
use std::sync::Arc;

/// A whole file that cannot be read; a line that cannot be is a [`crate::BadLine`].
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// It is not there, or may not be read.
    #[error("opening {file}")]
    Opening {
        /// What people call it.
        file: Arc<str>,
        /// What the system says.
        source: io::Error,
    },
    /// It cannot be read on.
    #[error("reading {file}")]
    Reading {
        /// What people call it.
        file: Arc<str>,
        /// What the system says.
        source: io::Error,
    },
    /// It holds no text: a directory, an archive, a file of another program.
    #[error("{file} is {kind}")]
    NoText {
        /// What people call it.
        file: Arc<str>,
        /// What it is, and what to do with it.
        kind: &'static str,
    },
    /// Its table has no column that is needed.
    #[error("{file}: {problem}")]
    NoTable {
        /// What people call it.
        file: Arc<str>,
        /// What is missing.
        problem: String,
    },
    /// Standard input is named more than once.
    #[error("standard input (`-`) is named {n_times} times; it can be read once")]
    ReadTwice {
        /// How often.
        n_times: usize,
    },
    /// What does not fit into memory could not be written.
    #[error("cannot write rows to the temporary directory (set TMPDIR to use another one)")]
    Spill(#[source] io::Error),
}
