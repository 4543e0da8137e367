//! Converts wire messages to domain types, with errors that name the field. `journey-wire` converts
//! the values.

use std::collections::BTreeMap;

use journey_proto::v1 as wire;
use journey_types::{
    ANONYMOUS_ID, CustomerEvent, CustomerId, CustomerKey, DEFAULT_SOURCE, EffectId, EffectKey,
    EffectOrigin, EventId, EventName, EventRefused, Generation, JOINING_EVENTS, SourceName,
    Timestamp, Value, WorkspaceId, json_of_map, normalize_names,
};
use journey_wire::{read_map, timestamp_from_wire};

use crate::error::ServerError;
use crate::limits::EXACT_TEXT_SIZE_BYTES_MAX;

/// The reason code and message for a rejected event of a batch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EventFault {
    /// Such as `customer_id_invalid`, `occurred_before_1970`.
    pub code: &'static str,
    /// The cause and the fix.
    pub message: String,
}

fn fault<E: std::fmt::Display>(code: &'static str) -> impl Fn(E) -> EventFault {
    move |error| EventFault {
        code,
        message: error.to_string(),
    }
}

/// Parses and validates an event. The workspace and source default to `default`, and the event time
/// to `received_at`.
///
/// # Errors
/// The first fault, with its code.
pub fn event_from_wire(
    event: wire::CustomerEvent,
    received_at: Timestamp,
) -> Result<CustomerEvent, EventFault> {
    event_from_parts(event, BTreeMap::new(), received_at)
}

/// Like [`event_from_wire`]. Unless `parsed` is empty, it saves parsing the event's properties.
pub(crate) fn event_from_parts(
    mut event: wire::CustomerEvent,
    parsed: BTreeMap<String, Value>,
    received_at: Timestamp,
) -> Result<CustomerEvent, EventFault> {
    let (customer, anonymous_id) = event_customer(&mut event)?;
    let source = if event.source.is_empty() {
        DEFAULT_SOURCE
    } else {
        &event.source
    };
    let occurred_at = match &event.occurred_at {
        None => received_at,
        Some(instant) if instant.seconds < 0 => {
            return Err(refusal(&EventRefused::BeforeEpoch));
        }
        Some(instant) => match timestamp_from_wire(instant) {
            Timestamp::EPOCH => return Err(refusal(&EventRefused::Unset)),
            occurred_at => occurred_at,
        },
    };
    let properties = if parsed.is_empty() {
        read_map(event.properties, &event.properties_json)
    } else {
        Ok(parsed)
    };
    let mut properties = properties.map_err(|wrong| EventFault {
        code: "properties_json_invalid",
        message: format!("properties_json {wrong}"),
    })?;
    normalize_names(&mut properties);
    properties.extend(anonymous_id.map(|id| (ANONYMOUS_ID.to_owned(), Value::Text(id))));
    let optional = |text: String| (!text.is_empty()).then_some(text);
    let event = CustomerEvent {
        customer,
        source: SourceName::new(source).map_err(fault("source_invalid"))?,
        id: EventId::new(&event.id).map_err(fault("event_id_invalid"))?,
        name: EventName::new(&event.name).map_err(fault("event_name_invalid"))?,
        occurred_at,
        channel: optional(event.channel),
        device: optional(event.device),
        properties,
    };
    event
        .validate(received_at)
        .map_err(|refused| refusal(&refused))?;
    Ok(event)
}

/// Determines the event's customer from its customer ID or anonymous ID. Only an event that links
/// identities may have both, and its anonymous ID then becomes a property.
fn event_customer(
    event: &mut wire::CustomerEvent,
) -> Result<(CustomerKey, Option<String>), EventFault> {
    let anonymous_id = std::mem::take(&mut event.anonymous_id);
    if anonymous_id.is_empty() {
        if event.customer_id.is_empty() {
            return Err(EventFault {
                code: "customer_id_invalid",
                message: "the event has neither a customer_id nor an anonymous_id".to_owned(),
            });
        }
        let customer = customer_key(&event.workspace, &event.customer_id);
        let customer = customer.map_err(fault("customer_id_invalid"))?;
        return Ok((customer, None));
    }
    let anonymous = CustomerId::anonymous(&anonymous_id).map_err(fault("anonymous_id_invalid"))?;
    if event.customer_id.is_empty() {
        let customer = customer_key(&event.workspace, anonymous.as_str());
        let customer = customer.map_err(fault("customer_id_invalid"))?;
        return Ok((customer, None));
    }
    if !JOINING_EVENTS.contains(&event.name.as_str()) {
        return Err(EventFault {
            code: "two_customers",
            message: "the event has both customer_id and anonymous_id; only `identify`, `alias` and `login` link two ids, and every other event takes one".to_owned(),
        });
    }
    let customer = customer_key(&event.workspace, &event.customer_id);
    let customer = customer.map_err(fault("customer_id_invalid"))?;
    Ok((customer, Some(anonymous_id)))
}

fn refusal(refused: &EventRefused) -> EventFault {
    // The API has one code for both fields.
    let is_long_field = matches!(
        refused,
        EventRefused::ChannelTooLong { .. } | EventRefused::DeviceTooLong { .. }
    );
    let code = if is_long_field {
        "field_too_long"
    } else {
        refused.code()
    };
    EventFault {
        code,
        message: refused.to_string(),
    }
}

/// Parses a customer key. An empty workspace means `default`.
///
/// # Errors
/// When either ID is invalid.
pub fn customer_key(
    workspace: &str,
    customer_id: &str,
) -> Result<CustomerKey, journey_types::InvalidId> {
    Ok(CustomerKey {
        workspace: workspace_id(workspace)?,
        customer: CustomerId::new(customer_id)?,
    })
}

/// A workspace from its text; empty means `default`.
///
/// # Errors
/// When the ID is invalid.
pub fn workspace_id(text: &str) -> Result<WorkspaceId, journey_types::InvalidId> {
    if text.is_empty() {
        Ok(WorkspaceId::default_workspace())
    } else {
        WorkspaceId::new(text)
    }
}

/// [`customer_key`] for the request of a unary call.
///
/// # Errors
/// [`ServerError::Invalid`] naming `customer_id`.
pub fn requested_customer(workspace: &str, customer_id: &str) -> Result<CustomerKey, ServerError> {
    customer_key(workspace, customer_id)
        .map_err(|error| ServerError::invalid("customer_id", error.to_string()))
}

/// The exact JSON text that accompanies a `Struct` in a response. Empty if it would be too large.
#[must_use]
pub fn exact_text(values: &BTreeMap<String, Value>) -> String {
    let text = json_of_map(values);
    if text.len() <= EXACT_TEXT_SIZE_BYTES_MAX {
        text
    } else {
        String::new()
    }
}

/// An exact sum in units of 10⁻⁹ as decimal text without trailing zeros, such as `1234.56`.
#[must_use]
pub fn decimal_text(nanos: i128) -> String {
    const UNIT: u128 = 1_000_000_000;
    let (whole, fraction) = (nanos.unsigned_abs() / UNIT, nanos.unsigned_abs() % UNIT);
    let sign = if nanos < 0 { "-" } else { "" };
    if fraction == 0 {
        return format!("{sign}{whole}");
    }
    let digits = format!("{fraction:09}");
    format!("{sign}{whole}.{}", digits.trim_end_matches('0'))
}

/// The ID of a dead-lettered or quarantined item: its effect ID, or an ID in the same format.
pub fn id_text(
    origin: EffectOrigin,
    customer: &CustomerKey,
    generation: Generation,
    key: impl Into<EffectKey>,
) -> String {
    let key = key.into();
    let id = EffectId {
        origin,
        customer: customer.clone(),
        generation,
        sequence: key.sequence,
        ordinal: key.origin.into(),
    };
    id.to_string()
}

#[cfg(test)]
mod tests;
