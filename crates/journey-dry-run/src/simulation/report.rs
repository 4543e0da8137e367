//! The final report of a simulation, with the counts of every journey.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_customer::insight::Learned;
use journey_customer::reporting::{JourneyCounts, StepCounts};
use journey_model::{Catalog, Plan};
use journey_types::{DefinitionVersion, JourneyId, Timestamp};
use serde::Serialize;

use super::comparison::Comparison;
use super::observed::{Observed, SentTo};
use super::replay::EventNames;
use crate::findings::Findings;
use crate::sent_message::as_text;

/// The result of a simulation.
#[derive(Debug, Clone, Serialize)]
pub struct SimulationReport {
    /// The counts of input lines.
    pub lines: LineCounts,
    /// Every journey by ID, including those without entries.
    pub journeys: BTreeMap<String, JourneyReport>,
    /// The learned signals of each bad outcome.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub bad_outcomes: Vec<super::bad_outcomes::OutcomeResults>,
    /// The end of virtual time.
    #[serde(serialize_with = "as_text")]
    pub virtual_end: Timestamp,
    /// Timers that would have fired later.
    pub timers_left: u64,
    /// The number of accepted events by name. Present only if an entry was never triggered, to help
    /// find a misspelled event name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub event_names: Option<BTreeMap<String, u64>>,
    /// The differences from the baseline, if any was given.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub comparison: Option<Comparison>,
    /// The first messages that were sent. Not part of the JSON report.
    #[serde(skip)]
    pub sent: Vec<SentTo>,
    /// The number of sent messages that are not in `sent`.
    #[serde(skip)]
    pub sent_not_shown: u64,
}

/// Counts of input lines by result.
#[derive(Debug, Clone, Copy, Default, Serialize)]
pub struct LineCounts {
    /// Non-blank lines. Each event in a JSON array counts as one.
    pub read: u64,
    /// Accepted events.
    pub accepted: u64,
    /// Duplicates of accepted events.
    pub duplicate: u64,
    /// Invalid lines, rejected events, and events after the requested end.
    pub rejected: u64,
    /// Accepted events that link two customer IDs, which were not merged.
    #[serde(skip_serializing_if = "is_zero")]
    pub accepted_not_merged_yet: u64,
    /// Rejected events that occurred after the requested end. These are not errors.
    #[serde(skip)]
    pub after_until: u64,
    /// Whether the events merged customers, or otherwise linked one to another.
    #[serde(skip)]
    pub links_customers: bool,
}

impl LineCounts {
    /// Whether a line was rejected for a reason other than occurring after the end.
    #[must_use]
    pub const fn has_faults(&self) -> bool {
        self.rejected > self.after_until
    }
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde gives it so")]
const fn is_zero(n: &u64) -> bool {
    *n == 0
}

/// The results of one journey.
#[derive(Debug, Clone, Serialize)]
pub struct JourneyReport {
    /// Instances that entered.
    pub entered: u64,
    /// Instances that are active at the end.
    pub active: u64,
    /// Instances that are parked at the end.
    pub parked: u64,
    /// Instances that finished their steps or reached a goal.
    pub completed: u64,
    /// Instances held out.
    pub held_out: u64,
    /// Instances that exited, by reason.
    pub exited: BTreeMap<String, u64>,
    /// Every step by ID.
    pub steps: BTreeMap<String, StepReport>,
    /// Messages that were granted and not withdrawn, by content.
    pub messages: BTreeMap<String, u64>,
    /// How many of `messages` were not sent, by status.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub messages_not_sent: BTreeMap<String, u64>,
    /// Denied entries and skipped messages, by reason.
    pub refused: BTreeMap<String, u64>,
    /// Events that the journey raised, by name.
    pub emitted: BTreeMap<String, u64>,
    /// Goals reached, by id.
    pub goals: BTreeMap<String, u64>,
    /// The value of the reached goals, by ID.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub goal_values: BTreeMap<String, f64>,
    /// The number of customers assigned to each experiment arm, keyed like `greet/b`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub arms: BTreeMap<String, u64>,
    /// Timers that fired.
    pub timers_fired: u64,
    /// By step, the struggles that began there and the mean of each emotion.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub care: BTreeMap<String, BTreeMap<&'static str, f64>>,
    /// The journey's predictions beside their outcomes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub calibration: Vec<CalibrationReport>,
    /// The durations of instances.
    pub duration_s: Durations,
    /// The entry counts and skip reasons, if there is anything to report.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub why: Option<Findings>,
}

/// The predictions in one tenth of the range from 0 to 1.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct CalibrationReport {
    /// `goal`, `leave` or `give_up`.
    pub prediction: &'static str,
    /// The number of predictions that have reached their deadline.
    pub cases: f64,
    /// The mean predicted probability.
    pub predicted: f64,
    /// The share that came true.
    pub observed: f64,
    /// The mean bounds of their 95% intervals.
    pub interval: Option<(f64, f64)>,
}

fn calibration(counts: &JourneyCounts, plan: &Plan) -> Vec<CalibrationReport> {
    let sums = counts.learned.clone().into_iter();
    let learned = Learned::of(sums.map(|(key, sums)| (plan.journey.clone(), key, sums)));
    let rows = learned.calibration(plan, None).into_iter();
    rows.map(|it| CalibrationReport {
        prediction: it.fate,
        cases: it.cases,
        predicted: it.predicted,
        observed: it.observed,
        interval: it.interval,
    })
    .collect()
}

/// The instance counts of one step.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct StepReport {
    /// Instances that reached the step.
    pub entered: u64,
    /// Instances that left the step, including those that ended there.
    pub left: u64,
    /// Instances that are at the step now.
    pub now: u64,
}

/// The durations of instances.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct Durations {
    /// The durations of completed instances, or `None` if none completed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub completed: Option<CompletedDurations>,
}

/// The durations of completed instances, in seconds.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct CompletedDurations {
    /// The median.
    pub p50: f64,
    /// The 90th percentile.
    pub p90: f64,
    /// The maximum.
    pub max: f64,
}

/// The final state of a simulation.
#[derive(Debug, Clone)]
pub(super) struct Finish {
    pub(super) virtual_end: Timestamp,
    pub(super) n_timers_left: u64,
    pub(super) event_names: EventNames,
}

/// Builds the report. It lists every journey and step of the catalog, including unreached ones.
pub(super) fn report(
    counts: &BTreeMap<(JourneyId, DefinitionVersion), JourneyCounts>,
    catalog: &Catalog,
    lines: LineCounts,
    mut observed: Observed,
    finish: Finish,
) -> SimulationReport {
    let mut by_journey = zero_counts(catalog);
    // The counts also include placements, which are not journeys.
    for ((journey, _), counts) in counts
        .iter()
        .filter(|((id, _), _)| catalog.journeys.contains_key(id))
    {
        by_journey.entry(journey.clone()).or_default().add(counts);
    }
    let journeys = by_journey.iter().map(|(journey, counts)| {
        let durations = observed.durations.remove(journey).unwrap_or_default();
        let report = JourneyReport::of(
            counts,
            catalog.newest_plan(journey).map(Arc::as_ref),
            durations,
        );
        (journey.to_string(), report)
    });
    let journeys: BTreeMap<String, JourneyReport> = journeys.collect();
    let mut found = journeys.values().filter_map(|journey| journey.why.as_ref());
    let has_unused_entry = found.any(|why| why.entries.iter().any(|entry| entry.came == 0));
    SimulationReport {
        lines,
        journeys,
        bad_outcomes: super::bad_outcomes::results(counts, catalog),
        virtual_end: finish.virtual_end,
        timers_left: finish.n_timers_left,
        event_names: has_unused_entry.then(|| by_name(&finish.event_names)),
        comparison: None,
        sent_not_shown: observed.n_messages - observed.messages.len() as u64,
        sent: observed.messages,
    }
}

fn zero_counts(catalog: &Catalog) -> BTreeMap<JourneyId, JourneyCounts> {
    let journeys = catalog.journeys.iter();
    let counts = journeys.map(|(journey, versions)| {
        let steps = versions.versions.values().flat_map(|plan| &plan.steps);
        let counts = JourneyCounts {
            steps: steps
                .map(|step| (step.id.clone(), StepCounts::default()))
                .collect(),
            ..JourneyCounts::default()
        };
        (journey.clone(), counts)
    });
    counts.collect()
}

impl JourneyReport {
    fn of(counts: &JourneyCounts, plan: Option<&Plan>, mut durations: Vec<f64>) -> Self {
        let mut refused = counts.refused.clone();
        for (reason, count) in &counts.entries_refused {
            *refused.entry(reason.clone()).or_insert(0) += count;
        }
        let steps = counts.steps.iter().map(|(id, step)| {
            let report = StepReport {
                entered: step.entered,
                left: step.left,
                now: step.now(),
            };
            (id.to_string(), report)
        });
        let sent = counts.messages.keys();
        let sent = sent.map(|content| (content.to_string(), counts.sent(content)));
        let findings = plan.map(|plan| Findings::of_counts(counts, plan));
        durations.sort_by(f64::total_cmp);
        Self {
            entered: counts.entered,
            active: counts.active(),
            parked: counts.parked(),
            completed: counts.completed,
            held_out: counts.held_out,
            exited: counts.exited.clone(),
            steps: steps.collect(),
            messages: sent.collect(),
            messages_not_sent: messages_not_sent(counts),
            refused,
            emitted: by_name(&counts.emitted),
            goals: counts.goals.clone(),
            goal_values: plan.map_or_else(BTreeMap::new, |plan| {
                plan.goal_values(&counts.goals, &counts.goal_value_micros)
            }),
            arms: people_by_arm(counts),
            calibration: plan.map_or_else(Vec::new, |plan| calibration(counts, plan)),
            timers_fired: counts.timers_fired,
            care: care_by_step(counts),
            duration_s: Durations {
                completed: CompletedDurations::of(&durations),
            },
            why: findings.filter(|findings| !findings.is_quiet()),
        }
    }
}

fn messages_not_sent(counts: &JourneyCounts) -> BTreeMap<String, u64> {
    use journey_types::MessageStatus::{Bounced, Dispatched, Failed, Queued};
    let mut by_status = BTreeMap::new();
    for (key, n) in &counts.statuses {
        // Only a granted message has a channel.
        if key.channel.is_some() && matches!(key.status, Queued | Dispatched | Bounced | Failed) {
            *by_status.entry(key.status.to_string()).or_default() += u64::try_from(*n).unwrap_or(0);
        }
    }
    by_status
}

impl CompletedDurations {
    fn of(sorted: &[f64]) -> Option<Self> {
        let max = *sorted.last()?;
        // The nearest-rank percentile.
        let nearest_rank = |percent: usize| sorted[(sorted.len() * percent).div_ceil(100) - 1];
        Some(Self {
            p50: nearest_rank(50),
            p90: nearest_rank(90),
            max,
        })
    }
}

fn people_by_arm(counts: &JourneyCounts) -> BTreeMap<String, u64> {
    let mut people = BTreeMap::new();
    let arms = counts.arms.iter();
    for (arm, results) in arms.filter(|(arm, _)| !arm.is_of_holdout()) {
        let name = format!("{}/{}", arm.experiment, arm.arm);
        *people.entry(name).or_default() += results.people;
    }
    people
}

fn by_name(counts: &BTreeMap<impl ToString, u64>) -> BTreeMap<String, u64> {
    let counts = counts.iter();
    counts.map(|(name, n)| (name.to_string(), *n)).collect()
}

fn care_by_step(counts: &JourneyCounts) -> BTreeMap<String, BTreeMap<&'static str, f64>> {
    let steps = counts
        .care
        .iter()
        .flat_map(|it| &it.steps)
        .map(|(step, it)| {
            let means = it
                .sum
                .levels()
                .map(|sum| (sum.get() / it.n_signals.max(1) as f64 * 100.0).round() / 100.0);
            (
                step.to_string(),
                journey_model::EMOTIONS
                    .into_iter()
                    .zip(means)
                    .chain([("struggles", it.n_struggles as f64)])
                    .collect(),
            )
        });
    steps.collect()
}
