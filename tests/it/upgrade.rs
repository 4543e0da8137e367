//! Nodes get another release one after the other; what is stored in a new way waits for the last of
//! them.

use journey_client::Client;
use tests::{ClusterProcess, Ctl, NodeProcess};

use crate::cluster_world::accept_in_time;
use crate::world::{event, programs, publish};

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
    let earlier = programs().with_environment("JOURNEY_TEST_FORMAT", "4");
    let mut cluster = ClusterProcess::start(&earlier, 2, PARTITIONS).await?;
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

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn features_of_format_4_are_rejected_until_it_is_finalized() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let programs = programs()
        .with_environment("JOURNEY_TEST_FORMAT", "3")
        .with_environment("JOURNEY__STREAM__RETENTION", "1d");
    let node = NodeProcess::start(&programs, directory.path(), &["--partitions", "1"])?;
    let client = Client::connect(node.address()).await?;
    let journey = "journey: j\nentry: [ { event: e } ]\nsteps: { rest: { delay: 1d } }\n";
    publish(&client, journey).await?;

    let entry = |trigger| journey.replace("event: e", trigger);
    for document in [
        &entry("schedule: '0 9 * * *', zone: customer"),
        &entry("qualify: 'has(customer.traits.ends) && customer.traits.ends < now'"),
        &format!("{journey}goals: [ {{ id: paid, event: paid, value: event.properties.total }} ]"),
        "schema: s\ntraits: { tags: list }",
        "schema: s\nevents: { e: { cart: map } }",
        "policy: p\nmessage_log: { keep_for: 7d }",
        "policy: p\nreport_retention: 730d",
    ] {
        let error = publish(&client, document).await.unwrap_err().to_string();
        assert!(error.contains("stored format 4"), "{document}: {error}");
    }
    let ctl = Ctl::new(&programs, node.address());
    for command in [
        "journey archive j",
        "journey delete j --yes",
        "journey pause j --queue-events",
        "journey pause j --queue-events --where has(customer.traits.a)",
        "journey pause j --where now>timestamp('2026-03-01')",
        "stream consumer create warehouse",
        "stream read",
        "report j",
    ] {
        let rejected = ctl.run(&Vec::from_iter(command.split(' ')))?;
        let names_the_fix = rejected.stderr.contains("journeyctl upgrade finalize");
        assert!(
            rejected.code == 1 && names_the_fix,
            "{command}: {rejected:?}"
        );
    }
    Ok(())
}

/// Until then, the relay sends no batches to other nodes.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn customers_are_merged_across_nodes_before_format_4_is_finalized() -> anyhow::Result<()> {
    let programs = programs().with_environment("JOURNEY_TEST_FORMAT", "3");
    let cluster = ClusterProcess::start(&programs, 3, 6).await?;
    let client = crate::cluster_world::client_of(&cluster, 0).await?;
    let ctl = Ctl::new(&programs, cluster.nodes()[0].address());
    let status = ctl.run(&["upgrade", "status"])?;
    assert!(
        status.stdout.contains("format 3 is in effect"),
        "{status:?}"
    );
    for number in 0..8 {
        let (ann, bob) = (format!("ann{number}"), format!("bob{number}"));
        for customer in [&ann, &bob] {
            accept_in_time(&client, event(customer, "1", "signed_up")).await?;
        }
        let merged = ctl.run(&["customer", "merge", &bob, &ann])?;
        assert!(merged.stdout.ends_with(" is merged\n"), "{merged:?}");
    }
    Ok(())
}
