//! Retries reads within a deadline while leaders or slots move. Reads are always safe to retry.
//!
//! A read has no side effects, so it never returns `OUTCOME_UNKNOWN`. If no replica responds in
//! time, it returns `UNAVAILABLE` with the reason.

use std::future::Future;
use std::sync::Arc;

use futures::future::BoxFuture;
use journey_types::PartitionId;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout_at};
use tonic::{Code, Status};
use tonic_types::StatusExt as _;

use super::forward::reason_of;
use super::scope::RequestScope;
use crate::error::ServerError;
use crate::layout::Layout;
use crate::limits::{READ_MAX, READ_PAUSE};
use crate::node::Node;
use crate::routes::{RouteTable, Target};
use crate::status::WHY;

impl Node {
    /// Runs a read and retries it during routing changes, for up to [`READ_MAX`]. A forwarded read
    /// is tried once, because the forwarding node retries with its latest routes.
    ///
    /// # Errors
    /// The read's own error, or `UNAVAILABLE` with the last failure reason.
    pub async fn read<T, F>(
        &self,
        scope: &RequestScope,
        attempt: impl Fn() -> F,
    ) -> Result<T, Status>
    where
        F: Future<Output = Result<T, Status>>,
    {
        let mut retry = ReadRetry::new(self, scope);
        loop {
            let deadline = retry.begin_attempt();
            let status = match timeout_at(deadline, attempt()).await {
                Ok(Ok(response)) => return Ok(response),
                Ok(Err(status)) => status,
                Err(_) => return Err(nobody_in_time().into()),
            };
            retry.wait(status).await?;
        }
    }

    /// Finds the leader that serves a read. A leader whose lease has expired first confirms its
    /// leadership with a quorum.
    ///
    /// # Errors
    /// [`ServerError::NotLeader`] when the read can be neither served nor forwarded.
    pub fn reader_of<'a>(
        &'a self,
        scope: &'a RequestScope,
        partition: PartitionId,
    ) -> BoxFuture<'a, Result<Target, ServerError>> {
        Box::pin(async move {
            let target = self.target_for(scope, partition)?;
            let Target::Here(handle) = &target else {
                return Ok(target);
            };
            // A permanently stopped partition serves its last state, even if it is not the leader.
            if !self.routes().is_alone() && !handle.leads() && handle.stopped().is_none() {
                return Err(self.not_leader(partition));
            }
            if handle.leads() && !handle.holds_lease() {
                let proven = handle.prove_leadership().await;
                proven.map_err(|_| self.not_leader(partition))?;
            }
            Ok(target)
        })
    }
}

/// The retry policy of one read. It is outside [`Node::read`], which is compiled for each caller.
struct ReadRetry<'a> {
    node: &'a Node,
    is_forwarded: bool,
    deadline: Instant,
    table: watch::Receiver<Arc<RouteTable>>,
    layouts: watch::Receiver<Arc<Layout>>,
    was_resizing: bool,
}

impl<'a> ReadRetry<'a> {
    fn new(node: &'a Node, scope: &RequestScope) -> Self {
        Self {
            node,
            is_forwarded: scope.is_forwarded,
            deadline: Instant::now() + READ_MAX,
            table: node.routes().watch(),
            layouts: node.watch_layout(),
            was_resizing: false,
        }
    }

    /// Marks the current routes as tried, and returns the deadline of the attempt.
    fn begin_attempt(&mut self) -> Instant {
        self.table.mark_unchanged();
        self.was_resizing = self.layouts.borrow_and_update().resize.is_some();
        self.deadline
    }

    /// Waits until the next attempt is due, or returns the error that ends the read.
    fn wait(&mut self, status: Status) -> BoxFuture<'_, Result<(), Status>> {
        Box::pin(async move {
            if !may_pass(&status) {
                return Err(status);
            }
            let failed = without_outcome(status);
            let is_last = Instant::now() + READ_PAUSE >= self.deadline;
            let is_resizing = self.was_resizing || self.node.layout().resize.is_some();
            let has_other_route = is_resizing || !self.node.routes().is_alone();
            if self.is_forwarded || !has_other_route || is_last {
                return Err(failed);
            }
            tracing::debug!(status = %failed, "retrying the read");
            tokio::select! {
                Ok(()) = self.table.changed() => {}
                Ok(()) = self.layouts.changed() => {}
                () = sleep(READ_PAUSE) => {}
            }
            Ok(())
        })
    }
}

/// Whether the error is retryable.
fn may_pass(status: &Status) -> bool {
    status.code() == Code::Unavailable
}

/// Converts `OUTCOME_UNKNOWN`, which applies only to writes, to `UNAVAILABLE`.
fn without_outcome(status: Status) -> Status {
    if reason_of(&status).as_deref() != Some("OUTCOME_UNKNOWN") {
        return status;
    }
    let details = status.get_details_error_info();
    let why = details.and_then(|info| info.metadata.get(WHY).cloned());
    let reason = why.unwrap_or_else(|| "no replica has responded".to_owned());
    ServerError::Unavailable { reason }.into()
}

fn nobody_in_time() -> ServerError {
    let seconds = READ_MAX.as_secs();
    ServerError::Unavailable {
        reason: format!("no replica responded within {seconds} s"),
    }
}

#[cfg(test)]
mod tests;
