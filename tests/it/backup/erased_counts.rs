//! A restore leaves customers who were erased after the backup out of the live counts.

use journey_client::Client;
use tests::{Ctl, NodeProcess};

use super::{restore_with, with_key};
use crate::identities::{said, tell};
use crate::world::{counts, programs, publish};

const DOCUMENTS: &str = r#"
segment: buyers
when: history.count("paid", "30d") > 0
---
content: note
variants: [{ channel: sms, body: Hi }]
---
journey: waiting
entry: [{ event: paid }]
reentry: { concurrent: 2 }
steps: { wait: { delay: 2d } }
---
journey: parking
entry: [{ event: paid }]
steps: { wait: { delay: { until: timestamp(customer.traits.missing) } } }
---
journey: failing
entry: [{ event: ping }]
steps: { send: { message: { content: note, channels: [sms] } } }
"#;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restored_chain_counts_later_erasures_as_the_live_cluster_did() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let (configured, key) = with_key(directory.path())?;
    let place = directory.path().join("backups").display().to_string();
    let configured = configured
        .with_environment("JOURNEY__BACKUP__TO", &place)
        .with_environment("JOURNEY__CHANNELS__SMS__RETRY__ATTEMPTS_MAX", "1");
    let data = directory.path().join("data");
    let node = NodeProcess::start(&configured, &data, &["--partitions", "1"])?;
    let client = Client::connect(node.address()).await?;
    let ctl = Ctl::new(&configured, node.address());
    publish(&client, DOCUMENTS).await?;
    tell(&client, "ann", "ping", "").await?;
    let fail = ["worker", "--channel=sms", "--fail=now", "--limit=1"];
    said(&ctl, &fail).await?;
    for customer in ["ann", "bob", "cid"] {
        tell(&client, customer, "paid", "").await?;
        tell(&client, customer, "paid", "").await?;
        ctl.json(&["backup", "create", "--incremental"])?;
    }
    // No backup has this customer.
    tell(&client, "dan", "seen", "").await?;
    for customer in ["ann", "cid", "dan"] {
        said(&ctl, &["customer", "erase", customer, "--yes"]).await?;
    }
    said(&ctl, &["customer", "erasures", "--wait"]).await?;
    let live = counts(&client, "waiting").await?;
    assert_eq!((live.active, live.exited["erased"]), (2, 4));
    drop(node);

    let data = directory.path().join("restored");
    let restored = restore_with(&place, &key, &data, &["--no-hold"])?;
    assert_eq!(restored.code, 0, "{restored:?}");
    let node = NodeProcess::start(&programs(), &data, &[])?;
    let client = Client::connect(node.address()).await?;
    let ctl = Ctl::new(&programs(), node.address());
    let status = said(&ctl, &["customer", "erasures", "--wait"]).await?;
    assert!(status.contains("3 identifiers erased"), "{status}");
    assert_eq!(counts(&client, "waiting").await?, live);
    let parking = counts(&client, "parking").await?;
    assert_eq!((parking.active, parking.parked, parking.people), (0, 1, 1));
    assert_eq!(ctl.json(&["segment", "list"])?[0]["members"], "1");
    let listed = ctl.run(&["deadletter", "list"])?;
    let listed = listed.stdout + &listed.stderr;
    assert!(listed.contains("0 dead letters in the cluster"), "{listed}");
    let stop = ["journey", "stop", "parking", "--end-running", "--yes"];
    said(&ctl, &stop).await?;
    said(&ctl, &["journey", "archive", "parking"]).await?;
    Ok(())
}
