//! The responses that wait to be written to a worker.

use std::time::Instant;

use journey_node::workers::unsent::Unsent;
use journey_proto::v1 as wire;
use tokio::sync::{OwnedSemaphorePermit, mpsc};
use tonic::Status;

pub(super) type Answers = mpsc::Sender<OutgoingResponse>;

/// A response that is queued for the worker.
pub(super) struct OutgoingResponse {
    pub(super) response: Result<wire::WorkResponse, Status>,
    /// Deadline on the monotonic clock, after which the response is dropped.
    pub(super) write_by: Option<Instant>,
    /// Releases the effect's claim unless the response is written.
    pub(super) unsent: Option<Unsent>,
    /// Holds the memory of attachments until the response is written.
    pub(super) _room: Option<OwnedSemaphorePermit>,
}

impl OutgoingResponse {
    pub(super) const fn at_any_time(response: Result<wire::WorkResponse, Status>) -> Self {
        Self {
            response,
            write_by: None,
            unsent: None,
            _room: None,
        }
    }

    /// Returns the response to write, or `None` if a slow worker has delayed it past its deadline.
    pub(super) fn written(self, now: Instant) -> Option<Result<wire::WorkResponse, Status>> {
        if self.write_by.is_some_and(|write_by| now > write_by) {
            return None;
        }
        if let Some(unsent) = self.unsent {
            unsent.is_sent();
        }
        Some(self.response)
    }
}
