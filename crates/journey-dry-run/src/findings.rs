//! Why nobody entered, and what stood in the way of those inside.

use journey_customer::{JourneyCounts, JourneyPlace};
use journey_model::Plan;
use serde::Serialize;

/// Who came to the entries of a journey, and the skip reasons there and elsewhere.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Findings {
    /// Every entry of the journey.
    pub entries: Vec<Entry>,
    /// By place, the most frequent first.
    pub obstacles: Vec<SkipReason>,
}

/// Those who came to one entry.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Entry {
    /// What lets in: `event`, `enroll`, `qualify`, `schedule` or `journey`.
    pub kind: String,
    /// The name of its event, or of the journey that has to end; empty for the others.
    pub event: String,
    /// How many came.
    pub came: u64,
    /// How many of them entered.
    pub entered: u64,
}

/// A skip reason.
#[derive(Debug, Clone, Serialize)]
pub struct SkipReason {
    /// Where: a kind of entry, `exit`, `goal` or `step`.
    pub place: String,
    /// The name of the event, the reason of the exit, the id of the goal or step.
    pub name: String,
    /// A stable word for what it was.
    pub code: String,
    /// What it was, for people.
    pub text: String,
    /// How often.
    pub count: u64,
    /// The last customer whom it met.
    pub customer_id: String,
}

impl Findings {
    /// Of what a partition of this process counted, for all entries of the version.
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
                    came: counts.came_to(&place),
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

    /// Whether there is anything to tell: somebody did not enter, or something stood in the way.
    #[must_use]
    pub fn is_quiet(&self) -> bool {
        let has_all = |entry: &Entry| entry.came == entry.entered && entry.came > 0;
        self.obstacles.is_empty() && self.entries.iter().all(has_all)
    }
}
