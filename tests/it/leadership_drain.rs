//! A node that an operator lets lead nothing, before its machine is worked on.

use anyhow::Context as _;
use tests::{ClusterProcess, Ctl, groups_at_rest, metric, node_report, wait_until};

use crate::cluster_world::{accept_in_time, client_of, id_of, wait_healthy};
use crate::world::{event, programs};

const N_PARTITIONS: u32 = 6;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_drain_finishes_while_the_preferred_leader_is_excluded() -> anyhow::Result<()> {
    let cluster = ClusterProcess::start(&programs(), 3, 1).await?;
    wait_healthy(&cluster).await?;
    // The first node is the preferred leader of the only partition.
    let ctl = Ctl::new(&programs(), &cluster.addresses()[0]);
    let excluded = ctl.run(&["node", "drain", "--leaders", "this"])?;
    assert_eq!(excluded.code, 0, "{excluded:?}");
    let leader = wait_until("another node to lead", || async {
        let groups = groups_at_rest(&cluster).await.ok()?;
        groups.get(&1)?.leader.filter(|at| *at != 0)
    })
    .await?;

    let id = id_of(&cluster, leader).await?.to_string();
    let drained = ctl.run(&["node", "drain", &id, "--yes"])?;
    assert_eq!(drained.code, 0, "{drained:?}");
    wait_until("the drained node to have no partition", || async {
        let report = node_report(&cluster.peers()[leader]).await.ok()?;
        report.replicas.iter().all(|it| it.group == 0).then_some(())
    })
    .await
    .with_context(|| cluster.logs())
}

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
