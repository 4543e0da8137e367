//! Nodes get another release one after the other while clients go on: nothing acknowledged is lost,
//! and no call fails for good.
//!
//! `JOURNEY_UPGRADE_FROM` names the `journeyd` of an earlier release, which the nodes begin with and
//! go back to; `JOURNEY_UPGRADE_TO` another one to go to. Without them all are of this release.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use journey_client::wire::event_result::Status;
use journey_client::{ClientError, ClusterClient, wire};
use tests::{ClusterProcess, Ctl, wait_until};
use tokio::task::JoinSet;
use tokio::time::{Instant, MissedTickBehavior, interval};

use crate::cluster_world::HELLO;
use crate::world::{event, programs, publish};

const N_PARTITIONS: u32 = 6;
const N_CUSTOMERS: u64 = 200;
/// Between two calls: they begin when it is their time, whether earlier ones were answered or not.
const CALL_INTERVAL: Duration = Duration::from_millis(20);
/// Calls that are made before the first node is told to stop, and after the last is back.
const N_CALLS: u64 = 250;

/// What pods run before they are stopped.
const PRE_STOP: [&str; 5] = ["node", "restart-safe", "this", "--wait", "--timeout=60s"];

/// One call of so many events, and how long its answer took.
#[derive(Debug, Clone, Copy)]
struct Call {
    number: u64,
    took: Duration,
}

/// Clients that call at fixed times until they are told to end.
struct Load {
    is_over: Arc<AtomicBool>,
    n_answered: Arc<AtomicU64>,
    calls: Arc<Mutex<Vec<Call>>>,
    /// Calls whose times were told.
    n_told: AtomicUsize,
    running: tokio::task::JoinHandle<Vec<String>>,
}

/// The event of a call: every customer in turn.
fn event_of(number: u64) -> wire::CustomerEvent {
    let customer = format!("c{}", number % N_CUSTOMERS);
    event(&customer, &format!("e{number}"), "signed_up")
}

/// Sends an event until its answer stands: on a busy machine that may take longer than one call of
/// the client tries.
async fn settled(
    client: &ClusterClient,
    event: wire::CustomerEvent,
) -> Result<Status, ClientError> {
    loop {
        let results = client.ingest(vec![event.clone()], wire::IngestMode::Live);
        if let Some(result) = results.await?.first().filter(|result| !result.retry) {
            return Ok(result.status());
        }
    }
}

impl Load {
    fn begin(client: ClusterClient) -> Self {
        let (is_over, n_answered) = (Arc::<AtomicBool>::default(), Arc::<AtomicU64>::default());
        let calls = Arc::<Mutex<Vec<Call>>>::default();
        let (over, answered, done) = (is_over.clone(), n_answered.clone(), calls.clone());
        let running = tokio::spawn(async move {
            let mut under_way = JoinSet::new();
            let mut ticks = interval(CALL_INTERVAL);
            ticks.set_missed_tick_behavior(MissedTickBehavior::Burst);
            for number in 0.. {
                let began = ticks.tick().await;
                if over.load(Ordering::Relaxed) {
                    break;
                }
                let (client, answered, done) = (client.clone(), answered.clone(), done.clone());
                under_way.spawn(async move {
                    let status = settled(&client, event_of(number)).await;
                    let status = status.map_err(|error| format!("{number}: {error}"))?;
                    // A repeat of what had taken effect is one.
                    if ![Status::Accepted, Status::Duplicate].contains(&status) {
                        return Err(format!("{number}: {status:?}"));
                    }
                    let took = began.elapsed();
                    done.lock().unwrap().push(Call { number, took });
                    answered.fetch_add(1, Ordering::Relaxed);
                    Ok(())
                });
            }
            let ended = under_way.join_all().await;
            ended.into_iter().filter_map(Result::err).collect()
        });
        Self {
            is_over,
            n_answered,
            calls,
            n_told: AtomicUsize::new(0),
            running,
        }
    }

    /// Waits until some more calls are answered, and tells how long those of this phase took.
    async fn go_on(&self, phase: &str) -> anyhow::Result<()> {
        let begun = self.n_answered.load(Ordering::Relaxed);
        wait_until("calls to be answered", || async {
            let answered = self.n_answered.load(Ordering::Relaxed);
            (answered >= begun + N_CALLS).then_some(())
        })
        .await?;
        self.tell(phase);
        Ok(())
    }

    fn tell(&self, phase: &str) {
        let mut took: Vec<Duration> = {
            let calls = self.calls.lock().unwrap();
            let n_told = self.n_told.swap(calls.len(), Ordering::Relaxed);
            calls[n_told..].iter().map(|call| call.took).collect()
        };
        took.sort();
        let share = |per_mille: usize| took[(took.len() - 1) * per_mille / 1_000];
        eprintln!(
            "{phase}: {} calls, p50 {:?}, p99 {:?}, longest {:?}",
            took.len(),
            share(500),
            share(990),
            share(1_000)
        );
    }

    /// Ends it; returns what was acknowledged, and what failed.
    async fn end(self) -> anyhow::Result<(Vec<u64>, Vec<String>)> {
        self.is_over.store(true, Ordering::Relaxed);
        let failures = self.running.await?;
        let calls = std::mem::take(&mut *self.calls.lock().unwrap());
        Ok((
            calls.into_iter().map(|call| call.number).collect(),
            failures,
        ))
    }
}

#[test]
fn pods_wait_as_this_test_does() {
    let manifest = include_str!("../../cluster/deploy/kubernetes/statefulset.yaml");
    let command = format!("command: [/usr/bin/journeyctl, {}]", PRE_STOP.join(", "));
    assert!(manifest.contains(&command), "{command}");
}

/// Where another release is named.
fn release(variable: &str) -> Option<PathBuf> {
    std::env::var_os(variable).map(PathBuf::from)
}

/// Lists the customers through one node, which reads the other nodes' partitions from their leaders.
fn expect_each_customer_once(ctl: &Ctl) -> anyhow::Result<()> {
    let export = ctl.run(&["customer", "export"])?;
    let n_lines = export.stdout.lines().count() as u64;
    anyhow::ensure!((export.code, n_lines) == (0, N_CUSTOMERS), "{export:?}");
    Ok(())
}

/// Restarts each node with that release, once it can be spared.
fn roll(cluster: &mut ClusterProcess, to: Option<&PathBuf>) -> anyhow::Result<()> {
    let addresses = cluster.addresses().join(",");
    let all = Ctl::new(&programs(), &addresses);
    for at in 0..cluster.nodes().len() {
        let own = Ctl::new(&programs(), cluster.nodes()[at].address());
        let began = Instant::now();
        let safe = own.run(&PRE_STOP[..4])?;
        anyhow::ensure!(safe.code == 0, "{safe:?}");
        let waited = began.elapsed();
        for node in cluster.nodes() {
            expect_each_customer_once(&Ctl::new(&programs(), node.address()))?;
        }
        tokio::task::block_in_place(|| {
            let node = cluster.node(at);
            node.set_release(to.map(PathBuf::as_path), &programs());
            let ended = node.terminate()?;
            anyhow::ensure!(ended.success(), "node {} ended with {ended}", at + 1);
            node.restart()
        })?;
        eprintln!(
            "node {}: spared after {waited:?}, back after {:?}",
            at + 1,
            began.elapsed()
        );
    }
    let healthy = all.run(&["cluster", "health", "--exit-when-healthy"])?;
    anyhow::ensure!(healthy.code == 0, "{healthy:?}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn clients_notice_nothing_when_all_nodes_get_another_release_and_go_back()
-> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let (from, to) = (
        release("JOURNEY_UPGRADE_FROM"),
        release("JOURNEY_UPGRADE_TO"),
    );
    if from.is_none() && to.is_none() {
        tests::skip("mixed releases need JOURNEY_UPGRADE_FROM, the path of an older journeyd");
    }
    let first = match &from {
        Some(journeyd) => programs().with_release(journeyd),
        None => programs(),
    };
    let mut cluster = ClusterProcess::start(&first, 3, N_PARTITIONS).await?;
    let client = ClusterClient::new(cluster.addresses())?;
    publish(&client.client().await?, HELLO).await?;

    let load = Load::begin(client.clone());
    if from.is_some() {
        // Leaders still move in a new cluster, which would flatter the comparison.
        load.go_on("warm-up").await?;
    }
    load.go_on("before").await?;
    roll(&mut cluster, to.as_ref())?;
    load.go_on("there").await?;
    roll(&mut cluster, from.as_ref())?;
    load.go_on("and back").await?;
    let (acknowledged, failures) = load.end().await?;
    assert!(failures.is_empty(), "{failures:#?}\n{}", cluster.logs());

    for number in acknowledged {
        let again = settled(&client, event_of(number)).await?;
        assert_eq!(
            again,
            Status::Duplicate,
            "{number} is lost\n{}",
            cluster.logs()
        );
    }
    Ok(())
}
