//! Finding customers by address, identifier, name and condition, on one node and in a cluster.

use journey_client::{Client, wire};
use journey_types::Value;
use tests::{ClusterProcess, http_get, wait_until};

use crate::cluster_world::{accept_in_time, client_of};
use crate::world::{World, accept, event_with, programs, publish};

const DOCUMENTS: &str = "
segment: buyers
when: history.count('purchase') > 0
---
journey: hello
policy: { purpose: service }
entry: [ { event: identify } ]
steps: { greet: { message: { content: hi, channels: [email] } } }
---
content: hi
variants: [ { channel: email, subject: Hi, body: Hi } ]
";

fn identify(customer: &str, id: &str, traits: &[(&str, &str)]) -> wire::CustomerEvent {
    let traits: Vec<_> = traits
        .iter()
        .map(|(name, it)| (*name, Value::text(*it)))
        .collect();
    event_with(customer, id, "identify", &traits)
}

/// Waits until a lookup returns exactly these customers. An address is indexed in the background.
async fn expect_found(client: &Client, query: &str, expected: &[&str]) -> anyhow::Result<()> {
    let is_found = || async {
        let request = wire::FindCustomersRequest {
            workspace: String::new(),
            query: query.to_owned(),
        };
        let found = client.find_customers(request).await.ok()?.customers;
        found
            .iter()
            .map(|it| it.customer_id.as_str())
            .eq(expected.iter().copied())
            .then_some(())
    };
    wait_until(&format!("`{query}` to find {expected:?}"), is_found).await
}

async fn world() -> anyhow::Result<World> {
    let world = World::with_journeys(DOCUMENTS).await?;
    let (shared, phone) = ("home@example.org", "+49 171 5550100");
    for event in [
        identify(
            "ann",
            "1",
            &[
                ("email", shared),
                ("first_name", "Änne"),
                ("lastName", "O'Lee <b>"),
            ],
        ),
        identify(
            "ben",
            "1",
            &[("email", shared), ("phone", phone), ("plan", "pro")],
        ),
        identify("anonymous:4f1c", "1", &[]),
        event_with("ben", "2", "purchase", &[]),
        wire::CustomerEvent {
            workspace: "other".to_owned(),
            ..identify("olga", "1", &[("email", shared), ("name", "Lee")])
        },
    ] {
        accept(&world.client, event).await?;
    }
    Ok(world)
}

#[tokio::test]
async fn the_console_finds_customers_by_address_and_name() -> anyhow::Result<()> {
    let world = world().await?;
    let client = &world.client;
    expect_found(client, " Home@Example.ORG ", &["ann", "ben"]).await?;
    expect_found(client, "0049 (171) 555-0100", &["ben"]).await?;
    for (query, part) in [
        ("id=home%40example.org", "Änne O'Lee &lt;b&gt;"),
        ("id=%2B491715550100", "Active journeys"),
        ("id=lee", "/console/customers/default/ann"),
        ("id=nobody%40example.org", "Scan all customers"),
        ("where=plan%20%3D%3D", "Search failed"),
    ] {
        let page = http_get(world.node.http(), &format!("/console/customers?{query}"))?.body;
        assert!(
            page.contains(part) && !page.contains("olga"),
            "{query}: {page}"
        );
    }

    world.expect_no_warnings();
    Ok(())
}

/// The customers that a search and a journey's log return, in pages of two.
async fn paged(client: &Client) -> anyhow::Result<[Vec<String>; 2]> {
    let mut search = wire::SearchCustomersRequest {
        condition: "customer.traits.email.endsWith('.org')".to_owned(),
        page_size: 2,
        ..Default::default()
    };
    let mut log = wire::ListMessagesRequest {
        journey: "hello".to_owned(),
        page_size: 2,
        ..Default::default()
    };
    let (mut found, mut logged) = (Vec::new(), Vec::new());
    loop {
        let page = client.search_customers(search.clone()).await?;
        anyhow::ensure!(page.customers.len() <= 2, "{page:?}");
        found.extend(page.customers.into_iter().map(|it| it.customer_id));
        search.page_token = page.next_page_token;
        if search.page_token.is_empty() {
            break;
        }
    }
    loop {
        let page = client.list_messages(log.clone()).await?;
        logged.extend(page.messages.into_iter().map(|it| it.customer_id));
        log.page_token = page.next_page_token;
        if log.page_token.is_empty() {
            break;
        }
    }
    found.sort();
    logged.sort();
    Ok([found, logged])
}

#[tokio::test]
async fn pages_cover_each_customer_of_a_cluster_once_also_after_a_failover() -> anyhow::Result<()> {
    let mut cluster = ClusterProcess::start(&programs(), 3, 4).await?;
    let client = client_of(&cluster, 0).await?;
    publish(&client, DOCUMENTS).await?;
    let all: Vec<String> = (10..23).map(|n| format!("c{n}")).collect();
    for id in &all {
        let event = identify(id, "1", &[("email", &format!("{id}@example.org"))]);
        accept_in_time(&client, event).await?;
    }
    assert_eq!(paged(&client).await?, [all.clone(), all.clone()]);
    for id in &all {
        expect_found(&client, &format!("{id}@example.org"), &[id]).await?;
    }

    cluster.node(1).kill()?;
    let after = wait_until("the pages", || async { paged(&client).await.ok() }).await?;
    assert_eq!(after, [all.clone(), all.clone()]);
    for id in &all {
        expect_found(&client, &format!("{id}@example.org"), &[id]).await?;
    }
    Ok(())
}
