//! A replica that has made another state of the same entries is found and told of.

use std::path::Path;

use journey_storage::{DataDirectory, DataDirectoryOptions, Put, Scan, Table};
use tests::{ClusterProcess, groups_at_rest, wait_until};

use crate::cluster_world::{client_of, customers_of};
use crate::world::programs;

const PARTITIONS: u32 = 2;

/// Removes a customer from the rows of a stopped node, as nothing but a fault would.
fn lose_a_customer(data_dir: &Path) -> anyhow::Result<()> {
    let directory = DataDirectory::open(DataDirectoryOptions {
        path: data_dir.to_owned(),
        log_cache_bytes: 1 << 20,
        state_cache_bytes: 1 << 20,
    })?;
    let engine = directory.state();
    for partition in 0..PARTITIONS {
        let trees = engine.tree_names().into_iter();
        let name = format!("p{partition}");
        let mut trees = trees.filter(|tree| *tree == name || tree.starts_with(&format!("{name}.")));
        let tree = engine.tree(&trees.next().unwrap_or(name))?;
        let prefix = Table::Customer.key().finish();
        if let Some(row) = Scan::prefix(tree.as_ref(), &prefix).next() {
            tree.put_ordered(&[Put::remove(row?.0)])?;
            engine.flush_durable()?;
            return Ok(());
        }
    }
    anyhow::bail!("no customer is written")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_with_another_state_is_found() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let programs = programs().with_environment("JOURNEY__CLUSTER__COMPARE_REPLICAS_EVERY", "5s");
    let mut cluster = ClusterProcess::start(&programs, 3, PARTITIONS).await?;
    customers_of(&client_of(&cluster, 0).await?, PARTITIONS).await?;
    wait_until("every partition to be compared", || async {
        let n_compared = cluster.sum("raft_replica_comparisons_total");
        (n_compared >= f64::from(PARTITIONS)).then_some(())
    })
    .await?;
    assert!(
        cluster.sum("raft_differing_replicas") < 1.0,
        "all are equal"
    );

    groups_at_rest(&cluster).await?;
    cluster.node(2).terminate()?;
    lose_a_customer(cluster.nodes()[2].data_dir())?;
    cluster.node(2).restart()?;
    wait_until("the difference to be found", || async {
        (cluster.sum("raft_differing_replicas") >= 1.0).then_some(())
    })
    .await?;
    // The log is written in the background, so the line can follow the metric.
    wait_until("the error in the log", || async {
        let log = cluster.logs();
        log.contains("replica state differs from the leader's")
            .then_some(())
    })
    .await
}
