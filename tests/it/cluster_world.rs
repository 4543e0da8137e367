//! What tests of several nodes need beside [`crate::world`]: a journey, clients, customers of every
//! partition.

use std::collections::BTreeMap;

use anyhow::Context as _;
use journey_client::wire::event_result::Status;
use journey_client::{Client, ClusterClient, wire};
use tests::{ClusterProcess, Ctl, node_report, wait_until};

use crate::world::{event, programs, send};

/// A message for each who signs up; an instance has completed once a worker settled it.
pub(crate) const HELLO: &str = "\
journey: hello
entry: [ { event: signed_up } ]
steps:
  greet: { message: { content: hi, channels: [push], await: sent }, next: end, on_error: end }
---
content: hi
variants: [ { channel: push, body: Hey } ]
";

/// A client of one node, which goes nowhere else.
pub(crate) async fn client_of(cluster: &ClusterProcess, at: usize) -> anyhow::Result<Client> {
    Ok(Client::connect(cluster.nodes()[at].address()).await?)
}

/// Sends one event to one node until it stands, and returns how: leaders may move at any time, and
/// a refusal with `retry` asks for the same event again.
pub(crate) async fn accept_in_time(
    client: &Client,
    event: wire::CustomerEvent,
) -> anyhow::Result<wire::EventResult> {
    let result = wait_until("the event to be accepted", || async {
        let result = send(client, event.clone()).await.ok()?;
        (!result.retry).then_some(result)
    })
    .await?;
    let stands = [Status::Accepted, Status::Duplicate].contains(&result.status());
    anyhow::ensure!(stands, "not accepted: {result:?}");
    Ok(result)
}

/// A customer of each partition.
pub(crate) async fn customers_of(
    client: &Client,
    n_partitions: u32,
) -> anyhow::Result<BTreeMap<u32, String>> {
    let mut customers = BTreeMap::new();
    let mut n = 0;
    while customers.len() < n_partitions as usize {
        let customer = format!("c{n}");
        let result = accept_in_time(client, event(&customer, "where", "seen")).await?;
        customers.insert(result.partition, customer);
        n += 1;
    }
    Ok(customers)
}

/// `journeyctl` with the addresses of all nodes.
pub(crate) fn ctl_of(cluster: &ClusterProcess) -> Ctl {
    Ctl::new(&programs(), &cluster.addresses().join(","))
}

/// The ID that a running node currently has.
pub(crate) async fn id_of(cluster: &ClusterProcess, at: usize) -> anyhow::Result<u64> {
    Ok(node_report(&cluster.peers()[at]).await?.node)
}

/// Polls the cluster's status until it meets the condition.
pub(crate) async fn wait_for_status(
    cluster: &ClusterProcess,
    what: &str,
    condition: impl Fn(&wire::GetStatusResponse) -> bool,
) -> anyhow::Result<wire::GetStatusResponse> {
    let nodes = ClusterClient::new(cluster.addresses())?;
    let found = wait_until(what, || async {
        let client = nodes.client().await.ok()?;
        let status = client.get_status(wire::GetStatusRequest::default()).await;
        status.ok().filter(&condition)
    });
    found.await.with_context(|| cluster.logs())
}

/// Waits until the cluster is healthy and no replica is moving.
pub(crate) async fn wait_healthy(
    cluster: &ClusterProcess,
) -> anyhow::Result<wire::GetStatusResponse> {
    wait_for_status(cluster, "the cluster to be healthy", |status| {
        let is_moving = status.partitions.is_some_and(|sums| sums.moving > 0);
        journey_client::are_nodes_healthy(&status.findings) && !is_moving
    })
    .await
}

/// Waits until a node logs a line that contains the text, and returns how many lines do.
pub(crate) async fn wait_for_log(
    cluster: &ClusterProcess,
    at: usize,
    text: &str,
) -> anyhow::Result<usize> {
    let found = wait_until(text, || async {
        let lines = cluster.nodes()[at].log_lines();
        Some(lines.iter().filter(|line| line.contains(text)).count()).filter(|n| *n > 0)
    });
    found.await.with_context(|| cluster.logs())
}
