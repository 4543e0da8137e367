//! Errors of dry runs.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use journey_event_files::ReadError;
use journey_partition::PartitionError;
use journey_types::{StepId, Timestamp};

/// A dry run failed or was cancelled.
#[derive(Debug, thiserror::Error)]
pub enum DryRunError {
    /// An event file cannot be read.
    #[error(transparent)]
    File(#[from] ReadError),
    /// Events that do not fit in memory could not be written to a temporary file.
    #[error(
        "cannot write sorted events to the temporary directory (set TMPDIR to use another one)"
    )]
    Spill(#[source] io::Error),
    /// The partition failed.
    #[error(transparent)]
    Partition(#[from] PartitionError),
    /// An answer was given for a step that is neither a call nor a task.
    #[error("no `call` or `task` step is named `{step}`; expected one of {answerable:?}")]
    UnknownAnswerStep {
        /// The step.
        step: StepId,
        /// The steps that accept an answer.
        answerable: BTreeSet<String>,
    },
    /// The files contain more events than the limit.
    #[error("there are more than {events_max} events: reading ended at {file}:{line}")]
    TooManyEvents {
        /// The limit.
        events_max: u64,
        /// The file's display name.
        file: Arc<str>,
        /// The first line over the limit.
        line: u64,
    },
    /// Cancelled while reading events.
    #[error("timed out: {n_events} events were read, and none was replayed")]
    StoppedReading {
        /// The number of events read.
        n_events: u64,
    },
    /// Cancelled while replaying events.
    #[error("timed out: {n_played} of {n_events} events were replayed, up to {at}")]
    StoppedPlaying {
        /// The number of events replayed.
        n_played: u64,
        /// The total number of events.
        n_events: u64,
        /// The virtual time reached.
        at: Timestamp,
    },
    /// Cancelled during an embedded test.
    #[error(
        "timed out: {n_done} of {n_tests} tests finished, and `{name}` of {journey} had reached {at}"
    )]
    StoppedTesting {
        /// The number of finished tests.
        n_done: usize,
        /// The total number of tests.
        n_tests: usize,
        /// The journey of the interrupted test.
        journey: String,
        /// The name of the interrupted test.
        name: String,
        /// The virtual time that the test reached.
        at: Timestamp,
    },
}
