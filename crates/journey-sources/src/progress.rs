//! The status of a source on this node.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;

/// The status, written by the source's reader and read by other tasks.
pub type SharedProgress = Arc<Mutex<Progress>>;

/// The status of a source. Counters start at zero when the node starts.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Progress {
    /// The overall state.
    pub state: State,
    /// The current problem. Empty if there is none.
    pub problem: String,
    /// The last known number of unread records, or of files for a directory source.
    pub lag: u64,
    /// How long an open transaction has held back outbox rows or Kafka records.
    pub held_back: Duration,
    /// Accepted events.
    pub n_accepted: u64,
    /// Duplicates of accepted events.
    pub n_duplicates: u64,
    /// Rejected records and events.
    pub n_rejected: u64,
    /// Failed attempts.
    pub n_errors: u64,
    /// The error of the last failed attempt.
    pub last_error: String,
}

/// The state of a source.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum State {
    /// The source has neither read nor failed yet.
    #[default]
    Starting,
    /// The source is healthy.
    Reading,
    /// Another node reads the source.
    Standby,
    /// The source has failed and retries automatically.
    Failing,
    /// An operator must choose where to resume.
    Waiting,
}

impl State {
    /// All states.
    pub const ALL: [Self; 5] = [
        Self::Starting,
        Self::Reading,
        Self::Standby,
        Self::Failing,
        Self::Waiting,
    ];

    /// The name of the state.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Self::Starting => "starting",
            Self::Reading => "reading",
            Self::Standby => "standby",
            Self::Failing => "failing",
            Self::Waiting => "waiting",
        }
    }
}

impl Progress {
    /// Switches to standby. The node that reads the source reports its lag.
    pub fn stand_by(&mut self) {
        self.state = State::Standby;
        self.problem.clear();
        self.lag = 0;
        self.held_back = Duration::ZERO;
    }
}
