//! Queries of a customer's state about segments.

use journey_model::{ConditionOwner, StandingConditions};
use journey_types::{SegmentId, Value};

use crate::state::CustomerState;

impl CustomerState {
    /// The ids of the segments that the customer is in, in order.
    #[must_use]
    pub fn segments(&self, conditions: &StandingConditions) -> Vec<Value> {
        let met = self
            .standing
            .met
            .iter()
            .filter_map(|id| conditions.get(*id));
        let mut segments: Vec<&SegmentId> = met
            .filter_map(|condition| match &condition.owner {
                ConditionOwner::Segment(segment) => Some(segment),
                ConditionOwner::Journey(_) => None,
            })
            .collect();
        segments.sort_unstable();
        let segments = segments.into_iter();
        segments
            .map(|segment| Value::text(segment.as_str()))
            .collect()
    }
}
