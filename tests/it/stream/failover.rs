//! The stream equals a ledger after replicas were built from snapshots and the first node was lost.

use std::ops::Range;

use journey_client::{Client, wire};
use journey_types::Value;
use tests::{ClusterPlan, ClusterProcess, Ctl, has_tool, tool, wait_until};

use super::{ORDER, SECRET, Subscriber, deduplicated, read};
use crate::cluster_world::client_of;
use crate::world::{event_with, programs, publish, write_file};

/// Verifies signatures as a receiver would, and prints their number.
const VERIFY: &str = r#"
import hashlib, hmac, json, sys
requests = json.load(open(sys.argv[1]))
for request in requests:
    parts = dict(it.split("=") for it in dict(request["headers"])["journeyd-signature"].split(","))
    signed = (parts["t"] + "." + request["body"]).encode()
    assert hmac.new(sys.argv[2].encode(), signed, hashlib.sha256).hexdigest() == parts["v1"]
print(len(requests))
"#;

/// Customer n enters and buys for n.25. The events are sent until all are accepted.
async fn shop(client: &Client, numbers: Range<u32>, n_padding: usize) -> anyhow::Result<()> {
    for name in ["cart_added", "purchase"] {
        let event = |n: u32| {
            let properties = [
                ("total", Value::Double(f64::from(n) + 0.25)),
                ("note", Value::text("x".repeat(n_padding))),
            ];
            event_with(&format!("c{n:03}"), name, name, &properties)
        };
        let events: Vec<_> = numbers.clone().map(event).collect();
        wait_until("the events to be accepted", || async {
            let events = events.clone();
            let response = client.ingest(wire::IngestRequest { events, mode: 0 }).await;
            response
                .ok()?
                .results
                .iter()
                .all(|it| !it.retry)
                .then_some(())
        })
        .await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn consumers_get_the_ledger_across_a_failover() -> anyhow::Result<()> {
    let subscriber = Subscriber::start("200")?;
    let programs = programs().with_environment("JOURNEY__STORAGE__LOG_BYTES_MAX", "1MiB");
    let plan = ClusterPlan::of(1, 2);
    let mut cluster = ClusterProcess::start_with(&programs, plan, Some(&subscriber.config)).await?;
    let first = client_of(&cluster, 0).await?;
    let ctl = Ctl::new(&programs, cluster.nodes()[0].address());
    publish(&first, ORDER).await?;
    ctl.json(&["stream", "consumer", "create", "warehouse"])?;

    // A purge changes the keys. After it, new replicas must fetch the records from the first node.
    let keys = cluster.nodes()[0].data_dir().join("KEYS");
    let keys_before = std::fs::read(&keys)?;
    for from in [0, 50] {
        shop(&first, from..from + 50, 20_000).await?;
    }
    wait_until("the log to be purged", || async {
        (std::fs::read(&keys).ok()? != keys_before).then_some(())
    })
    .await?;
    let before = deduplicated(read(&ctl, &[])?);
    let mut consumed = read(&ctl, &["--consumer", "warehouse", "--count", "101"])?;
    assert_eq!(consumed.len(), 101);
    for _ in 0..2 {
        tokio::task::block_in_place(|| cluster.join())?;
    }
    cluster.wait_whole().await?;
    shop(&first, 100..130, 0).await?;
    cluster.node(0).kill()?;
    shop(&client_of(&cluster, 1).await?, 120..160, 0).await?;

    let ctl = Ctl::new(&programs, cluster.nodes()[2].address());
    consumed.extend(read(&ctl, &["--consumer", "warehouse"])?);
    assert_eq!(consumed.len(), 480, "a committed record is not repeated");
    let consumed = deduplicated(consumed);
    let lines = consumed.iter().map(|it| {
        let fields = [&it["customer_id"], &it["type"], &it["data"]["value"]];
        fields.map(|it| it.as_str().unwrap_or_default()).join(" ")
    });
    let ledger = (0..160).flat_map(|n| {
        [
            format!("c{n:03} journey_entered "),
            format!("c{n:03} goal_reached {n}.25"),
            format!("c{n:03} journey_exited "),
        ]
    });
    assert_eq!(Vec::from_iter(lines), Vec::from_iter(ledger));
    assert_eq!(consumed[..300], before, "IDs are the same on every replica");
    assert!(read(&ctl, &["--consumer", "warehouse"])?.is_empty());

    let posted = wait_until("the webhook to get every record", || async {
        Some(deduplicated(subscriber.records(0))).filter(|it| it.len() >= consumed.len())
    });
    assert_eq!(posted.await?, consumed);
    if has_tool("Python", "python3", &["--version"]) {
        let requests = subscriber.receiver.received()?;
        let json = serde_json::to_string(&requests)?;
        let file = write_file(subscriber.directory.path(), "requests.json", &json)?;
        let verified = tool("python3")
            .args(["-c", VERIFY, &file, SECRET])
            .output()?;
        let n_verified = String::from_utf8_lossy(&verified.stdout);
        assert_eq!(
            n_verified.trim(),
            requests.len().to_string(),
            "{verified:?}"
        );
    }
    Ok(())
}
