//! The background calls of a node do not grow with the cluster. Only the coordinator's do.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::Context as _;
use journey_client::{Client, wire};
use tests::{ClusterPlan, ClusterProcess, Ctl, groups_at_rest, http_get, wait_until};
use tokio::time::Instant;

use crate::cluster_world::{accept_in_time, client_of, wait_healthy};
use crate::world::{event, programs, publish, send};

const CONFIG: &str = "[stream]\nretention = \"1d\"\n[archive]\nwatch-every = \"2s\"\n";
const LEARNING: &str =
    "policy: p\nplacements: { home: { arms: [news, sale], learn: thompson, window: 1h } }";
/// A measurement lasts this many rounds of the learned models, which take a second each.
const N_ROUNDS: f64 = 5.0;

/// The only background calls of a node that is not the coordinator.
const CONSTANT_METHODS: [&str; 3] = ["Coordinator/AwaitValue", "Members/Report", "Peer/Exchange"];

/// Calls by method.
type Calls = BTreeMap<String, f64>;

pub(crate) fn calls(cluster: &ClusterProcess, at: usize) -> anyhow::Result<Calls> {
    let text = http_get(cluster.nodes()[at].http(), "/metrics")?.body;
    let lines = text.lines().filter_map(|line| {
        let rest = line.strip_prefix("cluster_peer_calls_total{method=\"")?;
        let (method, value) = rest.split_once("\"} ")?;
        Some((method.to_owned(), value.parse().ok()?))
    });
    Ok(lines.collect())
}

/// Calls per second.
#[derive(Debug)]
struct Rates {
    coordinator: f64,
    /// The mean of the other nodes.
    other: f64,
    /// The same, by method.
    methods: Calls,
}

/// Measures the running nodes. The coordinator is the first.
async fn measure(cluster: &ClusterProcess, nodes: &[usize]) -> anyhow::Result<Rates> {
    let read =
        || -> anyhow::Result<Vec<Calls>> { nodes.iter().map(|at| calls(cluster, *at)).collect() };
    let n_others = (nodes.len() - 1) as f64;
    let n_sums = |calls: &Calls| calls.get("NodeService/GetSums").copied().unwrap_or(0.0);
    let (before, started_at) = (read()?, Instant::now());
    wait_until("the coordinator to finish its rounds", || async {
        // A read of the metrics costs more than the calls that it counts.
        tokio::time::sleep(Duration::from_millis(250)).await;
        let n_calls = n_sums(&calls(cluster, nodes[0]).ok()?) - n_sums(&before[0]);
        (n_calls >= N_ROUNDS * n_others).then_some(())
    })
    .await?;
    let (after, seconds) = (read()?, started_at.elapsed().as_secs_f64());
    let (mut coordinator, mut methods) = (0.0, Calls::new());
    for (idx, (before, after)) in before.iter().zip(after).enumerate() {
        for (method, n_calls) in after {
            let rate = (n_calls - before.get(&method).unwrap_or(&0.0)) / seconds;
            if idx == 0 {
                coordinator += rate;
            } else if rate > 0.0 {
                *methods.entry(method).or_default() += rate / n_others;
            }
        }
    }
    Ok(Rates {
        coordinator,
        other: methods.values().sum(),
        methods,
    })
}

/// Waits for a measurement in which the other nodes leave the sums to the coordinator, and make at
/// most `other_max` calls per second. They poll for themselves and retry while leaders move.
async fn settled_rates(
    cluster: &ClusterProcess,
    dead: Option<usize>,
    other_max: f64,
) -> anyhow::Result<Rates> {
    wait_until("the calls of the other nodes to settle", || async {
        let mut nodes = Vec::new();
        for at in (0..cluster.nodes().len()).filter(|at| Some(*at) != dead) {
            let report = tests::node_report(&cluster.peers()[at]).await.ok()?;
            let leads = report
                .replicas
                .iter()
                .any(|it| it.group == 0 && it.is_leader);
            nodes.insert(if leads { 0 } else { nodes.len() }, at);
        }
        let rates = measure(cluster, &nodes).await.ok()?;
        eprintln!("{} nodes: {rates:.2?}", nodes.len());
        let is_constant = |method: &String| CONSTANT_METHODS.contains(&method.as_str());
        (rates.methods.keys().all(is_constant) && rates.other <= other_max).then_some(rates)
    })
    .await
}

async fn wait_for_rejection(client: &Client) -> anyhow::Result<wire::EventResult> {
    let mut n_sent = 0;
    wait_until("a new customer to be rejected", || {
        n_sent += 1;
        let sent = send(client, event(&format!("new {n_sent}"), "1", "seen"));
        async move { sent.await.ok().filter(|it| it.reason == "WORKSPACE_FULL") }
    })
    .await
}

async fn compare(sizes: &[usize], n_partitions: u32) -> anyhow::Result<()> {
    let plan = ClusterPlan::of(3, n_partitions);
    let mut cluster = ClusterProcess::start_with(&programs(), plan, Some(CONFIG)).await?;
    let client = client_of(&cluster, 0).await?;
    publish(&client, LEARNING).await?;
    accept_in_time(&client, event("ann", "1", "seen")).await?;
    let ctl = Ctl::new(&programs(), cluster.nodes()[0].address());
    ctl.json(&["workspace", "quota", "default", "--customers", "100000"])?;
    ctl.json(&["stream", "consumer", "create", "warehouse"])?;
    wait_healthy(&cluster).await?;
    let small = settled_rates(&cluster, None, f64::INFINITY).await?;
    // All-to-all polling would multiply the calls by four from three to nine nodes.
    let other_max = small.other * 1.5;
    for n_nodes in sizes {
        while cluster.nodes().len() < *n_nodes {
            tokio::task::block_in_place(|| cluster.join())?;
        }
        wait_healthy(&cluster).await?;
        let large = settled_rates(&cluster, None, other_max).await?;
        let linear = small.coordinator / 2.0 * (n_nodes - 1) as f64;
        assert!(large.coordinator <= linear * 1.5, "{small:?} {large:?}");
    }

    // The next coordinator takes over, and enforces a quota that is set after the failover.
    let groups = groups_at_rest(&cluster).await?;
    let dead = groups[&0].leader.context("no coordinator")?;
    cluster.node(dead).kill()?;
    let alive = usize::from(dead == 0);
    let client = client_of(&cluster, alive).await?;
    let quota = wire::SetQuotaRequest {
        workspace: "default".to_owned(),
        quota: Some(wire::Quota {
            customers: Some(1),
            ..Default::default()
        }),
    };
    wait_until("the quota to be set", || async {
        client.set_quota(quota.clone()).await.ok()
    })
    .await?;
    wait_for_rejection(&client).await?;
    settled_rates(&cluster, Some(dead), other_max).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn erasure_counts_take_one_call_per_node_after_a_resize() -> anyhow::Result<()> {
    /// Two jobs poll two other nodes, every one and two seconds. The rest allows for rounding.
    const RATE_MAX: f64 = 4.0;
    let cluster = ClusterProcess::start_with(&programs(), ClusterPlan::of(3, 2), None).await?;
    accept_in_time(&client_of(&cluster, 0).await?, event("ann", "1", "seen")).await?;
    tests::resize(&cluster.addresses(), 16).await?;
    let n_polls = || {
        let all = (0..3).map(|at| calls(&cluster, at).ok());
        let all = all.collect::<Option<Vec<Calls>>>()?.into_iter().flatten();
        let methods = ["NodeService/FindErased", "NodeService/GetErasureCounts"];
        let polls = all.filter(|(method, _)| methods.contains(&method.as_str()));
        Some(polls.map(|(_, n_calls)| n_calls).sum::<f64>())
    };
    wait_until("the polls to settle", || async {
        let (before, started_at) = (n_polls()?, Instant::now());
        let made = || async { Some(n_polls()? - before).filter(|it| *it >= 2.0 * RATE_MAX) };
        let rate =
            wait_until("further polls", made).await.ok()? / started_at.elapsed().as_secs_f64();
        (rate <= RATE_MAX).then_some(())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn calls_per_node_are_the_same_with_three_and_nine_nodes() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    compare(&[9], 9).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn calls_per_node_are_the_same_with_27_nodes() -> anyhow::Result<()> {
    if !tests::slow_tests_wanted() {
        return Ok(());
    }
    compare(&[9, 27], 27).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_home_page_counts_dead_letters_without_a_call_per_partition() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let cluster = ClusterProcess::start_with(&programs(), ClusterPlan::of(3, 12), None).await?;
    wait_healthy(&cluster).await?;
    let n_calls = |at: usize| {
        let all = calls(&cluster, at).ok()?.into_iter();
        let lists = all.filter(|(method, _)| method.ends_with("/ListDeadLetters"));
        Some(lists.map(|(_, n)| n).sum::<f64>())
    };
    // A leader change repeats calls, so the measurement gets more tries.
    wait_until("the home page to make few calls", || async {
        let mut n_total = 0.0_f64;
        for (at, node) in cluster.nodes().iter().enumerate() {
            let n_before = n_calls(at)?;
            http_get(node.http(), "/console/home").ok()?;
            n_total += n_calls(at)? - n_before;
        }
        // Each node asks the two others for their totals.
        (1.0..=6.0).contains(&n_total).then_some(())
    })
    .await
}
