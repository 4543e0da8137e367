//! The interpreter: runs an instance's current step. Most kinds of step have a file in `step/`.
//! Message, call and task steps run in `messaging`.
//!
//! ```text
//!   position ──► run ──► facts: moved on, waits, parked; or an intent for the arbiter
//! ```

mod decide;
mod delay;
mod due;
mod emit;
mod experiment;
mod moved;
mod parallel;
mod split;
mod start_journey;
mod update;
pub(crate) mod value;
pub(crate) mod wait_until;

use std::collections::BTreeMap;

use journey_model::{Recipient, StepKind, WaitBranch, WaitTrigger};
use journey_types::Value;

pub(super) use self::due::{date_timers, is_date};
pub(super) use self::moved::{moved_timers, timers_since_arrival};
use super::instance::{ArmedTimers, Departure};
use crate::kernel::{ConditionPlace, Position, Turn};

/// The human-readable reason why a step failed.
pub(crate) type StepFailure = String;

/// Runs a step from its start. Afterwards the instance has moved, waits, ended, is parked or holds
/// an intent.
pub(crate) fn run<'a>(turn: &mut Turn<'a>, position: Position<'a>) {
    match act(turn, &position) {
        Ok(Some(timers)) => turn.wait_on(position, timers, None),
        Ok(None) => {}
        Err(reason) => turn.fail(&position, reason),
    }
}

/// Executes the step. A step that only waits returns its timers.
fn act<'a>(
    turn: &mut Turn<'a>,
    position: &Position<'a>,
) -> Result<Option<ArmedTimers>, StepFailure> {
    turn.forecast(position);
    if let Some(only_if) = &position.step.only_if {
        let subject = position.subject();
        if !turn.holds(only_if, subject, ConditionPlace::Step(&position.step.id)) {
            turn.go_to(position, Departure::Skipped, position.step.next);
            return Ok(None);
        }
    }
    if is_withheld(turn, position) {
        let how = Departure::Refused("parallel_run".to_owned());
        turn.go_to(position, how, position.step.next);
        return Ok(None);
    }
    let done = match &position.step.kind {
        StepKind::Message(message) => turn.run_message_step(position, message),
        StepKind::Parallel(parallel) => turn.fork(position, parallel),
        StepKind::StartJourney(start) => start_journey::run(turn, position, start),
        StepKind::Decide(decide) => {
            decide::run(turn, position, decide);
            Ok(())
        }
        StepKind::Call(call) => turn.run_call_step(position, call),
        StepKind::Task(task) => turn.run_task_step(position, task),
        StepKind::Delay(delay) => return delay::run(turn, position, delay),
        StepKind::WaitUntil(branches) => return wait_until::run(turn, position, branches),
        StepKind::Split(arms) => split::run(turn, position, arms),
        StepKind::Experiment(experiment) => {
            experiment::run(turn, position, experiment);
            Ok(())
        }
        StepKind::Update(assignments) => update::run(turn, position, assignments),
        StepKind::Emit(emit) => emit::run(turn, position, emit),
    };
    done.map(|()| None)
}

/// Whether a parallel run skips the step, because it would reach another system or a live journey.
fn is_withheld(turn: &Turn<'_>, position: &Position<'_>) -> bool {
    let catalog = turn.context.catalog;
    let acts_outside = match &position.step.kind {
        StepKind::Call(_) | StepKind::Task(_) => true,
        StepKind::StartJourney(start) => !catalog.is_parallel_run(&start.journey),
        StepKind::Emit(emit) => {
            !matches!(&emit.to, Recipient::Journey(it) if catalog.is_parallel_run(it))
        }
        StepKind::Message(_)
        | StepKind::Parallel(_)
        | StepKind::Decide(_)
        | StepKind::Delay(_)
        | StepKind::WaitUntil(_)
        | StepKind::Split(_)
        | StepKind::Experiment(_)
        | StepKind::Update(_) => false,
    };
    acts_outside && catalog.is_parallel_run(&position.instance.journey)
}

/// The variables that count toward the size limit. Events that ended waits have a separate limit.
pub(crate) fn own_variables(position: &Position<'_>) -> BTreeMap<String, Value> {
    let reads = &position.plan.event_reads;
    let is_own = |name: &String| !reads.keys().any(|step| step.as_str() == name);
    let variables = position.instance.vars.iter();
    let own = variables.filter(|(name, _)| is_own(name));
    own.map(|(name, value)| (name.clone(), value.clone()))
        .collect()
}

/// Whether an instance that waits here has something that wakes it (G9).
pub(crate) fn can_wake(position: &Position<'_>) -> bool {
    let wait = &position.instance.wait;
    let is_woken = |branch: &WaitBranch| match &branch.trigger {
        WaitTrigger::Event { .. } | WaitTrigger::When { .. } => true,
        WaitTrigger::After { .. } | WaitTrigger::At { .. } => false,
    };
    let listens = matches!(&position.step.kind, StepKind::WaitUntil(branches)
        if branches.iter().any(is_woken));
    listens
        || matches!(position.step.kind, StepKind::Parallel(_))
        || !wait.timers.is_empty()
        || wait.awaited_effect.is_some()
}
