//! The facts about journey instances.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{
    CustomerEvent, DefinitionVersion, EventName, InstanceNumber, JourneyId, StepId, TimeSpan,
    Timestamp, Value,
};

use super::{ArmedTimers, Departure, Ending, TimerKind, WaitState};
use crate::journeys::entry::EntrySource;
use crate::journeys::experiment::ArmRef;
use crate::kernel::{
    Change, Conversion, Count, FactMeta, InstanceRef, Measure, PositionRef, RECORD_SIZE_BYTES,
};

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
        conversion: Option<Conversion>,
        /// The experiment arms for which the goal counts, since stored format 4.
        arms: Vec<ArmRef>,
    },
    /// The first message of an instance started the window of a goal. Since stored format 6.
    GoalWindowStarted {
        /// The instance.
        instance: InstanceNumber,
        /// The goal id.
        goal: String,
        /// The end of the window.
        until: Timestamp,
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
    PauseHold {
        /// The instance.
        instance: InstanceNumber,
        /// Whether the step has yet to run, and runs on resume.
        runs_step: bool,
        /// The time of the next automatic check.
        recheck_at: Timestamp,
    },
    /// An event that a paused instance may be waiting for was buffered until the resume.
    EventBuffered {
        /// The instance.
        instance: InstanceNumber,
        /// The event.
        event: Arc<CustomerEvent>,
    },
    /// The buffer is full, so a paused instance misses an event.
    EventDropped {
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
    BufferedEventTaken {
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
        still_enrolled: bool,
        /// The experiment arms for which the instance counts, since stored format 4.
        arms: Vec<ArmRef>,
    },
    /// An instance that was held out ended.
    HoldoutEnded {
        /// The instance.
        instance: InstanceRef,
        /// How the instance ended.
        ending: Ending,
        /// Whether the customer still has another instance of the journey.
        still_enrolled: bool,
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
    pub is_secondary: bool,
    /// The number of times that all instances of the journey had been ended before this entry.
    pub n_endings: u32,
    /// The journey's total pause time before this entry.
    pub paused_total: TimeSpan,
    /// The end of the holdout; `None` if the instance is not held out.
    pub held_out_until: Option<Timestamp>,
}

impl InstanceEntered {
    fn meta(&self) -> FactMeta<'_> {
        let count = Count::Entered {
            step: self.held_out_until.is_none().then_some(&self.step),
            is_secondary: self.is_secondary,
            entry: &self.entry,
        };
        FactMeta::new()
            .shown_for(self.instance)
            .changing(Change::Journey(&self.journey))
            .counting(&self.journey, self.version, count)
            .payload(self)
    }
}

impl Measure for InstanceEntered {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES + self.entry.size_bytes()
    }
}

impl InstanceFact {
    pub(crate) fn meta(&self) -> FactMeta<'_> {
        match self {
            Self::Entered(entered) => entered.meta(),
            Self::StepMoved {
                instance,
                from,
                how,
                to,
                ..
            } => of_move(instance, from, how, to.as_ref()),
            Self::Waiting { wait, .. } => FactMeta::new().payload(wait),
            Self::TimerFired { instance, .. } => FactMeta::of(instance, Count::TimerFired),
            Self::VarChanged {
                instance,
                name,
                value,
            } => FactMeta::new()
                .changing(Change::Instance(*instance))
                .payload(name)
                .and_payload(value),
            Self::GoalReached {
                instance,
                goal,
                conversion,
                ..
            } => of_conversion(instance, goal, *conversion),
            Self::Parked {
                instance,
                reason,
                step,
            } => {
                let step = step.as_ref();
                of_status(instance, Count::Parked { step, reason }).payload(reason)
            }
            Self::Retried { instance } => of_status(instance, Count::Retried),
            Self::WaitMoved { instance, .. } => FactMeta::new().shown_for(instance.number),
            Self::MatchedEarly { event, .. } => FactMeta::new().payload(event),
            Self::EventBuffered { event, .. } => FactMeta::new().payload(event),
            Self::EventDropped { instance, .. } => FactMeta::of(instance, Count::EventDropped),
            Self::Resumed {
                instance, timers, ..
            } => FactMeta::new().shown_for(*instance).payload(timers),
            Self::Ended {
                instance,
                entered_at,
                left,
                was_parked,
                ending,
                still_enrolled,
                ..
            } => of_status(
                instance,
                Count::Ended {
                    entered_at: *entered_at,
                    left: left.as_ref(),
                    was_parked: *was_parked,
                    ending,
                    still_enrolled: *still_enrolled,
                },
            ),
            Self::HoldoutEnded {
                instance,
                still_enrolled,
                ..
            } => of_holdout_end(instance, *still_enrolled),
            Self::PauseHold { .. }
            | Self::BufferedEventTaken { .. }
            | Self::GoalWindowStarted { .. } => FactMeta::new(),
        }
    }
}

fn of_holdout_end(instance: &InstanceRef, still_enrolled: bool) -> FactMeta<'_> {
    of_status(instance, Count::HoldoutEnded { still_enrolled })
}

fn of_move<'f>(
    instance: &'f InstanceRef,
    from: &'f StepId,
    how: &'f Departure,
    to: Option<&'f StepId>,
) -> FactMeta<'f> {
    let traces = FactMeta::of(instance, Count::StepMoved { from, how, to });
    traces.changing(Change::Instance(instance.number))
}

fn of_conversion<'f>(
    instance: &'f InstanceRef,
    goal: &'f str,
    conversion: Option<Conversion>,
) -> FactMeta<'f> {
    if conversion.is_some_and(|conversion| conversion.is_duplicate) {
        FactMeta::new()
    } else {
        FactMeta::of(instance, Count::GoalReached(goal, conversion))
    }
}

/// The traces of a fact that changes the customer's status in the journey.
fn of_status<'f>(instance: &'f InstanceRef, count: Count<'f>) -> FactMeta<'f> {
    FactMeta::of(instance, count).changing(Change::Journey(&instance.journey))
}

/// How an instance ended. The text is stored as a part of the reason for a withdrawal.
pub(crate) fn ending_text(ending: &Ending) -> String {
    match ending {
        Ending::Completed => "completed".to_owned(),
        Ending::Goal(goal) => format!("completed by goal {goal}"),
        Ending::Exited(reason) => format!("exited:{reason}"),
    }
}
