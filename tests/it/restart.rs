//! Every node of a cluster was down, or has moved: what was acknowledged is there, timers that came
//! due fire once.

use journey_client::wire::event_result::Status;
use journey_client::{ClusterClient, wire};
use tests::{
    ClosedPort, ClusterProcess, ClusterStop, End, NodeProcess, free_address, node_report,
    wait_until,
};

use crate::cluster_world::accept_in_time;
use crate::world::{World, counts, event, programs, publish};

const PARTITIONS: u32 = 4;
const CUSTOMERS: usize = 40;

/// One timer comes due while everybody is down, the other one only in years.
const WAITING: &str = "\
journey: waiting
entry: [ { event: signed_up } ]
steps:
  soon: { delay: 1s, next: late }
  late: { delay: 3650d, next: end }
";

/// A cluster whose customers wait.
async fn cluster() -> anyhow::Result<ClusterProcess> {
    let cluster = ClusterProcess::start(&programs(), 3, PARTITIONS).await?;
    let client = ClusterClient::new(cluster.addresses())?.client().await?;
    publish(&client, WAITING).await?;
    for n in 0..CUSTOMERS {
        accept_in_time(&client, event(&format!("c{n}"), "once", "signed_up")).await?;
    }
    Ok(cluster)
}

/// Every customer is known, and waits for the second timer, after the first has fired once.
async fn expect_all(cluster: &ClusterProcess) -> anyhow::Result<()> {
    let client = ClusterClient::new(cluster.addresses())?.client().await?;
    for n in 0..CUSTOMERS {
        let again = accept_in_time(&client, event(&format!("c{n}"), "once", "signed_up")).await?;
        anyhow::ensure!(
            again.status() == Status::Duplicate,
            "c{n} is lost: {again:?}"
        );
    }
    let fired: wire::JourneyCounts = wait_until("the timers to fire", || async {
        let counts = counts(&client, "waiting").await.ok()?;
        let has_all = counts
            .steps
            .get("late")
            .is_some_and(|step| step.now == CUSTOMERS as u64);
        has_all.then_some(counts)
    })
    .await
    .map_err(|error| anyhow::anyhow!("{error}\n{}", cluster.logs()))?;
    anyhow::ensure!(
        (fired.entered, fired.timers_fired) == (CUSTOMERS as u64, CUSTOMERS as u64),
        "{fired:?}"
    );
    Ok(())
}

async fn comes_back_after(stop: ClusterStop) -> anyhow::Result<()> {
    let mut cluster = cluster().await?;
    for last in [0, 2] {
        let took = tokio::task::block_in_place(|| {
            stop.begin(&mut cluster)?;
            stop.end(&mut cluster, last)
        })?;
        eprintln!("{stop}: served again after {} ms", took.as_millis());
        expect_all(&cluster).await?;
    }
    cluster.wait_whole().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn all_nodes_killed_at_once_come_back() -> anyhow::Result<()> {
    comes_back_after(ClusterStop {
        end: End::Killed,
        majority_first: false,
        moves: false,
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn majority_of_nodes_told_to_stop_at_once_serves_without_the_rest() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    comes_back_after(ClusterStop {
        end: End::Told,
        majority_first: true,
        moves: false,
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_that_all_come_back_elsewhere_find_each_other() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    comes_back_after(ClusterStop {
        end: End::Killed,
        majority_first: true,
        moves: true,
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_move_one_after_the_other_through_the_whole_cluster() -> anyhow::Result<()> {
    let mut cluster = cluster().await?;
    for at in [1, 0, 2] {
        tokio::task::block_in_place(|| {
            cluster.node(at).terminate()?;
            cluster.relocate(&[at])?;
            cluster.restart(&[at])
        })?;
        cluster.wait_whole().await?;
        expect_all(&cluster).await?;
    }
    Ok(())
}

/// Shortly after the directories were left: ids are remembered for seven days only.
const LEFT_AT: &str = "2026-12-18T06:00:00Z";

/// Data of an earlier release, in a directory of this test's own.
pub(crate) fn unpacked(archive: &str) -> anyhow::Result<tempfile::TempDir> {
    let directory = tempfile::tempdir()?;
    let archive = format!("{}/folders/{archive}.tar.gz", env!("CARGO_MANIFEST_DIR"));
    let status = std::process::Command::new("tar")
        .args(["--extract", "--gzip", "--file", &archive, "--directory"])
        .arg(directory.path())
        .status()?;
    anyhow::ensure!(status.success(), "unpacking {archive}: {status}");
    Ok(directory)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn directories_of_a_release_that_could_not_start_them_again_open_and_serve()
-> anyhow::Result<()> {
    let programs = programs().with_clock_at(LEFT_AT.parse()?);
    for archive in ["killed", "stopped", "e7bdea4/format-2"] {
        let directory = unpacked(archive)?;
        let cluster = tokio::task::block_in_place(|| {
            ClusterProcess::start_together(&programs, 3, 2, directory)
        })?;
        expect_all(&cluster).await?;
        cluster.wait_whole().await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_join_list_for_all_nodes_founds_one_cluster() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let cluster = tokio::task::block_in_place(|| {
        ClusterProcess::start_together(&programs(), 3, 2, directory)
    })?;
    let mut founded = Vec::new();
    for peer in cluster.peers() {
        founded.push(node_report(peer).await?.cluster);
    }
    assert!(
        founded.iter().all(|cluster| *cluster == founded[0]),
        "{founded:?}"
    );
    cluster.wait_whole().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn member_does_not_start_with_a_list_that_leads_to_another_cluster() -> anyhow::Result<()> {
    let address = free_address()?;
    let _other = World::start_in(tempfile::tempdir()?, &["--peer-listen", &address]).await?;
    let own = tempfile::tempdir()?;
    let directory = own.path().join("data");
    let start = |join: &[&str]| {
        let arguments = ["--partitions", "2", "--peer-listen", "127.0.0.1:0"];
        NodeProcess::start(
            &programs(),
            &directory,
            &[arguments.as_slice(), join].concat(),
        )
    };
    start(&[])?.kill()?;
    // An unreachable address in the list does not prevent the start.
    let closed = ClosedPort::bind()?;
    start(&["--join", closed.address()])?.kill()?;
    let list = format!("{},{address}", closed.address());
    let refused = start(&["--join", &list]).unwrap_err().to_string();
    let reason = format!("{address} of --join belongs to cluster ");
    assert!(refused.contains(&reason), "{refused}");
    Ok(())
}
