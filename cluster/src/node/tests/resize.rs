//! The slot map names a target that has no record of the move, as it can after `journeyd recover`.

mod stalled_move;

use std::path::Path;

use anyhow::Context as _;
use journey_backup::RestoreLog;
use journey_client::wire::event_result::Status;
use journey_client::{Client, ConsentAnswer, wire};
use journey_node::layout::{Layout, MovePhase, Resize, found_groups};
use journey_node::node::Node;
use journey_partition::PartitionError;
use journey_types::{CustomerId, CustomerKey, PartitionId, SlotMove, Timestamp, WorkspaceId};

use super::{
    Config, RunningNode, TestHooks, restore_log_of, start_with_backups, take_backup, wait_ready,
    wait_until,
};

/// Enough that some of them move, whatever the cluster key is.
const N_CUSTOMERS: u64 = 40;

/// Sends one event for each customer until all results are final. The event's name is also its ID.
async fn send_all(client: &Client, name: &str) -> anyhow::Result<Vec<Status>> {
    let events = (0..N_CUSTOMERS).map(|n| wire::CustomerEvent {
        customer_id: format!("c{n}"),
        id: name.to_owned(),
        name: name.to_owned(),
        ..Default::default()
    });
    let request = wire::IngestRequest {
        events: events.collect(),
        mode: wire::IngestMode::Live.into(),
    };
    wait_until("final results for the events", async || {
        let results = client.ingest(request.clone()).await.ok()?.results;
        let statuses: Vec<Status> = results.iter().map(wire::EventResult::status).collect();
        results.iter().all(|it| !it.retry).then_some(statuses)
    })
    .await
}

/// Starts a node with one partition, and creates the customers.
async fn start_with_customers(directory: &Path) -> anyhow::Result<(RunningNode, Client)> {
    let (running, client) = start(directory, &TestHooks::default()).await?;
    send_all(&client, "seen").await?;
    Ok((running, client))
}

async fn start(directory: &Path, hooks: &TestHooks) -> anyhow::Result<(RunningNode, Client)> {
    let config: Config = toml::from_str(&format!(
        "data-dir = '{}/data'
        listen = '127.0.0.1:0'
        http-listen = '127.0.0.1:0'
        partitions = 1
        cluster = {{ peer-listen = '127.0.0.1:0' }}
        disk = {{ low = '3MiB', high = '2MiB', critical = '1MiB' }}",
        directory.display()
    ))?;
    let running = Box::pin(RunningNode::start_with(&config, hooks)).await?;
    wait_ready(&running).await?;
    let client = Client::connect(&format!("http://{}", running.address())).await?;
    Ok((running, client))
}

/// Replaces the layout, whatever the resize job has recorded in it.
async fn set_layout(node: &Node, layout: &Layout) -> anyhow::Result<()> {
    while !node.replace_layout(&node.layout(), layout.clone()).await? {}
    Ok(())
}

/// Creates a second partition. Returns its move, and a layout whose slot map already names it.
async fn add_target(node: &Node) -> anyhow::Result<(SlotMove, Layout)> {
    // A backup's lease keeps the job from claiming the move while the target is created.
    let mut layout = Layout::founded(1);
    let moved = layout.slots.next_move(2).context("no move")?;
    let mut resize = Resize {
        n_partitions: 2,
        started_at: node.now(),
        n_slots: moved.slots.n_slots().into(),
        n_customers_moved: 0,
        current: None,
        waits_for: None,
        held_until: Some(Timestamp::MAX),
    };
    layout.resize = Some(resize.clone());
    set_layout(node, &layout).await?;
    found_groups(node.metadata(), |_| true).await?;
    let led = async || {
        node.partition(moved.to)
            .filter(|_| node.is_placed(moved.to))
    };
    wait_until("the target to have a leader", led).await?;

    (resize.current, resize.held_until) = (Some((moved, MovePhase::Switched)), None);
    let switched = Layout {
        slots: layout.slots.with(moved),
        n_moves: 1,
        resize: Some(resize),
    };
    Ok((moved, switched))
}

/// Records the opt-out of a customer of a partition, and waits until the partition's log has it.
async fn opt_out_and_wait_for_log(
    running: &RunningNode,
    log: &RestoreLog,
    partition: PartitionId,
) -> anyhow::Result<()> {
    let mut keys = (0..N_CUSTOMERS).map(|n| CustomerKey {
        workspace: WorkspaceId::default_workspace(),
        customer: format!("c{n}").parse().unwrap(),
    });
    let key = keys.find(|it| running.node.partition_of(it) == partition);
    let customer = key.context("no customer")?.customer.to_string();
    let answer = ConsentAnswer {
        purpose: "marketing".to_owned(),
        channel: None,
        is_granted: false,
    };
    let request = wire::IngestRequest {
        events: vec![wire::CustomerEvent {
            customer_id: customer.clone(),
            id: "1".to_owned(),
            ..answer.into_event()
        }],
        mode: wire::IngestMode::Live.into(),
    };
    let client = Client::connect(&format!("http://{}", running.address())).await?;
    let result = wait_until("a final result for the opt-out", async || {
        let result = client.ingest(request.clone()).await.ok()?.results.pop()?;
        (!result.retry).then_some(result)
    })
    .await?;
    let is_stored = [Status::Accepted, Status::Duplicate].contains(&result.status());
    assert!(is_stored, "{result:?}");
    wait_until(&format!("the log of partition {partition}"), async || {
        let opt_outs = log.partition(partition).await.ok()??.opt_outs;
        let is_logged = opt_outs.iter().any(|it| it.customer == customer);
        is_logged.then_some(())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_target_that_is_behind_the_slot_map_loses_no_acknowledged_event() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let (running, client) = Box::pin(start_with_customers(directory.path())).await?;

    let node = &running.node;
    let (moved, switched) = add_target(node).await?;
    let target = node.partition(moved.to).context("no target")?;
    let read = target.customer(&CustomerKey {
        workspace: WorkspaceId::default_workspace(),
        customer: CustomerId::new("c0")?,
    });
    assert!(matches!(read, Err(PartitionError::SlotMoving { .. })));

    set_layout(node, &switched).await?;
    send_all(&client, "unsubscribed").await?;
    let finished = async || node.layout().resize.is_none().then_some(());
    wait_until("the resize to finish", finished).await?;

    for name in ["seen", "unsubscribed"] {
        let statuses = send_all(&client, name).await?;
        let is_stored = statuses.iter().all(|it| *it == Status::Duplicate);
        assert!(is_stored, "{name}: {statuses:?}");
    }
    assert_eq!(running.stats().n_customers, N_CUSTOMERS);
    Box::pin(running.stop()).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_restore_log_tracks_slots_that_arrive_after_the_slot_map() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let (_, running) = Box::pin(start_with_backups(directory.path())).await?;
    take_backup(&running).await?;
    let node = &running.node;
    let log = restore_log_of(&running, directory.path())?;

    // Without a resize, nothing copies the slots.
    let (moved, switched) = add_target(node).await?;
    let stalled = Layout {
        resize: None,
        ..switched.clone()
    };
    set_layout(node, &stalled).await?;
    // The step that logs this opt-out has also compared the target with the new slot map.
    opt_out_and_wait_for_log(&running, &log, moved.from).await?;

    set_layout(node, &switched).await?;
    opt_out_and_wait_for_log(&running, &log, moved.to).await?;
    Box::pin(running.stop()).await?;
    Ok(())
}
