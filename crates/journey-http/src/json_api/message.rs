//! Converts between JSON and encoded messages by the protobuf JSON mapping.
//!
//! A `google.protobuf.Struct` or `Value` rounds large integers, so each such field has a companion
//! with the exact JSON text, such as `properties_json`. User data always travels in the companion.

use journey_node::error::ServerError;
use journey_types::{Value, read_json};
use prost::Message as _;
use prost_reflect::{DynamicMessage, FieldDescriptor, Kind, MessageDescriptor, SerializeOptions};
use serde_json::Value as Json;
use serde_path_to_error::{Deserializer, Track};
use tonic::Status;

use crate::limits::MESSAGE_SIZE_BYTES_MAX;

pub(super) const STRUCT: &str = "google.protobuf.Struct";
pub(super) const VALUE: &str = "google.protobuf.Value";

/// Encodes a request.
pub(super) fn from_json(
    descriptor: &MessageDescriptor,
    mut json: Value,
) -> Result<Vec<u8>, Status> {
    move_to_companions(descriptor, &mut json);
    let json = serde_json::to_value(json).map_err(internal)?;
    let mut track = Track::new();
    let deserializer = Deserializer::new(json, &mut track);
    match DynamicMessage::deserialize(descriptor.clone(), deserializer) {
        Ok(message) => Ok(message.encode_to_vec()),
        Err(error) => {
            let path = track.path();
            let field = match path.iter().next() {
                Some(_) => shortened(path.to_string()),
                None => "request".to_owned(),
            };
            let (cause, name) = (shortened(error.to_string()), descriptor.name());
            let description = format!("{cause}; see {name} in /openapi.json");
            Err(ServerError::invalid(field, description).into())
        }
    }
}

/// Decodes a response. Fields with default values are included, so that scripts need no fallbacks.
pub(super) fn to_json(descriptor: &MessageDescriptor, encoded: &[u8]) -> Result<Json, Status> {
    let message = DynamicMessage::decode(descriptor.clone(), encoded).map_err(internal)?;
    let options = SerializeOptions::new().skip_default_fields(false);
    let json = message.serialize_with_options(serde_json::value::Serializer, &options);
    let mut json = json.map_err(internal)?;
    copy_from_companions(descriptor, &mut json);
    Ok(json)
}

/// Values of the wrong type stay in place, and the deserializer reports them.
fn move_to_companions(descriptor: &MessageDescriptor, json: &mut Value) {
    let Value::Map(fields) = json else {
        return;
    };
    let mut moved = Vec::new();
    for (name, value) in fields.iter_mut() {
        let field = descriptor.get_field_by_json_name(name);
        let Some(field) = field.or_else(|| descriptor.get_field_by_name(name)) else {
            continue;
        };
        let Some(inner) = message_in(&field) else {
            continue;
        };
        if let Some(companion) = companion_of(&field) {
            if inner.full_name() == VALUE || matches!(value, Value::Map(_)) {
                moved.push((name.clone(), companion));
            }
            continue;
        }
        let visit = |item: &mut Value| move_to_companions(&inner, item);
        if let Value::List(items) = value {
            items.iter_mut().for_each(visit);
        } else if !field.is_map() {
            visit(value);
        } else if let Value::Map(entries) = value {
            entries.values_mut().for_each(visit);
        }
    }
    for (name, companion) in moved {
        let value = fields.remove(&name).unwrap_or_default();
        let names = [companion.json_name(), companion.name()];
        let mut given = names.iter().filter_map(|name| fields.get(*name));
        // As with gRPC, a companion that the caller has set takes precedence.
        if given.all(|it| *it == Value::Null || it.as_text() == Some("")) {
            fields.remove(companion.name());
            let text = Value::Text(value.to_string());
            fields.insert(companion.json_name().to_owned(), text);
        }
    }
}

fn copy_from_companions(descriptor: &MessageDescriptor, json: &mut Json) {
    let Json::Object(fields) = json else {
        return;
    };
    for field in descriptor.fields() {
        if let Some(companion) = companion_of(&field) {
            let text = fields.get(companion.json_name()).and_then(Json::as_str);
            if let Some(Ok(exact)) = text.map(read_json)
                && let Ok(exact) = serde_json::to_value(exact)
            {
                fields.insert(field.json_name().to_owned(), exact);
            }
        } else if let Some(inner) = message_in(&field)
            && let Some(value) = fields.get_mut(field.json_name())
        {
            let visit = |item: &mut Json| copy_from_companions(&inner, item);
            if let Json::Array(items) = value {
                items.iter_mut().for_each(visit);
            } else if !field.is_map() {
                visit(value);
            } else if let Json::Object(entries) = value {
                entries.values_mut().for_each(visit);
            }
        }
    }
}

/// The type of a field, of its items if it is a list, or of its values if it is a map.
pub(super) fn element_kind(field: &FieldDescriptor) -> Kind {
    let kind = field.kind();
    let entry = kind.as_message().filter(|it| it.is_map_entry());
    let of_values = entry.map(|it| it.map_entry_value_field().kind());
    of_values.unwrap_or(kind)
}

fn message_in(field: &FieldDescriptor) -> Option<MessageDescriptor> {
    element_kind(field).as_message().cloned()
}

/// The field with the exact text of a `Struct` or a `Value`.
fn companion_of(field: &FieldDescriptor) -> Option<FieldDescriptor> {
    if ![STRUCT, VALUE].contains(&field.kind().as_message()?.full_name()) {
        return None;
    }
    let name = format!("{}_json", field.name());
    field.parent_message().get_field_by_name(&name)
}

fn shortened(mut text: String) -> String {
    text.truncate(text.floor_char_boundary(MESSAGE_SIZE_BYTES_MAX));
    text
}

fn internal(error: impl std::fmt::Display) -> Status {
    tracing::error!(%error, "failed to convert a message of the JSON API");
    let reason = "a message cannot be converted to JSON".to_owned();
    ServerError::Internal { reason }.into()
}

#[cfg(test)]
mod tests;
