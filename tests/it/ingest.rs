//! Events in: batches and streams.

use journey_client::wire;
use journey_client::wire::event_result::Status;

use crate::world::{World, event};

#[tokio::test]
async fn a_batch_is_answered_event_by_event() -> anyhow::Result<()> {
    let world = World::start().await?;
    let events = vec![
        event("ann", "1", "seen"),
        event("ann", "1", "seen"),
        event("", "2", "seen"),
        event("ben", "1", "seen"),
    ];
    let request = wire::IngestRequest { events, mode: 0 };
    let results = world.client.ingest(request).await?.results;
    let statuses: Vec<Status> = results.iter().map(wire::EventResult::status).collect();
    assert_eq!(
        statuses,
        [
            Status::Accepted,
            Status::Duplicate,
            Status::Rejected,
            Status::Accepted
        ],
        "{results:?}"
    );
    assert_eq!(results[2].reason, "customer_id_invalid");
    assert!(results[0].index > 0);
    world.expect_no_warnings();
    Ok(())
}

#[tokio::test]
async fn batches_of_a_stream_are_answered_in_order() -> anyhow::Result<()> {
    let world = World::start().await?;
    let mut session = world.client.ingest_stream().await?;
    for batch in 0..20 {
        let events = (0..10)
            .map(|n| event(&format!("c{n}"), &format!("{batch}-{n}"), "seen"))
            .collect();
        session.send(events, wire::IngestMode::Live).await?;
    }
    for batch in 1..=20 {
        let ack = session.next_ack().await?;
        assert_eq!(ack.batch, batch);
        assert!(
            ack.results
                .iter()
                .all(|result| result.status() == Status::Accepted),
            "{ack:?}"
        );
    }
    assert_eq!(session.n_in_flight(), 0);
    Ok(())
}

#[tokio::test]
async fn two_ids_of_one_customer_are_accepted_and_not_merged_yet() -> anyhow::Result<()> {
    let world = World::start().await?;
    let both = |id: &str, name: &str| wire::CustomerEvent {
        anonymous_id: "x".to_owned(),
        ..event("ann", id, name)
    };
    let events = vec![
        both("1", "identify"),
        both("1", "identify"),
        both("2", "seen"),
        wire::CustomerEvent {
            anonymous_id: "x".to_owned(),
            ..event("", "3", "seen")
        },
    ];
    let request = wire::IngestRequest { events, mode: 0 };
    let results = world.client.ingest(request).await?.results;
    let said: Vec<_> = results
        .iter()
        .map(|result| (result.status(), result.reason.as_str()))
        .collect();
    assert_eq!(
        said,
        [
            (Status::Accepted, "not_merged_yet"),
            (Status::Duplicate, ""),
            (Status::Rejected, "two_customers"),
            (Status::Accepted, ""),
        ],
        "{results:?}"
    );
    assert_eq!(results[0].message, "accepted, not merged yet");
    Ok(())
}
