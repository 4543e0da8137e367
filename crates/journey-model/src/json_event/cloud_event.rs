//! CloudEvents 1.x in structured JSON mode.
//!
//! `id` and `source` are the idempotency key, `type` is the name, and `time` is the event time. The
//! customer is `data.customer_id`, else `data.anonymous_id`, else `subject`. Other fields of `data`
//! become properties, as do extension attributes (lower-case letters and digits, by the
//! specification). A name that occurs in both is rejected, because one value would hide the other.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use journey_expression::shortened;
use journey_types::{
    ANONYMOUS_ID, CustomerEvent, CustomerId, CustomerKey, JsonFault, Value, read_json,
};

use super::LineDefaults;
use super::fields::{LineFields, missing, parse_id};
use crate::json_event::problem::LineProblem;

/// The extension attributes for a non-default workspace and for the touchpoint.
const WORKSPACE: &str = "workspace";
const CHANNEL: &str = "channel";
const DEVICE: &str = "device";
/// The Base64 alternative to `data`.
const DATA_BASE64: &str = "data_base64";

/// Reads a CloudEvent.
pub(super) fn read(
    mut fields: LineFields,
    defaults: &LineDefaults,
) -> Result<CustomerEvent, LineProblem> {
    let version = fields.required_text("specversion")?;
    if !version.starts_with("1.") {
        let message = format!(
            "specversion `{}` is not supported; CloudEvents are read in version 1.0",
            shortened(&version)
        );
        return Err(LineProblem::new("not_supported", message));
    }
    let id = fields.required_id("id")?;
    let source = fields.required_id("source")?;
    let name = fields.required_id("type")?;
    let occurred_at = fields.time(&["time"])?;
    let subject = fields.id_text("subject")?;
    // The schema URI is not customer data, so it is dropped.
    fields.text("dataschema")?;
    let mut data = LineFields::new(data(&mut fields)?);
    let customer = customer(&mut data, subject)?;
    let workspace = fields.id(WORKSPACE)?;
    let (channel, device) = (fields.text(CHANNEL)?, fields.text(DEVICE)?);
    let mut properties = data.rest();
    for (name, value) in fields.rest() {
        if value == Value::Null {
            continue;
        }
        let is_extension = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit();
        if !name.chars().all(is_extension) {
            let message = format!(
                "`{}` is not a CloudEvents attribute (names have only lower-case letters and \
                 digits); the content of the event belongs in `data`",
                shortened(&name)
            );
            return Err(LineProblem::new("unknown_field", message));
        }
        if properties.contains_key(&name) {
            let message = format!("`{name}` is both an extension attribute and a field of `data`");
            return Err(LineProblem::new("ambiguous_field", message).in_field(&name));
        }
        properties.insert(name, value);
    }
    Ok(CustomerEvent {
        customer: CustomerKey {
            workspace: workspace.unwrap_or_else(|| defaults.workspace.clone()),
            customer,
        },
        source,
        id,
        name,
        occurred_at,
        channel,
        device,
        properties,
    })
}

/// The payload, which must be JSON, either inline or in Base64.
fn data(fields: &mut LineFields) -> Result<BTreeMap<String, Value>, LineProblem> {
    if let Some(kind) = fields.text("datacontenttype")?
        && !is_json(&kind)
    {
        let message = format!(
            "datacontenttype `{}` is not supported; send `data` as a JSON object (`application/json`)",
            shortened(&kind)
        );
        return Err(LineProblem::new("not_supported", message));
    }
    let Some(bytes) = fields.text(DATA_BASE64)? else {
        return fields.map("data");
    };
    if fields.has("data") {
        let message = "the event has both `data` and `data_base64`; use only one of them";
        return Err(LineProblem::new("ambiguous_field", message).in_field("data"));
    }
    let not_json = |reason: String| {
        let message = format!("`{DATA_BASE64}` does not contain a JSON object: {reason}");
        LineProblem::new("not_supported", message)
    };
    let bytes = STANDARD.decode(bytes.trim());
    let bytes = bytes.map_err(|error| not_json(error.to_string()))?;
    let text = String::from_utf8(bytes).map_err(|_| not_json("it is not UTF-8 text".to_owned()))?;
    match read_json(&text).map_err(|fault: JsonFault| not_json(fault.to_string()))? {
        Value::Map(data) => Ok(data),
        other => Err(not_json(format!("found {}", other.kind()))),
    }
}

/// Whether a media type has a JSON subtype. Parameters are ignored.
fn is_json(kind: &str) -> bool {
    let media = kind.split(';').next().unwrap_or_default().trim();
    let media = media.to_ascii_lowercase();
    let subtype = media.split_once('/').map_or("", |(_, subtype)| subtype);
    subtype == "json" || subtype.ends_with("+json")
}

fn customer(data: &mut LineFields, subject: Option<String>) -> Result<CustomerId, LineProblem> {
    if let Some(customer_id) = data.id("customer_id")? {
        return Ok(customer_id);
    }
    if let Some(anonymous) = data.anonymous(ANONYMOUS_ID)? {
        return Ok(anonymous);
    }
    let subject = subject.ok_or_else(|| {
        let mut problem = missing("subject");
        problem.message +=
            ", which names the customer (or `data.customer_id`, `data.anonymous_id`)";
        problem
    })?;
    parse_id("subject", &subject)
}
