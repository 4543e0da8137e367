//! `call` and `task`: the effect is stored in the outbox, the instance waits for it, and the result
//! goes to `vars.<step>`. If the instance leaves the step, the effect is withdrawn, even if a
//! worker has claimed it.

use std::collections::BTreeMap;

use journey_content::CallRequest;
use journey_model::{CallStep, Scorer, StepKind, TaskStep};
use journey_types::limits::VARS_SIZE_BYTES_MAX;
use journey_types::{
    DefinitionVersion, Destination, EffectKey, EventName, InstanceNumber, JourneyId, StepId,
    Timestamp, Value,
};

use super::fact::{EffectFact, WorkEmitted};
use super::{OutboxRow, WorkKind};
use crate::insight::Origin;
use crate::journeys::{
    ArmedTimer, ArmedTimers, Departure, InstanceFact, StepFailure, TimerKind, own_variables,
    read_input, within_limit,
};
use crate::kernel::{Measure as _, Position, Turn};
use crate::messaging::message::awaiting;

/// Emits a call to a worker or connector.
pub(crate) fn call<'a>(
    turn: &mut Turn<'a>,
    position: &Position<'a>,
    call: &'a CallStep,
) -> Result<(), StepFailure> {
    let input = match &call.request {
        Some(request) => render_request(turn, position, request)?,
        None => read_input(turn, position, &call.input)?,
    };
    let asked = WorkRequest {
        kind: WorkKind::Call,
        destination: call.to.clone(),
        input,
        due_at: None,
    };
    emit(turn, position, asked);
    Ok(())
}

/// Emits a task for a person.
pub(crate) fn task<'a>(
    turn: &mut Turn<'a>,
    position: &Position<'a>,
    task: &'a TaskStep,
) -> Result<(), StepFailure> {
    let sla = task.sla.as_ref();
    let mut input = read_input(turn, position, &task.input)?;
    if let Some(briefing) = turn.task_briefing() {
        input.entry("briefing".to_owned()).or_insert(briefing);
    }
    let asked = WorkRequest {
        kind: WorkKind::Task,
        destination: Destination::Queue(task.queue.clone()),
        input,
        due_at: sla.map(|sla| turn.stamp.plus(sla.after)),
    };
    emit(turn, position, asked);
    Ok(())
}

/// The work that a step requests.
struct WorkRequest {
    kind: WorkKind,
    destination: Destination,
    input: BTreeMap<String, Value>,
    due_at: Option<Timestamp>,
}

fn emit<'a>(turn: &mut Turn<'a>, position: &Position<'a>, asked: WorkRequest) {
    let instance = &position.instance;
    let due_at = asked.due_at;
    let effect = turn.record(EffectFact::WorkEmitted(Box::new(WorkEmitted {
        position: instance.number.into(),
        journey: instance.journey.clone(),
        version: instance.version,
        step: position.step.id.clone(),
        kind: asked.kind,
        destination: asked.destination,
        input: asked.input,
        purpose: position.plan.policy.purpose.clone(),
        due_at,
        send_by: position.times_out_at(),
    })));
    let sla = due_at.map(|due_at| ArmedTimer {
        due_at,
        kind: TimerKind::Sla,
    });
    turn.wait_on(
        position.clone(),
        sla.into_iter().collect(),
        Some(effect.into()),
    );
}

/// A rendered request is stored as the input of its call, so every attempt sends the same bytes.
fn render_request(
    turn: &Turn<'_>,
    position: &Position<'_>,
    request: &CallRequest,
) -> Result<BTreeMap<String, Value>, StepFailure> {
    let subject = position.subject();
    let (rendered, _) = turn.read(subject, |scope| request.render(scope));
    let fields = rendered.map_err(|error| error.reason)?.into_iter();
    let input = fields.map(|(name, text)| (name, Value::Text(text)));
    within_limit(input.collect())
}

/// Records that a task has missed its `sla`, and escalates it if configured.
pub(crate) fn record_overdue(turn: &mut Turn<'_>, position: &Position<'_>, due_at: Timestamp) {
    let Some(effect) = position.instance.wait.awaited_effect else {
        return;
    };
    let StepKind::Task(task) = &position.step.kind else {
        return;
    };
    let escalate = task.sla.as_ref().and_then(|sla| sla.escalate.clone());
    turn.record(EffectFact::TaskOverdue {
        instance: position.instance_ref(),
        effect,
        due_at,
        escalated_to: escalate.map(Destination::Queue),
    });
}

/// Withdraws the call or task of an instance that leaves its step.
pub(crate) fn cancel_work(turn: &mut Turn<'_>, number: InstanceNumber, reason: &str) {
    let instance = turn.state().instances.get(&number);
    let Some(effect) = instance.and_then(|instance| instance.wait.awaited_effect) else {
        return;
    };
    let row = turn.state().outbox.get(&effect);
    if row.is_some_and(|row| row.work().is_some()) {
        turn.record(EffectFact::Withdrawn {
            effect,
            reason: reason.to_owned(),
            stays: false,
            message: None,
        });
    }
}

/// Stores the result and continues the instance that awaits it.
pub(super) fn complete(turn: &mut Turn<'_>, effect: EffectKey, result: &Value) {
    let Some(position) = awaiting(turn, effect) else {
        return;
    };
    let name = position.step.id.as_str();
    let value = match fits(&position, name, result) {
        Ok(()) => Some(result.clone()).filter(|value| *value != Value::Null),
        Err(_) if is_unread_webhook_response(turn, &position) => None,
        Err(reason) => return turn.fail(&position, reason),
    };
    if position.instance.vars.get(name) != value.as_ref() {
        turn.write_variable(position.instance.number, name, value);
    }
    turn.go_to(&position, Departure::Done, position.step.next);
}

/// Continues an instance that is still parked at the step of a dead-lettered call or task.
pub(in crate::messaging) fn complete_parked(turn: &mut Turn<'_>, row: &OutboxRow, result: &Value) {
    let number = row.position.instance;
    let parked = turn.state().instances.get(&number).filter(|it| {
        it.parked.is_some()
            && (&it.journey, it.version, &it.step) == (&row.journey, row.version, &row.step)
            && it.step_entered_at <= row.created_at
    });
    let Some(instance) = parked.map(|it| it.to_ref()) else {
        return;
    };
    turn.record(InstanceFact::Retried { instance });
    if let Some(position) = turn.position(number) {
        turn.wait_on(position, ArmedTimers::new(), Some(row.effect));
        complete(turn, row.effect, result);
    }
}

/// An author often has no control over a webhook's response, so it must not fail a journey that
/// does not read it.
fn is_unread_webhook_response(turn: &Turn<'_>, position: &Position<'_>) -> bool {
    let (step, contents) = (position.step, &turn.context.catalog.contents);
    matches!(&step.kind, StepKind::Call(call) if matches!(call.to, Destination::Connector(_)))
        && !position.plan.reads_variable(step.id.as_str(), contents)
}

/// Fails the step of the instance that awaits the work.
pub(in crate::messaging) fn fail(turn: &mut Turn<'_>, effect: EffectKey, reason: &str) {
    if let Some(position) = awaiting(turn, effect) {
        turn.fail(&position, reason.to_owned());
    }
}

fn fits(position: &Position<'_>, name: &str, result: &Value) -> Result<(), String> {
    let mut vars = own_variables(position);
    vars.insert(name.to_owned(), result.clone());
    let size_bytes = vars.size_bytes();
    if size_bytes <= VARS_SIZE_BYTES_MAX {
        return Ok(());
    }
    Err(format!(
        "vars_too_large: with the answer vars would take {size_bytes} bytes, at most {VARS_SIZE_BYTES_MAX} are allowed; \
         let the worker answer less"
    ))
}

/// Queues the call that scores a text. It uses the next instance number.
pub(crate) fn emit_scoring_call(
    turn: &mut Turn<'_>,
    scorer: &Destination,
    input: BTreeMap<String, Value>,
    send_by: Timestamp,
) {
    turn.record(EffectFact::WorkEmitted(Box::new(WorkEmitted {
        position: turn.state.next_instance.into(),
        journey: JourneyId::text_scoring(),
        version: DefinitionVersion::new(1),
        step: StepId::new(Scorer::STEP).expect("a valid step id"),
        kind: WorkKind::Call,
        destination: scorer.clone(),
        input,
        purpose: "service".to_owned(),
        due_at: None,
        send_by: Some(send_by),
    })));
}

impl<'r> Origin<'r> {
    /// An erasure may have blanked the input.
    pub(in crate::messaging) fn of(row: &'r OutboxRow) -> Self {
        let field = |name: &str| row.work()?.input.get(name)?.as_text();
        let occurred_at = field("occurred_at").and_then(Timestamp::parse);
        Self {
            event: field("event").and_then(|it| EventName::new(it).ok()),
            journey: field("journey"),
            occurred_at: occurred_at.unwrap_or(row.created_at),
        }
    }
}
