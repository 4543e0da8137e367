//! Classifies and retries the temporary rejections of single events.

use std::time::Duration;

use journey_proto::v1 as wire;
use tokio::time::sleep;

use crate::limits::{RETRIES_SPAN_MAX, RETRY_PAUSE_MAX};
use crate::{Client, ClientError};

/// The reason code for a full mailbox, and for a full deduplication window. Only the former has a
/// retry delay.
const HOT_CUSTOMER: &str = "HOT_CUSTOMER";

/// Whether a sender should retry the event before it sends later ones. That excludes the rejections
/// that can last for days, because they would block all other customers.
#[must_use]
pub fn should_retry_now(result: &wire::EventResult) -> bool {
    let is_long_lasting = match result.reason.as_str() {
        HOT_CUSTOMER => !is_mailbox_full(result),
        reason => reason == "QUARANTINE_FULL",
    };
    result.retry && !is_long_lasting
}

/// Whether the customer's mailbox was full. It has room again once earlier events have results.
pub(crate) fn is_mailbox_full(result: &wire::EventResult) -> bool {
    result.reason == HOT_CUSTOMER && result.retry_after_ms > 0
}

impl Client {
    /// Like [`Client::ingest`], but retries temporary failures, which can reorder the events.
    /// Returns one result for each event, in the order of the request.
    ///
    /// # Errors
    /// If the node rejects the call, or accepts no event for [`RETRIES_SPAN_MAX`].
    ///
    /// # Cancel safety
    /// Some events may have taken effect. Their ids make a repeat safe.
    pub async fn ingest_with_retries(
        &self,
        events: &[wire::CustomerEvent],
        mode: wire::IngestMode,
    ) -> Result<Vec<wire::EventResult>, ClientError> {
        let mut results = vec![wire::EventResult::default(); events.len()];
        let mut pending = Vec::from_iter(0..events.len());
        let mut waited = Duration::ZERO;
        while !pending.is_empty() {
            let request = wire::IngestRequest {
                events: pending.iter().map(|idx| events[*idx].clone()).collect(),
                mode: mode.into(),
            };
            let error = match Box::pin(self.ingest(request)).await {
                Err(error) => error,
                Ok(response) => {
                    let n_sent = pending.len();
                    for (idx, result) in pending.iter().zip(response.results) {
                        results[*idx] = result;
                    }
                    pending.retain(|idx| should_retry_now(&results[*idx]));
                    if pending.len() < n_sent {
                        waited = Duration::ZERO;
                        continue;
                    }
                    tonic::Status::unavailable(&results[pending[0]].message).into()
                }
            };
            // A timeout has already used up the time for retries.
            let is_timeout = matches!(error, ClientError::NoAnswer { .. });
            if !error.is_retryable() || is_timeout || waited >= RETRIES_SPAN_MAX {
                return Err(error);
            }
            sleep(RETRY_PAUSE_MAX).await;
            waited += RETRY_PAUSE_MAX;
        }
        Ok(results)
    }
}
