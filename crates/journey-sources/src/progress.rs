//! How a source is doing on this node.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;

/// Written by who reads the source, looked at by anybody.
pub type SharedProgress = Arc<Mutex<Progress>>;

/// How a source is doing; counts are since the node's start.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Progress {
    /// At a glance.
    pub state: State,
    /// What stands in its way; empty: nothing.
    pub problem: String,
    /// Records that are still to be read, as last seen; of a directory, files.
    pub lag: u64,
    /// How long an open transaction has held back outbox rows or Kafka records.
    pub held_back: Duration,
    /// Events that took effect.
    pub n_accepted: u64,
    /// Events that had before.
    pub n_duplicates: u64,
    /// Records and events that were rejected.
    pub n_rejected: u64,
    /// Attempts that failed.
    pub n_errors: u64,
    /// The latest of them.
    pub last_error: String,
}

/// What a source does.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum State {
    /// It has neither read nor failed yet.
    #[default]
    Starting,
    /// All is well.
    Reading,
    /// Another node reads it.
    Standby,
    /// It tries again by itself.
    Failing,
    /// An operator must say how it goes on.
    Waiting,
}

impl State {
    /// Every state.
    pub const ALL: [Self; 5] = [
        Self::Starting,
        Self::Reading,
        Self::Standby,
        Self::Failing,
        Self::Waiting,
    ];

    /// The word for it.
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
    /// Leaves the source to another node, which tells of its lag.
    pub fn stand_by(&mut self) {
        self.state = State::Standby;
        self.problem.clear();
        self.lag = 0;
        self.held_back = Duration::ZERO;
    }
}
