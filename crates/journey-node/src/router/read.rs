//! Reads while leaders or slots move: asked again within a deadline, since a read may be repeated by
//! whoever wants it.
//!
//! A read never answers `OUTCOME_UNKNOWN`: it has no outcome. Where nobody can answer in time it
//! says so, with the reason.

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
    /// Reads, and again while those who could answer change, up to [`READ_MAX`]. A read that came
    /// over a hop is tried once: the node that sent it on tries again, with what it knows by then.
    ///
    /// # Errors
    /// What the read itself says, or `UNAVAILABLE` with the last reason for which nobody answered.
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
            // A partition that has stopped for good is read as it stands, wherever that is.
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

/// Whether another attempt may find somebody who answers.
fn may_pass(status: &Status) -> bool {
    status.code() == Code::Unavailable
}

/// A write's refusal in a read's words.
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
