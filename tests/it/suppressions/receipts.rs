//! A batch of provider receipts while some customers are unavailable.

use journey_client::wire;
use serde_json::{Value, json};
use tests::{ClusterPlan, ClusterProcess, groups_at_rest, http_request, wait_until};

use crate::cluster_world::{HELLO, client_of, ctl_of, customers_of};
use crate::identities::tell;
use crate::world::{programs, publish, write_file};

const SECRET: &str = "0123456789abcdef0123456789abcdef";

/// Sends a message to the customer, and returns Postmark's receipt for an unsubscribe from it. The
/// message has no address, so its token needs only the customer's partition.
async fn unsubscribe_receipt(cluster: &ClusterProcess, customer: &str) -> anyhow::Result<Value> {
    tell(&client_of(cluster, 0).await?, customer, "signed_up", "").await?;
    let effect = ctl_of(cluster).json(&["worker", "--limit", "1", "--wait", "100s"])?;
    assert_eq!(effect["customerId"], customer);
    let metadata = json!({ "journeyd-token": effect["messageToken"] });
    Ok(json!({ "RecordType": "Bounce", "Type": "Unsubscribe", "Metadata": metadata }))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unavailable_customer_does_not_block_other_receipts() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let secret = write_file(directory.path(), "secret", SECRET)?;
    let config = format!("[inbound-webhooks.mail]\nverify = 'postmark'\nsecret-file = '{secret}'");
    let plan = ClusterPlan::of(4, 4);
    let mut cluster = ClusterProcess::start_with(&programs(), plan, Some(&config)).await?;
    // Each node lacks one of the four partitions.
    let groups = groups_at_rest(&cluster).await?;
    // The metadata group and two of the partitions keep their majority.
    let voters = &groups[&0].voters;
    let lost = [voters[0], (0..4).find(|at| !voters.contains(at)).unwrap()];
    let (unavailable, available): (Vec<u32>, Vec<u32>) = (0..4_u32).partition(|partition| {
        let voters = &groups[&(partition + 1)].voters;
        lost.iter().all(|at| voters.contains(at))
    });

    let client = client_of(&cluster, voters[1]).await?;
    publish(&client, HELLO).await?;
    let customers = customers_of(&client, 4).await?;
    let mut batch = Vec::new();
    for partition in [unavailable[0], available[0]] {
        batch.push(Box::pin(unsubscribe_receipt(&cluster, &customers[&partition])).await?);
    }
    for at in lost {
        cluster.node(at).kill()?;
    }

    let http = cluster.nodes()[voters[1]].http();
    let line = format!("POST /v1/webhooks/mail/{SECRET}");
    let body = Value::Array(batch).to_string();
    // A leader serves reads until its lease expires.
    wait_until("the partition to be unavailable", || async {
        let request = wire::GetCustomerRequest {
            customer_id: customers[&unavailable[0]].clone(),
            ..Default::default()
        };
        client.get_customer(request).await.is_err().then_some(())
    })
    .await?;
    wait_until("the available customer to be unsubscribed", || async {
        let response = http_request(http, &line, &[], body.as_bytes()).ok()?;
        assert_eq!(response.code, 503, "{response:?}");
        let request = wire::GetCustomerRequest {
            customer_id: customers[&available[0]].clone(),
            ..Default::default()
        };
        let customer = client.get_customer(request).await.ok()?.customer?;
        customer.consents.iter().any(|it| !it.granted).then_some(())
    })
    .await
}
