//! Posts the outbound stream to a webhook connector, one request at a time to keep the order.

use std::sync::Arc;
use std::time::{Duration, Instant};

use journey_delivery::{Attempt, ConnectorEndpoint, Verdict, Webhook};
use journey_node::clock::monotonic_now;
use journey_node::job::{Job, JobSpec, Next, Scope, StopStage};
use journey_node::node::Node;
use journey_node::restore_hold::RestoreHold;
use journey_node::stream::consumers::{self, Consumer, ConsumerKey};
use journey_node::stream::limits::POLL_INTERVAL;
use journey_node::stream::{Cursor, Query, read};
use journey_proto::v1 as wire;
use journey_types::Backoff;
use journey_wire::{STREAM_GAP, stream_record_json};
use tokio_util::sync::CancellationToken;
use tonic::{Code, Status};

/// Interval between commits of the cursor, each of which is a write to the metadata group. After a
/// crash, the records of this interval are sent again.
const COMMIT_INTERVAL: Duration = Duration::from_secs(1);

/// Posts the outbound stream to one webhook connector.
#[derive(Clone)]
pub(crate) struct StreamSender {
    node: Arc<Node>,
    connector: String,
    endpoint: Arc<ConnectorEndpoint>,
    key: ConsumerKey,
    query: Query,
    backoff: Backoff,
    progress: Option<Progress>,
    /// Consecutive failed requests.
    n_failures: u32,
    /// The code of the last error in reading or committing, so that it is logged once.
    last_error: Option<Code>,
}

/// How far this job has delivered beyond the committed cursor.
#[derive(Clone)]
struct Progress {
    committed: Cursor,
    committed_at: Instant,
    delivered: Cursor,
}

impl Job for StreamSender {
    fn spec(&self) -> JobSpec {
        JobSpec {
            scope: Scope::Cluster,
            stop_stage: StopStage::BeforeTransfer,
            ..JobSpec::new(format!("stream:{}", self.connector))
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        if RestoreHold::is_active(&self.node.metadata().current()) {
            return Next::After(POLL_INTERVAL);
        }
        let sent = self.send_next().await;
        let last_error =
            std::mem::replace(&mut self.last_error, sent.as_ref().err().map(Status::code));
        Next::After(sent.unwrap_or_else(|status| {
            if last_error != Some(status.code()) {
                let (connector, reason) = (self.connector.as_str(), status.message());
                tracing::warn!(connector, reason, "the stream cannot be sent; retrying");
            }
            POLL_INTERVAL
        }))
    }
}

impl StreamSender {
    /// Returns a job for each connector that receives the stream.
    pub(crate) fn all(node: &Arc<Node>) -> impl Iterator<Item = Self> {
        node.configured_connectors()
            .iter()
            .filter_map(|(name, connector)| {
                let stream = connector.stream.as_ref()?;
                Some(Self {
                    node: Arc::clone(node),
                    connector: name.clone(),
                    endpoint: Arc::clone(&connector.endpoint),
                    key: ConsumerKey::of_webhook(&connector.workspace, name),
                    query: Query {
                        workspace: connector.workspace.clone(),
                        types: stream.types.clone(),
                        limit: stream.batch_size,
                        allow_partial: true,
                    },
                    backoff: stream.backoff,
                    progress: None,
                    n_failures: 0,
                    last_error: None,
                })
            })
    }

    /// Sends one batch, and returns the delay before the next. A retry reads the records again, so
    /// that it omits customers who were erased in the meantime.
    async fn send_next(&mut self) -> Result<Duration, Status> {
        let Some(consumer) = Consumer::find(&self.node.metadata().current(), &self.key) else {
            consumers::create(&self.node, &self.key, wire::StreamStart::default()).await?;
            return Ok(POLL_INTERVAL);
        };
        let committed = consumer.cursor(&self.node)?;
        // A reset, or a commit of another node, replaces this job's progress.
        let known = self.progress.clone().filter(|it| it.committed == committed);
        let mut progress = known.unwrap_or_else(|| Progress {
            delivered: committed.clone(),
            committed_at: monotonic_now(),
            committed,
        });
        let page = read(&self.node, &self.query, progress.delivered.clone()).await?;
        let (failure, delay) = match self.post(page.records).await {
            Some(failed) => (failed.class.name(), self.retry_delay(&failed)),
            None => {
                (progress.delivered, self.n_failures) = (page.cursor, 0);
                (
                    "",
                    if page.has_more {
                        Duration::ZERO
                    } else {
                        POLL_INTERVAL
                    },
                )
            }
        };
        self.progress = Some(progress.clone());
        let is_due = progress.delivered != progress.committed
            && monotonic_now() - progress.committed_at >= COMMIT_INTERVAL;
        if is_due || failure != consumer.failure() {
            consumers::commit(&self.node, &self.key, &progress.delivered, failure).await?;
            (progress.committed, progress.committed_at) =
                (progress.delivered.clone(), monotonic_now());
            self.progress = Some(progress);
        }
        Ok(delay)
    }

    /// Posts the records, if there are any, and returns the attempt if it failed.
    async fn post(&self, records: Vec<wire::StreamRecord>) -> Option<Attempt> {
        let Some(webhook) = self.endpoint.client_as::<Webhook>() else {
            unreachable!("the configuration allows `stream` only for webhooks");
        };
        if records.is_empty() {
            return None;
        }
        let has_gap = records.iter().any(|it| it.r#type == STREAM_GAP);
        let records: Vec<String> = records.into_iter().map(stream_record_json).collect();
        let body = format!(r#"{{"kind":"stream","records":[{}]}}"#, records.join(","));
        let number = self.n_failures.saturating_add(1);
        let request = webhook.post(body.into_bytes(), number, self.node.now());
        let attempt = self.endpoint.redacted(Box::pin(request)).await;
        let connector = self.connector.as_str();
        if attempt.verdict.failure().is_some() {
            let class = attempt.class.name();
            tracing::warn!(
                connector,
                class,
                attempt = number,
                "stream request failed; retrying"
            );
            return Some(attempt);
        }
        if has_gap {
            tracing::warn!(connector, "the webhook has missed stream records");
        }
        None
    }

    /// Counts a failure. Every failure is retried, because skipping a batch would lose records.
    fn retry_delay(&mut self, failed: &Attempt) -> Duration {
        let backoff = self.backoff.delay_after(self.n_failures);
        self.n_failures = self.n_failures.saturating_add(1);
        if let Verdict::FailedForNow {
            retry_after: Some(retry_after),
            ..
        } = &failed.verdict
        {
            return backoff.max(retry_after.to_duration());
        }
        backoff
    }
}
