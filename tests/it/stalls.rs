//! A disk that stands still for a while, on a node whose network lives: nobody waits for ever.

use std::time::Duration;

use journey_client::{Client, wire};
use tests::{ClusterPlan, ClusterProcess, slow_tests_wanted, wait_until};
use tokio::sync::watch;
use tokio::task::JoinHandle;

use crate::health::Hanging;
use crate::world::{event, programs};

/// Streams of each node.
const STREAMS: usize = 2;
/// Batches that a stream has unanswered.
const IN_FLIGHT_MAX: u64 = 64;
const BATCH_EVENTS: usize = 10;

/// Keeps a stream full until told to stop, then waits for what is unanswered. Answers how many
/// batches were answered, and whether the node ended the stream.
async fn drive(
    client: Client,
    name: String,
    stop: watch::Receiver<bool>,
) -> anyhow::Result<(u64, bool)> {
    let mut session = client.ingest_stream().await?;
    let (mut n_sent, mut n_answered) = (0_usize, 0_u64);
    loop {
        let goes_on = !*stop.borrow();
        if goes_on && session.n_in_flight() < IN_FLIGHT_MAX {
            let events = (0..BATCH_EVENTS).map(|n| {
                let customer = format!("{name}-{}", (n_sent * BATCH_EVENTS + n) % 500);
                event(&customer, &format!("{n_sent}"), "seen")
            });
            let sent = session.send(events.collect(), wire::IngestMode::Live).await;
            if sent.is_err() {
                return Ok((n_answered, true));
            }
            n_sent += 1;
            continue;
        }
        if session.n_in_flight() == 0 {
            return Ok((n_answered, false));
        }
        match session.next_ack().await {
            Ok(ack) => {
                n_answered += 1;
                anyhow::ensure!(
                    ack.batch == n_answered,
                    "batch {} came as {n_answered}",
                    ack.batch
                );
            }
            Err(_) => return Ok((n_answered, true)),
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_batch_of_every_stream_is_answered_after_a_disk_stood_still() -> anyhow::Result<()> {
    // Longer than anything waits for an answer; in the short form long enough for an election.
    let (stall, n_rounds) = if slow_tests_wanted() {
        (Duration::from_secs(20), 6)
    } else {
        (Duration::from_secs(3), 1)
    };
    let plan = ClusterPlan {
        with_faults: true,
        ..ClusterPlan::of(3, 4)
    };
    let cluster = ClusterProcess::start_as(&programs(), plan).await?;
    for round in 0..n_rounds {
        let stalled = (cluster.busiest()? + round) % 3;
        let (tell, stop) = watch::channel(false);
        let mut streams: Vec<JoinHandle<anyhow::Result<(u64, bool)>>> = Vec::new();
        for (at, node) in cluster.nodes().iter().enumerate() {
            for stream in 0..STREAMS {
                let client = Client::connect(node.address()).await?;
                let name = format!("r{round}-n{at}-s{stream}");
                streams.push(tokio::spawn(drive(client, name, stop.clone())));
            }
        }
        let node = &cluster.nodes()[stalled];
        node.hang()?;
        wait_until("a flush to hang", || async {
            node.has_hung().then_some(())
        })
        .await?;
        tokio::time::sleep(stall).await;
        node.go_on()?;
        tell.send_replace(true);
        let all = || async { streams.iter().all(JoinHandle::is_finished).then_some(()) };
        let answered = wait_until("every batch to be answered", all).await;
        let left = streams
            .iter()
            .filter(|stream| !stream.is_finished())
            .count();
        answered.map_err(|error| {
            anyhow::anyhow!("{left} streams wait: {error:#}\n{}", cluster.logs())
        })?;
        for stream in streams {
            let (n_answered, has_ended) = stream.await??;
            eprintln!(
                "round {round}, node {stalled} stalled: {n_answered} batches answered, ended: {has_ended}"
            );
        }
    }
    Ok(())
}

#[tokio::test]
async fn a_storage_engine_that_panicked_while_it_wrote_ends_the_node_with_its_reason()
-> anyhow::Result<()> {
    let mut hanging = Hanging::start(&["--partitions", "1"], "").await?;
    hanging.say("panic")?;
    let client = hanging.client.clone();
    let unanswered = tokio::spawn(async move {
        let events = vec![event("ann", "1", "seen")];
        let request = wire::IngestRequest { events, mode: 0 };
        client.ingest(request).await.is_err()
    });
    let node = std::cell::RefCell::new(&mut hanging.node);
    let status = wait_until("the node to end", || async {
        node.borrow_mut().ended().ok().flatten()
    })
    .await?;
    assert_eq!(status.code(), Some(1));
    assert!(unanswered.await?);
    let log = hanging.node.log_lines().join("\n");
    assert!(
        log.contains("storage engine panicked during a write"),
        "{log}"
    );
    // What is there is whole.
    hanging.go_on()?;
    hanging.node.restart()?;
    Ok(())
}

#[tokio::test]
async fn a_single_node_submits_the_batches_of_a_stream_without_waiting_for_answers()
-> anyhow::Result<()> {
    const N_BATCHES: u32 = 3;
    let hanging = Hanging::start(&["--partitions", "1"], "").await?;
    crate::world::accept(&hanging.client, event("ann", "first", "seen")).await?;
    hanging.slow(None)?;
    let mut session = hanging.client.ingest_stream().await?;
    for n in 0..N_BATCHES {
        let events = vec![event("ann", &n.to_string(), "seen")];
        session.send(events, wire::IngestMode::Live).await?;
    }

    wait_until("all batches to reach the partition", || async {
        let n_queued = crate::health::metric(&hanging.node, "journey_inflight").ok()??;
        (n_queued >= f64::from(N_BATCHES)).then_some(())
    })
    .await?;
    hanging.go_on()?;
    for batch in 1..=u64::from(N_BATCHES) {
        assert_eq!(session.next_ack().await?.batch, batch);
    }
    Ok(())
}
