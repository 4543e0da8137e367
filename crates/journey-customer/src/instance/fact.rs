//! The facts about journey instances.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{
    CustomerEvent, DefinitionVersion, EventName, InstanceNumber, JourneyId, StepId, TimeSpan,
    Timestamp, Value,
};

use super::{ArmedTimers, Departure, Ending, PositionRef, TimerKind, WaitState};
use crate::counts::Count;
use crate::entry::EntrySource;
use crate::instance_ref::InstanceRef;
use crate::measure::{Measure, RECORD_SIZE_BYTES};
use crate::traces::{Change, Traces};

/// A change to a journey instance.
#[derive(Debug, Clone, PartialEq)]
pub enum InstanceFact {
    /// An instance started at its first step.
    Entered(Box<InstanceEntered>),
    /// An instance moved to the next step. If `to` is `None`, it finished and `Ended` follows.
    StepMoved {
        /// The instance.
        instance: InstanceRef,
        /// The step it left.
        from: StepId,
        /// How the instance left the step.
        how: Departure,
        /// The step it entered.
        to: Option<StepId>,
        /// The time since it entered the step that it left. Zero before stored format 4.
        stayed: TimeSpan,
    },
    /// An instance waits at its step. Replaces any previous wait.
    Waiting {
        /// The instance's position.
        position: PositionRef,
        /// The new wait state.
        wait: WaitState,
    },
    /// A timer fired. The facts that it caused follow.
    TimerFired {
        /// The instance.
        instance: InstanceRef,
        /// The timer.
        timer: TimerKind,
        /// When it was due.
        due_at: Timestamp,
    },
    /// A `since: entry` branch saw its event before its wait began.
    MatchedEarly {
        /// The instance.
        instance: InstanceNumber,
        /// The step of the branch.
        step: StepId,
        /// Its position in the wait.
        branch_idx: u16,
        /// The event data that the journey reads, if any.
        event: Option<Value>,
        /// Whether a message before the wait was deferred meanwhile.
        is_of_deferral: bool,
    },
    /// A variable was written (`None`: removed).
    VarChanged {
        /// The instance.
        instance: InstanceNumber,
        /// The variable's name.
        name: String,
        /// The new value.
        value: Option<Value>,
    },
    /// A goal was reached; counts once per instance.
    GoalReached {
        /// The instance, which may have ended.
        instance: InstanceRef,
        /// The goal id.
        goal: String,
        /// The time and the value; `None` before stored format 4.
        conversion: Option<crate::Conversion>,
        /// The experiment arms for which the goal counts, since stored format 4.
        arms: Vec<crate::ArmRef>,
    },
    /// A step without `on_error` failed. The instance is parked until an operator acts. Exits and
    /// goals still apply.
    Parked {
        /// The instance.
        instance: InstanceRef,
        /// The reason.
        reason: String,
        /// At which step; `None` in facts of earlier releases.
        step: Option<StepId>,
    },
    /// An operator retried the step of a parked instance.
    Retried {
        /// The instance.
        instance: InstanceRef,
    },
    /// An instance is held because its journey is paused.
    HeldBack {
        /// The instance.
        instance: InstanceNumber,
        /// Whether the step has yet to run, and runs on resume.
        runs_step: bool,
        /// The time of the next automatic check.
        look_at: Timestamp,
    },
    /// An event that a paused instance may be waiting for was buffered until the resume.
    EventKept {
        /// The instance.
        instance: InstanceNumber,
        /// The event.
        event: Arc<CustomerEvent>,
    },
    /// The buffer is full, so a paused instance misses an event.
    EventNotKept {
        /// The instance.
        instance: InstanceRef,
        /// The name of the event.
        event: EventName,
    },
    /// An instance resumed. Its timers are shifted, and its step runs if it was pending.
    Resumed {
        /// The instance.
        instance: InstanceNumber,
        /// The journey's total pause time.
        paused_total: TimeSpan,
        /// The shift in the base time of the step's durations.
        delayed_by: TimeSpan,
        /// The new timers.
        timers: ArmedTimers,
    },
    /// An operator moved the end of an instance's wait.
    WaitMoved {
        /// The instance.
        instance: InstanceRef,
        /// The operation, recorded so that its total shift can be reverted.
        operation: u32,
        /// The shift; negative for earlier.
        by: TimeSpan,
    },
    /// The oldest buffered event is processed next.
    KeptEventTaken {
        /// The instance.
        instance: InstanceNumber,
    },
    /// An instance ended.
    Ended {
        /// The instance.
        instance: InstanceRef,
        /// The stamp at which it had entered, for durations.
        entered_at: Timestamp,
        /// The step at which it ended; `None` if a `StepMoved` already recorded the departure.
        left: Option<StepId>,
        /// Whether it was parked until now.
        was_parked: bool,
        /// How the instance ended.
        ending: Ending,
        /// Whether the customer still has another instance of the journey.
        is_inside_still: bool,
        /// The experiment arms for which the instance counts, since stored format 4.
        arms: Vec<crate::ArmRef>,
    },
    /// An instance that was held out ended.
    HoldoutEnded {
        /// The instance.
        instance: InstanceRef,
        /// How the instance ended.
        ending: Ending,
        /// Whether the customer still has another instance of the journey.
        is_inside_still: bool,
    },
}

/// The body of [`InstanceFact::Entered`].
#[derive(Debug, Clone, PartialEq)]
pub struct InstanceEntered {
    /// Its number.
    pub instance: InstanceNumber,
    /// The journey.
    pub journey: JourneyId,
    /// The journey version.
    pub version: DefinitionVersion,
    /// The instance key.
    pub key: Option<String>,
    /// The first step, which a held-out instance never runs.
    pub step: StepId,
    /// The cause of the entry.
    pub entry: EntrySource,
    /// Its goals by id with the instant until which each counts (`None`: until the instance ends).
    pub goals: BTreeMap<String, Option<Timestamp>>,
    /// Until when this entry is remembered for `never` ([`Timestamp::MAX`]) or `min_gap`; `None`:
    /// not at all.
    pub remembered_until: Option<Timestamp>,
    /// Whether the customer already had another instance of the journey.
    pub is_beside: bool,
    /// The number of times that all instances of the journey had been ended before this entry.
    pub n_endings: u32,
    /// The journey's total pause time before this entry.
    pub paused_total: TimeSpan,
    /// The end of the holdout; `None` if the instance is not held out.
    pub held_out_until: Option<Timestamp>,
}

impl InstanceEntered {
    fn traces(&self) -> Traces<'_> {
        let count = Count::Entered {
            step: self.held_out_until.is_none().then_some(&self.step),
            is_beside: self.is_beside,
            entry: &self.entry,
        };
        Traces::new()
            .told_of(self.instance)
            .changing(Change::Journey(&self.journey))
            .counting(&self.journey, self.version, count)
            .carrying(self)
    }
}

impl Measure for InstanceEntered {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES + self.entry.size_bytes()
    }
}

impl InstanceFact {
    pub(crate) fn traces(&self) -> Traces<'_> {
        match self {
            Self::Entered(entered) => entered.traces(),
            Self::StepMoved {
                instance,
                from,
                how,
                to,
                ..
            } => of_move(instance, from, how, to.as_ref()),
            Self::Waiting { wait, .. } => Traces::new().carrying(wait),
            Self::TimerFired { instance, .. } => Traces::of(instance, Count::TimerFired),
            Self::VarChanged {
                instance,
                name,
                value,
            } => Traces::new()
                .changing(Change::Instance(*instance))
                .carrying(name)
                .and_carrying(value),
            Self::GoalReached {
                instance,
                goal,
                conversion,
                ..
            } => Traces::of(instance, Count::GoalReached(goal, *conversion)),
            Self::Parked {
                instance,
                reason,
                step,
            } => {
                let step = step.as_ref();
                of_standing(instance, Count::Parked { step, reason }).carrying(reason)
            }
            Self::Retried { instance } => of_standing(instance, Count::Retried),
            Self::WaitMoved { instance, .. } => Traces::new().told_of(instance.number),
            Self::MatchedEarly { event, .. } => Traces::new().carrying(event),
            Self::EventKept { event, .. } => Traces::new().carrying(event),
            Self::EventNotKept { instance, .. } => Traces::of(instance, Count::EventNotKept),
            Self::Resumed {
                instance, timers, ..
            } => Traces::new().told_of(*instance).carrying(timers),
            Self::Ended {
                instance,
                entered_at,
                left,
                was_parked,
                ending,
                is_inside_still,
                ..
            } => of_standing(
                instance,
                Count::Ended {
                    entered_at: *entered_at,
                    left: left.as_ref(),
                    was_parked: *was_parked,
                    ending,
                    is_inside_still: *is_inside_still,
                },
            ),
            Self::HoldoutEnded {
                instance,
                is_inside_still,
                ..
            } => {
                let is_inside_still = *is_inside_still;
                of_standing(instance, Count::HoldoutEnded { is_inside_still })
            }
            Self::HeldBack { .. } | Self::KeptEventTaken { .. } => Traces::new(),
        }
    }
}

fn of_move<'f>(
    instance: &'f InstanceRef,
    from: &'f StepId,
    how: &'f Departure,
    to: Option<&'f StepId>,
) -> Traces<'f> {
    let traces = Traces::of(instance, Count::StepMoved { from, how, to });
    traces.changing(Change::Instance(instance.number))
}

/// The traces of a fact that changes the customer's status in the journey.
fn of_standing<'f>(instance: &'f InstanceRef, count: Count<'f>) -> Traces<'f> {
    Traces::of(instance, count).changing(Change::Journey(&instance.journey))
}
