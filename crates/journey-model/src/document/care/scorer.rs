//! The `sentiment` key of a policy, which sends customers' texts to a worker or a connector.

use std::collections::BTreeSet;

use journey_types::{Destination, EventName, Value};

use crate::document::canonical::{map, text, texts};

/// The event that the engine raises when a scorer has scored a text.
pub const TEXT_SCORED: &str = "text_scored";

/// The external program that scores texts instead of the built-in word list.
#[derive(Debug, Clone)]
pub struct Scorer {
    /// The worker queue or the connector.
    pub destination: Destination,
    /// The events whose texts are scored; empty for all events.
    pub events: BTreeSet<EventName>,
}

impl Scorer {
    /// The step id of scoring calls.
    pub const STEP: &str = "text_scorer";

    /// Whether the texts of this event are scored.
    #[must_use]
    pub fn covers(&self, event: &EventName) -> bool {
        self.events.is_empty() || self.events.contains(event)
    }

    pub(super) fn canonical(&self) -> Value {
        map([
            ("scorer", text(&self.destination)),
            ("events", texts(&self.events)),
        ])
    }
}
