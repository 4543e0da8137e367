//! Generates weeks of history with the real engine.
//!
//! A private node runs on a clock that starts in the past. Each step moves the clock ahead, ingests
//! what the shop's customers did in the meantime, and delivers the resulting messages. The node has
//! no connectors, so nothing leaves the process.

mod clock;
mod marketing;
mod provider;
mod staff;

use std::io::{IsTerminal as _, Write as _};
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;

use journey_client::wire::event_result::Status;
use journey_client::{Client, wire};
use journey_node::clock::monotonic_now;
use journey_partition::Clock as _;
use journey_types::TimeSpan;

use self::clock::LaggingClock;
use self::provider::Provider;
use self::staff::Staff;
use super::directory::DemoDirectory;
use super::shop::{BATCH_EVENTS_MAX, Shop};
use super::{publish_samples, retry};
use crate::config::{ChannelConfig, Config, Listen, Millis, RetryConfig};
use crate::logging;
use crate::node::RunningNode;
use crate::test_hooks::TestHooks;

/// Each step costs a few batches in every partition, so the demo has fewer than other nodes.
const PARTITIONS: u32 = 4;
/// The steps of a day, by the visits in each. A timer fires at the end of its step.
const VISITS_PER_STEP: u32 = 20;
/// The fewest and the most steps of a day. Fewer would hide the time of day.
const STEPS_PER_DAY: (u32, u32) = (6, 24);
/// Near the present, a step is at most this fraction of the time that is left, and at least
/// [`STEP_MIN`]. Recent timelines therefore have exact times.
const STEPS_LEFT_MIN: i64 = 8;
const STEP_MIN: TimeSpan = TimeSpan::from_secs(120);
/// The messages of this last part stay queued, so that the live node fills the inbox with them.
const UNSENT_FOR: TimeSpan = TimeSpan::from_hours(2);
/// Attempts before a failing SMS becomes a dead letter. Each takes a step.
const SMS_ATTEMPTS_MAX: u32 = 4;

/// Generates a history that ends now, and commits it to the directory.
pub(super) async fn generate(
    directory: &DemoDirectory,
    config: &Config,
    span: TimeSpan,
    daily_visits: u32,
) -> anyhow::Result<()> {
    logging::say(&format!(
        "generating {span} of history for a simulated shop; `--history 0s` skips this"
    ));
    let began = monotonic_now();
    let clock = Arc::new(LaggingClock::new(span));
    let hooks = TestHooks {
        clock: Some(Arc::clone(&clock) as Arc<_>),
        ..TestHooks::default()
    };
    let config = private_config(config, directory.begin_history()?);
    let node = Box::pin(RunningNode::start_with(&config, &hooks)).await?;
    let client = Client::lazy(&node.address().to_string())?;
    retry(async || publish_samples(&client).await).await?;
    marketing::define_orders(&client).await?;
    let mut shop = Shop::new(clock.now(), daily_visits);
    shop.plan_history(clock.now(), span);
    let mut staff = Staff::new(&client, span);
    let mut provider = Provider::subscribe(node.inner(), &client);
    let mut progress = Progress::default();
    let mut n_events = 0;
    while clock.lag() > TimeSpan::ZERO {
        clock.advance(step(clock.lag(), daily_visits));
        if clock.lag() < UNSENT_FOR {
            provider.pause();
        }
        // Any input makes a partition read the clock.
        (node.inner().partitions().values()).for_each(|partition| partition.accept_clock());
        n_events += ingest(&client, &mut shop, &clock).await?;
        Box::pin(staff.work(clock.now(), clock.lag())).await?;
        provider.drain(&mut shop).await?;
        progress.show(100 - 100 * clock.lag().ms() / span.ms());
    }
    let n_messages = provider.n_delivered;
    drop(provider);
    if let Some(address) = node.http_address() {
        staff::send_malformed_events(address).await?;
    }
    node.stop().await?;
    let store_export = shop.store_export(clock.now());
    let n_customers = shop.n_customers();
    directory.finish_history(&shop.into_agenda(), &store_export)?;
    logging::say(&format!(
        "generated {n_events} events and {n_messages} messages for {n_customers} customers in {} s",
        began.elapsed().as_secs()
    ));
    Ok(())
}

/// A node on free loopback ports that stores data as the configured one does.
fn private_config(config: &Config, data_dir: PathBuf) -> Config {
    let any_port = SocketAddr::from((Ipv4Addr::LOCALHOST, 0));
    let default = Config::default();
    let retry = RetryConfig {
        attempts_max: SMS_ATTEMPTS_MAX,
        ..RetryConfig::default()
    };
    let mut archive = config.archive.clone();
    archive.watch_every = Millis::new(0);
    Config {
        data_dir,
        listen: any_port,
        http_listen: Listen::at(any_port),
        partitions: if config.partitions == default.partitions {
            PARTITIONS
        } else {
            config.partitions
        },
        storage: config.storage.clone(),
        disk: config.disk.clone(),
        stream: config.stream.clone(),
        archive,
        channels: [("sms".to_owned(), ChannelConfig { retry })].into(),
        ..default
    }
}

fn step(left: TimeSpan, daily_visits: u32) -> TimeSpan {
    let steps_per_day = (daily_visits / VISITS_PER_STEP).clamp(STEPS_PER_DAY.0, STEPS_PER_DAY.1);
    let longest_ms = TimeSpan::from_days(1).ms() / i64::from(steps_per_day);
    TimeSpan::from_ms((left.ms() / STEPS_LEFT_MIN).clamp(STEP_MIN.ms(), longest_ms))
}

/// Ingests the events that are due, and returns how many were accepted.
async fn ingest(client: &Client, shop: &mut Shop, clock: &LaggingClock) -> anyhow::Result<usize> {
    let mut n_accepted = 0;
    loop {
        let events = shop.take_due(clock.now());
        let is_last = events.len() < BATCH_EVENTS_MAX;
        if !events.is_empty() {
            let mode = wire::IngestMode::Live.into();
            let request = wire::IngestRequest { events, mode };
            let results = retry(async || client.ingest(request.clone()).await).await?;
            for result in results.results {
                if result.status() == Status::Rejected {
                    tracing::warn!(reason = result.reason, "generated event rejected")
                } else {
                    n_accepted += 1
                }
            }
        }
        if is_last {
            return Ok(n_accepted);
        }
    }
}

/// One line that is rewritten on a terminal, and a line for every quarter elsewhere.
#[derive(Default)]
struct Progress {
    shown_percent: i64,
}

impl Progress {
    fn show(&mut self, percent: i64) {
        let before = std::mem::replace(&mut self.shown_percent, percent);
        if std::io::stderr().is_terminal() {
            if percent > before {
                let end = if percent == 100 { "\n" } else { "" };
                // A terminal that is gone needs no progress.
                drop(write!(std::io::stderr(), "\r  {percent}%{end}"));
            }
        } else if percent / 25 > before / 25 {
            logging::say(&format!("  {percent}%"));
        }
    }
}
