//! The address index keeps up with an import, and completes after a crash.

use futures::{StreamExt as _, TryStreamExt as _, stream};
use journey_client::{Client, wire};
use journey_types::Value;
use tests::{metric, wait_until, wait_while_it_moves};

use crate::world::{World, event_with};

const N_CUSTOMERS: u32 = 6_000;
const BACKLOG: &str = r#"journey_relay_backlog_customers{lane="lookups"}"#;
/// The first customers share this number. They exceed the mailbox of its address record.
const SHARED_PHONE: &str = "+491715550100";
const N_SHARING: u32 = 90;

fn identify(number: u32) -> wire::CustomerEvent {
    let mut traits = vec![("email", Value::text(format!("c{number}@example.org")))];
    if number < N_SHARING {
        traits.push(("phone", Value::text(SHARED_PHONE)));
    }
    event_with(&format!("c{number}"), "1", "identify", &traits)
}

async fn import(client: &Client) -> anyhow::Result<()> {
    let send = |events| async move {
        let request = wire::IngestRequest {
            events,
            ..Default::default()
        };
        for result in client.ingest(request).await?.results {
            let is_accepted = result.status() == wire::event_result::Status::Accepted;
            anyhow::ensure!(is_accepted, "{result:?}");
        }
        anyhow::Ok(())
    };
    let batches = stream::iter((0..N_CUSTOMERS).map(identify)).chunks(250);
    batches.map(send).buffer_unordered(2).try_collect().await
}

async fn find(client: &Client, query: String) -> anyhow::Result<wire::FindCustomersResponse> {
    let request = wire::FindCustomersRequest {
        query,
        ..Default::default()
    };
    Ok(client.find_customers(request).await?)
}

#[tokio::test]
async fn the_index_keeps_up_with_an_import_and_completes_after_a_crash() -> anyhow::Result<()> {
    let mut world = World::start().await?;
    import(&world.client).await?;
    let backlog = metric(&world.node, BACKLOG)?;
    assert!(backlog < f64::from(N_CUSTOMERS / 2), "backlog: {backlog}");

    world.crash().await?;
    let client = &world.client;
    for number in (0..N_CUSTOMERS).rev().step_by(23) {
        let what = format!("the address of c{number}");
        let found = wait_until(&what, || async {
            let found = find(client, format!("c{number}@example.org")).await.ok()?;
            (!found.index_behind && !found.customers.is_empty()).then_some(found.customers)
        });
        let ids: Vec<_> = found.await?.into_iter().map(|it| it.customer_id).collect();
        assert_eq!(ids, [format!("c{number}")]);
    }
    wait_while_it_moves("holders of the shared phone number", || async {
        let found = find(client, SHARED_PHONE.to_owned()).await.ok()?;
        Some(u64::from(N_SHARING) - found.customers.len() as u64)
    })
    .await?;
    wait_until("an empty backlog", || async {
        (metric(&world.node, BACKLOG).ok()? == 0.0).then_some(())
    })
    .await
}
