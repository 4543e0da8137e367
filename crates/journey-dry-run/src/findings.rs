//! Explains why customers did not enter a journey, or were skipped inside it.

use journey_customer::kernel::JourneyPlace;
use journey_customer::reporting::JourneyCounts;
use journey_model::Plan;
use serde::Serialize;

/// The entry counts and skip reasons of a journey.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Findings {
    /// Every entry of the journey.
    pub entries: Vec<Entry>,
    /// The skip reasons, by location and most frequent first.
    pub obstacles: Vec<SkipReason>,
}

/// The counts of one entry trigger.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Entry {
    /// The trigger: `event`, `enroll`, `qualify`, `schedule` or `journey`.
    pub kind: String,
    /// The name of the event, or of the journey that must end. Empty for other triggers.
    pub event: String,
    /// The number of entry attempts.
    pub came: u64,
    /// The number of successful entries.
    pub entered: u64,
}

/// A skip reason.
#[derive(Debug, Clone, Serialize)]
pub struct SkipReason {
    /// The location: an entry kind, `exit`, `goal` or `step`.
    pub place: String,
    /// The event name, the exit reason, or the ID of the goal or step.
    pub name: String,
    /// A stable reason code.
    pub code: String,
    /// A human-readable description.
    pub text: String,
    /// The number of occurrences.
    pub count: u64,
    /// The most recently affected customer.
    pub customer_id: String,
}

impl Findings {
    /// Builds the findings from a local partition's counts, for all entries of the plan.
    pub(crate) fn of_counts(counts: &JourneyCounts, plan: &Plan) -> Self {
        let mut entries: Vec<Entry> = Vec::new();
        for rule in &plan.entry {
            let place = JourneyPlace::of_rule(rule);
            let is_place =
                |entry: &Entry| entry.kind == place.kind() && entry.event == place.name();
            if !entries.iter().any(is_place) {
                entries.push(Entry {
                    kind: place.kind().to_owned(),
                    event: place.name().to_owned(),
                    came: counts.n_evaluated(&place),
                    entered: counts.entered_by.get(&place).copied().unwrap_or(0),
                });
            }
        }
        let skip_reasons = counts
            .skip_reason_lines()
            .into_iter()
            .map(|line| SkipReason {
                place: line.place.kind().to_owned(),
                name: line.place.name().to_owned(),
                code: line.code.to_owned(),
                text: line.text,
                count: line.n,
                customer_id: line
                    .met
                    .map_or_else(String::new, |met| met.customer.customer.to_string()),
            });
        Self {
            entries,
            obstacles: skip_reasons.collect(),
        }
    }

    /// Whether there is nothing to report: every entry was used, every attempt succeeded, and
    /// nothing was skipped.
    #[must_use]
    pub fn is_quiet(&self) -> bool {
        let has_all = |entry: &Entry| entry.came == entry.entered && entry.came > 0;
        self.obstacles.is_empty() && self.entries.iter().all(has_all)
    }
}
