//! A running cluster gets TLS and tokens node by node, under load, and loses nothing by it.

use std::path::Path;

use journey_client::wire::{self, event_result};
use journey_client::{Client, ClusterClient, Dialer};
use tests::{ClusterProcess, wait_until};

use crate::world::{event, programs};

const N_NODES: usize = 3;
/// What each node gets: where its files lie, and how strict it is.
const FILES: [(&str, &str); 4] = [
    ("JOURNEY__TLS__CERT_FILE", "node.crt"),
    ("JOURNEY__TLS__KEY_FILE", "node.key"),
    ("JOURNEY__TLS__CA_FILE", "ca.crt"),
    ("JOURNEY__AUTH__ADMIN_TOKEN_FILE", "admin.token"),
];

/// Restarts one node after the other with that mode; the events of a customer go on meanwhile.
async fn change(
    cluster: &mut ClusterProcess,
    certs: &Path,
    mode: &str,
    client: &ClusterClient,
) -> anyhow::Result<()> {
    for at in 0..N_NODES {
        let node = cluster.node(at);
        for (name, file) in FILES {
            node.set_environment(name, &certs.join(file).display().to_string());
        }
        node.set_environment("JOURNEY__TLS__MODE", mode);
        node.set_environment("JOURNEY__AUTH__MODE", mode);
        node.terminate()?;
        let events = vec![event("ann", &format!("{mode} {at}"), "visited")];
        let results = client.ingest(events, wire::IngestMode::Live).await?;
        assert_eq!(
            results[0].status(),
            event_result::Status::Accepted,
            "{results:?}"
        );
        cluster.node(at).restart()?;
        wait_until("the node to have caught up", || async {
            let status = client.repeat(|client| async move {
                client.get_status(wire::GetStatusRequest::default()).await
            });
            let status = status.await.ok()?;
            journey_client::are_nodes_healthy(&status.findings).then_some(())
        })
        .await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_running_cluster_is_closed_node_by_node() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let directory = tempfile::tempdir()?;
    let certs = directory.path().join("certs");
    let made = programs()
        .command("journeyd")
        .args(["certs", "node,127.0.0.1,localhost", "--dir"])
        .arg(&certs)
        .output()?;
    assert!(made.status.success(), "{made:?}");
    let mut cluster = ClusterProcess::start(&programs(), N_NODES, 4).await?;
    cluster.wait_whole().await?;

    let plain = ClusterClient::new(cluster.addresses())?;
    change(&mut cluster, &certs, "allow", &plain).await?;
    // Clients change over while nodes take both.
    let token = std::fs::read_to_string(certs.join("admin.token"))?;
    let dialer = Dialer::of_client(Some(&certs.join("ca.crt")))?.with_token(&token)?;
    let addresses = cluster.addresses();
    let secured = addresses.iter().map(|it| it.replace("http://", "https://"));
    let secured: Vec<String> = secured.collect();
    let closed = ClusterClient::new_by(&dialer, secured.clone())?;
    change(&mut cluster, &certs, "require", &closed).await?;

    let customer = closed.repeat(|client| async move {
        let customer_id = "ann".to_owned();
        let request = wire::GetCustomerRequest {
            customer_id,
            ..Default::default()
        };
        client.get_customer(request).await
    });
    let customer = customer.await?.customer.unwrap_or_default();
    assert_eq!(
        customer.sequence,
        1 + 6,
        "its birth, and an event for each restart: {customer:?}"
    );
    // Nobody comes in by the old way, and without a token nobody by the new one.
    wait_until("a client without TLS to read why it is refused", || async {
        // Where the connection has ended before the call begins, it reads only that.
        let client = Client::connect(&addresses[0]).await.ok()?;
        let refused = client.get_status(wire::GetStatusRequest::default()).await;
        let refused = refused.unwrap_err().to_string();
        refused.contains("https://").then_some(())
    })
    .await?;
    let nobody = Dialer::of_client(Some(&certs.join("ca.crt")))?;
    let client = Client::connect_by(&nobody, &secured[0]).await?;
    let refused = client.get_status(wire::GetStatusRequest::default()).await;
    let refused = refused.unwrap_err().to_string();
    assert!(refused.contains("requires a token"), "{refused}");
    Ok(())
}
