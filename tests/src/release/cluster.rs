//! Records a release's cluster of three nodes, and a backup of it.

use journey_client::Client;
use serde_json::json;

use super::directory::{ReleaseDirectory, pack};
use super::record::{POISON, checkpointed, in_log_only};
use super::report::report;
use super::situations::{CONFIG, N_PARTITIONS};
use crate::cluster_process::{ClusterPlan, ClusterProcess};
use crate::command::Ctl;
use crate::node_process::Programs;

/// The archive within a release's directory.
pub(super) const ARCHIVE: &str = "cluster.tar.gz";

const ENTRIES: [&str; 6] = [
    "node1",
    "node2",
    "node3",
    "backups",
    "backup.key",
    "report.json",
];

/// Drives a cluster into the situations of the single node, takes a backup, and kills all nodes.
pub(super) async fn record(kept: &ReleaseDirectory, programs: &Programs) -> anyhow::Result<()> {
    let keys = tempfile::tempdir()?;
    let key = keys.path().join("backup.key").display().to_string();
    let created = programs
        .command("journeyctl")
        .args(["backup", "new-key", &key])
        .output()?;
    anyhow::ensure!(created.status.success(), "{created:?}");
    let programs = programs
        .clone()
        .with_environment("JOURNEY_TEST_POISON", POISON)
        .with_environment("JOURNEY__BACKUP__KEY_FILE", &key);
    let plan = ClusterPlan::of(3, N_PARTITIONS);
    let mut cluster = ClusterProcess::start_with(&programs, plan, Some(CONFIG)).await?;
    let directory = cluster.directory().to_owned();
    let address = cluster.nodes()[0].address().to_owned();

    checkpointed(&Client::connect(&address).await?).await?;
    // A graceful stop writes the first half of the data to rows.
    for at in 0..plan.n_nodes {
        cluster.node(at).terminate()?;
    }
    cluster.restart(&[0, 1, 2])?;
    cluster.wait_whole().await?;
    let (_session, in_hand) = in_log_only(&Client::connect(&address).await?).await?;

    let ctl = Ctl::new(&programs, &address);
    let backups = directory.join("backups").display().to_string();
    ctl.json(&["backup", "create", "--to", &backups])?;
    let mut report = report(&ctl)?;
    for at in 0..plan.n_nodes {
        cluster.node(at).kill()?;
    }
    report["handed_over"] = json!(in_hand);
    report["left_at"] = json!(jiff::Timestamp::now().to_string());
    std::fs::write(directory.join("report.json"), report.to_string())?;
    std::fs::copy(key, directory.join("backup.key"))?;
    pack(&directory, &ENTRIES, &kept.path().join(ARCHIVE))
}
