//! A program that numbers its events itself.

use journey_client::wire::producer_service_client::ProducerServiceClient;
use journey_client::wire::{self, event_result::Status};

use super::EIGHT_DAYS_MS;
use crate::world::{World, event};

fn position(serial: u64) -> Option<wire::TrackPosition> {
    Some(wire::TrackPosition {
        serial,
        ..Default::default()
    })
}

fn advance(serial: u64) -> wire::AdvanceRequest {
    wire::AdvanceRequest {
        producer: "own".to_owned(),
        watermarks: vec![wire::Watermark {
            next: position(serial),
            ..Default::default()
        }],
        ..Default::default()
    }
}

async fn produce(world: &World, events: &[(u64, &str)]) -> anyhow::Result<Vec<wire::EventResult>> {
    let numbered = events.iter().map(|(serial, customer)| wire::NumberedEvent {
        event: Some(event(customer, &serial.to_string(), "seen")),
        track: 0,
        position: position(*serial),
    });
    let request = wire::ProduceRequest {
        producer: "own".to_owned(),
        events: numbered.collect(),
        mode: 0,
    };
    Ok(world.client.produce(request).await?.results)
}

#[tokio::test]
async fn positions_hold_over_a_merge_a_kill_and_a_month() -> anyhow::Result<()> {
    let mut world = World::start().await?;
    assert_eq!(
        produce(&world, &[(1, "ann")]).await?[0].reason,
        "PRODUCER_REFUSED"
    );
    world.client.advance(advance(0)).await?;
    produce(&world, &[(1, "ann"), (2, "bob")]).await?;
    world.client.advance(advance(2)).await?;
    let merged = world.ctl.run(&["customer", "merge", "ann", "bob"])?;
    assert_eq!(merged.code, 0, "{merged:?}");
    let forwarded = produce(&world, &[(4, "ann"), (5, "bob")]).await?;
    assert!(forwarded.iter().all(|it| it.status() == Status::Accepted));

    let ahead_ms = (4 * EIGHT_DAYS_MS).to_string();
    (world.node).set_environment("JOURNEY_TEST_CLOCK_AHEAD_MS", &ahead_ms);
    world.crash().await?;
    let listed = world.client.list_producers(Default::default()).await?;
    assert_eq!(listed.producers[0].watermarks[0].next, position(2));
    let again = [(1, "ann"), (2, "bob"), (3, "bob"), (4, "ann"), (5, "bob")];
    let results = produce(&world, &again).await?;
    let is_repeat = results.iter().map(|it| it.status() == Status::Duplicate);
    assert_eq!(
        is_repeat.collect::<Vec<_>>(),
        [true, true, false, true, true]
    );
    assert_eq!(results[2].status(), Status::Accepted);
    Ok(())
}

/// Sends one event for each of 60 customers, and counts those that are no duplicates.
async fn n_accepted_from(world: &World, serial: u64) -> anyhow::Result<usize> {
    let customers: Vec<String> = (0..60).map(|n| format!("c{n}")).collect();
    let events: Vec<_> = (serial..)
        .zip(customers.iter().map(String::as_str))
        .collect();
    let results = produce(world, &events).await?.into_iter();
    Ok(results.filter(|it| it.status() == Status::Accepted).count())
}

#[tokio::test]
async fn a_resize_starts_only_after_a_producer_has_caught_up() -> anyhow::Result<()> {
    let world = World::start().await?;
    world.client.advance(advance(0)).await?;
    // As after the restore of a backup whose partition 1 was marked later than partition 0.
    let mut request = tonic::Request::new(advance(1_000));
    for header in ["journey-hop", "journey-hop-partitions"] {
        request.metadata_mut().insert(header, "1".parse()?);
    }
    let mut service = ProducerServiceClient::connect(world.node.address().to_owned()).await?;
    service.advance(request).await?;
    let n_behind = n_accepted_from(&world, 0).await?;
    assert!((1..60).contains(&n_behind), "{n_behind}");

    let resize = ["cluster", "resize", "--partitions", "3", "--yes"];
    let early = world.ctl.run(&resize)?;
    assert_eq!(n_accepted_from(&world, 100).await?, n_behind);
    assert!(
        early.stderr.contains("`own` has not caught up"),
        "{early:?}"
    );

    world.client.advance(advance(1_000)).await?;
    let resized = world.ctl.run(&resize)?;
    assert_eq!(resized.code, 0, "{resized:?}");
    assert_eq!(n_accepted_from(&world, 100).await?, 0);
    assert_eq!(n_accepted_from(&world, 1_000).await?, 60);
    Ok(())
}
