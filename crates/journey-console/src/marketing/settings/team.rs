//! The Team tab: invites users, changes their roles and removes them.

use axum::Router;
use axum::extract::State;
use axum::routing::post;
use journey_client::wire::{self, Role};
use maud::{Html, html};

use super::page;
use crate::operations::keys::{ROLES, needs_role};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::{Done, change, view};
use crate::shell::lockout;
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};
use crate::widgets::ui::{self, field};

const HELP: &str = "docs/operations/security.md#users";

pub(super) fn routes() -> Router<App> {
    Router::new()
        .route(routes::TEAM, view(show))
        .route(routes::USER_INVITE, post(invite))
        .route(routes::USER_ROLES, change(set_roles))
        .route(routes::USER_RESET, post(reset))
        .route(routes::USER_REMOVE, change(remove))
}

async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let (users, callers) = match app.client.list_users(wire::ListUsersRequest {}).await {
        Ok(listed) => (listed.users, listed.anonymous_callers),
        Err(error) => {
            return needs_role(
                error,
                Section::Settings,
                "Team",
                "Only an admin can manage the team.",
            );
        }
    };
    let caller = app.client.get_caller(wire::GetCallerRequest {}).await?;
    let own_email = caller.user.unwrap_or_default().email;
    let may_change = visit.may_change();
    let content = html! { div.keys {
        @if users.is_empty() {
            (ui::empty("No users", "Invite yourself as an admin first. The console then needs a login.", &html! {}))
        } @else {
            div.scroll tabindex="0" { table.stacked {
                thead { tr { @for name in ["User", "Roles", "Sign-in", "Actions"] { th { (name) } } } }
                tbody { @for user in &users { (row(user, may_change && user.email != own_email)) } }
            } }
        }
        @if may_change {
            form.panel.fields method="post" action=(routes::USER_INVITE) data-enhance {
                h2 { "Invite a colleague" }
                (field("Name", "", &html! { input name="name" required maxlength="64" autocomplete="off"; }))
                (field("Email", "", &html! { input type="email" name="email" required autocomplete="off"; }))
                (role_choice(&[]))
                (lockout::confirmation(&callers))
                button.first { "Invite" }
            }
        }
    } };
    Ok(page(routes::TEAM, &content).help(HELP))
}

fn role_choice(chosen: &[i32]) -> Html {
    let is_chosen = |role: Role| chosen.contains(&role.into());
    let is_offered = |role: Role| !matches!(role, Role::Ingest | Role::Worker) || is_chosen(role);
    html! { fieldset.roles {
        legend { "Roles" }
        @for (role, name, text) in ROLES.into_iter().filter(|it| is_offered(it.0)) { div {
            label { input type="checkbox" name="role" value=(role.as_str_name()) checked[is_chosen(role)]; (name) }
            small.hint { (text) }
        } }
    } }
}

fn row(user: &wire::User, may_change: bool) -> Html {
    let roles = ROLES.iter().filter(|it| user.roles.contains(&it.0.into()));
    let action = |label: &str, address: &str, content: Html| {
        html! { details.team-action {
            summary { (label) span.visually-hidden { " " (user.name) } }
            form method="post" action=(address) { input type="hidden" name="email" value=(user.email); (content) }
        } }
    };
    html! { tr {
        th scope="row" { (user.name) small.hint { (user.email) } }
        td data-label="Roles" { @for (_, name, _) in roles { span.tag { (name) } " " } }
        td data-label="Sign-in" {
            @if !user.has_password { "Invited" } @else if user.has_totp { "Password and code" } @else { "Password" }
        }
        td { @if may_change {
            (action("Change roles", routes::USER_ROLES, html! { (role_choice(&user.roles)) button { "Save roles" } }))
            (action("Reset", routes::USER_RESET, html! {
                p { "Removes the password and the second factor, and creates a new link." }
                button { "Create link" }
            }))
            (action("Remove", routes::USER_REMOVE, html! {
                p { "API tokens that this user has created stay valid." }
                button.danger { "Remove user" }
            }))
        } }
    } }
}

fn roles_of(sent: &Sent) -> Result<Vec<i32>, Fault> {
    let roles = sent.all("role").filter_map(Role::from_str_name);
    let roles: Vec<i32> = roles.map(i32::from).collect();
    if roles.is_empty() {
        return Err(Fault::bad_request("Choose at least one role."));
    }
    Ok(roles)
}

fn address_of(sent: &Sent) -> wire::UserAddress {
    let email = sent.field("email").to_owned();
    wire::UserAddress { email }
}

async fn invite(State(app): State<App>, sent: Sent) -> Result<Html, Fault> {
    let request = wire::InviteUserRequest {
        email: sent.field("email").to_owned(),
        name: sent.field("name").to_owned(),
        roles: roles_of(&sent)?,
        console_origin: sent.visit.origin().to_owned(),
        send_email: true,
        confirm_lockout: lockout::is_confirmed(&sent),
    };
    let link = app.client.invite_user(request).await?;
    let text = match link.email_error.as_str() {
        "" => "The invitation was sent. You can also pass on this link.".to_owned(),
        reason => format!("The invitation was not sent: {reason}. Pass on this link yourself."),
    };
    Ok(link_page(&sent, link, &text))
}

async fn reset(State(app): State<App>, sent: Sent) -> Result<Html, Fault> {
    let link = app.client.reset_user(address_of(&sent)).await?;
    Ok(link_page(&sent, link, "Pass on this link to the user."))
}

/// The link is in the response itself, so that the node never keeps it.
fn link_page(sent: &Sent, link: wire::PasswordLink, text: &str) -> Html {
    let content = html! { div.panel.fields {
        h2 { "Password link for " (link.user.unwrap_or_default().name) }
        p { (text) " It works once, within seven days." }
        code.secret #link { (link.url) }
        div.actions { a.button href=(routes::TEAM) { "Back to the team" } }
    } };
    let page = page(routes::TEAM, &content).help(HELP);
    page.for_user(sent.visit.user()).into_html(None, true)
}

async fn set_roles(app: App, sent: Sent) -> Result<Done, Fault> {
    let (email, roles) = (address_of(&sent).email, roles_of(&sent)?);
    let user = app
        .client
        .set_user_roles(wire::SetUserRolesRequest { email, roles });
    let text = format!(
        "{} has the new roles, and must sign in again.",
        user.await?.name
    );
    Ok(Done::success(routes::TEAM, text))
}

async fn remove(app: App, sent: Sent) -> Result<Done, Fault> {
    let user = app.client.remove_user(address_of(&sent)).await?;
    Ok(Done::success(
        routes::TEAM,
        format!("{} is removed.", user.name),
    ))
}
