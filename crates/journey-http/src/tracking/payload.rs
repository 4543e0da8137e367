//! Parses the JSON body of a tracking request into its calls.

use std::collections::BTreeMap;

use journey_types::{Value, json_of_map, read_json};

use crate::body::Reservation;
use crate::error::HttpError;
use crate::limits::BATCH_CALLS_MAX;

/// The fields of a batch that apply to each of its calls.
const SHARED: [&str; 3] = ["context", "sentAt", "channel"];

/// The contents of a request body.
#[derive(Debug)]
pub(super) struct Payload {
    pub(super) key_text: Option<String>,
    pub(super) calls: Vec<Value>,
    /// Default fields for each call.
    pub(super) shared: BTreeMap<String, Value>,
}

impl Payload {
    /// Reserves the memory of the parsed values, and then parses the body.
    pub(super) fn parse(
        mut bytes: Vec<u8>,
        call_type: Option<&str>,
        reservation: &mut Reservation,
    ) -> Result<Self, HttpError> {
        reservation.grow(parsed_size_bytes(&bytes))?;
        replace_unpaired_surrogates(&mut bytes);
        let not_json = |cause: &str| {
            let message = format!("the body must be a JSON object in UTF-8: {cause}");
            HttpError::invalid("not_json", message)
        };
        let text = str::from_utf8(&bytes).map_err(|error| not_json(&error.to_string()))?;
        let value = read_json(text.trim_start_matches('\u{feff}'));
        let value = value.map_err(|fault| not_json(&fault.to_string()))?;
        let kind = value.kind();
        let Value::Map(mut fields) = value else {
            return Err(not_json(&format!("found {kind}")));
        };
        let key_text = fields.get("writeKey").and_then(Value::as_text);
        let key_text = key_text.map(str::to_owned);
        if let Some(call_type) = call_type {
            return Ok(Self {
                key_text,
                calls: vec![Value::Map(fields)],
                shared: [("type".to_owned(), Value::text(call_type))].into(),
            });
        }
        let Some(Value::List(calls)) = fields.remove("batch") else {
            let message = "the body lacks `batch`, the list of calls; send a single call to a path \
                           such as /v1/track";
            return Err(HttpError::invalid("missing_field", message));
        };
        if calls.len() > BATCH_CALLS_MAX {
            return Err(HttpError::too_large(format!(
                "the batch has {} calls, and at most {BATCH_CALLS_MAX} are allowed; send smaller \
                 batches",
                calls.len()
            )));
        }
        fields.retain(|name, _| SHARED.contains(&name.as_str()));
        let copy_size_bytes = parsed_size_bytes(json_of_map(&fields).as_bytes());
        reservation.grow(copy_size_bytes.saturating_mul(calls.len()))?;
        Ok(Self {
            key_text,
            calls,
            shared: fields,
        })
    }
}

/// Estimates the memory of a JSON text as parsed values, which can be 90 times its size: the
/// smallest map allocates a whole B-tree node.
fn parsed_size_bytes(json: &[u8]) -> usize {
    let size_bytes = |byte: &u8| match byte {
        b'{' => 640,
        b'[' => 128,
        b',' => 64,
        _ => 1,
    };
    json.iter().map(size_bytes).sum()
}

/// Replaces each escaped surrogate that has no partner with U+FFFD. JavaScript produces one when it
/// truncates a text inside an emoji, and it must not cost the whole batch.
fn replace_unpaired_surrogates(json: &mut [u8]) {
    const ESCAPE_SIZE_BYTES: usize = 6;
    let unit_at = |json: &[u8], at: usize| {
        let digits = json.get(at..at + ESCAPE_SIZE_BYTES)?.strip_prefix(b"\\u")?;
        u16::from_str_radix(str::from_utf8(digits).ok()?, 16).ok()
    };
    let mut at = 0;
    while at < json.len() {
        if json[at] != b'\\' {
            at += 1;
            continue;
        }
        match (unit_at(json, at), unit_at(json, at + ESCAPE_SIZE_BYTES)) {
            (Some(0xD800..0xDC00), Some(0xDC00..0xE000)) => at += 2 * ESCAPE_SIZE_BYTES,
            (Some(0xD800..0xE000), _) => {
                json[at..at + ESCAPE_SIZE_BYTES].copy_from_slice(b"\\ufffd");
            }
            _ => at += 2,
        }
    }
}

#[cfg(test)]
mod tests;
