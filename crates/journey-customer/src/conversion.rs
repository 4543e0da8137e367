//! The time and the value of a reached goal.

use journey_types::Timestamp;

/// The details of a reached goal. They are recorded from stored format 4 on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Conversion {
    /// The `occurred_at` of the event that reached the goal.
    pub occurred_at: Timestamp,
    /// The goal's value in millionths. It is negative for a refund, and 0 if the goal has no value
    /// or the value could not be evaluated.
    pub value_micros: i64,
}
