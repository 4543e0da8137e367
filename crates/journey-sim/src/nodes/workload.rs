//! Runs the customers, the operator, a worker and a stream reader together.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::ensure;
use futures::FutureExt as _;
use futures::future::try_join_all;
use journey_client::{Client, ClusterClient, WorkerMessage, wire};
use tokio::time::sleep;

use super::N_NODES;
use super::api::{Api, urls};
use super::customers::{kept_orders, pairs};
use super::inbox::Inbox;
use super::operations::{self, DELETED_WORKSPACE};
use super::visitors::{self, UNCAPPED_JOURNEYS, view_ids, visitors};

/// Interval between reads of the outbound stream.
const STREAM_INTERVAL: Duration = Duration::from_secs(1);

/// Each order gets a receipt, and each member gets an offer. The body identifies the message.
const DOCUMENTS: &str = r#"
journey: receipt
entry: [ { event: ordered, where: 'history.count("ordered") >= 0' } ]
key: event.id
steps:
  rest: { delay: 2s, next: send }
  send: { message: { content: receipt, channels: [push], await: sent }, next: end, on_error: end }
---
content: receipt
variants: [ { channel: push, body: '{{ instance.key }}' } ]
---
journey: sale
entry: [ { api: enroll } ]
steps:
  send: { message: { content: offer, channels: [push], await: sent }, next: end, on_error: end }
---
content: offer
variants: [ { channel: push, body: '{{ customer.id }}' } ]
"#;

/// What the clients have received.
#[derive(Debug, Default)]
pub(super) struct History {
    pub(super) inbox: Inbox,
    pub(super) stream: Vec<wire::StreamRecord>,
}

/// The audience of the launch, sorted. The deleted workspace has customers with the same IDs.
pub(super) fn members() -> impl Iterator<Item = String> {
    (10..30).map(|n| format!("member{n}"))
}

/// Publishes the journeys and creates the members, before any fault.
pub(super) async fn prepare(api: Api) -> anyhow::Result<()> {
    api.wait_healthy(N_NODES - 1).await;
    api.publish(DOCUMENTS).await?;
    api.publish(visitors::DOCUMENTS).await?;
    for workspace in ["", DELETED_WORKSPACE] {
        let joined = members().map(|id| wire::CustomerEvent {
            workspace: workspace.to_owned(),
            customer_id: id.clone(),
            id,
            name: "joined".to_owned(),
            ..Default::default()
        });
        let joined: Vec<_> = joined.collect();
        try_join_all(joined.iter().map(|it| api.accept(it))).await?;
    }
    Ok(())
}

/// Returns when the cluster has finished all work.
pub(super) async fn run(api: Api) -> anyhow::Result<History> {
    let (mut history, is_done) = (History::default(), AtomicBool::new(false));
    let mut tasks = vec![
        operations::resize(&api).boxed(),
        operations::drain(&api).boxed(),
        operations::pause_and_launch(&api).boxed(),
        operations::edit(&api).boxed(),
        operations::backfill(&api).boxed(),
        operations::back_up(&api).boxed(),
        operations::delete_workspace(&api).boxed(),
    ];
    tasks.extend(pairs().map(|it| it.run(&api).boxed()));
    tasks.extend(visitors().map(|it| visitors::browse(&api, it).boxed()));
    let inbox = &history.inbox;
    let finished = async {
        try_join_all(tasks).await?;
        api.until("journeys", have_journeys_ended).await;
        api.until("views", |_| async { have_views_arrived(inbox) })
            .await;
        is_done.store(true, Ordering::Relaxed);
        anyhow::Ok(())
    };
    let read = read_stream(&api, &is_done, &mut history.stream);
    tokio::select! {
        ended = futures::future::try_join(finished, read) => ended.map(drop)?,
        failed = work(&api, inbox) => failed?,
    }
    Ok(history)
}

async fn have_journeys_ended(node: Client) -> anyhow::Result<()> {
    let listed = node
        .list_operations(wire::ListOperationsRequest::default())
        .await?;
    ensure!(
        listed.operations.iter().all(|it| it.partitions_behind == 0),
        "an operation is running"
    );
    for (id, n_min) in [
        ("receipt", kept_orders().len()),
        ("sale", members().count()),
    ] {
        let request = wire::GetJourneyCountsRequest {
            id: id.to_owned(),
            ..Default::default()
        };
        let counts = node.get_journey_counts(request).await?.counts;
        let wire::JourneyCounts {
            entered, active, ..
        } = counts.unwrap_or_default();
        ensure!(
            active == 0 && entered >= n_min as u64,
            "{id}: {active} of {entered} instances are active"
        );
    }
    Ok(())
}

/// These messages outlive their instances, so the journey counts do not show whether they were
/// sent.
fn have_views_arrived(inbox: &Inbox) -> anyhow::Result<()> {
    for journey in UNCAPPED_JOURNEYS {
        let (counts, mut missing) = (inbox.counts(journey), view_ids());
        missing.retain(|it| !counts.contains_key(it));
        ensure!(missing.is_empty(), "{journey} has not sent {missing:?}");
    }
    let capped = inbox.of_journey("capped");
    for visitor in visitors() {
        let has_message = capped.iter().any(|it| it.customer_id == visitor);
        ensure!(has_message, "capped has sent nothing to {visitor}");
    }
    Ok(())
}

/// Reports every message as sent. Returns only with an error.
async fn work(api: &Api, inbox: &Inbox) -> anyhow::Result<()> {
    let mut worker = ClusterClient::new_by(&api.dialer, urls())?.work(wire::Subscribe::default());
    loop {
        if let WorkerMessage::Effect(effect) = worker.next().await? {
            inbox.receive(&effect)?;
            let (body, effect_id) = (&effect.rendered["body"], effect.effect_id);
            (api.environment.report).trace(format_args!("worker: {body} as {effect_id}"));
            let outcome = wire::Outcome {
                effect_id,
                attempt: effect.attempt,
                result: wire::outcome::Result::Sent.into(),
                ..Default::default()
            };
            worker.settle(vec![outcome]).await;
        }
    }
}

/// Follows the outbound stream with a cursor, until it has caught up after `is_done`.
async fn read_stream(
    api: &Api,
    is_done: &AtomicBool,
    records: &mut Vec<wire::StreamRecord>,
) -> anyhow::Result<()> {
    let mut request = wire::ReadStreamRequest {
        start: Some(wire::StreamStart::default()),
        ..Default::default()
    };
    loop {
        let is_last = is_done.load(Ordering::Relaxed);
        let read = async |node: Client, it| node.read_stream(it).await;
        let page = api.call("stream", request.clone(), read).await?;
        records.extend(page.records);
        if is_last && !page.more {
            return Ok(());
        }
        (request.cursor, request.start) = (page.cursor, None);
        sleep(STREAM_INTERVAL).await;
    }
}
