//! Callers that never retry keep working while a cluster is resized.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Context as _, ensure};
use journey_client::wire::event_result::Status;
use journey_client::wire::ingest_service_client::IngestServiceClient;
use journey_client::{Client, WorkerMessage, WorkerSession, wire};
use tests::{ClusterProcess, resize, wait_until};
use tokio::time::{Duration, timeout};

use crate::cluster_world::{HELLO, client_of, ctl_of, wait_healthy};
use crate::world::{counts, event, programs, publish};

const N_CUSTOMERS: usize = 60;
const N_PARTITIONS: u32 = 6;
/// Batches that the stream sends before it waits for a response.
const PIPELINE_DEPTH: u64 = 4;
const EFFECT_WAIT_MAX: Duration = Duration::from_secs(20);

const PAUSED: &str = "\
journey: paused
entry: [ { event: signed_up } ]
steps:
  greet: { message: { content: later, channels: [sms], await: sent }, next: end, on_error: end }
---
content: later
variants: [ { channel: sms, body: Later } ]
";

/// One event for each customer.
fn round(id: &str, name: &str) -> Vec<wire::CustomerEvent> {
    let customers = 0..N_CUSTOMERS;
    customers
        .map(|n| event(&format!("c{n}"), id, name))
        .collect()
}

fn ensure_all(results: &[wire::EventResult], status: Status) -> anyhow::Result<()> {
    let other = results.iter().find(|it| it.status() != status);
    ensure!(other.is_none(), "expected {status:?}: {other:?}");
    Ok(())
}

/// Keeps batches in flight. Slots move to higher partitions, so the journal positions of a
/// customer's events never decrease.
async fn stream(client: &Client, source: &str, is_done: &AtomicBool) -> anyhow::Result<()> {
    let mut session = client.ingest_stream().await?;
    let mut positions = vec![(0, 0); N_CUSTOMERS];
    for number in 0_u64.. {
        if !is_done.load(Ordering::Relaxed) {
            let events = round(&format!("{source}{number}"), "seen");
            session.send(events, wire::IngestMode::Live).await?;
            if session.n_in_flight() < PIPELINE_DEPTH {
                continue;
            }
        } else if session.n_in_flight() == 0 {
            break;
        }
        let results = session.next_ack().await?.results;
        ensure_all(&results, Status::Accepted).context("stream")?;
        for (last, result) in positions.iter_mut().zip(results) {
            let position = (result.partition, result.index);
            ensure!(position >= *last, "{position:?} has overtaken {last:?}");
            *last = position;
        }
    }
    Ok(())
}

fn position(serial: u64) -> Option<wire::TrackPosition> {
    Some(wire::TrackPosition {
        serial,
        ..Default::default()
    })
}

/// Sends numbered events twice, then advances the watermark and reads it back.
async fn produce(client: &Client, is_done: &AtomicBool) -> anyhow::Result<()> {
    let mut next = 0;
    loop {
        let is_last = is_done.load(Ordering::Relaxed);
        let advance = wire::AdvanceRequest {
            producer: "own".to_owned(),
            watermarks: vec![wire::Watermark {
                next: position(next),
                ..Default::default()
            }],
            ..Default::default()
        };
        client.advance(advance).await.context("advance")?;
        let listed = client.list_producers(Default::default()).await?;
        ensure!(
            listed.producers[0].watermarks[0].next == position(next),
            "{next}: {listed:?}"
        );
        if is_last {
            return Ok(());
        }
        // The repeats have other IDs, so that only their positions identify them.
        for (id, status) in [("first", Status::Accepted), ("again", Status::Duplicate)] {
            let events = (next..).zip(round(&format!("{id}{next}"), "seen"));
            let events = events.map(|(serial, event)| wire::NumberedEvent {
                event: Some(event),
                track: 0,
                position: position(serial),
            });
            let request = wire::ProduceRequest {
                producer: "own".to_owned(),
                events: events.collect(),
                mode: 0,
            };
            ensure_all(&client.produce(request).await?.results, status).context("produce")?;
        }
        next += N_CUSTOMERS as u64;
    }
}

/// Adds one page of customers, and returns the token of the next page.
async fn list_page(
    client: &Client,
    page_token: String,
    listed: &mut BTreeSet<String>,
) -> anyhow::Result<String> {
    let request = wire::ListCustomersRequest {
        page_size: 7,
        page_token,
        ..Default::default()
    };
    let page = client.list_customers(request).await.context("list")?;
    let ids = page.customers.into_iter().map(|it| it.customer_id);
    for id in ids.filter(|it| it.starts_with('c')) {
        ensure!(listed.insert(id.clone()), "{id} is listed twice");
    }
    Ok(page.next_page_token)
}

/// Pages through all customers repeatedly. One more list is begun before the resize and finished
/// after it.
async fn list(client: &Client, is_done: &AtomicBool) -> anyhow::Result<()> {
    let (mut token, mut begun) = (String::new(), BTreeSet::new());
    // The first half includes slots that move.
    while begun.len() < N_CUSTOMERS / 2 {
        token = list_page(client, token, &mut begun).await?;
    }
    let mut before = Some((token, begun));
    while before.is_some() {
        let resumed = before.take_if(|_| is_done.load(Ordering::Relaxed));
        let (mut token, mut listed) = resumed.unwrap_or_default();
        loop {
            token = list_page(client, token, &mut listed).await?;
            if token.is_empty() {
                break;
            }
        }
        ensure!(listed.len() == N_CUSTOMERS, "listed only {listed:?}");
    }
    Ok(())
}

/// Merges new pairs of customers, and reads each through its former ID.
async fn merge(client: &Client, is_done: &AtomicBool) -> anyhow::Result<()> {
    for n in (0_u64..).take_while(|_| !is_done.load(Ordering::Relaxed)) {
        let (customer_id, other_id) = (format!("a{n}"), format!("b{n}"));
        let events = vec![
            event(&customer_id, "1", "seen"),
            event(&other_id, "2", "seen"),
        ];
        let results = client
            .ingest(wire::IngestRequest { events, mode: 0 })
            .await?;
        ensure_all(&results.results, Status::Accepted).context("ingest")?;
        let request = wire::MergeRequest {
            workspace: String::new(),
            customer_id: customer_id.clone(),
            other_id: other_id.clone(),
        };
        client.merge(request).await.context("merge")?;
        let request = wire::GetCustomerRequest {
            customer_id,
            ..Default::default()
        };
        let found = client.get_customer(request).await.context("read")?.customer;
        ensure!(found.is_some_and(|it| it.customer_id == other_id));
    }
    Ok(())
}

/// Receives one effect of the journey for each customer, and returns their outcomes.
async fn take(session: &mut WorkerSession, journey: &str) -> anyhow::Result<Vec<wire::Outcome>> {
    let mut outcomes = BTreeMap::new();
    while outcomes.len() < N_CUSTOMERS {
        let next = timeout(EFFECT_WAIT_MAX, session.next()).await;
        match next.with_context(|| format!("{} effects of {journey}", outcomes.len()))?? {
            // On a slow machine, the claims expire during the resize.
            WorkerMessage::Effect(effect) if effect.attempt > 1 => {}
            WorkerMessage::Effect(effect) => {
                ensure!(effect.journey == journey, "{effect:?}");
                let outcome = wire::Outcome {
                    effect_id: effect.effect_id.clone(),
                    attempt: effect.attempt,
                    result: wire::outcome::Result::Sent.into(),
                    ..Default::default()
                };
                outcomes.insert(effect.effect_id.clone(), outcome);
            }
            WorkerMessage::Results(results) => {
                ensure!(results.iter().all(|it| it.reason.is_empty()), "{results:?}");
            }
        }
    }
    Ok(outcomes.into_values().collect())
}

/// Settles the effects, and waits until all instances of their journey have completed.
async fn settle(
    client: &Client,
    session: &WorkerSession,
    journey: &str,
    outcomes: Vec<wire::Outcome>,
) -> anyhow::Result<()> {
    session.settle(outcomes).await?;
    let n = N_CUSTOMERS as u64;
    let completed = wait_until("the instances to complete", || async {
        let counts = counts(client, journey).await.ok()?;
        ((counts.entered, counts.completed, counts.active) == (n, n, 0)).then_some(())
    });
    let completed = completed.await;
    let counts = counts(client, journey).await?;
    completed.with_context(|| format!("{journey}: {counts:?}"))
}

/// Requests that were formed with the old slot map still succeed.
async fn use_old_routes(
    cluster: &ClusterProcess,
    client: &Client,
    old_results: &[wire::EventResult],
) -> anyhow::Result<()> {
    // A released client sends this header to the node that it takes for the leader.
    let events = round("direct", "seen");
    let mut request = tonic::Request::new(wire::IngestRequest { events, mode: 0 });
    request.metadata_mut().insert("journey-hop", "1".parse()?);
    let address = cluster.nodes()[0].address().to_owned();
    let mut service = IngestServiceClient::connect(address).await?;
    let results = service.ingest(request).await?.into_inner().results;
    ensure_all(&results, Status::Accepted)?;
    ensure!(results.iter().any(|it| it.partition == N_PARTITIONS - 1));
    for (n, old) in old_results.iter().enumerate() {
        let request = wire::GetCustomerRequest {
            customer_id: format!("c{n}"),
            read: Some(wire::ReadOptions {
                linearizable: false,
                min_index: old.index,
            }),
            ..Default::default()
        };
        client.get_customer(request).await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn callers_do_not_notice_the_resize_of_a_cluster() -> anyhow::Result<()> {
    Box::pin(resize_with_callers(3)).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn callers_do_not_notice_the_resize_of_a_single_node() -> anyhow::Result<()> {
    Box::pin(resize_with_callers(1)).await
}

async fn resize_with_callers(n_nodes: usize) -> anyhow::Result<()> {
    let cluster = ClusterProcess::start(&programs(), n_nodes, 2).await?;
    wait_healthy(&cluster).await?;
    let first = client_of(&cluster, 0).await?;
    let second = client_of(&cluster, 1 % n_nodes).await?;
    let (third, ctl) = (client_of(&cluster, 2 % n_nodes).await?, ctl_of(&cluster));
    publish(&first, &format!("{HELLO}---\n{PAUSED}")).await?;
    let events = round("signup", "signed_up");
    let signups = first
        .ingest(wire::IngestRequest { events, mode: 0 })
        .await?;
    ensure_all(&signups.results, Status::Accepted)?;
    ctl.json(&["journey", "pause", "paused"])?;
    let subscribe = wire::Subscribe {
        credit: 1_000,
        ..Default::default()
    };
    let mut session = third.work(subscribe).await?;
    let claimed = take(&mut session, "hello").await?;

    let is_done = AtomicBool::new(false);
    let resized = async {
        resize(&cluster.addresses(), N_PARTITIONS).await?;
        is_done.store(true, Ordering::Relaxed);
        anyhow::Ok(())
    };
    // Streams to different nodes cover both local and forwarded events.
    tokio::try_join!(
        Box::pin(list(&third, &is_done)),
        Box::pin(stream(&first, "one", &is_done)),
        Box::pin(stream(&second, "two", &is_done)),
        Box::pin(produce(&third, &is_done)),
        Box::pin(merge(&second, &is_done)),
        Box::pin(resized),
    )?;

    settle(&first, &session, "hello", claimed).await?;
    let request = wire::GetJourneyControlRequest {
        id: "paused".to_owned(),
        allow_partial: false,
    };
    let control = first.get_journey_control(request).await?;
    assert_eq!(
        (control.people, control.unanswered),
        (N_CUSTOMERS as u64, 0)
    );
    ctl.json(&["journey", "resume", "paused"])?;
    let resumed = take(&mut session, "paused").await?;
    settle(&second, &session, "paused", resumed).await?;
    use_old_routes(&cluster, &third, &signups.results).await
}
