//! Counts of a journey's triggers and skip reasons.

use std::collections::BTreeSet;

use journey_customer::kernel::JourneyPlace;
use journey_customer::reporting::{JourneyCounts, SkipReasonLine, skip_reason_order};
use journey_model::Plan;
use journey_proto::v1 as wire;
use journey_types::Timestamp;
use journey_wire::timestamp_to_wire;

/// The counts of every trigger that has fired.
pub(super) fn entries_to_wire(counts: &JourneyCounts) -> Vec<wire::EntryCounts> {
    let places = counts.entered_by.keys().chain(counts.skip_reasons.keys());
    let places: BTreeSet<&JourneyPlace> = places.filter(|place| place.is_entry()).collect();
    let entry = |place: &JourneyPlace| wire::EntryCounts {
        kind: place.kind().to_owned(),
        event: place.name().to_owned(),
        came: counts.n_evaluated(place),
        entered: counts.entered_by.get(place).copied().unwrap_or(0),
    };
    places.into_iter().map(entry).collect()
}

/// Adds the version's triggers that have never fired.
pub fn add_entries_of(plan: &Plan, entries: &mut Vec<wire::EntryCounts>) {
    for rule in &plan.entry {
        let place = JourneyPlace::of_rule(rule);
        let entry = wire::EntryCounts {
            kind: place.kind().to_owned(),
            event: place.name().to_owned(),
            ..Default::default()
        };
        if !entries.iter().any(|known| is_same_trigger(known, &entry)) {
            entries.push(entry);
        }
    }
}

/// The skip reasons, as of now.
pub fn to_wire(counts: &JourneyCounts, now: Timestamp) -> Vec<wire::ObstacleCount> {
    let lines = counts.skip_reason_lines().into_iter();
    lines.map(|line| line_to_wire(line, now)).collect()
}

fn line_to_wire(line: SkipReasonLine<'_>, now: Timestamp) -> wire::ObstacleCount {
    let count = wire::ObstacleCount {
        place: line.place.kind().to_owned(),
        name: line.place.name().to_owned(),
        code: line.code.to_owned(),
        text: line.text,
        detail: line.detail.to_owned(),
        count: line.n,
        ..Default::default()
    };
    match line.met {
        None => count,
        Some(met) => wire::ObstacleCount {
            workspace: met.customer.workspace.to_string(),
            customer_id: met.customer.customer.to_string(),
            last_at: Some(timestamp_to_wire(met.last_at)),
            today: met.n_on_day_of(now),
            ..count
        },
    }
}

/// Whether both counts belong to the same trigger.
fn is_same_trigger(one: &wire::EntryCounts, other: &wire::EntryCounts) -> bool {
    one.event == other.event && one.kind == other.kind
}

/// Adds the entries that another node counted.
pub(super) fn merge_entries(sum: &mut Vec<wire::EntryCounts>, others: Vec<wire::EntryCounts>) {
    for other in others {
        match sum.iter_mut().find(|entry| is_same_trigger(entry, &other)) {
            Some(entry) => {
                entry.came += other.came;
                entry.entered += other.entered;
            }
            None => sum.push(other),
        }
    }
}

/// Merges another node's skip reason counts.
pub fn merge(sum: &mut Vec<wire::ObstacleCount>, others: Vec<wire::ObstacleCount>) {
    fn is_same_reason(one: &wire::ObstacleCount, other: &wire::ObstacleCount) -> bool {
        one.text == other.text && one.name == other.name && one.place == other.place
    }
    let seconds = |met: &wire::ObstacleCount| met.last_at.as_ref().map(|at| (at.seconds, at.nanos));
    for other in others {
        match sum.iter_mut().find(|known| is_same_reason(known, &other)) {
            Some(known) => {
                let count = known.count + other.count;
                let today = known.today + other.today;
                if seconds(&other) > seconds(known) {
                    *known = other;
                }
                known.count = count;
                known.today = today;
            }
            None => sum.push(other),
        }
    }
    fn order(met: &wire::ObstacleCount) -> impl Ord + use<'_> {
        skip_reason_order(&met.place, &met.name, met.count, &met.text)
    }
    sum.sort_by(|one, other| order(one).cmp(&order(other)));
}

#[cfg(test)]
mod tests;
