//! Kafka, as librdkafka's mock cluster has it. That holds its records in memory: a crash cuts its
//! connections and moves its leaders.

use std::io::{BufRead as _, BufReader, Write as _};
use std::path::Path;
use std::process::{ChildStdout, Stdio};

use anyhow::Context as _;
use journey_client::wire::SourceState::{Failing, Waiting};
use serde_json::json;
use tests::{has_tool, tool};

use super::{
    Feed, Server, config_of, expect_record_shown, expect_taken, reconfigure, records, resume,
    survives_kills, wait_for_problem, wait_until_read,
};
use crate::world::World;

struct Kafka {
    process: Server,
    answers: BufReader<ChildStdout>,
    servers: String,
}

impl Kafka {
    fn start() -> anyhow::Result<Option<Self>> {
        let probe = ["-c", "import confluent_kafka"];
        if !has_tool("confluent-kafka", "python3", &probe) {
            return Ok(None);
        }
        let mut child = tool("python3")
            .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("it/sources/kafka.py"))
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
    let large = (1, " ".repeat(600_000) + &super::event(404));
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
