//! An invalid event is rejected, and the rest of its batch is accepted.

use journey_client::wire;
use journey_client::wire::event_result::Status;
use pbjson_types::value::Kind;

use crate::world::{World, event, send};

#[tokio::test]
async fn every_bad_event_is_refused_with_a_code_and_its_neighbours_are_taken() -> anyhow::Result<()>
{
    let world = World::start().await?;
    let text = |text: &str| pbjson_types::Value {
        kind: Some(Kind::StringValue(text.to_owned())),
    };
    let at = |seconds| Some(pbjson_types::Timestamp { seconds, nanos: 0 });
    let large = pbjson_types::Struct {
        fields: [("a".to_owned(), text(&"x".repeat(140_000)))].into(),
    };
    let nested = (0..40).fold(text("deep"), |inner, _| pbjson_types::Value {
        kind: Some(Kind::ListValue(pbjson_types::ListValue {
            values: vec![inner],
        })),
    });
    let deep = pbjson_types::Struct {
        fields: [("a".to_owned(), nested)].into(),
    };
    let long = "x".repeat(300);
    let cases: Vec<(wire::CustomerEvent, &str)> = vec![
        (event("", "1", "seen"), "customer_id_invalid"),
        (
            wire::CustomerEvent {
                anonymous_id: long.clone(),
                ..event("", "1", "seen")
            },
            "anonymous_id_invalid",
        ),
        (
            wire::CustomerEvent {
                anonymous_id: "x".to_owned(),
                ..event("ann", "1", "seen")
            },
            "two_customers",
        ),
        (
            wire::CustomerEvent {
                source: long.clone(),
                ..event("ann", "1", "seen")
            },
            "source_invalid",
        ),
        (
            wire::CustomerEvent {
                channel: long.clone(),
                ..event("ann", "1", "seen")
            },
            "field_too_long",
        ),
        (event(&long, "1", "seen"), "customer_id_invalid"),
        (event("ann", "", "seen"), "event_id_invalid"),
        (event("ann", &long, "seen"), "event_id_invalid"),
        (event("ann", "1", ""), "event_name_invalid"),
        (event("ann", "1", "bad\nname"), "event_name_invalid"),
        (
            wire::CustomerEvent {
                occurred_at: at(-86_400),
                ..event("ann", "1", "seen")
            },
            "occurred_before_1970",
        ),
        (
            wire::CustomerEvent {
                occurred_at: at(253_000_000_000),
                ..event("ann", "1", "seen")
            },
            "occurred_in_future",
        ),
        (
            wire::CustomerEvent {
                properties: Some(large),
                ..event("ann", "1", "seen")
            },
            "properties_too_large",
        ),
        (
            wire::CustomerEvent {
                properties: Some(deep),
                ..event("ann", "1", "seen")
            },
            "properties_too_deep",
        ),
    ];
    for (number, (bad, code)) in cases.into_iter().enumerate() {
        let neighbour = event("ben", &format!("n{number}"), "seen");
        let request = wire::IngestRequest {
            events: vec![bad, neighbour],
            mode: 0,
        };
        let results = world.client.ingest(request).await?.results;
        assert_eq!(
            (results[0].status(), results[0].reason.as_str()),
            (Status::Rejected, code),
            "{results:?}"
        );
        assert!(
            results[0].message.len() > 20 && !results[0].retry,
            "{results:?}"
        );
        assert_eq!(results[1].status(), Status::Accepted, "{results:?}");
    }
    let fine = send(&world.client, event("ann", "1", "seen")).await?;
    assert_eq!(
        fine.status(),
        Status::Accepted,
        "nothing of the bad ones was kept"
    );
    Ok(())
}
