//! Where the events of a source go.

use std::time::Duration;

use async_trait::async_trait;
use journey_types::{CustomerEvent, Position, RejectedRecord, Timestamp, Watermark};

/// The cluster, as one source sees it. Errors are words for people; every call may be repeated.
#[async_trait]
pub trait Sink: Send + Sync {
    /// The node's clock.
    fn now(&self) -> Timestamp;

    /// The watermarks that every partition has reached.
    async fn watermarks(&self) -> Result<Vec<Watermark>, String>;

    /// One verdict for each event. Of a customer none takes effect behind one that is to come
    /// later.
    async fn produce(&self, events: &[&NumberedEvent]) -> Result<Vec<Verdict>, String>;

    /// Returns when every partition has written it down.
    async fn advance(
        &self,
        watermarks: Vec<Watermark>,
        rejected: Vec<RejectedRecord>,
    ) -> Result<(), String>;
}

/// An event with its place in the source.
#[derive(Debug, Clone, PartialEq)]
pub struct NumberedEvent {
    /// Of which source partition.
    pub source_partition: u64,
    /// Where in it.
    pub position: Position,
    /// The event.
    pub event: CustomerEvent,
}

/// What became of one event.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Verdict {
    /// It took effect.
    Accepted,
    /// It had before.
    Duplicate,
    /// It never will, for the reason of this stable word.
    Refused(String),
    /// It is to be sent again.
    Later {
        /// Why.
        reason: String,
        /// Not before this has passed.
        after: Duration,
    },
    /// Its watermark is not what it was: the source begins again there.
    Fenced(String),
}
