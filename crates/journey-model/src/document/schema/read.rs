//! Reads a `schema` document.

use std::collections::BTreeMap;

use journey_expression::PropertyType;

use super::{EventSchema, Schema};
use crate::document::owners;
use crate::reader::{Fields, Reader};
use crate::yaml::{Entry, Node, NodeValue};

/// Reads `schema: id` with `events` and `traits`.
pub(crate) fn read_schema(reader: &mut Reader<'_, '_>, root: &Node) -> Option<Schema> {
    let mut fields = Fields::of(root, "a schema", reader.problems)?;
    let id = fields.require("schema", reader.problems);
    let events = fields.take("events");
    let traits = fields.take("traits");
    owners::check(reader, &mut fields);
    fields.finish(reader.problems);
    let id = id.and_then(|node| reader.id(node));
    let events = events.map_or_else(|| Some(BTreeMap::new()), |node| read_events(reader, node));
    let traits = match traits {
        None => BTreeMap::new(),
        Some(node) => read_types(reader, node, "traits"),
    };
    Some(Schema {
        id: id?,
        events: events?,
        traits,
    })
}

fn read_events(
    reader: &mut Reader<'_, '_>,
    node: &Node,
) -> Option<BTreeMap<journey_types::EventName, EventSchema>> {
    let entries = Fields::of(node, "`events` of a schema", reader.problems)?.rest();
    let mut events = BTreeMap::new();
    for Entry { key, value } in entries {
        let properties = read_types(reader, value, &format!("event `{}`", key.text));
        match key.text.parse() {
            Ok(name) => {
                events.insert(name, EventSchema::new(properties));
            }
            Err(error) => {
                let message = journey_types::InvalidId::to_string(&error);
                reader.problems.error_only(key.span.clone(), message);
            }
        }
    }
    Some(events)
}

fn read_types(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    what: &str,
) -> BTreeMap<String, PropertyType> {
    let Some(fields) = Fields::of(node, what, reader.problems) else {
        return BTreeMap::new();
    };
    let mut types = BTreeMap::new();
    for Entry { key, value } in fields.rest() {
        let word = match value.value {
            NodeValue::Map(_) => Some("map"),
            NodeValue::List(_) => Some("list"),
            _ => None,
        };
        if let Some(word) = word {
            let message = format!("a schema cannot declare types inside `{}`", key.text);
            let suggestion = format!("write `{}: {word}`", key.text);
            reader
                .problems
                .error(value.span.clone(), message, suggestion);
            continue;
        }

        if let Some(kind) = reader.word(value, &PropertyType::SCHEMA_WORDS) {
            types.insert(key.text.trim().to_owned(), kind);
        }
    }
    types
}
