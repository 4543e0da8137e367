//! A customer's timer for a journey's anniversary, or for its schedule in the customer's time zone.

use journey_model::RunCursor;
use journey_types::Timestamp;

/// The customer's position in the runs of one trigger.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct ScheduleTimer {
    /// Identifies the trigger and the date of the anniversary. When it changes, earlier runs of the
    /// new trigger or date do not count.
    pub key: u64,
    /// The runs that are done.
    pub cursor: RunCursor,
    /// When the timer fires. `None` if there is no further run.
    pub due_at: Option<Timestamp>,
}

impl ScheduleTimer {
    /// Combines the timers of two merged customers. A run that either of them had is done.
    pub(crate) fn unite(&mut self, other: Self) {
        let local_time = self.cursor.local_time.max(other.cursor.local_time);
        let year = self.cursor.year.max(other.cursor.year);
        if self.due_at.is_none() {
            *self = other;
        }
        (self.cursor.local_time, self.cursor.year) = (local_time, year);
    }
}
