//! Explains a running instance's current step, waits, deadlines and next steps.

use journey_customer::journeys::{EntrySource, Instance, TimerKind};
use journey_customer::kernel::describe_reason;
use journey_model::{Plan, Step, StepKind, Target, WaitTrigger};
use journey_types::Timestamp;

use super::{ExplainInput, instant};

/// Describes an instance's current and next steps.
pub(super) fn sentences(explained: &ExplainInput<'_>, instance: &Instance) -> Vec<String> {
    let key = instance.key.as_ref();
    let key = key.map_or_else(String::new, |key| format!(" for `{key}`"));
    let by = match &instance.entry {
        EntrySource::Event(event) => format!("by event `{}`", event.name),
        EntrySource::Enrolled(_) => "by an enroll call".to_owned(),
        EntrySource::Qualified => "by starting to qualify".to_owned(),
        EntrySource::Scheduled(at) => format!("by the schedule of {}", instant(*at)),
        EntrySource::AfterJourney(ended) => {
            format!("after {} ended as {}", ended.journey, ended.outcome)
        }
    };
    let since = instant(instance.entered_at);
    if instance.held_out {
        let mut timers = instance.wait.timers.iter();
        let until = timers.rfind(|it| it.kind == TimerKind::Delay);
        let until = until.map_or_else(String::new, |it| format!(" until {}", instant(it.due_at)));
        return vec![format!(
            "Held out{key} since {since}{until}: the customer is in the control group, so the journey takes no steps."
        )];
    }
    let mut sentences = vec![instance.parent.map_or_else(
        || format!("Active{key} since {since}, {by}."),
        |_| "One branch:".to_owned(),
    )];
    let plan = explained.catalog.plan(&instance.journey, instance.version);
    let step = plan.and_then(|plan| Some(plan.step(plan.step_idx(&instance.step)?)));
    let (Some(plan), Some(step)) = (plan, step) else {
        return sentences;
    };
    let standing = format!(
        "At step `{}` since {}",
        step.id,
        instant(instance.step_entered_at)
    );
    if let Some(reason) = &instance.parked {
        let reason = describe_reason(reason);
        sentences.push(format!(
            "{standing}, parked: {reason}. Fix the cause, then run `journeyctl journey retry {}`.",
            instance.journey
        ));
        return sentences;
    }
    sentences.push(format!("{standing}."));
    let control = explained.catalog.controls.get(&instance.journey);
    if let Some(pause) = control.and_then(|control| control.paused.as_ref()) {
        let since = instant(pause.at);
        sentences.push(format!(
            "The journey is paused since {since}: nothing moves until it is resumed."
        ));
        return sentences;
    }
    if let Some(reason) =
        crate::customer::waits::held_by_operation(instance, explained.state, explained.catalog)
    {
        sentences.push(format!("Nothing moves until {reason}."));
        return sentences;
    }
    let next = next_of(step, instance);
    sentences.extend(next.into_iter().map(|(when, target)| {
        if target == Target::End && instance.parent.is_some() {
            format!("Ends {when}.")
        } else {
            format!("Continues to {} {when}.", described(plan, target))
        }
    }));
    sentences
}

/// Describes each trigger that can advance the instance, with its target.
fn next_of(step: &Step, instance: &Instance) -> Vec<(String, Target)> {
    let due = |kind: TimerKind| {
        let mut timers = instance.wait.timers.iter();
        timers.find(|timer| timer.kind == kind).map(|it| it.due_at)
    };
    let at = |due_at: Timestamp| format!("on {}", instant(due_at));
    let mut next = Vec::new();
    if let StepKind::WaitUntil(branches) = &step.kind {
        for (branch_idx, branch) in (0..).zip(branches) {
            let when = match &branch.trigger {
                WaitTrigger::Event { matching, .. } => match &matching.condition {
                    None => Some(format!("with the next event `{}`", matching.event)),
                    Some(condition) => Some(format!(
                        "with the next event `{}` that matches `{}`",
                        matching.event,
                        condition.source()
                    )),
                },
                WaitTrigger::When { condition, .. } => {
                    Some(format!("as soon as `{}`", condition.source()))
                }
                WaitTrigger::After { .. } | WaitTrigger::At { .. } => {
                    due(TimerKind::Branch(branch_idx)).map(at)
                }
            };
            next.extend(when.map(|when| (when, branch.next)));
        }
    }
    if let StepKind::Parallel(it) = &step.kind {
        next.push((
            format!(
                "when {} has ended",
                if it.joins_first {
                    "the first branch"
                } else {
                    "every branch"
                }
            ),
            step.next,
        ));
    }
    if let Some(effect) = instance.wait.awaited_effect {
        let what = match &step.kind {
            StepKind::Call(call) => format!("when {} has answered", call.to),
            StepKind::Task(task) => format!("when queue {} has done its task", task.queue),
            StepKind::Message(_)
            | StepKind::Delay(_)
            | StepKind::WaitUntil(_)
            | StepKind::Split(_)
            | StepKind::Experiment(_)
            | StepKind::Update(_)
            | StepKind::Decide(_)
            | StepKind::StartJourney(_)
            | StepKind::Parallel(_)
            | StepKind::Emit(_) => format!("when message {effect} is delivered"),
        };
        next.push((what, step.next));
    }
    next.extend(due(TimerKind::Delay).map(|due_at| (at(due_at), step.next)));
    let timeout = step.timeout.and_then(|timeout| {
        let due_at = due(TimerKind::StepTimeout)?;
        Some((format!("{} at the latest", at(due_at)), timeout.next))
    });
    next.extend(timeout);
    next
}

/// Describes a step and its action.
fn described(plan: &Plan, target: Target) -> String {
    let Target::Step(step_idx) = target else {
        return "the end".to_owned();
    };
    let step = plan.step(step_idx);
    let what = match &step.kind {
        StepKind::Message(message) => format!("message `{}`", message.content),
        StepKind::Call(call) => format!("a call of {}", call.to),
        StepKind::Task(task) => format!("a task of queue {}", task.queue),
        StepKind::Delay(_) => "a delay".to_owned(),
        StepKind::WaitUntil(_) => "a wait".to_owned(),
        StepKind::StartJourney(start) => format!("the start of {}", start.journey),
        StepKind::Parallel(_) => "several branches".to_owned(),
        StepKind::Decide(_) | StepKind::Split(_) => "a decision".to_owned(),
        StepKind::Experiment(_) => "an experiment".to_owned(),
        StepKind::Update(_) => "a profile update".to_owned(),
        StepKind::Emit(emit) => format!("event `{}`", emit.event),
    };
    format!("`{}` ({what})", step.id)
}
