//! The time from a transactional send until its message reaches a worker that is busy with a
//! campaign.

use std::collections::{HashMap, VecDeque};
use std::ffi::OsString;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use journey_client::wire::directive::Verb;
use journey_client::{Client, WorkerMessage, WorkerSession, wire};
use parking_lot::Mutex;
use serde_json::json;
use tokio::sync::oneshot;
use tokio::time::{Instant, interval, sleep_until, timeout};

use super::customers::customer_id;
use super::estate::{Estate, directive};
use super::timed_calls::TimedCalls;
use super::{holds, say};
use crate::arguments::{LaunchArguments, TransactionalArguments};
use crate::latency::Latency;

const JOURNEY: &str = "newsletter";
const CONTENT: &str = "sign_in";
/// The worker's concurrency. The campaign keeps all of it busy.
const CREDIT: u32 = 32;
/// The time that the worker's provider takes for a message.
const PROVIDER_TIME: Duration = Duration::from_millis(32);
/// The most messages per second that [`CREDIT`] and [`PROVIDER_TIME`] allow.
const WORKER_RATE_MAX: u64 = 1_000;
/// The campaign also drains while the last messages of a phase arrive.
const SPARE_SECONDS: u64 = 5;
/// The run fails if a message takes longer.
const ARRIVAL_MAX: Duration = Duration::from_secs(60);

/// The calls that wait for their message, by its body.
type Awaited = Arc<Mutex<HashMap<String, oneshot::Sender<()>>>>;

/// The recipients of a phase.
#[derive(Debug, Clone, Copy)]
enum Recipients {
    /// Random customers of the campaign, out of this many.
    Known(u64),
    /// Customers that the call creates. Their address is looked up before the dispatch.
    New,
}

pub(crate) async fn run(
    prefix: &[OsString],
    arguments: &TransactionalArguments,
) -> anyhow::Result<()> {
    let n_customers = arguments.queued + (3 * arguments.seconds + SPARE_SECONDS) * WORKER_RATE_MAX;
    let estate = start(prefix, n_customers).await?;
    let known = Recipients::Known(n_customers);
    let launch = directive(JOURNEY, Verb::Launch(Default::default()));
    let launch = estate.start(&launch).await?;
    let mut n_sent = measure(&estate.client, arguments, &[("during the launch", known)]).await?;
    if estate.is_done(launch).await? {
        say("the launch ended before its phase did")?;
    }
    estate.wait(launch).await?;
    let n_messages = estate.counts(JOURNEY).await?.messages.values().sum();
    holds("campaign messages", n_messages, n_customers)?;

    // The new worker makes every partition scan its backlog, as a failover does.
    let phases = [
        ("to known customers", known),
        ("to new customers", Recipients::New),
    ];
    n_sent += measure(&estate.client, arguments, &phases).await?;
    let (n_left, resident) = (n_customers.saturating_sub(n_sent), estate.resident());
    say(&format!(
        "campaign: {n_sent} sent meanwhile, {n_left} still queued, {resident}"
    ))?;
    ensure!(n_sent > 0, "the campaign made no progress");
    ensure!(n_left >= arguments.queued, "the backlog became too small");
    say("all consistency checks passed")
}

/// Connects a worker for these phases. Returns the number of campaign messages that it took.
async fn measure(
    client: &Client,
    arguments: &TransactionalArguments,
    phases: &[(&str, Recipients)],
) -> anyhow::Result<u64> {
    let subscribe = wire::Subscribe {
        worker: "loadtest".to_owned(),
        credit: CREDIT,
        ..Default::default()
    };
    let session = client.work(subscribe).await?;
    let (awaited, mut n_sent) = (Awaited::default(), 0);
    let measured = async {
        for (name, recipients) in phases {
            let latency = phase(client, arguments, *recipients, &awaited).await?;
            say(&format!("{name}: {latency}"))?;
        }
        anyhow::Ok(())
    };
    tokio::select! {
        biased;
        worked = work(session, &awaited, &mut n_sent) => worked?,
        measured = measured => measured?,
    }
    Ok(n_sent)
}

/// Starts a node with its customers, and publishes the campaign.
async fn start(prefix: &[OsString], customers: u64) -> anyhow::Result<Estate> {
    let arguments = LaunchArguments {
        customers,
        appointments: 0,
        events_per_second: 0,
        seconds: 0,
        kill: false,
        keep_filled: None,
    };
    let estate = Estate::filled(prefix, &arguments, toml::Table::new()).await?;
    let files = vec![wire::SourceFile {
        name: "transactional.yaml".to_owned(),
        text: include_str!("transactional.yaml").to_owned(),
    }];
    let request = wire::PublishJourneysRequest { files };
    estate.client.publish_journeys(request).await?;
    Ok(estate)
}

/// Sends messages on a fixed schedule. Latency counts from the scheduled time of a call.
async fn phase(
    client: &Client,
    arguments: &TransactionalArguments,
    recipients: Recipients,
    awaited: &Awaited,
) -> anyhow::Result<Latency> {
    let mut ticks = interval(Duration::from_secs(1) / arguments.rate);
    let mut calls = TimedCalls::new()?;
    for _ in 0..arguments.seconds * u64::from(arguments.rate) {
        let due = ticks.tick().await;
        let (request, client) = (request(recipients), client.clone());
        let (arrived, arrival) = oneshot::channel();
        let code = request.idempotency_key.clone();
        awaited.lock().insert(code, arrived);
        calls.begin(due, async move {
            client.send_message(request).await?;
            let arrival = timeout(ARRIVAL_MAX, arrival).await;
            Ok(arrival.context("a message did not arrive")??)
        })?;
    }
    Ok(Latency::of(&calls.end().await?))
}

fn request(recipients: Recipients) -> wire::SendMessageRequest {
    let n: u64 = rand::random();
    let (code, customer_id, traits) = match recipients {
        Recipients::Known(n_customers) => {
            let id = customer_id(rand::random_range(0..n_customers));
            (format!("known-{n}"), id, json!({}))
        }
        Recipients::New => {
            let traits = json!({ "email": format!("new{n}@example.com") });
            (format!("new-{n}"), format!("new-{n}"), traits)
        }
    };
    wire::SendMessageRequest {
        customer_id,
        content: CONTENT.to_owned(),
        data_json: json!({ "code": code }).to_string(),
        traits_json: traits.to_string(),
        idempotency_key: code,
        ..Default::default()
    }
}

/// Settles each message after [`PROVIDER_TIME`], and counts those of the campaign. Ends only with
/// an error.
async fn work(
    mut session: WorkerSession,
    awaited: &Awaited,
    n_sent: &mut u64,
) -> anyhow::Result<()> {
    let mut sending: VecDeque<(Instant, wire::Outcome)> = VecDeque::new();
    loop {
        let next_done = sending.front().map(|(done_at, _)| *done_at);
        let message = tokio::select! {
            biased;
            message = session.next() => message?,
            () = sleep_until(next_done.unwrap_or_else(Instant::now)), if next_done.is_some() => {
                let n_done = sending.partition_point(|(at, _)| *at <= Instant::now());
                session.settle(sending.drain(..n_done).map(|(_, it)| it).collect()).await?;
                continue;
            }
        };
        let WorkerMessage::Effect(effect) = message else {
            continue;
        };
        if effect.content == CONTENT {
            let code = effect
                .rendered
                .get("body")
                .context("a message has no body")?;
            let call = awaited.lock().remove(code.trim());
            match call {
                Some(call) => ensure!(call.send(()).is_ok(), "a message arrived too late"),
                // The previous worker left its last messages unsettled.
                None => ensure!(effect.attempt > 1, "a message arrived twice"),
            }
        } else {
            *n_sent += 1;
        }
        let outcome = wire::Outcome {
            effect_id: effect.effect_id,
            attempt: effect.attempt,
            result: wire::outcome::Result::Sent.into(),
            ..Default::default()
        };
        sending.push_back((Instant::now() + PROVIDER_TIME, outcome));
    }
}
