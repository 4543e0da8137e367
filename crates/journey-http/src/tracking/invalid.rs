//! Records the calls that are rejected before ingestion, as their sender wrote them.

use journey_proto::v1 as wire;
use journey_types::{PREVIOUS_ID, Value, json_of_map};

use super::payload::parse_calls_again;
use crate::backend::Backend;
use crate::caller::Caller;
use crate::error::HttpError;
use crate::submit::record_invalid;

/// Records the calls at the given indexes of the body. Reading a call consumes it, so the body is
/// parsed again. That is faster than a copy of every valid call.
pub(super) fn record_calls(
    backend: &Backend,
    caller: &Caller,
    body: Vec<u8>,
    call_type: Option<&str>,
    rejected: &[(usize, HttpError)],
) {
    if rejected.is_empty() {
        return;
    }
    let mut calls = parse_calls_again(body, call_type.is_none()).unwrap_or_default();
    let sender = caller.sender();
    for (index, error) in rejected {
        let call = calls
            .get_mut(*index)
            .map(std::mem::take)
            .unwrap_or_default();
        let text = |name: &str| match call.field(name) {
            Some(Value::Text(text)) => Some(text.clone()),
            other => Some(other?.as_integer()?.to_string()),
        };
        let name = text("event").or_else(|| text("type"));
        // An erasure of the previous id must also find the call.
        let previous = text("previousId").map(|id| (PREVIOUS_ID.to_owned(), Value::Text(id)));
        let known = wire::CustomerEvent {
            workspace: caller.defaults.workspace.to_string(),
            source: caller.defaults.source.to_string(),
            customer_id: text("userId").unwrap_or_default(),
            anonymous_id: text("anonymousId").unwrap_or_default(),
            id: text("messageId").unwrap_or_default(),
            name: name.or(call_type.map(str::to_owned)).unwrap_or_default(),
            properties_json: json_of_map(&previous.into_iter().collect()),
            ..Default::default()
        };
        record_invalid(backend, &sender, known, Some(call), error);
    }
}
