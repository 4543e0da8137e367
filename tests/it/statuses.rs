//! Counts, the console, `top`, metrics and `customer explain` show the same message status.

use journey_client::wire::customer_message::Wait;
use journey_client::wire::{self, MessageStatus};
use journey_client::{Client, message_status_name};
use journey_types::Value;
use tests::{ClusterProcess, http_get, wait_until};

use crate::cluster_world::{accept_in_time, client_of};
use crate::world::{World, accept, counts, event, event_with, programs, publish, send};

const JOURNEYS: &str = "
journey: hello
policy: { purpose: service }
entry: [ { event: signed_up } ]
steps: { greet: { message: { content: hi, channels: [email] } } }
---
journey: news
policy: { purpose: marketing }
entry: [ { event: subscribed } ]
steps: { tell: { message: { content: hi, channels: [email] } } }
---
journey: work
entry: [ { event: applied } ]
steps: { score: { call: { worker: risk } } }
---
journey: visit
entry: [ { event: complained } ]
steps: { visit: { task: { queue: care } } }
---
content: hi
variants: [ { channel: email, subject: Hi, body: Hi } ]
";

/// The sum of the series that start with `name` and contain `label`.
fn metric(http: &str, name: &str, label: &str) -> Option<i64> {
    let text = http_get(http, "/metrics").ok()?.body;
    let lines = text
        .lines()
        .filter(|it| it.starts_with(name) && it.contains(label));
    lines
        .map(|it| it.rsplit_once(' ')?.1.parse::<i64>().ok())
        .sum()
}

/// Waits until the node exports these numbers of queued messages and of ready messages.
async fn wait_for_backlog(world: &World, n_queued: i64, n_ready: i64) -> anyhow::Result<()> {
    let is_exported = || async {
        let queued = metric(world.node.http(), "journey_messages{", "\"queued\"")?;
        let ready = metric(world.node.http(), "journey_effects_ready{", "\"message\"")?;
        ((queued, ready) == (n_queued, n_ready)).then_some(())
    };
    wait_until(&format!("{n_queued} queued, {n_ready} ready"), is_exported).await
}

async fn statuses(client: &Client, journey: &str) -> anyhow::Result<Vec<String>> {
    let lines = counts(client, journey).await?.message_statuses.into_iter();
    let lines = lines.map(|it| format!("{} {}", it.count, message_status_name(it.status())));
    Ok(lines.collect())
}

async fn only_message(client: &Client, customer: &str) -> anyhow::Result<wire::CustomerMessage> {
    let request = wire::ExplainCustomerRequest {
        customer_id: customer.to_owned(),
        ..Default::default()
    };
    let journeys = client.explain_customer(request).await?.journeys;
    let mut messages: Vec<_> = journeys.into_iter().flat_map(|it| it.messages).collect();
    anyhow::ensure!(messages.len() == 1, "{messages:?}");
    Ok(messages.remove(0))
}

fn run(world: &World, arguments: &[&str]) -> anyhow::Result<String> {
    let run = world.ctl.run(arguments)?;
    anyhow::ensure!(run.code == 0, "{run:?}");
    Ok(run.stdout.split_whitespace().collect::<Vec<_>>().join(" "))
}

fn consent(customer: &str, id: &str, purpose: &str, is_granted: bool) -> wire::CustomerEvent {
    let properties = [
        ("purpose", Value::text(purpose)),
        ("granted", Value::Bool(is_granted)),
    ];
    event_with(customer, id, "consent", &properties)
}

#[tokio::test]
async fn without_a_worker_a_message_is_queued_everywhere() -> anyhow::Result<()> {
    let world = World::with_journeys(JOURNEYS).await?;
    accept(&world.client, event("ann", "1", "signed_up")).await?;
    wait_for_backlog(&world, 1, 1).await?;

    assert_eq!(statuses(&world.client, "hello").await?, ["1 queued"]);
    let table = run(&world, &["journey", "counts", "hello"])?;
    assert!(table.contains("hi email queued 1"), "{table}");
    let top = run(&world, &["top", "--once", "--interval", "1"])?;
    assert!(top.contains("; 1 waiting,"), "{top}");
    assert!(top.contains("1 queued, 0 dispatched, 0 sent,"), "{top}");
    let message = only_message(&world.client, "ann").await?;
    assert_eq!(
        (message.status(), message.wait()),
        (MessageStatus::Queued, Wait::Worker)
    );
    let page = http_get(world.node.http(), "/console/journeys/hello")?.body;
    assert!(page.contains(">queued<"), "{page}");
    assert!(!page.to_lowercase().contains(">sent<"), "{page}");

    run(&world, &["worker", "--limit", "1"])?;
    wait_for_backlog(&world, 0, 0).await?;
    assert_eq!(statuses(&world.client, "hello").await?, ["1 sent"]);
    world.expect_no_warnings();
    Ok(())
}

#[tokio::test]
async fn paused_messages_are_queued_but_not_ready() -> anyhow::Result<()> {
    let world = World::with_journeys(JOURNEYS).await?;
    accept(&world.client, event("ann", "1", "signed_up")).await?;
    accept(&world.client, consent("bob", "1", "marketing", true)).await?;
    accept(&world.client, event("bob", "2", "subscribed")).await?;
    wait_for_backlog(&world, 2, 2).await?;

    run(&world, &["journey", "pause", "hello"])?;
    accept(&world.client, consent("bob", "3", "all_journeys", false)).await?;
    wait_for_backlog(&world, 2, 0).await?;
    assert_eq!(
        only_message(&world.client, "ann").await?.wait(),
        Wait::JourneyPause
    );
    assert_eq!(
        only_message(&world.client, "bob").await?.wait(),
        Wait::CustomerPause
    );
    Ok(())
}

#[tokio::test]
async fn calls_and_tasks_are_found_behind_many_paused_messages() -> anyhow::Result<()> {
    // More than two samples in each of the two partitions.
    const N_PAUSED: u16 = 700;
    let world = World::with_journeys(JOURNEYS).await?;
    let events = (0..N_PAUSED)
        .map(|n| event(&format!("c{n}"), "1", "signed_up"))
        .collect();
    world
        .client
        .ingest(wire::IngestRequest { events, mode: 0 })
        .await?;
    run(&world, &["journey", "pause", "hello"])?;
    wait_for_backlog(&world, N_PAUSED.into(), 0).await?;

    for (name, kind) in [("applied", "\"call\""), ("complained", "\"task\"")] {
        accept(&world.client, event("ann", name, name)).await?;
        let is_ready = || async {
            metric(world.node.http(), "journey_effects_ready{", kind).filter(|n| *n == 1)
        };
        wait_until(kind, is_ready).await?;
    }
    Ok(())
}

#[tokio::test]
async fn a_cluster_counts_each_message_once() -> anyhow::Result<()> {
    let cluster = ClusterProcess::start(&programs(), 3, 4).await?;
    let client = client_of(&cluster, 0).await?;
    publish(&client, JOURNEYS).await?;
    for n in 0..12 {
        accept_in_time(&client, event(&format!("c{n}"), "1", "signed_up")).await?;
    }
    assert_eq!(statuses(&client, "hello").await?, ["12 queued"]);
    for (name, label) in [
        ("journey_messages{", "queued"),
        ("journey_effects_ready{", "message"),
    ] {
        let adds_up = || async {
            let of_nodes = cluster
                .nodes()
                .iter()
                .map(|it| metric(it.http(), name, label));
            of_nodes.sum::<Option<i64>>().filter(|n| *n == 12)
        };
        wait_until(name, adds_up).await?;
    }
    // The warning also comes back from a leader on another node.
    for n in 0..12 {
        let properties = [("channel", Value::text("pigeon"))];
        let opt_out = event_with(&format!("c{n}"), "2", "unsubscribed", &properties);
        let result = accept_in_time(&client, opt_out).await?;
        assert_eq!(result.warnings.len(), 1, "{result:?}");
    }
    Ok(())
}

#[tokio::test]
async fn the_sender_is_warned_of_consent_that_was_not_applied_as_written() -> anyhow::Result<()> {
    let world = World::with_journeys(JOURNEYS).await?;
    let cases = [
        ("unsubscribed", "channel", "pigeon", Some("unknown_channel")),
        ("unsubscribed", "purpose", "gossip", Some("unknown_purpose")),
        (
            "consent",
            "granted",
            "maybe",
            Some("unreadable_consent_answer"),
        ),
        ("consent", "granted", "yes", Some("incomplete_consent")),
        ("unsubscribed", "channel", "E-Mail", None),
        ("opened", "channel", "pigeon", None),
    ];
    for (idx, (name, property, value, code)) in cases.into_iter().enumerate() {
        let event = event_with(
            "ann",
            &idx.to_string(),
            name,
            &[(property, Value::text(value))],
        );
        let result = send(&world.client, event.clone()).await?;
        let codes: Vec<&str> = result.warnings.iter().map(|it| it.code.as_str()).collect();
        assert_eq!(codes, code.as_slice(), "{result:?}");
        let duplicate = send(&world.client, event).await?;
        assert!(duplicate.warnings.is_empty(), "{duplicate:?}");
    }

    Ok(())
}
