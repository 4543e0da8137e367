//! Conversions between JSON and protobuf messages.

use journey_proto::v1 as wire;
use prost::Message as _;
use prost_reflect::{DescriptorPool, MessageDescriptor};
use serde_json::json;

use super::{STRUCT, VALUE, companion_of, from_json, message_in, to_json};

fn pool() -> DescriptorPool {
    DescriptorPool::decode(journey_proto::DESCRIPTORS).unwrap()
}

fn descriptor(name: &str) -> MessageDescriptor {
    let name = format!("journey.v1.{name}");
    pool().get_message_by_name(&name).unwrap()
}

fn encode(name: &str, text: &str) -> Result<Vec<u8>, String> {
    let json = journey_types::read_json(text).unwrap();
    from_json(&descriptor(name), json).map_err(|status| status.message().to_owned())
}

#[test]
fn every_field_with_user_data_has_a_companion() {
    let pool = pool();
    let messages = pool.all_messages();
    for message in messages.filter(|it| it.package_name() == "journey.v1") {
        for field in message.fields() {
            let inner = message_in(&field);
            let has_user_data = inner.is_some_and(|it| [STRUCT, VALUE].contains(&it.full_name()));
            let has_companion = companion_of(&field).is_some();
            assert_eq!(has_companion, has_user_data, "{}", field.full_name());
        }
    }
}

#[test]
fn user_data_keeps_every_digit_in_both_directions() {
    let exact = r#"{"id":9007199254740993,"share":0.30000000000000004}"#;
    let request = format!(r#"{{"events":[{{"customer_id":"ann","properties":{exact}}}]}}"#);
    let encoded = encode("IngestRequest", &request).unwrap();
    let event = &wire::IngestRequest::decode(&*encoded).unwrap().events[0];
    assert_eq!(
        (&*event.customer_id, &*event.properties_json),
        ("ann", exact)
    );
    assert_eq!(event.properties, None);

    let json = to_json(&descriptor("IngestRequest"), &encoded).unwrap();
    assert_eq!(json["events"][0]["properties"].to_string(), exact);
    assert_eq!(json["events"][0]["propertiesJson"], exact);
}

#[test]
fn a_companion_that_is_set_takes_precedence() {
    for (request, expected) in [
        (r#"{"answer":[1],"answerJson":"2"}"#, "2"),
        (r#"{"answer":[1],"answer_json":"2"}"#, "2"),
        (r#"{"answer":[1],"answer_json":""}"#, "[1]"),
    ] {
        let encoded = encode("Outcome", request).unwrap();
        let outcome = wire::Outcome::decode(&*encoded).unwrap();
        assert_eq!(outcome.answer_json, expected, "{request}");
    }
}

#[test]
fn a_64_bit_integer_is_read_from_a_number_or_a_string_and_written_as_a_string() {
    for after in ["18446744073709551615", "\"18446744073709551615\""] {
        let encoded = encode("ListAuditRequest", &format!(r#"{{"after":{after}}}"#)).unwrap();
        let json = to_json(&descriptor("ListAuditRequest"), &encoded).unwrap();
        assert_eq!(json, json!({ "after": "18446744073709551615" }));
    }
}

#[test]
fn an_error_names_the_field() {
    for (request, expected) in [
        (r#"{"events":[{},{"name":7}]}"#, "events[1].name: "),
        (
            r#"{"events":[{"properties":[]}]}"#,
            "events[0].properties: ",
        ),
        (
            r#"{"events":[{"occurredAt":"now"}]}"#,
            "events[0].occurredAt: ",
        ),
        (r#"{"evnets":[]}"#, "'evnets'"),
        ("[]", "request: "),
    ] {
        let message = encode("IngestRequest", request).unwrap_err();
        assert!(message.contains(expected), "{message}");
    }
}
