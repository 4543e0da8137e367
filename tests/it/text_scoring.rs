//! Text scoring on real nodes. `text_scoring/openai_server.py` tests the `openai` connector.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::Stdio;

use anyhow::Context as _;
use journey_client::{Client, ClusterClient, WorkerMessage, wire};
use journey_types::Value;
use serde_json::json;
use tests::{ClusterProcess, groups_at_rest, has_tool, tool, wait_until};
use tokio::task::block_in_place;

use crate::cluster_world::{accept_in_time, client_of, ctl_of};
use crate::world::{World, event_with, programs, publish};

const SCRIPT: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/it/text_scoring/openai_server.py"
);

const N_CUSTOMERS: usize = 12;

/// The texts that the slow worker holds when the leader is killed.
const N_HELD: u32 = 8;

async fn complain(client: &Client, customer: &str, id: &str) -> anyhow::Result<()> {
    let text = [("text", Value::text("Schon wieder nichts geliefert!"))];
    accept_in_time(client, event_with(customer, id, "chat", &text)).await?;
    Ok(())
}

/// The emotion in words, and the numbers of unscored texts and of signals.
async fn status(client: &Client, customer: &str) -> Option<String> {
    let request = wire::IdentifierRequest {
        customer_id: customer.to_owned(),
        ..Default::default()
    };
    let it = client.get_emotion(request).await.ok()?;
    let n_signals = it.curve.len();
    Some(format!("{} {} {n_signals}", it.feels, it.unscored_texts))
}

async fn wait_for_status(client: &Client, customer: &str, expected: &str) -> anyhow::Result<()> {
    let waited = wait_until(expected, || async {
        status(client, customer).await.filter(|it| it == expected)
    });
    let reached = waited.await.is_ok();
    let found = status(client, customer).await;
    anyhow::ensure!(reached, "{customer} is {found:?} instead of {expected}");
    Ok(())
}

fn negative(effect: &wire::Effect) -> wire::Outcome {
    wire::Outcome {
        effect_id: effect.effect_id.clone(),
        attempt: effect.attempt,
        result: wire::outcome::Result::Completed.into(),
        answer_json: r#"{"sentiment": -0.5}"#.to_owned(),
        ..Default::default()
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_waiting_text_counts_once_through_a_merge_and_a_failover() -> anyhow::Result<()> {
    let mut cluster = ClusterProcess::start(&programs(), 3, 1).await?;
    let leader = groups_at_rest(&cluster).await?[&1].leader;
    let leader = leader.context("the partition has no leader")?;
    let survivor = (leader + 1) % 3;
    let client = client_of(&cluster, survivor).await?;
    publish(&client, "policy: care\nsentiment: { scorer: sentiment }").await?;

    // No scorer is running.
    let customers: Vec<_> = (0..N_CUSTOMERS).map(|n| format!("c{n}")).collect();
    for customer in &customers {
        complain(&client, customer, "1").await?;
        complain(&client, customer, "2").await?;
        wait_for_status(&client, customer, "unknown 2 0").await?;
    }

    // The scorer takes texts and does not answer.
    let nodes = ClusterClient::new(vec![cluster.addresses().remove(survivor)])?;
    let mut worker = nodes.work(wire::Subscribe {
        queues: vec!["sentiment".to_owned()],
        credit: N_HELD,
        ..Default::default()
    });
    let mut held = Vec::new();
    while held.len() < N_HELD as usize {
        if let WorkerMessage::Effect(effect) = worker.next().await? {
            held.push(effect);
        }
    }
    for customer in &customers {
        complain(&client, customer, "3").await?;
    }
    let merged = held[0].customer_id.clone();
    complain(&client, "owner", "1").await?;
    ctl_of(&cluster).json(&["customer", "merge", &merged, "owner"])?;
    wait_for_status(&client, "owner", "unknown 4 0").await?;
    cluster.node(leader).kill()?;

    // The scorer sends every result twice.
    let working = tokio::spawn(async move {
        loop {
            for effect in held.drain(..) {
                worker.settle(vec![negative(&effect)]).await;
                worker.settle(vec![negative(&effect)]).await;
            }
            match worker.next().await {
                Ok(WorkerMessage::Effect(effect)) => held.push(effect),
                Ok(WorkerMessage::Results(_)) => {}
                Err(error) => return eprintln!("the worker stopped: {error}"),
            }
        }
    });
    for customer in customers.iter().filter(|it| **it != merged) {
        wait_for_status(&client, customer, "unhappy 0 3").await?;
    }
    wait_for_status(&client, "owner", "unhappy 0 4").await?;
    working.abort();
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_openai_connector_scores_texts_and_reports_failures() -> anyhow::Result<()> {
    let probe = "import importlib.metadata as it; it.version('openai')";
    if !has_tool("openai", "python3", &["-c", probe]) {
        return Ok(());
    }
    let directory = tempfile::tempdir()?;
    let mut script = tool("python3")
        .arg(SCRIPT)
        .arg(directory.path())
        .env("no_proxy", "127.0.0.1")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()?;
    let mut config = String::new();
    let stdout = script.stdout.take().context("the script has no output")?;
    block_in_place(|| BufReader::new(stdout).read_line(&mut config))?;
    let world = World::start_in(directory, &["--config", config.trim()]).await?;
    let node = json!({
        "programs": env!("CARGO_BIN_EXE_programs"),
        "address": world.node.address(),
        "http": world.node.http(),
    });
    let stdin = script.stdin.as_mut().context("the script has no input")?;
    writeln!(stdin, "{node}")?;
    let status = block_in_place(|| script.wait())?;
    let log = world.node.log().join("\n");
    assert!(status.success(), "the script failed; the log:\n{log}");
    assert!(!log.contains("s3cret"), "{log}");
    Ok(())
}
