//! The Keys page: lists, creates and revokes API tokens. Its second tab has the write keys.

pub(crate) mod secrets;
pub(crate) mod workspaces;

use axum::Router;
use journey_client::wire::{
    CreateTokenRequest, ListTokensRequest, RevokeTokenRequest, Role, Token,
};
use journey_client::{ClientError, timestamp_to_wire};
use journey_types::{TimeSpan, Timestamp};
use maud::{Html, html};

use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::{Done, change, view};
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};
use crate::widgets::format::{capitalized, instant};
use crate::widgets::table::Table;
use crate::widgets::ui::{self, field};

const ROLES: [(Role, &str, &str); 7] = [
    (Role::Viewer, "Viewer", "Reads journeys and reports."),
    (
        Role::Author,
        "Author",
        "Builds, publishes and pauses journeys.",
    ),
    (
        Role::Operator,
        "Operator",
        "Launches and controls journeys, and runs the cluster.",
    ),
    (Role::Care, "Care", "Sees personal data and works on tasks."),
    (Role::Ingest, "Ingest", "Sends events from a backend."),
    (
        Role::Worker,
        "Worker",
        "Delivers messages and answers calls.",
    ),
    (
        Role::Admin,
        "Admin",
        "Can do everything, in all workspaces.",
    ),
];
const LIFETIMES: [(&str, &str); 5] = [
    ("7d", "7 days"),
    ("30d", "30 days"),
    ("90d", "90 days"),
    ("365d", "1 year"),
    ("", "Never"),
];

pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route(routes::TOKENS, view(show))
        .route(routes::TOKEN_CREATE, change(create))
        .route(routes::TOKEN_REVOKE, change(revoke))
}

/// The heading and the tabs. `current` is the URL of the open tab.
pub(crate) fn heading(current: &str) -> Html {
    let tabs = [
        ("API tokens", routes::TOKENS),
        ("Write keys", routes::WRITE_KEYS),
    ];
    let tabs = tabs.map(|(name, url)| (name, url.to_owned(), url == current));
    html! {
        (ui::heading("Keys", "The credentials of your team, backends, sites and apps.", &html! {}))
        (ui::tabs("Kinds of keys", &tabs))
    }
}

/// Names each invalid field as a form labels it.
pub(crate) fn field_fault(error: ClientError) -> Fault {
    let violations = error.violations();
    if violations.is_empty() {
        return error.into();
    }
    let lines = violations
        .iter()
        .map(|(field, problem)| format!("{}: {problem}.", capitalized(field)));
    Fault::bad_request(Vec::from_iter(lines).join("\n"))
}

/// A button that asks for confirmation before it revokes a key.
pub(crate) fn revoke_button(action: &str, id: &str, name: &str, consequence: &str) -> Html {
    html! { details.revoke id={ "revoke-" (id) } {
        summary { "Revoke" span.visually-hidden { " " (name) } }
        form method="post" action=(action) {
            input type="hidden" name="id" value=(id);
            p { (consequence) " You cannot undo this." }
            button.danger { "Confirm" }
        }
    } }
}

async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    if let Some((name, text)) = secrets::read::<(String, String)>(&app, &visit, routes::TOKENS) {
        return Ok(created_page(&name, &text));
    }
    let tokens = app.client.list_tokens(ListTokensRequest {}).await?.tokens;
    let main = html! {
        (heading(routes::TOKENS))
        @if !app.needs_login() {
            p.callout.warn { "This node does not require a token. Anybody who can reach it has full access." }
        }
        div.keys {
            @if tokens.is_empty() {
                (ui::empty(
                    "No API tokens",
                    "A token lets a person or a backend use the API and the console, within the roles that you choose.",
                    &html! {},
                ))
            } @else {
                (table(&tokens, visit.may_post(routes::TOKEN_REVOKE)))
            }
            (create_form())
        }
    };
    Ok(Page::new(Section::Keys, "Keys", main))
}

fn table(tokens: &[Token], may_revoke: bool) -> Table<&Token> {
    let consequence = "Everybody who uses this token loses access.";
    Table::of(tokens)
        .key("Name", |it| html! { (it.name) small.hint { code { "jd_" (it.id) "_…" } } })
        .text("Roles", |it| role_tags(&it.roles))
        .text("Workspaces", |it| list_or_all(&it.workspaces))
        .text("Created", |it| instant(it.created_at.as_ref()))
        .text("Expires", |it| {
            html! { @if it.expires_at.is_some() { (instant(it.expires_at.as_ref())) } @else { "Never" } }
        })
        .when(may_revoke, |table| {
            table.plain("Actions", |it| revoke_button(routes::TOKEN_REVOKE, &it.id, &it.name, consequence))
        })
}

/// The values of a restriction, which allows everything if it is empty.
pub(crate) fn list_or_all(values: &[String]) -> String {
    if values.is_empty() {
        "All".to_owned()
    } else {
        values.join(", ")
    }
}

pub(crate) fn role_tags(roles: &[i32]) -> Html {
    html! { @for (role, name, _) in ROLES { @if roles.contains(&role.into()) { span.tag { (name) } " " } } }
}

/// The checkboxes of the roles that `is_offered` accepts. [`roles_of`] reads them.
pub(crate) fn role_choice(chosen: &[i32], is_offered: fn(Role) -> bool) -> Html {
    let is_chosen = |role: Role| chosen.contains(&role.into());
    html! { fieldset.roles {
        legend { "Roles" }
        @for (role, name, text) in ROLES { @if is_offered(role) || is_chosen(role) { div {
            label { input type="checkbox" name="role" value=(role.as_str_name()) checked[is_chosen(role)]; (name) }
            small.hint { (text) }
        } } }
    } }
}

pub(crate) fn roles_of(sent: &Sent) -> Result<Vec<i32>, Fault> {
    let roles = sent.all("role").filter_map(Role::from_str_name);
    let roles: Vec<i32> = roles.map(i32::from).collect();
    if roles.is_empty() {
        return Err(Fault::bad_request("Choose at least one role."));
    }
    Ok(roles)
}

fn create_form() -> Html {
    html! { form.panel.fields method="post" action=(routes::TOKEN_CREATE) data-enhance {
        h2 { "New token" }
        (field("Name", "The person or system that uses it. The audit log shows this name.", &html! {
            input name="name" required maxlength="64" autocomplete="off";
        }))
        (role_choice(&[], |_| true))
        (field("Workspaces", "Separate names with commas. Leave empty for all workspaces.", &html! {
            input name="workspaces";
        }))
        (workspaces::checkbox())
        (field("Expires after", "", &ui::select("lifetime", &LIFETIMES, "90d")))
        button.first { "Create token" }
    } }
}

fn request_of(sent: &Sent) -> Result<CreateTokenRequest, Fault> {
    let lifetime = Some(sent.field("lifetime")).filter(|it| !it.is_empty());
    let lifetime = lifetime.map(TimeSpan::parse).transpose();
    let lifetime = lifetime.map_err(|_| Fault::bad_request("Choose when the token expires."))?;
    let now = Timestamp::from_unix_ms(jiff::Timestamp::now().as_millisecond());
    let workspaces = sent.field("workspaces").split(',').map(str::trim);
    let workspaces = workspaces.filter(|it| !it.is_empty());
    Ok(CreateTokenRequest {
        name: sent.field("name").to_owned(),
        roles: roles_of(sent)?,
        workspaces: workspaces.map(str::to_owned).collect(),
        expires_at: lifetime.map(|it| timestamp_to_wire(now.plus(it))),
    })
}

async fn create(app: App, sent: Sent) -> Result<Done, Fault> {
    let request = request_of(&sent)?;
    workspaces::check(&app, &sent, &request.workspaces).await?;
    let created = app
        .client
        .create_token(request)
        .await
        .map_err(field_fault)?;
    let secret = (created.token.unwrap_or_default().name, created.text);
    Ok(Done::quiet(secrets::url(
        &app,
        &sent.visit,
        routes::TOKENS,
        &secret,
    )))
}

fn created_page(name: &str, text: &str) -> Page {
    let main = html! {
        (ui::heading("Token created", name, &html! {}))
        div.panel.fields {
            code.secret #token { (text) }
            p.callout.warn { "The token is secret. " (secrets::COPY_NOW) }
            div.actions { a.button href=(routes::TOKENS) { "All tokens" } }
        }
    };
    Page::new(Section::Keys, "Token created", main)
}

async fn revoke(app: App, sent: Sent) -> Result<Done, Fault> {
    let id = sent.field("id").to_owned();
    let revoked = app.client.revoke_token(RevokeTokenRequest { id }).await?;
    let name = revoked.token.unwrap_or_default().name;
    Ok(Done::success(
        routes::TOKENS,
        format!("Token {name} is revoked."),
    ))
}
