//! The progress reports of a backup.

use journey_proto::v1 as wire;
use tonic::Streaming;

use crate::error::ClientError;

/// A backup in progress.
#[derive(Debug)]
pub struct BackupProgress(Streaming<wire::BackupProgress>);

impl BackupProgress {
    pub(crate) const fn of(told: Streaming<wire::BackupProgress>) -> Self {
        Self(told)
    }

    /// Waits for the next progress report. Returns `None` after the last one.
    ///
    /// # Errors
    /// [`ClientError::Refused`] with the reason, if no backup was created.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn next(&mut self) -> Result<Option<wire::BackupProgress>, ClientError> {
        Ok(self.0.message().await?)
    }
}
