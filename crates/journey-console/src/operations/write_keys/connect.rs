//! The page of one write key: a request and SDK snippets to copy, and the key's events as they arrive.

use std::net::IpAddr;
use std::time::Duration;

use axum::extract::Request;
use axum::http::HeaderValue;
use axum::http::header::{HOST, ORIGIN};
use axum::http::uri::Authority;
use axum::middleware::map_request;
use axum::routing::MethodRouter;
use journey_client::received_words::{customer_text, status_word};
use journey_client::wire::node_settings::Enforcement;
use journey_client::wire::{self, WriteKey};
use journey_client::{Client, ClientError};
use maud::{Html, html};

use super::{HELP, is_browser, snippets};
use crate::operations::keys::secrets::{self, COPY_NOW};
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::view;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::{instant, with_capital};
use crate::widgets::links::learn_more;
use crate::widgets::prose::prose;
use crate::widgets::table::Table;
use crate::widgets::ui;

/// How long the events of a new key are recorded while its page is hidden.
const WATCH_DURATION: Duration = Duration::from_mins(15);
/// Nodes stop recording the events of a filter after 10 seconds without a call.
const WATCH_INTERVAL: Duration = Duration::from_secs(4);
/// The page of live events has the rest.
const EVENTS_SHOWN: usize = 5;
/// Replaces the URL in the examples if the node has none that accepts them.
const UNKNOWN_URL: &str = "https://PUBLIC_URL";

pub(super) fn route() -> MethodRouter<App> {
    view(show).layer(map_request(with_local_origin))
}

/// Browsers send no `Origin` with a GET request, so this derives it from `Host`. It stays empty for a
/// domain name, at which the console's port accepts no events.
async fn with_local_origin(mut request: Request) -> Request {
    let host = request.headers().get(HOST).and_then(|it| it.to_str().ok());
    let host = host
        .and_then(|it| it.parse::<Authority>().ok())
        .filter(|it| {
            let name = it.host().trim_matches(['[', ']']);
            name == "localhost" || name.parse::<IpAddr>().is_ok()
        });
    let origin = host.and_then(|it| format!("http://{it}").parse().ok());
    let origin = origin.unwrap_or(HeaderValue::from_static(""));
    request.headers_mut().insert(ORIGIN, origin);
    request
}

async fn tail(client: &Client, key: &WriteKey) -> Result<wire::TailEventsResponse, ClientError> {
    let filter = wire::ReceivedEventFilter {
        workspace: key.workspace.clone(),
        sender: key.id.clone(),
        ..Default::default()
    };
    let request = wire::TailEventsRequest {
        filter: Some(filter),
        ..Default::default()
    };
    client.tail_events(request).await
}

/// Keeps the nodes recording a new key's events. A page stops polling while it is hidden, which is
/// when the user sends the first event.
pub(super) fn watch(client: Client, key: WriteKey) {
    tokio::spawn(tokio::time::timeout(WATCH_DURATION, async move {
        while tail(&client, &key).await.is_ok() {
            tokio::time::sleep(WATCH_INTERVAL).await;
        }
    }));
}

/// The URLs in the examples of a key.
#[derive(Debug, PartialEq, Eq)]
struct Urls {
    request: String,
    sdk: String,
    is_console_port: bool,
}

impl Urls {
    /// The brand's public URL is never used: an author could make it lead to another server.
    fn of(node: &wire::NodeSettings, key: &WriteKey, console: &str) -> Self {
        let public = node
            .public_url
            .as_deref()
            .filter(|_| node.has_public_listener);
        let public = public.map(|url| url.trim_end_matches('/'));
        // Users make the console's port check a key's origins, and it accepts none but its own.
        let checks_origins = node.auth() != Enforcement::Off && !key.origins.is_empty();
        let is_console_port =
            public.is_none() && node.is_loopback_only && !console.is_empty() && !checks_origins;
        let url = match (public, node.tls()) {
            (Some(url), _) => url.to_owned(),
            _ if !is_console_port => UNKNOWN_URL.to_owned(),
            (None, Enforcement::Off) => console.to_owned(),
            (None, _) => console.replacen("http", "https", 1),
        };
        let is_cross_origin = is_console_port && is_browser(key);
        Self {
            sdk: if is_cross_origin { UNKNOWN_URL } else { &url }.to_owned(),
            request: url,
            is_console_port,
        }
    }
}

async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let (client, id) = (&app.client, visit.param("id"));
    let keys = client.list_write_keys(Default::default()).await?.keys;
    let key = keys.into_iter().find(|it| it.id == id).ok_or_else(|| {
        Fault::not_found("There is no such write key.")
            .with_link("All write keys", routes::WRITE_KEYS)
    })?;
    let request = wire::DiagnoseRequest {
        node: 0,
        parts: vec![wire::diagnose_request::Part::Configuration.into()],
    };
    let node = client.diagnose(request).await?.settings.unwrap_or_default();
    // With `[auth]`, the console's port accepts no events.
    let has_auth = app.asks_for_token || node.auth() == Enforcement::Allow;
    let console = if has_auth { "" } else { visit.origin() };
    let urls = Urls::of(&node, &key, console);
    let secret: Option<String> = secrets::read(&app, &visit, &routes::write_key(id));
    let (scope, text) = if is_browser(&key) {
        ("Browser", key.public_text.as_str())
    } else {
        ("Server", secret.as_deref().unwrap_or("SERVER_KEY"))
    };
    let subtitle = format!("{scope} key of the workspace {}", key.workspace);
    let all = html! { a.button href=(routes::WRITE_KEYS) { "All write keys" } };
    let main = html! { div.connect {
        (ui::heading(&format!("Write key {}", key.name), &subtitle, &all))
        (credentials(&key, text, secret.as_deref()))
        section.panel.fields {
            h2 { "Send a test event" }
            (url_notice(&urls.request, &node))
            pre.secret #curl { (snippets::curl(&key, text, &urls.request, !urls.is_console_port)) }
            (events(&key, tail(client, &key).await))
        }
        section.panel.fields {
            h2 { "Use an SDK" }
            (url_notice(&urls.sdk, &node))
            @for (idx, (name, code)) in snippets::sdks(&key, text, &urls.sdk).enumerate() {
                details open[idx == 0] { summary { (name) } pre.secret { (code) } }
            }
            @if is_browser(&key) { p {
                "These examples track an anonymous visitor. A " code { "userId" } " needs a customer token. "
                (learn_more("docs/data/events.md#customer-tokens"))
            } }
        }
    } };
    Ok(
        Page::new(Section::Keys, format!("Write key {}", key.name), main)
            .help(HELP)
            .live(),
    )
}

/// `secret` is the text of a server key, or the signing secret of a browser key.
fn credentials(key: &WriteKey, text: &str, secret: Option<&str>) -> Html {
    html! { section.panel.fields {
        h2 { "Key" }
        @if is_browser(key) || secret.is_some() { code.secret #write-key { (text) } }
        @match (is_browser(key), secret) {
            (true, Some(secret)) => {
                h2 { "Signing secret" }
                code.secret #signing-secret { (secret) }
                p.callout.warn { "Your backend signs customer tokens with this secret. " (COPY_NOW) }
            }
            (true, None) => {}
            (false, Some(_)) => { p.callout.warn { "The key is secret. " (COPY_NOW) } }
            (false, None) => { p { "The key is no longer shown. Put it in place of " code { (text) } ", or create a new key." } }
        }
    } }
}

fn url_notice(url: &str, node: &wire::NodeSettings) -> Html {
    let advice = if node.has_public_listener {
        "Replace `PUBLIC_URL` with the address of the node's public listener, or start the node with `--public-url`."
    } else {
        "This needs the public listener. Start the node with `--public-listen` and `--public-url`."
    };
    html! { @if url == UNKNOWN_URL {
        p.callout.warn { (prose(advice)) " " (learn_more("docs/data/events.md#open-the-public-listener")) }
    } }
}

fn events(key: &WriteKey, tailed: Result<wire::TailEventsResponse, ClientError>) -> Html {
    let filter = [("sender", key.id.as_str()), ("workspace", &key.workspace)];
    html! { div #key-events role="status" { @match tailed {
        Err(error) => { p.callout.warn { "Events cannot be shown. " (Fault::from(error).text()) } }
        Ok(tailed) if tailed.events.is_empty() => { p.quiet { "Waiting for an event with this key…" } }
        Ok(tailed) => {
            (Table::of(tailed.events.iter().rev().take(EVENTS_SHOWN))
                .class("events")
                .key("Event", |it| it.event.as_ref().map_or("", |event| &event.name))
                .text("Customer", customer_text)
                .text("Received", |it| instant(it.received_at.as_ref()))
                .text("Result", |it| html! {
                    span.tag.good[it.reason.is_empty()].bad[!it.reason.is_empty()] { (with_capital(status_word(it.status()))) }
                    " " (prose(&it.message))
                }))
            p { a href=(with_query(routes::EVENTS, &filter)) { "Live events" } }
        }
    } } }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_examples_use_only_a_url_that_accepts_them() {
        let (console, public) = ("http://127.0.0.1:7702", "https://events.shop.example");
        let mut key = WriteKey::default();
        let mut node = wire::NodeSettings {
            is_loopback_only: true,
            public_url: Some(public.to_owned()),
            ..Default::default()
        };
        let urls = |node: &wire::NodeSettings, key: &WriteKey| {
            let urls = Urls::of(node, key, console);
            [urls.request, urls.sdk]
        };
        assert_eq!(urls(&node, &key), [console, console]);
        key.set_scope(wire::WriteKeyScope::Browser);
        key.origins = vec!["https://shop.example".to_owned()];
        assert_eq!(urls(&node, &key), [console, UNKNOWN_URL]);
        node.set_auth(Enforcement::Require);
        assert_eq!(urls(&node, &key), [UNKNOWN_URL, UNKNOWN_URL]);
        node.has_public_listener = true;
        assert_eq!(urls(&node, &key), [public, public]);
    }
}
