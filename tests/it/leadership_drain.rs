//! A node that an operator lets lead nothing, before its machine is worked on.

use tests::{ClusterProcess, Ctl, metric, wait_until};

use crate::cluster_world::{accept_in_time, client_of};
use crate::world::{event, programs};

const N_PARTITIONS: u32 = 6;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_leads_nothing_until_that_is_lifted() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let mut cluster = ClusterProcess::start(&programs(), 3, N_PARTITIONS).await?;
    let own = Ctl::new(&programs(), &cluster.addresses()[2]);
    let drained = own.run(&["node", "drain", "--leaders", "this"])?;
    assert_eq!(drained.code, 0, "{drained:?}\n{}", cluster.logs());
    let listed = Ctl::new(&programs(), &cluster.addresses()[0]).run(&["node", "list"])?;
    assert!(listed.stdout.contains("takes no leadership"), "{listed:?}");

    // Whoever is stopped has one transfer target then, and whatever this one is elected for it
    // gives away.
    for at in [0, 1] {
        cluster.node(at).terminate()?;
        let client = client_of(&cluster, 2).await?;
        for n in 0..20 {
            accept_in_time(&client, event(&format!("c{n}"), &format!("{at}"), "seen")).await?;
        }
        cluster.node(at).restart()?;
        cluster.wait_whole().await?;
        wait_until("others to lead everything", || async {
            let led = metric(&cluster.nodes()[2], "raft_leader_partitions").ok()?;
            let all = cluster.sum("raft_leader_partitions");
            (led < 1.0 && all >= f64::from(N_PARTITIONS)).then_some(())
        })
        .await?;
    }

    let lifted = own.run(&["node", "undrain", "this"])?;
    assert!(lifted.stdout.contains("is now active"), "{lifted:?}");
    wait_until("it to lead its share again", || async {
        let led = metric(&cluster.nodes()[2], "raft_leader_partitions").ok()?;
        (led >= 1.0).then_some(())
    })
    .await
}
