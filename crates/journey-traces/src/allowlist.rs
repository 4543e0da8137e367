//! The parts of a span that may leave the node.

use opentelemetry::trace::Status;
use opentelemetry::{KeyValue, Value};
use opentelemetry_sdk::trace::{SpanData, SpanEvents, SpanLinks};

/// Exported fields that hold names. Never add a customer ID, or an effect ID, which contains one.
const TEXT_FIELDS: [&str; 5] = ["class", "code", "connector", "op", "request_id"];
/// Exported fields that hold unsigned integers.
const INTEGER_FIELDS: [&str; 6] = [
    "attempt",
    "n_events",
    "partition_id",
    "proposal_id",
    "size_bytes",
    "worker_id",
];

/// Removes everything that could contain personal data: other fields, events, links and the status.
pub(crate) fn redact(span: SpanData) -> SpanData {
    // Every field is named, so that one added by the SDK is a compile error instead of a leak.
    SpanData {
        span_context: span.span_context,
        parent_span_id: span.parent_span_id,
        parent_span_is_remote: span.parent_span_is_remote,
        span_kind: span.span_kind,
        name: span.name,
        start_time: span.start_time,
        end_time: span.end_time,
        instrumentation_scope: span.instrumentation_scope,
        attributes: span.attributes.into_iter().filter_map(allowed).collect(),
        dropped_attributes_count: 0,
        events: SpanEvents::default(),
        links: SpanLinks::default(),
        status: Status::Unset,
    }
}

fn allowed(mut attribute: KeyValue) -> Option<KeyValue> {
    let key = attribute.key.as_str();
    if !INTEGER_FIELDS.contains(&key) {
        return TEXT_FIELDS.contains(&key).then_some(attribute);
    }
    // `tracing-opentelemetry` records unsigned integers as text.
    if let Value::String(text) = &attribute.value
        && let Ok(number) = text.as_str().parse::<u64>()
    {
        attribute.value = Value::I64(i64::try_from(number).unwrap_or(i64::MAX));
    }
    Some(attribute)
}
