//! The `tests` of an `inbound_webhook` document: a request, and the events that it must produce.

use std::collections::BTreeMap;

use journey_types::{CustomerEvent, Timestamp, Value, WorkspaceId, json_of_map};

use super::{InboundWebhook, WebhookRequest};
use crate::document::journey::embedded_test::{START, literal, literal_map, read_instant};
use crate::document::schema::Schemas;
use crate::json_event::LineDefaults;
use crate::reader::{Fields, Form, Reader};
use crate::yaml::{Entry, Node, NodeValue};

/// One embedded test.
#[derive(Debug, Clone)]
pub struct WebhookTest {
    /// The test's name.
    pub name: String,
    request: WebhookRequest,
    /// For each event, the expected values by path, such as `id` or `properties.total`.
    expected: Vec<BTreeMap<String, Value>>,
}

impl WebhookTest {
    /// Runs the test. Returns the differences from the expected events, which are empty if the test
    /// passes, and lines that describe each rule's `where` and each event.
    #[must_use]
    pub fn run(&self, webhook: &InboundWebhook, schemas: &Schemas) -> (Vec<String>, Vec<String>) {
        let mut log = self.describe_conditions(webhook);
        let defaults = LineDefaults::of(WorkspaceId::default_workspace());
        let mut events = match webhook.events(&self.request, &defaults) {
            Ok(events) => events,
            Err(error) => return (vec![error.problem.to_string()], log),
        };
        let mut differences = Vec::new();
        if events.len() != self.expected.len() {
            let (n_expected, n_found) = (self.expected.len(), events.len());
            differences.push(format!("events: expected {n_expected}, found {n_found}"));
        }
        for (idx, event) in events.iter_mut().enumerate() {
            differences.extend(schemas.conform(event).err().map(|it| it.to_string()));
            let found = values_of(event);
            for (path, expected) in self.expected.get(idx).into_iter().flatten() {
                // Compared as JSON, in which a time equals its text.
                let expected = expected.simplified_json();
                let found = found.get(path).map(Value::simplified_json);
                let found = found.as_deref().unwrap_or("nothing");
                if found != expected {
                    differences.push(format!(
                        "expect[{idx}].{path}: expected {expected}, found {found}"
                    ));
                }
            }
            log.push(json_of_map(&found));
        }
        (differences, log)
    }

    fn describe_conditions(&self, webhook: &InboundWebhook) -> Vec<String> {
        self.request.with_scope(|scope| {
            let rules = webhook.rules.iter().enumerate();
            let lines = rules.map(|(idx, rule)| match rule.matches(scope) {
                Ok(true) => format!("events[{idx}] matches"),
                Ok(false) => format!("events[{idx}] does not match"),
                Err(error) => format!("events[{idx}] does not match: {error}"),
            });
            lines.collect()
        })
    }
}

/// The values of an event, by the paths that a test can expect.
fn values_of(event: &CustomerEvent) -> BTreeMap<String, Value> {
    let fields = [
        ("name", Value::text(event.name.as_str())),
        ("customer_id", Value::text(event.customer.customer.as_str())),
        ("id", Value::text(event.id.as_str())),
        ("occurred_at", Value::Time(event.occurred_at)),
    ];
    let mut values = by_path(event.properties.clone());
    values.extend(fields.map(|(name, value)| (name.to_owned(), value)));
    values
}

fn by_path(properties: BTreeMap<String, Value>) -> BTreeMap<String, Value> {
    let with_path = |(name, value): (String, Value)| (format!("properties.{name}"), value);
    properties.into_iter().map(with_path).collect()
}

pub(super) fn read(reader: &mut Reader<'_, '_>, node: &Node) -> Option<WebhookTest> {
    let mut fields = Fields::of(node, "a test", reader.problems)?;
    let name = fields.require("name", reader.problems);
    let received_at = fields.take("received_at");
    let headers = fields.take("headers");
    let body = fields.require("body", reader.problems);
    let expect = fields.require("expect", reader.problems);
    fields.finish(reader.problems);
    let name = name.and_then(|node| reader.line(node));
    let received_at = received_at.and_then(|node| read_instant(reader, node));
    let headers = headers.and_then(|node| Fields::of(node, "`headers`", reader.problems));
    let headers = headers.map_or_else(Vec::new, Fields::rest).into_iter();
    let headers = headers.filter_map(|Entry { key, value }| {
        Some((key.text.as_str(), reader.text(value, "a text")?))
    });
    let headers: Vec<(&str, &str)> = headers.collect();
    let body = body.and_then(|node| literal(reader, node));
    let expected = expect.and_then(|node| read_expected(reader, node));
    let received_at = received_at.or_else(|| Timestamp::parse(START))?;
    Some(WebhookTest {
        name: name?,
        request: WebhookRequest::new(&headers, body?, received_at),
        expected: expected?,
    })
}

/// An empty list expects that no rule matches.
fn read_expected(reader: &mut Reader<'_, '_>, node: &Node) -> Option<Vec<BTreeMap<String, Value>>> {
    reader
        .problems
        .note_as(node, || [Form::List { n_items_min: 0 }]);
    let NodeValue::List(items) = &node.value else {
        reader.expected(node, "a list of events");
        return None;
    };
    let events = items.iter().filter_map(|item| read_event(reader, item));
    Some(events.collect())
}

fn read_event(reader: &mut Reader<'_, '_>, node: &Node) -> Option<BTreeMap<String, Value>> {
    let mut fields = Fields::of(node, "an expected event", reader.problems)?;
    let texts = ["name", "customer_id", "id"].map(|name| (name, fields.take(name)));
    let occurred_at = fields.take("occurred_at");
    let properties = fields.take("properties");
    fields.finish(reader.problems);
    let properties = properties.and_then(|node| literal_map(reader, node, "`properties`"));
    let mut values = by_path(properties.unwrap_or_default());
    for (name, node) in texts {
        let text = node.and_then(|node| reader.text(node, "a text"));
        values.extend(text.map(|it| (name.to_owned(), Value::text(it))));
    }
    let occurred_at = occurred_at.and_then(|node| read_instant(reader, node));
    values.extend(occurred_at.map(|it| ("occurred_at".to_owned(), Value::Time(it))));
    Some(values)
}
