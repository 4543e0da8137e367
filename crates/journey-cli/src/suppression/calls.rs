//! The calls of the suppression service. All are idempotent, so transient errors are retried.

use std::time::Duration;

use journey_client::limits::RETRIES_SPAN_MAX;
use journey_client::{Client, ClientError, wire};
use tokio::time::{Instant, sleep};

use crate::nodes::Nodes;

/// Addresses in one request or page: the most that a node accepts.
pub(super) const BATCH_SIZE: usize = 1_000;
/// Concurrent requests: the node works on one while the next is sent and audited.
pub(super) const BATCHES_AT_ONCE: usize = 2;
/// The pause before a retry. Each attempt at a change writes an audit entry, so it is not short.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// A connection and the workspace of the command.
pub(super) struct Calls {
    client: Client,
    workspace: String,
}

impl Calls {
    pub(super) async fn connect(nodes: &Nodes, workspace: &str) -> anyhow::Result<Self> {
        Ok(Self {
            client: nodes.connect().await?,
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
        let mut request = wire::ListSuppressionsRequest {
            workspace: self.workspace.clone(),
            address: address.unwrap_or_default(),
            filter: Some(filter.clone()),
            page_size: u32::try_from(BATCH_SIZE)?,
            page_token: String::new(),
        };
        loop {
            let page = retry(|| self.client.list_suppressions(request.clone())).await?;
            take(page.entries);
            if page.next_page_token.is_empty() {
                return Ok(());
            }
            request.page_token = page.next_page_token;
        }
    }

    pub(super) async fn add(
        &self,
        suppressions: Vec<wire::NewSuppression>,
    ) -> Result<wire::AddSuppressionsResponse, ClientError> {
        let request = wire::AddSuppressionsRequest {
            workspace: self.workspace.clone(),
            suppressions,
        };
        retry(|| self.client.add_suppressions(request.clone())).await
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
        retry(|| self.client.remove_suppressions(request.clone())).await
    }
}

async fn retry<R, F>(call: impl Fn() -> F) -> Result<R, ClientError>
where
    F: Future<Output = Result<R, ClientError>>,
{
    let deadline = Instant::now() + RETRIES_SPAN_MAX;
    loop {
        match call().await {
            Err(error) if error.is_retryable() && Instant::now() < deadline => {
                sleep(RETRY_PAUSE).await;
            }
            result => return result,
        }
    }
}
