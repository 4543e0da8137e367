//! Applies instance facts to the instances and to the per-journey state.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use journey_types::{CustomerEvent, InstanceNumber, JourneyId, StepId, TimeSpan, Timestamp};

use super::fact::{InstanceEntered, InstanceFact};
use super::{ArmedTimer, Departure, EarlyMatch, Ending, Instance, PauseHold, TimerKind, WaitState};
use crate::journeys::entry::{EntrySource, JourneyRecord, WatchedGoal};
use crate::journeys::goals;
use crate::journeys::operations::apply::forget_ended;
use crate::kernel::CustomerState;
use crate::profile::write;

impl InstanceFact {
    pub(crate) fn apply(&self, state: &mut CustomerState) {
        match self {
            Self::Entered(entered) => enter(state, entered),
            Self::StepMoved {
                instance,
                from,
                how,
                to,
                ..
            } => step_move(state, instance.number, from, how, to.as_ref()),
            Self::Waiting { position, wait } => wait_on(of(state, position.instance), wait),
            Self::TimerFired {
                instance,
                timer,
                due_at,
            } => disarm(state, instance.number, *timer, *due_at),
            Self::MatchedEarly {
                instance,
                step,
                branch_idx,
                event,
                is_of_deferral,
            } => of(state, *instance).early_matches.push(EarlyMatch {
                step: step.clone(),
                branch_idx: *branch_idx,
                event: event.clone(),
                is_of_deferral: *is_of_deferral,
            }),
            Self::VarChanged {
                instance,
                name,
                value,
            } => write(&mut of(state, *instance).vars, name, value.as_ref()),
            Self::GoalReached {
                instance,
                goal,
                conversion,
                ..
            } => goals::apply_conversion(state, instance, goal, *conversion),
            Self::GoalWindowStarted {
                instance,
                goal,
                until,
            } => drop((of(state, *instance).open_goals).insert(goal.clone(), Some(*until))),
            Self::Parked {
                instance, reason, ..
            } => park(state, instance.number, reason),
            Self::Retried { instance } => retry(state, instance.number),
            Self::PauseHold { .. }
            | Self::EventBuffered { .. }
            | Self::EventDropped { .. }
            | Self::BufferedEventTaken { .. }
            | Self::Resumed { .. } => self.apply_pause(state),
            Self::WaitMoved {
                instance,
                operation,
                by,
            } => move_wait(of(state, instance.number), *operation, *by),
            Self::Ended {
                instance,
                ending,
                still_enrolled,
                ..
            }
            | Self::HoldoutEnded {
                instance,
                ending,
                still_enrolled,
            } => end(state, instance.number, ending, *still_enrolled),
        }
    }

    fn apply_pause(&self, state: &mut CustomerState) {
        if let Self::PauseHold {
            instance,
            runs_step,
            recheck_at,
        } = self
        {
            hold_instance(state, *instance, *runs_step, *recheck_at);
        } else if let Self::EventBuffered { instance, event } = self {
            keep(state, *instance, event);
        } else if let Self::BufferedEventTaken { instance } = self {
            pop_buffered(state, *instance);
        } else if let Self::Resumed {
            instance,
            paused_total,
            delayed_by,
            timers,
        } = self
        {
            resume(state, *instance, *paused_total, *delayed_by, timers);
        }
    }
}

/// Mutable access to the instance that a fact refers to.
fn of(state: &mut CustomerState, number: InstanceNumber) -> &mut Instance {
    let instance = state.instances.get_mut(&number);
    assert!(
        instance.is_some(),
        "a fact speaks of instance {number}, which does not run"
    );
    Arc::make_mut(instance.expect("asserted above"))
}

/// Shifts the timers that end a wait, and the base time of the step's durations.
fn move_wait(instance: &mut Instance, operation: u32, by: TimeSpan) {
    let sum = |span: TimeSpan| TimeSpan::from_ms(span.ms().saturating_add(by.ms()));
    instance.delayed_by = sum(instance.delayed_by);
    for timer in &mut instance.wait.timers {
        if timer.kind.ends_wait() {
            timer.due_at = timer.due_at.plus(by);
        }
    }
    instance.wait.timers.sort_unstable();
    let moved = sum(instance
        .moved_by
        .get(&operation)
        .copied()
        .unwrap_or_default());
    if moved == TimeSpan::ZERO {
        instance.moved_by.remove(&operation);
    } else {
        instance.moved_by.insert(operation, moved);
    }
}

/// Starts a wait. Events that arrived while a message was deferred count only for the next wait.
fn wait_on(instance: &mut Instance, wait: &WaitState) {
    instance.wait = wait.clone();
    if !instance.is_deferred() {
        instance.early_matches.retain(|early| !early.is_of_deferral);
    }
}

/// Begins an instance at its first step, and remembers the entry as long as the fact asks for.
fn enter(state: &mut CustomerState, entered: &InstanceEntered) {
    assert!(
        entered.instance == state.next_instance,
        "instance {} enters where {} is next",
        entered.instance,
        state.next_instance
    );
    state.next_instance = entered.instance.next();
    let stamp = state.stamp;
    let memory = state
        .journeys
        .memories
        .get_or_default(entered.journey.clone());
    let held_out_until = entered.held_out_until;
    let name = if held_out_until.is_some() {
        "held_out"
    } else {
        "active"
    };
    memory.newest = Some((entered.instance, name));
    memory.outcome.clear();
    memory
        .entries
        .retain(|_, (_, remembered_until)| *remembered_until > stamp);
    if let Some(remembered_until) = entered.remembered_until {
        let key = entered.key.clone().unwrap_or_default();
        memory.entries.insert(key, (stamp, remembered_until));
    }
    if let EntrySource::Scheduled(at) = &entered.entry {
        memory.scheduled_at = Some(*at);
    }
    let kind = TimerKind::Delay;
    let timers = held_out_until.map(|due_at| ArmedTimer { due_at, kind });
    let instance = Instance {
        number: entered.instance,
        journey: entered.journey.clone(),
        version: entered.version,
        key: entered.key.clone(),
        entry: entered.entry.clone(),
        entered_at: stamp,
        step: entered.step.clone(),
        step_entered_at: stamp,
        delayed_by: TimeSpan::ZERO,
        moved_by: BTreeMap::new(),
        shifts: BTreeMap::new(),
        wait: WaitState {
            timers: timers.into_iter().collect(),
            ..WaitState::default()
        },
        parked: None,
        vars: BTreeMap::new(),
        open_goals: entered.goals.clone(),
        early_matches: Vec::new(),
        is_secondary: entered.is_secondary,
        n_endings: entered.n_endings,
        paused_total: entered.paused_total,
        held_back: None,
        parent: None,
        held_out: held_out_until.is_some(),
    };
    state.instances.insert(entered.instance, Arc::new(instance));
}

/// Brings an instance to the start of the next step. All its timers are disarmed; a branch that was
/// taken has used up its early matches.
fn step_move(
    state: &mut CustomerState,
    number: InstanceNumber,
    from: &StepId,
    how: &Departure,
    to: Option<&StepId>,
) {
    let stamp = state.stamp;
    let instance = of(state, number);
    assert!(
        instance.step == *from,
        "instance {number} leaves {from} but is at {}",
        instance.step
    );
    instance.wait = WaitState::default();
    instance.parked = None;
    instance.delayed_by = TimeSpan::ZERO;
    instance.moved_by.clear();
    if let Some(to) = to {
        instance.step = to.clone();
        instance.step_entered_at = stamp;
    }
    if let Departure::Branch(taken) = how {
        let is_taken = |early: &EarlyMatch| early.step == *from && early.branch_idx == *taken;
        // The parent instances matched the event too, and would pass it to the next iteration.
        let mut next = Some(number);
        while let Some(instance) = next.map(|number| of(state, number)) {
            instance.early_matches.retain(|matched| !is_taken(matched));
            next = instance.parent;
        }
    }
}

/// Disarms a timer that fired.
fn disarm(state: &mut CustomerState, number: InstanceNumber, kind: TimerKind, due_at: Timestamp) {
    let stamp = state.stamp;
    let timers = &mut of(state, number).wait.timers;
    assert!(due_at < stamp, "a timer due at {due_at} fires at {stamp}");
    let n_armed = timers.len();
    timers.retain(|timer| timer.kind != kind || timer.due_at != due_at);
    assert!(
        timers.len() < n_armed,
        "a timer of instance {number} fires that is not armed"
    );
}

/// Parks an instance: its timers are disarmed.
fn park(state: &mut CustomerState, number: InstanceNumber, reason: &str) {
    let instance = of(state, number);
    instance.wait = WaitState::default();
    instance.parked = Some(reason.to_owned());
    let journey = instance.journey.clone();
    let memory = state.journeys.memories.get_or_default(journey);
    if is_newest(memory, number) {
        memory.newest = Some((number, "parked"));
    }
}

/// Ends an instance. Goals whose deadline has not passed are still watched.
fn end(state: &mut CustomerState, number: InstanceNumber, ending: &Ending, still_enrolled: bool) {
    let stamp = state.stamp;
    let instance = state.instances.remove(&number);
    assert!(
        instance.is_some(),
        "instance {number} ends but does not run"
    );
    let instance = instance.expect("asserted above");
    forget_ended(state, number);
    if still_enrolled && !instance.is_secondary {
        promote_to_primary(state, &instance.journey);
    }
    for (goal, until) in &instance.open_goals {
        if let Some(until) = until.filter(|until| *until >= stamp) {
            state.journeys.watched_goals.push(WatchedGoal {
                instance: number,
                journey: instance.journey.clone(),
                version: instance.version,
                key: instance.key.clone(),
                entry: instance.entry.clone(),
                goal: goal.clone(),
                until,
            });
        }
    }
    let memory = state
        .journeys
        .memories
        .get_or_default(instance.journey.clone());
    if is_newest(memory, number) {
        let name = match ending {
            Ending::Completed | Ending::Goal(_) => "completed",
            Ending::Exited(_) => "exited",
        };
        let name = if instance.held_out { "held_out" } else { name };
        memory.newest = Some((number, name));
        memory.outcome = ending.outcome();
    }
}

/// Makes the oldest remaining instance the one that counts the customer in the journey.
fn promote_to_primary(state: &mut CustomerState, journey: &JourneyId) {
    let is_next = |instance: &&Arc<Instance>| instance.journey == *journey && instance.is_secondary;
    let next = state.instances.values().find(is_next).map(|it| it.number);
    if let Some(number) = next {
        of(state, number).is_secondary = false;
    }
}

fn is_newest(memory: &JourneyRecord, number: InstanceNumber) -> bool {
    memory.newest.is_some_and(|(newest, _)| newest == number)
}

/// Holds an instance while its journey is paused.
fn hold_instance(
    state: &mut CustomerState,
    number: InstanceNumber,
    runs_step: bool,
    recheck_at: Timestamp,
) {
    let instance = of(state, number);
    let events = VecDeque::new();
    let held_back = instance.held_back.get_or_insert_with(|| {
        Arc::new(PauseHold {
            recheck_at,
            runs_step,
            events,
        })
    });
    let held_back = Arc::make_mut(held_back);
    held_back.recheck_at = recheck_at;
    held_back.runs_step |= runs_step;
}

/// Appends an event to a paused instance's buffer.
fn keep(state: &mut CustomerState, number: InstanceNumber, event: &Arc<CustomerEvent>) {
    let held_back = &mut of(state, number).held_back;
    assert!(
        held_back.is_some(),
        "an event is kept for instance {number}, which nothing holds back"
    );
    let held_back = held_back.as_mut().expect("asserted above");
    let events = &mut Arc::make_mut(held_back).events;
    events.push_back(Arc::clone(event));
}

/// Removes the oldest buffered event. The hold ends when the buffer is empty.
fn pop_buffered(state: &mut CustomerState, number: InstanceNumber) {
    let held_back = &mut of(state, number).held_back;
    let taken = held_back.as_mut().map(Arc::make_mut);
    let taken = taken.and_then(|held_back| held_back.events.pop_front());
    assert!(
        taken.is_some(),
        "instance {number} takes in a kept event, but none is kept"
    );
    if held_back
        .as_ref()
        .is_some_and(|held| held.events.is_empty())
    {
        *held_back = None;
    }
}

/// Resumes an instance, and extends the deadlines of its effects by `delayed_by`.
fn resume(
    state: &mut CustomerState,
    number: InstanceNumber,
    paused_total: TimeSpan,
    delayed_by: TimeSpan,
    timers: &[ArmedTimer],
) {
    let stamp = state.stamp;
    if state.overrides.starts.contains_key(&number) {
        state.overrides.starts.remove(&number);
    }
    let instance = of(state, number);
    instance.paused_total = paused_total;
    instance.delayed_by = sum(instance.delayed_by, delayed_by);
    instance.wait.timers = timers.into();
    if let Some(held_back) = instance.held_back.as_mut().map(Arc::make_mut) {
        // If this turn leaves buffered events, the next turn processes them immediately.
        held_back.recheck_at = stamp;
        held_back.runs_step = false;
        if held_back.events.is_empty() {
            instance.held_back = None;
        }
    }
    state.on_instance_resumed(number, delayed_by);
}

/// Brings a parked instance back to the start of its step.
pub(super) fn retry(state: &mut CustomerState, number: InstanceNumber) {
    let stamp = state.stamp;
    let instance = of(state, number);
    instance.parked = None;
    instance.wait = WaitState::default();
    instance.delayed_by = stamp.since(instance.step_entered_at);
    let journey = instance.journey.clone();
    let memory = state.journeys.memories.get_or_default(journey);
    if is_newest(memory, number) {
        memory.newest = Some((number, "active"));
    }
}

const fn sum(one: TimeSpan, other: TimeSpan) -> TimeSpan {
    TimeSpan::from_ms(one.ms().saturating_add(other.ms()))
}
