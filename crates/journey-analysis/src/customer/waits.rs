//! The waits of an instance. Every waiting instance has at least one (G9).

use journey_customer::journeys::{Instance, TimerKind};
use journey_customer::kernel::{CustomerState, describe_reason};
use journey_customer::messaging::{EffectStatus, OutboxRow};
use journey_model::{Catalog, Instruction, StepKind, WaitTrigger};
use journey_node::convert::exact_text;
use journey_proto::v1 as wire;
use journey_proto::v1::InstanceWait;
use journey_proto::v1::customer_message::Wait;
use journey_proto::v1::instance_wait::Kind;
use journey_wire::{struct_from_map, timestamp_to_wire};

/// The description of all waits of an instance.
pub(crate) fn waits_text(waits: &[InstanceWait]) -> String {
    let texts: Vec<&str> = waits.iter().map(|wait| wait.text.as_str()).collect();
    texts.join(" or ")
}

fn wait(kind: Kind, text: String) -> InstanceWait {
    let kind = kind.into();
    InstanceWait { kind, text }
}

/// The things that an instance waits for. The first one that occurs ends the wait.
pub(crate) fn waits(
    instance: &Instance,
    state: &CustomerState,
    catalog: &Catalog,
) -> Vec<InstanceWait> {
    if instance.held_out {
        let timers = instance.wait.timers.iter();
        let end = timers.map(|timer| timer.due_at).max();
        let end = end.map(|end| wait(Kind::Holdout, format!("the end of its holdout at {end}")));
        return end.into_iter().collect();
    }
    let control = catalog.controls.get(&instance.journey);
    if let Some(pause) = control.and_then(|control| control.paused.as_ref()) {
        return vec![wait(Kind::Pause, pause_text(instance, pause))];
    }
    if let Some(reason) = held_by_operation(instance, state, catalog) {
        return vec![wait(Kind::Pause, reason)];
    }
    step_waits(instance, state, catalog)
}

/// The waits of an instance that is neither paused nor held out.
fn step_waits(instance: &Instance, state: &CustomerState, catalog: &Catalog) -> Vec<InstanceWait> {
    let mut reasons = Vec::new();
    let plan = catalog.plan(&instance.journey, instance.version);
    let step = plan.and_then(|plan| Some(plan.step(plan.step_idx(&instance.step)?)));
    if let Some(StepKind::WaitUntil(branches)) = step.map(|step| &step.kind) {
        reasons.extend(branches.iter().filter_map(|branch| match &branch.trigger {
            WaitTrigger::Event { matching, .. } => {
                Some(wait(Kind::Event, format!("event {}", matching.event)))
            }
            WaitTrigger::When { condition, .. } => Some(wait(
                Kind::Condition,
                format!("when {}", condition.source()),
            )),
            WaitTrigger::After { .. } | WaitTrigger::At { .. } => None,
        }));
    }
    let branches = state
        .instances
        .values()
        .filter(|it| it.parent == Some(instance.number))
        .map(|it| format!("branch #{}", it.number));
    if let Some(StepKind::Parallel(parallel)) = step
        .map(|step| &step.kind)
        .filter(|_| instance.parked.is_none())
    {
        let separator = if parallel.joins_first {
            " or "
        } else {
            " and "
        };
        reasons.push(wait(
            Kind::Branches,
            branches.collect::<Vec<_>>().join(separator),
        ));
    }
    if let Some(effect) = instance.wait.awaited_effect {
        let mut reason = match step.map(|step| &step.kind) {
            Some(StepKind::Call(call)) => format!("answer of {} to call {effect}", call.to),
            Some(StepKind::Task(task)) => format!("task {effect} of queue {}", task.queue),
            _ => format!("outcome of effect {effect}"),
        };
        if let Some(row) = state.outbox.get(&effect) {
            let blocker = blocker_of(row, state, catalog);
            let blocker = blocker.map(|(_, words)| format!(", which waits for {words}"));
            reason.extend(blocker.or_else(|| pause_of(row)));
        }
        reasons.push(wait(Kind::Effect, reason));
    }
    let timers = instance.wait.timers.iter();
    reasons.extend(timers.map(|timer| match timer.kind {
        TimerKind::Deferral => wait(
            Kind::DeferredMessage,
            format!("the send time of its message at {}", timer.due_at),
        ),
        TimerKind::Delay
        | TimerKind::Branch(_)
        | TimerKind::StepTimeout
        | TimerKind::Recheck
        | TimerKind::Sla => wait(Kind::Timer, format!("timer at {}", timer.due_at)),
    }));
    if instance.parked.is_some() && reasons.is_empty() {
        reasons.push(wait(Kind::Operator, "an operator".to_owned()));
    }
    reasons
}

/// Describes the wait of an instance that an operation has paused individually.
pub fn held_by_operation(
    instance: &Instance,
    state: &CustomerState,
    catalog: &Catalog,
) -> Option<String> {
    if let Some(pause) = state.overrides.pauses.get(&instance.number) {
        let plan = catalog.plan(&instance.journey, instance.version);
        let is_by_customer =
            plan.is_some_and(|it| state.contact.has_paused_purpose(&it.policy.purpose));
        if pause.is_suspension() && !is_by_customer {
            let (struggles, catalog) =
                (&state.care.struggles, catalog.within(&state.key.workspace));
            let words = struggles.describe_hold(&instance.journey, catalog, state.stamp);
            return Some(format!("the end of a struggle: {words}"));
        }
        if pause.is_suspension() {
            return Some("the end of the pause that the customer has asked for".to_owned());
        }
        let numbers: Vec<String> = pause.operations.iter().map(u32::to_string).collect();
        return Some(format!(
            "the end of its pause by operation {}",
            numbers.join(" and ")
        ));
    }
    let is_launched = state.overrides.starts.contains_key(&instance.number);
    let start = instance
        .held_back
        .as_ref()
        .filter(|_| is_launched)?
        .recheck_at;
    Some(format!("its turn in the launch at {start}"))
}

/// Describes the wait in a paused journey. Exits and goals still apply.
fn pause_text(instance: &Instance, pause: &Instruction) -> String {
    let by = match pause.by.as_str() {
        "" => String::new(),
        by => format!(" by {by}"),
    };
    let events = instance
        .held_back
        .as_ref()
        .map_or(0, |held| held.events.len());
    let kept = match events {
        0 => String::new(),
        1 => ", 1 event is kept".to_owned(),
        n => format!(", {n} events are kept"),
    };
    format!(
        "the journey, paused since {}{by}, to be resumed{kept}",
        pause.at
    )
}

/// The condition that keeps an outbox row from being offered to workers, with its description.
pub(crate) fn blocker_of(
    row: &OutboxRow,
    state: &CustomerState,
    catalog: &Catalog,
) -> Option<(Wait, &'static str)> {
    let address = row.message().and_then(|it| it.address_id);
    if state.incidents.parked.is_some() {
        Some((
            Wait::CustomerParked,
            "an operator to release the parked customer",
        ))
    } else if row.message().is_some() && state.contact.has_paused_purpose(&row.purpose) {
        Some((Wait::CustomerPause, "the end of the customer's pause"))
    } else if catalog.is_paused(&row.journey)
        || state.pause_of(row.position.instance, &row.step).is_some()
    {
        Some((Wait::JourneyPause, "the end of the journey's pause"))
    } else if address.is_some_and(|id| state.awaits_lookup(id)) {
        Some((Wait::AddressLookup, "the suppression lookup of the address"))
    } else {
        None
    }
}

/// Why an effect is not offered to workers, and until when.
fn pause_of(row: &OutboxRow) -> Option<String> {
    match &row.status {
        EffectStatus::Open | EffectStatus::Claimed { .. } => None,
        EffectStatus::Retrying { retry_at, reason } => Some(format!(
            ", offered again at {retry_at} after attempt {}: {reason}",
            row.attempt
        )),
        EffectStatus::Held { until, reason } => {
            let reason = describe_reason(reason);
            Some(format!(", held until {until}: {reason}"))
        }
    }
}

/// Converts an instance with its waits.
pub fn instance_to_wire(
    instance: &Instance,
    state: &CustomerState,
    catalog: &Catalog,
) -> wire::Instance {
    let waits = waits(instance, state, catalog);
    wire::Instance {
        number: instance.number.get(),
        journey: instance.journey.to_string(),
        version: instance.version.get(),
        key: instance.key.clone().unwrap_or_default(),
        state: instance.state_name().to_owned(),
        step: instance.step.to_string(),
        entered_at: Some(timestamp_to_wire(instance.entered_at)),
        step_entered_at: Some(timestamp_to_wire(instance.step_entered_at)),
        parked_reason: instance.parked.clone().unwrap_or_default(),
        waits_for: waits_text(&waits),
        waits,
        next_timer_at: instance
            .wait
            .timers
            .iter()
            .map(|timer| timer.due_at)
            .min()
            // The time is unknown while paused.
            .filter(|_| !catalog.is_paused(&instance.journey))
            .filter(|_| !state.overrides.pauses.contains_key(&instance.number))
            .map(timestamp_to_wire),
        vars: Some(struct_from_map(&instance.vars)),
        vars_json: exact_text(&instance.vars),
    }
}
