//! Retries an idempotent call on one node after another.

use std::future::Future;
use std::sync::Arc;

use tokio::time::{Duration, Instant, sleep};

use super::nodes::{Nodes, within};
use crate::client::Client;
use crate::error::ClientError;
use crate::limits::{ATTEMPT_MAX, RETRIES_SPAN_MAX, RETRY_BACKOFF};

/// Retries the call until a node responds or 30 seconds have passed.
pub(super) async fn repeat<R, F>(
    nodes: &Arc<Nodes>,
    call: impl Fn(Client) -> F,
) -> Result<R, ClientError>
where
    F: Future<Output = Result<R, ClientError>>,
{
    let deadline = Instant::now() + RETRIES_SPAN_MAX;
    let mut backoff = RETRY_BACKOFF;
    loop {
        // Discover nodes for failover while a known node still responds.
        if nodes.is_stale([]) {
            nodes.read_table().await;
        }
        let asked = nodes.any()?;
        let error = match within(ATTEMPT_MAX, call(asked.client)).await {
            Err(error) if error.is_retryable() => error,
            answered => return answered,
        };
        if !error.is_overload() {
            nodes.suspect(&asked.address);
        }
        let pause = backoff.next_delay();
        let wait = error.retry_after().unwrap_or(Duration::ZERO).max(pause);
        if Instant::now() + wait >= deadline {
            return Err(error);
        }
        sleep(wait).await;
    }
}
