//! The exact text beside a `Struct` or `Value` of Google's, which know doubles only: where it is
//! there, it counts.
//!
//! Answers always carry it. A request needs it only where the other form loses something; without
//! it, what a program changes in the `Struct` before it sends it holds.

use std::collections::BTreeMap;

use journey_types::{JsonFault, Value, json_of_map, read_json};
use pbjson_types::Struct;

use crate::value::{map_from_struct, value_from_wire};

/// Why an exact text cannot be taken.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ExactFault {
    /// It is no JSON.
    #[error("is not valid JSON: {0}")]
    NotJson(#[from] JsonFault),
    /// It is something else than an object.
    #[error("is a JSON {kind}, and must be an object")]
    NotAnObject {
        /// What it is.
        kind: &'static str,
    },
}

/// The values of a `Struct` and the exact text beside it.
///
/// # Errors
/// [`ExactFault`] for a text that is no JSON object; the `Struct` is not looked at then.
pub fn read_map(
    fields: Option<Struct>,
    exact: &str,
) -> Result<BTreeMap<String, Value>, ExactFault> {
    if exact.is_empty() {
        return Ok(fields.map(map_from_struct).unwrap_or_default());
    }
    let value = read_json(exact)?;
    let kind = value.kind();
    if let Value::Map(fields) = value {
        Ok(fields)
    } else {
        Err(ExactFault::NotAnObject { kind })
    }
}

/// The value of a `google.protobuf.Value` and the exact text beside it; neither is null.
///
/// # Errors
/// [`ExactFault::NotJson`].
pub fn read_value(value: Option<pbjson_types::Value>, exact: &str) -> Result<Value, ExactFault> {
    if exact.is_empty() {
        return Ok(value.map_or(Value::Null, value_from_wire));
    }
    Ok(read_json(exact)?)
}

/// The text that a request needs beside the `Struct` of this map: empty where that says the same.
#[must_use]
pub fn exact_map(fields: &BTreeMap<String, Value>) -> String {
    if fields.values().all(Value::is_exact_without_notation) {
        String::new()
    } else {
        json_of_map(fields)
    }
}

/// The text that a request needs beside the `google.protobuf.Value` of this value: empty where that
/// says the same.
#[must_use]
pub fn exact_value(value: &Value) -> String {
    if value.is_exact_without_notation() {
        String::new()
    } else {
        value.to_string()
    }
}

#[cfg(test)]
mod tests;
