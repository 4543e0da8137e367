//! A single node with a damaged block serves its other customers, and is repaired from a backup.

use journey_client::wire::event_result::Status;
use journey_client::{Client, wire};
use tests::wait_until;

use super::Original;
use crate::backup::marketing_hello;
use crate::repair::damaged_rows::damage_block;
use crate::world::{accept, counts, event, publish};

const N_CUSTOMERS: usize = 400;

fn customers() -> impl Iterator<Item = String> {
    (0..N_CUSTOMERS).map(|number| format!("c{number:03}"))
}

async fn send_to_all(client: &Client, name: &str) -> anyhow::Result<Vec<wire::EventResult>> {
    let events = customers().map(|it| event(&it, name, name)).collect();
    Ok(client
        .ingest(wire::IngestRequest { events, mode: 0 })
        .await?
        .results)
}

/// A stopped node whose customers have opted out since its backup, and whose disk then failed.
async fn damaged_node(is_killed: bool) -> anyhow::Result<Original> {
    let mut original = Original::start().await?;
    publish(&original.client, &marketing_hello()).await?;
    send_to_all(&original.client, "booked").await?;
    original.back_up()?;
    send_to_all(&original.client, "unsubscribed").await?;
    assert_eq!(original.logged_opt_outs().await?.len(), N_CUSTOMERS);
    original.node.terminate()?;
    if is_killed {
        // The next start replays these turns, and finds the damage before it serves.
        original.node.restart()?;
        send_to_all(&Client::connect(original.node.address()).await?, "came").await?;
        original.node.kill()?;
    }
    damage_block(original.node.data_dir())?;
    Ok(original)
}

/// Starts the node, and returns the customers whose events it rejects after the salvage.
async fn start_and_find_lost(original: &mut Original) -> anyhow::Result<Vec<String>> {
    original.node.restart()?;
    let address = original.node.address();
    let results = wait_until("the salvage", || async {
        let client = Client::connect(address).await.ok()?;
        let results = send_to_all(&client, "seen").await.ok()?;
        results
            .iter()
            .all(|it| !it.retry && it.reason != "PARTITION_STOPPED")
            .then_some(results)
    })
    .await?;
    original.client = Client::connect(address).await?;
    let rejected = customers()
        .zip(results)
        .filter(|it| it.1.status() == Status::Rejected);
    let lost: Vec<_> = rejected
        .inspect(|(_, it)| assert!(it.message.contains("journeyd repair"), "{it:?}"))
        .map(|(customer, _)| customer)
        .collect();
    assert!((1..N_CUSTOMERS / 10).contains(&lost.len()), "{lost:?}");
    Ok(lost)
}

/// Stops the node, runs `journeyd repair`, and starts the node. Returns the command's output.
async fn repair(original: &mut Original, flags: &[&str]) -> anyhow::Result<String> {
    original.node.terminate()?;
    let mut command = original.programs.command("journeyd");
    command
        .args(["repair", "--data-dir"])
        .arg(original.node.data_dir());
    let output = command.args(flags).output()?;
    assert!(output.status.success(), "{output:?}");
    original.node.restart()?;
    original.client = Client::connect(original.node.address()).await?;
    Ok(String::from_utf8([output.stdout, output.stderr].concat())?)
}

/// Checks that health is good again, and that the customers are served but get no marketing.
async fn expect_opted_out(original: &Original, lost: &[String]) -> anyhow::Result<()> {
    wait_until("good health", || async {
        let health = original.ctl.run(&["cluster", "health"]).ok()?.stdout;
        (!health.contains("held") && !health.contains("destroyed")).then_some(())
    })
    .await?;
    for customer in lost {
        accept(&original.client, event(customer, "new", "signed_up")).await?;
    }
    let hello = counts(&original.client, "hello").await?;
    assert_eq!(hello.active, 1, "only `pending` has a message");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lost_customers_are_repaired_from_the_last_backup_that_has_them() -> anyhow::Result<()> {
    let mut original = damaged_node(true).await?;
    let lost = start_and_find_lost(&mut original).await?;
    let ctl = &original.ctl;
    let shown = ctl.run(&["customer", "show", &lost[0]])?;
    assert!(shown.stderr.contains("journeyd repair"), "{shown:?}");
    wait_until("the finding", || async {
        let health = ctl.run(&["cluster", "health"]).ok()?.stdout;
        health.contains("destroyed").then_some(())
    })
    .await?;
    ctl.json(&["backup", "create", "--incremental"])?;
    assert_eq!(original.logged_opt_outs().await?.len(), N_CUSTOMERS);
    // A cluster that is restored from the new backup knows that it lacks customers.
    let (restored, _, restored_ctl) = original.restored("drill", &["--drill"]).await?;
    let shown = restored_ctl.run(&["customer", "show", &lost[0]])?;
    assert!(shown.stderr.contains("journeyd repair"), "{shown:?}");
    drop(restored);

    let (place, key) = (original.place.clone(), original.key.clone());
    let said = repair(&mut original, &["--from", &place, "--key-file", &key]).await?;
    let named: Vec<_> = customers().filter(|it| said.contains(it)).collect();
    assert_eq!(named, lost, "{said}");
    wait_until("the release", || async {
        original
            .ctl
            .json(&["restore", "release", "--send-duplicates"])
            .ok()
    })
    .await?;
    let shown = original.ctl.run(&["customer", "show", &lost[0]])?;
    assert!(shown.stdout.contains("remind"), "{shown:?}");
    expect_opted_out(&original, &lost).await?;
    original.ctl.json(&["backup", "create", "--incremental"])?;
    original.restore("again", &["--drill"]).map(drop)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lost_customers_who_are_given_up_keep_their_opt_outs() -> anyhow::Result<()> {
    let mut original = damaged_node(false).await?;
    let lost = start_and_find_lost(&mut original).await?;
    repair(&mut original, &["--accept-loss"]).await?;
    expect_opted_out(&original, &lost).await
}
