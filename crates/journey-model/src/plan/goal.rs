//! A goal and its conversion window.

use journey_types::{TimeSpan, Timestamp};

use super::{EventMatch, ValueSource};

/// A `goals` item.
#[derive(Debug, Clone)]
pub struct Goal {
    /// Its id, unique in the journey.
    pub id: String,
    /// The conversion event.
    pub reached_by: EventMatch,
    /// The conversion window, which can outlast the instance. `None` means until the instance ends.
    pub within: Option<TimeSpan>,
    /// Whether the window starts at the instance's first message, and not at its entry.
    pub starts_at_message: bool,
    /// Ends the instance as completed.
    pub exit: bool,
    /// The revenue of a conversion: a number, or an expression on the goal's event.
    pub value: Option<ValueSource>,
}

impl Goal {
    /// The deadline of a window that waits for the first message. No event is early enough for it.
    pub const NOT_STARTED: Timestamp = Timestamp::EPOCH;

    /// The deadline for an instance that enters at this time.
    #[must_use]
    pub fn deadline(&self, entered_at: Timestamp) -> Option<Timestamp> {
        if self.starts_at_message {
            return Some(Self::NOT_STARTED);
        }
        self.within.map(|within| entered_at.plus(within))
    }
}
