//! `emit: { event: name, properties: { a: CEL } }`: raises an event of this customer in the same
//! turn.

use std::collections::BTreeMap;

use journey_expression::{Position, nearest};
use journey_types::{EventName, Value};

use super::{Authored, StepNames};
use crate::document::schema::fits;
use crate::plan::canonical::value_source;
use crate::plan::{EmitStep, Recipient, ValueSource};
use crate::reader::{ExpressionSite, Fields, Reader};
use crate::yaml::{Entry, Node};

pub(super) fn read(reader: &mut Reader<'_, '_>, node: &Node) -> Option<EmitStep> {
    let mut fields = Fields::of(node, "an `emit`", reader.problems)?;
    let site = ExpressionSite::at(Position::Step);
    let to = fields.take("to").map_or(Some(Recipient::Own), |node| {
        reader
            .expression(node, site, "an expression that gives the id of a customer")
            .map(Recipient::Customer)
    });
    read_event(reader, fields, to)
}

/// `signal_journey`: like `emit`, but for one journey only.
pub(super) fn read_signal(reader: &mut Reader<'_, '_>, node: &Node) -> Option<EmitStep> {
    let mut fields = Fields::of(node, "a `signal_journey`", reader.problems)?;
    let journey = fields
        .require("journey", reader.problems)
        .and_then(|node| reader.journey(node));
    read_event(reader, fields, journey.map(Recipient::Journey))
}

fn read_event(
    reader: &mut Reader<'_, '_>,
    mut fields: Fields<'_>,
    to: Option<Recipient>,
) -> Option<EmitStep> {
    let n_errors = reader.problems.n_errors();
    let event = fields.require("event", reader.problems);
    let properties = fields.take("properties");

    fields.finish(reader.problems);
    let event: Option<EventName> = event.and_then(|node| reader.id(node));
    let properties = match properties {
        None => Vec::new(),
        Some(node) => read_properties(reader, node, event.as_ref())?,
    };
    (reader.problems.n_errors() == n_errors).then_some(())?;
    Some(EmitStep {
        to: to?,
        event: event?,
        properties,
    })
}

fn read_properties(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    event: Option<&EventName>,
) -> Option<Vec<(String, ValueSource)>> {
    let entries = Fields::of(node, "`properties` of an `emit`", reader.problems)?.rest();
    let mut properties = Vec::new();
    for entry in entries {
        let source = reader.value_source(&entry.value, ExpressionSite::at(Position::Step));
        let Some(source) = source else { continue };
        check_declared(reader, event, entry, &source);
        properties.push((entry.key.text.clone(), source));
    }
    Some(properties)
}

/// Validates a property against the event's schema, if any.
fn check_declared(
    reader: &mut Reader<'_, '_>,
    event: Option<&EventName>,
    entry: &Entry,
    source: &ValueSource,
) {
    let Entry { key, value: node } = entry;
    let name = &key.text;
    let known = reader.known;
    let Some((event, schema)) = event.and_then(|event| Some((event, known.schemas.event(event)?)))
    else {
        return;
    };
    match (schema.properties().get(name), source) {
        (None, _) => {
            let message = format!("event `{event}` does not declare the property `{name}`");
            let near = nearest(name, schema.names().iter().map(String::as_str));
            let suggestion = near.map(|meant| format!("did you mean `{meant}`?"));
            reader
                .problems
                .error_with(key.span.clone(), message, suggestion);
        }
        (Some(expected), ValueSource::Literal(value)) if !fits(*expected, value) => {
            let found = value.kind();
            let message =
                format!("`{name}` of event `{event}` is declared {expected}, found {found}");
            reader.problems.error_only(node.span.clone(), message);
        }
        (Some(_), _) => {}
    }
}

fn canonical(emit: &EmitStep) -> Value {
    let properties = emit
        .properties
        .iter()
        .map(|(name, source)| (name.clone(), value_source(source)))
        .collect();
    let mut fields = BTreeMap::from([
        ("event".to_owned(), Value::text(emit.event.as_str())),
        ("properties".to_owned(), Value::Map(properties)),
    ]);
    fields.extend(match &emit.to {
        Recipient::Own => None,
        Recipient::Customer(id) => Some(("to".to_owned(), Value::text(id.source()))),
        Recipient::Journey(id) => Some(("journey".to_owned(), Value::text(id.as_str()))),
    });
    Value::Map(fields)
}

impl Authored for EmitStep {
    fn name(&self) -> &'static str {
        if matches!(self.to, Recipient::Journey(_)) {
            "signal_journey"
        } else {
            "emit"
        }
    }

    fn canonical(&self, _names: &StepNames) -> Value {
        canonical(self)
    }
}
