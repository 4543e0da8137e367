//! Labels for triggers, steps and transitions. Conditions appear as the author wrote them.

use journey_expression::{Expression, WeekdaySet, Window, ZoneChoice};
use journey_types::{Destination, TimeSpan};

use crate::plan::{
    Assignment, Delay, EntryRule, EntryTrigger, EventMatch, ExitRule, ExitTrigger, Experiment,
    ExperimentArm, Goal, MessageAwait, MessageStep, Recipient, SplitArm, Step, StepKind, TaskStep,
    ValueSource, WaitTrigger,
};

/// The label of the default transition.
pub(super) const ELSE: &str = "else";

pub(super) fn entry(rule: &EntryRule) -> String {
    let condition = rule.condition.as_ref();
    let text = match &rule.trigger {
        EntryTrigger::Event { name, max_age } => {
            let age = max_age.map_or_else(String::new, |age| format!(" at most {age} old"));
            format!("event {name}{age}")
        }
        EntryTrigger::Api => "enroll call".to_owned(),
        EntryTrigger::Qualify => {
            let condition = condition.map_or("", Expression::source);
            return format!("customers who start to match {condition}");
        }
        EntryTrigger::Schedule(schedule) => schedule.to_string(),
        EntryTrigger::AfterJourney { journey, outcomes } if outcomes.is_empty() => {
            format!("journey {journey} completed")
        }
        EntryTrigger::AfterJourney { journey, outcomes } => {
            format!("journey {journey} ended as {}", outcomes.join(" or "))
        }
    };
    with_condition(text, condition)
}

pub(super) fn exit(rule: &ExitRule) -> String {
    let trigger = match &rule.trigger {
        ExitTrigger::Event(matching) => event(matching),
        ExitTrigger::When(condition) => condition.source().to_owned(),
    };
    format!("{}: {trigger}", rule.reason)
}

pub(super) fn goal(goal: &Goal) -> String {
    let mut text = format!("{}: {}", goal.id, event(&goal.reached_by));
    if let Some(within) = goal.within {
        text.push_str(&format!(" within {within}"));
    }
    if goal.starts_at_message {
        text.push_str(" of the first message");
    }
    if goal.exit {
        text.push_str(", ends the journey");
    }
    text
}

/// Summarizes a step's action.
pub(super) fn step(step: &Step) -> String {
    let text = match &step.kind {
        StepKind::Message(it) => message(it),
        StepKind::Call(call) => match &call.to {
            Destination::Queue(queue) => format!("worker {queue}"),
            Destination::Connector(connector) if call.request.is_some() => {
                format!("http {connector}")
            }
            Destination::Connector(connector) => format!("webhook {connector}"),
            Destination::Channel(channel) => channel.to_string(),
        },
        StepKind::Task(it) => task(it),
        StepKind::Delay(it) => delay(it),
        StepKind::WaitUntil(branches) if branches.len() == 1 => "wait".to_owned(),
        StepKind::WaitUntil(_) => "wait for the first match".to_owned(),
        StepKind::Split(_) => "take the first true branch".to_owned(),
        StepKind::Experiment(_) => "take a random branch".to_owned(),
        StepKind::Update(assignments) => {
            let assignments: Vec<String> = assignments.iter().map(assignment).collect();
            assignments.join(", ")
        }
        StepKind::Emit(emit) => match &emit.to {
            Recipient::Own => format!("event {}", emit.event),
            Recipient::Customer(id) => format!("event {} for customer {}", emit.event, id.source()),
            Recipient::Journey(journey) => format!("event {} for journey {journey}", emit.event),
        },
        StepKind::Decide(it) => format!("choose for {}", it.point.placement),
        StepKind::StartJourney(it) => format!("start {}", it.journey),
        StepKind::Parallel(it) if it.joins_first => "run branches until one ends".to_owned(),
        StepKind::Parallel(_) => "run all branches in parallel".to_owned(),
    };
    match &step.only_if {
        None => text,
        Some(condition) => format!("{text}, only if {}", condition.source()),
    }
}

fn message(message: &MessageStep) -> String {
    let channels: Vec<&str> = message.channels.iter().map(|it| it.as_str()).collect();
    let awaits = match message.awaits {
        MessageAwait::Granted => "",
        MessageAwait::Sent => ", wait until it is sent",
        MessageAwait::Delivered => ", wait until it is delivered",
    };
    format!("{} by {}{awaits}", message.content, channels.join(" or "))
}

fn task(task: &TaskStep) -> String {
    let Some(sla) = &task.sla else {
        return format!("queue {}", task.queue);
    };
    let escalate = sla.escalate.as_ref();
    let escalate = escalate.map_or_else(String::new, |queue| format!(", then queue {queue}"));
    format!("queue {} within {}{escalate}", task.queue, sla.after)
}

fn delay(delay: &Delay) -> String {
    match delay {
        Delay::For { span, window } => format!("wait {span}{}", moved_into(window.as_ref())),
        Delay::Until { at, offset } => {
            let offset = match offset.ms() {
                0 => String::new(),
                ms if ms < 0 => format!("{} before ", TimeSpan::from_ms(-ms)),
                _ => format!("{offset} after "),
            };
            format!("wait until {offset}{}", at.source())
        }
        Delay::UntilLocal { time, days, zone } => {
            format!("wait until {}{time}{}", days_prefix(*days), clock(zone))
        }
    }
}

fn assignment(assignment: &Assignment) -> String {
    let value = match &assignment.value {
        ValueSource::Literal(value) => value.to_string(),
        ValueSource::Expression(expression) => expression.source().to_owned(),
    };
    format!("{} = {value}", assignment.place)
}

/// The label of a wait branch.
pub(super) fn trigger(trigger: &WaitTrigger) -> String {
    match trigger {
        WaitTrigger::Event { matching, .. } => event(matching),
        WaitTrigger::When {
            condition,
            rising: false,
        } => condition.source().to_owned(),
        WaitTrigger::When {
            condition,
            rising: true,
        } => format!("{} becomes true", condition.source()),
        WaitTrigger::After { span, window } => {
            format!("after {span}{}", moved_into(window.as_ref()))
        }
        WaitTrigger::At { at } => format!("at {}", at.source()),
    }
}

pub(super) fn arm(arm: &SplitArm) -> String {
    let condition = arm.condition.as_ref();
    condition.map_or(ELSE, Expression::source).to_owned()
}

/// An arm's name and its percentage of customers.
pub(super) fn experiment_arm(arm: &ExperimentArm, experiment: &Experiment) -> String {
    let all: u64 = experiment.all_arms().map(|arm| arm.weight).sum();
    let tenths = (u128::from(arm.weight) * 1_000 + u128::from(all) / 2) / u128::from(all.max(1));
    match tenths % 10 {
        0 => format!("{} {}%", arm.name, tenths / 10),
        tenth => format!("{} {}.{tenth}%", arm.name, tenths / 10),
    }
}

/// The label omits key matching, which is implied.
fn event(matching: &EventMatch) -> String {
    let text = format!("event {}", matching.event);
    with_condition(text, matching.condition.as_ref())
}

fn with_condition(text: String, condition: Option<&Expression>) -> String {
    match condition {
        None => text,
        Some(condition) => format!("{text} where {}", condition.source()),
    }
}

fn moved_into(window: Option<&Window>) -> String {
    window.map_or_else(String::new, |window| {
        let Window {
            zone,
            days,
            from,
            to,
        } = window;
        format!(", then {}{from}-{to}{}", days_prefix(*days), clock(zone))
    })
}

/// The customer's time zone is the default, so only a named zone is shown.
fn clock(zone: &ZoneChoice) -> String {
    match zone {
        ZoneChoice::Customer => String::new(),
        ZoneChoice::Named(zone) => format!(" in {zone}"),
    }
}

/// A prefix such as `mon-fri `; empty if all days are included.
fn days_prefix(days: WeekdaySet) -> String {
    if days == WeekdaySet::ALL {
        return String::new();
    }
    let (all, open) = (WeekdaySet::ALL.names(), days.names());
    let runs = all.split(|day| !open.contains(day));
    let runs = runs.filter_map(|run| match run {
        [] => None,
        [day] => Some((*day).to_owned()),
        [first, .., last] => Some(format!("{first}-{last}")),
    });
    runs.collect::<Vec<_>>().join(", ") + " "
}
