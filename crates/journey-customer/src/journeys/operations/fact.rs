//! The facts that record an operation's changes to one customer.

use std::collections::BTreeMap;

use journey_types::{InstanceNumber, JourneyId, StepId, TimeSpan, Timestamp};

use super::{InstanceChange, InstancePause};
use crate::journeys::instance::{EarlyMatch, WaitState};
use crate::kernel::{Change, Count, FactMeta, InstanceRef};

/// A change that an operation made to an instance.
#[derive(Debug, Clone, PartialEq)]
pub enum OverrideFact {
    /// Counts an instance for the operation. The surrounding facts make the change.
    Touched {
        /// The instance.
        instance: InstanceRef,
        /// The operation number.
        operation: u32,
        /// The instance's step before the change.
        step: StepId,
        /// The change.
        change: InstanceChange,
        /// Whether this is the customer's first affected instance.
        is_first: bool,
    },
    /// An instance's own pause began, changed or ended.
    PauseSet {
        /// The instance.
        instance: InstanceNumber,
        /// The new pause; `None` ends it.
        pause: Option<InstancePause>,
        /// How long an ending pause froze the timers. They are shifted by this much on resume.
        held_for: TimeSpan,
    },
    /// A paced launch deferred an instance's start.
    StartDeferred {
        /// The instance.
        instance: InstanceNumber,
        /// The start time.
        until: Timestamp,
    },
    /// An instance's priority was raised, or the raise was reverted.
    PrioritySet {
        /// The instance.
        instance: InstanceNumber,
        /// The operation that raised it.
        operation: u32,
        /// The new priority; `None` reverts the raise.
        priority: Option<u32>,
    },
    /// A `reschedule` operation, or its revert, shifted the dates of an instance's later waits.
    Shifted {
        /// The instance.
        instance: InstanceNumber,
        /// The `reschedule` operation.
        operation: u32,
        /// By how much. A negative span moves the dates earlier.
        by: TimeSpan,
    },
    /// A savepoint is created, unless the operation already has one for the instance.
    Saved {
        /// The instance.
        instance: InstanceNumber,
        /// The operation whose revert restores the savepoint.
        operation: u32,
        /// When the savepoint expires.
        until: Timestamp,
        /// The reason with which the operation ends it next, if it does.
        exited: Option<String>,
    },
    /// A savepoint was dropped, so no revert can restore it.
    SavepointDropped {
        /// The instance.
        instance: InstanceNumber,
        /// The operation that created the savepoint.
        operation: u32,
    },
    /// An instance left its step and version; `Placed` or `Restored` follows.
    Left {
        /// The instance, with the version that it left.
        instance: InstanceRef,
        /// The step.
        step: StepId,
        /// Whether it was parked there.
        was_parked: bool,
    },
    /// Like `Left`, for an instance that an operation ended. Its exit is no longer counted.
    ExitUndone {
        /// The instance, with the version in which it ended.
        instance: InstanceRef,
        /// The reason of the exit.
        reason: String,
    },
    /// A journey was deleted, and the customer's state in it is removed. Since stored format 4.
    JourneyForgotten {
        /// The deleted journey.
        journey: JourneyId,
    },
    /// An instance was moved to a step of a version.
    Placed(Box<Placement>),
    /// An instance was restored from a savepoint.
    Restored(Box<Restoration>),
}

/// The body of [`OverrideFact::Placed`]: those fields of the instance that depend on where it is.
#[derive(Debug, Clone, PartialEq)]
pub struct Placement {
    /// The instance, with its new version.
    pub instance: InstanceRef,
    /// Its step.
    pub step: StepId,
    /// Whether the step's durations restart now. Otherwise they keep the previous step's base time.
    pub is_restart: bool,
    /// The wait state that carries over.
    pub wait: WaitState,
    /// Goals not reached yet, with the instant until which each counts.
    pub open_goals: BTreeMap<String, Option<Timestamp>>,
    /// Branches whose event came before their wait.
    pub early_matches: Vec<EarlyMatch>,
}

/// The body of [`OverrideFact::Restored`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Restoration {
    /// The instance, with its restored version.
    pub instance: InstanceRef,
    /// The operation that created the savepoint.
    pub operation: u32,
    /// Its step.
    pub step: StepId,
    /// Whether it is parked there.
    pub is_parked: bool,
    /// Whether it had ended.
    pub is_revived: bool,
    /// Whether another instance already counts the customer as in the journey.
    pub is_secondary: bool,
    /// The number of times that all instances of the journey have been ended.
    pub n_endings: u32,
    /// Goals reached since the savepoint, which must not count twice.
    pub reached: Vec<String>,
}

/// Traces that count for the instance's version and add nothing to its timeline.
fn counting<'f>(instance: &'f InstanceRef, count: Count<'f>) -> FactMeta<'f> {
    FactMeta::new().counting(&instance.journey, instance.version, count)
}

impl OverrideFact {
    pub(crate) fn meta(&self) -> FactMeta<'_> {
        match self {
            Self::Touched {
                instance,
                operation,
                step,
                change,
                is_first,
            } => {
                let count = Count::Touched {
                    operation: *operation,
                    step,
                    change: *change,
                    is_first: *is_first,
                };
                // The entry and the move of a wait name their operation themselves.
                if matches!(
                    change,
                    InstanceChange::Entered | InstanceChange::Rescheduled
                ) {
                    counting(instance, count)
                } else {
                    FactMeta::of(instance, count)
                }
            }
            Self::StartDeferred { instance, .. } => FactMeta::new().shown_for(*instance),
            Self::Shifted { instance, .. } => FactMeta::new()
                .shown_for(*instance)
                .changing(Change::Instance(*instance)),
            Self::Left {
                instance,
                step,
                was_parked,
            } => counting(
                instance,
                Count::MovedOut {
                    step,
                    was_parked: *was_parked,
                },
            )
            .changing(Change::Instance(instance.number)),
            Self::ExitUndone { instance, reason } => counting(instance, Count::ExitUndone(reason)),
            Self::Placed(placed) => {
                let count = Count::MovedIn {
                    step: &placed.step,
                    is_parked: false,
                    joins_another: false,
                };
                FactMeta::of(&placed.instance, count)
                    .changing(Change::Journey(&placed.instance.journey))
                    .payload(&placed.wait)
            }
            Self::Restored(restored) => {
                let count = Count::MovedIn {
                    step: &restored.step,
                    is_parked: restored.is_parked,
                    joins_another: restored.is_revived && restored.is_secondary,
                };
                FactMeta::of(&restored.instance, count)
                    .changing(Change::Journey(&restored.instance.journey))
            }
            Self::PauseSet { .. }
            | Self::JourneyForgotten { .. }
            | Self::PrioritySet { .. }
            | Self::Saved { .. }
            | Self::SavepointDropped { .. } => FactMeta::new(),
        }
    }
}
