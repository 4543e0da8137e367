//! The Keys page: lists, creates and revokes API tokens. Its second tab has the write keys.

use axum::Router;
use axum::extract::State;
use axum::routing::post;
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
use crate::widgets::format::instant;
use crate::widgets::ui::{self, field};

pub(crate) const ADMINS_ONLY: &str = "Only an admin can view and change keys.";

pub(crate) const ROLES: [(Role, &str, &str); 7] = [
    (Role::Viewer, "Viewer", "Reads journeys and reports."),
    (
        Role::Author,
        "Author",
        "Builds, publishes and pauses journeys.",
    ),
    (
        Role::Operator,
        "Operator",
        "Launches and steers journeys, and runs the cluster.",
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
        .route(routes::TOKEN_CREATE, post(create))
        .route(routes::TOKEN_REVOKE, change(revoke))
}

/// The page for a caller who lacks a role. Any other error is a fault.
pub(crate) fn needs_role(
    error: ClientError,
    section: Section,
    title: &str,
    text: &str,
) -> Result<Page, Fault> {
    if !error.is_permission_denied() {
        return Err(error.into());
    }
    let main = html! {
        (ui::heading(title, "", &html! {}))
        (ui::empty("You do not have access to this page", text, &html! {}))
    };
    Ok(Page::new(section, title, main))
}

/// The heading and the tabs. `current` is the address of the tab that is shown.
pub(crate) fn heading(current: &str) -> Html {
    let tabs = [
        ("API tokens", routes::TOKENS),
        ("Write keys", routes::WRITE_KEYS),
    ];
    let tabs = tabs.map(|(name, address)| (name, address.to_owned(), address == current));
    html! {
        (ui::heading("Keys", "The credentials of your team, backends, sites and apps.", &html! {}))
        (ui::tabs("Kinds of keys", &tabs))
    }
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
    let tokens = match app.client.list_tokens(ListTokensRequest {}).await {
        Ok(listed) => listed.tokens,
        Err(error) => return needs_role(error, Section::Keys, "Keys", ADMINS_ONLY),
    };
    let may_change = visit.may_change();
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
                div.scroll tabindex="0" { table.stacked {
                    thead { tr {
                        @for name in ["Name", "Roles", "Workspaces", "Created", "Expires"] { th { (name) } }
                        @if may_change { th { "Actions" } }
                    } }
                    tbody { @for token in &tokens { (row(token, may_change)) } }
                } }
            }
            @if may_change { (create_form()) }
        }
    };
    Ok(Page::new(Section::Keys, "Keys", main))
}

fn row(token: &Token, may_change: bool) -> Html {
    let roles = ROLES.iter();
    let roles = roles.filter(|(role, ..)| token.roles().any(|it| it == *role));
    html! { tr {
        th scope="row" { (token.name) small.hint { code { "jd_" (token.id) "_…" } } }
        td data-label="Roles" { @for (_, name, _) in roles { span.tag { (name) } " " } }
        td data-label="Workspaces" {
            @if token.workspaces.is_empty() { "All" } @else { (token.workspaces.join(", ")) }
        }
        td data-label="Created" { (instant(token.created_at.as_ref())) }
        td data-label="Expires" {
            @if token.expires_at.is_some() { (instant(token.expires_at.as_ref())) } @else { "Never" }
        }
        @if may_change {
            td { (revoke_button(routes::TOKEN_REVOKE, &token.id, &token.name, "Everybody who uses this token loses access.")) }
        }
    } }
}

fn create_form() -> Html {
    html! { form.panel.fields method="post" action=(routes::TOKEN_CREATE) data-enhance {
        h2 { "New token" }
        (field("Name", "The person or system that uses it. The audit log shows this name.", &html! {
            input name="name" required maxlength="64" autocomplete="off";
        }))
        fieldset.roles {
            legend { "Roles" }
            @for (role, name, text) in ROLES { div {
                label { input type="checkbox" name="role" value=(role.as_str_name()); (name) }
                small.hint { (text) }
            } }
        }
        (field("Workspaces", "Separate names with commas. Leave empty for all workspaces.", &html! {
            input name="workspaces";
        }))
        (field("Expires after", "", &ui::select("lifetime", &LIFETIMES, "90d")))
        button.first { "Create token" }
    } }
}

fn request_of(sent: &Sent) -> Result<CreateTokenRequest, Fault> {
    let roles = sent.all("role").filter_map(Role::from_str_name);
    let roles: Vec<i32> = roles.map(i32::from).collect();
    if roles.is_empty() {
        return Err(Fault::bad_request(
            "Choose at least one role for the token.",
        ));
    }
    let lifetime = Some(sent.field("lifetime")).filter(|it| !it.is_empty());
    let lifetime = lifetime.map(TimeSpan::parse).transpose();
    let lifetime = lifetime.map_err(|_| Fault::bad_request("Choose when the token expires."))?;
    let now = Timestamp::from_unix_ms(jiff::Timestamp::now().as_millisecond());
    let workspaces = sent.field("workspaces").split(',').map(str::trim);
    let workspaces = workspaces.filter(|it| !it.is_empty());
    Ok(CreateTokenRequest {
        name: sent.field("name").to_owned(),
        roles,
        workspaces: workspaces.map(str::to_owned).collect(),
        expires_at: lifetime.map(|it| timestamp_to_wire(now.plus(it))),
    })
}

/// The token is in the response itself, so that the node never keeps it.
async fn create(State(app): State<App>, sent: Sent) -> Result<Html, Fault> {
    let created = app.client.create_token(request_of(&sent)?).await?;
    let name = created.token.unwrap_or_default().name;
    let main = html! {
        (ui::heading("Token created", &name, &html! {}))
        div.panel.fields {
            code.secret #token { (created.text) }
            p.callout.warn { "Copy the token now. It is shown only once." }
            div.actions { a.button href=(routes::TOKENS) { "All tokens" } }
        }
    };
    let page = Page::new(Section::Keys, "Token created", main);
    Ok(page.for_user(sent.visit.user()).into_html(None, true))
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
