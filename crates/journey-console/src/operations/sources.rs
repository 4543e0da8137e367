//! The event sources of the nodes, with their state and their dead-lettered records.

use axum::Router;
use journey_client::wire::{ListSourcesRequest, ListSourcesResponse, Source, SourceState};
use journey_client::{source_state_word, watermark_words};
use maud::{Html, html};

use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::view;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::{count, instant};
use crate::widgets::prose::prose;
use crate::widgets::table::Table;
use crate::widgets::ui;

pub(crate) fn routes() -> Router<App> {
    Router::new().route(routes::SOURCES, view(show))
}

async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let request = ListSourcesRequest::default();
    let listed = app.client.list_sources(request).await?;
    let main = render(&listed, visit.query("source"));
    Ok(Page::new(Section::Sources, "Sources", main).live())
}

fn render(listed: &ListSourcesResponse, selected: &str) -> Html {
    html! {
        (ui::heading("Sources", "The brokers, databases and directories from which nodes read events.", &html! {}))
        p { "To receive events over HTTP, create " a href=(routes::WRITE_KEYS) { "write keys" } " under Keys." }
        @for gap in &listed.gaps { p.trouble { (gap) } }
        @if listed.sources.is_empty() {
            (ui::empty(
                "No sources are configured",
                "An operator can connect Kafka, NATS JetStream, a Postgres outbox or a directory in a node's configuration.",
                &html! {},
            ))
        } @else {
            (table(&listed.sources))
        }
        @for source in &listed.sources {
            @for problem in &source.problems { p.trouble { (source.name) ": " (prose(problem)) } }
        }
        @if let Some(source) = listed.sources.iter().find(|it| it.name == selected) { (details(source)) }
    }
}

fn table(sources: &[Source]) -> Table<&Source> {
    Table::of(sources)
        .key("Source", |it| html! { a href=(with_query(routes::SOURCES, &[("source", &it.name)])) { (it.name) } })
        .text("Input", |it| it.nodes.first().map_or("–", |on| &on.reads))
        .text("State", |it| state(it.state()))
        .number("Lag", |it| count(it.lag))
        .number("Errors", |it| count(it.errors))
        .number("Dead-lettered", |it| count(it.producer.as_ref().map_or(0, |it| it.set_aside_total)))
}

fn state(state: SourceState) -> Html {
    let is_bad = matches!(state, SourceState::Failing | SourceState::Waiting);
    html! { span.bad[is_bad] { (source_state_word(state)) } }
}

fn details(source: &Source) -> Html {
    let producer = source.producer.clone().unwrap_or_default();
    let kind = source.nodes.first().map_or("", |on| &on.kind);
    let nodes = Table::of(&source.nodes)
        .key("Node", |it| format!("Node {}", it.node))
        .text("Workspace", |it| &it.workspace)
        .text("State", |it| state(it.state()))
        .number("Accepted", |it| count(it.accepted))
        .number("Duplicates", |it| count(it.duplicates))
        .number("Errors", |it| count(it.errors))
        .text("Last error", |it| prose(&it.last_error));
    let records = Table::of(producer.set_aside.iter().rev())
        .text("Time", |it| instant(it.at.as_ref()))
        .text("Place", |it| html! { code { (it.place) } })
        .text("Reason", |it| &it.reason);
    html! {
        h2 { (source.name) }
        @if !source.nodes.is_empty() { (nodes) }
        h3 { "Watermarks" }
        ul { @for watermark in &producer.watermarks { li { (watermark_words(kind, watermark)) } } }
        h3 { "Dead-lettered" }
        @if producer.set_aside.is_empty() { p.quiet { "No dead-lettered records." } } @else {
            p {
                "Newest first. " code { "journeyctl source record " (source.name) " PLACE" }
                " prints a record with all its errors."
            }
            (records)
        }
    }
}
