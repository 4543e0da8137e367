//! The bad outcomes of a policy: results whose early signals journeyd learns.

use journey_types::{EventName, JourneyId, TimeSpan, draw};

use super::detector::matches_pattern;

/// The policy key. It is also the name under which all outcomes are reported.
pub const BAD_OUTCOMES: &str = "bad_outcomes";

/// A result that a team wants to predict, such as a cancellation or an abandoned checkout.
#[derive(Debug, Clone)]
pub struct BadOutcome {
    /// The id under which the partitions store the sums.
    pub subject: JourneyId,
    /// The event that opens a case. With `None`, any event of the customer opens one.
    pub after: Option<EventName>,
    /// The event that decides a case.
    pub event: EventName,
    /// Whether the absence of `event` is bad (`without`), and not its occurrence.
    pub is_absence: bool,
    /// The duration of a case.
    pub within: TimeSpan,
    /// Patterns of the events that are not signals.
    pub ignored: Vec<String>,
}

impl BadOutcome {
    /// A hash of the definition. Cases of different definitions are never added up.
    #[must_use]
    pub fn shape(&self) -> u64 {
        let after = self.after.as_ref().map_or("", EventName::as_str);
        let key = if self.is_absence { "without" } else { "event" };
        let ignored = self.ignored.iter().map(String::as_str);
        draw([after, key, self.event.as_str()].into_iter().chain(ignored))
            .wrapping_add_signed(self.within.ms())
    }

    /// Whether an event may predict the outcome. The events that define the outcome may not.
    #[must_use]
    pub fn is_signal(&self, event: &EventName) -> bool {
        *event != self.event
            && self.after.as_ref() != Some(event)
            && !self
                .ignored
                .iter()
                .any(|it| matches_pattern(it, event.as_str()))
    }
}
