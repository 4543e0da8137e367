//! What published journeys lack: events that nobody sends, fields whose absence has stopped somebody, and
//! traits that conditions read and nobody tells.

use std::collections::BTreeSet;

use journey_client::wire;
use journey_expression::ZONE_TRAITS;
use journey_model::{Catalog, EntryTrigger, Plan, StepKind};
use journey_types::IDENTIFY;
use serde::Serialize;

use super::inventory::Inventory;
use crate::nodes::Nodes;
use crate::output::{Output, share};
use crate::simulate::live;

const TRAITS: &str = "customer.traits.";

/// What the engine raises itself.
const RAISED: [&str; 8] = [
    journey_model::TEXT_SCORED,
    "decision_closed",
    "decision_outcome_ignored",
    "struggle_began",
    "struggle_ended",
    "segment_entered",
    "segment_left",
    "message_failed",
];

#[derive(Serialize)]
struct Gap {
    journey: String,
    lacks: String,
    /// How often that has stopped somebody; `None` where nothing happens that could be counted.
    stopped: Option<u64>,
    sources: String,
}

pub(super) async fn run(
    inventory: &Inventory,
    nodes: &Nodes,
    workspace: &str,
    output: Output,
) -> anyhow::Result<()> {
    let catalog = live(nodes).await?.catalog.serving(&workspace.parse()?);
    let skip_reasons = nodes
        .connect()
        .await?
        .list_obstacles(wire::ListObstaclesRequest::default())
        .await?
        .obstacles;
    let mut gaps: Vec<Gap> = Vec::new();
    for listed in skip_reasons {
        let (journey, skip_reason) = (listed.journey, listed.obstacle.unwrap_or_default());
        let path = listed.absent_path;
        if path.is_empty() || !catalog.journeys.contains_key(journey.as_str()) {
            continue;
        }
        let event = (skip_reason.place == "event").then_some(skip_reason.name.as_str());
        match gaps
            .iter_mut()
            .find(|it| it.journey == journey && it.lacks == path)
        {
            Some(known) => *known.stopped.get_or_insert_default() += skip_reason.count,
            None => gaps.push(Gap {
                journey,
                stopped: Some(skip_reason.count),
                sources: senders(inventory, &path, event),
                lacks: path,
            }),
        }
    }
    gaps.sort_by_key(|it| std::cmp::Reverse(it.stopped));
    for plan in plans(&catalog) {
        for lacks in never_sent(plan, &catalog, inventory) {
            if !gaps
                .iter()
                .any(|it| it.journey == plan.journey.as_str() && it.lacks == lacks)
            {
                gaps.push(Gap {
                    journey: plan.journey.to_string(),
                    lacks,
                    stopped: None,
                    sources: "none".to_owned(),
                });
            }
        }
    }
    let rows = gaps.iter().map(|it| {
        vec![
            it.journey.clone(),
            it.lacks.clone(),
            it.stopped.map_or_else(|| "-".to_owned(), |n| n.to_string()),
            it.sources.clone(),
        ]
    });
    let headings = ["journey", "missing", "stopped", "sources that send it"];
    let empty = "no journey lacks an event or a field";
    output.print_list(&gaps, &headings, rows, empty)
}

fn plans(catalog: &Catalog) -> impl Iterator<Item = &Plan> {
    catalog
        .journeys
        .keys()
        .filter_map(|journey| catalog.newest_plan(journey))
        .map(AsRef::as_ref)
}

/// Each source with how often it fills the field. Where the event is known, also those that never do.
fn senders(inventory: &Inventory, path: &str, event: Option<&str>) -> String {
    let (event, field) = match (path.strip_prefix(TRAITS), path.split_once(".properties.")) {
        (Some(name), _) => (Some(IDENTIFY), name),
        (None, Some((_, name))) => (event, name),
        (None, None) => return "-".to_owned(),
    };
    let field = field.split('.').next().unwrap_or(field);
    let meant = inventory.iter().filter(|(name, _, sent)| {
        event.map_or_else(|| sent.fields.contains_key(field), |it| it == *name)
    });
    let shares: Vec<String> = meant
        .map(|(name, source, sent)| {
            let n_filled = sent
                .fields
                .get(field)
                .map_or(0, |types| types.values().sum());
            format!("{source} in {} of {name}", share(n_filled, sent.events))
        })
        .collect();
    if shares.is_empty() {
        "none".to_owned()
    } else {
        shares.join(", ")
    }
}

fn never_sent(plan: &Plan, catalog: &Catalog, inventory: &Inventory) -> BTreeSet<String> {
    let steps = || {
        plans(catalog)
            .flat_map(|plan| &plan.steps)
            .map(|step| &step.kind)
    };
    let entries = plan.entry.iter().filter_map(|rule| {
        if let EntryTrigger::Event { name, .. } = &rule.trigger {
            Some(name)
        } else {
            None
        }
    });
    let expressions = plan.expressions();
    let counted = expressions
        .iter()
        .flat_map(|it| it.aggregates())
        .map(|it| &it.event);
    let events = entries
        .chain(plan.event_matches().map(|it| &it.event))
        .chain(counted)
        .filter(|name| {
            let is_raised = RAISED.contains(&name.as_str())
                || steps().any(|it| matches!(it, StepKind::Emit(emit) if emit.event == **name));
            !is_raised && !inventory.events.contains_key(name.as_str())
        });
    let traits = expressions.iter().flat_map(|it| &it.dependencies().traits).filter(|name| {
        let writes = |it: &journey_model::Assignment| matches!(&it.place, journey_model::Place::Trait(it) if it == *name);
        let is_written = steps().any(|it| matches!(it, StepKind::Update(all) if all.iter().any(writes)));
        let is_told = inventory.iter().any(|(event, _, sent)| event == IDENTIFY && sent.fields.contains_key(*name));
        !is_written && !is_told && *name != "*" && !ZONE_TRAITS.contains(&name.as_str())
    });
    events
        .map(|name| format!("event {name}"))
        .chain(traits.map(|name| format!("{TRAITS}{name}")))
        .collect()
}
