//! `journeyctl stream`: prints the outbound stream and manages its consumers.

use std::fs::File;
use std::os::fd::AsFd as _;
use std::process::ExitCode;
use std::time::Duration;

use journey_client::wire::stream_consumer::State;
use journey_client::{Client, ClientError, timestamp_to_wire, wire};
use journey_types::{TimeSpan, Timestamp};
use journey_wire::{STREAM_GAP, stream_record_json};
use tokio::time::{Instant, sleep};

use crate::arguments::{ConsumerCommand, StartArguments, StreamCommand, StreamReadArguments};
use crate::nodes::Nodes;
use crate::output::{Output, instant, remark, span};
use crate::partial;

/// Delay before a retry, and before the next read once the reader has caught up.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// How long a call is retried without `--follow`. It covers a failover.
const RETRY_SPAN: Duration = Duration::from_secs(30);

pub(crate) async fn run(
    command: StreamCommand,
    nodes: &Nodes,
    workspace: &str,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let client = nodes.connect().await?;
    match command {
        StreamCommand::Read(arguments) => {
            let connection = Connection {
                nodes,
                client,
                retries_forever: arguments.follow,
            };
            return read(arguments, connection, workspace, output).await;
        }
        StreamCommand::Consumer(command) => manage(command, &client, workspace, output).await?,
    }
    Ok(ExitCode::SUCCESS)
}

/// A client that reconnects to any node after a temporary error.
struct Connection<'n> {
    nodes: &'n Nodes,
    client: Client,
    retries_forever: bool,
}

impl Connection<'_> {
    async fn call<R>(
        &mut self,
        call: impl AsyncFn(&Client) -> Result<R, ClientError>,
    ) -> Result<R, ClientError> {
        let (deadline, mut is_reported) = (Instant::now() + RETRY_SPAN, false);
        loop {
            let may_retry = self.retries_forever || Instant::now() < deadline;
            match call(&self.client).await {
                Err(error) if error.is_retryable() && may_retry => {
                    if !std::mem::replace(&mut is_reported, true) {
                        remark(format_args!("{error}; retrying"));
                    }
                }
                result => return result,
            }
            sleep(POLL_INTERVAL).await;
            if let Ok(client) = self.nodes.connect().await {
                self.client = client;
            }
        }
    }
}

async fn read(
    arguments: StreamReadArguments,
    mut connection: Connection<'_>,
    workspace: &str,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let mut request = wire::ReadStreamRequest {
        workspace: workspace.to_owned(),
        consumer: arguments.consumer.clone().unwrap_or_default(),
        start: arguments
            .consumer
            .is_none()
            .then(|| start_of(&arguments.start)),
        types: arguments.types,
        allow_partial: true,
        ..wire::ReadStreamRequest::default()
    };
    let mut n_left = arguments.count.unwrap_or(u64::MAX);
    let (mut missing, mut code) = (Vec::new(), ExitCode::SUCCESS);
    loop {
        request.limit = n_left.try_into().unwrap_or(u32::MAX);
        let page = connection.call(async |it| it.read_stream(request.clone()).await);
        let page = page.await?;
        if page.partitions_missing != missing {
            missing = page.partitions_missing;
            code = partial::warn(&missing);
        }
        n_left = n_left.saturating_sub(page.records.len() as u64);
        print(page.records, output)?;
        if let Some(consumer) = arguments.consumer.as_ref()
            && page.cursor != request.cursor
        {
            sync_stdout()?;
            let commit = wire::CommitStreamCursorRequest {
                workspace: workspace.to_owned(),
                consumer: consumer.clone(),
                cursor: page.cursor.clone(),
            };
            let committed =
                connection.call(async |it| it.commit_stream_cursor(commit.clone()).await);
            committed.await?;
        }
        if n_left == 0 || !(page.more || arguments.follow) {
            return Ok(code);
        }
        (request.cursor, request.consumer, request.start) = (page.cursor, String::new(), None);
        if !page.more {
            sleep(POLL_INTERVAL).await;
        }
    }
}

fn print(records: Vec<wire::StreamRecord>, output: Output) -> anyhow::Result<()> {
    let gaps = records.iter().filter(|it| it.r#type == STREAM_GAP);
    let ends = gaps.filter_map(|it| it.recorded_at);
    if let Some(end) = ends.max_by_key(|it| (it.seconds, it.nanos)) {
        let end = instant(Some(&end));
        remark(format_args!("warning: records up to {end} may be missing"));
    }
    if records.is_empty() {
        return Ok(());
    }
    let lines: Vec<String> = records.into_iter().map(stream_record_json).collect();
    output.text(&lines.join("\n"))
}

/// If standard output is a file, the records must be on disk before their cursor is committed.
fn sync_stdout() -> std::io::Result<()> {
    let out = File::from(std::io::stdout().as_fd().try_clone_to_owned()?);
    if out.metadata()?.is_file() {
        return out.sync_data();
    }
    Ok(())
}

fn start_of(start: &StartArguments) -> wire::StreamStart {
    let now = Timestamp::from_unix_ms(jiff::Timestamp::now().as_millisecond());
    wire::StreamStart {
        latest: start.latest,
        since: start.since.map(|it| timestamp_to_wire(it.seen_from(now))),
    }
}

async fn manage(
    command: ConsumerCommand,
    client: &Client,
    workspace: &str,
    output: Output,
) -> anyhow::Result<()> {
    let workspace = workspace.to_owned();
    let move_request = |name: &str, start: &StartArguments| wire::MoveStreamConsumerRequest {
        workspace: workspace.clone(),
        consumer: name.to_owned(),
        start: Some(start_of(start)),
    };
    let (name, result) = match command {
        ConsumerCommand::List => {
            let listed =
                client.list_stream_consumers(wire::ListStreamConsumersRequest { workspace });
            return list(&listed.await?.consumers, output);
        }
        ConsumerCommand::Create { name, start } => {
            let response = client
                .create_stream_consumer(move_request(&name, &start))
                .await?;
            (
                name,
                if response.created {
                    "created"
                } else {
                    "unchanged"
                },
            )
        }
        ConsumerCommand::Reset { name, start } => {
            client
                .reset_stream_consumer(move_request(&name, &start))
                .await?;
            (name, "reset")
        }
        ConsumerCommand::Delete { name } => {
            let consumer = name.clone();
            let request = wire::DeleteStreamConsumerRequest {
                workspace,
                consumer,
            };
            client.delete_stream_consumer(request).await?;
            (name, "deleted")
        }
    };
    let json = serde_json::json!({ "consumer": name, "result": result });
    output.print(&json, format!("consumer {name}: {result}"))
}

fn list(consumers: &[wire::StreamConsumer], output: Output) -> anyhow::Result<()> {
    let row = |consumer: &wire::StreamConsumer| {
        let state = match consumer.state() {
            State::Unspecified => "unknown",
            State::Ok => "ok",
            State::Lagging => "lagging",
            State::Gap => "gap",
            State::StreamDisabled => "stream disabled",
        };
        let lag = Duration::try_from_secs_f64(consumer.lag_seconds).unwrap_or_default();
        vec![
            consumer.name.clone(),
            state.to_owned(),
            span(TimeSpan::from_duration(lag)),
            instant(consumer.committed_at.as_ref()),
            consumer.failure.clone(),
        ]
    };
    let columns = ["name", "state", "lag", "committed", "failure"];
    let empty = "there are no consumers; create one with `journeyctl stream consumer create`";
    output.print_list(&consumers, &columns, consumers.iter().map(row), empty)
}
