//! Compares a touchpoint map with the counts and reports of the journeys that it links to.
//!
//! Partitions count per journey and step, not per segment. The numbers are therefore those of all
//! entrants, and a sample estimates how many of them belong to the persona.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use journey_model::{
    Catalog, DocumentKind, LinkedSteps, Mood, Touchpoint, TouchpointLink, TouchpointMap,
};
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_proto::v1::touchpoint::Verdict;
use journey_types::report::{Funnel, FunnelStep, Interval, Report};
use journey_types::{JourneyId, StepId};
use journey_wire::{report_query_from_wire, timestamp_to_wire};
use tonic::Status;

use super::emotion;
use super::estate::Portfolio;
use super::limits::{MAPS_LISTED_MAX, SIGNALS_FOR_VERDICT_MIN};
use crate::limits::SHARED_AUDIENCE_PEOPLE_MIN;
use crate::reports::gather;
use crate::segments::condition_of;

pub(super) fn summaries(catalog: &Catalog) -> Vec<wire::TouchpointMapSummary> {
    let maps = catalog.touchpoint_maps.values().take(MAPS_LISTED_MAX);
    let summaries = maps.map(|map| {
        let broken = map.links().filter(|link| resolve(catalog, link).is_err());
        wire::TouchpointMapSummary {
            id: map.id.to_string(),
            title: map.title.clone().unwrap_or_default(),
            persona: map.persona.name.clone(),
            touchpoints: u32::try_from(map.touchpoints().count()).unwrap_or(u32::MAX),
            broken_links: u32::try_from(broken.count()).unwrap_or(u32::MAX),
        }
    });
    summaries.collect()
}

/// Returns a touchpoint map with the results of its linked steps.
pub async fn measure(
    node: &Node,
    scope: &RequestScope,
    request: &wire::GetTouchpointMapRequest,
) -> Result<wire::TouchpointMap, Status> {
    let catalog = node.catalog_for(&scope.workspaces);
    let map = catalog.touchpoint_maps.get(request.id.as_str());
    let map = map.ok_or_else(|| ServerError::NotFound {
        kind: "touchpoint map",
        name: request.id.clone(),
        hint: "`journeyctl atlas` lists the maps",
    })?;
    let mut totals = wire::GetReportRequest {
        range: request.range.clone(),
        interval: Interval::Total.to_string(),
        ..Default::default()
    };
    let query = report_query_from_wire(&totals, node.now());
    let query = query.map_err(|error| ServerError::invalid(error.field, error.problem))?;
    let query = Funnel::query(query.buckets);
    totals.metrics = query.metrics.iter().map(ToString::to_string).collect();
    totals.group_by = query.group_by.iter().map(ToString::to_string).collect();
    let estate = Portfolio::without_holdouts(node, scope).await?;
    let mut reports = BTreeMap::new();
    let links: Vec<&TouchpointLink> = map.links().collect();
    for link in links {
        let journey = &link.journey;
        if !reports.contains_key(journey) && resolve(&estate.catalog, link).is_ok() {
            totals.journey = journey.to_string();
            let report = gather(node, scope, std::slice::from_ref(journey), &totals, &query);
            reports.insert(journey.clone(), report.await?);
        }
    }
    let measured = Measured { estate, reports };
    Ok(wire::TouchpointMap {
        start: Some(timestamp_to_wire(query.buckets.start())),
        end: Some(timestamp_to_wire(query.buckets.end())),
        ..measured.map(map)
    })
}

/// The linked steps in the journey's newest version, or why the link cannot be measured.
fn resolve<'c>(catalog: &'c Catalog, link: &TouchpointLink) -> Result<LinkedSteps<'c>, String> {
    let journey = &link.journey;
    let plan = catalog.newest_plan(journey).ok_or_else(|| {
        format!("journey `{journey}` is not published, or is not limited to your workspaces")
    })?;
    let linked = link.resolve(plan);
    linked.map_err(|step| format!("journey `{journey}` no longer has the step `{step}`"))
}

/// Everything that was read for one map.
struct Measured {
    estate: Portfolio,
    /// The totals of the period by step and reason, for each journey with a working link.
    reports: BTreeMap<JourneyId, Report>,
}

impl Measured {
    fn map(&self, map: &TouchpointMap) -> wire::TouchpointMap {
        let stages = map.stages.iter().map(|stage| wire::TouchpointStage {
            title: stage.title.clone(),
            goal: stage.goal.clone().unwrap_or_default(),
            touchpoints: Vec::from_iter(stage.touchpoints.iter().map(|it| self.touchpoint(it))),
        });
        let persona = &map.persona;
        let mut segments = self.estate.segments.iter();
        let segment = segments.find(|it| it.id == persona.segment.as_str());
        let journeys = self.reports.keys();
        wire::TouchpointMap {
            id: map.id.to_string(),
            title: map.title.clone().unwrap_or_default(),
            persona: Some(wire::Persona {
                name: persona.name.clone(),
                description: persona.description.clone().unwrap_or_default(),
                segment: persona.segment.to_string(),
                members: segment.map(|it| it.members),
            }),
            stages: stages.collect(),
            notes: journeys.map(|it| self.population(map, it)).collect(),
            ..Default::default()
        }
    }

    fn touchpoint(&self, touchpoint: &Touchpoint) -> wire::Touchpoint {
        let mut result = wire::Touchpoint {
            title: touchpoint.title.clone(),
            channel: touchpoint.channel.clone().unwrap_or_default(),
            thought: touchpoint.thought.clone().unwrap_or_default(),
            expected: touchpoint.expected.word().to_owned(),
            expected_valence: touchpoint.expected.valence(),
            ..Default::default()
        };
        let Some(link) = &touchpoint.link else {
            return result;
        };
        result.journey = link.journey.to_string();
        result.steps = link.steps.iter().map(ToString::to_string).collect();
        match resolve(&self.estate.catalog, link) {
            Ok(linked) => result.results = self.results(link, &linked),
            Err(problem) => result.problem = problem,
        }
        let results = result.results.as_ref();
        let enough = results.filter(|it| it.signals >= SIGNALS_FOR_VERDICT_MIN);
        if let Some(valence) = enough.and_then(|it| it.valence) {
            result.set_verdict(match Mood::of_valence(valence).cmp(&touchpoint.expected) {
                Ordering::Less => Verdict::Worse,
                Ordering::Equal => Verdict::AsExpected,
                Ordering::Greater => Verdict::Better,
            });
        }
        result
    }

    fn results(
        &self,
        link: &TouchpointLink,
        linked: &LinkedSteps<'_>,
    ) -> Option<wire::TouchpointResults> {
        let report = self.reports.get(&link.journey)?;
        let counts = self.estate.counts.get(link.journey.as_str())?;
        let funnel = linked.plan().funnel(report);
        let sum = |steps: &[&StepId], number: fn(&FunnelStep) -> i64| {
            let all = funnel.steps.iter();
            let selected = all.filter(|step| steps.iter().any(|id| id.as_str() == step.step));
            u64::try_from(selected.map(number).sum::<i64>()).unwrap_or(0)
        };
        let steps = Vec::from_iter(&link.steps);
        let reached = sum(&linked.first_steps(), |step| step.entered);
        let (dropped, converted) = (
            sum(&steps, |step| step.dropped),
            sum(&steps, |step| step.converted),
        );
        // An arrival at a later linked step is a move within the touchpoint, and no departure from it.
        let n_inner_moves = sum(&steps, |step| step.entered) - reached;
        let departed = sum(&steps, FunnelStep::departed).saturating_sub(n_inner_moves);
        let ids = || link.steps.iter().map(StepId::as_str);
        let waiting = ids().filter_map(|id| Some(counts.steps.get(id)?.now));
        let struggles = ids().filter_map(|id| Some(counts.care.get(id)?.struggles));
        let (signals, valence) = emotion::at_steps(counts, &link.steps);
        let emotion = valence.map_or("unknown", |it| Mood::of_valence(it).word());
        Some(wire::TouchpointResults {
            journey_entries: u64::try_from(funnel.entered).unwrap_or(0),
            reached,
            dropped,
            converted,
            departed: departed.max(dropped + converted),
            waiting: waiting.sum(),
            signals,
            valence,
            emotion: emotion.to_owned(),
            struggles: struggles.sum(),
        })
    }

    /// States whose numbers a journey contributes, and how many of them match the persona.
    fn population(&self, map: &TouchpointMap, journey: &JourneyId) -> String {
        let (catalog, segment) = (&self.estate.catalog, &map.persona.segment);
        let place = match catalog.owners.of(DocumentKind::Journey, journey.as_str()) {
            Some(workspace) => format!("workspace `{workspace}`"),
            None => "any workspace".to_owned(),
        };
        let mut text = format!(
            "The numbers of `{journey}` count everybody who entered it in {place}, not only the segment `{segment}`."
        );
        let sample = self.estate.sample.iter();
        let inside = sample.filter(|it| it.instances.values().any(|at| at.journey == *journey));
        let n_inside = inside.clone().count();
        if n_inside >= SHARED_AUDIENCE_PEOPLE_MIN
            && let Ok(condition) = condition_of(catalog, segment.as_str())
        {
            let members = inside.filter(|it| it.conditions.met.contains(&condition));
            let n_members = members.count();
            let percent = (n_members * 100 + n_inside / 2) / n_inside;
            text += &format!(
                " About {percent}% of the people in it now are in that segment ({n_members} of {n_inside} sampled)."
            );
        }
        text
    }
}
