//! What was counted of a journey, for its picture.

use std::collections::BTreeMap;

use journey_client::wire::{JourneyCounts, JourneyGraph, ObstacleCount};

use super::health::{PARKED, is_failure};
use crate::address::path;
use crate::format::count;
use crate::graph::{Mark, Marks};

/// Of the counts of that version alone: where those of others are among them, nobody can say who
/// took which way.
pub(super) fn marks(
    journey: &str,
    graph: &JourneyGraph,
    counts: &JourneyCounts,
    is_one_version: bool,
) -> Marks {
    let mut n_ways_in: BTreeMap<&str, usize> = BTreeMap::new();
    let transitions = graph.steps.iter().flat_map(|step| &step.transitions);
    for transition in transitions {
        *n_ways_in.entry(&transition.to).or_default() += 1;
    }
    // Customers come to the first step from outside too.
    if let Some(first) = graph.steps.first() {
        n_ways_in.remove(&*first.id);
    }
    let mark = |id: &String| {
        let of_step = counts.steps.get(id).copied().unwrap_or_default();
        let mark = Mark {
            address: path(&["console", "journeys", journey, "steps", id]),
            now: of_step.now,
            entered: of_step.entered,
            left: of_step.left,
            has_one_way_in: is_one_version && n_ways_in.get(&**id) == Some(&1),
            trouble: trouble_at(id, of_step.now, counts),
        };
        (id.clone(), mark)
    };
    Marks {
        steps: graph.steps.iter().map(|step| mark(&step.id)).collect(),
    }
}

/// What goes wrong at a step, if somebody is still parked there or it failed today.
fn trouble_at(step: &str, now: u64, counts: &JourneyCounts) -> Option<String> {
    let met = counts.obstacles.iter();
    let met = met.filter(|met| met.place == "step" && met.name == step && is_failure(met));
    let met: Vec<&ObstacleCount> = met.collect();
    let was_parked = met.iter().any(|met| met.code == PARKED);
    let failed_today: u64 = met.iter().map(|met| met.today).sum();
    if was_parked && counts.parked > 0 && now > 0 {
        Some("customers parked".to_owned())
    } else if failed_today > 0 {
        Some(format!("failed {} × today", count(failed_today)))
    } else {
        None
    }
}
