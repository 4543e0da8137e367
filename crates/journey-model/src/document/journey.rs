//! Reads and validates a `journey` document, and compiles it to a [`Plan`].

pub(crate) mod canonical;
mod customer_view;
pub(crate) mod embedded_test;
mod entry;
mod exit;
pub(crate) mod goal;
mod graph;
mod holdout;
mod migration;
mod parallel_run;
pub(crate) mod policy;
mod reentry;
mod schedules;

use std::collections::BTreeMap;
use std::ops::Range;

use journey_expression::{Expression, Position, TriggerKinds};
use journey_types::JourneyId;

use crate::document::learning::read::read_prediction;
use crate::document::owners;
use crate::document::step::{StepContext, StepNames, read_step, variables_of};
use crate::limits::STEPS_PER_JOURNEY_MAX;
use crate::plan::{
    EmbeddedTest, EntryRule, EntryTrigger, ExitRule, Goal, JourneyPolicy, Listeners, Plan, Reentry,
    Step, StepIdx,
};
use crate::reader::{ExpressionSite, Fields, Reader};
use crate::yaml::{Entry, Node};

pub(crate) use canonical::canonical;
use customer_view::ViewParts;
use embedded_test::Tested;

/// The estimated memory of a step in the plan, the graph and the canonical form.
const STEP_OVERHEAD_BYTES: usize = 768;

/// The parts of a document before they are read.
struct Parts<'n> {
    span: Range<usize>,
    id: Option<&'n Node>,
    title: Option<&'n Node>,
    public_title: Option<&'n Node>,
    view: ViewParts<'n>,
    owner: Option<&'n Node>,
    participants: Option<&'n Node>,
    zone: Option<&'n Node>,
    entry: Option<&'n Node>,
    key: Option<&'n Node>,
    reentry: Option<&'n Node>,
    goals: Option<&'n Node>,
    exit: Option<&'n Node>,
    policy: Option<&'n Node>,
    start: Option<&'n Node>,
    steps: Option<&'n Node>,
    migrate: Option<&'n Node>,
    parallel_run: Option<&'n Node>,
    predict: Option<&'n Node>,
    tests: Option<&'n Node>,
}

/// Reads a journey. The plan has no version and no hash yet; `None` when there is any error.
pub(crate) fn read_journey(reader: &mut Reader<'_, '_>, root: &Node) -> Option<Plan> {
    let n_errors = reader.problems.n_errors();
    let parts = take_parts(reader, root)?;
    let id: Option<JourneyId> = parts.id.and_then(|node| reader.journey_id(node));
    let [title, public_title, owner] = [parts.title, parts.public_title, parts.owner]
        .map(|node| node.and_then(|node| reader.line(node)));
    let zone = parts.zone.and_then(|node| reader.zone(node));
    let is_keyed = parts.key.is_some();
    reader.variables = parts.steps.map(variables_of).unwrap_or_default();
    let entry = read_entry(reader, &parts);
    let key = parts.key.and_then(|node| read_key(reader, node, &entry));
    reader.asked.extend(entry::promised(&entry, key.as_ref()));
    let reentry = parts.reentry.map_or(Some(Reentry::DEFAULT), |node| {
        reentry::read(reader, node, &entry)
    });
    let customer_view = parts.view.read(reader, is_keyed);
    let goals = read_goals(reader, parts.goals, is_keyed);
    let exits = read_exits(reader, parts.exit, is_keyed);
    let policy = parts.policy.map_or_else(
        || Some(JourneyPolicy::standard()),
        |node| policy::read(reader, node),
    );
    let (names, mut steps) = read_steps(reader, &parts, is_keyed);
    let start = parts
        .start
        .map_or(Some(StepIdx(0)), |node| names.step_idx(reader, node));
    if let (Some(steps), Some(start)) = (&mut steps, start) {
        graph::check(reader, &names, steps, start);
    }
    let tests = parts.tests.map(|node| reader.items(node, "tests"));
    let tested = Tested {
        names: &names,
        steps: steps.as_deref().unwrap_or_default(),
        has_holdout: policy.as_ref().is_none_or(|policy| policy.holdout > 0),
    };
    let tests: Vec<EmbeddedTest> = (tests.into_iter().flatten())
        .filter_map(|item| embedded_test::read(reader, item, tested))
        .collect();
    let migration = (parts.migrate).and_then(|node| migration::read(reader, node, &names));
    let steps = steps?;
    let plan = Plan {
        prediction: read_prediction(reader, parts.predict, &steps),
        parallel_run: (parts.parallel_run).and_then(|it| parallel_run::read(reader, it, &steps)),
        listeners: Listeners::of(&goals, &exits, &steps).with_milestones(&customer_view),
        customer_view,
        event_reads: BTreeMap::new(),
        journey: id?,
        version: journey_types::DefinitionVersion::default(),
        hash: String::new(),
        title,
        public_title,
        owner,
        is_for_employees: is_for_employees(reader, parts.participants),
        zone,
        entry,
        key,
        reentry: reentry?,
        goals,
        exits,
        policy: policy?,
        names_purpose: parts.policy.is_some_and(policy::names_purpose),
        start: start?,
        steps,
        migration,
        tests,
    };
    let is_valid = |reader: &Reader<'_, '_>| reader.problems.n_errors() == n_errors;
    if let Some(node) = parts.goals.filter(|_| is_valid(reader)) {
        goal::check_windows(reader, node, &plan);
    }
    is_valid(reader).then_some(plan)
}

fn take_parts<'n>(reader: &mut Reader<'_, '_>, root: &'n Node) -> Option<Parts<'n>> {
    let mut fields = Fields::of(root, "a journey", reader.problems)?;
    let problems = &mut *reader.problems;
    let id = fields.take_entry("journey");
    let parts = Parts {
        // Missing fields are reported at the journey's id.
        span: id.map_or_else(|| fields.span(), |entry| entry.key.span.clone()),
        id: id.map(|entry| &entry.value),
        title: fields.take("title"),
        public_title: fields.take("public_title"),
        owner: fields.take("owner"),
        participants: fields.take("participants"),
        zone: fields.take("zone"),
        entry: fields.take("entry"),
        key: fields.take("key"),
        reentry: fields.take("reentry"),
        goals: fields.take("goals"),
        exit: fields.take("exit"),
        policy: fields.take("policy"),
        start: fields.take("start"),
        steps: fields.take("steps"),
        migrate: fields.take("migrate"),
        parallel_run: fields.take("parallel_run"),
        predict: fields.take("predict"),
        view: ViewParts::take(&mut fields),
        tests: fields.take("tests"),
    };
    for (name, part) in [("entry", parts.entry), ("steps", parts.steps)] {
        if fields.lacks(name, part) {
            let message = format!("this journey lacks `{name}`");
            problems.error(parts.span.clone(), message, format!("add `{name}: …`"));
        }
    }
    owners::check(reader, &mut fields);
    fields.finish(reader.problems);
    Some(parts)
}

fn is_for_employees(reader: &mut Reader<'_, '_>, participants: Option<&Node>) -> bool {
    let Some(node) = participants else {
        return false;
    };
    reader.word(node, &[("customers", false), ("employees", true)]) == Some(true)
}

fn read_entry(reader: &mut Reader<'_, '_>, parts: &Parts<'_>) -> Vec<EntryRule> {
    let Some(node) = parts.entry else {
        return Vec::new();
    };
    let items = reader.items(node, "entries");
    reader.trigger_kinds = TriggerKinds {
        event: items.is_empty(),
        api: false,
    };
    let entry: Vec<EntryRule> = items
        .iter()
        .filter_map(|item| entry::read(reader, item))
        .collect();
    let qualifies = |rule: &&EntryRule| rule.trigger == EntryTrigger::Qualify;
    if entry.iter().filter(qualifies).count() > 1 {
        let message = "a journey can have only one `qualify` trigger";
        let advice = "join the conditions with `||`";
        reader.problems.error(node.span.clone(), message, advice);
    }
    schedules::check_together(reader, node, &entry);
    if entry.len() == items.len() {
        let names = entry.iter().filter_map(|rule| match &rule.trigger {
            EntryTrigger::Event { name, .. } => Some(name.clone()),
            EntryTrigger::Api
            | EntryTrigger::Qualify
            | EntryTrigger::Schedule(_)
            | EntryTrigger::AfterJourney { .. } => None,
        });
        reader.entry_events = names.collect();
    }
    entry
}

fn read_key(reader: &mut Reader<'_, '_>, node: &Node, entry: &[EntryRule]) -> Option<Expression> {
    let trigger_kinds = reader.trigger_kinds;
    let keyless = entry.iter().find_map(|rule| match &rule.trigger {
        EntryTrigger::Qualify => Some("qualify"),
        EntryTrigger::Schedule(it) if it.anniversary().is_some() => Some("anniversary"),
        EntryTrigger::Schedule(_) => Some("schedule"),
        EntryTrigger::AfterJourney { .. } => Some("journey"),
        EntryTrigger::Event { .. } | EntryTrigger::Api => None,
    });
    if let Some(kind) = keyless {
        let article = if kind == "anniversary" { "an" } else { "a" };
        let message =
            format!("{article} `{kind}` trigger provides no data to compute a `key` from");
        let advice = "remove `key`, or move the trigger to a separate journey";
        reader.problems.error(node.span.clone(), message, advice);
        return None;
    }
    let expected = match (trigger_kinds.event, trigger_kinds.api) {
        (true, true) => "an expression over `event` and `input`",
        (false, true) => "an expression over `input`",
        (_, false) => "an expression over `event`",
    };
    let key = reader.expression(node, ExpressionSite::at(Position::Key), expected)?;
    let reads = key.dependencies();
    // With both event and API triggers, each must yield a key.
    let lacking = match (reads.event, reads.input) {
        (true, false) => Some(("input", "an enroll call has no `event`")),
        (false, true) => Some(("event", "an event has no `input`")),
        _ => None,
    };
    let has_both = trigger_kinds == TriggerKinds::ANY && !reader.entry_events.is_empty();
    if let Some((other, reason)) = lacking.filter(|_| has_both) {
        let message = format!("{reason}, so its entry would always be rejected with `key_invalid`");
        let advice =
            format!("read `{other}` too, such as `has(input.x) ? input.x : event.properties.x`");
        reader.problems.error(node.span.clone(), message, advice);
    }
    reader.key_reads_event = reads.event || !reads.input;
    Some(key)
}

fn read_goals(reader: &mut Reader<'_, '_>, node: Option<&Node>, is_keyed: bool) -> Vec<Goal> {
    let Some(node) = node else { return Vec::new() };
    let mut goals: Vec<Goal> = Vec::new();
    for item in reader.items(node, "goals") {
        let Some(goal) = goal::read(reader, item, is_keyed) else {
            continue;
        };
        if goals.iter().any(|known| known.id == goal.id) {
            let message = format!("duplicate goal `{}`", goal.id);
            let advice = "give each goal a unique id";
            reader.problems.error(item.span.clone(), message, advice);
        }
        goals.push(goal);
    }
    goals
}

fn read_exits(reader: &mut Reader<'_, '_>, node: Option<&Node>, is_keyed: bool) -> Vec<ExitRule> {
    let Some(node) = node else { return Vec::new() };
    let items = reader.items(node, "exit rules");
    items
        .iter()
        .filter_map(|item| exit::read(reader, item, is_keyed))
        .collect()
}

/// The steps, `None` where any of them could not be read.
fn read_steps(
    reader: &mut Reader<'_, '_>,
    parts: &Parts<'_>,
    is_keyed: bool,
) -> (StepNames, Option<Vec<Step>>) {
    let fields = parts
        .steps
        .and_then(|node| Fields::of(node, "`steps`", reader.problems));
    let Some(fields) = fields else {
        return (StepNames::default(), None);
    };
    let span = fields.span();
    let entries: Vec<&Entry> = fields.rest();
    if entries.is_empty() {
        let message = "a journey needs at least one step";
        reader.problems.error_only(span, message);
        return (StepNames::default(), None);
    }
    let size_bytes = entries.len().min(STEPS_PER_JOURNEY_MAX) * STEP_OVERHEAD_BYTES;
    if reader.problems.spend(span, size_bytes).is_none() {
        return (StepNames::default(), None);
    }
    if entries.len() > STEPS_PER_JOURNEY_MAX {
        let message = format!(
            "a journey has at most {STEPS_PER_JOURNEY_MAX} steps, this one has {}",
            entries.len()
        );
        let advice = "split it into several journeys";
        reader.problems.error(
            entries[STEPS_PER_JOURNEY_MAX].key.span.clone(),
            message,
            advice,
        );
        return (StepNames::default(), None);
    }
    let names = StepNames::of(&entries, reader);
    let context = StepContext {
        names: &names,
        is_keyed,
    };
    let steps: Vec<Option<Step>> = entries
        .into_iter()
        .map(|entry| read_step(reader, entry, context))
        .collect();
    (names, steps.into_iter().collect())
}
