//! `journeyd recover` in the middle of a resize.
//!
//! The cluster has two nodes, so every committed entry is on the surviving one, whenever the other
//! is killed. With three, the survivor could lack more than a recovery repairs. A target that is
//! behind the slot map is tested in `cluster/src/node/tests/resize.rs`.

use anyhow::{Context as _, ensure};
use journey_client::wire::event_result::Status;
use journey_client::{Client, wire};
use tests::{ClusterProcess, groups_at_rest, start_resize, wait_resized, wait_until};

use crate::cluster_world::{HELLO, accept_in_time, client_of, ctl_of, id_of, wait_for_status};
use crate::majority_loss::recover;
use crate::world::{event, programs, publish, write_file};

/// Each added partition takes one move, so several moves are left after the first.
const N_PARTITIONS: u32 = 8;
/// Enough that almost every move has customers.
const N_CUSTOMERS: usize = 40;

/// Starts the resize, and returns after its first move. A canary with a customer limit delays that
/// move until every new group has both voters.
async fn begin_moves(cluster: &ClusterProcess, client: &Client) -> anyhow::Result<()> {
    let (ctl, directory) = (ctl_of(cluster), tempfile::tempdir()?);
    publish(client, HELLO).await?;
    let (journey, _) = HELLO.split_once("---").context("no journey")?;
    let edited = journey.replace("greet:", "welcome:");
    let file = write_file(directory.path(), "hello.yaml", &edited)?;
    let published = ctl.run(&["journey", "publish", &file, "--canary", "7"])?;
    ensure!(published.code == 0, "{published:?}");

    // A resize is rejected until every node responds.
    let addresses = cluster.addresses();
    wait_until("the resize to start", || async {
        start_resize(&addresses, N_PARTITIONS).await.ok()
    })
    .await?;
    wait_until("every partition to have two voters", || async {
        let groups = groups_at_rest(cluster).await.ok()?;
        let has_both = |group: u32| groups.get(&group).is_some_and(|it| it.voters.len() == 2);
        (1..=N_PARTITIONS).all(has_both).then_some(())
    })
    .await?;

    let promoted = ctl.run(&["journey", "promote", "hello", "--now"])?;
    ensure!(promoted.code == 0, "{promoted:?}");
    wait_for_status(cluster, "the first move", |status| {
        status.resize.as_ref().is_none_or(|it| it.slots_moved > 0)
    })
    .await?;
    Ok(())
}

/// Lists the customers of all partitions, sorted by ID. Returns `None` if a request fails.
async fn list_all(client: &Client) -> Option<Vec<String>> {
    let (mut ids, mut page_token) = (Vec::new(), String::new());
    loop {
        let request = wire::ListCustomersRequest {
            page_token,
            ..Default::default()
        };
        let page = client.list_customers(request).await.ok()?;
        ids.extend(page.customers.into_iter().map(|it| it.customer_id));
        page_token = page.next_page_token;
        if page_token.is_empty() {
            ids.sort();
            return Some(ids);
        }
    }
}

async fn has_opted_out(client: &Client, customer: &str) -> anyhow::Result<bool> {
    let found = wait_until("the customer to be read", || async {
        let request = wire::GetCustomerRequest {
            customer_id: customer.to_owned(),
            ..Default::default()
        };
        client.get_customer(request).await.ok()?.customer
    });
    Ok(found.await?.consents.iter().any(|it| !it.granted))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_resize_finishes_after_a_recovery_and_keeps_later_opt_outs() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let mut cluster = ClusterProcess::start(&programs(), 2, 1).await?;
    let client = client_of(&cluster, 0).await?;
    let mut customers: Vec<String> = (0..N_CUSTOMERS).map(|n| format!("c{n}")).collect();
    customers.sort();
    for customer in &customers {
        accept_in_time(&client, event(customer, "1", "seen")).await?;
    }
    let lost = id_of(&cluster, 1).await?.to_string();
    Box::pin(begin_moves(&cluster, &client)).await?;
    cluster.node(1).kill()?;
    cluster.node(0).kill()?;

    let directory = cluster.nodes()[0].data_dir().display().to_string();
    let arguments = ["--data-dir", &directory, "--lost", &lost];
    let recovered = recover(&[&arguments[..], &["--accept-loss", "--no-hold"]].concat())?;
    assert_eq!(recovered.code, 0, "{recovered:?}");
    cluster.node(0).restart()?;

    let client = client_of(&cluster, 0).await?;
    for customer in &customers {
        accept_in_time(&client, event(customer, "2", "unsubscribed")).await?;
    }
    let addresses = cluster.addresses();
    let resized = wait_resized(&addresses[..1], N_PARTITIONS).await;
    resized.with_context(|| cluster.logs())?;

    let listed = wait_until("the list of customers", || list_all(&client)).await?;
    assert_eq!(listed, customers, "{recovered:?}");
    for customer in &customers {
        let repeated = accept_in_time(&client, event(customer, "1", "seen")).await?;
        assert_eq!(repeated.status(), Status::Duplicate, "{customer}");
        assert!(has_opted_out(&client, customer).await?, "{customer}");
    }
    Ok(())
}
