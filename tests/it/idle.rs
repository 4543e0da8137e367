//! An idle node rarely wakes up, however many partitions it has. The tests count threads and
//! context switches, which a slow machine does not increase.

use std::collections::BTreeMap;
use std::time::Duration;

use journey_client::wire::event_result::Status;
use journey_client::{Client, wire};
use tests::{NodeProcess, http_get, metric, wait_until};

use crate::cluster_world::HELLO;
use crate::world::{counts, event, programs, publish};

const N_CUSTOMERS: u32 = 1_000;
/// Longer than the interval of a thorough health check.
const WINDOW: Duration = Duration::from_millis(2_500);
/// An idle node wakes up about 90 times in a window. One more poll every 20 ms would add 125.
const WAKE_UPS_MAX: u64 = 150;

/// The name of each thread and the number of times that it has waited, by thread ID.
fn threads(node: &NodeProcess) -> anyhow::Result<BTreeMap<String, (String, u64)>> {
    let mut threads = BTreeMap::new();
    for entry in std::fs::read_dir(format!("/proc/{}/task", node.id()))? {
        // The thread may have ended.
        let Ok(status) = std::fs::read_to_string(entry?.path().join("status")) else {
            continue;
        };
        let field = |name: &str| {
            let value = status.lines().find_map(|line| line.strip_prefix(name));
            value.unwrap().trim().to_owned()
        };
        let n_waits = field("voluntary_ctxt_switches:").parse()?;
        threads.insert(field("Pid:"), (field("Name:"), n_waits));
    }
    Ok(threads)
}

/// Waits for a window with few wake-ups, none of them in Raft, and without an applier thread.
async fn wait_until_idle(node: &NodeProcess) -> anyhow::Result<()> {
    wait_until("the node to be idle", || async {
        let before = threads(node).ok()?;
        tokio::time::sleep(WINDOW).await;
        let mut wake_ups: BTreeMap<String, u64> = BTreeMap::new();
        for (id, (name, n_waits)) in threads(node).ok()? {
            let n_before = before.get(&id).map_or(0, |(_, n_waits)| *n_waits);
            let kind = name.trim_end_matches(char::is_numeric).to_owned();
            *wake_ups.entry(kind).or_default() += n_waits.saturating_sub(n_before);
        }
        eprintln!("wake-ups: {wake_ups:?}");
        let is_quiet = wake_ups.values().sum::<u64>() <= WAKE_UPS_MAX && wake_ups["raft"] == 0;
        (is_quiet && !wake_ups.contains_key("apply-")).then_some(())
    })
    .await
}

/// Enters more customers, and waits until the counts and the metrics include them.
async fn enter(node: &NodeProcess, round: u32) -> anyhow::Result<()> {
    let client = Client::connect(node.address()).await?;
    let events = (0..N_CUSTOMERS).map(|n| event(&format!("c{round}-{n}"), "1", "signed_up"));
    let request = wire::IngestRequest {
        events: events.collect(),
        mode: 0,
    };
    for result in client.ingest(request).await?.results {
        assert_eq!(result.status(), Status::Accepted, "{result:?}");
    }
    let n_entered = round * N_CUSTOMERS;
    assert_eq!(
        counts(&client, "hello").await?.entered,
        u64::from(n_entered)
    );
    wait_until("the metrics to show the new messages", || async {
        let n_ready = metric(node, "journey_effects_ready{kind=\"message\"").ok()?;
        (n_ready >= f64::from(n_entered)).then_some(())
    })
    .await
}

async fn idles_and_resumes(n_partitions: &str) -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let arguments = ["--partitions", n_partitions];
    let mut node = NodeProcess::start(&programs(), &directory.path().join("data"), &arguments)?;
    publish(&Client::connect(node.address()).await?, HELLO).await?;
    enter(&node, 1).await?;
    wait_until_idle(&node).await?;
    assert!(metric(&node, "process_open_fds")? < 100.0);
    enter(&node, 2).await?;

    node.kill()?;
    node.restart()?;
    enter(&node, 3).await?;
    assert_eq!(http_get(node.http(), "/readyz")?.code, 200);
    assert!(node.terminate()?.success());
    Ok(())
}

#[tokio::test]
async fn an_idle_node_rarely_wakes_up_and_resumes_on_demand() -> anyhow::Result<()> {
    // `journey_effects_ready` counts at most 128 customers per partition, and each cluster hashes
    // them differently. With 32 partitions, one has more in about 1% of the runs.
    idles_and_resumes("48").await
}

#[tokio::test]
async fn a_node_with_1024_partitions_ingests_idles_and_restarts() -> anyhow::Result<()> {
    if !tests::slow_tests_wanted() {
        return Ok(());
    }
    idles_and_resumes("1024").await
}
