//! One page of the atlas: a line for each journey, and the rankings.

use journey_model::Plan;
use journey_node::node::Node;
use journey_node::paging::{Page, page_size, token_parts, token_text};
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use tonic::Status;

use super::{emotion, estate, rankings, touchpoint_maps};
use crate::atlas::estate::Portfolio;
use crate::atlas::relations::Relations;
use crate::counts::redaction::redact_counts;

/// Builds one page. With `redacts`, personal data is removed from skip reasons.
pub async fn page(
    node: &Node,
    scope: &RequestScope,
    request: &wire::GetAtlasRequest,
    redacts: bool,
) -> Result<wire::Atlas, Status> {
    let mut atlas = wire::Atlas::default();
    if scope.is_forwarded {
        atlas.counts = estate::counts(node, scope).await?;
        // A client can also mark its request as forwarded.
        if redacts {
            atlas.counts.values_mut().for_each(redact_counts);
        }
        return Ok(atlas);
    }
    let mut page = Page::new(page_size(request.page_size)?);
    let (_, after) = token_parts(&request.page_token)?.unwrap_or_default();
    let mut estate = Portfolio::of(node, scope).await?;
    // The recommendations quote skip reasons.
    if redacts {
        estate.counts.values_mut().for_each(redact_counts);
    }
    let relations = Relations::of(&estate);
    let journeys = estate.journeys();
    let mut later = journeys.filter(|(plan, _)| plan.journey.as_str() > after.as_str());
    let is_whole = later.all(|(plan, counts)| page.push(line(&estate, &relations, plan, counts)));
    if let Some(last) = page.last().filter(|_| !is_whole) {
        atlas.next_page_token = token_text(0, &last.id);
    }
    atlas.journeys = page.into_items();
    if after.is_empty() {
        atlas.pause_or_restart = rankings::pause_or_restart(&estate);
        atlas.accelerate = rankings::accelerate(&estate);
        atlas.launch = rankings::launch(&estate);
        atlas.touchpoint_maps = touchpoint_maps::summaries(&estate.catalog);
    }
    Ok(atlas)
}

pub(super) fn line(
    estate: &Portfolio,
    relations: &Relations<'_>,
    plan: &Plan,
    counts: &wire::JourneyCounts,
) -> wire::AtlasJourney {
    let goal = plan.goals.first().map(|goal| goal.id.clone());
    let goal = goal.unwrap_or_default();
    let steps = counts.steps.iter().filter(|(_, step)| step.now > 0);
    let fullest = steps.max_by_key(|(_, step)| step.now);
    let running = if estate.halted_in_part_by(plan).is_empty() {
        "running"
    } else {
        "running in part"
    };
    let state = estate.halt(plan).map_or(running, |(word, _)| word);
    wire::AtlasJourney {
        id: plan.journey.to_string(),
        title: plan.title.clone().unwrap_or_default(),
        owner: plan.owner.clone().unwrap_or_default(),
        state: state.to_owned(),
        entered: counts.entered,
        people: counts.people,
        parked: counts.parked,
        goal_reached: counts.goals.get(&goal).copied().unwrap_or(0),
        goal,
        fullest_step: fullest.map(|(id, _)| id.clone()).unwrap_or_default(),
        at_fullest_step: fullest.map_or(0, |(_, step)| step.now),
        overlaps: relations.overlaps(plan),
        dependencies: relations.dependencies(plan),
        participants: participants(plan).to_owned(),
        emotional_curve: emotion::curve(plan, counts),
    }
}

/// The value of a journey's `participants` field.
const fn participants(plan: &Plan) -> &'static str {
    if plan.is_for_employees {
        "employees"
    } else {
        "customers"
    }
}
