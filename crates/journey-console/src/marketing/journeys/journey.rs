//! A journey's page: trends, the diagram with its counts, and results.

use futures::{join, try_join};
use journey_client::parallel_run::is_parallel_run;
use journey_client::wire;
use maud::{Html, html};

use super::report::Rates;
use super::{comparison, counts, experiments, marks, parallel_run, purpose, state_tags, title_of};
use crate::editors::drafts;
use crate::marketing::trends;
use crate::operations::bulk;
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::instant;
use crate::widgets::graph::Diagram;
use crate::widgets::links;
use crate::widgets::prose;
use crate::widgets::ui;

pub(super) async fn journey(app: App, visit: Visit) -> Result<Page, Fault> {
    let id = visit.param("id").to_owned();
    // Without a version, the diagram is the newest one and the counts cover all versions.
    let version = visit.query("version").parse().unwrap_or(0);
    if let Ok(beside) = visit.query("beside").parse() {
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
    let counts = counted.counts.unwrap_or_default();
    let (diagram, trends, purpose_warning, rates, arm_rates) = join!(
        marks::diagram(&app.client, &id, &read.source),
        trends::of_journey(&app, &id),
        purpose::warning(&app.client, &journey, &read.source, read.respects_opt_outs),
        Box::pin(Rates::read_or_empty(&app, &id, false)),
        Box::pin(Rates::read_or_empty(&app, &id, true)),
    );
    let is_one_version = version > 0 || journey.version == 1;
    let mut marks = marks::marks(&id, &diagram, &counts, is_one_version);
    // Rates cover all versions.
    for (step, mark) in marks.steps.iter_mut().filter(|_| version == 0) {
        mark.rates = rates.of_box(step);
    }
    let picture = app.layouts.draw(&diagram, &marks).await;
    let actions = html! {
        @if !journey.archived {
            (bulk::state_buttons(&journey, &visit))
            (bulk::buttons(&id, &visit))
            (drafts::edit_button("journey", &id))
        }
    };
    let main = html! {
        (head(&journey, &actions))
        (purpose_warning)
        (prose::warnings(&read.warnings))
        (parallel_run::panel(&journey, &visit))
        (trends)
        div.split.journey {
            div {
                section.panel {
                    h2 { "Funnel" }
                    (versions(&journey, version))
                    (counts::cards(&counts))
                    (picture)
                    (at_other_steps(&id, &diagram, &counts))
                }
                (experiments::section(&results.experiments, &arm_rates))
                (counts::messages(&counts, &diagram))
            }
            div.journey-facts { (rules(&diagram)) (counts::details(&counts)) }
        }
    };
    Ok(Page::new(Section::Journeys, title_of(&journey), main).live())
}

/// The journey's name, its state, and links to its other pages.
pub(super) fn head(journey: &wire::Journey, actions: &Html) -> Html {
    let of_journey = [
        ("journey", &*journey.id),
        ("workspace", &*journey.workspace),
    ];
    let log = with_query(routes::MESSAGE_LOG, &of_journey);
    let yaml = with_query(routes::YAML, &of_journey[..1]);
    let manage = if journey.archived {
        "Restore · Delete"
    } else {
        "Archive · Delete"
    };
    let mut tabs = vec![
        ("Overview", routes::journey(&journey.id), true),
        ("Report", routes::journey_report(&journey.id), false),
        ("Message log", log, false),
        ("YAML", yaml, false),
        (
            manage,
            routes::archive_document("journey", &journey.id),
            false,
        ),
    ];
    if !journey.archived && !is_parallel_run(journey) {
        let start = routes::parallel_run_start(&journey.id);
        tabs.push(("Start parallel run", start, false));
    }
    html! {
        (ui::heading(title_of(journey), "", actions))
        p.journey-state {
            @if journey.archived {
                span.tag { "Archived" } " The journey accepts no entries. "
            } @else {
                (state_tags(journey)) " "
            }
            span.quiet {
                "Version " (journey.version) ", published " (instant(journey.published_at.as_ref()))
                @if !journey.owner.is_empty() { " · " (journey.owner) }
                " · ID " (journey.id)
            }
        }
        (ui::tabs("Journey pages", &tabs))
    }
}

/// The rules that apply at every step.
fn rules(diagram: &Diagram) -> Html {
    let lists = [("Goal", &diagram.goals), ("Exit", &diagram.exits)];
    html! { @if lists.iter().any(|(_, rules)| !rules.is_empty()) {
        section {
            h2 { "Rules" }
            dl.facts { @for (name, rules) in lists { @for rule in rules {
                dt { (name) } dd { (rule) }
            } } }
        }
    } }
}

/// Links to the counts of each version, and to comparisons. Empty for a journey's first version.
pub(super) fn versions(journey: &wire::Journey, version: u32) -> Html {
    if journey.version == 1 {
        return html! {};
    }
    let url = routes::journey(&journey.id);
    let is_current = |shown: u32| (shown == version).then_some("page");
    let one = |version: &u32| with_query(&*url, &[("version", &version.to_string())]);
    let beside = |other: &u32| with_query(one(&journey.version), &[("beside", &other.to_string())]);
    let others = journey
        .versions
        .iter()
        .rev()
        .filter(|it| **it != journey.version);
    html! {
        nav.tools aria-label="Versions" {
            span.quiet { "Metrics for" }
            a href=(url) aria-current=[is_current(0)] { "all versions" }
            @for version in journey.versions.iter().rev() {
                a href=(one(version)) aria-current=[is_current(*version)] { "version " (version) }
            }
            @if journey.versions.len() > 1 {
                span.quiet { "Compare version " (journey.version) " with" }
            }
            @for other in others {
                a href=(beside(other)) { (other) }
            }
        }
        @if version == 0 { p.hint {
            "Select a version to see how many customers took each path. "
            "A customer who was moved to another version enters the step again."
        } }
    }
}

/// The customers at steps that the diagram's version does not have.
pub(super) fn at_other_steps(
    journey: &str,
    diagram: &Diagram,
    counts: &wire::JourneyCounts,
) -> Html {
    let is_shown = |id: &String| diagram.step(id).is_some();
    let others = counts.steps.iter();
    let others = others.filter(|(id, step)| step.now > 0 && !is_shown(id));
    html! {
        @if others.clone().next().is_some() {
            p {
                "In earlier versions: "
                @for (i, (id, step)) in others.enumerate() {
                    @if i > 0 { ", " }
                    (crate::widgets::format::counted(step.now, "instance")) " at " (links::step(journey, id))
                }
            }
        }
    }
}
