//! Faults of one node that the cluster has to repair or work around by itself.

use std::path::Path;
use std::time::Duration;

use anyhow::Context as _;
use journey_client::wire::cluster_node::State;
use tests::{ClusterProcess, Trial};
use tokio::task::block_in_place;
use tokio::time::Instant;

use super::PARTITIONS;
use crate::cluster_world::{ctl_of, id_of, wait_for_log, wait_for_status};

/// `disk.budget` of every node.
pub(super) const DISK_BUDGET: usize = 256 << 20;

#[derive(Debug, Clone, Copy)]
pub(super) enum Impairment {
    /// The node is down for longer than `cluster.down-after`.
    LongOutage,
    /// A foreign file uses up the disk budget.
    FullDisk,
    /// A byte of the state database flips while the node is stopped.
    FlippedByte,
    /// The node is killed between erasing its old replicas and filling its new ones.
    KilledWhileRejoining,
}

impl Impairment {
    pub(super) const ALL: [Self; 4] = [
        Self::LongOutage,
        Self::FullDisk,
        Self::FlippedByte,
        Self::KilledWhileRejoining,
    ];

    /// Impairs the node, and ends the cause later. Returns the longest time that it took until
    /// every customer was served again.
    pub(super) async fn happen(
        self,
        cluster: &mut ClusterProcess,
        at: usize,
        trial: &Trial,
    ) -> anyhow::Result<Duration> {
        let id = id_of(cluster, at).await?;
        let data_dir = cluster.nodes()[at].data_dir().to_owned();
        let outage = match self {
            Self::LongOutage => {
                cluster.node(at).kill()?;
                let outage = trial.everybody_goes_on().await?;
                wait_for_status(cluster, "the node to be down", |status| {
                    let mut nodes = status.nodes.iter();
                    nodes.any(|it| it.node == id && it.state() == State::Down)
                })
                .await?;
                block_in_place(|| cluster.node(at).restart())?;
                outage
            }
            Self::FullDisk => {
                let ballast = data_dir.join("ballast");
                block_in_place(|| std::fs::write(&ballast, vec![1; DISK_BUDGET]))?;
                let filled = Instant::now();
                wait_for_status(cluster, "health to report the full disk", |status| {
                    let mut findings = status.findings.iter();
                    findings.any(|it| it.node == id && it.text.contains("leads no partition"))
                })
                .await?;
                trial.everybody_goes_on().await?;
                std::fs::remove_file(ballast)?;
                filled.elapsed()
            }
            Self::FlippedByte => {
                block_in_place(|| cluster.node(at).terminate())?;
                let outage = trial.everybody_goes_on().await?;
                flip_recent_byte(&data_dir.join("state/db"))?;
                block_in_place(|| cluster.node(at).restart())?;
                wait_for_log(cluster, at, "node rebuilt").await?;
                outage
            }
            Self::KilledWhileRejoining => {
                let (ctl, id) = (ctl_of(cluster), id.to_string());
                let n_erased = n_erased(cluster, at);
                for partition in 0..PARTITIONS {
                    let partition = partition.to_string();
                    let rebuild = ["partition", "rebuild", &partition, "--node", &id, "--yes"];
                    // Rejected for as long as a leader is changing.
                    tests::wait_until("the rebuild to start", || async {
                        (ctl.run(&rebuild).ok()?.code == 0).then_some(())
                    })
                    .await?;
                }
                tests::wait_until("a replica to be erased", || async {
                    (self::n_erased(cluster, at) > n_erased).then_some(())
                })
                .await?;
                cluster.node(at).kill()?;
                let outage = trial.everybody_goes_on().await?;
                block_in_place(|| cluster.node(at).restart())?;
                outage
            }
        };
        Ok(outage.max(trial.everybody_goes_on().await?))
    }
}

fn n_erased(cluster: &ClusterProcess, at: usize) -> usize {
    let lines = cluster.nodes()[at].log_lines();
    let is_erasure = |line: &&String| line.contains("partition replica erased");
    lines.iter().filter(is_erasure).count()
}

/// Flips a bit of the last checkpoint, which the next start verifies.
fn flip_recent_byte(path: &Path) -> anyhow::Result<()> {
    let mut file = std::fs::read(path)?;
    let last = file.iter().rposition(|byte| *byte != 0);
    file[last.context("the database is empty")? - 100] ^= 0x40;
    Ok(std::fs::write(path, file)?)
}
