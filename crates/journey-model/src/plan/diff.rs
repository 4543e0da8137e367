//! Describes the differences between two journey versions. It compares their canonical forms, so it
//! reports exactly the changes that affect behavior.

use std::collections::{BTreeMap, BTreeSet};

use journey_types::Value;

use crate::document::journey::canonical;
use crate::plan::Plan;
use crate::plan::graph::JourneyGraph;

/// One sentence for each difference; empty if the versions behave the same.
#[must_use]
pub fn differences(before: &Plan, after: &Plan) -> Vec<String> {
    let [mut old, mut new] = [before, after].map(|plan| fields_of(Some(canonical(plan))));
    let [old_steps, new_steps] = [&mut old, &mut new].map(|it| {
        // `migrate` describes how instances reach the version, not its behavior.
        it.remove("migrate");
        fields_of(it.remove("steps"))
    });
    let mut found = Vec::new();
    compare("", &Value::Map(old), &Value::Map(new), &mut found);
    for step in JourneyGraph::of(after).steps {
        let id = step.id.as_str();
        let Some((old, new)) = old_steps.get(id).zip(new_steps.get(id)) else {
            found.push(format!("step {id} is new: {}", step.text));
            continue;
        };
        let mut within = Vec::new();
        compare("", &written(old), &written(new), &mut within);
        found.extend(within.iter().map(|it| format!("step {id}: {it}")));
    }
    let gone = old_steps.keys().filter(|id| !new_steps.contains_key(*id));
    found.extend(gone.map(|id| format!("step {id} is removed")));
    found
}

fn fields_of(value: Option<Value>) -> BTreeMap<String, Value> {
    let Some(Value::Map(fields)) = value else {
        return BTreeMap::new();
    };
    fields
}

/// A step without the `refused` that only repeats its `next`.
fn written(step: &Value) -> Value {
    let mut fields = fields_of(Some(step.clone()));
    if fields.get("refused") == fields.get("next") {
        fields.remove("refused");
    }
    Value::Map(fields)
}

fn compare(place: &str, old: &Value, new: &Value, found: &mut Vec<String>) {
    let below = |name: &str| format!("{place} {name}").trim_start().to_owned();
    let are_rules = |items: &[Value]| items.iter().all(|it| matches!(it, Value::Map(_)));
    match (old, new) {
        _ if old == new => {}
        (Value::Map(old), Value::Map(new)) => {
            for name in old.keys().chain(new.keys()).collect::<BTreeSet<_>>() {
                let place = below(name);
                match (old.get(name), new.get(name)) {
                    (Some(old), Some(new)) => compare(&place, old, new, found),
                    (_, Some(new)) => found.push(format!("{place} is new: {}", shown(new))),
                    (_, None) => found.push(format!("{place} is removed")),
                }
            }
        }
        (Value::List(old), Value::List(new)) if old.len() == new.len() && are_rules(old) => {
            for (number, (old, new)) in (1..).zip(old.iter().zip(new)) {
                compare(&below(&format!("#{number}")), old, new, found);
            }
        }
        _ => found.push(format!(
            "{place} changes from {} to {}",
            shown(old),
            shown(new)
        )),
    }
}

/// Formats a value as an author would write it.
fn shown(value: &Value) -> String {
    if let Value::Map(fields) = value {
        let fields = fields
            .iter()
            .map(|(name, it)| format!("{name}: {}", shown(it)));
        format!("{{ {} }}", fields.collect::<Vec<_>>().join(", "))
    } else if let Value::List(items) = value {
        format!(
            "[{}]",
            items.iter().map(shown).collect::<Vec<_>>().join(", ")
        )
    } else {
        value
            .as_text()
            .map_or_else(|| value.to_string(), str::to_owned)
    }
}
