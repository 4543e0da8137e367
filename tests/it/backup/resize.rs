//! Backups from before and during a resize restore every customer once, with later opt-outs and
//! erasures.

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::Path;

use anyhow::Context as _;
use journey_backup::{BackupKey, RestoreLog, S3Options, Store};
use journey_client::wire::event_result::Status;
use journey_client::{Client, ClusterClient, wire};
use journey_types::PartitionId;
use tests::{Ctl, NodeProcess, wait_until};

use super::{marketing_hello, restore_with, with_key};
use crate::world::{counts, event, programs, publish};

const FOUNDED: u32 = 2;
/// So many moves that a backup finds the resize in progress. Most customers move.
const RESIZED: u32 = 20;
const CUSTOMERS: u32 = 80;
const OPTED_OUT_BEFORE: Range<u32> = 0..20;
const OPTED_OUT_AFTER: Range<u32> = 20..40;
/// Half of them have opted out, so they must leave the restore log.
const ERASED: Range<u32> = 36..44;

fn addresses(node: &NodeProcess) -> Vec<String> {
    vec![node.address().to_owned()]
}

/// Sends one event for each customer. Its name is also its ID.
async fn send(
    node: &NodeProcess,
    customers: Range<u32>,
    name: &str,
) -> anyhow::Result<Vec<wire::EventResult>> {
    let events = customers.map(|n| event(&format!("c{n}"), name, name));
    let client = ClusterClient::new(addresses(node))?;
    let results = client.ingest(events.collect(), wire::IngestMode::Live);
    Ok(results.await?)
}

fn back_up(ctl: &Ctl) -> anyhow::Result<wire::Backup> {
    let created = ctl.json(&["backup", "create", "--incremental"])?;
    Ok(serde_json::from_value(created)?)
}

async fn erase(ctl: &Ctl) -> anyhow::Result<()> {
    for n in ERASED {
        ctl.json(&["customer", "erase", &format!("c{n}"), "--yes"])?;
    }
    // This call updates the backups. With `--wait`, it would also wait for a checkpoint.
    let all_erased = format!("{} identifiers erased", ERASED.len());
    wait_until("the erasures", || async {
        let status = ctl.run(&["customer", "erasures"]).ok()?;
        let output = status.stdout + &status.stderr;
        output.contains(&all_erased).then_some(())
    })
    .await
}

/// Waits until the files of the restore log name each of the remaining opt-outs once.
async fn wait_logged(client: &Client, place: &str, key: &str) -> anyhow::Result<()> {
    let status = client.get_status(wire::GetStatusRequest::default()).await?;
    let cluster_id = u64::from_str_radix(&status.cluster_id, 16)?;
    let store = Store::open(place.parse()?, &S3Options::from_environment([]))?;
    let log = RestoreLog::new(store, BackupKey::read(key.as_ref())?, cluster_id);
    let mut expected: Vec<String> = (0..ERASED.start).map(|n| format!("c{n}")).collect();
    expected.sort();
    wait_until("the restore log to list the opt-outs", || async {
        let mut customers = Vec::new();
        for partition in (0..RESIZED).map(PartitionId::new) {
            let file = log.partition(partition).await.ok()??;
            customers.extend(file.opt_outs.into_iter().map(|it| it.customer));
        }
        customers.sort();
        (customers == expected).then_some(())
    })
    .await
}

/// Checks that a restored node has each customer, and returns the partitions that have any.
async fn expect_customers(node: &NodeProcess) -> anyhow::Result<BTreeSet<u32>> {
    let results = send(node, 0..CUSTOMERS, "seen").await?;
    for (n, result) in (0..).zip(&results) {
        if ERASED.contains(&n) {
            assert_eq!(result.reason, "ERASED", "c{n}: {result:?}");
        } else {
            assert_eq!(result.status(), Status::Duplicate, "c{n}: {result:?}");
        }
    }
    Ok(results.iter().map(|it| it.partition).collect())
}

/// Verifies and restores a backup. Returns the node and the output of the restore.
async fn expect_restore(
    backup: &wire::Backup,
    key: &str,
    directory: &Path,
) -> anyhow::Result<(NodeProcess, String)> {
    let (place, name) = (backup.place.as_str(), backup.name.as_str());
    let data = directory.join(name);
    let restored = restore_with(place, key, &data, &["--backup", name])?;
    assert_eq!(restored.code, 0, "{restored:?}");
    let node = NodeProcess::start(&programs(), &data, &[])?;
    let ctl = Ctl::new(&programs(), node.address());
    ctl.json(&[
        "backup",
        "verify",
        place,
        "--backup",
        name,
        "--key-file",
        key,
    ])?;
    let partitions = expect_customers(&node).await?;
    assert!(
        partitions.last() < Some(&backup.partitions),
        "{partitions:?}"
    );

    send(&node, 0..CUSTOMERS, "signed_up").await?;
    let client = Client::connect(node.address()).await?;
    let n_reachable = u64::from(CUSTOMERS - ERASED.end);
    assert_eq!(counts(&client, "hello").await?.active, n_reachable);
    let review = ctl.json(&["restore", "status"])?;
    let review: wire::ReviewRestoreResponse = serde_json::from_value(review)?;
    assert_eq!(review.due.iter().map(|it| it.due).sum::<u64>(), n_reachable);
    Ok((node, format!("{}{}", restored.stdout, restored.stderr)))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backups_from_before_and_during_a_resize_keep_later_opt_outs_and_erasures()
-> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let directory = tempfile::tempdir()?;
    let (programs, key) = with_key(directory.path())?;
    let place = directory.path().join("backups").display().to_string();
    let programs = programs.with_environment("JOURNEY__BACKUP__TO", &place);
    let (data, founded) = (directory.path().join("data"), FOUNDED.to_string());
    let node = NodeProcess::start(&programs, &data, &["--partitions", &founded])?;
    let (client, ctl) = (
        Client::connect(node.address()).await?,
        Ctl::new(&programs, node.address()),
    );
    publish(&client, &marketing_hello()).await?;
    send(&node, 0..CUSTOMERS, "seen").await?;
    let before = back_up(&ctl)?;

    send(&node, OPTED_OUT_BEFORE, "unsubscribed").await?;
    tests::start_resize(&addresses(&node), RESIZED).await?;
    let during = wait_until("a backup after the first move", || async {
        let backup = back_up(&ctl);
        let is_early = backup.as_ref().is_ok_and(|it| it.partitions == FOUNDED);
        (!is_early).then_some(backup)
    });
    let during = during.await??;
    assert!(during.partitions < RESIZED, "{during:?}");
    assert!(during.full_reason.contains("a resize"), "{during:?}");
    assert_eq!(
        (during.base.as_str(), during.customers),
        ("", before.customers)
    );
    tests::wait_resized(&addresses(&node), RESIZED).await?;
    let after = back_up(&ctl)?;
    assert_eq!(
        (after.partitions, after.customers),
        (RESIZED, before.customers)
    );

    send(&node, OPTED_OUT_AFTER, "unsubscribed").await?;
    erase(&ctl).await?;
    let logged = wait_logged(&client, &place, &key).await;
    logged.with_context(|| format!("{:#?}", node.log_lines()))?;
    let incremental = back_up(&ctl)?;
    assert_eq!(incremental.base, after.name);
    ctl.json(&["backup", "verify", &place, "--key-file", &key])?;
    drop(node);

    let (_, output) = expect_restore(&before, &key, directory.path()).await?;
    assert!(output.contains("opt-outs 36,"), "{output}");
    let (node, output) = expect_restore(&during, &key, directory.path()).await?;
    let advice = format!("cluster resize --partitions {RESIZED}");
    assert!(output.contains(&advice), "{output}");
    Ctl::new(&programs, node.address()).json(&["restore", "release", "--skip-duplicates"])?;
    tests::resize(&addresses(&node), RESIZED).await?;
    let partitions = expect_customers(&node).await?;
    assert!(
        partitions.last() >= Some(&during.partitions),
        "{partitions:?}"
    );
    Ok(())
}
