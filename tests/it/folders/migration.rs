//! A released data directory moves to the customer database while it serves.

use std::ops::Range;
use std::path::Path;
use std::time::Duration;

use journey_client::wire::event_result::Status;
use journey_client::{Client, ClusterClient, wire};
use serde_json::Value;
use tests::{Ctl, NodeProcess, ReleaseDirectory, differences, report, wait_until};
use tokio::time::{Instant, MissedTickBehavior};

use super::{AT_ONCE, EFFECT_WAIT_MAX, LATER, expect_to_go_on, expect_whole};
use crate::world::{counts, event, programs};

/// So many that the paced copy outlasts a poll of the job list.
const N_ADDED: u32 = 1_000;
/// Interval between new customers during the copy, which keeps their number small.
const WRITE_INTERVAL: Duration = Duration::from_millis(50);

pub(super) fn format_of(data: &Path) -> anyhow::Result<String> {
    let text = std::fs::read_to_string(data.join("FORMAT"))?;
    Ok(text.trim_end().replace("journeyd data format ", ""))
}

/// Signs up customers. Each customer gets a timer.
async fn sign_up(node: &NodeProcess, numbers: Range<u32>, expected: Status) -> anyhow::Result<()> {
    let events = numbers.map(|n| event(&format!("added{n}"), "once", "signed_up"));
    let client = ClusterClient::new([node.address().to_owned()])?;
    for result in client
        .ingest(events.collect(), wire::IngestMode::Live)
        .await?
    {
        anyhow::ensure!(result.status() == expected, "{result:?}");
    }
    Ok(())
}

/// Adds customers until the job reports this progress. Fails if the progress stops changing.
async fn write_until(node: &NodeProcess, n_added: &mut u32, wanted: &str) -> anyhow::Result<()> {
    let client = Client::connect(node.address()).await?;
    let mut writes = tokio::time::interval(WRITE_INTERVAL);
    writes.set_missed_tick_behavior(MissedTickBehavior::Skip);
    let (mut progress, mut changed_at) = (String::new(), Instant::now());
    while !progress.starts_with(wanted) {
        let is_moving = changed_at.elapsed() < EFFECT_WAIT_MAX;
        anyhow::ensure!(is_moving, "stuck at {progress:?}: {:#?}", node.log_lines());
        writes.tick().await;
        sign_up(node, *n_added..*n_added + 1, Status::Accepted).await?;
        *n_added += 1;
        let listed = client.list_jobs(wire::ListJobsRequest::default()).await?;
        let mut jobs = listed.jobs.into_iter();
        let job = jobs.find(|job| job.name == "storage-migration");
        if let Some(job) = job.filter(|job| job.progress != progress) {
            (progress, changed_at) = (job.progress, Instant::now());
        }
    }
    Ok(())
}

fn expect_same_customers(before: &Value, now: &Value, n_added: u32) {
    for part in ["customers", "dead_letters", "quarantine"] {
        let mut changed = differences(&before[part], &now[part]);
        // After the migration, each customer with an address has a turn that registers it.
        changed.retain(|it| !it.contains("/sequence: ") && !it.contains("/updatedAt: "));
        assert_eq!(changed, [""; 0], "{part}");
    }
    let n_customers = |it: &Value| it["customers"].as_object().unwrap().len();
    assert_eq!(n_customers(now), n_customers(before) + n_added as usize);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn released_directory_migrates_under_writes_and_kills() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let release = ReleaseDirectory::of("e7bdea4");
    let unpacked = release.unpack()?;
    let data = unpacked.path().join("data");
    let at_once = release.programs(&programs(), AT_ONCE)?;
    // Holds the migration back until the customers are added.
    let at_once = at_once.with_environment("JOURNEY__DISK__LOW", "100TiB");
    let mut node = ReleaseDirectory::start(&at_once, unpacked.path())?;
    expect_whole(&release, &node).await?;
    let ctl = Ctl::new(&programs(), node.address());
    let before = report(&ctl)?;
    let n_waiting = counts(&Client::connect(node.address()).await?, "waiting")
        .await?
        .entered;
    let mut n_added = N_ADDED;
    sign_up(&node, 0..n_added, Status::Accepted).await?;
    let jobs = ctl.run(&["job", "list"])?.stdout;
    let waiting = "waiting for disk space";
    assert!(jobs.contains(waiting), "{jobs}");
    // A graceful stop writes all customers to sled.
    assert!(node.terminate()?.success());
    assert_eq!(format_of(&data)?, "4");
    assert!(!data.join("customers/synced").exists());

    node.set_environment("JOURNEY__DISK__LOW", "3MiB");
    node.restart()?;
    write_until(&node, &mut n_added, "copied").await?;
    node.kill()?;
    assert_eq!(format_of(&data)?, "4", "{:#?}", node.log_lines());
    assert!(data.join("customers/synced").exists());
    node.set_environment("JOURNEY__DISK__LOW", "100TiB");
    node.restart()?;
    write_until(&node, &mut n_added, "waiting for disk space").await?;
    assert!(!data.join("customers/synced").exists());
    node.kill()?;
    node.set_environment("JOURNEY__DISK__LOW", "3MiB");
    node.restart()?;
    write_until(&node, &mut n_added, "finished").await?;
    assert_eq!(format_of(&data)?, "5");
    // These handles were opened on sled, and now write to the customer database.
    assert!(node.terminate()?.success(), "{:#?}", node.log_lines());
    node.restart()?;

    let now = report(&Ctl::new(&programs(), node.address()))?;
    expect_same_customers(&before, &now, n_added);
    node.kill()?;
    let later = release.programs(&programs(), LATER)?;
    let node = ReleaseDirectory::start(&later, unpacked.path())?;
    sign_up(&node, 0..n_added, Status::Duplicate).await?;
    let client = Client::connect(node.address()).await?;
    let has_all = || async {
        let entered = counts(&client, "waiting").await.ok()?.entered;
        (entered == n_waiting + u64::from(n_added)).then_some(())
    };
    wait_until("the counts of all customers", has_all).await?;
    expect_to_go_on(&release, &node).await
}
