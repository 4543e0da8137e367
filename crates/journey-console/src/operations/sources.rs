//! The sources of the nodes: how each is doing, and what it has set aside.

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

fn render(listed: &ListSourcesResponse, chosen: &str) -> Html {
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
            div.scroll tabindex="0" { table.stacked {
                thead { tr {
                    th { "Source" } th { "Input" } th { "State" }
                    th.n { "Lag" } th.n { "Errors" } th.n { "Dead-lettered" }
                } }
                tbody { @for source in &listed.sources { (row(source)) } }
            } }
        }
        @for source in &listed.sources {
            @for problem in &source.problems { p.trouble { (source.name) ": " (prose(problem)) } }
        }
        @if let Some(source) = listed.sources.iter().find(|it| it.name == chosen) { (details(source)) }
    }
}

fn row(source: &Source) -> Html {
    let n_rejected = source.producer.as_ref().map_or(0, |it| it.set_aside_total);
    html! { tr {
        th scope="row" { a href=(with_query(routes::SOURCES, &[("source", &source.name)])) { (source.name) } }
        td data-label="Input" { (source.nodes.first().map_or("–", |on| &on.reads)) }
        td data-label="State" { (state(source.state())) }
        td.n data-label="Lag" { (count(source.lag)) }
        td.n data-label="Errors" { (count(source.errors)) }
        td.n data-label="Dead-lettered" { (count(n_rejected)) }
    } }
}

fn state(state: SourceState) -> Html {
    let is_bad = matches!(state, SourceState::Failing | SourceState::Waiting);
    html! { span.bad[is_bad] { (source_state_word(state)) } }
}

fn details(source: &Source) -> Html {
    let producer = source.producer.clone().unwrap_or_default();
    let kind = source.nodes.first().map_or("", |on| &on.kind);
    html! {
        h2 { (source.name) }
        @if !source.nodes.is_empty() {
            div.scroll tabindex="0" { table.stacked {
                thead { tr {
                    th { "Node" } th { "Workspace" } th { "State" }
                    th.n { "Accepted" } th.n { "Duplicates" } th.n { "Errors" } th { "Last error" }
                } }
                tbody { @for on in &source.nodes { tr {
                    th scope="row" { "Node " (on.node) }
                    td data-label="Workspace" { (on.workspace) }
                    td data-label="State" { (state(on.state())) }
                    td.n data-label="Accepted" { (count(on.accepted)) }
                    td.n data-label="Duplicates" { (count(on.duplicates)) }
                    td.n data-label="Errors" { (count(on.errors)) }
                    td data-label="Last error" { (prose(&on.last_error)) }
                } } }
            } }
        }
        h3 { "Watermarks" }
        ul { @for watermark in &producer.watermarks { li { (watermark_words(kind, watermark)) } } }
        h3 { "Dead-lettered" }
        @if producer.set_aside.is_empty() { p.quiet { "No dead-lettered records." } } @else {
            p {
                "Newest first. " code { "journeyctl source record " (source.name) " PLACE" }
                " prints a record with all its errors."
            }
            div.scroll tabindex="0" { table {
                thead { tr { th { "Time" } th { "Place" } th { "Reason" } } }
                tbody { @for record in producer.set_aside.iter().rev() { tr {
                    td { (instant(record.at.as_ref())) } td { code { (record.place) } } td { (record.reason) }
                } } }
            } }
        }
    }
}
