//! Instance keys, which distinguish a customer's instances of one journey.

use journey_types::Value;

use crate::kernel::limits::KEY_SIZE_BYTES_MAX;

/// Converts an integer, a boolean or a string of 1 to 256 bytes to a key. Keys are strings, so 42
/// and "42" are equal. Returns `None` for any other value.
pub(in crate::journeys) fn of_value(value: Value) -> Option<String> {
    let key = match value.simplified() {
        Value::Int(number) => number.to_string(),
        Value::Bool(flag) => flag.to_string(),
        Value::Text(text) => text,
        Value::Null | Value::Double(_) | Value::Time(_) | Value::List(_) | Value::Map(_) => {
            return None;
        }
    };
    (1..=KEY_SIZE_BYTES_MAX).contains(&key.len()).then_some(key)
}
