//! The cluster repairs itself, and no repair makes a partition less safe.

pub(crate) mod damaged_rows;

use journey_client::wire;
use journey_client::wire::ClusterHealth;
use journey_client::wire::cluster_node::State;
use tests::{ClusterPlan, ClusterProcess, wait_until};

use crate::cluster_world::{
    accept_in_time, client_of, ctl_of, customers_of, id_of, wait_for_log, wait_for_status,
    wait_healthy,
};
use crate::older_copy::copy;
use crate::world::{event, programs};

const PARTITIONS: u32 = 4;

fn node_in(status: &wire::GetStatusResponse, id: u64) -> &wire::ClusterNode {
    status.nodes.iter().find(|node| node.node == id).unwrap()
}

fn partitions(cluster: &ClusterProcess) -> anyhow::Result<Vec<wire::Partition>> {
    let listed = ctl_of(cluster).json(&["partition", "list"])?;
    Ok(serde_json::from_value(listed)?)
}

fn replicas_on(partitions: &[wire::Partition], node: u64) -> Vec<(u32, u64)> {
    let replica_of = |partition: &wire::Partition| {
        let replica = partition.replicas.iter().find(|it| it.node == node)?;
        Some((partition.partition, replica.replica))
    };
    partitions.iter().filter_map(replica_of).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn down_node_keeps_its_votes_and_restores_the_quorum() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let programs = programs().with_environment("JOURNEY__CLUSTER__DOWN_AFTER", "5s");
    let mut cluster = ClusterProcess::start(&programs, 3, PARTITIONS).await?;
    let client = client_of(&cluster, 0).await?;
    let customers = customers_of(&client, PARTITIONS).await?;
    let down = id_of(&cluster, 2).await?;
    wait_healthy(&cluster).await?;
    let before = replicas_on(&partitions(&cluster)?, down);
    cluster.node(2).kill()?;
    let is_down = |status: &wire::GetStatusResponse| node_in(status, down).state() == State::Down;
    wait_for_status(&cluster, "the node to be down", is_down).await?;
    // Leaders are planned last, so the planner has nothing else to do by then.
    wait_until("other nodes to be the preferred leaders", || async {
        let partitions = partitions(&cluster).ok()?;
        let is_planned = partitions.iter().all(|it| it.preferred_node != down);
        is_planned.then_some(())
    })
    .await?;
    assert_eq!(replicas_on(&partitions(&cluster)?, down), before);

    cluster.node(1).kill()?;
    cluster.node(2).restart()?;
    for customer in customers.values() {
        accept_in_time(&client, event(customer, "after", "seen")).await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_starts_from_a_directory_whose_replica_was_replaced() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let mut cluster = ClusterProcess::start(&programs(), 3, 1).await?;
    customers_of(&client_of(&cluster, 0).await?, 1).await?;
    let (ctl, id) = (ctl_of(&cluster), id_of(&cluster, 2).await?);
    let directory = cluster.nodes()[2].data_dir().to_owned();
    let kept = directory.with_extension("copy");
    cluster.node(2).terminate()?;
    copy(&directory, &kept)?;
    cluster.node(2).restart()?;
    wait_healthy(&cluster).await?;
    let before = replicas_on(&partitions(&cluster)?, id);

    let rebuild = ["partition", "rebuild", "0", "--node", &id.to_string()];
    let unconfirmed = ctl.run(&rebuild)?;
    assert!(unconfirmed.stderr.contains("add --yes"), "{unconfirmed:?}");
    let started = ctl.run(&[&rebuild[..], &["--yes"]].concat())?;
    assert!(started.stdout.starts_with("rebuilding"), "{started:?}");
    wait_for_log(&cluster, 2, "partition replica erased").await?;
    wait_healthy(&cluster).await?;
    let after = replicas_on(&partitions(&cluster)?, id);
    assert!(after > before, "{before:?} {after:?}");

    // The same as a kill between learning of the new replica and erasing the old one.
    cluster.node(2).kill()?;
    std::fs::remove_dir_all(&directory)?;
    copy(&kept, &directory)?;
    cluster.node(2).restart()?;
    wait_for_log(&cluster, 2, "partition replica erased").await?;
    wait_healthy(&cluster).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_node_takes_the_replicas_of_a_lost_node_first() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let mut cluster = ClusterProcess::start(&programs(), 3, PARTITIONS).await?;
    let ids = [id_of(&cluster, 0).await?, id_of(&cluster, 1).await?];
    let lost = id_of(&cluster, 2).await?;
    wait_healthy(&cluster).await?;
    let living = |partitions: Vec<wire::Partition>| ids.map(|id| replicas_on(&partitions, id));
    let before = living(partitions(&cluster)?);
    cluster.node(2).kill()?;
    cluster.join()?;
    let is_replaced = |status: &wire::GetStatusResponse| node_in(status, lost).replicas == 0;
    wait_for_status(&cluster, "the lost node to be replaced", is_replaced).await?;
    assert_eq!(living(partitions(&cluster)?), before);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn moved_replica_stays_on_its_new_node() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let cluster = ClusterProcess::start(&programs(), 4, PARTITIONS).await?;
    let is_even = |status: &wire::GetStatusResponse| status.nodes.iter().all(|it| it.replicas == 3);
    let nodes = wait_healthy(&cluster).await?.nodes;
    let holders = || -> anyhow::Result<Vec<u64>> {
        let replicas = partitions(&cluster)?.remove(0).replicas;
        Ok(replicas.iter().map(|it| it.node).collect())
    };
    let before = holders()?;
    let from = before[0];
    let to = nodes
        .iter()
        .find(|it| !before.contains(&it.node))
        .unwrap()
        .node;
    let (from_text, to_text) = (from.to_string(), to.to_string());
    let arguments = [
        "partition",
        "move",
        "0",
        "--from",
        &from_text,
        "--to",
        &to_text,
    ];
    let moved = ctl_of(&cluster).run(&arguments)?;
    assert!(moved.stdout.contains("opposite direction"), "{moved:?}");
    wait_until("the move to finish", || async {
        (!holders().ok()?.contains(&from)).then_some(())
    })
    .await?;
    assert!(is_even(&wait_healthy(&cluster).await?));
    assert_eq!(holders()?, [before[1], before[2], to]);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_with_a_slow_disk_gives_up_its_leaderships() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let plan = ClusterPlan {
        with_faults: true,
        ..ClusterPlan::of(3, PARTITIONS)
    };
    let cluster = ClusterProcess::start_as(&programs(), plan).await?;
    let slow = cluster.busiest()?;
    let id = id_of(&cluster, slow).await?;
    let client = client_of(&cluster, (slow + 1) % 3).await?;
    let customers = customers_of(&client, PARTITIONS).await?;
    std::fs::write(tests::hang_file(cluster.nodes()[slow].data_dir()), "600")?;
    let reported = wait_for_status(&cluster, "the slow node to lead nothing", |status| {
        let mut findings = status.findings.iter();
        let is_reported = findings.any(|it| it.node == id && it.text.contains("disk is slow"));
        let are_all_led = status.partitions.is_some_and(|sums| sums.led == PARTITIONS);
        is_reported && are_all_led && node_in(status, id).leads == 0
    });
    let load = async {
        for (n, customer) in customers.values().cycle().enumerate() {
            accept_in_time(&client, event(customer, &n.to_string(), "seen")).await?;
        }
        anyhow::bail!("there are no customers")
    };
    let status = tokio::select! {
        status = reported => status?,
        failed = load => return failed,
    };
    assert_eq!(status.health(), ClusterHealth::Degraded, "{status:?}");
    Ok(())
}
