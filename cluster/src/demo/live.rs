//! Sends the shop's events to the node in real time.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use journey_client::wire::event_result::Status;
use journey_client::{Client, ClientError, wire};
use journey_node::clock::{SystemClock, monotonic_now};
use journey_partition::Clock as _;
use parking_lot::Mutex;

use super::directory::DemoDirectory;
use super::shop::{Shop, customer_id};
use super::traffic::Traffic;
use crate::config::Config;

/// Batches per second at most.
const TICKS_PER_SECOND: u32 = 20;
/// Batches that may be unanswered.
const IN_FLIGHT_MAX: usize = 8;

/// Opens the shop with the customers that the node knows. The first start after the history also
/// takes a backup.
pub(super) async fn open_shop(
    client: &Client,
    directory: &DemoDirectory,
    config: &Config,
    shop: &Mutex<Shop>,
) -> anyhow::Result<()> {
    let agenda = directory.take_agenda()?;
    if agenda.is_some()
        && directory.receives_backups(config)
        && let Err(error) = back_up(client).await
    {
        tracing::warn!(%error, "the demo's backup failed");
    }
    let n_customers = super::retry(async || count_customers(client).await).await?;
    let agenda = agenda.unwrap_or_default();
    (shop.lock()).open_live(SystemClock.now(), n_customers, agenda);
    Ok(())
}

async fn back_up(client: &Client) -> Result<(), ClientError> {
    let request = wire::CreateBackupRequest::default();
    let mut progress = client.create_backup(request).await?;
    while progress.next().await?.is_some() {}
    Ok(())
}

/// Finds the highest customer number by binary search. The numbers have no gaps.
async fn count_customers(client: &Client) -> Result<u32, ClientError> {
    let mut n_customers = 0;
    for bit in (0..u32::BITS - 1).rev() {
        let number = n_customers | (1 << bit);
        let request = wire::GetCustomerRequest {
            customer_id: customer_id(number),
            ..Default::default()
        };
        match client.get_customer(request).await {
            Ok(_) => n_customers = number,
            Err(error) if error.is_retryable() => return Err(error),
            // Not found, or erased.
            Err(_) => {}
        }
    }
    Ok(n_customers)
}

/// Sends events until the node rejects the stream: `rate` per second, or else those that are due.
pub(super) async fn run(
    client: &Client,
    shop: &Mutex<Shop>,
    rate: Option<u32>,
    traffic: &Traffic,
) -> Result<(), ClientError> {
    let ticks_per_second = rate.unwrap_or(u32::MAX).clamp(1, TICKS_PER_SECOND);
    let mut session = client.ingest_stream().await?;
    let mut sent: VecDeque<Instant> = VecDeque::new();
    let mut sizes = rate.map(|rate| batch_sizes(rate, ticks_per_second).cycle());
    let mut ticks = tokio::time::interval(Duration::from_secs(1) / ticks_per_second);
    ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Skip);
    loop {
        tokio::select! {
            biased;
            // Acks first: they make room.
            ack = session.next_ack(), if !sent.is_empty() => {
                let ack = ack?;
                let latency = sent.pop_front().map_or(Duration::ZERO, |at| at.elapsed());
                let n_refused = ack.results.iter().filter(|r| r.status() == Status::Rejected).count() as u64;
                traffic.acknowledged(ack.results.len() as u64 - n_refused, n_refused, latency);
            }
            _ = ticks.tick(), if sent.len() < IN_FLIGHT_MAX => {
                let events = match sizes.as_mut().and_then(Iterator::next) {
                    Some(n_events) => shop.lock().take_exactly(n_events, SystemClock.now()),
                    None => shop.lock().take_due(SystemClock.now()),
                };
                if !events.is_empty() {
                    sent.push_back(monotonic_now());
                    session.send(events, wire::IngestMode::Live).await?;
                }
            }
        }
    }
}

/// The number of events in each batch of one second. The sizes add up to `rate`, or to 1 if `rate`
/// is 0.
fn batch_sizes(rate: u32, ticks_per_second: u32) -> impl Iterator<Item = u32> + Clone {
    let (size, remainder) = (rate / ticks_per_second, rate % ticks_per_second);
    (0..ticks_per_second).map(move |tick| (size + u32::from(tick < remainder)).max(1))
}

#[cfg(test)]
mod tests;
