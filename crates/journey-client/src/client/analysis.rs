//! Analyses of the event archive that run on the nodes.

use journey_proto::v1 as wire;
use journey_types::Timestamp;
use journey_wire::timestamp_from_wire;
use tonic::{Code, Status};

use super::Client;
use crate::error::ClientError;

/// Maximum size of an analysis query, below a node's request limit of 4 MiB. It fits a segment of
/// about 150,000 customers.
const QUESTION_SIZE_BYTES_MAX: usize = 3 * 1024 * 1024;

/// The result of an analysis on the nodes.
#[derive(Debug)]
pub struct ArchiveAnalysis {
    /// The merged totals, in the format of the request's `kind`.
    pub result: Vec<u8>,
    /// The number of events that were analyzed.
    pub n_events: u64,
    /// The archive has every event that was received since this time. `None` if no event is missing.
    pub complete_since: Option<Timestamp>,
}

impl Client {
    /// Runs an analysis on the nodes, without a deadline. Returns `None` if the caller should read
    /// the archive instead: a node has failed, does not know the analysis, or cannot hold it in
    /// memory.
    ///
    /// # Errors
    /// [`ClientError::Refused`] with the node's reason and details.
    ///
    /// # Cancel safety
    /// Safe: the nodes stop the analysis.
    pub async fn analyze_archive(
        &self,
        request: wire::AnalyzeArchiveRequest,
    ) -> Result<Option<ArchiveAnalysis>, ClientError> {
        if request.question.len() > QUESTION_SIZE_BYTES_MAX {
            return Ok(None);
        }
        match self.receive_analysis(request).await {
            Err(ClientError::Refused { status }) if status.code() == Code::Unimplemented => {
                Ok(None)
            }
            Err(error) if error.is_retryable() => Ok(None),
            received => received.map(Some),
        }
    }

    /// Like [`Self::analyze_archive`], but every failure is an error.
    ///
    /// # Errors
    /// [`ClientError::Refused`] with the node's reason and details.
    pub async fn receive_analysis(
        &self,
        request: wire::AnalyzeArchiveRequest,
    ) -> Result<ArchiveAnalysis, ClientError> {
        let mut stream = self
            .archive_service()
            .analyze_archive(request)
            .await?
            .into_inner();
        let mut result = Vec::new();
        while let Some(message) = stream.message().await? {
            result.extend_from_slice(&message.chunk);
            if message.is_last {
                return Ok(ArchiveAnalysis {
                    result,
                    n_events: message.events,
                    complete_since: message.complete_since.as_ref().map(timestamp_from_wire),
                });
            }
        }
        Err(Status::unavailable("the node ended the analysis early").into())
    }
}
