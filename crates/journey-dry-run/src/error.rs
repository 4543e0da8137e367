//! Why a dry run does not come to its end.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use journey_event_files::ReadError;
use journey_partition::PartitionError;
use journey_types::{StepId, Timestamp};

/// A dry run that failed, or was ended from outside.
#[derive(Debug, thiserror::Error)]
pub enum DryRunError {
    /// A file of events cannot be read.
    #[error(transparent)]
    File(#[from] ReadError),
    /// Events that do not fit into memory could not be written.
    #[error(
        "cannot write sorted events to the temporary directory (set TMPDIR to use another one)"
    )]
    Spill(#[source] io::Error),
    /// The partition failed.
    #[error(transparent)]
    Partition(#[from] PartitionError),
    /// An answer is given for a step that asks nothing.
    #[error("no `call` or `task` step is named `{step}`; expected one of {asking:?}")]
    NothingAsked {
        /// The step.
        step: StepId,
        /// Those that ask.
        asking: BTreeSet<String>,
    },
    /// The files hold more events than are taken.
    #[error("there are more than {events_max} events: reading ended at {file}:{line}")]
    TooManyEvents {
        /// How many are taken.
        events_max: u64,
        /// What people call the file.
        file: Arc<str>,
        /// The first line too many.
        line: u64,
    },
    /// Nobody waited any more while the events were read.
    #[error("timed out: {n_events} events were read, and none was replayed")]
    StoppedReading {
        /// How many were read.
        n_events: u64,
    },
    /// Nobody waited any more while the journeys ran.
    #[error("timed out: {n_played} of {n_events} events were replayed, up to {at}")]
    StoppedPlaying {
        /// How many were played.
        n_played: u64,
        /// Of how many.
        n_events: u64,
        /// How far virtual time had come.
        at: Timestamp,
    },
    /// Nobody waited any more while an embedded test ran.
    #[error(
        "timed out: {n_done} of {n_tests} tests finished, and `{name}` of {journey} had reached {at}"
    )]
    StoppedTesting {
        /// How many were done.
        n_done: usize,
        /// Of how many.
        n_tests: usize,
        /// The journey of the test that ran.
        journey: String,
        /// Its name.
        name: String,
        /// How far its virtual time had come.
        at: Timestamp,
    },
}
