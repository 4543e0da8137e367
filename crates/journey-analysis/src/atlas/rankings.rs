//! Recommends journeys to pause or restart, accelerate, or launch.
//!
//! Each recommendation has evidence and a command. They are ranked by the number of affected
//! customers, not by a synthetic score.

use std::cmp::Reverse;

use journey_model::{Delay, DocumentKind, Plan, SafetyBrake, Step, StepKind, Target, WaitTrigger};
use journey_proto::v1::{AtlasAdvice, JourneyCounts, Segment};
use journey_wire::failing_step;

use super::estate::{PARKED, Portfolio};
use super::limits::LINES_MAX;
use crate::limits::SHARED_AUDIENCE_PEOPLE_MIN;
use crate::segments::condition_of;

/// Journeys that are failing or harmful, or have blocked customers.
pub(super) fn pause_or_restart(estate: &Portfolio) -> Vec<AtlasAdvice> {
    ranked(estate.journeys().flat_map(|(plan, counts)| {
        let halt = if estate.catalog.is_paused(&plan.journey) {
            None
        } else {
            harmful(estate, plan, counts).or_else(|| failing(plan, counts))
        };
        let halt = halt.or_else(|| halted(estate, plan, counts));
        let halt = halt.or_else(|| halted_in_part(estate, plan, counts));
        halt.into_iter().chain(parked(plan, counts))
    }))
}

/// For each journey that performs better than its holdout, the fullest wait that a message follows.
pub(super) fn accelerate(estate: &Portfolio) -> Vec<AtlasAdvice> {
    let moving = estate.journeys();
    let moving = moving.filter(|(plan, _)| !estate.catalog.is_paused(&plan.journey));
    ranked(moving.filter_map(|(plan, counts)| {
        let comparison = estate.helpful.get(&plan.journey)?;
        let waits = plan.steps.iter().filter_map(|step| {
            let n_waiting = counts.steps.get(step.id.as_str())?.now;
            (n_waiting > 0).then_some((step, wait_before_message(plan, step)?, n_waiting))
        });
        let (step, wait, n_waiting) = waits.max_by_key(|(_, _, n)| *n)?;
        let reason = format!(
            "{n_waiting} waiting {wait} at `{}` for a message, and the journey does better than its \
             holdout: {comparison}",
            step.id
        );
        let flags = format!(" --step {} --by 50%", step.id);
        Some(AtlasAdvice {
            step: step.id.to_string(),
            ..advice("accelerate", &flags, plan, n_waiting, reason)
        })
    }))
}

/// Journeys that are ready to launch for a segment, and segments that no journey serves.
pub(super) fn launch(estate: &Portfolio) -> Vec<AtlasAdvice> {
    let unused = estate.journeys().filter(|(plan, counts)| {
        counts.entered == 0 && plan.api_entries().next().is_some() && estate.halt(plan).is_none()
    });
    let mut lines: Vec<_> = unused.filter_map(|(plan, _)| ready(estate, plan)).collect();
    for segment in &estate.segments {
        if lines.iter().all(|line| line.segment != segment.id) {
            lines.extend(unserved(estate, segment));
        }
    }
    ranked(lines.into_iter())
}

fn harmful(estate: &Portfolio, plan: &Plan, counts: &JourneyCounts) -> Option<AtlasAdvice> {
    let comparison = estate.harmful.get(&plan.journey)?;
    let reason = format!("does worse than its holdout: {comparison}");
    Some(advice("pause", "", plan, counts.people, reason))
}

fn failing(plan: &Plan, counts: &JourneyCounts) -> Option<AtlasAdvice> {
    let n_arrivals = |step: &str| counts.steps.get(step).map_or(0, |it| it.entered);
    let met = failing_step(&counts.obstacles, n_arrivals)?;
    let reason = format!(
        "`{}` failed for {} today, and for {} of {} in all: {}",
        met.name,
        met.today,
        met.count,
        n_arrivals(&met.name),
        met.text
    );
    Some(advice("pause", "", plan, met.today, reason))
}

fn halted(estate: &Portfolio, plan: &Plan, counts: &JourneyCounts) -> Option<AtlasAdvice> {
    let (state, said) = estate.halt(plan)?;
    let n_refused = counts.refused.get(state).copied().unwrap_or(0);
    // Enrolled customers continue if the journey is stopped but not paused.
    let is_paused = estate.catalog.is_paused(&plan.journey);
    let n_held = if is_paused { counts.people } else { 0 };
    let reason = format!(
        "{state} since {}: {n_held} held, {n_refused} entries rejected",
        said.at
    );
    let n_people = n_held + n_refused;
    // The brake has evidence against the journey, and a broadcast is stopped for good.
    let is_final = said.by == SafetyBrake::CALLER || (plan.is_broadcast() && !is_paused);
    let is_missed = n_people > 0 && !is_final && !estate.harmful.contains_key(&plan.journey);
    is_missed.then(|| advice("resume", "", plan, n_people, reason))
}

/// Reports a filtered pause or stop, which blocks customers indefinitely if it is forgotten. Only
/// its operation has the number of held customers.
fn halted_in_part(estate: &Portfolio, plan: &Plan, counts: &JourneyCounts) -> Option<AtlasAdvice> {
    let numbers = estate.halted_in_part_by(plan);
    let numbers: Vec<String> = numbers.iter().map(|it| format!("operation {it}")).collect();
    let refused = ["paused", "stopped"].map(|state| counts.refused.get(state));
    let n_refused = refused.into_iter().flatten().sum();
    let reason = format!(
        "paused or stopped for some customers, by {}; {n_refused} entries rejected",
        numbers.join(", ")
    );
    let is_missed = !numbers.is_empty() && !estate.harmful.contains_key(&plan.journey);
    is_missed.then(|| advice("resume", "", plan, n_refused, reason))
}

fn parked(plan: &Plan, counts: &JourneyCounts) -> Option<AtlasAdvice> {
    let mut reason = format!("{} parked until an operator acts", counts.parked);
    let causes = counts.obstacles.iter().filter(|met| met.code == PARKED);
    let cause = causes.max_by_key(|met| (met.today, met.count));
    if let Some(met) = cause {
        let text = journey_customer::kernel::describe_cause(&met.code, &met.detail, &met.text);
        reason += &format!(", most often at `{}`: {text}", met.name);
    }
    (counts.parked > 0).then(|| AtlasAdvice {
        step: cause.map_or_else(String::new, |met| met.name.clone()),
        ..advice("retry", "", plan, counts.parked, reason)
    })
}

/// The duration of a wait whose timer leads to a message. Waits for a date are excluded, because an
/// appointment reminder must not move to another day.
fn wait_before_message(plan: &Plan, step: &Step) -> Option<String> {
    let mut timers = Vec::from_iter(step.timeout.map(|timeout| (timeout.after, timeout.next)));
    if let StepKind::Delay(Delay::For { span, .. }) = &step.kind {
        timers.push((*span, step.next));
    } else if let StepKind::WaitUntil(branches) = &step.kind {
        for branch in branches {
            match &branch.trigger {
                WaitTrigger::After { span, .. } => timers.push((*span, branch.next)),
                WaitTrigger::At { .. } => return None,
                WaitTrigger::Event { .. } | WaitTrigger::When { .. } => {}
            }
        }
    } else {
        return None;
    }
    let (span, next) = timers.into_iter().min_by_key(|(span, _)| *span)?;
    let sends =
        matches!(next, Target::Step(idx) if matches!(plan.step(idx).kind, StepKind::Message(_)));
    sends.then(|| span.to_string())
}

/// Recommends a launch for the largest segment that the trigger requires. Without such a segment,
/// the journey's audience is unknown.
fn ready(estate: &Portfolio, plan: &Plan) -> Option<AtlasAdvice> {
    let owners = &estate.catalog.owners;
    let workspace = owners.of(DocumentKind::Journey, plan.journey.as_str());
    let segments = estate.segments.iter().filter(|segment| {
        owners.serves(DocumentKind::Segment, &segment.id, workspace)
            && requires_segment(plan, &segment.id)
    });
    let largest = segments.max_by_key(|segment| segment.members);
    let Segment { id, members, .. } = largest.filter(|segment| segment.members > 0)?;
    let reason = format!(
        "ready for a launch, and nobody has entered yet; its trigger requires segment `{id}`, which \
         has {members}"
    );
    let flags = format!(" --segment {id}");
    Some(AtlasAdvice {
        segment: id.clone(),
        ..advice("launch", &flags, plan, *members, reason)
    })
}

/// Whether an `api` trigger's condition has `"segment" in customer.segments` as an `&&` operand.
fn requires_segment(plan: &Plan, segment: &str) -> bool {
    let conditions = plan.api_entries().filter_map(|it| it.condition.as_ref());
    let mut terms = conditions.flat_map(|condition| condition.source().split("&&"));
    terms.any(|term| {
        let words = term.split_whitespace();
        let words = words.map(|word| word.trim_matches(['"', '\'']));
        words.eq([segment, "in", "customer.segments"])
    })
}

/// Recommends a new journey if most sampled members of the segment are in none.
fn unserved(estate: &Portfolio, segment: &Segment) -> Option<AtlasAdvice> {
    let Segment { id, members, .. } = segment;
    let condition = condition_of(&estate.catalog, id).ok()?;
    let seen = estate.sample.iter();
    let seen = seen.filter(|customer| customer.conditions.met.contains(&condition));
    let n_seen = seen.clone().count();
    let n_alone = seen.filter(|it| it.instances.is_empty()).count();
    if n_seen < SHARED_AUDIENCE_PEOPLE_MIN || n_alone * 2 <= n_seen {
        return None;
    }
    let concerns = members * n_alone as u64 / n_seen as u64;
    Some(AtlasAdvice {
        action: "write".to_owned(),
        journey: String::new(),
        segment: id.clone(),
        step: String::new(),
        concerns,
        reason: format!(
            "about {concerns} of its {members} customers are in no journey ({n_alone} of {n_seen} sampled)"
        ),
        command: format!("journeyctl segment show {id}"),
    })
}

fn advice(verb: &str, flags: &str, plan: &Plan, concerns: u64, reason: String) -> AtlasAdvice {
    let journey = plan.journey.to_string();
    AtlasAdvice {
        action: verb.to_owned(),
        command: format!("journeyctl journey {verb} {journey}{flags} --dry-run"),
        journey,
        segment: String::new(),
        step: String::new(),
        concerns,
        reason,
    }
}

fn ranked(lines: impl Iterator<Item = AtlasAdvice>) -> Vec<AtlasAdvice> {
    let mut lines: Vec<_> = lines.collect();
    lines.sort_by_key(|line| Reverse(line.concerns));
    lines.truncate(LINES_MAX);
    lines
}
