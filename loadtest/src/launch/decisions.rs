//! Measures `Decide` on a populated node, while events advance its customers' journeys.

use std::ffi::OsString;
use std::time::Duration;

use anyhow::ensure;
use futures::future::try_join_all;
use journey_client::{Client, wire};
use tokio::time::{Instant, interval};

use super::customers::{customer_id, ingest_beside};
use super::estate::Estate;
use super::say;
use super::timed_calls::TimedCalls;
use crate::arguments::LaunchArguments;
use crate::latency::Latency;

/// Concurrent calls while the maximum throughput is measured.
const CALLERS: usize = 64;

/// `scored` writes nothing. For `learned`, every call stores a new decision before it returns.
const DOCUMENTS: &str = "
policy: pages
placements:
  scored: { arms: [a, b, c, d], score: { a: 1, b: \"history.count('meter_read')\" } }
  learned: { arms: [a, b, c, d], learn: thompson, features: { reads: \"history.count('meter_read')\" } }
---
journey: reading
entry: [ { event: meter_read } ]
steps: { rest: { delay: 2s } }
";

pub(crate) async fn run(
    prefix: &[OsString],
    customers: u64,
    seconds: u64,
    events_per_second: u32,
) -> anyhow::Result<()> {
    let arguments = LaunchArguments {
        customers,
        appointments: customers,
        events_per_second,
        seconds,
        kill: false,
        keep_filled: None,
    };
    let estate = Estate::filled(prefix, &arguments, toml::Table::new()).await?;
    let (client, span) = (&estate.client, Duration::from_secs(seconds));
    let mut request = wire::PublishJourneysRequest::default();
    request.files.push(wire::SourceFile {
        name: "pages.yaml".to_owned(),
        text: DOCUMENTS.to_owned(),
    });
    client.publish_journeys(request).await?;
    for placement in ["scored", "learned"] {
        let ask = || decide(client.clone(), placement, customers);
        let both = async {
            let end = Instant::now() + span;
            let caller = || async {
                let mut n = 0_u32;
                while Instant::now() < end {
                    ask().await?;
                    n += 1;
                }
                anyhow::Ok(n)
            };
            let n_calls: u32 = try_join_all((0..CALLERS).map(|_| caller()))
                .await?
                .iter()
                .sum();
            let (mut ticks, mut calls) = (interval(span * 2 / n_calls.max(1)), TimedCalls::new()?);
            for _ in 0..n_calls / 2 {
                calls.begin(ticks.tick().await, ask())?;
            }
            say(&format!(
                "{placement}: at most {} a second; at half of that {}",
                u64::from(n_calls) / seconds,
                Latency::of(&calls.end().await?)
            ))
        };
        ingest_beside(client, &arguments, placement, both)
            .await?
            .1?;
    }
    Ok(())
}

async fn decide(client: Client, placement: &str, n_customers: u64) -> anyhow::Result<()> {
    let (customer_id, view) = (
        customer_id(rand::random_range(0..n_customers)),
        rand::random::<u32>(),
    );
    let request = wire::DecideRequest {
        customer_id,
        placement: placement.to_owned(),
        context_json: format!(r#"{{"view":{view}}}"#),
        ..Default::default()
    };
    let answer = client.decide(request).await?;
    ensure!(
        answer.arms.len() == 4,
        "arms are missing: {:?}",
        answer.remarks
    );
    Ok(())
}
