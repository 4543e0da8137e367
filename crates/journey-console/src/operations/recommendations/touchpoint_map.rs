//! A customer journey map: stages and touchpoints as columns, with the expected and the measured
//! emotion as curves across them.

use journey_client::wire::touchpoint::Verdict;
use journey_client::wire::{
    GetTouchpointMapRequest, Persona, ReportRange, Touchpoint, TouchpointMap, TouchpointMapSummary,
};
use journey_types::report::Term;
use maud::{Html, html};

use super::curve;
use crate::editors::drafts::edit_button;
use crate::operations::bulk::Names;
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::{capitalized, count, counted, share};
use crate::widgets::links;
use crate::widgets::prose::prose;
use crate::widgets::ui::{self, Icon, icon};

const KIND: &str = "touchpoint_map";
/// The periods of reach and drop-off, with their labels.
const PERIODS: [(&str, &str); 3] = [
    ("7d", "Last 7 days"),
    ("30d", "Last 30 days"),
    ("90d", "Last 90 days"),
];

/// Links to the published maps, for the Reports page.
pub(crate) async fn links(app: &App) -> Html {
    let compiled = app.published.compiled(&app.client).await;
    let catalog = compiled.unwrap_or_default().catalog;
    html! { @if !catalog.touchpoint_maps.is_empty() {
        h2 { "Touchpoint maps" }
        div.tiles { @for (id, map) in catalog.touchpoint_maps.iter() { a.tile href=(routes::touchpoint_map(id.as_str())) {
            h3 { (map.title.as_deref().unwrap_or(id.as_str())) }
            p { (icon(Icon::Person)) " " (map.persona.name) }
        } } }
    } }
}

/// The section of the Recommendations page that lists the maps.
pub(super) fn tiles(maps: &[TouchpointMapSummary]) -> Html {
    html! { @if !maps.is_empty() {
        h2 { "Touchpoint maps" }
        div.tiles { @for map in maps { div.tile {
            h3 { a href=(routes::touchpoint_map(&map.id)) { (if map.title.is_empty() { &map.id } else { &map.title }) } }
            p { (icon(Icon::Person)) " " (map.persona) }
            p { (counted(map.touchpoints, "touchpoint")) }
            @if map.broken_links > 0 { p { span.tag.bad { (counted(map.broken_links, "broken link")) } } }
        } } }
    } }
}

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let id = visit.param("id");
    let period = PERIODS.iter().find(|it| it.0 == visit.query("from"));
    let (from, period) = period.copied().unwrap_or(PERIODS[1]);
    let range = ReportRange {
        from: from.to_owned(),
        ..Default::default()
    };
    let request = GetTouchpointMapRequest {
        id: id.to_owned(),
        range: Some(range),
        allow_partial: false,
    };
    let (map, names) = futures::join!(app.client.get_touchpoint_map(request), Names::load(&app));
    let map = map?;
    let title = if map.title.is_empty() { id } else { &map.title };
    let actions = html! {
        a.button href=(routes::archive_document(KIND, id)) { "Archive · Delete" }
        (edit_button(KIND, id))
    };
    let url = |days| with_query(routes::touchpoint_map(id), &[("from", days)]);
    let tabs = PERIODS.map(|(days, label)| (label, url(days), days == from));
    let main = html! {
        (ui::heading(title, "Customer journey map", &actions))
        @if let Some(persona) = &map.persona { (card(persona)) }
        (ui::tabs("Period", &tabs))
        (table(&map, &names))
        section.panel {
            h2 { "About these numbers" }
            ul {
                @for note in &map.notes { li { (prose(note)) } }
                li { "Reach and drop-off cover the " (period.to_lowercase()) " (UTC). Emotion and struggles cover all time." }
                li { "Drop-off: " (Term::DropOff.definition()) }
            }
        }
    };
    Ok(Page::new(Section::Reports, title, main).wide())
}

fn card(persona: &Persona) -> Html {
    html! { section.panel.persona {
        (icon(Icon::Person))
        div {
            h2 { (persona.name) }
            @if !persona.description.is_empty() { p { (persona.description) } }
            p.quiet {
                "Segment " (links::segment(&persona.segment))
                @if let Some(members) = persona.members { " · " (counted(members, "member")) }
            }
        }
    } }
}

fn table(map: &TouchpointMap, names: &Names) -> Html {
    let all: Vec<_> = map.stages.iter().flat_map(|it| &it.touchpoints).collect();
    let row = |label: &str, cell: &dyn Fn(&Touchpoint) -> Html| {
        html! { tr { th scope="row" { (label) } @for it in &all { td { (cell(it)) } } } }
    };
    let thought = |it: &Touchpoint| html! { @if !it.thought.is_empty() { q { (it.thought) } } };
    html! { div.scroll tabindex="0" role="region" aria-label="Stages and touchpoints" { table.touchpoints {
        colgroup { col.labels; @for _ in &all { col; } }
        thead { tr {
            th scope="row" { "Stage" }
            @for stage in &map.stages { th.stage scope="colgroup" colspan=(stage.touchpoints.len()) {
                div { b { (stage.title) } span { (stage.goal) } }
            } }
        } }
        tbody {
            (row("Touchpoint", &|it| touchpoint(it, names)))
            @if all.iter().any(|it| !it.thought.is_empty()) { (row("Thinks", &thought)) }
            tr {
                th scope="row" {
                    "Emotion"
                    div.key.expected { "Expected" }
                    div.key.measured { "Measured" }
                }
                td.curves colspan=(all.len()) { (chart(&all)) }
            }
            (row("Expected", &|it| html! { (capitalized(&it.expected)) }))
            (row("Measured", &measured))
            (row("Reach", &reach))
            (row("Drop-off", &drop_off))
        }
    } } }
}

fn touchpoint(touchpoint: &Touchpoint, names: &Names) -> Html {
    html! {
        b { (touchpoint.title) }
        @if !touchpoint.channel.is_empty() { div { span.tag { (touchpoint.channel) } } }
        @if !touchpoint.problem.is_empty() {
            small.bad { "Broken link: " (prose(&touchpoint.problem)) }
        } @else if touchpoint.journey.is_empty() {
            small.quiet { "Not linked to a journey" }
        } @else {
            small { (names.journey_link(&touchpoint.journey)) }
        }
    }
}

fn chart(all: &[&Touchpoint]) -> Html {
    let expected: Vec<_> = all.iter().map(|it| Some(it.expected_valence)).collect();
    let measured = all.iter().map(|it| it.results.as_ref()?.valence);
    let measured: Vec<_> = measured.collect();
    html! { svg.curve role="img" aria-label="Expected and measured emotion. The next two rows have the values." {
        @for (valence, word) in [(0.6, "Very positive"), (0.0, "Neutral"), (-0.6, "Very negative")] {
            line.axis x1="0" x2="100%" y1=(curve::height(valence)) y2=(curve::height(valence)) {}
            text x="4" y=(curve::height(valence)) dy="-4" { (word) }
        }
        g.expected { (curve::line(&expected, 5)) }
        g.measured { (curve::line(&measured, 5)) }
    } }
}

fn measured(touchpoint: &Touchpoint) -> Html {
    let results = touchpoint.results.as_ref();
    let Some((results, valence)) = results.and_then(|it| Some((it, it.valence?))) else {
        return html! { span.quiet { "Unknown" } };
    };
    html! {
        (capitalized(&results.emotion))
        small.quiet { (format!("{valence:+.2}")) ", " (counted(results.signals, "signal")) }
        div { @match touchpoint.verdict() {
            Verdict::AsExpected => { span.tag.good { "As expected" } }
            Verdict::Better => { span.tag.good { "Better" } }
            Verdict::Worse => { span.tag.bad { "Worse" } }
            Verdict::Unspecified => { span.tag { "Too few signals" } }
        } }
        @if results.struggles > 0 { small.warn { (counted(results.struggles, "struggle")) } }
    }
}

fn reach(touchpoint: &Touchpoint) -> Html {
    html! { @if let Some(it) = &touchpoint.results {
        b { (count(it.reached)) }
        @if it.journey_entries > 0 {
            small.quiet { (share(it.reached, it.journey_entries)) " of " (count(it.journey_entries)) " who entered" }
        }
        @if it.waiting > 0 { small.quiet { (count(it.waiting)) " here now" } }
    } }
}

fn drop_off(touchpoint: &Touchpoint) -> Html {
    html! { @if let Some(it) = &touchpoint.results {
        b { (count(it.dropped)) }
        @if it.dropped > 0 { small.quiet { (share(it.dropped, it.departed)) " of " (count(it.departed)) " that left" } }
        @if it.converted > 0 { small.good { (count(it.converted)) " left with a goal" } }
    } }
}
