//! Describes triggers, steps, branches and goals in plain words. Any field may be missing or invalid.

use std::collections::BTreeSet;

use journey_edit::Value;
use journey_edit::journey::STEP_KINDS;
use journey_types::{DurationStyle, TimeSpan, duration_text};

use super::subjects::Subjects;
use crate::widgets::format::{capitalized, channel_label, counted};

/// The words for a step.
pub(super) struct StepWords {
    pub(super) kind: &'static str,
    pub(super) kind_label: String,
    pub(super) title: String,
    pub(super) detail: String,
}

/// The value of a key, or null.
pub(super) fn field<'v>(value: &'v Value, key: &str) -> &'v Value {
    static NULL: Value = Value::Null;
    value.get(key).unwrap_or(&NULL)
}

/// The value of a key as text. Empty if it is missing.
pub(super) fn text(value: &Value, key: &str) -> String {
    field(value, key).scalar_text()
}

/// Describes the value of a key, if it is set.
fn given(value: &Value, key: &str, words: impl FnOnce(&str) -> String) -> Option<String> {
    let text = text(value, key);
    (!text.is_empty()).then(|| words(&text))
}

/// A list, or a single value, as texts.
fn texts(value: &Value) -> Vec<String> {
    let texts = value.items().iter().chain([value]).map(Value::scalar_text);
    texts.filter(|text| !text.is_empty()).collect()
}

fn joined<const N: usize>(parts: [Option<String>; N], separator: &str) -> String {
    let parts = parts.into_iter().flatten().filter(|it| !it.is_empty());
    parts.collect::<Vec<_>>().join(separator)
}

/// `2 days` for `2d`. An invalid duration is returned unchanged.
pub(crate) fn duration(text: &str) -> String {
    match TimeSpan::parse(text) {
        Ok(span) if span.ms() % 1_000 == 0 => {
            duration_text(span.to_duration(), DurationStyle::ExactWords)
        }
        Ok(_) | Err(_) => text.to_owned(),
    }
}

/// The name of the field that holds a time, where the expression does nothing but read it.
fn time(expression: &str) -> String {
    let inner = expression.strip_prefix("timestamp(");
    let inner = inner.and_then(|it| it.strip_suffix(')'));
    let path = inner.unwrap_or(expression);
    let is_path = path
        .chars()
        .all(|c| c.is_alphanumeric() || "._".contains(c));
    let name = path.rsplit('.').next().filter(|_| is_path);
    name.unwrap_or("a calculated time").to_owned()
}

fn filter(rule: &Value, subjects: &Subjects) -> Option<String> {
    given(rule, "where", |it| format!("if {}", subjects.describe(it)))
}

fn event(rule: &Value, subjects: &Subjects) -> String {
    joined([Some(text(rule, "event")), filter(rule, subjects)], ", ")
}

pub(super) fn trigger(rule: &Value, subjects: &Subjects) -> String {
    let anniversary = |name: &str| match text(rule, "days_before").parse::<u64>() {
        Ok(n @ 1..) => format!("Every year, {} before {name}", counted(n, "day")),
        Ok(0) | Err(_) => format!("Every year on {name}"),
    };
    let words = given(rule, "event", |it| format!("Event {it}"))
        .or_else(|| given(rule, "api", |_| "Added by a launch or the API".to_owned()))
        .or_else(|| {
            given(rule, "qualify", |it| {
                format!("When {}", subjects.describe(it))
            })
        })
        .or_else(|| given(rule, "schedule", schedule))
        .or_else(|| given(rule, "anniversary", anniversary))
        .or_else(|| {
            given(rule, "journey", |it| {
                format!("After the journey {}", subjects.journey(it))
            })
        })
        .unwrap_or_else(|| "Incomplete trigger".to_owned());
    joined([Some(words), filter(rule, subjects)], ", ")
}

fn schedule(schedule: &str) -> String {
    let fields: Vec<&str> = schedule.split_whitespace().collect();
    let (minute, hour, days) = match fields[..] {
        [minute, hour, "*", "*", days] => (minute, hour, days),
        [] | [_] | [_, _] if schedule.contains(':') => return format!("Once, at {schedule}"),
        _ => ("", "", ""),
    };
    let is_named = !days.contains(|c: char| c.is_ascii_digit());
    match (hour.parse::<u8>(), minute.parse::<u8>()) {
        (Ok(hour), Ok(minute)) if is_named => {
            let days = if days == "*" { "day" } else { days };
            format!("Every {days} at {hour:02}:{minute:02}")
        }
        _ => format!("On the schedule {schedule}"),
    }
}

pub(super) fn exit(rule: &Value, subjects: &Subjects) -> String {
    let condition = given(rule, "when", |it| format!("When {}", subjects.describe(it)));
    condition.unwrap_or_else(|| format!("Event {}", event(rule, subjects)))
}

pub(super) fn goal(goal: &Value, subjects: &Subjects) -> String {
    let within = given(goal, "within", |it| format!("within {}", duration(it)));
    let ends = *field(goal, "exit") == Value::Bool(true);
    let ends = ends.then(|| "(ends the journey)".to_owned());
    joined(
        [
            Some(format!("Event {}", event(goal, subjects))),
            within,
            ends,
        ],
        " ",
    )
}

/// The label of a branch of a `split` or a `wait_until`. `None` for every other port.
pub(super) fn branch(step: &Value, port: &str, subjects: &Subjects) -> Option<String> {
    let (kind, position) = port.split_once('.')?;
    let branch = field(step, kind)
        .items()
        .get(position.parse::<usize>().ok()?)?;
    match kind {
        "split" => given(branch, "when", |it| format!("If {}", subjects.describe(it))),
        "wait_until" => given(branch, "event", |_| {
            format!("On {}", event(branch, subjects))
        })
        .or_else(|| {
            given(branch, "when", |it| {
                format!("When {}", subjects.describe(it))
            })
        })
        .or_else(|| given(branch, "after", |it| format!("After {}", duration(it))))
        .or_else(|| given(branch, "at", |it| format!("At {}", time(it)))),
        _ => None,
    }
}

pub(super) fn step(step: &Value, subjects: &Subjects) -> StepWords {
    let known = STEP_KINDS.iter().find(|it| step.get(it.0).is_some());
    let (kind, label) = known.map_or(("", "Step"), |it| (it.0, it.1));
    let body = field(step, kind);
    let channels = texts(field(body, "channels"));
    let (mut title, mut detail) = match kind {
        "message" | "ask" => message(body, &channels, subjects),
        "delay" => delay(body),
        "wait_until" => wait(body),
        _ => action(kind, body, subjects),
    };
    if let Some(own) = given(step, "title", str::to_owned) {
        detail = joined([Some(std::mem::replace(&mut title, own)), detail], " · ").into();
    }
    let only_if = given(step, "only_if", |it| {
        format!("Only if {}", subjects.describe(it))
    });
    StepWords {
        kind,
        kind_label: match channels.first() {
            Some(first) if kind == "message" => channel_label(first),
            None if kind == "call" && body.get("http").is_some() => "HTTP request".to_owned(),
            Some(_) | None => label.to_owned(),
        },
        title,
        detail: joined([detail, only_if], " · "),
    }
}

/// A title and a detail.
type Lines = (String, Option<String>);

fn message(body: &Value, channels: &[String], subjects: &Subjects) -> Lines {
    let content = text(body, "content");
    let subject = subjects.subject(&content, channels.first().map_or("", String::as_str));
    let title = subject.or_else(|| given(body, "content", capitalized));
    let others: Vec<String> = channels
        .iter()
        .skip(1)
        .map(|it| channel_label(it))
        .collect();
    (
        title.unwrap_or_else(|| "Send a message".to_owned()),
        (!others.is_empty()).then(|| format!("Fallback: {}", others.join(", "))),
    )
}

fn delay(body: &Value) -> Lines {
    let days = |of: &Value| Some(texts(field(of, "days")).join(", "));
    let until = |at: &str| match text(body, "offset").as_str() {
        "" => format!("Wait until {}", time(at)),
        offset => match offset.strip_prefix('-') {
            Some(early) => format!("Wait until {} before {}", duration(early), time(at)),
            None => format!("Wait until {} after {}", duration(offset), time(at)),
        },
    };
    let title = given(body, "until", until)
        .or_else(|| given(body, "until_local", |it| format!("Wait until {it}")))
        .or_else(|| given(body, "for", |it| format!("Wait {}", duration(it))))
        .unwrap_or_else(|| format!("Wait {}", duration(&body.scalar_text())));
    let window = body.get("window").map(|window| {
        let times = joined([days(window), Some(text(window, "hours"))], " ");
        format!("Then until {times}")
    });
    (title.trim_end().to_owned(), window.or_else(|| days(body)))
}

fn wait(body: &Value) -> Lines {
    let all = |key| -> Vec<String> {
        let branches = body.items().iter();
        branches.flat_map(|it| texts(field(it, key))).collect()
    };
    let mut awaited = all("event");
    let mut seen = BTreeSet::new();
    awaited.retain(|event| seen.insert(event.clone()));
    if !all("when").is_empty() {
        awaited.push("a condition".to_owned());
    }
    let title = if awaited.is_empty() {
        "Wait for a timer".to_owned()
    } else {
        format!("Wait for {}", awaited.join(" or "))
    };
    (title, None)
}

fn action(kind: &str, body: &Value, subjects: &Subjects) -> Lines {
    let named = |words: &str, key| joined([Some(words.to_owned()), Some(text(body, key))], " ");
    let with_journey = |words: &str| {
        let journey = given(body, "journey", |it| subjects.journey(it));
        joined([Some(words.to_owned()), journey], " ")
    };
    let title = match kind {
        "split" => "Choose a path".to_owned(),
        "experiment" => "Split at random".to_owned(),
        "decide" => "Choose the best path".to_owned(),
        "parallel" if text(body, "join") == "first" => "Run paths until one ends".to_owned(),
        "parallel" => "Run all paths".to_owned(),
        "task" => named("Create a task for", "queue"),
        "call" if body.get("webhook").is_some() => named("Call the webhook", "webhook"),
        "call" if body.get("http").is_some() => named("Send a request to", "http"),
        "call" => named("Call the worker", "worker"),
        "emit" => named("Raise the event", "event"),
        "start_journey" => with_journey("Start the journey"),
        "signal_journey" => with_journey("Signal the journey"),
        "await_journey" => with_journey("Wait for the journey"),
        "update" => {
            let places = body.entries().iter();
            let names = places.map(|(it, _)| it.split_once('.').map_or(&**it, |it| it.1));
            format!("Set {}", names.collect::<Vec<_>>().join(", "))
        }
        _ => "Step without an action".to_owned(),
    };
    let due = given(body, "sla", |it| format!("Due in {}", duration(it)));
    (title, due)
}
