//! A `schema` document that refuses none of the events that were seen.

use std::collections::{BTreeMap, BTreeSet};

use journey_types::{ID_PROPERTIES, IDENTIFY, JOINING_EVENTS};

use super::inventory::Inventory;

type Fields<'i> = BTreeMap<&'i str, BTreeSet<&'static str>>;

pub(super) fn document(inventory: &Inventory) -> String {
    let mut events: BTreeMap<&str, Fields<'_>> = BTreeMap::new();
    for (event, _, sent) in inventory.iter() {
        let fields = events.entry(event).or_default();
        let is_id = |field: &str| JOINING_EVENTS.contains(&event) && ID_PROPERTIES.contains(&field);
        for (field, types) in sent.fields.iter().filter(|(field, _)| !is_id(field)) {
            fields.entry(field).or_default().extend(types.keys());
        }
    }
    let (mut text, mut declared) = ("schema: inferred\n".to_owned(), String::new());
    for (event, fields) in events {
        // A declared event may have no other field, so it is declared whole or not at all.
        match (declaration(&fields), event) {
            (Ok(types), IDENTIFY) if !fields.is_empty() => {
                text.push_str(&format!("traits: {types}\n"))
            }
            (Ok(_), IDENTIFY) => {}
            (Ok(types), _) => declared.push_str(&format!("  {}: {types}\n", key(event))),
            (Err(reason), _) => {
                text.push_str(&format!("# {} is left open: {reason}\n", key(event)))
            }
        }
    }
    if !declared.is_empty() {
        text.push_str(&format!("events:\n{declared}"));
    }
    text.trim_end().to_owned()
}

fn declaration(fields: &Fields<'_>) -> Result<String, String> {
    let declared = fields.iter().map(|(field, types)| {
        let word = match types.iter().copied().collect::<Vec<_>>().as_slice() {
            ["double", "int"] => "double",
            ["text", "time"] => "text",
            [] => return Err(format!("{} is always null", key(field))),
            [only] => only,
            types => return Err(format!("{} comes as {}", key(field), types.join(" and "))),
        };
        Ok(format!("{}: {word}", key(field)))
    });
    Ok(format!(
        "{{ {} }}",
        declared.collect::<Result<Vec<_>, _>>()?.join(", ")
    ))
}

/// A name as YAML reads it back.
fn key(name: &str) -> String {
    let is_word = name.starts_with(|it: char| it.is_ascii_lowercase())
        && name
            .chars()
            .all(|it| it.is_ascii_alphanumeric() || it == '_');
    if is_word && !["true", "false", "null", "yes", "no", "on", "off"].contains(&name) {
        name.to_owned()
    } else {
        serde_json::Value::from(name).to_string()
    }
}
