//! Kafka, as librdkafka's mock cluster has it. That holds its records in memory: a crash cuts its
//! connections and moves its leaders.

use std::io::{BufRead as _, BufReader, Write as _};
use std::path::Path;
use std::process::{ChildStdout, Stdio};

use anyhow::Context as _;
use journey_client::wire::SourceState::{Failing, Waiting};
use journey_client::wire::{AdvanceRequest, TrackPosition, Watermark};
use serde_json::json;
use tests::{has_tool, tool};

use super::{
    Feed, PASSWORD, Server, config_of, event, expect_no_password, expect_record_shown,
    expect_taken, reconfigure, records, resume, survives_kills, wait_for_problem, wait_until_read,
};
use crate::world::World;

struct Kafka {
    process: Server,
    answers: BufReader<ChildStdout>,
    servers: String,
}

impl Kafka {
    fn start() -> anyhow::Result<Option<Self>> {
        Self::start_with(None)
    }

    /// With a password, the brokers require a login as `feed`.
    fn start_with(password: Option<&str>) -> anyhow::Result<Option<Self>> {
        let probe = ["-c", "import confluent_kafka"];
        if !has_tool("confluent-kafka", "python3", &probe) {
            return Ok(None);
        }
        let mut child = tool("python3")
            .arg("-B")
            .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("it/sources/kafka.py"))
            .args(password)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let mut answers = BufReader::new(child.stdout.take().context("no output")?);
        let mut servers = String::new();
        answers.read_line(&mut servers)?;
        Ok(Some(Self {
            process: Server(child),
            answers,
            servers: servers.trim().to_owned(),
        }))
    }

    fn order(&mut self, order: &serde_json::Value) -> anyhow::Result<()> {
        let input = self.process.0.stdin.as_mut().context("no input")?;
        input.write_all(format!("{order}\n").as_bytes())?;
        let mut answer = String::new();
        self.answers.read_line(&mut answer)?;
        anyhow::ensure!(answer == "done\n", "the mock cluster has ended");
        Ok(())
    }
}

impl Feed for Kafka {
    fn keys(&self) -> String {
        format!(
            "kind = 'kafka'\nservers = '{}'\ntopic = 'orders'\n",
            self.servers
        )
    }

    async fn write(&mut self, records: &[(u64, String)]) -> anyhow::Result<()> {
        self.order(&json!(records))
    }

    async fn crash(&mut self) -> anyhow::Result<()> {
        self.order(&json!("crash"))
    }
}

#[tokio::test]
async fn a_topic_is_read_once_over_kills() -> anyhow::Result<()> {
    let Some(mut kafka) = Kafka::start()? else {
        return Ok(());
    };
    let world = survives_kills(&mut kafka).await?;
    expect_record_shown(&world).await
}

#[tokio::test]
async fn a_topic_that_was_made_anew_or_cut_says_so_and_waits() -> anyhow::Result<()> {
    let (Some(mut first), Some(mut second)) = (Kafka::start()?, Kafka::start()?) else {
        return Ok(());
    };
    first.write(&records(0..40)).await?;
    let mut world = World::start_with(&config_of(&first.keys())).await?;
    wait_until_read(&world.client, &mut first, 3).await?;

    // It has grown beyond every offset that was read.
    second.write(&records(40..400)).await?;
    reconfigure(&mut world, &second.keys()).await?;
    wait_for_problem(&world.client, Waiting, "is not the record that was read").await?;
    assert_eq!(
        resume(&world.ctl, "earliest")?
            .matches("at offset 0")
            .count(),
        3
    );
    wait_until_read(&world.client, &mut second, 6).await?;
    assert!(resume(&world.ctl, "earliest")?.contains("it is not stopped"));

    // The mock keeps 5 MiB of a partition.
    world.node.kill()?;
    let large = (1, " ".repeat(600_000) + &event(404));
    second.write(&vec![large; 12]).await?;
    world.node.restart()?;
    wait_for_problem(
        &world.client,
        Waiting,
        "of partition 1 of topic orders were deleted",
    )
    .await?;
    assert_eq!(resume(&world.ctl, "latest")?.lines().count(), 1);
    wait_until_read(&world.client, &mut second, 9).await?;
    expect_taken(&world.ctl, 0..400)?;

    reconfigure(&mut world, &second.keys().replace("orders", "odrers")).await?;
    wait_for_problem(&world.client, Failing, "the brokers have no topic odrers").await
}

/// The mock broker does not implement `read_committed`, so unit tests cover aborted transactions.
#[tokio::test]
async fn committed_transactions_are_read_past_their_markers() -> anyhow::Result<()> {
    let Some(mut kafka) = Kafka::start()? else {
        return Ok(());
    };
    for numbers in [0..40, 40..80] {
        kafka.order(&json!("begin"))?;
        kafka.write(&records(numbers)).await?;
        kafka.order(&json!("commit"))?;
    }
    let world = World::start_with(&config_of(&kafka.keys())).await?;
    wait_until_read(&world.client, &mut kafka, 3).await?;
    expect_taken(&world.ctl, 0..80)
}

#[tokio::test]
async fn every_compression_and_envelope_is_read() -> anyhow::Result<()> {
    let Some(mut kafka) = Kafka::start()? else {
        return Ok(());
    };
    // Each write uses the next compression.
    for first in [0, 100, 200, 300] {
        kafka.write(&records(first..first + 100)).await?;
    }
    let connect = json!({"schema": {"type": "string"}, "payload": event(402)});
    let change = |op, after| json!({"op": op, "source": {"connector": "mysql"}, "after": after});
    let cloud_event = |n: u64| {
        json!({
            "ce_specversion": "1.0", "ce_id": n.to_string(), "ce_source": super::SOURCE,
            "ce_type": "paid", "ce_subject": super::customer_of(n).to_string(), "ce_time": "2026-01-05T09:00:00Z",
            "content-type": "application/json",
        })
    };
    kafka.order(&json!([
        [0, event(400), {"traceparent": null}],
        [0, format!("\0\0\0\0*{}", event(401))],
        [0, connect.to_string()],
        [0, change("c", json!({"id": 1, "payload": event(403)})).to_string()],
        [0, change("d", json!(null)).to_string()],
        [0, null],
        [0, r#"{"total": 12}"#, cloud_event(404)],
        [0, null, cloud_event(405)],
        [0, "\0\0\0\0*\u{6}ann"],
    ]))?;
    let world = World::start_with(&config_of(&kafka.keys())).await?;
    wait_until_read(&world.client, &mut kafka, 4).await?;
    let shown = world.ctl.run(&["source", "show", super::SOURCE])?;
    assert!(shown.stdout.contains("avro_or_protobuf"), "{shown:?}");
    expect_taken(&world.ctl, 0..406)
}

#[tokio::test]
async fn each_sasl_mechanism_logs_in_and_a_wrong_password_is_reported() -> anyhow::Result<()> {
    let Some(kafka) = Kafka::start_with(Some(PASSWORD))? else {
        return Ok(());
    };
    let mut world = World::start_with(&config_of(&kafka.keys())).await?;
    wait_for_problem(&world.client, Failing, "requires a login").await?;
    let keys = |sasl: &str| {
        kafka.keys() + &format!("user = 'feed'\npassword = \"{PASSWORD}\"\nsasl = '{sasl}'\n")
    };
    for sasl in ["plain", "scram-sha-256", "scram-sha-512"] {
        expect_no_password(&mut world, &keys(sasl)).await?;
    }
    reconfigure(
        &mut world,
        &keys("scram-sha-256").replace("staple", "stable"),
    )
    .await?;
    wait_for_problem(&world.client, Failing, "SaslAuthenticationFailed").await
}

#[tokio::test]
async fn resume_from_latest_covers_all_partitions_of_a_new_topic() -> anyhow::Result<()> {
    let Some(mut kafka) = Kafka::start()? else {
        return Ok(());
    };
    kafka.write(&records(0..40)).await?;
    let mut world = World::start_with("[archive]\nretention = '3000d'").await?;
    // The previous topic had one partition, and the new topic has three.
    let previous = AdvanceRequest {
        producer: super::SOURCE.to_owned(),
        watermarks: vec![Watermark {
            track: 0,
            next: Some(TrackPosition::default()),
            note: "- topic previous".to_owned(),
        }],
        ..AdvanceRequest::default()
    };
    world.client.advance(previous).await?;
    reconfigure(&mut world, &kafka.keys()).await?;
    wait_for_problem(&world.client, Waiting, "it was reading topic previous").await?;
    let resumed = resume(&world.ctl, "latest")?;
    assert!(resumed.contains("partition 0 at offset"), "{resumed}");
    kafka.write(&records(40..80)).await?;
    wait_until_read(&world.client, &mut kafka, 3).await?;
    expect_taken(&world.ctl, 40..80)
}
