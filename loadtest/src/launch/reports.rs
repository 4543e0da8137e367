//! The latency of a 90-day report and of a search by email address, on a node with many customers.
//!
//! Each customer sets an email address, enters a journey and places one order. The orders are dated
//! across the last 90 days, so every day has goals and revenue. Entries, steps and messages count
//! at the time of the run. The output states how many days have each kind of data.

use std::ffi::OsString;
use std::time::{Duration, SystemTime};

use anyhow::ensure;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use hdrhistogram::Histogram;
use journey_client::overview::Overview;
use journey_client::{Client, timestamp_to_wire, wire};
use journey_types::report::{Metric, Report};
use journey_types::{Amount, TimeSpan, Timestamp};
use tokio::time::{Instant, sleep};

use super::customers::{FILLS_AT_ONCE, customer_id, event, send};
use super::estate::{Estate, LOOK_PAUSE};
use super::{holds, pace, say};
use crate::arguments::LaunchArguments;
use crate::latency::Latency;
use crate::scenario::Ending;

const JOURNEY: &str = "orders";
const N_DAYS: u64 = 90;
/// With three events for each customer, this is the largest batch.
const CUSTOMERS_PER_CALL: usize = 333;
/// The run fails if a customer cannot be found by email address for this long after the load.
const INDEXING_MAX: Duration = Duration::from_secs(120);

pub(crate) async fn run(prefix: &[OsString], customers: u64, n_calls: u64) -> anyhow::Result<()> {
    // The node starts empty. One pass then sends all events of each customer.
    let arguments = LaunchArguments {
        customers: 0,
        appointments: 0,
        events_per_second: 0,
        seconds: 0,
        kill: false,
        keep_filled: None,
    };
    let mut estate = Estate::filled(prefix, &arguments, toml::Table::new()).await?;
    let began = Instant::now();
    let range = load(&estate.client, customers).await?;
    say(&format!(
        "load: {}, {}",
        pace(customers, began),
        estate.resident()
    ))?;
    let numbers: Vec<u64> = (0..n_calls)
        .map(|_| rand::random_range(0..customers))
        .collect();
    let last = (0..customers).rev().take(CUSTOMERS_PER_CALL);
    let waited = wait_until_indexed(&estate.client, last.chain(numbers.clone())).await?;
    let seconds = waited.as_secs_f64();
    say(&format!("addresses indexed: {seconds:.1} s after the load"))?;
    // The node then has nothing in its own caches, so the first calls read from storage.
    estate.restart(Ending::Stop).await?;
    let client = &estate.client;

    let request = |interval: &str, group_by: &[&str]| wire::GetReportRequest {
        journey: JOURNEY.to_owned(),
        range: Some(range.clone()),
        interval: interval.to_owned(),
        group_by: group_by.iter().map(|it| (*it).to_owned()).collect(),
        ..Default::default()
    };
    for (name, request) in [
        ("daily report", request("day", &[])),
        ("hourly report", request("hour", &[])),
        (
            "daily report by step and arm",
            request("day", &["step", "arm"]),
        ),
    ] {
        let call = async |_: usize| anyhow::Ok(client.report(request.clone()).await.map(drop)?);
        measure(&format!("{N_DAYS}-day {name}"), n_calls, call).await?;
    }
    verify(&client.report(request("day", &[])).await?, customers)?;
    let overview = async |_: usize| {
        let read = Overview::read(client, range.clone(), Metric::AttributedRevenue);
        let n_orders = Box::pin(read).await?.current.count(Metric::Orders);
        ensure!(n_orders == customers, "the overview has {n_orders} orders");
        Ok(())
    };
    measure(&format!("{N_DAYS}-day overview"), n_calls, overview).await?;

    let search = async |call: usize| {
        let number = numbers[call];
        ensure!(
            is_only(&find(client, number).await?, number),
            "customer {number} was not found"
        );
        Ok(())
    };
    measure("search by email", n_calls, search).await?;
    say("all consistency checks passed")
}

/// Publishes the journey and sends the events. Returns the range that contains the orders.
pub(super) async fn load(client: &Client, n_customers: u64) -> anyhow::Result<wire::ReportRange> {
    let files = vec![wire::SourceFile {
        name: "reports.yaml".to_owned(),
        text: include_str!("reports.yaml").to_owned(),
    }];
    let request = wire::PublishJourneysRequest { files };
    client.publish_journeys(request).await?;
    #[expect(clippy::disallowed_methods, reason = "a sender dates its own events")]
    let since_epoch = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH)?;
    let now = Timestamp::from_unix_ms(since_epoch.as_millis().try_into()?);
    // The orders start 89 days ago, so they touch 90 calendar days.
    let n_hours = (N_DAYS - 1) * 24 + 1;
    let hours_ago = |n: u64| now.minus(TimeSpan::from_hours(n.cast_signed()));
    let events_of = |number: u64| {
        let total = Amount::from_micros(order_micros(number));
        let occurred_at = Some(timestamp_to_wire(hours_ago(number % n_hours)));
        let signed_up = wire::CustomerEvent {
            occurred_at,
            ..event(number, "signed_up", "signed_up")
        };
        let ordered = wire::CustomerEvent {
            occurred_at,
            properties_json: format!(r#"{{"total": "{total}"}}"#),
            ..event(number, "ordered", "ordered")
        };
        let traits = serde_json::json!({
            "first_name": format!("Name{number}"),
            "email": email_of(number),
        });
        let identify = wire::CustomerEvent {
            properties_json: traits.to_string(),
            ..event(number, "known", "identify")
        };
        [identify, signed_up, ordered]
    };
    stream::iter(0..n_customers)
        .chunks(CUSTOMERS_PER_CALL)
        .map(|numbers| send(client, numbers.into_iter().flat_map(events_of).collect()))
        .buffer_unordered(FILLS_AT_ONCE)
        .try_collect::<()>()
        .await?;
    Ok(wire::ReportRange {
        from: hours_ago(n_hours - 1).to_string(),
        ..Default::default()
    })
}

fn order_micros(customer: u64) -> i128 {
    i128::from(499 + customer % 9_973) * Amount::CENT.micros()
}

/// Makes the calls one after another, and prints their latency.
async fn measure(
    name: &str,
    n_calls: u64,
    call: impl AsyncFn(usize) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    let (mut took_us, mut first_ms) = (Histogram::<u64>::new(3)?, None);
    for idx in 0..usize::try_from(n_calls)? {
        let began = Instant::now();
        call(idx).await?;
        let took = began.elapsed();
        first_ms.get_or_insert(took.as_secs_f64() * 1e3);
        took_us.record(took.as_micros().try_into()?)?;
    }
    let (first_ms, latency) = (first_ms.unwrap_or_default(), Latency::of(&took_us));
    say(&format!("{name}: first {first_ms:.1} ms, {latency}"))
}

fn verify(report: &Report, n_customers: u64) -> anyhow::Result<()> {
    holds(
        "entries",
        report.total(Metric::Entered).try_into()?,
        n_customers,
    )?;
    holds(
        "orders",
        report.total(Metric::Goals).try_into()?,
        n_customers,
    )?;
    let revenue = Amount::from_micros(report.total(Metric::Revenue));
    let expected = Amount::from_micros((0..n_customers).map(order_micros).sum());
    ensure!(
        revenue == expected,
        "revenue: {revenue}, expected {expected}"
    );
    let n_days_with = |metric: Metric| {
        let series = report.series.iter().filter(|(key, _)| key.metric == metric);
        series
            .flat_map(|(_, values)| values)
            .filter(|it| **it != 0)
            .count()
    };
    say(&format!(
        "days with data, of {}: {} with goals and revenue, {} with entries, steps and messages",
        report.buckets.starts().len(),
        n_days_with(Metric::Goals),
        n_days_with(Metric::Entered),
    ))
}

/// Email addresses are indexed asynchronously. Waits until the node reports no backlog and finds
/// each of these customers. Returns how long that took.
pub(super) async fn wait_until_indexed(
    client: &Client,
    numbers: impl Iterator<Item = u64>,
) -> anyhow::Result<Duration> {
    let began = Instant::now();
    for number in numbers {
        loop {
            let found = find(client, number).await?;
            if !found.index_behind && is_only(&found, number) {
                break;
            }
            ensure!(
                began.elapsed() < INDEXING_MAX,
                "the email address of customer {number} is not indexed, or the index is behind"
            );
            sleep(LOOK_PAUSE).await;
        }
    }
    Ok(began.elapsed())
}

fn email_of(number: u64) -> String {
    format!("customer{number}@example.com")
}

async fn find(client: &Client, number: u64) -> anyhow::Result<wire::FindCustomersResponse> {
    let request = wire::FindCustomersRequest {
        query: email_of(number),
        ..Default::default()
    };
    Ok(client.find_customers(request).await?)
}

fn is_only(found: &wire::FindCustomersResponse, number: u64) -> bool {
    matches!(&found.customers[..], [only] if only.customer_id == customer_id(number))
}
