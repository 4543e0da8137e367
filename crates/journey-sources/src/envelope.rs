//! Removes the envelopes that producers put around an event: Confluent's schema ID, Kafka Connect's
//! `schema` and `payload`, Debezium's change event, and CloudEvents in binary mode.

use std::borrow::Cow;
use std::collections::BTreeMap;

use bytes::Bytes;
use journey_model::LineProblem;
use journey_types::{Value, json_of_map, read_json};

/// Size of Confluent's prefix: a zero byte and a schema ID.
const CONFLUENT_PREFIX_SIZE_BYTES: usize = 5;
/// The column that holds the event in Debezium's outbox table, and in the manual's.
const EVENT_COLUMNS: [&str; 2] = ["payload", "body"];

/// The attributes of a CloudEvent in binary mode. Empty for any other record.
#[derive(Debug, Clone, Default)]
pub(crate) struct CloudEventHeaders(BTreeMap<String, Value>);

impl CloudEventHeaders {
    /// Takes `content-type` and the headers whose names start with `prefix`, in any case.
    pub(crate) fn collect<'h>(
        prefix: &str,
        headers: impl Iterator<Item = (&'h str, Cow<'h, str>)>,
    ) -> Self {
        let attributes = headers.filter_map(|(name, value)| {
            let name = match name.to_ascii_lowercase().as_str() {
                "content-type" => "datacontenttype".to_owned(),
                other => other.strip_prefix(prefix)?.to_owned(),
            };
            Some((name, Value::text(value)))
        });
        let attributes: BTreeMap<String, Value> = attributes.collect();
        let content_type = attributes.get("datacontenttype").and_then(Value::as_text);
        let is_structured =
            content_type.is_some_and(|it| it.starts_with("application/cloudevents"));
        if attributes.contains_key("specversion") && !is_structured {
            Self(attributes)
        } else {
            Self::default()
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// Returns the content of a record without its envelopes, or `None` for a record that is meant to
/// have no event.
pub(crate) fn open(value: Bytes, headers: CloudEventHeaders) -> Result<Option<Bytes>, LineProblem> {
    let mut value = without_schema_id(value)?;
    if let Some(envelope) = json_envelope(&value) {
        value = match content_of(envelope)? {
            Value::Null => return Ok(None),
            Value::Text(text) => text.into(),
            content @ (Value::Bool(_)
            | Value::Int(_)
            | Value::Double(_)
            | Value::Time(_)
            | Value::List(_)
            | Value::Map(_)) => content.to_string().into(),
        };
    }
    if headers.is_empty() {
        return Ok(Some(value));
    }
    let mut event = headers.0;
    if !value.is_empty() {
        let data = str::from_utf8(&value)
            .ok()
            .and_then(|it| read_json(it).ok());
        let message = "`data` of the CloudEvent is not JSON; send a JSON object";
        let problem = || LineProblem::new("not_json", message).in_field("data");
        event.insert("data".to_owned(), data.ok_or_else(problem)?);
    }
    Ok(Some(json_of_map(&event).into()))
}

/// Schema IDs stay far below 2^24, so the second byte is zero too. That distinguishes the prefix
/// from UTF-16 text.
fn without_schema_id(value: Bytes) -> Result<Bytes, LineProblem> {
    let Some((&[0, 0, high, middle, low], content)) =
        value.split_first_chunk::<CONFLUENT_PREFIX_SIZE_BYTES>()
    else {
        return Ok(value);
    };
    let is_json = matches!(content.trim_ascii_start(), [b'{' | b'[' | b'"', ..]);
    if is_json && str::from_utf8(content).is_ok() {
        return Ok(value.slice(CONFLUENT_PREFIX_SIZE_BYTES..));
    }
    let id = u32::from_be_bytes([0, high, middle, low]);
    let message = format!(
        "the record with schema ID {id} is not JSON, and Avro and Protobuf are \
         not supported; use the JSON Schema serializer"
    );
    Err(LineProblem::new("avro_or_protobuf", message))
}

/// Returns the record as JSON if it is an envelope. Most other records are not parsed here.
fn json_envelope(value: &[u8]) -> Option<Value> {
    let text = str::from_utf8(value).ok()?.trim_start();
    // Without schemas, Kafka Connect writes a text column as a JSON string.
    let is_string = text.starts_with("\"{") || text.starts_with("\"[");
    if !is_string && !text.contains("\"payload\"") && !text.contains("\"op\"") {
        return None;
    }
    let json = read_json(text).ok()?;
    (is_string || is_connect_record(&json) || change_operation(&json).is_some()).then_some(json)
}

fn is_connect_record(json: &Value) -> bool {
    matches!(json, Value::Map(fields) if fields.keys().eq(["payload", "schema"]))
}

/// The `op` of a Debezium change event.
fn change_operation(json: &Value) -> Option<&str> {
    json.field("source")?.field("connector")?;
    json.field("op")?.as_text()
}

/// `Null` means that there is no event.
fn content_of(mut json: Value) -> Result<Value, LineProblem> {
    if is_connect_record(&json) {
        json = json.field("payload").cloned().unwrap_or_default();
    }
    match change_operation(&json) {
        None => Ok(json),
        // An insert, or a row of the initial snapshot.
        Some("c" | "r") => {
            let row = json.field("after").filter(|it| **it != Value::Null);
            let row = row.ok_or_else(|| {
                LineProblem::new("no_event", "the Debezium change event has no `after`")
            })?;
            let mut columns = EVENT_COLUMNS.iter().filter_map(|name| row.field(name));
            Ok(columns
                .find(|it| **it != Value::Null)
                .unwrap_or(row)
                .clone())
        }
        // Deletes and truncations are the cleanup of an outbox table.
        Some("d" | "t") => Ok(Value::Null),
        Some(_) => Err(LineProblem::new(
            "not_an_insert",
            "only inserted rows are read from Debezium change events; insert a \
             new row for each event",
        )),
    }
}

#[cfg(test)]
mod tests;
