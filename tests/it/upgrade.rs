//! Nodes get another release one after the other; what is stored in a new way waits for the last of
//! them.

use tests::{ClusterProcess, Ctl};

use crate::cluster_world::accept_in_time;
use crate::world::{event, programs};

const PARTITIONS: u32 = 2;

/// Starts a node again as one of a release that reads that format.
fn upgrade(cluster: &mut ClusterProcess, at: usize, format: &str) -> anyhow::Result<()> {
    tokio::task::block_in_place(|| {
        let node = cluster.node(at);
        node.terminate()?;
        node.set_environment("JOURNEY_TEST_FORMAT", format);
        node.restart()
    })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_format_is_finalized_once_every_node_reads_it() -> anyhow::Result<()> {
    let mut cluster = ClusterProcess::start(&programs(), 2, PARTITIONS).await?;
    let ctl = Ctl::new(&programs(), cluster.nodes()[0].address());
    let begins = ctl.run(&["upgrade", "status"])?;
    assert!(
        begins.stdout.contains("format 4 is in effect"),
        "{begins:?}"
    );
    assert!(begins.stdout.contains("nothing to finalize"), "{begins:?}");

    upgrade(&mut cluster, 0, "5")?;
    cluster.wait_whole().await?;
    let refused = ctl.run(&["upgrade", "finalize"])?;
    assert_eq!(refused.code, 1, "{refused:?}");
    assert!(refused.stderr.contains("reads up to 4"), "{refused:?}");

    upgrade(&mut cluster, 1, "5")?;
    cluster.wait_whole().await?;
    let finalized = ctl.json(&["upgrade", "finalize"])?;
    assert_eq!(finalized["format"], 5, "{finalized}");
    let behind = finalized.get("partitionsBehind");
    assert!(behind.is_none_or(|behind| *behind == 0), "{finalized}");
    let client = crate::cluster_world::client_of(&cluster, 0).await?;
    accept_in_time(&client, event("ann", "1", "signed_up")).await?;

    let refused = upgrade(&mut cluster, 1, "4").unwrap_err().to_string();
    assert!(refused.contains("the cluster stores format 5"), "{refused}");
    Ok(())
}
