//! Reads a journey's `tests`, each a scenario for one customer. Tests contain only literals and are
//! not part of the journey's hash.

use std::collections::BTreeMap;

use journey_expression::{nearest, one_of};
use journey_types::{EventName, StepId, TimeSpan, Timestamp, Value};

use crate::document::content::TEMPLATE_FIELDS;
use crate::document::step::StepNames;
use crate::plan::{EmbeddedTest, Expectation, ExpectedRequest, Given, GivenKind, Step, StepKind};
use crate::reader::{Fields, Form, Reader};
use crate::yaml::{Entry, Node, NodeValue};

/// The default start time of a test: a Monday.
pub(crate) const START: &str = "2026-01-05T09:00:00Z";
/// The instance states that a test can expect.
const STATES: [(&str, &str); 6] = [
    ("active", "active"),
    ("parked", "parked"),
    ("completed", "completed"),
    ("exited", "exited"),
    ("held_out", "held_out"),
    ("none", "none"),
];

/// The parts of the journey that a test can refer to.
#[derive(Clone, Copy)]
pub(super) struct Tested<'t> {
    pub(super) names: &'t StepNames,
    /// Empty if the steps could not be read.
    pub(super) steps: &'t [Step],
    /// Whether the journey holds customers out.
    pub(super) has_holdout: bool,
}

pub(super) fn read(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    tested: Tested<'_>,
) -> Option<EmbeddedTest> {
    let names = tested.names;
    let mut fields = Fields::of(node, "a test", reader.problems)?;
    let name = fields.require("name", reader.problems);
    let customer = fields.take("customer");
    let start = fields.take("start");
    let given = fields.take("given");
    let until = fields.take("until");
    let expect = fields.require("expect", reader.problems);
    fields.finish(reader.problems);
    let name = name.and_then(|node| reader.line(node));
    let customer = match customer {
        None => Some(Customer::default()),
        Some(node) => read_customer(reader, node, tested),
    };
    let start = match start {
        None => Timestamp::parse(START),
        Some(node) => read_instant(reader, node),
    };
    let items = given.map_or(&[][..], |node| reader.items_or_none(node, "events"));
    let given = items.iter().map(|item| read_given(reader, item, names));
    let given: Vec<Option<Given>> = given.collect();
    let mut given: Vec<Given> = given.into_iter().collect::<Option<_>>()?;
    // Inputs run in time order, regardless of their listed order.
    given.sort_by_key(|given| given.at);
    let until = match until {
        None => Some(given.last().map_or(TimeSpan::ZERO, |last| last.at)),
        Some(node) => reader.duration(node),
    };
    let expect = expect.and_then(|node| read_expect(reader, node, names));
    let Customer {
        traits,
        held_out,
        arms,
    } = customer?;
    Some(EmbeddedTest {
        name: name?,
        traits,
        held_out,
        arms,
        start: start?,
        given,
        until: until?,
        expect: expect?,
    })
}

/// The test's customer.
#[derive(Default)]
struct Customer {
    traits: BTreeMap<String, Value>,
    held_out: bool,
    arms: BTreeMap<StepId, String>,
}

fn read_customer(reader: &mut Reader<'_, '_>, node: &Node, tested: Tested<'_>) -> Option<Customer> {
    let mut fields = Fields::of(node, "the `customer` of a test", reader.problems)?;
    let traits = fields.take("traits");
    let held_out = fields.take_entry("held_out");
    let arms = fields.take("arms");
    fields.finish(reader.problems);
    let traits = traits.map_or(Some(BTreeMap::new()), |node| {
        literal_map(reader, node, "`traits`")
    });
    let is_held_out = held_out.map_or(Some(false), |entry| reader.flag(&entry.value));
    if let (Some(entry), Some(true), false) = (held_out, is_held_out, tested.has_holdout) {
        let message = "this journey has no holdout";
        let advice = "add `policy: { holdout: 5% }` to it";
        let span = entry.key.span.clone();
        reader.problems.error(span, message, advice);
    }
    let arms = arms.map_or(Some(BTreeMap::new()), |node| {
        read_arms(reader, node, tested)
    });
    Some(Customer {
        traits: traits?,
        held_out: is_held_out?,
        arms: arms?,
    })
}

/// `{ step: arm }` for experiments and decisions of the journey.
fn read_arms(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    tested: Tested<'_>,
) -> Option<BTreeMap<StepId, String>> {
    let entries = Fields::of(node, "`arms` of a test", reader.problems)?.rest();
    let choices = tested.steps.iter().filter_map(|step| {
        let names: Vec<&str> = if let StepKind::Experiment(it) = &step.kind {
            it.all_arms().map(|arm| arm.name.as_str()).collect()
        } else if let StepKind::Decide(it) = &step.kind {
            it.point.arms.iter().map(String::as_str).collect()
        } else {
            return None;
        };
        Some((&step.id, names))
    });
    let choices: Vec<(&StepId, Vec<&str>)> = choices.collect();
    let mut arms = BTreeMap::new();
    for Entry { key, value } in entries {
        let Some((step, names)) = choices.iter().find(|(id, _)| id.as_str() == key.text) else {
            // Invalid steps have already been reported.
            if !tested.steps.is_empty() {
                let message = format!("no step `{}` is an `experiment` or a `decide`", key.text);
                let steps = choices.iter().map(|(id, _)| id.as_str());
                let meant =
                    nearest(&key.text, steps).map(|meant| format!("did you mean `{meant}`?"));
                reader.problems.error_with(key.span.clone(), message, meant);
            }
            continue;
        };
        let name = reader.text(value, "the name of an arm, as text,")?;
        if names.contains(&name) {
            arms.insert((*step).clone(), name.to_owned());
        } else {
            let message = format!("step `{step}` has no arm `{name}`");
            let advice = format!("it has {}", one_of(names.iter().copied()));
            reader.problems.error(value.span.clone(), message, advice);
        }
    }
    Some(arms)
}

pub(crate) fn read_instant(reader: &mut Reader<'_, '_>, node: &Node) -> Option<Timestamp> {
    let text = reader.text(node, "an instant, as text,")?;
    let instant = Timestamp::parse(text);
    if instant.is_none() {
        let message = format!("`{text}` is not an RFC 3339 time");
        let advice = format!("such as `{START}`");
        reader.problems.error(node.span.clone(), message, advice);
    }
    instant
}

fn read_given(reader: &mut Reader<'_, '_>, node: &Node, names: &StepNames) -> Option<Given> {
    let mut fields = Fields::of(node, "an item of `given`", reader.problems)?;
    fields.alternatives(&["event", "outcome", "enroll"]);
    let at = fields.require("at", reader.problems);
    let outcome = fields.take("outcome");
    let enroll = fields.take("enroll");
    let event = if outcome.is_some() || enroll.is_some() {
        fields.take("event")
    } else {
        fields.require("event", reader.problems)
    };
    let properties = fields.take("properties");
    let span = fields.span();
    fields.finish(reader.problems);
    let at = at.and_then(|node| reader.duration(node));
    let kind = match (event, outcome, enroll) {
        (Some(_), Some(_), _) | (Some(_), _, Some(_)) | (_, Some(_), Some(_)) => {
            let message = "an item of `given` can have only one of `event`, `outcome` and `enroll`";
            reader
                .problems
                .error(span, message, "list them as separate items");
            None
        }
        (None, Some(node), None) => read_outcome(reader, node, names),
        (None, None, Some(node)) => read_enroll(reader, node),
        (Some(event), None, None) => {
            let name: Option<EventName> = reader.id(event);
            let properties = properties.map_or(Some(BTreeMap::new()), |node| {
                literal_map(reader, node, "`properties`")
            });
            name.zip(properties)
                .map(|(name, properties)| GivenKind::Event { name, properties })
        }
        (None, None, None) => None,
    };
    Some(Given {
        at: at?,
        kind: kind?,
    })
}

fn read_enroll(reader: &mut Reader<'_, '_>, node: &Node) -> Option<GivenKind> {
    if !reader.trigger_kinds.api {
        let message = "this journey has no `api` trigger";
        let advice = "add it: `entry: [ { api: enroll } ]`";
        reader.problems.error(node.span.clone(), message, advice);
        return None;
    }
    let input = literal_map(reader, node, "the input of `enroll`")?;
    Some(GivenKind::Enroll { input })
}

fn read_outcome(reader: &mut Reader<'_, '_>, node: &Node, names: &StepNames) -> Option<GivenKind> {
    let mut fields = Fields::of(node, "an `outcome`", reader.problems)?;
    let step = fields.require("step", reader.problems);
    let result = fields.take("result");
    let failed = fields.take("failed");
    fields.finish(reader.problems);
    let step = step.and_then(|node| read_step(reader, node, names))?;
    let result = match (result, failed) {
        (_, Some(node)) => Err(reader.line(node)?),
        (Some(node), None) => Ok(literal(reader, node)?),
        (None, None) => Ok(Value::Null),
    };
    Some(GivenKind::Outcome { step, result })
}

fn read_step(reader: &mut Reader<'_, '_>, node: &Node, names: &StepNames) -> Option<StepId> {
    names.step_idx(reader, node)?;
    reader.id(node)
}

fn read_expect(reader: &mut Reader<'_, '_>, node: &Node, names: &StepNames) -> Option<Expectation> {
    let mut fields = Fields::of(node, "`expect`", reader.problems)?;
    let span = fields.span();
    let state = fields.take("state");
    let outcome = fields.take("outcome");
    let step = fields.take("step");
    let entered = fields.take("entered");
    let lists = ["goals", "sent", "emitted"].map(|name| fields.take(name));
    let requests = fields.take("requests");
    let maps = ["traits", "vars"].map(|name| fields.take(name));
    fields.finish(reader.problems);
    let [goals, sent, emitted] = lists;
    let goals = goals.map(|node| read_names(reader, node));
    let emitted = emitted.map(|node| read_names(reader, node));
    let sent = sent.map(|node| read_messages(reader, node));
    let (sent, said) = match sent {
        None => (None, Vec::new()),
        Some(messages) => {
            let (sent, said) = messages.into_iter().unzip();
            (Some(sent), said)
        }
    };
    let [traits, vars] = maps.map(|node| {
        node.map_or(Some(BTreeMap::new()), |node| {
            literal_map(reader, node, "the `expect` of a test")
        })
    });
    let expect = Expectation {
        state: state.and_then(|node| reader.word(node, &STATES)),
        outcome: outcome.and_then(|node| reader.line(node)),
        step: step.and_then(|node| read_step(reader, node, names)),
        entered: entered.and_then(|node| reader.whole_number(node, 0, 1_000)),
        goals,
        sent,
        said,
        requests: requests.map(|node| read_requests(reader, node, names)),
        emitted,
        traits: traits?,
        vars: vars?,
    };
    if expect == Expectation::default() {
        let message = "a test that expects nothing cannot fail";
        let advice = "add an expectation: `expect: { state: completed }`";
        reader.problems.error(span, message, advice);
    }
    Some(expect)
}

/// Names in order. An empty list expects none.
fn read_names(reader: &mut Reader<'_, '_>, node: &Node) -> Vec<String> {
    reader
        .problems
        .note_as(node, || [Form::List { n_items_min: 0 }]);
    let NodeValue::List(items) = &node.value else {
        reader.expected(node, "a list of names");
        return Vec::new();
    };
    let names = items.iter().filter_map(|item| reader.line(item));
    names.collect()
}

/// Contents in order, each by its id or as `{ content: hello, subject: "Hello Ann" }`.
fn read_messages(
    reader: &mut Reader<'_, '_>,
    node: &Node,
) -> Vec<(String, BTreeMap<String, String>)> {
    reader
        .problems
        .note_as(node, || [Form::List { n_items_min: 0 }]);
    let NodeValue::List(items) = &node.value else {
        reader.expected(node, "a list of contents");
        return Vec::new();
    };
    let messages = items.iter().filter_map(|item| {
        if let NodeValue::Map(_) = item.value {
            read_message(reader, item)
        } else {
            Some((reader.line(item)?, BTreeMap::new()))
        }
    });
    messages.collect()
}

fn read_message(
    reader: &mut Reader<'_, '_>,
    node: &Node,
) -> Option<(String, BTreeMap<String, String>)> {
    let mut fields = Fields::of(node, "a message that was sent", reader.problems)?;
    let content = fields.require("content", reader.problems);
    let told: Vec<&Entry> = ["channel", "locale"]
        .into_iter()
        .chain(TEMPLATE_FIELDS)
        .filter_map(|name| fields.take_entry(name))
        .collect();
    fields.finish(reader.problems);
    let mut said = BTreeMap::new();
    for Entry { key, value } in told {
        let text = reader.text(value, "the message content, as text,")?;
        said.insert(key.text.clone(), text.to_owned());
    }
    Some((reader.line(content?)?, said))
}

/// Requests in order. An empty list expects none.
fn read_requests(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    names: &StepNames,
) -> Vec<ExpectedRequest> {
    reader
        .problems
        .note_as(node, || [Form::List { n_items_min: 0 }]);
    let NodeValue::List(items) = &node.value else {
        reader.expected(node, "a list of requests");
        return Vec::new();
    };
    let items = items.iter();
    let requests = items.filter_map(|item| read_request(reader, item, names));
    requests.collect()
}

fn read_request(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    names: &StepNames,
) -> Option<ExpectedRequest> {
    let mut fields = Fields::of(node, "an expected request", reader.problems)?;
    let step = fields.require("step", reader.problems);
    let texts = ["method", "path", "body"].map(|name| fields.take(name));
    let [headers, json] = ["headers", "json"].map(|name| fields.take(name));
    fields.finish(reader.problems);
    let headers = headers.and_then(|node| Fields::of(node, "`headers`", reader.problems));
    let mut text = |node: &Node| reader.text(node, "a text").map(str::to_owned);
    let [method, path, body] = texts.map(|node| node.and_then(&mut text));
    let headers = headers.map(Fields::rest).unwrap_or_default().into_iter();
    let headers = headers.filter_map(|it| Some((it.key.text.to_lowercase(), text(&it.value)?)));
    let headers = headers.collect();
    Some(ExpectedRequest {
        json: json.and_then(|node| literal(reader, node)),
        step: read_step(reader, step?, names)?,
        method,
        path,
        headers,
        body,
    })
}

pub(crate) fn literal_map(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    what: &str,
) -> Option<BTreeMap<String, Value>> {
    let entries = Fields::of(node, what, reader.problems)?.rest();
    entries
        .into_iter()
        .map(|entry| Some((entry.key.text.clone(), literal(reader, &entry.value)?)))
        .collect()
}

/// Reads a literal value.
pub(crate) fn literal(reader: &mut Reader<'_, '_>, node: &Node) -> Option<Value> {
    reader.problems.note_as(node, || [Form::Anything]);
    Some(match &node.value {
        NodeValue::Null => Value::Null,
        NodeValue::Bool(flag) => Value::Bool(*flag),
        NodeValue::Int(number) => Value::Int(*number),
        NodeValue::Double(number) => Value::double(*number),
        NodeValue::Text(text) => Value::text(text.as_str()),
        NodeValue::List(items) => {
            let items = items.iter().map(|item| literal(reader, item));
            Value::List(items.collect::<Option<Vec<Value>>>()?)
        }
        NodeValue::Map(_) => Value::Map(literal_map(reader, node, "a value")?),
        NodeValue::Refused => return None,
    })
}
