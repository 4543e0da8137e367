//! The voters of the metadata group while nodes are drained and removed.

use anyhow::Context as _;
use journey_client::wire::event_result::Status;
use tests::{ClusterProcess, Ctl};

use crate::cluster_world::{
    HELLO, accept_in_time, client_of, id_of, wait_for_status, wait_healthy,
};
use crate::world::{event, programs, publish};

/// Drains, stops and removes all nodes except the last, as the manual describes.
async fn shrink_to_one_node(n_nodes: usize) -> anyhow::Result<()> {
    let mut cluster = ClusterProcess::start(&programs(), n_nodes, 2).await?;
    wait_healthy(&cluster).await?;
    let last = n_nodes - 1;
    let (client, last_id) = (
        client_of(&cluster, last).await?,
        id_of(&cluster, last).await?,
    );
    accept_in_time(&client, event("ann", "1", "seen")).await?;
    let ctl = Ctl::new(&programs(), &cluster.addresses()[last]);
    let run = |arguments: &[&str]| {
        let output = ctl.run(arguments)?;
        anyhow::ensure!(output.code == 0, "{output:?}");
        Ok(())
    };
    let mut drained = Vec::new();
    for at in 0..last {
        let id = id_of(&cluster, at).await?.to_string();
        run(&["node", "drain", &id, "--wait", "--yes"])?;
        drained.push(id);
    }
    wait_for_status(&cluster, "the last node to be the only voter", |status| {
        (status.metadata.as_ref()).is_some_and(|it| it.voter_nodes == [last_id])
    })
    .await?;

    for (at, id) in drained.iter().enumerate() {
        run(&["node", "restart-safe", id, "--wait", "--timeout", "60s"])?;
        cluster.node(at).kill()?;
    }
    for id in &drained {
        run(&["node", "remove", id, "--yes"]).with_context(|| cluster.logs())?;
    }

    publish(&client, HELLO).await?;
    let again = accept_in_time(&client, event("ann", "1", "seen")).await?;
    assert_eq!(again.status(), Status::Duplicate);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_node_replaces_the_only_node() -> anyhow::Result<()> {
    shrink_to_one_node(2).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn three_nodes_shrink_to_one() -> anyhow::Result<()> {
    shrink_to_one_node(3).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removed_node_does_not_start() -> anyhow::Result<()> {
    let mut cluster = ClusterProcess::start(&programs(), 3, 1).await?;
    wait_healthy(&cluster).await?;
    let ctl = Ctl::new(&programs(), &cluster.addresses()[0]);
    let id = id_of(&cluster, 2).await?.to_string();
    let drained = ctl.run(&["node", "drain", &id, "--wait", "--yes"])?;
    assert_eq!(drained.code, 0, "{drained:?}");
    cluster.node(2).terminate()?;
    let removed = ctl.run(&["node", "remove", &id, "--yes"])?;
    assert_eq!(removed.code, 0, "{removed:?}");

    let Err(error) = cluster.node(2).restart() else {
        anyhow::bail!("the removed node serves requests:\n{}", cluster.logs());
    };
    let log = format!("{error:#}");
    assert!(log.contains("was removed from cluster"), "{log}");
    Ok(())
}
