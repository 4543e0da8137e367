//! The Providers tab: lists, adds, tests, edits and deletes connectors.

mod details;
mod form;
mod presets;

use axum::Router;
use axum::extract::State;
use axum::routing::post;
use journey_client::wire::connector_status::Breaker;
use journey_client::{ClientError, wire};
use maud::{Html, html};

use self::presets::ProviderPreset;
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::{Done, change, view};
use crate::shell::page::Page;
use crate::shell::visit::{Sent, Visit};
use crate::widgets::table::Table;

pub(super) fn routes() -> Router<App> {
    Router::new()
        .route(routes::PROVIDERS, view(list))
        .route(routes::NEW_PROVIDER, view(new))
        .route(routes::PROVIDER, view(show))
        .route(routes::PROVIDER_SAVE, change(save))
        .route(routes::PROVIDER_TEST, post(test))
        .route(routes::PROVIDER_DELETE, change(delete))
}

fn page(content: &Html) -> Page {
    super::page(routes::PROVIDERS, content)
}

async fn load(app: &App) -> Result<Vec<wire::Connector>, ClientError> {
    let listed = app.client.list_connectors(wire::ListConnectorsRequest {});
    Ok(listed.await?.connectors)
}

/// A stored connector can have the name of a configured one. It comes first, so it can be deleted.
async fn find(app: &App, name: &str) -> Result<wire::Connector, Fault> {
    let found = load(app).await?.into_iter().find(|it| it.name == name);
    let missing = || Fault::not_found(format!("There is no provider named “{name}”."));
    found.ok_or_else(|| missing().with_link("All providers", routes::PROVIDERS))
}

fn find_preset(id: &str) -> Result<ProviderPreset, Fault> {
    let found = ProviderPreset::all().find(|provider| provider.preset.id == id);
    let missing = || Fault::not_found("There is no such kind of provider.");
    found.ok_or_else(|| missing().with_link("All providers", routes::PROVIDERS))
}

fn title(connector: &wire::Connector) -> &'static str {
    ProviderPreset::of(&connector.settings).map_or("Connector", |provider| provider.preset.title)
}

fn url_of(name: &str) -> String {
    with_query(routes::PROVIDER, &[("name", name)])
}

async fn list(app: App, visit: Visit) -> Result<Page, Fault> {
    let connectors = load(&app).await?;
    let delivery = app.client.get_delivery_status(Default::default()).await;
    let delivery = delivery.unwrap_or_default();
    let table = Table::of(&connectors)
        .key(
            "Name",
            |it| html! { a href=(url_of(&it.name)) { (it.name) } },
        )
        .text("Provider", title)
        .text(
            "Channels",
            |it| html! { @if it.channels.is_empty() { "–" } @else { (it.channels.join(", ")) } },
        )
        .text("Workspace", |it| &it.workspace)
        .plain("Status", |it| {
            html! {
                (status(it, &delivery))
                @if it.version == 0 { " " span.tag { "Read-only" } }
            }
        });
    Ok(page(&html! {
        @if connectors.is_empty() {
            p.panel.quiet.none { "No providers yet. Messages wait until a provider or a worker sends them." }
        } @else {
            (table)
            p.hint { "The status follows a provider's messages since the nodes started. Open a provider to test it." }
        }
        @if visit.may_get(routes::NEW_PROVIDER) {
            @for (heading, is_email) in [("Add an email provider", true), ("Add another provider", false)] {
                h2 { (heading) }
                div.tiles { @for preset in presets::listed(is_email) {
                    a.tile href=(with_query(routes::NEW_PROVIDER, &[("preset", preset.id)])) {
                        h3 { (preset.title) }
                        p { (preset.summary) }
                    }
                } }
            }
        }
    }))
}

/// A provider is active only if it has delivered a message, and no node reports a failure.
fn status(connector: &wire::Connector, delivery: &wire::DeliveryStatus) -> Html {
    let on_nodes = || {
        delivery
            .connectors
            .iter()
            .filter(|it| it.name == connector.name)
    };
    let is_failing = |it: &wire::ConnectorStatus| {
        it.failing || matches!(it.breaker(), Breaker::Open | Breaker::HalfOpen)
    };
    let has_delivered = on_nodes().any(|it| it.attempts > it.failed_attempts);
    html! {
        @if !connector.problem.is_empty() { span.tag.bad { "Not running" } }
        @else if on_nodes().any(is_failing) { a.tag.bad href=(routes::DELIVERY) { "Failing" } }
        @else if has_delivered && delivery.unreported_nodes.is_empty() { span.tag.good { "Active" } }
        @else { span.tag { "Not checked" } }
    }
}

async fn new(_: App, visit: Visit) -> Result<Page, Fault> {
    let provider = find_preset(visit.query("preset"))?;
    Ok(page(&html! { div.provider {
        p { a href=(routes::PROVIDERS) { "All providers" } }
        h2 { "Add " (provider.preset.title) }
        p.quiet { "Messages that are waiting for this provider are sent as soon as you save." }
        (form::render(provider, &wire::Connector::default()))
    } }))
}

async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let connector = find(&app, visit.query("name")).await?;
    Ok(details::page(&connector, &visit, "", &[]))
}

async fn save(app: App, sent: Sent) -> Result<Done, Fault> {
    let provider = find_preset(sent.field("preset"))?;
    let name = sent.field("name").trim();
    let version = sent.field("version").parse().unwrap_or(0);
    let current = match version {
        0 => wire::Connector::default(),
        _ => find(&app, name).await?,
    };
    let request = wire::SaveConnectorRequest {
        name: name.to_owned(),
        version,
        settings: form::settings(provider, &sent, current.settings),
    };
    let saved = app.client.save_connector(request).await;
    saved.map_err(|error| form::fault(provider, error))?;
    let text = format!("Provider {name} is saved. Run the test to check it.");
    Ok(Done::success(url_of(name), text))
}

async fn test(State(app): State<App>, sent: Sent) -> Result<Html, Fault> {
    let connector = find(&app, sent.field("name")).await?;
    let to = sent.field("to").trim();
    let request = wire::TestConnectorRequest {
        name: connector.name.clone(),
        to: to.to_owned(),
        node: 0,
    };
    let stages = app.client.test_connector(request).await?.stages;
    let page = details::page(&connector, &sent.visit, to, &stages);
    Ok(page.for_user(sent.visit.user()).into_html(None, true))
}

async fn delete(app: App, sent: Sent) -> Result<Done, Fault> {
    let name = sent.field("name").to_owned();
    let text = format!("Provider {name} is deleted.");
    let request = wire::DeleteConnectorRequest { name };
    app.client.delete_connector(request).await?;
    Ok(Done::success(routes::PROVIDERS, text))
}
