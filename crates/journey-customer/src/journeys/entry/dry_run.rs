//! Enters a customer into a journey with one message, and runs the steps before that message. The
//! caller discards the turn.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_content::placeholder_variable;
use journey_expression::{resolve_zone, zone_of_traits};
use journey_model::{Catalog, Plan, RunCursor, StepKind, Target};
use journey_types::{EnrollmentId, InstanceNumber, StepId, TimeSpan, Timestamp, Verb};

use super::admission::{Admission, Candidate, EXIT_RULE, PAUSED};
use super::{Enrollment, EntrySource};
use crate::journeys::instance::Departure;
use crate::journeys::step;
use crate::kernel::limits::REVIEW_STEPS_MAX;
use crate::kernel::{ConditionPlace, CustomerState, Position, Turn};

/// Whether a customer takes part in a send.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum EntryStatus {
    /// The customer will enter, or is on the way to the message.
    Open,
    /// The customer's message is in the outbox.
    Queued,
    /// The customer has entered before, or the send is over.
    Closed,
    /// The customer's local time has passed, and the schedule has no other run.
    TimePassed,
}

/// One customer's path to the message.
pub(crate) struct DryRun<'a> {
    pub(crate) status: EntryStatus,
    /// The instance with its variables. `None` if it does not get to the message.
    pub(crate) position: Option<Position<'a>>,
    /// When the instance gets to the message.
    pub(crate) at: Timestamp,
    /// Whether the time of the schedule has passed in the customer's time zone.
    pub(crate) is_late: bool,
    /// Whether the customer enters in a scheduled run that other customers share.
    pub(crate) is_shared_run: bool,
    /// The steps whose result is unknown, such as calls.
    pub(crate) assumed_steps: Vec<StepId>,
}

/// Whether the customer has entered the journey, and its message has not left yet.
pub(crate) fn is_underway(state: &CustomerState, plan: &Plan, catalog: &Catalog) -> bool {
    is_queued(state, plan) || instance_before_message(state, plan, catalog).is_some()
}

fn is_queued(state: &CustomerState, plan: &Plan) -> bool {
    let mut rows = state.outbox.values();
    rows.any(|row| {
        row.journey == plan.journey && row.message().is_some() && row.withdrawn.is_none()
    })
}

fn instance_before_message(
    state: &CustomerState,
    plan: &Plan,
    catalog: &Catalog,
) -> Option<InstanceNumber> {
    let instances = state.instances.values();
    let mut own = instances.filter(|instance| instance.journey == plan.journey);
    own.find_map(|instance| {
        let pinned = catalog.plan(&instance.journey, instance.version)?;
        let idx = pinned.step_idx(&instance.step)?;
        let is_granted = matches!(pinned.step(idx).kind, StepKind::Message(_))
            && instance.wait.awaited_effect.is_some();
        let is_active = instance.parent.is_none() && instance.parked.is_none();
        (is_active && !is_granted && leads_to_message(pinned, Target::Step(idx)))
            .then_some(instance.number)
    })
}

fn leads_to_message(plan: &Plan, from: Target) -> bool {
    let message = plan.messages().next();
    let message = message.and_then(|(step, _)| plan.step_idx(&step.id));
    matches!((from, message), (Target::Step(from), Some(message))
        if message.is_reached_from(&[from], &plan.steps))
}

/// Runs the customer up to the message. A customer whose entry is closed runs too, so that the copy
/// can be shown.
pub(crate) fn run_to_message<'a>(turn: &mut Turn<'a>, plan: &'a Plan) -> DryRun<'a> {
    let mut run = next_run(turn, plan);
    let running = instance_before_message(turn.state(), plan, turn.context.catalog);
    let was_queued = is_queued(turn.state(), plan);
    let number = running.or_else(|| run.enter(turn, plan));
    if was_queued {
        (run.status, run.at, run.is_late) = (EntryStatus::Queued, turn.stamp, false);
    } else if running.is_some() {
        (run.status, run.at, run.is_late) = (EntryStatus::Open, turn.stamp, false);
    }
    if let Some(number) = number {
        run.position = run.run_steps(turn, number);
    }
    run
}

/// The dry run before its entry: at the next run of the schedule, or at a launch now.
fn next_run<'a>(turn: &Turn<'a>, plan: &Plan) -> DryRun<'a> {
    let (now, traits) = (turn.stamp, &turn.state().profile.traits);
    let workspace_zone = Some(turn.context.workspace_zone);
    let zone = resolve_zone(zone_of_traits(traits), plan.zone.as_deref(), workspace_zone);
    let is_scheduled = plan.schedules().next().is_some();
    let is_shared_run = is_scheduled && plan.run_name(now, zone).is_some();
    let (at, is_late) = match plan.customer_schedule() {
        Some(schedule) => {
            let cursor = RunCursor {
                since: now,
                ..RunCursor::default()
            };
            let runs = schedule.for_customer(traits, zone, Some(now));
            let is_late = is_shared_run && schedule.next_after(now, Some(zone)).is_none();
            (runs.and_then(|runs| runs.next(cursor)), is_late)
        }
        None if is_scheduled => (plan.next_run(now), false),
        None => ((!is_launch_over(turn, plan)).then_some(now), false),
    };
    DryRun {
        status: match at {
            Some(_) => EntryStatus::Open,
            None if is_late => EntryStatus::TimePassed,
            None => EntryStatus::Closed,
        },
        position: None,
        at: at.unwrap_or(now),
        is_late,
        is_shared_run,
        assumed_steps: Vec::new(),
    }
}

/// Whether a broadcast's launch has visited all customers. Other journeys can be launched again.
fn is_launch_over(turn: &Turn<'_>, plan: &Plan) -> bool {
    let operations = turn.context.catalog.operations.values();
    let mut launches = operations.filter(|operation| {
        let mut directives = operation.directives.iter();
        directives.any(|directive| {
            directive.journey == plan.journey && matches!(directive.verb, Verb::Launch { .. })
        })
    });
    plan.is_broadcast()
        && (launches.next_back()).is_some_and(|launch| launch.sweep <= turn.context.n_sweeps)
}

impl<'a> DryRun<'a> {
    fn enter(&mut self, turn: &mut Turn<'a>, plan: &'a Plan) -> Option<InstanceNumber> {
        let entry = &match plan.api_entries().next() {
            Some(_) => EntrySource::Enrolled(Arc::new(Enrollment {
                journey: plan.journey.clone(),
                id: EnrollmentId::new("review").ok()?,
                input: BTreeMap::new(),
            })),
            None => EntrySource::Scheduled(self.at),
        };
        let key = turn.key_of(plan, entry).ok()?;
        let key = key.as_deref();
        let candidate = Candidate { plan, entry, key };
        let memory = turn.state().journeys.memories.get(&plan.journey);
        let has_entered = memory.is_some_and(|memory| memory.newest.is_some());
        let is_closed = match turn.admission(candidate) {
            Admission::Refuse(EXIT_RULE) => return None,
            // A pause hides the rules for re-entry.
            Admission::Refuse(PAUSED) | Admission::Pend => has_entered,
            Admission::Refuse(_) => true,
            Admission::Enter { .. } | Admission::Queue => false,
        };
        if is_closed {
            self.status = EntryStatus::Closed;
        }
        let number = turn.state().next_instance;
        turn.enter(candidate);
        Some(number)
    }

    fn run_steps(&mut self, turn: &mut Turn<'a>, number: InstanceNumber) -> Option<Position<'a>> {
        let mut last = None;
        for _ in 0..REVIEW_STEPS_MAX {
            let Some(position) = active_position(turn, number) else {
                break;
            };
            let place = ConditionPlace::Step(&position.step.id);
            let only_if = position.step.only_if.as_ref();
            let is_message = matches!(position.step.kind, StepKind::Message(_))
                && only_if.is_none_or(|condition| turn.holds(condition, position.subject(), place));
            if is_message || position.instance.held_out {
                return Some(position);
            }
            self.run_step(turn, &position);
            last = Some(position);
        }
        // With the real result of an assumed step, the instance may have taken another path.
        last.filter(|position| {
            let mut steps = self.assumed_steps.iter();
            steps.any(|step| {
                position
                    .plan
                    .reads_variable(step.as_str(), &BTreeMap::new())
            })
        })
    }

    /// Runs a step with the interpreter, and ends its wait if it begins one.
    fn run_step(&mut self, turn: &mut Turn<'a>, position: &Position<'a>) {
        let Position { plan, step, .. } = *position;
        let number = position.instance.number;
        let mut targets: Vec<Target> = Vec::new();
        if let StepKind::Parallel(parallel) = &step.kind {
            targets.extend(parallel.branches.iter().copied().map(Target::Step));
        } else {
            step::run(turn, position.clone());
        }
        let Some(waiting) = active_position(turn, number).filter(|now| now.step.id == step.id)
        else {
            return;
        };
        if let StepKind::WaitUntil(branches) = &step.kind {
            targets.extend(branches.iter().map(|branch| branch.next));
        }
        if let StepKind::Delay(_) = step.kind {
            let end = waiting.instance.wait_ends_at().unwrap_or(turn.stamp);
            self.at = self.at.plus(end.since(turn.stamp).max(TimeSpan::ZERO));
        } else if !self.assumed_steps.contains(&step.id) {
            let catalog = turn.context.catalog;
            let contents = plan.messages();
            let contents =
                contents.filter_map(|(_, message)| catalog.contents.get(&message.content));
            let paths = contents.flat_map(|content| content.variables());
            let result = placeholder_variable(step.id.as_str(), paths);
            turn.write_variable(number, step.id.as_str(), result);
            self.assumed_steps.push(step.id.clone());
        }
        let mut targets = targets.into_iter();
        let target = targets.find(|target| leads_to_message(plan, *target));
        turn.go_to(&waiting, Departure::Done, target.unwrap_or(step.next));
    }
}

fn active_position<'a>(turn: &Turn<'a>, number: InstanceNumber) -> Option<Position<'a>> {
    let position = turn.position(number);
    position.filter(|position| position.instance.parked.is_none())
}
