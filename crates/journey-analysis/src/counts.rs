//! Aggregates counts across partitions.

pub mod redaction;
mod skip_reasons;
mod statuses;

use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::Arc;

use journey_customer::insight::{Emotion, NextMove, StepCare, SurveyCounts};
use journey_customer::reporting::{JourneyCounts, StepCounts};
use journey_model::{EMOTIONS, JourneyVersions, Plan};
use journey_node::feedback;
use journey_node::sent_messages;
use journey_partition::PartitionHandle;
use journey_proto::v1 as wire;
use journey_types::{JourneyId, Timestamp};

pub use self::skip_reasons::{
    add_entries_of, merge as merge_skip_reasons, to_wire as skip_reasons_to_wire,
};

/// The counts of one journey in some partitions of this node; `version` 0 means all versions.
pub fn sum_here(
    partitions: &[PartitionHandle],
    journey: &JourneyId,
    version: u32,
) -> JourneyCounts {
    let mut sum = JourneyCounts::default();
    for partition in partitions {
        for mut counts in partition.counts(journey, version) {
            counts.remove_error_texts();
            sum.add(&counts);
        }
    }
    sum
}

/// The value of the goals reached in these partitions. Each version defines its own values.
pub fn local_goal_values(
    partitions: &[PartitionHandle],
    versions: &JourneyVersions,
    version: u32,
) -> BTreeMap<String, f64> {
    let mut sum = BTreeMap::new();
    let has_values = |plan: &&Arc<Plan>| plan.goals.iter().any(|goal| goal.value.is_some());
    for plan in versions.versions.values().filter(has_values) {
        let number = plan.version.get();
        if version != 0 && version != number {
            continue;
        }
        let counts = sum_here(partitions, &plan.journey, number);
        for (goal, value) in plan.goal_values(&counts.goals, &counts.goal_value_micros) {
            add_value(sum.entry(goal).or_default(), value);
        }
    }
    sum
}

/// Rounds the sum to millionths, so that 0.1 and 0.2 add up to 0.3.
fn add_value(sum: &mut f64, value: f64) {
    *sum = ((*sum + value) * 1e6).round() / 1e6;
}

/// Merges another node's counts.
pub fn merge_counts(sum: &mut wire::JourneyCounts, other: wire::JourneyCounts) {
    sum.entered += other.entered;
    sum.active += other.active;
    sum.parked += other.parked;
    sum.completed += other.completed;
    sum.held_out += other.held_out;
    sum.timers_fired += other.timers_fired;
    sum.tasks_overdue += other.tasks_overdue;
    sum.people += other.people;
    sum.events_not_kept += other.events_not_kept;
    skip_reasons::merge_entries(&mut sum.entries, other.entries);
    skip_reasons::merge(&mut sum.obstacles, other.obstacles);
    sum.message_statuses.extend(other.message_statuses);
    feedback::merge(&mut sum.email_cohorts, other.email_cohorts);
    for (content, part) in other.messages {
        sent_messages::add(sum.messages.entry(content).or_default(), part);
    }
    let maps = [
        (&mut sum.exited, other.exited),
        (&mut sum.withdrawn, other.withdrawn),
        (&mut sum.refused, other.refused),
        (&mut sum.emitted, other.emitted),
        (&mut sum.goals, other.goals),
        (&mut sum.recovered_after, other.recovered_after),
        (&mut sum.faded_after, other.faded_after),
    ];
    for (sums, others) in maps {
        for (name, n) in others {
            *sums.entry(name).or_default() += n;
        }
    }
    for (name, value) in other.goal_values {
        add_value(sum.goal_values.entry(name).or_default(), value);
    }
    for (name, step) in other.care {
        add_care(sum.care.entry(name).or_default(), step);
    }
    for (name, step) in other.steps {
        let sum = sum.steps.entry(name).or_default();
        sum.entered += step.entered;
        sum.left += step.left;
        sum.now += step.now;
    }
}

/// Turns the merged counts of all nodes into the counts for a client.
pub fn total_counts(sum: &mut wire::JourneyCounts) {
    statuses::total(sum);
    sum.messages.values_mut().for_each(sent_messages::total);
}

fn add_care(sum: &mut wire::StepCare, other: wire::StepCare) {
    sum.signals += other.signals;
    sum.struggles += other.struggles;
    for (name, more) in other.sums {
        *sum.sums.entry(name).or_default() += more;
    }
    for (name, more) in other.surveys {
        let sum = sum.surveys.entry(name).or_default();
        sum.answers += more.answers;
        sum.sum += more.sum;
        sum.expecting += more.expecting;
        sum.gap_sum += more.gap_sum;
    }
}

fn care_to_wire(care: &StepCare) -> wire::StepCare {
    let survey = |it: &SurveyCounts| wire::SurveyCounts {
        answers: it.n_answers,
        sum: it.sum as f64 / 100.0,
        expecting: it.n_expecting,
        gap_sum: it.gap_sum as f64 / 100.0,
    };
    let surveys = care.surveys.iter();
    wire::StepCare {
        signals: care.n_signals,
        sums: emotion_to_wire(care.sum),
        struggles: care.n_struggles,
        surveys: surveys
            .map(|(name, it)| (name.clone(), survey(it)))
            .collect(),
    }
}

/// Counts in wire form, as of now.
pub fn counts_to_wire(sum: &JourneyCounts, now: Timestamp) -> wire::JourneyCounts {
    let step = |counts: &StepCounts| wire::StepCounts {
        entered: counts.entered,
        left: counts.left,
        now: counts.now(),
    };
    let people = sum.people();
    let mut refused = sum.refused.clone();
    for (reason, count) in &sum.entries_refused {
        *refused.entry(reason.clone()).or_insert(0) += count;
    }
    let care = sum.care.clone().unwrap_or_default();
    let moves = |n: fn(&NextMove) -> u64| {
        care.next_moves
            .iter()
            .map(|(event, it)| (event.clone(), n(it)))
            .collect()
    };
    wire::JourneyCounts {
        entered: sum.entered,
        care: care
            .steps
            .iter()
            .map(|(id, it)| (id.to_string(), care_to_wire(it)))
            .collect(),
        recovered_after: moves(|it| it.n_recovered),
        faded_after: moves(|it| it.n_faded),
        active: sum.active(),
        parked: sum.parked(),
        completed: sum.completed,
        held_out: sum.held_out,
        steps: sum
            .steps
            .iter()
            .map(|(id, counts)| (id.to_string(), step(counts)))
            .collect(),
        messages: sent_by_content(sum),
        withdrawn: by_name(&sum.withdrawn),
        message_statuses: statuses::to_wire(&sum.statuses),
        email_cohorts: feedback::to_wire(&sum.cohorts),
        entries: skip_reasons::entries_to_wire(sum),
        obstacles: skip_reasons::to_wire(sum, now),
        refused,
        emitted: by_name(&sum.emitted),
        goals: sum.goals.clone(),
        timers_fired: sum.timers_fired,
        tasks_overdue: sum.tasks_overdue,
        people,
        events_not_kept: sum.events_not_kept,
        exited: sum.exited.clone(),
        goal_values: BTreeMap::new(),
    }
}

fn sent_by_content(sum: &JourneyCounts) -> BTreeMap<String, u64> {
    let mut sent = by_name(&sum.messages);
    for (content, n_withdrawn) in &sum.withdrawn {
        let n = sent.entry(content.to_string()).or_default();
        *n = sent_messages::part(*n, *n_withdrawn);
    }
    sent
}

fn by_name(counts: &BTreeMap<impl Display, u64>) -> BTreeMap<String, u64> {
    counts
        .iter()
        .map(|(name, count)| (name.to_string(), *count))
        .collect()
}

/// The level of each emotion by name.
pub fn emotion_to_wire(emotion: Emotion) -> BTreeMap<String, f64> {
    EMOTIONS
        .into_iter()
        .zip(emotion.levels())
        .map(|(name, level)| (name.to_owned(), level.get()))
        .collect()
}
