//! The destination of a source's events.

use std::time::Duration;

use async_trait::async_trait;
use journey_types::{CustomerEvent, Position, RejectedRecord, Timestamp, Watermark};

/// The cluster's interface for one source. Errors are human-readable messages. Every call is safe
/// to retry.
#[async_trait]
pub trait Sink: Send + Sync {
    /// The node's clock.
    fn now(&self) -> Timestamp;

    /// The watermarks that every partition has reached.
    async fn watermarks(&self) -> Result<Vec<Watermark>, String>;

    /// Returns one verdict per event. After an event that must be retried, no later event of the
    /// same customer is applied.
    async fn produce(&self, events: &[&NumberedEvent]) -> Result<Vec<Verdict>, String>;

    /// Commits watermarks and rejected records. Returns when every partition has stored them.
    async fn advance(
        &self,
        watermarks: Vec<Watermark>,
        rejected: Vec<RejectedRecord>,
    ) -> Result<(), String>;
}

/// An event with its position in the source.
#[derive(Debug, Clone, PartialEq)]
pub struct NumberedEvent {
    /// The source partition.
    pub source_partition: u64,
    /// The position within the source partition.
    pub position: Position,
    /// The event.
    pub event: CustomerEvent,
}

/// The result of producing one event.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Verdict {
    /// The event was applied.
    Accepted,
    /// The event was already applied.
    Duplicate,
    /// The event is permanently rejected, with a stable reason code.
    Rejected(String),
    /// The event must be sent again.
    Retry {
        /// The reason.
        reason: String,
        /// The minimum delay before the retry.
        after: Duration,
    },
    /// The watermark has changed. The source must restart from it.
    Fenced(String),
}
