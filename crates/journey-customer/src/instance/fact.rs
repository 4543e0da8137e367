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

/// An instance of a journey did something.
#[derive(Debug, Clone, PartialEq)]
pub enum InstanceFact {
    /// It began, at its start step.
    Entered(Box<InstanceEntered>),
    /// It left a step and entered the next (or the end, when `to` is `None`: `Ended` follows).
    StepMoved {
        /// Which instance.
        instance: InstanceRef,
        /// The step it left.
        from: StepId,
        /// How.
        how: Departure,
        /// The step it entered.
        to: Option<StepId>,
        /// The time since it entered the step that it left. Zero before stored format 4.
        stayed: TimeSpan,
    },
    /// It waits at its step; replaces what it waited on before.
    Waiting {
        /// Where.
        position: PositionRef,
        /// On what.
        wait: WaitState,
    },
    /// A timer took effect; what follows from it comes next in the journal.
    TimerFired {
        /// Whose.
        instance: InstanceRef,
        /// Which of its timers.
        timer: TimerKind,
        /// When it was due.
        due_at: Timestamp,
    },
    /// A `since: entry` branch saw its event before its wait began.
    MatchedEarly {
        /// Which instance.
        instance: InstanceNumber,
        /// The step of the branch.
        step: StepId,
        /// Its position in the wait.
        branch_idx: u16,
        /// What the journey reads of the event, if it does.
        event: Option<Value>,
        /// Whether a message before the wait was deferred meanwhile.
        is_of_deferral: bool,
    },
    /// A variable was written (`None`: removed).
    VarChanged {
        /// Which instance.
        instance: InstanceNumber,
        /// Which variable.
        name: String,
        /// To what.
        value: Option<Value>,
    },
    /// A goal was reached; counts once per instance.
    GoalReached {
        /// Which instance (it may have ended before).
        instance: InstanceRef,
        /// Which goal.
        goal: String,
        /// The time and the value; `None` before stored format 4.
        conversion: Option<crate::Conversion>,
        /// The experiment arms for which the goal counts, since stored format 4.
        arms: Vec<crate::ArmRef>,
    },
    /// A step failed and had no `on_error`: the instance stays, visible, until someone acts; exits
    /// and goals work on.
    Parked {
        /// Which instance.
        instance: InstanceRef,
        /// Why.
        reason: String,
        /// At which step; `None` in facts of earlier releases.
        step: Option<StepId>,
    },
    /// An operator let a parked instance run its step anew.
    Retried {
        /// Which instance.
        instance: InstanceRef,
    },
    /// The journey is paused, and the instance waits with it.
    HeldBack {
        /// Which instance.
        instance: InstanceNumber,
        /// Whether it stands before its step from now on, to run it when the journey goes on.
        runs_step: bool,
        /// When it is looked at again by itself.
        look_at: Timestamp,
    },
    /// An event came that an instance of a paused journey may wait for: it is kept until the
    /// journey goes on.
    EventKept {
        /// Which instance.
        instance: InstanceNumber,
        /// The event.
        event: Arc<CustomerEvent>,
    },
    /// As many events are kept for the customer as may: this instance will not see one.
    EventNotKept {
        /// Which instance.
        instance: InstanceRef,
        /// The name of the event.
        event: EventName,
    },
    /// The journey goes on, and the instance with it: its timers are moved, its step is run if it
    /// stood before it.
    Resumed {
        /// Which instance.
        instance: InstanceNumber,
        /// For how long the journey was paused in all.
        paused_total: TimeSpan,
        /// By how much what its step's spans count from moves.
        delayed_by: TimeSpan,
        /// Its timers from now on.
        timers: ArmedTimers,
    },
    /// An operator has moved the end of its wait.
    WaitMoved {
        /// Which instance.
        instance: InstanceRef,
        /// The operation that moved it: what it moved in all can be taken back.
        operation: u32,
        /// By how much; less than nothing: it comes earlier.
        by: TimeSpan,
    },
    /// The oldest kept event is taken in next.
    KeptEventTaken {
        /// By which instance.
        instance: InstanceNumber,
    },
    /// It ended.
    Ended {
        /// Which.
        instance: InstanceRef,
        /// The stamp at which it had entered, for durations.
        entered_at: Timestamp,
        /// The step it left by ending there; `None` where a `StepMoved` to the end has told its
        /// leaving.
        left: Option<StepId>,
        /// Whether it was parked until now.
        was_parked: bool,
        /// How.
        ending: Ending,
        /// Whether the customer is inside the journey still, with another instance.
        is_inside_still: bool,
        /// The experiment arms for which the instance counts, since stored format 4.
        arms: Vec<crate::ArmRef>,
    },
    /// An instance that was held out ended.
    HoldoutEnded {
        /// Which.
        instance: InstanceRef,
        /// How.
        ending: Ending,
        /// Whether the customer is inside the journey still, with another instance.
        is_inside_still: bool,
    },
}

/// The body of [`InstanceFact::Entered`].
#[derive(Debug, Clone, PartialEq)]
pub struct InstanceEntered {
    /// Its number.
    pub instance: InstanceNumber,
    /// Of which journey.
    pub journey: JourneyId,
    /// Of which version.
    pub version: DefinitionVersion,
    /// With which key.
    pub key: Option<String>,
    /// Its first step; one that is held out never takes it.
    pub step: StepId,
    /// By what it entered.
    pub entry: EntrySource,
    /// Its goals by id with the instant until which each counts (`None`: until the instance ends).
    pub goals: BTreeMap<String, Option<Timestamp>>,
    /// Until when this entry is remembered for `never` ([`Timestamp::MAX`]) or `min_gap`; `None`:
    /// not at all.
    pub remembered_until: Option<Timestamp>,
    /// Whether the customer was inside the journey already, with another instance.
    pub is_beside: bool,
    /// How many times those inside the journey had been ended by then.
    pub n_endings: u32,
    /// For how long the journey had been paused by then, in all.
    pub paused_total: TimeSpan,
    /// Until when it is held out; `None`: it is not.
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

/// Of a fact that changes where the customer stands in the journey.
fn of_standing<'f>(instance: &'f InstanceRef, count: Count<'f>) -> Traces<'f> {
    Traces::of(instance, count).changing(Change::Journey(&instance.journey))
}
