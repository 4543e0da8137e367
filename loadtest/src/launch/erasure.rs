//! The cost of single erasures on a node with many customers, without and with a full backup.
//!
//! The customers are those of the `reports` run, so each has an email address. A measurement starts
//! and ends on an idle node. It therefore includes the background work that follows an erasure.

use std::ffi::OsString;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use journey_client::{Client, wire};
use tokio::time::{Instant, sleep};

use super::customers::customer_id;
use super::estate::{Estate, backup_config};
use super::reports::{load, wait_until_indexed};
use super::{holds, pace, say};
use crate::arguments::LaunchArguments;
use crate::node::ProcessMetrics;

/// The interval in which a node must be idle. It covers one run of each job that follows erasures.
const IDLE_INTERVAL: Duration = Duration::from_secs(2);
/// The share of one core below which a node is idle.
const IDLE_CORES_MAX: f64 = 0.15;
/// The bytes that an idle node may read in that interval. A throttled scan uses little CPU.
const IDLE_READ_BYTES_MAX: u64 = 64 * 1024;
/// The interval of `journeyctl customer erasures --wait`. Each poll is work for the node.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The run fails if an erasure is pending, or the node is busy, for this long.
const WAIT_MAX: Duration = Duration::from_secs(60 * 60);

pub(crate) async fn run(prefix: &[OsString], customers: u64, n_each: u64) -> anyhow::Result<()> {
    let n_erasures = 2 * n_each;
    ensure!(
        n_erasures <= customers,
        "{n_erasures} erasures need as many customers: lower --erasures"
    );
    let directory = tempfile::tempdir().context("creating a temporary backup directory")?;
    let arguments = LaunchArguments {
        customers: 0,
        appointments: 0,
        events_per_second: 0,
        seconds: 0,
        kill: false,
        keep_filled: None,
    };
    // Anomaly detection runs often, so that its work is measured.
    let config = backup_config(directory.path())? + "[archive]\nwatch-every = '1s'";
    let estate = Estate::filled(prefix, &arguments, toml::from_str(&config)?).await?;
    let began = Instant::now();
    load(&estate.client, customers).await?;
    say(&format!("load: {}", pace(customers, began)))?;
    let number_of = |erasure_idx: u64| erasure_idx * (customers / n_erasures);
    wait_until_indexed(&estate.client, (0..n_erasures).map(number_of)).await?;

    let before = wait_until_idle(&estate).await?;
    sleep(IDLE_INTERVAL).await;
    let idle = cost(before, estate.metrics()?);
    say(&format!("idle for {} s: {idle}", IDLE_INTERVAL.as_secs()))?;
    for erasure_idx in 0..n_each {
        measure(&estate, "erasure without a backup", number_of(erasure_idx)).await?;
    }

    let began = Instant::now();
    estate.back_up().await?;
    say(&format!("backup: {}", pace(customers, began)))?;
    // After the first backup, each leader scans its partition once for the restore log.
    sleep(IDLE_INTERVAL).await;
    wait_until_idle(&estate).await?;
    for erasure_idx in n_each..n_erasures {
        measure(&estate, "erasure with a backup", number_of(erasure_idx)).await?;
    }
    let n_erased = wait_until_erased(&estate.client).await?;
    // Each erasure covers the customer id and the `email:` id.
    holds("erased identifiers", n_erased, 2 * n_erasures)?;
    say("all consistency checks passed")
}

/// Erases one customer, and prints the time until the erasure was complete and the node's work.
async fn measure(estate: &Estate, name: &str, number: u64) -> anyhow::Result<()> {
    let (before, began) = (estate.metrics()?, Instant::now());
    let request = wire::IdentifierRequest {
        customer_id: customer_id(number),
        ..Default::default()
    };
    estate.client.erase(request).await?;
    wait_until_erased(&estate.client).await?;
    let complete = began.elapsed().as_secs_f64();
    let work = cost(before, wait_until_idle(estate).await?);
    let total = began.elapsed().as_secs_f64();
    say(&format!(
        "{name}: complete after {complete:.1} s; in {total:.1} s: {work}"
    ))
}

/// Polls until no erasure is pending. Returns the number of erased identifiers.
async fn wait_until_erased(client: &Client) -> anyhow::Result<u64> {
    let began = Instant::now();
    loop {
        let request = wire::GetErasuresRequest::default();
        let pending = match client.get_erasures(request).await {
            Ok(status) if status.pending.is_empty() => return Ok(status.erased),
            Ok(status) => status.pending.join("; "),
            Err(error) if error.is_retryable() => error.to_string(),
            Err(error) => return Err(error.into()),
        };
        ensure!(
            began.elapsed() < WAIT_MAX,
            "the erasure is still pending: {pending}"
        );
        sleep(POLL_INTERVAL).await;
    }
}

/// Returns the node's metrics at the end of its first idle interval.
async fn wait_until_idle(estate: &Estate) -> anyhow::Result<ProcessMetrics> {
    let began = Instant::now();
    loop {
        let before = estate.metrics()?;
        sleep(IDLE_INTERVAL).await;
        let after = estate.metrics()?;
        let cores = (after.cpu_seconds - before.cpu_seconds) / IDLE_INTERVAL.as_secs_f64();
        if cores < IDLE_CORES_MAX && after.read_bytes < before.read_bytes + IDLE_READ_BYTES_MAX {
            return Ok(after);
        }
        ensure!(began.elapsed() < WAIT_MAX, "the node does not become idle");
    }
}

fn cost(before: ProcessMetrics, after: ProcessMetrics) -> String {
    format!(
        "{:.0} ms of CPU, {} KiB read, {} KiB written",
        (after.cpu_seconds - before.cpu_seconds) * 1e3,
        after.read_bytes.saturating_sub(before.read_bytes) >> 10,
        after.written_bytes.saturating_sub(before.written_bytes) >> 10,
    )
}
