//! The facts of an operation, as one customer follows it.

use std::collections::BTreeMap;

use journey_types::{InstanceNumber, JourneyId, StepId, TimeSpan, Timestamp};

use super::{InstanceChange, InstancePause};
use crate::counts::Count;
use crate::instance::{EarlyMatch, WaitState};
use crate::instance_ref::InstanceRef;
use crate::traces::{Change, Traces};

/// An operation did something to an instance.
#[derive(Debug, Clone, PartialEq)]
pub enum SteeringFact {
    /// It counts for the operation; the facts around it make the change.
    Touched {
        /// Which instance.
        instance: InstanceRef,
        /// By which operation.
        operation: u32,
        /// Where it stood.
        step: StepId,
        /// What became of it.
        change: InstanceChange,
        /// Whether it is the first of its customer.
        is_first: bool,
    },
    /// Its own pause began, changed or ended.
    PauseSet {
        /// Which instance.
        instance: InstanceNumber,
        /// The pause from now on.
        pause: Option<InstancePause>,
        /// Of one that ends: for how long it held the timers, which is made up for as it goes on.
        held_for: TimeSpan,
    },
    /// It waits for its turn in a paced launch.
    StartDeferred {
        /// Which instance.
        instance: InstanceNumber,
        /// Until when.
        until: Timestamp,
    },
    /// Its priority was raised, or that was taken back.
    PrioritySet {
        /// Which instance.
        instance: InstanceNumber,
        /// The operation that raised it.
        operation: u32,
        /// To what; `None`: not any more.
        priority: Option<u32>,
    },
    /// A `reschedule` operation, or its revert, shifted the dates that it waits for later.
    Shifted {
        /// Which instance.
        instance: InstanceNumber,
        /// The `reschedule` operation.
        operation: u32,
        /// By how much. A negative span moves the dates earlier.
        by: TimeSpan,
    },
    /// It is kept as it is now, unless that operation has kept it before.
    Saved {
        /// Which instance.
        instance: InstanceNumber,
        /// For the revert of which operation.
        operation: u32,
        /// Until when.
        until: Timestamp,
        /// The reason with which the operation ends it next, if it does.
        exited: Option<String>,
    },
    /// No revert puts it back any more.
    SavepointDropped {
        /// Which instance.
        instance: InstanceNumber,
        /// To before which operation.
        operation: u32,
    },
    /// It left its step and version; `Placed` or `Restored` follows.
    Left {
        /// Which instance, with the version that it left.
        instance: InstanceRef,
        /// The step.
        step: StepId,
        /// Whether it was parked there.
        was_parked: bool,
    },
    /// The same for one that an operation had ended: its exit counts no more.
    ExitUndone {
        /// Which instance, with the version in which it ended.
        instance: InstanceRef,
        /// The reason of the exit.
        reason: String,
    },
    /// A journey was deleted, and the customer's state in it is removed. Since stored format 4.
    JourneyForgotten {
        /// The deleted journey.
        journey: JourneyId,
    },
    /// It was put at a step of a version.
    Placed(Box<Placement>),
    /// It is as a savepoint has it.
    Restored(Box<Restoration>),
}

/// The body of [`SteeringFact::Placed`]: those fields of the instance that depend on where it is.
#[derive(Debug, Clone, PartialEq)]
pub struct Placement {
    /// Which instance, with its version from now on.
    pub instance: InstanceRef,
    /// Its step.
    pub step: StepId,
    /// Whether the spans of the step count from now; else as they did at the step that it left.
    pub is_anew: bool,
    /// On what it waits still.
    pub wait: WaitState,
    /// Goals not reached yet, with the instant until which each counts.
    pub open_goals: BTreeMap<String, Option<Timestamp>>,
    /// Branches whose event came before their wait.
    pub early_matches: Vec<EarlyMatch>,
}

/// The body of [`SteeringFact::Restored`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Restoration {
    /// Which instance, with its version from now on.
    pub instance: InstanceRef,
    /// Whose savepoint.
    pub operation: u32,
    /// Its step.
    pub step: StepId,
    /// Whether it is parked there.
    pub is_parked: bool,
    /// Whether it had ended.
    pub is_revived: bool,
    /// Whether another instance stands for the customer where people are counted.
    pub is_beside: bool,
    /// How many times those inside the journey have been ended by now.
    pub n_endings: u32,
    /// Goals that it has reached meanwhile: none counts twice.
    pub reached: Vec<String>,
}

/// Traces that count for the instance's version and add nothing to its timeline.
fn counting<'f>(instance: &'f InstanceRef, count: Count<'f>) -> Traces<'f> {
    Traces::new().counting(&instance.journey, instance.version, count)
}

impl SteeringFact {
    pub(crate) fn traces(&self) -> Traces<'_> {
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
                    Traces::of(instance, count)
                }
            }
            Self::StartDeferred { instance, .. } => Traces::new().told_of(*instance),
            Self::Shifted { instance, .. } => Traces::new()
                .told_of(*instance)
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
                Traces::of(&placed.instance, count)
                    .changing(Change::Journey(&placed.instance.journey))
                    .carrying(&placed.wait)
            }
            Self::Restored(restored) => {
                let count = Count::MovedIn {
                    step: &restored.step,
                    is_parked: restored.is_parked,
                    joins_another: restored.is_revived && restored.is_beside,
                };
                Traces::of(&restored.instance, count)
                    .changing(Change::Journey(&restored.instance.journey))
            }
            Self::PauseSet { .. }
            | Self::JourneyForgotten { .. }
            | Self::PrioritySet { .. }
            | Self::Saved { .. }
            | Self::SavepointDropped { .. } => Traces::new(),
        }
    }
}
