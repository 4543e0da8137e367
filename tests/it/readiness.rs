//! The readiness of nodes while some Raft groups have no quorum.

use anyhow::Context as _;
use tests::{ClusterProcess, http_get, metric, node_report, wait_until};

use crate::cluster_world::wait_healthy;
use crate::health::serving;
use crate::world::programs;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_stays_ready_while_one_of_its_partitions_has_a_leader() -> anyhow::Result<()> {
    let mut cluster = ClusterProcess::start(&programs(), 4, 4).await?;
    wait_healthy(&cluster).await?;

    // The metadata group and one of each survivor's three partitions lose their quorum.
    cluster.node(0).kill()?;
    cluster.node(1).kill()?;
    for at in [2, 3] {
        let (node, peer) = (&cluster.nodes()[at], &cluster.peers()[at]);
        wait_until("a ready node that reports the stalls", || async {
            // The repair of damaged replicas depends on the reported problems.
            let report = node_report(peer).await.ok()?;
            let mut problems = report.typed_problems.iter();
            let has_stalls = problems.any(|it| it.partition.is_some())
                && metric(node, "raft_stalled_partitions").ok()? >= 2.0;
            let is_ready = http_get(node.http(), "/readyz").ok()?.code == 200;
            let is_serving = serving(node.address()).await.ok()?;
            (has_stalls && is_ready && is_serving && report.serving).then_some(())
        })
        .await
        .with_context(|| cluster.logs())?;
    }

    cluster.node(2).kill()?;
    wait_until("the isolated node to be not ready", || async {
        let response = http_get(cluster.nodes()[3].http(), "/readyz").ok()?;
        (response.code == 503).then_some(())
    })
    .await
    .with_context(|| cluster.logs())
}
