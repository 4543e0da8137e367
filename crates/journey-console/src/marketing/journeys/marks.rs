//! A published journey's diagram with its counts.

use journey_client::Client;
use journey_client::wire::{JourneyCounts, ObstacleCount};
use journey_edit::Value;

use super::health::{PARKED, is_failure};
use crate::routes;
use crate::widgets::format::{count, share};
use crate::widgets::graph::{Diagram, EdgeMark, Mark, Marks, Subjects, Trouble};

/// The diagram of a published version, from its source.
pub(super) async fn diagram(client: &Client, journey: &str, source: &str) -> Diagram {
    let document = journey_edit::document(source, "journey", journey);
    let value = document.map_or(Value::Null, |it| it.value);
    let subjects = Subjects::default().with_published(client, &value).await;
    Diagram::of(&value, &subjects)
}

/// Edges get flows only if the counts are those of the diagram's version alone.
pub(super) fn marks(
    journey: &str,
    diagram: &Diagram,
    counts: &JourneyCounts,
    is_one_version: bool,
) -> Marks {
    let mark = |id: &String| {
        let of_step = counts.steps.get(id).copied().unwrap_or_default();
        let trouble = trouble_at(id, of_step.now, counts);
        let mark = Mark {
            url: Some(routes::step(journey, id)),
            now: Some(of_step.now),
            entered: Some(of_step.entered),
            trouble: trouble.map(|text| Trouble {
                text,
                is_error: true,
            }),
            ..Mark::default()
        };
        (id.clone(), mark)
    };
    Marks {
        steps: diagram.steps.iter().map(|step| mark(&step.id)).collect(),
        edges: if is_one_version && counts.entered > 0 {
            edge_marks(diagram, counts)
        } else {
            Vec::new()
        },
        ..Marks::default()
    }
}

fn edge_marks(diagram: &Diagram, counts: &JourneyCounts) -> Vec<EdgeMark> {
    let flows = crate::widgets::graph::flows(diagram, counts);
    let edges = diagram.edges.iter().zip(flows);
    let marks = edges.map(|(edge, flow)| {
        let branching = edge.from.as_ref().filter(|_| !edge.label.is_empty());
        let left = branching.and_then(|step| counts.steps.get(step));
        let share = flow.zip(left).map(|(flow, step)| share(flow, step.left));
        EdgeMark {
            flow,
            share: share.unwrap_or_default(),
            ..EdgeMark::default()
        }
    });
    marks.collect()
}

/// The problem of a step at which customers are parked, or that failed today.
fn trouble_at(step: &str, now: u64, counts: &JourneyCounts) -> Option<String> {
    let skips = counts.obstacles.iter();
    let skips = skips.filter(|it| it.place == "step" && it.name == step && is_failure(it));
    let skips: Vec<&ObstacleCount> = skips.collect();
    let was_parked = skips.iter().any(|it| it.code == PARKED);
    let failed_today: u64 = skips.iter().map(|it| it.today).sum();
    if was_parked && counts.parked > 0 && now > 0 {
        Some("Customers parked".to_owned())
    } else if failed_today > 0 {
        Some(format!("Failed {} × today", count(failed_today)))
    } else {
        None
    }
}
