//! A cluster gets more nodes and more partitions under load. Nothing is lost or doubled, effects keep
//! their IDs, and a frequency cap and a channel rate hold.
//!
//! The full version is a slow test. `JOURNEY_RESIZE_JOURNEYD` names the release build of `journeyd`
//! that it runs, and `JOURNEY_RESIZE_CUSTOMERS` sets the number of customers.

mod campaign;
mod population;

use std::ops::Range;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use journey_client::ClusterClient;
use tests::{
    ClusterProcess, History, LoadPlan, Programs, Trial, start_resize, wait_for_slots_left,
    wait_until,
};
use tokio::task::block_in_place;
use tokio::time::Instant;

use self::campaign::Campaign;
use self::population::Population;
use crate::cluster_world::{wait_for_status, wait_healthy};
use crate::world::programs;

/// The longest time that a customer may wait while no node is down.
const STALL_MAX: Duration = Duration::from_secs(1);

#[derive(Debug, Clone, Copy)]
struct Plan {
    /// Before and after.
    n_nodes: [usize; 2],
    /// Before and after.
    n_partitions: [u32; 2],
    /// Customers that only wait. They make up most of the data that moves.
    n_customers: u32,
    load: LoadPlan,
    /// Events of the load before the cluster grows.
    n_events_before: usize,
    /// The channel rate of the campaign, per second.
    rate: u32,
    /// A node is killed whenever this percentage of the slots is left to move.
    kills_at: &'static [u32],
}

#[derive(Debug, Clone, Copy)]
struct Outage {
    killed_at: Instant,
    /// `None` if the cluster was not healthy before the next kill or the end of the resize.
    healthy_at: Option<Instant>,
}

/// The longest waits of a run. Each is `None` if it has no samples.
#[derive(Debug, Clone, Copy)]
struct Stalls {
    /// For an acknowledgment or a message, while the cluster grew.
    overall: Option<Duration>,
    /// For an acknowledgment, from the first join to the first kill.
    before_kills: Option<Duration>,
    /// For an acknowledgment, while the cluster was healthy again after a kill. Messages do not
    /// count, because a message that a killed node has claimed waits until the claim expires.
    after_recoveries: Option<Duration>,
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_small_cluster_grows_under_load_with_a_kill() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let plan = Plan {
        n_nodes: [3, 4],
        n_partitions: [2, 6],
        n_customers: 300,
        load: LoadPlan {
            n_producers: 2,
            n_customers: 8,
            pause: Duration::from_millis(250),
        },
        n_events_before: 50,
        rate: 5,
        kills_at: &[90],
    };
    run(&programs(), plan).await.map(drop)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sixteen_partitions_grow_to_64_without_a_stall() -> anyhow::Result<()> {
    if let Some((programs, plan)) = full_plan(&[])? {
        let stalls = run(&programs, plan).await?;
        check_stall("during the resize", stalls.overall)?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sixteen_partitions_grow_to_64_with_kills() -> anyhow::Result<()> {
    if let Some((programs, plan)) = full_plan(&[90, 70, 50, 30, 10])? {
        let stalls = run(&programs, plan).await?;
        check_stall("before the first kill", stalls.before_kills)?;
        check_stall("after a recovery", stalls.after_recoveries)?;
    }
    Ok(())
}

fn check_stall(phase: &str, stall: Option<Duration>) -> anyhow::Result<()> {
    let stall = stall.with_context(|| format!("no latency was measured {phase}"))?;
    ensure!(
        stall <= STALL_MAX,
        "a customer waited for {stall:?} {phase}"
    );
    Ok(())
}

fn full_plan(kills_at: &'static [u32]) -> anyhow::Result<Option<(Programs, Plan)>> {
    if !tests::slow_tests_wanted() {
        return Ok(None);
    }
    let Some(journeyd) = std::env::var_os("JOURNEY_RESIZE_JOURNEYD") else {
        tests::skip("the full resize needs JOURNEY_RESIZE_JOURNEYD, the path of a release build");
        return Ok(None);
    };
    let n_customers = std::env::var_os("JOURNEY_RESIZE_CUSTOMERS");
    let n_customers = n_customers.map_or(Ok(100_000), |n| n.to_string_lossy().parse());
    let plan = Plan {
        n_nodes: [3, 6],
        n_partitions: [16, 64],
        n_customers: n_customers.context("JOURNEY_RESIZE_CUSTOMERS")?,
        load: LoadPlan {
            n_producers: 3,
            n_customers: 30,
            pause: Duration::from_millis(150),
        },
        n_events_before: 5_000,
        rate: 50,
        kills_at,
    };
    Ok(Some((programs().with_release(journeyd.as_ref()), plan)))
}

async fn run(programs: &Programs, plan: Plan) -> anyhow::Result<Stalls> {
    let [n_before, n_after] = plan.n_partitions;
    let mut cluster = ClusterProcess::start(programs, plan.n_nodes[0], n_before).await?;
    let nodes = ClusterClient::new(cluster.addresses())?;
    let population = Population::enroll(&nodes, plan.n_customers).await?;
    let campaign = Campaign::begin(&nodes, plan.rate).await?;
    wait_healthy(&cluster).await?;
    let trial = Trial::begin_without_hashing(&cluster, plan.load).await?;
    trial.everybody_goes_on().await?;

    let (began, n_at_first) = (Instant::now(), trial.history().n_acknowledged());
    wait_until("events before the resize", || async {
        (trial.history().n_acknowledged() >= n_at_first + plan.n_events_before).then_some(())
    })
    .await?;
    let joining = Instant::now();
    for _ in plan.n_nodes[0]..plan.n_nodes[1] {
        block_in_place(|| cluster.join())?;
    }
    let resizing = Instant::now();
    let outages = resize_with_kills(&mut cluster, &trial, plan).await?;
    let took = resizing.elapsed();
    wait_healthy(&cluster).await?;
    let grown = Instant::now();
    eprintln!(
        "resize: {plan:?}\nresize: took {took:.1?}; healthy {:.1?} after the first join",
        grown - joining
    );

    campaign.check_rate(&nodes, n_after).await?;
    let history = trial.shared_history();
    eprintln!("resize: {}", trial.judge(&cluster).await?);
    print_latencies("before", &history, began..joining);
    // An event that was sent less than the limit before a kill may have waited for the failover.
    let mut ends = (outages.iter().map(|it| it.killed_at - STALL_MAX)).chain([grown]);
    let first_span = ends.next().map(|end| joining..end);
    let later_spans = (outages.iter().zip(ends)).filter_map(|(it, end)| Some(it.healthy_at?..end));
    let print_acks = |span| print_percentiles("healthy, acknowledgment", &history.ack_times(span));
    let stalls = Stalls {
        overall: print_latencies("during", &history, joining..grown),
        before_kills: first_span.and_then(print_acks),
        after_recoveries: later_spans.filter_map(print_acks).max(),
    };
    campaign.check_messages(&nodes).await?;
    let n_moved = population.check(&nodes, n_before).await?;
    let speed = f64::from(n_moved) / took.as_secs_f64();
    eprintln!("resize: {n_moved} waiting customers moved, {speed:.0} per second");
    Ok(stalls)
}

async fn resize_with_kills(
    cluster: &mut ClusterProcess,
    trial: &Trial,
    plan: Plan,
) -> anyhow::Result<Vec<Outage>> {
    let (addresses, n_partitions) = (cluster.addresses(), plan.n_partitions[1]);
    // A resize is rejected until every node responds.
    wait_until("the resize to start", || async {
        start_resize(&addresses, n_partitions).await.ok()
    })
    .await?;
    let mut percents = plan.kills_at.iter().copied();
    wait_for_slots_left(&addresses, n_partitions, percents.next().unwrap_or(0)).await?;
    let mut outages = Vec::new();
    for _ in plan.kills_at {
        let busiest = cluster.busiest()?;
        let killed_at = Instant::now();
        cluster.node(busiest).kill()?;
        block_in_place(|| cluster.node(busiest).restart())?;
        let took = trial.everybody_goes_on().await?;
        eprintln!(
            "resize: killed node {}; all customers were served {took:.1?} after its restart",
            busiest + 1
        );
        // After the last kill, the resize runs to its end.
        let percent = percents.next().unwrap_or(0);
        let healthy_at = watch_health_until(cluster, n_partitions, percent).await?;
        outages.push(Outage {
            killed_at,
            healthy_at,
        });
    }
    Ok(outages)
}

/// Waits until `percent` of the slots are left to move. Returns when the cluster was first healthy
/// in that time. It does not wait for health, because the resize could then end before the next kill.
async fn watch_health_until(
    cluster: &ClusterProcess,
    n_partitions: u32,
    percent: u32,
) -> anyhow::Result<Option<Instant>> {
    let addresses = cluster.addresses();
    let mut moved = Box::pin(wait_for_slots_left(&addresses, n_partitions, percent));
    // Replicas move throughout a resize, so `wait_healthy` would return too late.
    let healthy = Box::pin(wait_for_status(cluster, "a recovery", |status| {
        journey_client::are_nodes_healthy(&status.findings)
    }));
    tokio::select! {
        biased;
        result = &mut moved => result.map(|()| None),
        Ok(_) = healthy => {
            let healthy_at = Instant::now();
            moved.await.map(|()| Some(healthy_at))
        }
    }
}

/// Prints the latencies of the events that were first sent in the span. Returns the maximum, or
/// `None` unless the span has both acknowledgments and messages.
fn print_latencies(phase: &str, history: &History, span: Range<Instant>) -> Option<Duration> {
    let (acks, messages) = (
        history.ack_times(span.clone()),
        history.dispatch_times(span),
    );
    let ack_max = print_percentiles(&format!("{phase}, acknowledgment"), &acks);
    let message_max = print_percentiles(&format!("{phase}, first message"), &messages);
    Some(ack_max?.max(message_max?))
}

/// Returns the maximum, if there are samples.
fn print_percentiles(measure: &str, sorted: &[Duration]) -> Option<Duration> {
    let (n, max) = (sorted.len(), *sorted.last()?);
    let [p50, p99] = [50, 99].map(|percent| sorted[(n * percent).div_ceil(100) - 1]);
    eprintln!("resize: {measure}, {n} events: p50 {p50:.1?}, p99 {p99:.1?}, max {max:.1?}");
    Some(max)
}
