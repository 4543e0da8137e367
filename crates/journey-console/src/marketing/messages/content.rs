//! The published content documents, each with its previews for a chosen customer.

use std::collections::BTreeSet;
use std::sync::Arc;

use journey_content::Content;
use journey_dry_run::{Compiled, Preview, PreviewReader};
use maud::html;
use tokio::task::spawn_blocking;

use super::headline::headline;
use super::tabs::head;
use super::versions::Version;
use crate::editors::drafts;
use crate::editors::message_editor::variants::channel_name;
use crate::editors::yaml;
use crate::editors::yaml::example::Example;
use crate::editors::yaml::messages::Cards;
use crate::editors::yaml::test_send::TestSend;
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};
use crate::widgets::prose::prose;
use crate::widgets::table::Table;
use crate::widgets::ui::{Icon, empty, heading, icon};

pub(super) async fn list(app: App, visit: Visit) -> Result<Page, Fault> {
    let catalog = app.published.compiled(&app.client).await?.catalog;
    let create = html! {
        form method="post" action=(routes::NEW_MESSAGE) data-enhance {
            input name="name" required aria-label="Name of the new message" placeholder="Name";
            button.first { (icon(Icon::Plus)) "New message" }
        }
    };
    let main = html! {
        (head(routes::MESSAGES, &create))
        @if catalog.contents.is_empty() {
            (empty(
                "No messages yet",
                "Write a message here, or add a message step to a journey.",
                &html! {},
            ))
        } @else { (table(&visit, catalog.contents.values().map(|content| &**content))) }
    };
    Ok(Page::new(Section::Messages, "Messages", main))
}

fn table<'c>(visit: &Visit, contents: impl Iterator<Item = &'c Content>) -> Table<&'c Content> {
    Table::of(contents)
        .class("message-list")
        .key("Message", |content| html! {
            a href=(routes::message(content.id.as_str())) { (headline(content)) }
            small.hint { (content.id) }
        })
        .plain("Channels", |content| html! {
            @for channel in content.variants.keys() { span.tag { (channel_name(channel.as_str())) } " " }
        })
        .plain("Languages", |content| {
            let variants = content.variants.values().flatten();
            let locales: BTreeSet<&str> = variants.filter_map(|it| it.locale.as_deref()).collect();
            html! { @for locale in locales { span.tag { (locale) } " " } }
        })
        .number("Version", |content| content.version.get())
        .when(visit.may_post(routes::EDIT_DOCUMENT), |table| {
            table.plain("Actions", |content| drafts::edit_button("content", content.id.as_str()))
        })
}

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let (id, example) = (visit.param("id"), Example::read(|name| visit.query(name)));
    let (reader, problem) = example.reader(&app.client).await;
    let version = Version::requested(&app, &visit).await?;
    let (title, previews) = previews(&app, &version.compiled, id, reader).await?;
    let may_test = visit.may_post(routes::MESSAGE_TEST) && version.is_newest();
    let action = routes::message_test(id);
    let cards = Cards {
        frames: &app.frames,
        test_action: may_test.then_some(action.as_str()),
    };
    let actions = html! {
        (drafts::edit_button("content", id))
        a.button href=(yaml::address_of("content", id)) { "YAML" }
        a.button href=(routes::archive_document("content", id)) { "Archive · Delete" }
    };
    let main = html! {
        p { a href=(routes::MESSAGES) { "All messages" } }
        (heading(&title, id, &actions))
        form.previews action=(routes::message(id)) {
            div {
                (version.navigation(id))
                h2 { "Preview as customer" }
                (example.fields(visit.may_get(routes::CUSTOMERS)))
                p { button { "Preview" } }
                @if may_test { (TestSend::recipient_field(visit.query("to"))) }
            }
            div {
                @if let Some(problem) = problem { p.bad role="alert" { (prose(&problem)) } }
                (cards.of_content(&previews))
            }
        }
    };
    Ok(Page::new(Section::Messages, title, main))
}

pub(super) async fn send_test(app: App, sent: Sent) -> Result<Done, Fault> {
    let (id, example) = (sent.visit.param("id"), Example::read(|it| sent.field(it)));
    let test = TestSend {
        variant: sent.field("test").to_owned(),
        to: sent.field("to").to_owned(),
    };
    let next = with_query(routes::message(id), &example.pairs());
    let next = with_query(next, &[("to", &test.to)]);
    let (reader, None) = example.reader(&app.client).await else {
        return Ok(Done::failure(next, "No test message was sent."));
    };
    let compiled = app.published.compiled(&app.client).await?;
    let (_, previews) = previews(&app, &compiled, id, reader).await?;
    Ok(match test.send(&app.client, &previews).await {
        Ok(text) => Done::success(next, text),
        Err(reason) => Done::failure(next, reason),
    })
}

/// The headline of a content, and its variants.
async fn previews(
    app: &App,
    compiled: &Compiled,
    id: &str,
    mut reader: PreviewReader,
) -> Result<(String, Vec<Preview>), Fault> {
    reader.public_url.clone_from(&app.public_url);
    let catalog = Arc::clone(&compiled.catalog);
    let content = catalog.contents.values().find(|it| it.id.as_str() == id);
    let missing = || Fault::not_found(format!("No content named {id} is published."));
    let content = content.ok_or_else(missing)?.clone();
    let previews =
        spawn_blocking(move || (headline(&content), reader.previews(&content, &catalog))).await;
    previews.map_err(|error| Fault::bad_request(error.to_string()))
}
