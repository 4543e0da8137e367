//! A new cluster has the address of a lost node.

use journey_client::wire::event_result::Status;
use tests::{ClusterProcess, wait_until};

use crate::cluster_world::{HELLO, accept_in_time, client_of, customers_of, wait_healthy};
use crate::world::{counts, event, programs, publish};

const PARTITIONS: u32 = 16;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn requests_are_not_forwarded_to_another_cluster() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    // With four nodes, each depends on redirects for the partitions of which it has no replica.
    let mut cluster = ClusterProcess::start(&programs(), 4, PARTITIONS).await?;
    wait_healthy(&cluster).await?;
    let client = client_of(&cluster, 1).await?;
    publish(&client, HELLO).await?;
    let customers = customers_of(&client, PARTITIONS).await?;
    for customer in customers.values() {
        accept_in_time(&client, event(customer, "1", "signed_up")).await?;
    }

    // The first node has no `--join`, so it creates a cluster.
    cluster.node(0).kill()?;
    std::fs::remove_dir_all(cluster.nodes()[0].data_dir())?;
    cluster.node(0).restart()?;

    for at in 1..4 {
        let client = client_of(&cluster, at).await?;
        for customer in customers.values() {
            let again = accept_in_time(&client, event(customer, "1", "signed_up")).await?;
            assert_eq!(
                again.status(),
                Status::Duplicate,
                "{customer} through node {at}"
            );
        }
        wait_until("complete counts", || async {
            let counts = counts(&client, "hello").await.ok()?;
            (counts.entered == u64::from(PARTITIONS)).then_some(())
        })
        .await?;
    }
    Ok(())
}
