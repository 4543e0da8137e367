//! Slow work delays neither the opt-outs nor the erasures in the restore log.

use std::fs;
use std::process::Command;

use journey_backup::RestoreLog;
use journey_client::wire::event_result::Status;
use journey_client::{Client, ConsentAnswer, wire};
use journey_types::PartitionId;
use rustix::fs::{Mode, OFlags};

use super::{restore_log_of, start_with_backups, take_backup, wait_until};

const PARTITION: PartitionId = PartitionId::new(0);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn opt_outs_are_logged_while_an_erasure_waits_for_a_backup() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let (_, running) = Box::pin(start_with_backups(directory.path())).await?;
    let client = Client::connect(&format!("http://{}", running.address())).await?;
    let backup = take_backup(&running).await?;
    // A read of the named pipe lasts until its writer closes it.
    let keys = format!("backups/{}/keys", backup.name);
    let (keys, saved) = (directory.path().join(keys), directory.path().join("keys"));
    fs::rename(&keys, &saved)?;
    assert!(Command::new("mkfifo").arg(&keys).status()?.success());

    ingest(&client, vec![opt_out("ann")]).await?;
    erase(&client, "ann").await?;
    let writer = wait_until("the erasure to open the keys", async || {
        let flags = OFlags::WRONLY | OFlags::NONBLOCK | OFlags::CLOEXEC;
        rustix::fs::open(&keys, flags, Mode::empty()).ok()
    })
    .await?;
    fs::rename(&saved, &keys)?;

    ingest(&client, vec![opt_out("bob")]).await?;
    let log = restore_log_of(&running, directory.path())?;
    wait_until("the log to have the opt-out", async || {
        (logged_customers(&log).await == ["bob"]).then_some(())
    })
    .await?;
    drop(writer);
    Box::pin(running.stop()).await?;
    Ok(())
}

fn opt_out(customer: &str) -> wire::CustomerEvent {
    let answer = ConsentAnswer {
        purpose: "marketing".to_owned(),
        channel: None,
        is_granted: false,
    };
    wire::CustomerEvent {
        customer_id: customer.to_owned(),
        id: "opt-out".to_owned(),
        ..answer.into_event()
    }
}

/// Sends the events until all of them are stored.
async fn ingest(client: &Client, events: Vec<wire::CustomerEvent>) -> anyhow::Result<()> {
    let request = wire::IngestRequest {
        events,
        mode: wire::IngestMode::Live.into(),
    };
    let results = wait_until("final results for the events", async || {
        let results = client.ingest(request.clone()).await.ok()?.results;
        results.iter().all(|it| !it.retry).then_some(results)
    })
    .await?;
    for result in results {
        let is_stored = [Status::Accepted, Status::Duplicate].contains(&result.status());
        assert!(is_stored, "{result:?}");
    }
    Ok(())
}

async fn erase(client: &Client, customer: &str) -> anyhow::Result<()> {
    let request = wire::IdentifierRequest {
        workspace: String::new(),
        customer_id: customer.to_owned(),
    };
    client.erase(request).await?;
    Ok(())
}

async fn logged_customers(log: &RestoreLog) -> Vec<String> {
    let file = log.partition(PARTITION).await.unwrap().unwrap_or_default();
    file.opt_outs.into_iter().map(|it| it.customer).collect()
}
