//! Reads one step of a journey: its kind, and the fields common to all kinds.
//!
//! Each kind has its own file with its reader and properties. A new kind needs a new file and a
//! line in [`KINDS`], [`read_kind`] and [`authored`].

mod ask;
mod await_journey;
mod call;
mod decide;
mod delay;
mod emit;
mod experiment;
mod input;
pub(crate) mod message;
mod names;
mod parallel;
mod split;
mod start_journey;
mod task;
mod update;
mod wait_until;

use std::collections::{BTreeMap, BTreeSet};

use journey_content::PUBLIC_REASON;
use journey_expression::{Position, one_of};
use journey_types::Value;

pub(crate) use self::call::read_connector;
use crate::document::canonical::optional_text;
use crate::document::public_reason::canonical_field;
use crate::document::public_reason::read::read_public_reason;
use crate::plan::{Step, StepKind, StepTimeout, Target};
use crate::reader::{ExpressionSite, Fields, Reader};
use crate::yaml::{Entry, Node};

pub(crate) use message::read_content;
pub(crate) use names::StepNames;

/// The supported step kinds.
const KINDS: [&str; 15] = [
    "message",
    "call",
    "task",
    "delay",
    "wait_until",
    "split",
    "experiment",
    "update",
    "emit",
    "decide",
    "ask",
    "start_journey",
    "signal_journey",
    "await_journey",
    "parallel",
];

/// The journey context for reading a step.
#[derive(Debug, Clone, Copy)]
pub(crate) struct StepContext<'c> {
    pub(crate) names: &'c StepNames,
    /// Whether the journey has a `key`.
    pub(crate) is_keyed: bool,
}

/// The step context for reading a kind.
struct KindContext<'c> {
    step: StepContext<'c>,
    /// Where branches without `next` lead.
    next: Target,
    /// `refused`, which only messages have.
    refused: Option<Target>,
    /// Whether the step can be left by its `timeout`.
    has_timeout: bool,
}

/// Reads one step. Reports errors and returns `None` if the step is invalid.
pub(crate) fn read_step(
    reader: &mut Reader<'_, '_>,
    entry: &Entry,
    context: StepContext<'_>,
) -> Option<Step> {
    let name = entry.key.text.as_str();
    let id = context.names.checked_id(name);
    let mut fields = Fields::of(&entry.value, format!("step `{name}`"), reader.problems)?;
    let n_errors = reader.problems.n_errors();
    let [title, public_title] =
        ["title", "public_title"].map(|name| fields.take(name).and_then(|node| reader.line(node)));
    let target = |reader: &mut Reader<'_, '_>, fields: &mut Fields<'_>, field| {
        let node = fields.take(field)?;
        context.names.target(reader, node)
    };
    let next = target(reader, &mut fields, "next");
    let on_error = target(reader, &mut fields, "on_error");
    let timeout_entry = fields.take_entry("timeout");
    let timeout = timeout_entry.and_then(|entry| read_timeout(reader, &entry.value, context));
    let only_if = fields.take("only_if").and_then(|node| {
        let site = ExpressionSite::at(Position::Step);
        reader.condition(node, site)
    });
    let kind_entry = take_kind(reader, &mut fields);
    let (refused, reason) = match &kind_entry {
        Some(kind) if matches!(kind.key.text.as_str(), "message" | "ask") => {
            let refused = target(reader, &mut fields, "refused");
            (refused, fields.take(PUBLIC_REASON))
        }
        _ => (None, None),
    };
    let public_reason = reason.and_then(|node| read_public_reason(reader, node));
    fields.finish(reader.problems);
    let kind_entry = kind_entry?;
    reader.is_caught = on_error.is_some();
    let kind = read_kind(
        reader,
        kind_entry,
        &KindContext {
            step: context,
            next: next.unwrap_or(Target::End),
            refused,
            has_timeout: timeout.is_some(),
        },
    );
    reader.is_caught = false;
    let kind = kind?;
    if let Some(entry) = timeout_entry.filter(|_| !authored(&kind).may_wait()) {
        let message = format!("an instance never waits at `{}`", kind_entry.key.text);
        let span = entry.key.span.clone();
        let advice = "the `timeout` has no effect; remove it";
        reader.problems.warning(span, message, advice);
    }
    (reader.problems.n_errors() == n_errors).then_some(())?;
    Some(Step {
        id: id?,
        title,
        public_title,
        public_reason,
        kind,
        next: next.unwrap_or(Target::End),
        on_error,
        timeout,
        only_if,
        loops_without_wait: false,
    })
}

/// The variables that steps write: `update` assignments, and stored responses and events.
pub(crate) fn variables_of(steps: &Node) -> BTreeSet<String> {
    let mut variables = BTreeSet::new();
    for step in steps.entries() {
        for field in step.value.entries() {
            match field.key.text.as_str() {
                "call" | "task" | "wait_until" | "ask" | "decide" => {
                    variables.insert(step.key.text.clone());
                }
                "update" => {
                    let places = field.value.entries().iter();
                    let names = places.filter_map(|place| place.key.text.strip_prefix("vars."));
                    variables.extend(names.map(str::to_owned));
                }
                _ => {}
            }
        }
    }
    variables
}

fn take_kind<'n>(reader: &mut Reader<'_, '_>, fields: &mut Fields<'n>) -> Option<&'n Entry> {
    fields.alternatives(&KINDS);
    let mut kinds: Vec<&Entry> = KINDS
        .into_iter()
        .filter_map(|kind| fields.take_entry(kind))
        .collect();
    if kinds.len() > 1 {
        let names = kinds.iter().map(|kind| kind.key.text.as_str());
        let message = format!(
            "{} has several kinds: {}",
            fields.what(),
            one_of(names).replace(" or ", " and ")
        );
        let advice = "a step has one action: split it into several steps";
        reader.problems.error(fields.span(), message, advice);
        return None;
    }
    if kinds.is_empty() {
        let misspelt = KINDS.into_iter().any(|kind| fields.has_typo_of(kind));
        if !misspelt {
            let message = format!("{} has no action", fields.what());
            let advice = format!("add one of {}", one_of(KINDS));
            reader.problems.error(fields.span(), message, advice);
        }
    }
    kinds.pop()
}

fn read_timeout(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    context: StepContext<'_>,
) -> Option<StepTimeout> {
    let mut fields = Fields::of(node, "a `timeout`", reader.problems)?;
    let after = fields.require("after", reader.problems);
    let next = fields.require("next", reader.problems);
    fields.finish(reader.problems);
    let after = after.and_then(|node| reader.positive_duration(node));
    let next = next.and_then(|node| context.names.target(reader, node));
    Some(StepTimeout {
        after: after?,
        next: next?,
    })
}

fn read_kind(
    reader: &mut Reader<'_, '_>,
    entry: &Entry,
    context: &KindContext<'_>,
) -> Option<StepKind> {
    let node = &entry.value;
    match entry.key.text.as_str() {
        "message" => message::read(reader, node, context).map(StepKind::Message),
        "call" => call::read(reader, node).map(StepKind::Call),
        "task" => task::read(reader, node).map(StepKind::Task),
        "delay" => delay::read(reader, node).map(StepKind::Delay),
        "wait_until" => wait_until::read(reader, node, context).map(StepKind::WaitUntil),
        "split" => split::read(reader, node, context).map(StepKind::Split),
        "experiment" => experiment::read(reader, node, context).map(StepKind::Experiment),
        "update" => update::read(reader, node).map(StepKind::Update),
        "emit" => emit::read(reader, node).map(StepKind::Emit),
        "decide" => decide::read(reader, node, context).map(|it| StepKind::Decide(Box::new(it))),
        "ask" => ask::read(reader, node, context).map(StepKind::Message),
        "start_journey" => start_journey::read(reader, node).map(StepKind::StartJourney),
        "signal_journey" => emit::read_signal(reader, node).map(StepKind::Emit),
        "await_journey" => await_journey::read(reader, node, context).map(StepKind::WaitUntil),
        "parallel" => parallel::read(reader, node, context).map(StepKind::Parallel),
        other => unreachable!("`{other}` is not among the kinds"),
    }
}

/// The properties of a step kind. Each kind implements this trait in its own file.
trait Authored {
    /// The kind's keyword.
    fn name(&self) -> &'static str;

    /// Its value with defaults filled in.
    fn canonical(&self, names: &StepNames) -> Value;

    /// Whether an instance can wait at the step, so that a `timeout` applies.
    fn may_wait(&self) -> bool {
        false
    }

    /// Whether time passes at the step.
    fn rest(&self) -> Rest {
        Rest::Never
    }

    /// The targets other than `next`.
    fn targets(&self) -> Vec<Target> {
        Vec::new()
    }

    /// Whether the step can continue to `next` without being skipped by `only_if`.
    fn falls_through(&self) -> bool {
        true
    }
}

fn authored(kind: &StepKind) -> &dyn Authored {
    match kind {
        StepKind::Message(message) => message,
        StepKind::Call(call) => call,
        StepKind::Task(task) => task,
        StepKind::Delay(delay) => delay,
        StepKind::WaitUntil(branches) => branches,
        StepKind::Split(arms) => arms,
        StepKind::Experiment(experiment) => experiment,
        StepKind::Update(assignments) => assignments,
        StepKind::Emit(emit) => emit,
        StepKind::Decide(decide) => &**decide,
        StepKind::StartJourney(start) => start,
        StepKind::Parallel(parallel) => parallel,
    }
}

/// The keyword of a step kind.
pub(crate) fn name_of(kind: &StepKind) -> &'static str {
    authored(kind).name()
}

/// Whether a step of this kind can continue to `next` without being skipped by `only_if`.
pub(crate) fn falls_through(kind: &StepKind) -> bool {
    authored(kind).falls_through()
}

/// The cause of a transition out of a step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TransitionCause {
    /// The step completed or was skipped, or its message was suppressed.
    Done,
    /// The step failed.
    Failed,
    /// The step's `timeout` expired.
    TimedOut,
}

/// All transitions out of a step, with their targets.
pub(crate) fn transitions_of(step: &Step) -> Vec<(Target, TransitionCause)> {
    let kind = authored(&step.kind);
    let mut targets = kind.targets();
    if kind.falls_through() || step.only_if.is_some() {
        targets.push(step.next);
    }
    let done = targets.into_iter().map(|to| (to, TransitionCause::Done));
    let failed = step.on_error.map(|to| (to, TransitionCause::Failed));
    let timed_out = step
        .timeout
        .map(|timeout| (timeout.next, TransitionCause::TimedOut));
    done.chain(failed).chain(timed_out).collect()
}

/// Whether time passes while an instance is at a step.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rest {
    /// Never.
    Never,
    /// Unless the condition is already true, the deadline has passed, or `only_if` skips the step.
    Sometimes,
    /// Until a worker responds, which can be immediate.
    UntilAnswered,
    /// Each time.
    Always,
}

/// Whether time passes while an instance is at the step.
pub(crate) fn rest_of(step: &Step) -> Rest {
    match authored(&step.kind).rest() {
        Rest::Always | Rest::UntilAnswered if step.only_if.is_some() => Rest::Sometimes,
        rest => rest,
    }
}

/// The canonical form of a step: defaults filled in, without its title.
pub(crate) fn canonical(step: &Step, names: &StepNames) -> Value {
    let kind = authored(&step.kind);
    let mut fields = BTreeMap::from([
        (kind.name().to_owned(), kind.canonical(names)),
        ("next".to_owned(), names.canonical(step.next)),
    ]);
    fields.extend(optional_text("public_title", step.public_title.as_deref()));
    fields.extend(canonical_field(step.public_reason.as_ref()));
    if let StepKind::Message(message) = &step.kind {
        let refused = message.refused.unwrap_or(step.next);
        fields.insert("refused".to_owned(), names.canonical(refused));
    }
    if let Some(on_error) = step.on_error {
        fields.insert("on_error".to_owned(), names.canonical(on_error));
    }
    if let Some(timeout) = step.timeout {
        let timeout = BTreeMap::from([
            ("after".to_owned(), Value::text(timeout.after.to_string())),
            ("next".to_owned(), names.canonical(timeout.next)),
        ]);
        fields.insert("timeout".to_owned(), Value::Map(timeout));
    }
    if let Some(only_if) = &step.only_if {
        fields.insert("only_if".to_owned(), Value::text(only_if.source()));
    }
    Value::Map(fields)
}
