//! The map: a picture with sliders, and tables in which each number opens to its cases.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use journey_discovery::words::{span, walk};
use journey_discovery::{Map, MapOptions, MapStudy, Tally, Touchpoint, Walk, touchpoints};
use journey_dry_run::Compiled;
use maud::{Html, html};
use parking_lot::Mutex;
use tokio::task::spawn_blocking;

use super::question::{Field, Question};
use super::reading::Kept;
use super::{heading, refused};
use crate::editors::yaml::library::Library;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::{CASES_NAMED_MAX, DISCOVERED_ROWS_MAX, MAP_DRAWN_MAX};
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::{count, counted, share};
use crate::widgets::graph::Detail;
use crate::widgets::links;
use crate::widgets::prose::prose;

const FIELDS: [Field; 4] = [
    ("goal", "Goal", "purchase"),
    ("case", "Case property", "session_id"),
    ("gap", "Inactivity gap", "30m"),
    ("detail", "Split events by", "page"),
];
/// Paths and loops.
const WALKS_SHOWN: usize = 10;
/// Events of the picture before a slider was moved.
const EVENTS_DRAWN: usize = 10;

type Touchpoints = BTreeMap<String, BTreeSet<Touchpoint>>;

#[derive(Debug, Default)]
pub(super) struct State {
    kept: Kept<Map>,
    library: Library,
    /// With the hashes of the documents that they are of: a slider must not compile them all.
    heard: Mutex<(Vec<String>, Arc<Touchpoints>)>,
}

impl State {
    async fn touchpoints(&self, app: &App) -> Result<Arc<Touchpoints>, Fault> {
        let documents = self.library.all(&app.client).await?;
        let hashes: Vec<String> = documents.iter().map(|it| it.hash.clone()).collect();
        if self.heard.lock().0 != hashes {
            let heard =
                spawn_blocking(|| Some(touchpoints(&Compiled::of(documents).ok()?.catalog)));
            let heard = heard.await.ok().flatten().unwrap_or_default();
            *self.heard.lock() = (hashes, Arc::new(heard));
        }
        Ok(Arc::clone(&self.heard.lock().1))
    }
}

/// It stays as it is: reading the archive takes seconds.
pub(super) async fn show(state: Arc<State>, app: App, visit: Visit) -> Result<Page, Fault> {
    let question = Question::of(&visit, &FIELDS);
    let page = page(&state, &app, &visit, &question).await;
    Ok(page.unwrap_or_else(|fault| refused(routes::PROCESS_MAP, &question, &fault)))
}

async fn page(state: &State, app: &App, visit: &Visit, question: &Question) -> Result<Page, Fault> {
    let study = MapStudy::new(MapOptions {
        goal: question.text("goal"),
        case: question.text("case"),
        gap: question.span("gap")?,
        detail: question.text("detail"),
        by: None,
        n_examples: CASES_NAMED_MAX,
        n_walks: WALKS_SHOWN,
        drafts: true,
    });
    let answer = state.kept.answer(app, question, study).await?;
    let (map, workspace) = (&answer.report, question.workspace());
    let slid =
        |name, unmoved: usize, n_max| visit.query(name).parse().unwrap_or(unmoved).min(n_max);
    let n_events_max = map.steps.len().min(MAP_DRAWN_MAX.0);
    let detail = Detail {
        n_events: slid("events", EVENTS_DRAWN, n_events_max).max(1),
        n_further: slid("paths", 0, MAP_DRAWN_MAX.1),
    };
    let heard = state.touchpoints(app).await?;
    let picture = app.layouts.draw_lived(map, detail).await;
    let main = html! {
        (heading(routes::PROCESS_MAP, workspace))
        (question.form())
        (answer.caveat())
        @if map.cases == 0 { p { "No archived events match." } } @else {
            (summary(map))
            form.sliders {
                (question.hidden())
                (slider("events", "Rare events", 1, detail.n_events, n_events_max))
                (slider("paths", "Rare paths", 0, detail.n_further, MAP_DRAWN_MAX.1))
                button { "Update" }
            }
            div #picture { (picture) }
            (steps(map, &heard, workspace))
            (transitions(map, workspace))
            (walks(map, workspace))
            (draft(map))
        }
    };
    Ok(Page::new(Section::Discovery, "Process mining", main))
}

fn slider(name: &str, label: &str, min: usize, value: usize, max: usize) -> Html {
    html! { label {
        (label) input type="range" name=(name) min=(min) max=(max) value=(value) aria-label=(label);
        output { (value) }
    } }
}

fn summary(map: &Map) -> Html {
    html! {
        div.cards {
            div.card { b { (count(map.cases)) } "cases" }
            div.card { b { (count(map.people.unwrap_or_default())) } "customers" }
            div.card { b { (count(map.events)) } "events" }
            @if let Some(goal) = &map.goal {
                div.card { b { (share(map.reached, map.cases)) } "reached " (goal) }
            }
            div.card { b { (count(map.open)) } "still open" }
        }
        @if map.events_without_case > 0 {
            p.warn { "The case property is missing in " (counted(map.events_without_case, "event")) ". Such events form one case per customer." }
        }
        @if let Some(moment) = &map.moment_of_truth {
            p { b { "Moment of truth" } " at " (prose(&moment.to_string())) "." }
        }
    }
}

/// A number of cases that opens to some of them.
fn cases(tally: &Tally, label: &str, workspace: &str) -> Html {
    html! { td.n data-label=[(tally.cases > 0).then_some(label)] { @if tally.cases > 0 { details {
        summary { (count(tally.cases)) }
        ul { @for case in &tally.examples {
            li { (links::customer(workspace, case.customer())) " " span.quiet { (case.key()) } }
        } }
    } } } }
}

fn caption(n_rows: usize) -> Html {
    html! { @if n_rows > DISCOVERED_ROWS_MAX {
        caption { "Top " (DISCOVERED_ROWS_MAX) " of " (n_rows) }
    } }
}

fn steps(map: &Map, heard: &Touchpoints, workspace: &str) -> Html {
    let ended = if map.goal.is_some() {
        "Drop-offs"
    } else {
        "Ended"
    };
    html! {
        h2 { "Steps" }
        div.scroll tabindex="0" { table.stacked {
            (caption(map.steps.len()))
            thead { tr {
                th { "Event" } th.n { "Cases" } th.n { "Events" }
                @if map.goal.is_some() { th.n { "Conversion rate" } }
                th.n { (ended) } th.n { "Failed next" } th.n { "Median time" } th { "Used by" }
            } }
            tbody { @for step in map.steps.iter().take(DISCOVERED_ROWS_MAX) { tr {
                th scope="row" { (step.name) }
                (cases(&step.tally, "Cases", workspace))
                td.n data-label="Events" { (count(step.events)) }
                @if map.goal.is_some() {
                    td.n data-label="Conversion rate" { (share(step.reached, step.tally.cases)) }
                }
                (cases(&step.gave_up, ended, workspace))
                (cases(&step.failed, "Failed next", workspace))
                td.n data-label="Median time" { (span(step.stay.median_ms)) }
                td { @for it in heard.get(&step.name).into_iter().flatten().take(CASES_NAMED_MAX) { div {
                    (links::journey(&it.journey))
                    @if let Some(step) = &it.step { " at " (links::step(&it.journey, step)) }
                } } }
            } } }
        } }
    }
}

fn transitions(map: &Map, workspace: &str) -> Html {
    html! {
        h2 { "Transitions" }
        div.scroll tabindex="0" { table.stacked {
            (caption(map.transitions.len()))
            thead { tr {
                th { "Transition" } th.n { "Count" } th.n { "Cases" } th.n { "Median" } th.n { "90th percentile" }
            } }
            tbody { @for it in map.transitions.iter().take(DISCOVERED_ROWS_MAX) { tr {
                th scope="row" { (it.from) " → " (it.to) }
                td.n data-label="Count" { (count(it.count)) }
                (cases(&it.tally, "Cases", workspace))
                td.n data-label="Median" { (span(it.wait.median_ms)) }
                td.n data-label="90th percentile" { (span(it.wait.p90_ms)) }
            } } }
        } }
    }
}

fn walks(map: &Map, workspace: &str) -> Html {
    let row = |it: &Walk, steps: Html| {
        html! { tr {
            th scope="row" { (steps) }
            (cases(&it.tally, "Cases", workspace))
            td.n data-label="Mean duration" { (span(it.mean_ms)) }
        } }
    };
    let lists = [
        ("Paths and variants", &map.paths),
        ("Converting paths", &map.paths_to_goal),
    ];
    let head = |what: &str| html! { thead { tr { th { (what) } th.n { "Cases" } th.n { "Mean duration" } } } };
    html! {
        @for (title, paths) in lists.into_iter().filter(|(_, it)| !it.is_empty()) {
            h2 { (title) }
            div.scroll tabindex="0" { table.stacked { (head("Path")) tbody { @for path in paths {
                (row(&path.walk, html! { (walk(&path.walk.steps)) }))
                @for it in path.variants.iter().filter(|it| it.steps != path.walk.steps) {
                    (row(it, html! { span.quiet { "variant: " (walk(&it.steps)) } }))
                }
            } } } }
        }
        @if !map.loops.is_empty() {
            h2 { "Loops" }
            div.scroll tabindex="0" { table.stacked { (head("Loop")) tbody { @for it in &map.loops {
                (row(it, html! { (walk(&it.round())) }))
            } } } }
        }
        @if map.shortfall > 0 {
            p.quiet { "Rare paths and loops were dropped. A count may be too low by up to " (count(map.shortfall)) "." }
        }
    }
}

fn draft(map: &Map) -> Html {
    html! { @if let Some(draft) = &map.draft {
        h2 { "Draft journey" }
        @match draft {
            Ok(yaml) => {
                p { "The draft follows the common path. Copy it to the " a href=(routes::YAML) { "editor" } " to test and publish it." }
                pre { (yaml) }
            }
            Err(reason) => p { "No draft: " (prose(reason)) "." },
        }
    } }
}
