//! Instances: how they begin, move, wait and end. What each fact does to the state stands in
//! `instance/apply.rs`.

mod apply;
pub(crate) mod branch;
pub(crate) mod fact;
mod position;
mod state;
mod usage;
mod wait;

use journey_types::Timestamp;

pub use self::position::PositionRef;
pub use self::state::{EarlyMatch, HeldBack, Instance, Instances};
pub use self::usage::Usage;
pub use self::wait::{ArmedTimer, ArmedTimers, TimerKind, WaitState};

/// How an instance left a step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Departure {
    /// Done.
    Done,
    /// `only_if` was false.
    Skipped,
    /// Its `timeout` came.
    TimedOut,
    /// The branch or arm at this position, 0 for the first.
    Branch(u16),
    /// What it would have waited for was past when it came there, so it went on at once.
    AlreadyDue {
        /// The branch of a wait; `None` for a delay.
        branch_idx: Option<u16>,
        /// The instant that was past.
        due_at: Timestamp,
    },
    /// It failed and went to `on_error` (or, for a message, to `next`).
    Failed(String),
    /// The arbiter refused the message, and it went to `refused`.
    Refused(String),
}

/// How an instance ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Ending {
    /// It came to the end.
    Completed,
    /// A goal with `exit: true` ended it as completed.
    Goal(String),
    /// An exit rule, or [`Ending::RESTARTED`].
    Exited(String),
}

impl Ending {
    /// The reason of an instance that a newer one replaces (`on_conflict: restart`); no exit rule
    /// may give it.
    pub(crate) const RESTARTED: &str = "restarted";
    /// The reason of an instance that was held out as long as its goals counted.
    pub(crate) const HELD_OUT: &str = "held_out";

    /// The reason of an instance that came with a merge and was one too many.
    pub(crate) const MERGED: &str = "merged";

    /// The reason of the instances of an erased customer.
    pub(crate) const ERASED: &str = "erased";

    /// What it is called where journeys ask for it: `completed`, the id of a goal,
    /// `exited:<reason>`.
    #[must_use]
    pub fn outcome(&self) -> String {
        match self {
            Self::Completed => "completed".to_owned(),
            Self::Goal(goal) => goal.clone(),
            Self::Exited(reason) => format!("exited:{reason}"),
        }
    }

    /// The inverse of [`Self::outcome`], which is the form that the state stores.
    #[must_use]
    pub fn from_outcome(outcome: &str) -> Self {
        match outcome.strip_prefix("exited:") {
            Some(reason) => Self::Exited(reason.to_owned()),
            None if outcome == "completed" => Self::Completed,
            None => Self::Goal(outcome.to_owned()),
        }
    }
}
