//! Instances: how they begin, move, wait and end. `instance/apply.rs` applies their facts.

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
    /// The step's `timeout` expired.
    TimedOut,
    /// The branch or arm at this position, 0 for the first.
    Branch(u16),
    /// The wait's due time had already passed on arrival, so the instance continued immediately.
    AlreadyDue {
        /// The branch of a wait; `None` for a delay.
        branch_idx: Option<u16>,
        /// The due time.
        due_at: Timestamp,
    },
    /// It failed and went to `on_error` (or, for a message, to `next`).
    Failed(String),
    /// The arbiter skipped the message, and the instance went to `refused`.
    Refused(String),
}

/// How an instance ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Ending {
    /// The instance finished its last step.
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
    /// The exit reason of a held-out instance whose attribution window has ended.
    pub(crate) const HELD_OUT: &str = "held_out";

    /// The exit reason of an instance that a merge made redundant.
    pub(crate) const MERGED: &str = "merged";

    /// The reason of the instances of an erased customer.
    pub(crate) const ERASED: &str = "erased";

    /// The outcome as journeys read it: `completed`, a goal id or `exited:<reason>`.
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
