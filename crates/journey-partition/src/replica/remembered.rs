//! A customer with what is remembered of it for people.

use std::sync::Arc;

use journey_customer::{CustomerState, Timeline, TimelineItem};
use journey_types::Timestamp;

/// A customer with the decisions that are kept beside its state.
#[derive(Debug, Clone)]
pub struct Remembered {
    /// The customer.
    pub state: Arc<CustomerState>,
    /// Decisions from before its latest lines, oldest first.
    pub segments: Vec<Timeline>,
    /// Whether older ones are gone.
    pub is_cut: bool,
}

impl Remembered {
    /// Everything that is remembered, oldest first.
    #[must_use]
    pub fn timeline_items(&self) -> Vec<TimelineItem> {
        self.state.timeline_items(&self.segments)
    }

    /// From when on every decision is there.
    #[must_use]
    pub fn complete_since(&self) -> Timestamp {
        let timelines = self.segments.iter().chain([&self.state.timeline]);
        let first = timelines.flat_map(Timeline::iter).next();
        let first = first.filter(|_| self.is_cut).map(|line| line.stamp);
        first.unwrap_or(self.state.timeline.marks().complete_since)
    }
}
