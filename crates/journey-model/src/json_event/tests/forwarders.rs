//! The same event in the formats of different SDKs, forwarders and exports.

use journey_types::Value;

use super::{read, read_event_line, reader, refused, segment};

/// Each event of a text as its customer and id, or its error.
fn read_all(text: &str) -> Vec<String> {
    let events = reader().read(text).unwrap();
    let show = |event: Result<journey_types::CustomerEvent, _>| match event {
        Ok(event) => format!("{} {}", event.customer.customer, event.id),
        Err(problem) => crate::LineProblem::to_string(&problem),
    };
    events.into_iter().map(show).collect()
}

#[test]
fn traits_of_identify_may_be_in_the_context() {
    for (rest, expected) in [
        (
            r#""context":{"traits":{"plan":"gold"},"library":{"name":"http"}}"#,
            r#"{"plan":"gold"}"#,
        ),
        (
            r#""traits":{"plan":"pro"},"context":{"traits":{"plan":"gold","city":"Ulm"}}"#,
            r#"{"city":"Ulm","plan":"pro"}"#,
        ),
        (
            r#""traits":null,"context":{"traits":{"anonymousId":"x","userId":"u","age":7}}"#,
            r#"{"age":7}"#,
        ),
        (r#""traits":[],"context":[]"#, "{}"),
        (r#""context":{"traits":[]}"#, "{}"),
    ] {
        let line = segment("identify", &format!(r#""userId":"u",{rest}"#));
        assert_eq!(read(&line), format!("shop/u identify {expected}"));
    }
    // Traits describe the customer, so they do not become top-level event properties.
    let line = r#""userId":"u","event":"e","context":{"traits":{"plan":"gold"}}"#;
    assert_eq!(
        read(&segment("track", line)),
        r#"shop/u e {"context":{"traits":{"plan":"gold"}}}"#
    );
}

#[test]
fn empty_lists_of_php_are_empty_objects() {
    for (call, rest) in [
        ("track", r#""event":"e","properties":[]"#),
        ("page", r#""properties":[],"context":[],"integrations":[]"#),
        ("group", r#""groupId":"g","traits":[]"#),
    ] {
        let line = segment(call, &format!(r#""userId":"u",{rest}"#));
        read_event_line(&line.replacen(r#""integrations":{"All":true},"#, "", 1)).unwrap();
    }
}

#[test]
fn numeric_ids_are_converted_to_text() {
    for (line, expected) in [
        (
            segment("track", r#""userId":3146,"anonymousId":7,"event":"e""#),
            r#"shop/3146 e {"anonymous_id":"7"}"#,
        ),
        (
            segment("group", r#""anonymousId":1795292668348461057,"groupId":12"#),
            r#"shop/anonymous:1795292668348461057 group {"group_id":"12","traits":{}}"#,
        ),
        (
            segment("alias", r#""userId":18446744073709551617,"previousId":1"#),
            r#"shop/18446744073709551617 alias {"previous_id":"1"}"#,
        ),
        (
            r#"{"customer_id":7,"id":8,"name":"e","occurred_at":"2026-01-05T09:00:00Z"}"#.into(),
            "shop/7 e {}",
        ),
        (
            r#"{"anonymous_id":7,"id":8,"name":"e","occurred_at":"2026-01-05T09:00:00Z"}"#.into(),
            "shop/anonymous:7 e {}",
        ),
    ] {
        assert_eq!(read(&line), expected);
    }
    let device = r#""userId":"u","event":"e","context":{"device":{"id":5}}"#;
    let event = read_event_line(&segment("track", device).replace("\"m1\"", "42")).unwrap();
    assert_eq!(
        (event.id.as_str(), event.device.as_deref()),
        ("42", Some("5"))
    );
}

#[test]
fn the_channel_may_be_in_the_context() {
    for (rest, expected) in [
        (r#""context":{"channel":"mobile"}"#, Some("mobile")),
        (
            r#""channel":"web","context":{"channel":"mobile"}"#,
            Some("web"),
        ),
        (r#""channel":null,"context":{"channel":null}"#, None),
    ] {
        let line = segment("track", &format!(r#""userId":"u","event":"e",{rest}"#));
        let event = read_event_line(&line).unwrap();
        assert_eq!(event.channel.as_deref(), expected);
    }
}

#[test]
fn a_device_with_a_wrong_clock_is_corrected() {
    let at = |times: &str| {
        let line =
            format!(r#"{{"type":"track","userId":"u","messageId":"m","event":"e",{times}}}"#);
        read_event_line(&line).unwrap().occurred_at.to_string()
    };
    // 27 hours behind, and sent 10 s after the event.
    let (sent, received) = (
        r#""sentAt":"2026-01-04T09:00:10Z""#,
        r#""receivedAt":"2026-01-05T12:00:10Z""#,
    );
    for (times, expected) in [
        (
            format!(r#""originalTimestamp":"2026-01-04T09:00:00Z",{sent},{received}"#),
            "2026-01-05T12:00:00Z",
        ),
        (
            format!(r#""timestamp":"2026-01-04T09:00:00Z",{sent},{received}"#),
            "2026-01-05T12:00:00Z",
        ),
        // Corrected already.
        (
            format!(
                r#""timestamp":"2026-01-05T11:59:59Z","originalTimestamp":"2026-01-04T09:00:00Z",{sent},{received}"#
            ),
            "2026-01-05T11:59:59Z",
        ),
        // Without `receivedAt`, the clock skew is unknown.
        (
            format!(r#""originalTimestamp":"2026-01-04T09:00:00Z",{sent}"#),
            "2026-01-04T09:00:00Z",
        ),
        (format!("{sent},{received}"), "2026-01-05T12:00:10Z"),
    ] {
        assert_eq!(at(&times), expected, "{times}");
    }
}

#[test]
fn unknown_fields_are_left_out_and_counted_by_name() {
    let mut reader = reader();
    for rest in [
        r#""tenant":"a","rudderId":"r","_x":1"#,
        r#""tenant":"b","shard":3,"empty":{},"none":null"#,
    ] {
        let line = segment("track", &format!(r#""userId":"u","event":"e",{rest}"#));
        assert!(reader.read(&line).unwrap()[0].is_ok());
    }
    assert_eq!(
        reader.ignored().to_string(),
        "`shard` (in 1 event), `tenant` (in 2 events)"
    );
    for name_idx in 0..100 {
        let rest = format!(r#""userId":"u","event":"e","f{name_idx:03}":1"#);
        assert!(reader.read(&segment("track", &rest)).unwrap()[0].is_ok());
    }
    assert!(reader.ignored().to_string().ends_with(" and 70 more"));
}

#[test]
fn lists_and_batches_hold_events() {
    let one = |id: &str| {
        format!(
            r#"{{"type":"track","userId":"u","messageId":"{id}","event":"e","timestamp":"2026-01-05T09:00:00Z"}}"#
        )
    };
    let (a, b) = (one("a"), one("b"));
    for text in [
        format!("[{a},{b}]"),
        format!(r#"{{"batch":[{a},{b}],"sentAt":"2026-01-05T09:00:02Z","writeKey":"k"}}"#),
        format!(r#"[{{"batch":[{a}]}},{{"batch":[{b}]}}]"#),
    ] {
        assert_eq!(read_all(&text), ["u a", "u b"], "{text}");
    }
    assert_eq!(
        read_all(&format!("[{a},7,{b}]")),
        [
            "u a",
            "not_an_object: an event is a JSON object, found int",
            "u b"
        ]
    );
    assert_eq!(read_all("[]"), [""; 0]);
    assert_eq!(read_all(r#"{"batch":[]}"#), [""; 0]);
}

#[test]
fn calls_inherit_the_fields_of_their_batch() {
    let text = r#"{"batch":[
        {"type":"track","userId":"u","messageId":"a","event":"e","timestamp":"2026-01-04T09:00:00Z"},
        {"type":"track","userId":"u","messageId":"b","event":"e","timestamp":"2026-01-04T09:00:00Z","context":{"page":"p"}},
        {"customer_id":"c","id":"c","name":"e","occurred_at":"2026-01-04T09:00:00Z"}
    ],"sentAt":"2026-01-04T09:00:10Z","receivedAt":"2026-01-05T12:00:10Z","context":{"channel":"mobile"}}"#;
    let events = reader().read(text).unwrap().into_iter();
    let events: Vec<_> = events.map(Result::unwrap).collect();
    let times = events.iter().map(|event| event.occurred_at.to_string());
    assert_eq!(
        times.collect::<Vec<_>>(),
        [
            "2026-01-05T12:00:00Z",
            "2026-01-05T12:00:00Z",
            "2026-01-04T09:00:00Z"
        ]
    );
    assert_eq!(events[0].channel.as_deref(), Some("mobile"));
    assert_eq!(
        events[1].properties["context"].to_string(),
        r#"{"page":"p"}"#
    );
}

#[test]
fn cloud_events_come_in_all_forms_of_json() {
    let event = |rest: &str| {
        format!(
            r#"{{"specversion":"1.0","id":7,"source":"s","type":"t","time":"2026-01-05T09:00:00Z","subject":"c"{rest}}}"#
        )
    };
    let base64 = r#","data_base64":"eyJpZCI6MTc5NTI5MjY2ODM0ODQ2MTA1N30=""#;
    let plain = r#","data":{"id":1795292668348461057}"#;
    for kind in [
        "application/json",
        "text/json",
        "Application/JSON; charset=UTF-8",
        "application/vnd.shop.order+json",
    ] {
        for data in [base64, plain] {
            let line = event(&format!(r#","datacontenttype":"{kind}"{data}"#));
            assert_eq!(read(&line), r#"shop/c t {"id":1795292668348461057}"#);
        }
    }
    assert_eq!(
        read(&event(base64)),
        r#"shop/c t {"id":1795292668348461057}"#
    );
    let batched = format!("[{},{}]", event(""), event(base64));
    assert_eq!(read_all(&batched), ["c 7", "c 7"]);
    refused(
        &event(r#","datacontenttype":"application/xml","data_base64":"AA==""#),
        "not_supported: datacontenttype `application/xml` is not supported; send `data` as a JSON object (`application/json`)",
    );
}

#[test]
fn names_of_pages_are_kept_whatever_they_are() {
    let line = segment(
        "page",
        r#""userId":"u","name":404,"properties":{"category":"x"}"#,
    );
    let event = read_event_line(&line).unwrap();
    assert_eq!(event.properties["name"], Value::Int(404));
}
