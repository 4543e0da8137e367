//! A worker with less credit than the cluster has nodes.

use std::collections::BTreeSet;

use anyhow::Context as _;
use journey_client::{WorkerMessage, wire};
use tests::{ClusterPlan, ClusterProcess, groups_at_rest};
use tokio::time::{Duration, timeout};

use crate::cluster_world::{accept_in_time, client_of, customers_of, wait_healthy};
use crate::world::{event, programs, publish};

/// One partition for each node.
const N_PARTITIONS: u32 = 3;
const WAIT_MAX: Duration = Duration::from_secs(60);
const JOURNEY: &str = "\
journey: hello
entry: [ { event: signed_up } ]
reentry: { again: always }
steps:
  greet: { message: { content: hi, channels: [push] }, next: end }
---
content: hi
variants: [ { channel: push, body: Hey } ]
";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_credit_reaches_every_node_while_all_have_a_backlog() -> anyhow::Result<()> {
    let plan = ClusterPlan::of(3, N_PARTITIONS);
    let cluster = ClusterProcess::start_with(&programs(), plan, None).await?;
    wait_healthy(&cluster).await?;
    groups_at_rest(&cluster).await?;
    let client = client_of(&cluster, 0).await?;
    publish(&client, JOURNEY).await?;
    let customers = customers_of(&client, N_PARTITIONS).await?;
    for customer in customers.values() {
        accept_in_time(&client, event(customer, "first", "signed_up")).await?;
    }
    let subscribe = wire::Subscribe {
        credit: 1,
        ..Default::default()
    };
    let mut session = client.work(subscribe).await?;
    let (mut served, mut n_effects) = (BTreeSet::new(), 0);
    let work = async {
        while served.len() < customers.len() {
            let WorkerMessage::Effect(effect) = session.next().await? else {
                continue;
            };
            // The next message is queued first, so the backlog never ends.
            n_effects += 1;
            let next = event(&effect.customer_id, &n_effects.to_string(), "signed_up");
            accept_in_time(&client, next).await?;
            let outcome = wire::Outcome {
                effect_id: effect.effect_id.clone(),
                attempt: effect.attempt,
                result: wire::outcome::Result::Sent.into(),
                ..Default::default()
            };
            session.settle(vec![outcome]).await?;
            served.insert(effect.customer_id.clone());
        }
        anyhow::Ok(())
    };
    let worked = timeout(WAIT_MAX, Box::pin(work)).await;
    worked.with_context(|| format!("{n_effects} effects, only for {served:?}"))?
}
