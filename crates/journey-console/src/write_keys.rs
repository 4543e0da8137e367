//! Lists, creates and revokes the write keys of the tracking API.

use axum::Router;
use axum::extract::State;
use axum::routing::post;
use journey_client::wire::{
    CreateWriteKeyRequest, ListWriteKeysRequest, RevokeWriteKeyRequest, WriteKey, WriteKeyScope,
};
use maud::{Markup, html};

use crate::app::App;
use crate::fault::Fault;
use crate::format::{count, instant};
use crate::live::{Done, change, view};
use crate::page::{Page, Section};
use crate::visit::{Sent, Visit};

pub(crate) const WRITE_KEYS: &str = "/console/write-keys";
const CREATE: &str = "/console/write-keys/create";
const REVOKE: &str = "/console/write-keys/revoke";

pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route(WRITE_KEYS, view(show))
        .route(CREATE, post(create))
        .route(REVOKE, change(revoke))
}

async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let listed = app.client.list_write_keys(ListWriteKeysRequest {}).await?;
    let may_change = visit.may_change();
    let main = html! {
        h1 { "Write keys" }
        p { "SDKs need a write key to send events to the tracking API." }
        @if listed.keys.is_empty() { p.quiet { "No write keys." } } @else {
            div.scroll { table.stacked {
                thead { tr {
                    @for name in ["Name", "Scope", "Workspace", "Key", "Origins", "Rate limit", "Created"] {
                        th { (name) }
                    }
                    @if may_change { th { "Actions" } }
                } }
                tbody { @for key in &listed.keys { (row(key, may_change)) } }
            } }
        }
        @if may_change { (create_form()) }
    };
    Ok(Page::new(Section::Sources, "Write keys", main))
}

fn row(key: &WriteKey, may_change: bool) -> Markup {
    let is_browser = key.scope() == WriteKeyScope::Browser;
    html! { tr {
        th scope="row" { (key.name) }
        td data-label="Scope" { @if is_browser { "Browser" } @else { "Server" } }
        td data-label="Workspace" { (key.workspace) }
        td data-label="Key" { code { @if is_browser { (key.public_text) } @else { "jds_" (key.id) "_…" } } }
        td data-label="Origins" {
            @if !is_browser { "–" } @else if key.origins.is_empty() { "All" } @else { (key.origins.join(", ")) }
        }
        td data-label="Rate limit" {
            @if key.events_per_second == 0 { "None" } @else { (count(u64::from(key.events_per_second))) "/s" }
        }
        td data-label="Created" { (instant(key.created_at.as_ref())) }
        @if may_change {
            td { details {
                summary { "Revoke " (key.name) }
                form.inline method="post" action=(REVOKE) {
                    input type="hidden" name="id" value=(key.id);
                    p { "SDKs that use this key will drop their events." }
                    button { "Confirm" }
                }
            } }
        }
    } }
}

fn create_form() -> Markup {
    html! {
        h2 { "New key" }
        form.inline method="post" action=(CREATE) {
            label { "Name " input name="name" required placeholder="web"; }
            label { "Scope " select name="scope" {
                option value="browser" { "Browser" }
                option value="server" { "Server" }
            } }
            label { "Workspace " input name="workspace" placeholder="default"; }
            label { "Origins " input name="origins" placeholder="https://shop.example"; }
            label { "Events per second " input name="rate" type="number" min="0"; }
            button { "Create" }
        }
    }
}

/// The secrets are in the response itself. A notice would be readable by other sessions.
async fn create(State(app): State<App>, sent: Sent) -> Result<Markup, Fault> {
    let scope = match sent.field("scope") {
        "server" => WriteKeyScope::Server,
        "browser" => WriteKeyScope::Browser,
        _ => WriteKeyScope::Unspecified,
    };
    let rate = Some(sent.field("rate").trim()).filter(|it| !it.is_empty());
    let events_per_second = rate.map(str::parse).transpose().map_err(|_| {
        Fault::unusable("Events per second must be a whole number. Use 0 for no limit.")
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
    let created = app.client.create_write_key(request).await?;
    let main = html! {
        h1 { "Write key created" }
        p { "Write key: " code #write-key { (created.text) } }
        @if created.signing_secret.is_empty() {
            p { "The key is secret. Copy it now, because it is shown only once." }
        } @else {
            p { "Signing secret: " code #signing-secret { (created.signing_secret) } }
            p { "Your backend signs customer tokens with the secret. Copy it now, because it is shown only once." }
        }
        p { a href=(WRITE_KEYS) { "All write keys" } }
    };
    Ok(Page::new(Section::Sources, "Write key created", main).into_html(None, true))
}

async fn revoke(app: App, sent: Sent) -> Result<Done, Fault> {
    let id = sent.field("id").to_owned();
    let revoked = app.client.revoke_write_key(RevokeWriteKeyRequest { id });
    let name = revoked.await?.key.unwrap_or_default().name;
    let text = format!("Write key {name} is revoked.");
    Ok(Done::well(WRITE_KEYS, text))
}
