//! The JSON form of an outbound stream record, which webhooks and `journeyctl` share.

use journey_proto::v1 as wire;
use journey_types::{Value, json_of_map};

use crate::exact::read_map;
use crate::instant::timestamp_from_wire;
use crate::value::map_from_struct;

/// The type of the record that reports missing records.
pub const STREAM_GAP: &str = "stream_gap";

/// Writes a record as one line of JSON.
#[must_use]
pub fn stream_record_json(record: wire::StreamRecord) -> String {
    let recorded_at = timestamp_from_wire(&record.recorded_at.unwrap_or_default());
    let exact = read_map(None, &record.data_json).ok();
    let exact = exact.filter(|it| !it.is_empty());
    let data = exact.unwrap_or_else(|| map_from_struct(record.data.unwrap_or_default()));
    let fields = [
        ("id", Value::Text(record.id)),
        ("type", Value::Text(record.r#type)),
        ("workspace", Value::Text(record.workspace)),
        ("customer_id", Value::Text(record.customer_id)),
        ("sequence", Value::Int(record.sequence.cast_signed())),
        ("recorded_at", Value::Text(recorded_at.to_string())),
        ("data", Value::Map(data)),
    ];
    json_of_map(&fields.map(|(name, value)| (name.to_owned(), value)).into())
}
