//! The calls of the suppression service. All are idempotent, so transient errors are retried.

use std::time::Duration;

use journey_client::limits::RETRIES_SPAN_MAX;
use journey_client::{Client, ClientError, Pages, wire};
use tokio::time::{Instant, sleep};

use crate::nodes::Nodes;

/// Addresses in one request or page: the most that a node accepts.
pub(super) const BATCH_SIZE: usize = 1_000;
/// Concurrent requests: the node works on one while the next is sent and audited.
pub(super) const BATCHES_AT_ONCE: usize = 2;
/// The pause before a retry. Each attempt at a change writes an audit entry, so it is not short.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// The nodes and the workspace of the command.
pub(super) struct Calls {
    nodes: Nodes,
    workspace: String,
}

impl Calls {
    /// Fails at once, without retries, if no node answers.
    pub(super) async fn connect(nodes: &Nodes, workspace: &str) -> anyhow::Result<Self> {
        nodes.connect().await?;
        Ok(Self {
            nodes: nodes.clone(),
            workspace: workspace.to_owned(),
        })
    }

    /// Passes each page of the list to `take`.
    pub(super) async fn list(
        &self,
        address: Option<String>,
        filter: &wire::SuppressionFilter,
        mut take: impl FnMut(Vec<wire::AddressEntry>),
    ) -> anyhow::Result<()> {
        let request = wire::ListSuppressionsRequest {
            workspace: self.workspace.clone(),
            address: address.unwrap_or_default(),
            filter: Some(filter.clone()),
            page_size: u32::try_from(BATCH_SIZE)?,
            page_token: String::new(),
        };
        let mut pages = Pages::new(request, |request| {
            self.retry(async move |client| client.list_suppressions(request.clone()).await)
        });
        while let Some(page) = pages.next().await? {
            take(page.entries);
        }
        Ok(())
    }

    pub(super) async fn add(
        &self,
        suppressions: Vec<wire::NewSuppression>,
    ) -> Result<wire::AddSuppressionsResponse, ClientError> {
        let request = wire::AddSuppressionsRequest {
            workspace: self.workspace.clone(),
            suppressions,
        };
        self.retry(async |client| client.add_suppressions(request.clone()).await)
            .await
    }

    pub(super) async fn remove(
        &self,
        addresses: &[String],
        filter: &wire::SuppressionFilter,
    ) -> Result<wire::RemoveSuppressionsResponse, ClientError> {
        let request = wire::RemoveSuppressionsRequest {
            workspace: self.workspace.clone(),
            addresses: addresses.to_vec(),
            filter: Some(filter.clone()),
        };
        self.retry(async |client| client.remove_suppressions(request.clone()).await)
            .await
    }

    /// Connects for each attempt, so that a command continues on another node when one fails.
    async fn retry<R>(
        &self,
        call: impl AsyncFn(Client) -> Result<R, ClientError>,
    ) -> Result<R, ClientError> {
        let deadline = Instant::now() + RETRIES_SPAN_MAX;
        loop {
            let attempt = async { call(self.nodes.connect().await?).await };
            match attempt.await {
                Err(error) if error.is_retryable() && Instant::now() < deadline => {
                    sleep(RETRY_PAUSE).await;
                }
                result => return result,
            }
        }
    }
}
