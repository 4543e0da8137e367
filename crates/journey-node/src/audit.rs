//! Appends entries to the audit log.

use journey_consensus::AuditNote;

use crate::error::ServerError;
use crate::node::{Node, within};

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
