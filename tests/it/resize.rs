//! `journeyctl cluster resize` on one node.

use journey_client::wire;
use serde_json::json;
use tests::{Ctl, NodeProcess, metric};

use crate::world::{World, accept, event, programs};

const N_CUSTOMERS: usize = 40;

/// Runs the command with these arguments, and returns its standard output and standard error.
fn resize(ctl: &Ctl, arguments: &str, succeeds: bool) -> anyhow::Result<String> {
    let line = format!("cluster resize --partitions {arguments}");
    let output = ctl.run(&line.split(' ').collect::<Vec<_>>())?;
    let text = format!("{}{}", output.stdout, output.stderr);
    assert_eq!(output.code == 0, succeeds, "{line}: {text}");
    Ok(text)
}

/// Checks that the partitions share the slots evenly, and that each customer is where the table
/// for clients says.
async fn expect_partitions(world: &World, n_partitions: u32) -> anyhow::Result<()> {
    let table = world.client.get_table(wire::GetTableRequest {}).await?;
    let rule = table.slots.unwrap();
    assert_eq!(rule.partitions, n_partitions);
    assert_eq!(table.partitions.len(), n_partitions as usize);
    let listed = world.ctl.json(&["partition", "list"])?;
    for partition in serde_json::from_value::<Vec<wire::Partition>>(listed)? {
        let ranges = rule.ranges.iter().copied();
        let own = ranges.filter(|it| it.partition == partition.partition);
        assert_eq!(partition.slot_ranges, own.clone().collect::<Vec<_>>());
        let n_slots: u32 = own.map(|it| it.last_slot - it.first_slot + 1).sum();
        assert!(n_slots.abs_diff(rule.slots / n_partitions) <= 1, "{rule:?}");
    }
    let key = journey_types::ClusterKey::new(rule.salt.as_ref().try_into()?);
    for n in 0..N_CUSTOMERS {
        let customer_id = format!("c{n}");
        let customer = journey_types::CustomerKey {
            workspace: journey_types::WorkspaceId::default_workspace(),
            customer: journey_types::CustomerId::new(customer_id.clone())?,
        };
        let slot = u32::from(journey_types::slot_of(&key, &customer).get());
        let range = rule.ranges.iter().find(|it| slot <= it.last_slot).unwrap();
        let request = wire::GetCustomerRequest {
            customer_id,
            ..Default::default()
        };
        let read = world.client.get_customer(request).await?.customer.unwrap();
        assert_eq!(read.partition, range.partition, "c{n}");
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_node_is_resized_twice_across_restarts() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let data = directory.path().join("data");
    let node = NodeProcess::start(&programs(), &data, &["--partitions", "1"])?;
    let mut world = World {
        client: journey_client::Client::connect(node.address()).await?,
        ctl: Ctl::new(&programs(), node.address()),
        node,
        directory,
    };
    for n in 0..N_CUSTOMERS {
        accept(&world.client, event(&format!("c{n}"), "1", "signed_up")).await?;
    }
    let ctl = Ctl::new(&programs(), world.node.address());

    let plan = ctl.json(&["cluster", "resize", "--partitions", "3", "--dry-run"])?;
    let plan: wire::ResizeClusterResponse = serde_json::from_value(plan)?;
    assert_eq!((plan.changed, plan.slots_to_move), (true, 2_730));
    let unconfirmed = resize(&ctl, "3", false)?;
    assert!(unconfirmed.contains("add --yes"), "{unconfirmed}");
    assert_eq!(
        ctl.json(&["cluster", "status"])?["partitions"]["total"],
        json!(1)
    );

    let resized = resize(&ctl, "3 --yes", true)?;
    assert!(resized.contains("partitions  1 -> 3"), "{resized}");
    assert!(
        resized.contains("the cluster has 3 partitions"),
        "{resized}"
    );
    expect_partitions(&world, 3).await?;
    world.expect_no_warnings();
    world.crash().await?;
    expect_partitions(&world, 3).await?;

    assert!(resize(&ctl, "3", true)?.contains("the cluster has 3 partitions"));
    assert!(resize(&ctl, "2 --yes", false)?.contains("cannot remove any"));
    assert!(resize(&ctl, "1025 --yes", false)?.contains("from 1 to 1024"));

    resize(&ctl, "5 --yes --no-wait", true)?;
    world.crash().await?;
    resize(&ctl, "5", true)?;
    expect_partitions(&world, 5).await?;
    let exported = tests::wait_until("the metric", || async {
        let n_partitions = metric(&world.node, "cluster_partitions").ok()?;
        (n_partitions > 4.0).then_some(())
    });
    exported.await?;
    let status = world.client.get_status(wire::GetStatusRequest {}).await?;
    assert!(
        journey_client::are_nodes_healthy(&status.findings),
        "{status:?}"
    );

    let audit = world.client.list_audit(wire::ListAuditRequest::default());
    let entries = audit.await?.entries.into_iter();
    let entries: Vec<_> = entries.map(|it| it.call + " " + &it.subject).collect();
    let expected = ["ResizeCluster 3 partitions", "ResizeCluster 5 partitions"];
    assert_eq!(entries, expected);
    Ok(())
}
