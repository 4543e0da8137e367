//! The duration of a sampled forecast, and the latency of ingest beside it.

use std::ffi::OsString;
use std::time::Duration;

use anyhow::ensure;
use hdrhistogram::Histogram;
use journey_client::wire;
use tokio::time::{Instant, sleep};

use super::customers::ingest_beside;
use super::estate::Estate;
use super::{compare_acks, say};
use crate::arguments::LaunchArguments;

/// The time after which `journeyctl forecast` requests no more pages.
const SAMPLING_MAX: Duration = Duration::from_secs(5);

pub(crate) async fn run(
    prefix: &[OsString],
    customers: u64,
    events_per_second: u32,
    rounds: u32,
) -> anyhow::Result<()> {
    let arguments = LaunchArguments {
        customers,
        appointments: 0,
        events_per_second,
        seconds: 0,
        kill: false,
        keep_filled: None,
    };
    let estate = Estate::filled(prefix, &arguments, toml::Table::new()).await?;
    let client = &estate.client;
    let files = vec![wire::SourceFile {
        name: "forecast.yaml".to_owned(),
        text: include_str!("forecast.yaml").to_owned(),
    }];
    client
        .publish_journeys(wire::PublishJourneysRequest { files })
        .await?;
    let forecast = async || {
        let began = Instant::now();
        let request = wire::ForecastRequest::default();
        let forecast = client.estimate_forecast(request, SAMPLING_MAX).await?;
        let (messages, took) = (forecast.live.messages, began.elapsed());
        let recipients = forecast.live.recipients;
        // Everybody gets the newsletter. Twice the margin is four standard deviations.
        ensure!(
            (recipients.value - customers.cast_signed()).abs() <= 2 * recipients.margin,
            "recipients: {recipients:?}, expected {customers}"
        );
        say(&format!(
            "forecast: {:.1} s, {} customers sampled, {} ± {} messages",
            took.as_secs_f64(),
            forecast.sampled_customers,
            messages.value,
            messages.margin
        ))?;
        anyhow::Ok(took)
    };
    let took = forecast().await?;
    ingest_beside(client, &arguments, "warm-up", sleep(2 * took)).await?;
    let (mut all_alone, mut all_beside) = (Histogram::new(3)?, Histogram::new(3)?);
    for round in 1..=rounds {
        let phase = |name| format!("{name}-{round}");
        let (alone, ()) = ingest_beside(client, &arguments, &phase("alone"), sleep(took)).await?;
        let (beside, done) =
            ingest_beside(client, &arguments, &phase("beside"), forecast()).await?;
        done?;
        compare_acks(&alone, &beside)?;
        all_alone.add(alone)?;
        all_beside.add(beside)?;
    }
    // One slow fsync decides the p99 of a few seconds, with or without a forecast.
    say("all rounds together:")?;
    compare_acks(&all_alone, &all_beside)?;
    say("all consistency checks passed")
}
