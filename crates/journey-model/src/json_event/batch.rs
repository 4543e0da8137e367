//! Several events in one JSON value: a list, as in exports and CloudEvents, or a Segment batch.

use journey_types::Value;

use super::segment;

/// The list in a batch.
const BATCH: &str = "batch";
/// Batch-level fields that each call inherits unless it sets them.
const SHARED: [&str; 4] = ["sentAt", "receivedAt", "context", "channel"];

/// The events in a value, in order. Anything but a list or a batch is a single event.
pub(super) fn events_in(value: Value) -> Vec<Value> {
    match value {
        Value::List(values) => values.into_iter().flat_map(calls).collect(),
        single => calls(single),
    }
}

/// The calls of a batch, each with the inherited batch-level fields.
fn calls(value: Value) -> Vec<Value> {
    let Value::Map(mut fields) = value else {
        return vec![value];
    };
    match fields.remove(BATCH) {
        Some(Value::List(mut calls)) => {
            for call in &mut calls {
                for name in SHARED {
                    share(call, name, fields.get(name));
                }
            }
            calls
        }
        Some(other) => {
            fields.insert(BATCH.to_owned(), other);
            vec![Value::Map(fields)]
        }
        None => vec![Value::Map(fields)],
    }
}

fn share(call: &mut Value, name: &str, shared: Option<&Value>) {
    if let (Value::Map(call), Some(shared)) = (call, shared)
        && segment::MARKERS
            .iter()
            .any(|marker| call.contains_key(*marker))
        && matches!(call.get(name), None | Some(Value::Null))
    {
        call.insert(name.to_owned(), shared.clone());
    }
}
