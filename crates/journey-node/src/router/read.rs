//! Retries reads within a deadline while leaders or slots move. Reads are always safe to retry.
//!
//! A read has no side effects, so it never returns `OUTCOME_UNKNOWN`. If no replica responds in
//! time, it returns `UNAVAILABLE` with the reason.

use std::future::Future;

use journey_types::PartitionId;
use tokio::time::{Instant, sleep, timeout_at};
use tonic::{Code, Status};
use tonic_types::StatusExt as _;

use super::forward::reason_of;
use super::scope::RequestScope;
use crate::error::ServerError;
use crate::limits::{READ_MAX, READ_PAUSE};
use crate::node::Node;
use crate::routes::Target;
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
        let deadline = Instant::now() + READ_MAX;
        let (mut table, mut layouts) = (self.routes().watch(), self.watch_layout());
        loop {
            table.mark_unchanged();
            let was_resizing = layouts.borrow_and_update().resize.is_some();
            let failed = match timeout_at(deadline, attempt()).await {
                Ok(Err(status)) if may_pass(&status) => without_outcome(status),
                Ok(answered) => return answered,
                Err(_) => return Err(nobody_in_time().into()),
            };
            let is_last = Instant::now() + READ_PAUSE >= deadline;
            let is_resizing = was_resizing || self.layout().resize.is_some();
            let has_other_route = is_resizing || !self.routes().is_alone();
            if scope.is_forwarded || !has_other_route || is_last {
                return Err(failed);
            }
            tracing::debug!(status = %failed, "retrying the read");
            tokio::select! {
                Ok(()) = table.changed() => {}
                Ok(()) = layouts.changed() => {}
                () = sleep(READ_PAUSE) => {}
            }
        }
    }

    /// Finds the leader that serves a read. A leader whose lease has expired first confirms its
    /// leadership with a quorum.
    ///
    /// # Errors
    /// [`ServerError::NotLeader`] when the read can be neither served nor forwarded.
    pub async fn reader_of(
        &self,
        scope: &RequestScope,
        partition: PartitionId,
    ) -> Result<Target, ServerError> {
        match self.target_for(scope, partition)? {
            // A permanently stopped partition serves its last state, even if it is not the leader.
            Target::Here(handle)
                if !self.routes().is_alone() && !handle.leads() && handle.stopped().is_none() =>
            {
                Err(self.not_leader(partition))
            }
            Target::Here(handle) if handle.leads() && !handle.holds_lease() => {
                let proven = handle.prove_leadership().await;
                proven.map_err(|_| self.not_leader(partition))?;
                Ok(Target::Here(handle))
            }
            target @ (Target::Here(_) | Target::There(_) | Target::Nowhere) => Ok(target),
        }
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
