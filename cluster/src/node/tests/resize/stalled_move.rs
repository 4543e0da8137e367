//! Operations, canaries and lists that start while the customers of a move are frozen.

use anyhow::Context as _;
use journey_client::wire::directive::Verb;
use journey_client::{Client, wire};
use journey_codec::MoveRecord;
use journey_node::layout::{Layout, MovePhase};
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_partition::PartitionHandle;

use super::{N_CUSTOMERS, add_target, send_all, set_layout, start_with_customers, wait_until};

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
