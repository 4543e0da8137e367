//! Requests and background work that start while the customers of a move are frozen.

use anyhow::Context as _;
use journey_client::wire::directive::Verb;
use journey_client::{Client, wire};
use journey_codec::MoveRecord;
use journey_node::layout::{Layout, MovePhase};
use journey_node::node::Node;
use journey_node::received::erasure::remove_erased;
use journey_node::received::record_invalid_http;
use journey_node::router::scope::RequestScope;
use journey_partition::PartitionHandle;
use journey_types::TimeSpan;

use super::{
    N_CUSTOMERS, TestHooks, add_target, send_all, set_layout, start, start_with_customers,
    wait_until,
};

const OFFER: &str = "\
journey: offer
entry: [ { event: signed_up }, { api: enroll } ]
steps: { rest: { delay: 30d } }
";

/// Freezes the slots of the first move into a second partition, and returns the source. The job
/// cannot continue, because the layout has another number for the move.
async fn stall_move(node: &Node) -> anyhow::Result<PartitionHandle> {
    let (moved, mut layout) = add_target(node).await?;
    let source = node.partition(moved.from).context("no source")?;
    let freeze = MoveRecord::freeze(layout.n_moves + 1, moved.slots);
    assert_eq!(source.journal_move(freeze).await, Ok(()));
    layout.slots = Layout::founded(1).slots;
    layout.resize.as_mut().context("no resize")?.current = Some((moved, MovePhase::Started));
    set_layout(node, &layout).await?;
    Ok(source)
}

async fn finish_move(node: &Node) -> anyhow::Result<()> {
    let mut layout = Layout::clone(&node.layout());
    layout.n_moves += 1;
    set_layout(node, &layout).await?;
    let finished = async || node.layout().resize.is_none().then_some(());
    wait_until("the resize to finish", finished).await
}

async fn publish(client: &Client, text: &str, canary: &str) -> anyhow::Result<()> {
    let (name, text) = ("offer.yaml".to_owned(), text.to_owned());
    let request = wire::PublishEditRequest {
        files: vec![wire::SourceFile { name, text }],
        canary: canary.to_owned(),
        ..Default::default()
    };
    client.publish_edit(request).await?;
    Ok(())
}

/// The partitions that have not finished the first operation, and the customers that it has changed.
async fn progress(client: &Client) -> Option<(u32, u64)> {
    let request = wire::ListOperationsRequest {
        number: 1,
        allow_partial: false,
    };
    let operation = client
        .list_operations(request)
        .await
        .ok()?
        .operations
        .pop()?;
    Some((operation.partitions_behind, operation.effect?.people))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_operation_is_incomplete_until_it_has_reached_frozen_customers() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let (running, client) = Box::pin(start_with_customers(directory.path())).await?;
    publish(&client, OFFER, "").await?;
    let source = stall_move(&running.node).await?;

    let request = wire::StartOperationRequest {
        directives: vec![wire::Directive {
            journey: "offer".to_owned(),
            r#where: "!has(customer.traits.name)".to_owned(),
            verb: Some(Verb::Launch(Default::default())),
            ..Default::default()
        }],
        ..Default::default()
    };
    client.start_operation(request).await?;
    wait_until("the sweep of the source", async || {
        (progress(&client).await?.1 > 0 && !source.is_sweeping()).then_some(())
    })
    .await?;
    let (n_behind, n_entered) = progress(&client).await.context("no progress")?;
    assert_eq!((n_behind, n_entered < N_CUSTOMERS), (1, true));

    finish_move(&running.node).await?;
    let complete = async || progress(&client).await.filter(|it| it.0 == 0);
    assert_eq!(wait_until("the launch", complete).await?, (0, N_CUSTOMERS));
    Box::pin(running.stop()).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_canary_shares_its_places_with_the_target() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let (running, client) = Box::pin(start_with_customers(directory.path())).await?;
    publish(&client, OFFER, "").await?;
    stall_move(&running.node).await?;
    publish(&client, &OFFER.replace("30d", "20d"), "6").await?;
    finish_move(&running.node).await?;

    send_all(&client, "signed_up").await?;
    let request = wire::GetJourneyCountsRequest {
        id: "offer".to_owned(),
        version: 2,
        allow_partial: false,
    };
    let counts = client.get_journey_counts(request).await?.counts;
    assert_eq!(counts.context("no counts")?.entered, 6);
    Box::pin(running.stop()).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lists_include_frozen_customers_and_do_not_need_the_target() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let (running, client) = Box::pin(start_with_customers(directory.path())).await?;
    let with_task = OFFER.replace("delay: 30d", "task: { queue: sales }");
    publish(&client, &with_task, "").await?;
    send_all(&client, "signed_up").await?;
    let source = stall_move(&running.node).await?;

    let queues = client.list_queues(Default::default()).await?.queues;
    assert_eq!(queues["sales"].open, N_CUSTOMERS);
    let customers = client.list_customers(Default::default()).await?.customers;
    assert_eq!(customers.len() as u64, N_CUSTOMERS);
    let scope = RequestScope::default();
    let mut walk = running.node.walk(&scope, 0);
    assert_eq!(walk.next_partition().await?, Some(source.partition()));
    assert_eq!(walk.next_partition().await?, None);
    Box::pin(running.stop()).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_retention_rule_reaches_frozen_customers_after_the_resize() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let month_ago = TestHooks {
        clock_ahead_ms: -TimeSpan::from_days(31).ms(),
        ..TestHooks::default()
    };
    let (running, client) = Box::pin(start(directory.path(), &month_ago)).await?;
    send_all(&client, "seen").await?;
    Box::pin(running.stop()).await?;
    let (running, client) = Box::pin(start(directory.path(), &TestHooks::default())).await?;
    let wait_for_fewer_than = |n_customers: u64| {
        let client = &client;
        wait_until("customers to expire", async move || {
            client.accept_clock(Default::default()).await.ok()?;
            let listed = client.list_customers(Default::default()).await.ok()?;
            ((listed.customers.len() as u64) < n_customers).then_some(())
        })
    };

    stall_move(&running.node).await?;
    let rule = "policy: house\nretention: { idle: { customers: all, inactive_for: 30d } }";
    publish(&client, rule, "").await?;
    wait_for_fewer_than(N_CUSTOMERS).await?;
    finish_move(&running.node).await?;
    wait_for_fewer_than(1).await?;
    Box::pin(running.stop()).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_list_of_suppressions_continues_across_a_move() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let (running, client) = Box::pin(start_with_customers(directory.path())).await?;
    let addresses = Vec::from_iter((0..N_CUSTOMERS).map(|n| format!("c{n:02}@home.example")));
    let suppressions = addresses.iter().map(|address| wire::NewSuppression {
        address: address.clone(),
        ..Default::default()
    });
    let request = wire::AddSuppressionsRequest {
        suppressions: suppressions.collect(),
        ..Default::default()
    };
    assert_eq!(client.add_suppressions(request).await?.rejected, []);
    stall_move(&running.node).await?;

    // The first page ends among the frozen addresses.
    let mut request = wire::ListSuppressionsRequest {
        page_size: u32::try_from(N_CUSTOMERS)? - 3,
        ..Default::default()
    };
    let mut page = client.list_suppressions(request.clone()).await?;
    let mut entries = page.entries;
    assert!(entries.len() < addresses.len());
    finish_move(&running.node).await?;
    while !page.next_page_token.is_empty() {
        request.page_token = page.next_page_token;
        page = client.list_suppressions(request.clone()).await?;
        entries.append(&mut page.entries);
    }
    let mut listed = Vec::from_iter(entries.into_iter().map(|it| it.address));
    listed.sort();
    assert_eq!(listed, addresses);
    Box::pin(running.stop()).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rejected_events_of_erased_customers_are_removed_during_a_move() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let (running, client) = Box::pin(start_with_customers(directory.path())).await?;
    let node = &running.node;
    for n in 1..N_CUSTOMERS {
        let request = wire::IdentifierRequest {
            customer_id: format!("c{n}"),
            ..Default::default()
        };
        client.erase(request).await?;
    }
    stall_move(node).await?;

    for n in 0..N_CUSTOMERS {
        let event = wire::CustomerEvent {
            customer_id: format!("c{n}"),
            ..Default::default()
        };
        let result = wire::EventResult {
            status: wire::event_result::Status::Rejected.into(),
            reason: "INVALID_ARGUMENT".to_owned(),
            ..Default::default()
        };
        record_invalid_http(node, &Default::default(), event, None, &result);
    }
    remove_erased(node).await?;
    let listed = client.list_rejected_events(Default::default()).await?;
    assert_eq!(listed.total, 1, "only c0 is not erased: {listed:?}");
    Box::pin(running.stop()).await?;
    Ok(())
}
