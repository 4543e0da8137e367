//! One journey: its picture with the people in it, and what was counted.

use futures::try_join;
use journey_client::wire;
use maud::{Markup, html};

use super::{address_of, comparison, counts, experiments, marks, people, purpose, standing};
use crate::address::with_query;
use crate::app::App;
use crate::fault::Fault;
use crate::format::instant;
use crate::links;
use crate::page::{Page, Section};
use crate::visit::Visit;

pub(super) async fn journey(app: App, visit: Visit) -> Result<Page, Fault> {
    let id = visit.part("id").to_owned();
    // Without one the picture is the newest, and the counts are those of all versions.
    let version = visit.asked("version").parse().unwrap_or(0);
    if let Ok(beside) = visit.asked("beside").parse() {
        return comparison::versions(app, id, [version, beside]).await;
    }
    let (read, counted, results) = try_join!(
        app.client.get_journey(wire::GetJourneyRequest {
            id: id.clone(),
            version,
            ..Default::default()
        }),
        app.client
            .get_journey_counts(wire::GetJourneyCountsRequest {
                id: id.clone(),
                version,
                ..Default::default()
            }),
        app.client
            .get_journey_results(wire::GetJourneyResultsRequest {
                id: id.clone(),
                ..Default::default()
            }),
    )?;
    let journey = read.journey.unwrap_or_default();
    let graph = read.graph.unwrap_or_default();
    let counts = counted.counts.unwrap_or_default();
    let is_one_version = version > 0 || journey.version == 1;
    let marks = marks::marks(&id, &graph, &counts, is_one_version);
    let picture = app.layouts.draw(&graph, &marks).await;
    let purpose_warning = purpose::warning(&app.client, &journey, &read.source).await;
    let main = html! {
        (head(&journey, version, visit.may_change()))
        (purpose_warning)
        (counts::cards(&counts))
        div.beside {
            div {
                h2 { "Funnel" }
                (picture)
                (at_other_steps(&id, &graph, &counts))
                (experiments::section(&results.experiments))
            }
            div { (counts::details(&counts)) }
        }
    };
    let title = if journey.title.is_empty() {
        id
    } else {
        journey.title
    };
    Ok(Page::new(Section::Journeys, title, main).live())
}

/// What it is called, whether it runs, and what can be done with it.
pub(super) fn head(journey: &wire::Journey, version: u32, may_change: bool) -> Markup {
    let address = address_of(&journey.id);
    let title = Some(&journey.title).filter(|title| !title.is_empty());
    html! {
        h1 { (title.unwrap_or(&journey.id)) }
        @if journey.archived {
            p { span.tag { "Archived" } " The journey accepts no entries." }
        } @else {
            p { (standing(journey.paused.as_ref(), journey.stopped.as_ref())) }
        }
        p.quiet {
            (journey.id)
            @if !journey.owner.is_empty() { " · " (journey.owner) }
            " · version " (journey.version) " published " (instant(journey.published_at.as_ref()))
        }
        nav.tools aria-label="Journey actions" {
            a href=(format!("{address}/report")) { "Report" }
            a href=(with_query("/console/write", &[("journey", &journey.id)])) { "Edit" }
            a href=(with_query("/console/message-log", &[("journey", &journey.id), ("workspace", &journey.workspace)])) { "Message log" }
            @if may_change { a href=(format!("{address}/control")) { "Pause · Stop · Resume" } }
            @if may_change {
                a href=(crate::archive::address_of("journey", &journey.id)) {
                    @if journey.archived { "Restore · Delete" } @else { "Archive · Delete" }
                }
            }
        }
        @if journey.versions.len() > 1 { (versions(journey, version)) }
    }
}

/// Other versions, alone and beside the one that is shown.
fn versions(journey: &wire::Journey, version: u32) -> Markup {
    let address = address_of(&journey.id);
    let is_current = |shown: u32| (shown == version).then_some("page");
    let one = |version: &u32| with_query(&*address, &[("version", &version.to_string())]);
    let beside = |other: &u32| with_query(one(&journey.version), &[("beside", &other.to_string())]);
    let others = journey
        .versions
        .iter()
        .rev()
        .filter(|it| **it != journey.version);
    html! {
        nav.tools aria-label="Versions" {
            span.quiet { "Metrics for" }
            a href=(address) aria-current=[is_current(0)] { "all versions" }
            @for version in journey.versions.iter().rev() {
                a href=(one(version)) aria-current=[is_current(*version)] { "version " (version) }
            }
            span.quiet { "Compare version " (journey.version) " with" }
            @for other in others {
                a href=(beside(other)) { (other) }
            }
        }
    }
}

/// Who is at steps that the version in the picture does not have.
pub(super) fn at_other_steps(
    journey: &str,
    graph: &wire::JourneyGraph,
    counts: &wire::JourneyCounts,
) -> Markup {
    let is_shown = |id: &String| graph.steps.iter().any(|step| step.id == *id);
    let others = counts.steps.iter();
    let others = others.filter(|(id, step)| step.now > 0 && !is_shown(id));
    html! {
        @if others.clone().next().is_some() {
            p {
                "In earlier versions: "
                @for (i, (id, step)) in others.enumerate() {
                    @if i > 0 { ", " }
                    (people(step.now)) " at " (links::step(journey, id))
                }
            }
        }
    }
}
