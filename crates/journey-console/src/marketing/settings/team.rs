//! The Team tab: invites users, changes their roles and removes them.

use axum::Router;
use journey_client::wire::{self, Role};
use maud::{Html, html};

use super::page;
use crate::operations::keys::{field_fault, role_choice, role_tags, roles_of, secrets};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::{Done, change, view};
use crate::shell::lockout;
use crate::shell::page::Page;
use crate::shell::visit::{Sent, Visit};
use crate::widgets::table::Table;
use crate::widgets::ui::{self, field};

pub(super) fn routes() -> Router<App> {
    Router::new()
        .route(routes::TEAM, view(show))
        .route(routes::USER_INVITE, change(invite))
        .route(routes::USER_ROLES, change(set_roles))
        .route(routes::USER_RESET, change(reset))
        .route(routes::USER_LINK, view(show_link))
        .route(routes::USER_REMOVE, change(remove))
}

async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let listed = app.client.list_users(wire::ListUsersRequest {}).await?;
    let caller = app.client.get_caller(wire::GetCallerRequest {}).await?;
    let own_email = caller.user.unwrap_or_default().email;
    let table = Table::of(&listed.users)
        .key("User", |it| html! { (it.name) small.hint { (it.email) } })
        .text("Roles", |it| role_tags(&it.roles))
        .text("Sign-in", |it| match (it.has_password, it.has_totp) {
            (false, _) => "Invited",
            (true, true) => "Password and code",
            (true, false) => "Password",
        })
        .when(visit.may_post(routes::USER_ROLES), |table| {
            table.plain(
                "Actions",
                |it| html! { @if it.email != own_email { (actions(it)) } },
            )
        });
    let content = html! { div.keys {
        @if listed.users.is_empty() {
            (ui::empty("No users", "Invite yourself as an admin first. The console then needs a login.", &html! {}))
        } @else { (table) }
        form.panel.fields method="post" action=(routes::USER_INVITE) data-enhance {
            h2 { "Invite a colleague" }
            (field("Name", "", &html! { input name="name" required maxlength="64" autocomplete="off"; }))
            (field("Email", "", &html! { input type="email" name="email" required autocomplete="off"; }))
            (role_choice(&[], is_for_people))
            (lockout::confirmation(&listed.anonymous_callers))
            button.first { "Invite" }
        }
    } };
    Ok(page(routes::TEAM, &content))
}

const fn is_for_people(role: Role) -> bool {
    !matches!(role, Role::Ingest | Role::Worker)
}

fn actions(user: &wire::User) -> Html {
    let action = |label: &str, url: &str, content: Html| {
        html! { details.team-action {
            summary { (label) span.visually-hidden { " " (user.name) } }
            form method="post" action=(url) { input type="hidden" name="email" value=(user.email); (content) }
        } }
    };
    html! {
        (action("Change roles", routes::USER_ROLES, html! {
            (role_choice(&user.roles, is_for_people))
            button { "Save roles" }
        }))
        (action("Reset", routes::USER_RESET, html! {
            p { "Removes the password and the second factor, and creates a new link." }
            button { "Create link" }
        }))
        (action("Remove", routes::USER_REMOVE, html! {
            p { "API tokens that this user has created stay valid." }
            button.danger { "Remove user" }
        }))
    }
}

fn address_of(sent: &Sent) -> wire::UserAddress {
    let email = sent.field("email").to_owned();
    wire::UserAddress { email }
}

async fn invite(app: App, sent: Sent) -> Result<Done, Fault> {
    let request = wire::InviteUserRequest {
        email: sent.field("email").to_owned(),
        name: sent.field("name").to_owned(),
        roles: roles_of(&sent)?,
        console_origin: sent.visit.origin().to_owned(),
        send_email: true,
        confirm_lockout: lockout::is_confirmed(&sent),
    };
    let link = app.client.invite_user(request).await.map_err(field_fault)?;
    let text = match link.email_error.as_str() {
        "" => "The invitation was sent. You can also pass on this link.".to_owned(),
        reason => format!("The invitation was not sent: {reason}. Pass on this link yourself."),
    };
    Ok(to_link(&app, &sent, link, &text))
}

async fn reset(app: App, sent: Sent) -> Result<Done, Fault> {
    let link = app.client.reset_user(address_of(&sent)).await?;
    Ok(to_link(&app, &sent, link, "Pass on this link to the user."))
}

fn to_link(app: &App, sent: &Sent, link: wire::PasswordLink, text: &str) -> Done {
    let secret = (link.user.unwrap_or_default().name, text, link.url);
    Done::quiet(secrets::url(app, &sent.visit, routes::USER_LINK, &secret))
}

async fn show_link(app: App, visit: Visit) -> Result<Page, Fault> {
    let secret = secrets::read::<[String; 3]>(&app, &visit, routes::USER_LINK);
    let [name, text, url] = secret.ok_or_else(|| {
        Fault::not_found("The link is no longer shown. Reset the user to get a new one.")
            .with_link("Team", routes::TEAM)
    })?;
    let content = html! { div.panel.fields {
        h2 { "Password link for " (name) }
        p { (text) " It works once, within seven days." }
        code.secret #link { (url) }
        div.actions { a.button href=(routes::TEAM) { "Back to the team" } }
    } };
    Ok(page(routes::TEAM, &content))
}

async fn set_roles(app: App, sent: Sent) -> Result<Done, Fault> {
    let (email, roles) = (address_of(&sent).email, roles_of(&sent)?);
    let request = wire::SetUserRolesRequest { email, roles };
    let user = app.client.set_user_roles(request).await?;
    let effect = if user.has_password {
        "and must sign in again"
    } else {
        "and the link still works"
    };
    let text = format!("{} has the new roles, {effect}.", user.name);
    Ok(Done::success(routes::TEAM, text))
}

async fn remove(app: App, sent: Sent) -> Result<Done, Fault> {
    let user = app.client.remove_user(address_of(&sent)).await?;
    Ok(Done::success(
        routes::TEAM,
        format!("{} is removed.", user.name),
    ))
}
