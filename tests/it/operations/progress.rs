//! The progress of an operation, polled while partitions finish it.

use std::time::Duration;

use journey_client::wire::directive::Verb;
use journey_client::{Client, wire};

use crate::world::{World, event};

const N_CUSTOMERS: u64 = 4;
const N_LAUNCHES: u32 = 20;
/// The counts of many journeys take long enough to read for a partition to finish meanwhile.
const N_JOURNEYS: usize = 60;
const N_POLLERS: usize = 4;
const LAUNCH_TIMEOUT: Duration = Duration::from_secs(60);

/// Polls without a pause, and returns the changed customers of the first complete status.
async fn changed_when_complete(client: &Client, number: u32) -> anyhow::Result<u64> {
    let request = wire::ListOperationsRequest {
        number,
        allow_partial: false,
    };
    loop {
        let operation = client.list_operations(request).await?.operations.pop();
        if let Some(complete) = operation.filter(|it| it.partitions_behind == 0) {
            return Ok(complete.effect.unwrap_or_default().people);
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_complete_operation_reports_its_final_counts() -> anyhow::Result<()> {
    let body = "entry: [ { api: enroll } ]\nsteps: { note: { update: { traits.seen: true } } }";
    let journeys = (0..N_JOURNEYS).map(|n| format!("journey: j{n}\n{body}\n"));
    let world = World::with_journeys(&journeys.collect::<Vec<_>>().join("---\n")).await?;
    let client = &world.client;
    let events = (0..N_CUSTOMERS).map(|n| event(&format!("c{n}"), "1", "seen"));
    let (events, mode) = (events.collect(), wire::IngestMode::Live.into());
    client.ingest(wire::IngestRequest { events, mode }).await?;

    let launches = (0..N_JOURNEYS).map(|n| wire::Directive {
        journey: format!("j{n}"),
        r#where: format!("has(customer.traits.missing) == {}", n > 0),
        verb: Some(Verb::Launch(Default::default())),
        ..Default::default()
    });
    let request = wire::StartOperationRequest {
        directives: launches.collect(),
        ..Default::default()
    };
    for number in 1..=N_LAUNCHES {
        let pollers = (0..N_POLLERS).map(|_| changed_when_complete(client, number));
        let polled = futures::future::try_join_all(pollers);
        let (_, changed) = tokio::try_join!(
            async { anyhow::Ok(client.start_operation(request.clone()).await?) },
            async { tokio::time::timeout(LAUNCH_TIMEOUT, polled).await? },
        )?;
        assert_eq!(changed, [N_CUSTOMERS; N_POLLERS], "operation {number}");
    }
    Ok(())
}
