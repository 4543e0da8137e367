//! A node whose data directory is an older copy of itself: a volume that was restored.

use std::path::Path;
use std::process::Command;

use tests::{ClusterProcess, Ctl, groups_at_rest, wait_until};

use crate::cluster_world::{accept_in_time, client_of, customers_of};
use crate::world::{event, programs};

const PARTITIONS: u32 = 4;

/// Puts a copy of a directory where there is none.
pub(crate) fn copy(from: &Path, to: &Path) -> anyhow::Result<()> {
    let copied = Command::new("cp").arg("-a").args([from, to]).status()?;
    anyhow::ensure!(copied.success(), "cp: {copied}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restored_directory_catches_up_and_the_cluster_stands_the_loss_of_another_node()
-> anyhow::Result<()> {
    let mut cluster = ClusterProcess::start(&programs(), 3, PARTITIONS).await?;
    let first = client_of(&cluster, 0).await?;
    let customers = customers_of(&first, PARTITIONS).await?;
    let send_to_all = async |id: &str| -> anyhow::Result<()> {
        for customer in customers.values() {
            accept_in_time(&first, event(customer, id, "seen")).await?;
        }
        Ok(())
    };
    send_to_all("before").await?;
    let directory = cluster.nodes()[2].data_dir().to_owned();
    let kept = directory.with_extension("copy");
    cluster.node(2).terminate()?;
    copy(&directory, &kept)?;
    cluster.node(2).restart()?;
    groups_at_rest(&cluster).await?;
    for n in 0..10 {
        send_to_all(&format!("forgotten {n}")).await?;
    }
    groups_at_rest(&cluster).await?;

    cluster.node(2).terminate()?;
    std::fs::remove_dir_all(&directory)?;
    copy(&kept, &directory)?;
    cluster.node(2).restart()?;
    // Nothing more is sent: it catches up by itself, and the log says what was wrong.
    groups_at_rest(&cluster).await?;
    let log = cluster.nodes()[2].log_lines().join("\n");
    assert!(
        log.contains("restarted without entries that it had acknowledged"),
        "{log}"
    );
    let ctl = Ctl::new(&programs(), cluster.nodes()[0].address());
    let healthy = ctl.run(&["cluster", "health", "--exit-when-healthy"])?;
    assert_eq!(healthy.code, 0, "{healthy:?}");

    // Its replicas count again: with another node gone, every partition goes on.
    cluster.node(1).kill()?;
    send_to_all("after").await?;
    let forgotten = event(&customers[&0], "forgotten 9", "seen");
    wait_until("what was acknowledged to be remembered", || async {
        let result = accept_in_time(&first, forgotten.clone()).await.ok()?;
        let status = result.status();
        (status == journey_client::wire::event_result::Status::Duplicate).then_some(())
    })
    .await?;
    Ok(())
}
