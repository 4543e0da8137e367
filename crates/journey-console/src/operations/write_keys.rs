//! Lists, creates and revokes the write keys of the tracking API.

mod connect;
mod snippets;

use axum::Router;
use journey_client::wire::{
    CreateWriteKeyRequest, ListWriteKeysRequest, RevokeWriteKeyRequest, WriteKey, WriteKeyScope,
};
use maud::{Html, html};

use crate::operations::keys::{
    field_fault, heading, list_or_all, revoke_button, secrets, workspaces,
};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::{Done, change, view};
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};
use crate::widgets::format::{count, instant};
use crate::widgets::table::Table;
use crate::widgets::ui::{self, field};

const HELP: &str = "docs/data/events.md#create-write-keys";

pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route(routes::WRITE_KEYS, view(show))
        .route(routes::WRITE_KEY, connect::route())
        .route(routes::WRITE_KEY_CREATE, change(create))
        .route(routes::WRITE_KEY_REVOKE, change(revoke))
}

async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let keys = app
        .client
        .list_write_keys(ListWriteKeysRequest {})
        .await?
        .keys;
    let main = html! {
        (heading(routes::WRITE_KEYS))
        div.keys {
            @if keys.is_empty() {
                (ui::empty(
                    "No write keys",
                    "The tracking SDK of a site, an app or a backend needs a write key to send events.",
                    &html! {},
                ))
            } @else {
                (table(&keys, visit.may_post(routes::WRITE_KEY_REVOKE)))
            }
            (create_form())
        }
    };
    Ok(Page::new(Section::Keys, "Write keys", main).help(HELP))
}

fn is_browser(key: &WriteKey) -> bool {
    key.scope() == WriteKeyScope::Browser
}

fn table(keys: &[WriteKey], may_revoke: bool) -> Table<&WriteKey> {
    let consequence = "SDKs that use this key will drop their events.";
    Table::of(keys)
        .key("Name", |it| html! {
            a href=(routes::write_key(&it.id)) { (it.name) }
            small.hint { code { @if is_browser(it) { (it.public_text) } @else { "jds_" (it.id) "_…" } } }
        })
        .text("Scope", |it| if is_browser(it) { "Browser" } else { "Server" })
        .text("Workspace", |it| &it.workspace)
        .text("Origins", |it| html! { @if is_browser(it) { (list_or_all(&it.origins)) } @else { "–" } })
        .text("Rate limit", |it| match it.events_per_second {
            0 => "None".to_owned(),
            rate => format!("{}/s", count(rate.into())),
        })
        .text("Created", |it| instant(it.created_at.as_ref()))
        .when(may_revoke, |table| {
            table.plain("Actions", |it| revoke_button(routes::WRITE_KEY_REVOKE, &it.id, &it.name, consequence))
        })
}

fn create_form() -> Html {
    let scopes = [("browser", "Browser"), ("server", "Server")];
    html! { form.panel.fields method="post" action=(routes::WRITE_KEY_CREATE) data-enhance {
        h2 { "New key" }
        (field("Name", "The source of the key's events, such as web.", &html! {
            input name="name" required autocomplete="off";
        }))
        (field("Scope", "A browser key is public, for sites and mobile apps. A server key is secret, and lets your backend send any event.",
            &ui::select("scope", &scopes, "browser")))
        (field("Workspace", "", &html! { input name="workspace" placeholder="default"; }))
        (workspaces::checkbox())
        (field("Origins", "The sites that can use a browser key. Leave empty for all.", &html! {
            input name="origins" placeholder="https://shop.example";
        }))
        (field("Events per second", "The limit on each node. Use 0 for no limit.", &html! {
            input name="rate" type="number" min="0";
        }))
        button.first { "Create" }
    } }
}

async fn create(app: App, sent: Sent) -> Result<Done, Fault> {
    let scope = match sent.field("scope") {
        "server" => WriteKeyScope::Server,
        "browser" => WriteKeyScope::Browser,
        _ => WriteKeyScope::Unspecified,
    };
    let rate = Some(sent.field("rate").trim()).filter(|it| !it.is_empty());
    let events_per_second = rate.map(str::parse).transpose().map_err(|_| {
        Fault::bad_request("Events per second must be a whole number. Use 0 for no limit.")
    })?;
    let origins = sent.field("origins").split([',', ' ']);
    let origins = origins.filter(|it| !it.is_empty()).map(str::to_owned);
    let request = CreateWriteKeyRequest {
        name: sent.field("name").trim().to_owned(),
        scope: scope.into(),
        workspace: sent.field("workspace").trim().to_owned(),
        origins: origins.collect(),
        events_per_second,
    };
    workspaces::check(&app, &sent, std::slice::from_ref(&request.workspace)).await?;
    let created = app
        .client
        .create_write_key(request)
        .await
        .map_err(field_fault)?;
    let key = created.key.unwrap_or_default();
    let secret = if is_browser(&key) {
        created.signing_secret
    } else {
        created.text
    };
    let url = secrets::url(&app, &sent.visit, &routes::write_key(&key.id), &secret);
    connect::watch(app.client, key);
    Ok(Done::quiet(url))
}

async fn revoke(app: App, sent: Sent) -> Result<Done, Fault> {
    let id = sent.field("id").to_owned();
    let revoked = app.client.revoke_write_key(RevokeWriteKeyRequest { id });
    let name = revoked.await?.key.unwrap_or_default().name;
    let text = format!("Write key {name} is revoked.");
    Ok(Done::success(routes::WRITE_KEYS, text))
}
