//! Applies journey pauses to instances, and retries parked instances.

use std::collections::VecDeque;
use std::sync::Arc;

use journey_types::{CustomerEvent, InstanceNumber, TimeSpan, Timestamp};

use super::{is_newest, of};
use crate::effect::{EffectBody, OutboxRow};
use crate::instance::{ArmedTimer, HeldBack, WaitState};
use crate::state::CustomerState;

/// Holds an instance while its journey is paused.
pub(super) fn hold_back(
    state: &mut CustomerState,
    number: InstanceNumber,
    runs_step: bool,
    look_at: Timestamp,
) {
    let instance = of(state, number);
    let events = VecDeque::new();
    let held_back = instance.held_back.get_or_insert_with(|| {
        Arc::new(HeldBack {
            look_at,
            runs_step,
            events,
        })
    });
    let held_back = Arc::make_mut(held_back);
    held_back.look_at = look_at;
    held_back.runs_step |= runs_step;
}

/// Appends an event to a paused instance's buffer.
pub(super) fn keep(state: &mut CustomerState, number: InstanceNumber, event: &Arc<CustomerEvent>) {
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
pub(super) fn take_kept(state: &mut CustomerState, number: InstanceNumber) {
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
pub(super) fn resume(
    state: &mut CustomerState,
    number: InstanceNumber,
    paused_total: TimeSpan,
    delayed_by: TimeSpan,
    timers: &[ArmedTimer],
) {
    let stamp = state.stamp;
    if state.steering.starts.contains_key(&number) {
        state.steering.starts.remove(&number);
    }
    let instance = of(state, number);
    instance.paused_total = paused_total;
    instance.delayed_by = sum(instance.delayed_by, delayed_by);
    instance.wait.timers = timers.into();
    if let Some(held_back) = instance.held_back.as_mut().map(Arc::make_mut) {
        // If this turn leaves buffered events, the next turn processes them immediately.
        held_back.look_at = stamp;
        held_back.runs_step = false;
        if held_back.events.is_empty() {
            instance.held_back = None;
        }
    }
    let of_instance = |row: &Arc<OutboxRow>| row.position.instance == number;
    // Check first, because mutable access copies a shared outbox.
    if !state.outbox.values().any(of_instance) {
        return;
    }
    for row in state.outbox.values_mut().filter(|row| of_instance(row)) {
        let row = Arc::make_mut(row);
        row.send_by = row.send_by.map(|send_by| send_by.plus(delayed_by));
        if let EffectBody::Work(work) = &mut row.body {
            work.due_at = work.due_at.map(|due_at| due_at.plus(delayed_by));
        }
    }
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
