//! Applies the facts of operations to the state.

use std::sync::Arc;

use journey_types::{InstanceNumber, JourneyId, TimeSpan};

use super::fact::{OverrideFact, Placement, Restoration};
use super::{Overrides, Savepoint};
use crate::journeys::instance::{Instance, PauseHold};
use crate::kernel::{CustomerState, Empty as _};

impl OverrideFact {
    pub(crate) fn apply(&self, state: &mut CustomerState) {
        match self {
            Self::Touched { .. } | Self::Left { .. } | Self::ExitUndone { .. } => {}
            Self::PauseSet {
                instance,
                pause: Some(pause),
                ..
            } => {
                state.overrides.pauses.insert(*instance, pause.clone());
            }
            Self::PauseSet {
                instance,
                pause: None,
                held_for,
            } => end_pause(state, *instance, *held_for),
            Self::StartDeferred { instance, until } => {
                state.overrides.starts.insert(*instance, *until);
            }
            Self::PrioritySet {
                instance,
                operation,
                priority,
            } => {
                let (priorities, key) = (&mut state.overrides.priorities, (*instance, *operation));
                match priority {
                    Some(priority) => priorities.insert(key, *priority),
                    None => priorities.remove(&key),
                };
            }
            Self::Shifted {
                instance,
                operation,
                by,
            } => shift(state, *instance, *operation, *by),
            Self::Saved {
                instance,
                operation,
                until,
                exited,
            } => {
                let running = state.instances.get(instance);
                let saved = Savepoint {
                    instance: Arc::clone(running.expect("only what runs is saved")),
                    until: *until,
                    exited: None,
                };
                let savepoint = state.overrides.savepoints.entry((*instance, *operation));
                let version = saved.instance.version;
                savepoint.or_insert(saved).exited = exited.clone().map(|reason| (version, reason));
            }
            Self::SavepointDropped {
                instance,
                operation,
            } => {
                state.overrides.savepoints.remove(&(*instance, *operation));
                forget_ended(state, *instance);
            }
            Self::JourneyForgotten { journey } => {
                forget_journey(state, journey);
                state.on_journey_forgotten(journey);
            }
            Self::Placed(placement) => place(state, placement),
            Self::Restored(restoration) => restore(state, restoration),
        }
    }
}

/// Drops the data of an ended instance, unless a revert may restore it.
pub(in crate::journeys) fn forget_ended(state: &mut CustomerState, number: InstanceNumber) {
    // Checked first, because mutable access would allocate the part.
    let stays = *state.overrides == *Overrides::EMPTY
        || state.instances.contains_key(&number)
        || state
            .overrides
            .savepoints_of(number)
            .any(|(_, it)| it.exited.is_some());
    if !stays {
        let overrides = &mut *state.overrides;
        overrides.starts.remove(&number);
        overrides.priorities.retain(|(of, _), _| *of != number);
        overrides.savepoints.retain(|(of, _), _| *of != number);
    }
}

/// Removes the re-entry history, queued entries, experiment arms, goals and savepoints of a
/// journey, and its instances, which at this point are those of customers who are held out.
fn forget_journey(state: &mut CustomerState, journey: &JourneyId) {
    state.journeys.memories.remove(journey);
    let goals = &mut state.journeys.watched_goals;
    goals.retain(|goal| goal.journey != *journey);
    // The statuses stay, because bounces and unsubscribe links still refer to them.
    for message in state.contact.messages.values_mut() {
        if message.journey == *journey && message.log.is_some() {
            Arc::make_mut(message).log = None;
        }
    }
    let saved = state.overrides.savepoints.values().map(|it| &it.instance);
    let own = saved
        .chain(state.instances.values())
        .filter(|it| it.journey == *journey);
    for number in own.map(|it| it.number).collect::<Vec<_>>() {
        state.instances.remove(&number);
        let savepoints = &mut state.overrides.savepoints;
        savepoints.retain(|(of, _), _| *of != number);
        forget_ended(state, number);
    }
    if !state.overrides.pauses.is_empty() {
        state
            .overrides
            .pauses
            .retain(|_, it| it.journey != *journey);
    }
}

/// Ends an instance's own pause. The instance and its savepoints must compensate for `held_for` as
/// if the whole journey had been paused.
fn end_pause(state: &mut CustomerState, number: InstanceNumber, held_for: TimeSpan) {
    state.overrides.pauses.remove(&number);
    let saved = state
        .overrides
        .savepoints
        .range_mut((number, 0)..=(number, u32::MAX));
    let saved = saved.map(|(_, savepoint)| &mut savepoint.instance);
    for instance in saved.chain(state.instances.get_mut(&number)) {
        let made_up = &mut Arc::make_mut(instance).paused_total;
        *made_up = TimeSpan::from_ms(made_up.ms().saturating_sub(held_for.ms()));
    }
}

fn shift(state: &mut CustomerState, number: InstanceNumber, operation: u32, by: TimeSpan) {
    let instance = state.instances.get_mut(&number);
    let shifts = &mut Arc::make_mut(instance.expect("only a running instance is shifted")).shifts;
    let before = shifts.remove(&operation).unwrap_or_default();
    let total = TimeSpan::from_ms(before.ms().saturating_add(by.ms()));
    if total != TimeSpan::ZERO {
        shifts.insert(operation, total);
    }
}

fn place(state: &mut CustomerState, placement: &Placement) {
    let running = state.instances.get(&placement.instance.number);
    let mut instance = Instance::clone(running.expect("only what runs is placed"));
    instance.version = placement.instance.version;
    instance.step = placement.step.clone();
    instance.parked = None;
    instance.wait = placement.wait.clone();
    instance.open_goals = placement.open_goals.clone();
    instance.early_matches = placement.early_matches.clone();
    if placement.is_restart {
        instance.step_entered_at = state.stamp;
        instance.delayed_by = TimeSpan::ZERO;
        instance.moved_by.clear();
    }
    put(state, instance);
}

fn restore(state: &mut CustomerState, restoration: &Restoration) {
    let (number, operation) = (restoration.instance.number, restoration.operation);
    let savepoints = &mut state.overrides.savepoints;
    let saved = savepoints.remove(&(number, operation));
    let mut instance =
        Arc::unwrap_or_clone(saved.expect("only what is saved is restored").instance);
    // The restore also undoes later operations, so their savepoints are dropped.
    savepoints.retain(|(of, by), _| *of != number || *by < operation);
    let runs_step = instance
        .held_back
        .as_ref()
        .is_some_and(|held| held.runs_step);
    let latest = state.instances.get(&number).map_or(&instance, Arc::as_ref);
    let kept = latest.held_back.as_ref().map(|held| held.events.clone());
    instance.held_back = (runs_step || kept.is_some()).then(|| {
        Arc::new(PauseHold {
            recheck_at: state.stamp,
            runs_step,
            events: kept.unwrap_or_default(),
        })
    });
    instance.is_secondary = restoration.is_secondary;
    instance.n_endings = restoration.n_endings;
    instance
        .open_goals
        .retain(|goal, _| !restoration.reached.contains(goal));
    state
        .journeys
        .watched_goals
        .retain(|goal| goal.instance != number);
    put(state, instance);
}

fn put(state: &mut CustomerState, instance: Instance) {
    let memory = state
        .journeys
        .memories
        .get_or_default(instance.journey.clone());
    if let Some((_, name)) = memory
        .newest
        .as_mut()
        .filter(|(it, _)| *it == instance.number)
    {
        *name = if instance.parked.is_some() {
            "parked"
        } else {
            "active"
        };
        memory.outcome.clear();
    }
    state.instances.insert(instance.number, Arc::new(instance));
}
