//! Messages that one partition grants and another withdraws.

use journey_client::wire;
use tests::{ClusterProcess, resize, wait_until};

use crate::cluster_world::{accept_in_time, client_of, ctl_of, wait_healthy};
use crate::world::{counts, event, programs, publish};

const N_NODES: usize = 3;
const N_CUSTOMERS: u64 = 30;
const OFFER: &str = "
journey: offer
entry: [ { event: signed_up } ]
goals: [ { id: paid, event: paid, within: 7d } ]
steps:
  test: { experiment: { arms: { a: { weight: 50, next: greet }, b: { weight: 50, next: greet } } } }
  greet: { message: { content: hi, channels: [push], await: sent }, next: end, on_error: end }
---
content: hi
variants: [ { channel: push, body: Hello } ]
";

/// The messages in a node's journey counts, in its experiment results, and with any status.
async fn messages(cluster: &ClusterProcess, node: usize) -> anyhow::Result<(u64, u64, u64)> {
    let client = client_of(cluster, node).await?;
    let request = wire::GetJourneyResultsRequest {
        id: "offer".to_owned(),
        allow_partial: false,
    };
    // Leaders move after a resize.
    let (counts, results) = wait_until("the counts", async || {
        let results = client.get_journey_results(request.clone()).await.ok()?;
        Some((counts(&client, "offer").await.ok()?, results))
    })
    .await?;
    let arms = results.experiments.iter().flat_map(|it| &it.arms);
    let statuses = counts.message_statuses.iter();
    Ok((
        counts.messages["hi"],
        arms.map(|it| it.messages).sum(),
        statuses.map(|it| it.count.unsigned_abs()).sum(),
    ))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_message_that_is_withdrawn_after_a_resize_does_not_count_as_sent() -> anyhow::Result<()> {
    let cluster = ClusterProcess::start(&programs(), N_NODES, 1).await?;
    wait_healthy(&cluster).await?;
    let client = client_of(&cluster, 0).await?;
    publish(&client, OFFER).await?;
    for n in 0..N_CUSTOMERS {
        accept_in_time(&client, event(&format!("c{n}"), "1", "signed_up")).await?;
    }
    resize(&cluster.addresses(), 3).await?;
    let granted = (N_CUSTOMERS, N_CUSTOMERS, N_CUSTOMERS);
    assert_eq!(messages(&cluster, 0).await?, granted);

    let ctl = ctl_of(&cluster);
    ctl.json(&["journey", "stop", "offer", "--end-running", "--yes"])?;
    ctl.json(&["op", "wait", "1"])?;
    for node in 0..N_NODES {
        assert_eq!(messages(&cluster, node).await?, (0, 0, N_CUSTOMERS));
    }
    Ok(())
}
