//! The process map: a diagram with sliders, and tables whose counts expand to example cases.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use journey_discovery::words::{span, walk};
use journey_discovery::{Map, MapOptions, MapStudy, Path, Tally, Touchpoint, Walk, touchpoints};
use journey_dry_run::Compiled;
use maud::{Html, html};
use parking_lot::Mutex;
use tokio::task::spawn_blocking;

use super::analysis::Cache;
use super::query::{Field, Query};
use super::{error_page, heading};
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
use crate::widgets::table::Table;

const FIELDS: [Field; 4] = [
    ("goal", "Goal", "purchase"),
    ("case", "Case property", "session_id"),
    ("gap", "Inactivity gap", "30m"),
    ("detail", "Split events by", "page"),
];
/// The number of paths, and of loops, that are listed.
const PATHS_SHOWN: usize = 10;
/// The default number of events in the diagram.
const EVENTS_DRAWN: usize = 10;

type Touchpoints = BTreeMap<String, BTreeSet<Touchpoint>>;

#[derive(Debug, Default)]
pub(super) struct State {
    cache: Cache<Map>,
    library: Library,
    /// Cached with the hashes of their documents, so that moving a slider compiles nothing.
    by_event: Mutex<(Vec<String>, Arc<Touchpoints>)>,
}

impl State {
    async fn touchpoints(&self, app: &App) -> Result<Arc<Touchpoints>, Fault> {
        let documents = self.library.all(&app.client).await?;
        let hashes: Vec<String> = documents.iter().map(|it| it.hash.clone()).collect();
        if self.by_event.lock().0 != hashes {
            let by_event =
                spawn_blocking(|| Some(touchpoints(&Compiled::of(documents).ok()?.catalog)));
            let by_event = by_event.await.ok().flatten().unwrap_or_default();
            *self.by_event.lock() = (hashes, Arc::new(by_event));
        }
        Ok(Arc::clone(&self.by_event.lock().1))
    }
}

/// The page is static, because reading the archive takes seconds.
pub(super) async fn show(state: Arc<State>, app: App, visit: Visit) -> Result<Page, Fault> {
    let query = Query::of(&visit, &FIELDS);
    let page = page(&state, &app, &visit, &query).await;
    Ok(page.unwrap_or_else(|fault| error_page(routes::PROCESS_MAP, &query, &fault)))
}

async fn page(state: &State, app: &App, visit: &Visit, query: &Query) -> Result<Page, Fault> {
    let study = MapStudy::new(MapOptions {
        goal: query.text("goal"),
        case: query.text("case"),
        gap: query.span("gap")?,
        detail: query.text("detail"),
        by: None,
        n_examples: CASES_NAMED_MAX,
        n_walks: PATHS_SHOWN,
        drafts: true,
    });
    let outcome = state.cache.get_or_run(app, query, study).await?;
    let (map, workspace) = (&outcome.report, query.workspace());
    let slider_value =
        |name, default: usize, n_max| visit.query(name).parse().unwrap_or(default).min(n_max);
    let n_events_max = map.steps.len().min(MAP_DRAWN_MAX.0);
    let detail = Detail {
        n_events: slider_value("events", EVENTS_DRAWN, n_events_max).max(1),
        n_further: slider_value("paths", 0, MAP_DRAWN_MAX.1),
    };
    let by_event = state.touchpoints(app).await?;
    let picture = app.layouts.draw_lived(map, detail).await;
    let main = html! {
        (heading(routes::PROCESS_MAP, workspace))
        (query.form())
        (outcome.sample_warning())
        @if map.cases == 0 { p { "No archived events match." } } @else {
            (summary(map))
            form.sliders {
                (query.hidden())
                (slider("events", "Rare events", 1, detail.n_events, n_events_max))
                (slider("paths", "Rare paths", 0, detail.n_further, MAP_DRAWN_MAX.1))
                button { "Update" }
            }
            div #picture { (picture) }
            (steps(map, &by_event, workspace))
            (transitions(map, workspace))
            (paths(map, workspace))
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

/// A number of cases that expands to examples.
fn cases(tally: &Tally, workspace: &str) -> Html {
    html! { @if tally.cases > 0 { details {
        summary { (count(tally.cases)) }
        ul { @for case in &tally.examples {
            li { (links::customer(workspace, case.customer())) " " span.quiet { (case.key()) } }
        } }
    } } }
}

/// A table of the first rows, with a caption if some are omitted.
fn top<R>(rows: &[R]) -> Table<&R> {
    let caption = html! { @if rows.len() > DISCOVERED_ROWS_MAX { "Top " (DISCOVERED_ROWS_MAX) " of " (rows.len()) } };
    Table::of(rows.iter().take(DISCOVERED_ROWS_MAX)).caption(caption)
}

fn steps(map: &Map, by_event: &Touchpoints, workspace: &str) -> Html {
    let has_goal = map.goal.is_some();
    let ended = if has_goal { "Drop-offs" } else { "Ended" };
    let table = top(&map.steps)
        .key("Event", |it| &it.name)
        .number("Cases", |it| cases(&it.tally, workspace))
        .number("Events", |it| count(it.events))
        .when(has_goal, |table| table.number("Conversion rate", |it| share(it.reached, it.tally.cases)))
        .number(ended, |it| cases(&it.gave_up, workspace))
        .number("Failed next", |it| cases(&it.failed, workspace))
        .number("Median time", |it| span(it.stay.median_ms))
        .plain("Used by", |step| html! {
            @for it in by_event.get(&step.name).into_iter().flatten().take(CASES_NAMED_MAX) { div {
                (links::journey(&it.journey))
                @if let Some(step) = &it.step { " at " (links::step(&it.journey, step)) }
            } }
        });
    html! { h2 { "Steps" } (table) }
}

fn transitions(map: &Map, workspace: &str) -> Html {
    let table = top(&map.transitions)
        .key("Transition", |it| html! { (it.from) " → " (it.to) })
        .number("Count", |it| count(it.count))
        .number("Cases", |it| cases(&it.tally, workspace))
        .number("Median", |it| span(it.wait.median_ms))
        .number("90th percentile", |it| span(it.wait.p90_ms));
    html! { h2 { "Transitions" } (table) }
}

fn paths(map: &Map, workspace: &str) -> Html {
    let section = |title: &str, heading: &str, rows: Vec<(&Walk, Html)>| {
        let table = Table::of(&rows)
            .key(heading, |(_, label)| label)
            .number("Cases", |(it, _)| cases(&it.tally, workspace))
            .number("Mean duration", |(it, _)| span(it.mean_ms));
        html! { @if !rows.is_empty() { h2 { (title) } (table) } }
    };
    let loops = map
        .loops
        .iter()
        .map(|it| (it, html! { (walk(&it.round())) }));
    html! {
        (section("Paths and variants", "Path", with_variants(&map.paths)))
        (section("Converting paths", "Path", with_variants(&map.paths_to_goal)))
        (section("Loops", "Loop", loops.collect()))
        @if map.shortfall > 0 {
            p.quiet { "Rare paths and loops were dropped. A count may be too low by up to " (count(map.shortfall)) "." }
        }
    }
}

/// Each path followed by its variants, with their labels.
fn with_variants(paths: &[Path]) -> Vec<(&Walk, Html)> {
    let mut rows = Vec::new();
    for path in paths {
        rows.push((&path.walk, html! { (walk(&path.walk.steps)) }));
        for it in path
            .variants
            .iter()
            .filter(|it| it.steps != path.walk.steps)
        {
            rows.push((it, html! { span.quiet { "variant: " (walk(&it.steps)) } }));
        }
    }
    rows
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
