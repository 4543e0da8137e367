//! A customer with its retained timeline, for display.

use std::sync::Arc;

use journey_customer::kernel::CustomerState;
use journey_customer::reporting::{Timeline, TimelineItem};
use journey_types::Timestamp;

/// A customer with the timeline segments that are stored separately from its state.
#[derive(Debug, Clone)]
pub struct Remembered {
    /// The customer, with the whole message history.
    pub state: Arc<CustomerState>,
    /// The segments before the timeline entries in `state`, oldest first.
    pub segments: Vec<Timeline>,
    /// Whether older segments have been dropped.
    pub is_cut: bool,
}

impl Remembered {
    /// All retained timeline entries, oldest first.
    #[must_use]
    pub fn timeline_items(&self) -> Vec<TimelineItem> {
        self.state.timeline_items(&self.segments)
    }

    /// The time since which the timeline contains every decision.
    #[must_use]
    pub fn complete_since(&self) -> Timestamp {
        let timelines = self.segments.iter().chain([&self.state.timeline]);
        let first = timelines.flat_map(Timeline::iter).next();
        let first = first.filter(|_| self.is_cut).map(|line| line.stamp);
        first.unwrap_or(self.state.timeline.marks().complete_since)
    }
}
