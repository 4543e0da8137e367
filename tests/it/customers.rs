//! Reading customers through the API: pages and consistency.

mod address_index;
mod audiences;
mod journey_map;
mod message_log;
mod search;

use journey_client::wire;
use journey_proto::v1::customer_service_client::CustomerServiceClient;
use journey_types::Value;
use tonic::transport::Endpoint;

use crate::identities::{said, tell};
use crate::world::{World, accept, event, event_with, publish};

#[tokio::test]
async fn pages_hold_every_customer_once() -> anyhow::Result<()> {
    let world = World::start().await?;
    for number in 0..25 {
        accept(&world.client, event(&format!("c{number}"), "1", "seen")).await?;
    }
    let mut seen = std::collections::BTreeSet::new();
    let mut page_token = String::new();
    loop {
        let request = wire::ListCustomersRequest {
            page_size: 4,
            page_token,
            ..Default::default()
        };
        let page = world.client.list_customers(request).await?;
        assert!(page.customers.len() <= 4);
        for customer in page.customers {
            assert!(seen.insert(customer.customer_id), "a customer came twice");
        }
        if page.next_page_token.is_empty() {
            break;
        }
        page_token = page.next_page_token;
    }
    assert_eq!(seen.len(), 25);
    Ok(())
}

/// A client that nobody told to take more than the usual 4 MiB.
#[tokio::test]
async fn pages_fit_into_messages_that_every_client_takes() -> anyhow::Result<()> {
    const N_CUSTOMERS: usize = 200;
    let world = World::start().await?;
    let text = Value::text("x".repeat(30_000));
    for number in 0..N_CUSTOMERS {
        let customer = format!("c{number}");
        let identify = event_with(&customer, "1", "identify", &[("notes", text.clone())]);
        accept(&world.client, identify).await?;
    }
    let channel = Endpoint::from_shared(world.node.address().to_owned())?;
    let mut client = CustomerServiceClient::new(channel.connect().await?);
    let mut request = wire::ListCustomersRequest {
        page_size: 1_000,
        ..Default::default()
    };
    let (mut n_pages, mut seen) = (0, std::collections::BTreeSet::new());
    loop {
        let page = client.list_customers(request.clone()).await?.into_inner();
        n_pages += 1;
        seen.extend(page.customers.into_iter().map(|one| one.customer_id));
        if page.next_page_token.is_empty() {
            break;
        }
        request.page_token = page.next_page_token;
    }
    assert_eq!(seen.len(), N_CUSTOMERS);
    assert!(n_pages > 1, "12 MB of traits and their exact texts");
    Ok(())
}

#[tokio::test]
async fn a_read_sees_what_was_acknowledged() -> anyhow::Result<()> {
    let world = World::start().await?;
    for number in 0..10 {
        let result =
            crate::world::send(&world.client, event("ann", &number.to_string(), "seen")).await?;
        for read in [
            wire::ReadOptions {
                linearizable: true,
                min_index: 0,
            },
            wire::ReadOptions {
                linearizable: false,
                min_index: result.index,
            },
        ] {
            let request = wire::GetCustomerRequest {
                customer_id: "ann".to_owned(),
                read: Some(read),
                ..Default::default()
            };
            let customer = world
                .client
                .get_customer(request)
                .await?
                .customer
                .unwrap_or_default();
            assert_eq!(
                customer.sequence,
                number + 2,
                "born, and one fact for each event"
            );
        }
    }
    Ok(())
}

#[tokio::test]
async fn a_line_break_in_a_name_or_a_key_adds_no_line() -> anyhow::Result<()> {
    let world = World::start().await?;
    let journey = "journey: cart\nentry: [ { event: cart_filled } ]\nkey: event.properties.cart\n\
                   steps: { rest: { delay: 1d } }\n";
    publish(&world.client, journey).await?;
    tell(&world.client, "ann", "identify", r#"{"size\nforged": 1}"#).await?;
    tell(
        &world.client,
        "ann",
        "cart_filled",
        r#"{"cart": "7\nforged"}"#,
    )
    .await?;
    for command in ["show", "timeline", "explain"] {
        let text = said(&world.ctl, &["customer", command, "ann"]).await?;
        let n_escaped = text.matches("\\nforged").count();
        assert_eq!(text.matches("forged").count(), n_escaped, "{text}");
        assert!(command == "explain" || n_escaped > 0, "{text}");
    }
    Ok(())
}
