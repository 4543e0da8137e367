//! Appends entries to the audit log.

use std::sync::Arc;

use journey_consensus::AuditNote;
use tokio::sync::Semaphore;

use crate::error::ServerError;
use crate::limits::{AUDIT_BUDGET_KEYS_MAX, DEFERRED_AUDITS_MAX};
use crate::node::{Node, within};
use crate::rate_limit::{RateLimiter, SlidingWindow, WhenFull};

/// Limits this node's entries that record no change, so that they cannot displace the others.
#[derive(Debug)]
pub struct AuditBudget {
    /// Counts the entries by kind and caller.
    pub entries: RateLimiter<SlidingWindow>,
    /// Has a permit for each call whose entry is written after the call.
    pub deferred_calls: Arc<Semaphore>,
}

impl Default for AuditBudget {
    fn default() -> Self {
        Self {
            entries: RateLimiter::new(AUDIT_BUDGET_KEYS_MAX, WhenFull::Reject),
            deferred_calls: Arc::new(Semaphore::new(DEFERRED_AUDITS_MAX)),
        }
    }
}

impl Node {
    /// Appends an entry to the audit log.
    ///
    /// # Errors
    /// [`ServerError::Unavailable`] when the metadata group does not confirm the entry.
    pub async fn record(&self, note: AuditNote) -> Result<(), ServerError> {
        let recorded = within(self.answer_max(), self.metadata().audit(note)).await;
        match recorded {
            Some(Ok(())) => Ok(()),
            Some(Err(error)) => Err(unrecorded(&error.to_string())),
            None => Err(unrecorded("the metadata group does not answer")),
        }
    }

    /// Checks that the audit log is available, without an entry.
    ///
    /// # Errors
    /// [`ServerError::Unavailable`] when the metadata group does not respond.
    pub async fn check_audit_log(&self) -> Result<(), ServerError> {
        match within(self.answer_max(), self.metadata().latest()).await {
            Some(Ok(_)) => Ok(()),
            Some(Err(error)) => Err(unrecorded(&error.to_string())),
            None => Err(unrecorded("the metadata group does not answer")),
        }
    }
}

fn unrecorded(reason: &str) -> ServerError {
    ServerError::Unavailable {
        reason: format!(
            "the request was rejected because it cannot be recorded in the audit log: {reason}"
        ),
    }
}
