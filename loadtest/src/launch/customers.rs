//! Synthetic, numbered customers: their profiles, background traffic and wait deadlines.

use std::pin::pin;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use hdrhistogram::Histogram;
use journey_client::wire::event_result::Status;
use journey_client::{Client, wire, wire_to_timestamp};
use journey_types::Timestamp;
use tokio::time::interval;

use super::timed_calls::TimedCalls;
use crate::arguments::LaunchArguments;

/// Customers per call of the initial load. With two events each, this is the largest batch.
pub(super) const FILLED_PER_CALL: usize = 500;
/// Concurrent calls of the initial load: enough to saturate a node without rejections.
pub(super) const FILLS_AT_ONCE: usize = 8;
/// Concurrent reads: enough to saturate a node.
const READS_AT_ONCE: usize = 64;
/// Events per call of background traffic. A call waits for the slowest of several partitions.
const EVENTS_PER_CALL: u32 = 10;

/// Publishes the journeys and creates all customers. The first customers book an appointment.
pub(super) async fn fill(client: &Client, arguments: &LaunchArguments) -> anyhow::Result<()> {
    let mut request = wire::PublishJourneysRequest::default();
    request.files.push(wire::SourceFile {
        name: "journeys.yaml".to_owned(),
        text: include_str!("journeys.yaml").to_owned(),
    });
    client.publish_journeys(request).await?;
    let events_of = |number: u64| {
        let traits = serde_json::json!({
            "first_name": format!("Name{number}"),
            "email": format!("customer{number}@example.com"),
            "region": if number.is_multiple_of(2) { "north" } else { "south" },
        });
        let identify = wire::CustomerEvent {
            properties_json: traits.to_string(),
            ..event(number, "known", "identify")
        };
        let books = number < arguments.appointments;
        let booked = books.then(|| event(number, "booked", "appointment_booked"));
        std::iter::once(identify).chain(booked)
    };
    stream::iter(0..arguments.customers)
        .chunks(FILLED_PER_CALL)
        .map(|numbers| send(client, numbers.into_iter().flat_map(events_of).collect()))
        .buffer_unordered(FILLS_AT_ONCE)
        .try_collect()
        .await
}

/// Sends events of random customers on a fixed schedule while the work runs. Returns the latencies
/// in microseconds, measured from each call's scheduled time.
pub(super) async fn ingest_beside<T>(
    client: &Client,
    arguments: &LaunchArguments,
    phase: &str,
    work: impl Future<Output = T>,
) -> anyhow::Result<(Histogram<u64>, T)> {
    let pause = Duration::from_secs(1) * EVENTS_PER_CALL / arguments.events_per_second;
    let (mut ticks, mut calls, mut work) = (interval(pause), TimedCalls::new()?, pin!(work));
    let done = loop {
        // Poll the work first, so that overdue ticks cannot starve it.
        let due = tokio::select! {
            biased;
            done = &mut work => break done,
            due = ticks.tick() => due,
        };
        let events = (0..EVENTS_PER_CALL).map(|n| {
            let id = format!("{phase}-{}-{n}", calls.n_begun());
            event(
                rand::random_range(0..arguments.customers),
                &id,
                "meter_read",
            )
        });
        let (client, events) = (client.clone(), events.collect());
        calls.begin(due, async move { send(&client, events).await })?;
    };
    Ok((calls.end().await?, done))
}

/// Returns the next timer in the journey for each of the first `n_customers` customers.
pub(super) async fn waits(
    client: &Client,
    journey: &str,
    n_customers: u64,
) -> anyhow::Result<Vec<Timestamp>> {
    let wait_of = |number| async move {
        let request = wire::ListInstancesRequest {
            customer_id: customer_id(number),
            ..Default::default()
        };
        let instances = client.list_instances(request).await?.instances;
        let inside = instances.iter().find(|it| it.journey == journey);
        let ends_at = inside.and_then(|it| it.next_timer_at.as_ref().map(wire_to_timestamp));
        ends_at.with_context(|| format!("customer {number} does not wait in {journey}"))
    };
    let waits = stream::iter(0..n_customers).map(wait_of);
    waits.buffered(READS_AT_ONCE).try_collect().await
}

pub(super) async fn send(client: &Client, events: Vec<wire::CustomerEvent>) -> anyhow::Result<()> {
    let request = wire::IngestRequest {
        events,
        ..Default::default()
    };
    for result in client.ingest(request).await?.results {
        let is_accepted = result.status() == Status::Accepted;
        ensure!(is_accepted, "an event was not accepted: {}", result.message);
    }
    Ok(())
}

pub(super) fn event(customer: u64, id: &str, name: &str) -> wire::CustomerEvent {
    wire::CustomerEvent {
        customer_id: customer_id(customer),
        id: id.to_owned(),
        name: name.to_owned(),
        ..Default::default()
    }
}

pub(super) fn customer_id(number: u64) -> String {
    format!("customer-{number}")
}
