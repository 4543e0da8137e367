//! The published content documents, each with its previews for a chosen customer.

use journey_dry_run::{Preview, PreviewReader};
use maud::html;
use tokio::task::spawn_blocking;

use super::tabs::{MESSAGES, head};
use crate::address::{path, with_query};
use crate::app::App;
use crate::fault::Fault;
use crate::live::Done;
use crate::page::{Page, Section};
use crate::prose::prose;
use crate::visit::{Sent, Visit};
use crate::write;
use crate::write::example::Example;
use crate::write::messages::Cards;
use crate::write::test_send::TestSend;

fn address_of(id: &str) -> String {
    path(&["console", "messages", id])
}

pub(super) async fn list(app: App, _: Visit) -> Result<Page, Fault> {
    let catalog = app.published.compiled(&app.client).await?.catalog;
    let main = html! {
        (head(MESSAGES))
        @if catalog.contents.is_empty() {
            p { "No content is published. " a href="/console/write" { "Create a journey" } "." }
        } @else {
            div.scroll { table.stacked {
                thead { tr { th { "Content" } th { "Channels" } th.n { "Version" } } }
                tbody { @for content in catalog.contents.values() { tr {
                    th scope="row" { a href=(address_of(content.id.as_str())) { (content.id) } }
                    td { @for channel in content.variants.keys() { span.tag { (channel) } " " } }
                    td.n data-label="Version" { (content.version.get()) }
                } } }
            } }
        }
    };
    Ok(Page::new(Section::Messages, "Messages", main))
}

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let (id, example) = (visit.part("id"), Example::read(|name| visit.asked(name)));
    let (reader, problem) = example.reader(&app.client).await;
    let previews = previews(&app, id, reader).await?;
    let action = format!("{}/test", address_of(id));
    let cards = Cards {
        frames: &app.frames,
        test_action: visit.may_change().then_some(action.as_str()),
    };
    let main = html! {
        p { a href=(MESSAGES) { "All messages" } }
        h1 { (id) }
        @if visit.may_change() {
            p { a href=(crate::archive::address_of("content", id)) { "Archive · Delete" } }
        }
        form.previews action=(address_of(id)) {
            div {
                h2 { "Preview as customer" }
                (example.fields())
                p { button { "Preview" } " " a href=(write::address_of("content", id)) { "Edit" } }
                @if visit.may_change() { (TestSend::recipient_field(visit.asked("to"))) }
            }
            div {
                @if let Some(problem) = problem { p.bad role="alert" { (prose(&problem)) } }
                (cards.of_content(&previews))
            }
        }
    };
    Ok(Page::new(Section::Messages, id, main))
}

pub(super) async fn send_test(app: App, sent: Sent) -> Result<Done, Fault> {
    let (id, example) = (sent.visit.part("id"), Example::read(|it| sent.field(it)));
    let test = TestSend {
        variant: sent.field("test").to_owned(),
        to: sent.field("to").to_owned(),
    };
    let next = with_query(address_of(id), &example.pairs());
    let next = with_query(next, &[("to", &test.to)]);
    let (reader, None) = example.reader(&app.client).await else {
        return Ok(Done::badly(next, "No test message was sent."));
    };
    let previews = previews(&app, id, reader).await?;
    Ok(match test.send(&app.client, &previews).await {
        Ok(text) => Done::well(next, text),
        Err(reason) => Done::badly(next, reason),
    })
}

async fn previews(app: &App, id: &str, reader: PreviewReader) -> Result<Vec<Preview>, Fault> {
    let catalog = app.published.compiled(&app.client).await?.catalog;
    let content = catalog.contents.values().find(|it| it.id.as_str() == id);
    let missing = || Fault::not_found(format!("No content named {id} is published."));
    let content = content.ok_or_else(missing)?.clone();
    let previews = spawn_blocking(move || reader.previews(&content, &catalog)).await;
    previews.map_err(|error| Fault::unusable(error.to_string()))
}
