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
    /// The type in the path, and `None` for a batch.
    pub(super) call_type: Option<&'static str>,
    pub(super) calls: Vec<Value>,
    /// Default fields for each call.
    pub(super) shared: BTreeMap<String, Value>,
}

impl Payload {
    /// Reserves the memory of the parsed values, and then parses the body.
    pub(super) fn parse(
        bytes: Vec<u8>,
        call_type: Option<&'static str>,
        reservation: &mut Reservation,
    ) -> Result<Self, HttpError> {
        let mut fields = parse_object(bytes, reservation)?;
        let key_text = fields.get("writeKey").and_then(Value::as_text);
        let key_text = key_text.map(str::to_owned);
        if let Some(call_type) = call_type {
            return Ok(Self {
                key_text,
                call_type: Some(call_type),
                calls: vec![Value::Map(fields)],
                shared: [("type".to_owned(), Value::text(call_type))].into(),
            });
        }
        let Some(Value::List(calls)) = fields.remove("batch") else {
            let message = "the body lacks `batch`, the list of calls; send a single call to a path \
                           such as /v1/track";
            return Err(HttpError::invalid("missing_field", message));
        };
        check_batch_size(calls.len())?;
        fields.retain(|name, _| SHARED.contains(&name.as_str()));
        let copy_size_bytes = parsed_size_bytes(json_of_map(&fields).as_bytes());
        reservation.grow(copy_size_bytes.saturating_mul(calls.len()))?;
        Ok(Self {
            key_text,
            call_type,
            calls,
            shared: fields,
        })
    }
}

/// As [`parse_json`], for a body that must be an object.
pub(super) fn parse_object(
    bytes: Vec<u8>,
    reservation: &mut Reservation,
) -> Result<BTreeMap<String, Value>, HttpError> {
    let value = parse_json(bytes, reservation)?;
    let kind = value.kind();
    let Value::Map(fields) = value else {
        return Err(not_json(&format!("found {kind}")));
    };
    Ok(fields)
}

/// Reserves the memory of the parsed values, and then parses a body as JSON.
pub(crate) fn parse_json(
    mut bytes: Vec<u8>,
    reservation: &mut Reservation,
) -> Result<Value, HttpError> {
    reservation.grow(parsed_size_bytes(&bytes))?;
    replace_unpaired_surrogates(&mut bytes);
    let text = str::from_utf8(&bytes).map_err(|error| not_json(&error.to_string()))?;
    let value = read_json(text.trim_start_matches('\u{feff}'));
    value.map_err(|fault| not_json(&fault.to_string()))
}

/// Parses the calls of a body that [`Payload::parse`] has accepted. Its reservation still applies.
pub(super) fn parse_calls_again(mut bytes: Vec<u8>, is_batch: bool) -> Option<Vec<Value>> {
    replace_unpaired_surrogates(&mut bytes);
    let text = str::from_utf8(&bytes).ok()?;
    let mut body = read_json(text.trim_start_matches('\u{feff}')).ok()?;
    if is_batch
        && let Value::Map(fields) = &mut body
        && let Some(Value::List(calls)) = fields.remove("batch")
    {
        return Some(calls);
    }
    Some(vec![body])
}

fn not_json(cause: &str) -> HttpError {
    let message = format!("the body must be a JSON object in UTF-8: {cause}");
    HttpError::invalid("not_json", message)
}

pub(super) fn check_batch_size(n_calls: usize) -> Result<(), HttpError> {
    if n_calls <= BATCH_CALLS_MAX {
        return Ok(());
    }
    Err(HttpError::too_large(format!(
        "the batch has {n_calls} calls, and at most {BATCH_CALLS_MAX} are allowed; send smaller batches"
    )))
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
