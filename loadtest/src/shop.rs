//! `loadtest shop`: a shop's everyday work, on customers with traits, events and journeys.

pub(crate) mod data;
mod peer;
mod task;
mod user;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use journey_client::Client;
use journey_types::Timestamp;
use tokio::time::{Instant, sleep, timeout};

use self::data::{EVENTS_FILE, EVENTS_PER_BATCH, LIST_FILE, Shop};
use self::task::Task;
use self::user::User;
use crate::arguments::{Peer, ShopArguments};
use crate::drive::TrackingClient;
use crate::node::{Launch, NodeUnderTest, ProcessMetrics, ServerKind, disk_bytes};
use crate::output::say;

/// The sample journeys and segments, which are live during the whole run.
pub(crate) const DOCUMENTS: [&str; 10] = [
    include_str!("../../cluster/journeys/abandoned_cart.yaml"),
    include_str!("../../cluster/journeys/back_in_stock.yaml"),
    include_str!("../../cluster/journeys/birthday.yaml"),
    include_str!("../../cluster/journeys/house.yaml"),
    include_str!("../../cluster/journeys/segments.yaml"),
    include_str!("../../cluster/journeys/service_recovery.yaml"),
    include_str!("../../cluster/journeys/survey.yaml"),
    include_str!("../../cluster/journeys/trial_end.yaml"),
    include_str!("../../cluster/journeys/welcome.yaml"),
    include_str!("../../cluster/journeys/win_back.yaml"),
];
pub(crate) const TRAIT_CONDITION: &str =
    r#"customer.traits.plan == "pro" && customer.traits.country == "UK""#;
const EVENT_CONDITION: &str =
    r#"history.count("product_viewed", "14d", "event.properties.price > 30") >= 2"#;

/// Time limit of one task.
const TASK_MAX: Duration = Duration::from_secs(3_600);
/// The node counts as idle once it uses less than a tenth of a core for this long.
const IDLE_SPAN: Duration = Duration::from_millis(500);
/// The longest wait for an idle node, in such spans.
const IDLE_POLLS_MAX: u32 = 240;

/// A node with its user, and the durations to compare with.
struct Benchmark {
    user: User,
    node_id: u32,
    peer: BTreeMap<Task, Duration>,
}

pub(crate) async fn run(prefix: &[OsString], arguments: &ShopArguments) -> anyhow::Result<()> {
    let directory = tempfile::tempdir().context("creating a temporary directory")?;
    let n_customers = u64::from(arguments.customers);
    let n_past = n_customers * u64::from(arguments.past_events);
    let mut shop = Shop::new(arguments.customers, arguments.seed);
    shop.write_list(directory.path())?;
    let now = Timestamp::from_unix_ms(jiff::Timestamp::now().as_millisecond());
    shop.write_events(directory.path(), n_past, now)?;
    let peer = match arguments.beside {
        Some(Peer::Postgres) => peer::measure(directory.path())?,
        None => BTreeMap::new(),
    };

    let data_dir = directory.path().join("data");
    let node = NodeUnderTest::start(Launch {
        program_prefix: prefix.to_vec(),
        what: ServerKind::Node,
        config: match arguments.memory_mib {
            Some(mib) => format!("limits.memory = '{mib}MiB'").parse()?,
            None => toml::Table::new(),
        },
        data_dir: Some(data_dir.clone()),
        more: Vec::new(),
        has_public_listener: false,
    })?;
    let user = User {
        program_prefix: prefix.to_vec(),
        directory: directory.path().to_owned(),
        address: node.address().to_owned(),
        client: Client::connect(node.address()).await?,
        tracking: TrackingClient::without_key(node.http().context("the node serves no HTTP")?),
    };
    user.publish(&DOCUMENTS.join("---\n")).await?;
    let node_id = node.id().context("the node has no process")?;
    let benchmark = Benchmark {
        user,
        node_id,
        peer,
    };
    say(&format!(
        "{n_customers} customers, {n_past} past events, seed {}",
        arguments.seed
    ))?;
    say(&row([
        "TASK",
        "SECONDS",
        "ITEMS",
        "NODE CPU/ITEM",
        "NODE PEAK",
    ]))?;
    benchmark.run_tasks(&mut shop, arguments).await?;

    let disk = disk_bytes(&data_dir) / n_customers;
    say(&format!("disk usage per customer: {disk} bytes"))?;
    say("all consistency checks passed")
}

impl Benchmark {
    async fn run_tasks(&self, shop: &mut Shop, arguments: &ShopArguments) -> anyhow::Result<()> {
        let (user, n_customers) = (&self.user, u64::from(arguments.customers));
        let n_past = n_customers * u64::from(arguments.past_events);
        let import = user.journeyctl(&["customer", "import-list", LIST_FILE]);
        self.time(Task::ImportList, n_customers, import).await?;
        let import = user.journeyctl(&["ingest", "--history", EVENTS_FILE]);
        self.time(Task::ImportEvents, n_past, import).await?;

        let n_batches = arguments.live_events.div_ceil(EVENTS_PER_BATCH);
        let n_live = n_batches * EVENTS_PER_BATCH;
        let track = user.track((0..n_batches).map(|_| shop.live_batch()).collect());
        let (n_accepted, alone) = self.time(Task::LiveEvents, n_live, track).await?;
        verify("accepted live events", n_accepted, n_live)?;

        let segment = user.new_segment("pro_in_uk", TRAIT_CONDITION);
        let (n_members, _) = self.time(Task::TraitSegment, n_customers, segment).await?;
        verify("members of pro_in_uk", n_members, shop.n_pro_in_uk)?;
        let segment = user.new_segment("viewers", EVENT_CONDITION);
        let (n_members, _) = self.time(Task::EventSegment, n_customers, segment).await?;
        verify("members of viewers", n_members, shop.n_viewers())?;
        let list = user.journeyctl(&["segment", "members", "germany"]);
        let (n_listed, _) = self.time(Task::ListSegment, n_customers, list).await?;
        verify("listed members of germany", n_listed, shop.n_in_germany)?;
        let (n_found, _) = self
            .time(Task::Search, n_customers, user.search("Nobody"))
            .await?;
        verify("search results", n_found, 0)?;

        // Each row of the list has become two events: its traits and its consent.
        let n_events = 2 * n_customers + n_past + n_live;
        let export = user.journeyctl(&["event", "export"]);
        let (n_exported, _) = self.time(Task::Export, n_events, export).await?;
        verify("exported events", n_exported, n_events)?;

        let track = user.track((0..n_batches).map(|_| shop.live_batch()).collect());
        let began = Instant::now();
        tokio::select! {
            n_accepted = track => verify("accepted live events", n_accepted?, n_live)?,
            scanned = self.scan_continuously() => scanned?,
        }
        let percent = 100.0 * alone.div_duration_f64(began.elapsed());
        say(&format!(
            "live events beside new segments and searches: {percent:.0}% of their rate alone"
        ))
    }

    /// Publishes new segments and searches, until it is cancelled.
    async fn scan_continuously(&self) -> anyhow::Result<()> {
        for score in 0.. {
            let when = format!("customer.traits.score == {score}");
            self.user.new_segment("by_score", &when).await?;
            self.user.search("Nobody").await?;
        }
        Ok(())
    }

    /// Runs a task and prints its results. The CPU time includes the node's background work until
    /// it is idle again.
    async fn time(
        &self,
        task: Task,
        n_items: u64,
        work: impl Future<Output = anyhow::Result<u64>>,
    ) -> anyhow::Result<(u64, Duration)> {
        let (label, cpu_before, began) = (task.label(), self.cpu_seconds()?, Instant::now());
        let result = timeout(TASK_MAX, Box::pin(work)).await;
        let result = result.with_context(|| format!("{label} timed out"))??;
        let duration = began.elapsed();
        self.wait_until_idle().await?;
        let cpu_us = 1e6 * (self.cpu_seconds()? - cpu_before) / n_items.max(1) as f64;
        let peak_mib = ProcessMetrics::peak_bytes(self.node_id).unwrap_or(0) >> 20;
        let comparison = self.peer.get(&task).map_or_else(String::new, |peer| {
            let (seconds, ratio) = (peer.as_secs_f64(), duration.div_duration_f64(*peer));
            format!("  {ratio:.1} times PostgreSQL's {seconds:.2} s")
        });
        let cells = row([
            label,
            &format!("{:.2}", duration.as_secs_f64()),
            &format!("{n_items} {}", task.unit()),
            &format!("{cpu_us:.1} µs"),
            &format!("{peak_mib} MiB"),
        ]);
        say(&(cells + &comparison))?;
        Ok((result, duration))
    }

    async fn wait_until_idle(&self) -> anyhow::Result<()> {
        for _ in 0..IDLE_POLLS_MAX {
            let before = self.cpu_seconds()?;
            sleep(IDLE_SPAN).await;
            if self.cpu_seconds()? - before < IDLE_SPAN.as_secs_f64() / 10.0 {
                break;
            }
        }
        Ok(())
    }

    fn cpu_seconds(&self) -> anyhow::Result<f64> {
        let metrics = ProcessMetrics::of(self.node_id);
        Ok(metrics
            .context("the node's metrics cannot be read from /proc")?
            .cpu_seconds)
    }
}

fn row([task, seconds, items, cpu, memory]: [&str; 5]) -> String {
    format!("{task:<27}{seconds:>8}{items:>20}{cpu:>15}{memory:>11}")
}

fn verify(what: &str, found: u64, expected: u64) -> anyhow::Result<()> {
    ensure!(found == expected, "{what}: {found}, expected {expected}");
    Ok(())
}
