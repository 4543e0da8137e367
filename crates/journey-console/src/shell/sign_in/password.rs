//! Signing in with a password, and the pages that set one: setup, invitation and reset.

use std::net::IpAddr;
use std::sync::Arc;

use axum::Router;
use axum::extract::{Form, Query, State};
use axum::http::{Extensions, HeaderMap, StatusCode};
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use journey_client::{Client, ClientError, wire};
use maud::{Html, html};

use super::pages::{
    Attempt, alert, card, code_field, email_field, new_password_field, reason_of, sign_in,
};
use super::{Fields, begin, destination, device};
use crate::routes;
use crate::shell::access::{Session, now, peer_of};
use crate::shell::callers::Pages;
use crate::shell::lockout;
use crate::shell::visit::origin_of;
use crate::widgets::ui::{Icon, field};

/// The purpose with which a password is encrypted while the user looks up the code.
const PENDING: &str = "second factor";
/// The time that a user has to enter the code.
const CODE_SECONDS_MAX: i64 = 10 * 60;

pub(super) fn routes() -> Router<Arc<Pages>> {
    Router::new()
        .route(routes::SETUP, get(show_setup).post(set_up))
        .route(
            routes::FORGOT_PASSWORD,
            get(async || forgot_page()).post(request_reset),
        )
        .route(routes::SET_PASSWORD, get(show_link).post(set_password))
}

/// The IP address of the browser, which differs from the peer behind a trusted proxy.
pub(super) fn client_of(
    pages: &Pages,
    extensions: &Extensions,
    headers: &HeaderMap,
) -> Option<IpAddr> {
    let proxies = pages.access().trusted_proxies();
    Some(proxies.client_address(peer_of(extensions)?, headers))
}

pub(super) async fn submit(
    State(pages): State<Arc<Pages>>,
    extensions: Extensions,
    headers: HeaderMap,
    Form(fields): Form<Fields>,
) -> Response {
    let pending = (pages.access()).decrypt::<(String, i64)>(PENDING, &fields.token);
    let pending = pending.filter(|(_, until)| *until > now());
    if pending.is_none() && !fields.token.is_empty() {
        let (email, reason) = (&fields.email, "the time for the code ran out; start again");
        let attempt = Attempt::Password { email, reason };
        let page = sign_in(pages.access(), destination(&fields.next), attempt);
        return (StatusCode::UNAUTHORIZED, page).into_response();
    }
    let request = wire::SignInRequest {
        device_token: device::token_of(&headers, &fields.email),
        email: fields.email,
        password: pending.map_or(fields.password, |(password, _)| password),
        code: fields.code,
        ..Default::default()
    };
    let client = client_of(&pages, &extensions, &headers);
    attempt(&pages, &headers, client, request, destination(&fields.next)).await
}

async fn attempt(
    pages: &Pages,
    headers: &HeaderMap,
    client: Option<IpAddr>,
    request: wire::SignInRequest,
    next: &str,
) -> Response {
    let page = match pages.client().sign_in_for(client, request.clone()).await {
        Ok(started) if started.token.is_empty() => {
            return code_page(pages, &request, next, None).into_response();
        }
        Ok(started) => return begin_user_session(pages, headers, started, next),
        // The password can change while the user looks up the code.
        Err(error) if request.code.is_empty() || reason_of(&error).contains("password") => {
            let (email, reason) = (&request.email, &reason_of(&error));
            sign_in(pages.access(), next, Attempt::Password { email, reason })
        }
        Err(error) => code_page(pages, &request, next, Some(&reason_of(&error))),
    };
    (StatusCode::UNAUTHORIZED, page).into_response()
}

/// Stores the session and the device token in the browser.
pub(super) fn begin_user_session(
    pages: &Pages,
    headers: &HeaderMap,
    started: wire::UserSession,
    next: &str,
) -> Response {
    let user = started.user.unwrap_or_default();
    let session = Session::new(Some(started.token)).of(&wire::Caller {
        name: user.name.clone(),
        user: Some(user.clone()),
        ..Default::default()
    });
    let mut response = begin(pages, headers, &session, next);
    device::remember(pages.access(), headers, &user, &mut response);
    response
}

fn code_page(pages: &Pages, sent: &wire::SignInRequest, next: &str, error: Option<&str>) -> Html {
    let pending = (&sent.password, now() + CODE_SECONDS_MAX);
    let content = html! {
        form.fields method="post" action=(routes::SIGN_IN) {
            (alert("Sign-in failed", error))
            input type="hidden" name="next" value=(next);
            input type="hidden" name="email" value=(sent.email);
            input type="hidden" name="token" value=(pages.access().encrypt(PENDING, &pending));
            (code_field())
            button.first { "Sign in" }
        }
        a href=(routes::SIGN_IN) { "Back to sign-in" }
    };
    card(Icon::Lock, "Enter your code", &content)
}

/// The client that creates the first administrator.
fn setup_client(pages: &Pages, setup: &Session) -> Result<Client, ClientError> {
    let admin = setup.caller.as_deref().map(|token| pages.client_of(token));
    Ok(admin.transpose()?.unwrap_or_else(|| pages.client().clone()))
}

async fn setup_page(
    pages: &Pages,
    setup: &Session,
    fields: &Fields,
    error: Option<&ClientError>,
) -> Html {
    let listed = async {
        let admin = setup_client(pages, setup)?;
        admin.list_users(wire::ListUsersRequest {}).await
    };
    // If this call fails, the invitation still rejects a lockout that is not confirmed.
    let callers = listed.await.unwrap_or_default().anonymous_callers;
    let is_unconfirmed = !fields.confirm_lockout && !callers.is_empty();
    let reason = error.map(|error| {
        if is_unconfirmed && error.is_failed_precondition() {
            lockout::UNCONFIRMED.to_owned()
        } else {
            reason_of(error)
        }
    });
    let content = html! {
        p.quiet { "Create the first administrator. From then on, the console needs a login, and the API needs a token." }
        form.fields method="post" action=(routes::SETUP) {
            (alert("Not created", reason.as_deref()))
            input type="hidden" name="token" value=(fields.token);
            (field("Name", "", &html! {
                input name="name" value=(fields.name) autocomplete="name" maxlength="64" required;
            }))
            (email_field(&fields.email))
            (new_password_field("Password"))
            (lockout::confirmation(&callers))
            button.first { "Create administrator" }
        }
    };
    card(Icon::Journey, "Welcome to journeyd", &content)
}

fn setup_over() -> Response {
    let content = html! {
        p.quiet { "This link was already used or is more than a day old. Until an administrator exists, each start of a new node prints a link." }
        a.button.first href=(routes::SIGN_IN) { "Sign in" }
    };
    let page = card(Icon::Lock, "The setup link has expired", &content);
    (StatusCode::BAD_REQUEST, page).into_response()
}

async fn show_setup(State(pages): State<Arc<Pages>>, Query(fields): Query<Fields>) -> Response {
    let Some(setup) = pages.access().setup_session(&fields.token) else {
        return setup_over();
    };
    let page = setup_page(&pages, &setup, &fields, None).await;
    page.into_response()
}

async fn set_up(
    State(pages): State<Arc<Pages>>,
    extensions: Extensions,
    headers: HeaderMap,
    Form(fields): Form<Fields>,
) -> Response {
    let Some(setup) = pages.access().setup_session(&fields.token) else {
        return setup_over();
    };
    let client = client_of(&pages, &extensions, &headers);
    let created = async {
        let admin = setup_client(&pages, &setup)?;
        let request = wire::InviteUserRequest {
            email: fields.email.clone(),
            name: fields.name.clone(),
            roles: vec![wire::Role::Admin.into()],
            confirm_lockout: fields.confirm_lockout,
            ..Default::default()
        };
        let link = admin.invite_user(request).await?;
        let used = use_link(&pages, &headers, client, link.token, &fields.new_password).await;
        // A rejected password must not leave an invited admin behind.
        if used.as_ref().is_err_and(|it| !it.violations().is_empty()) {
            let email = fields.email.clone();
            admin.remove_user(wire::UserAddress { email }).await?;
        }
        used
    };
    let error = match created.await {
        Ok(response) => return response,
        Err(error) => error,
    };
    let page = setup_page(&pages, &setup, &fields, Some(&error)).await;
    (StatusCode::BAD_REQUEST, page).into_response()
}

/// Sets the password, and signs in with it.
async fn use_link(
    pages: &Pages,
    headers: &HeaderMap,
    client: Option<IpAddr>,
    token: String,
    password: &str,
) -> Result<Response, ClientError> {
    let request = wire::SetPasswordRequest {
        token,
        password: password.to_owned(),
        console_origin: origin_of(headers),
    };
    let user = pages.client().set_password(request).await?;
    let request = wire::SignInRequest {
        email: user.email.clone(),
        password: password.to_owned(),
        device_token: user.device_token.clone(),
        ..Default::default()
    };
    let mut response = attempt(pages, headers, client, request, routes::HOME).await;
    if user.has_totp {
        // The browser must already be known when it submits the code.
        device::remember(pages.access(), headers, &user, &mut response);
    }
    Ok(response)
}

fn password_page(token: &str, error: Option<&str>) -> Html {
    let content = html! {
        form.fields method="post" action=(routes::SET_PASSWORD) {
            (alert("Not saved", error))
            input type="hidden" name="token" value=(token);
            (new_password_field("Password"))
            button.first { "Save and sign in" }
        }
    };
    card(Icon::Lock, "Choose your password", &content)
}

/// A link is checked with an empty password, which the node rejects after it has checked the link.
async fn show_link(State(pages): State<Arc<Pages>>, Query(fields): Query<Fields>) -> Response {
    let request = wire::SetPasswordRequest {
        token: fields.token.clone(),
        ..Default::default()
    };
    match pages.client().set_password(request).await {
        Err(error) if error.is_unauthenticated() => link_expired(),
        _ => password_page(&fields.token, None).into_response(),
    }
}

fn link_expired() -> Response {
    let content = html! {
        p.quiet { "This link was already used, was replaced or is too old." }
        a.button.first href=(routes::FORGOT_PASSWORD) { "Get a new link" }
        a href=(routes::SIGN_IN) { "Back to sign-in" }
    };
    let page = card(Icon::Lock, "The link has expired", &content);
    (StatusCode::BAD_REQUEST, page).into_response()
}

async fn set_password(
    State(pages): State<Arc<Pages>>,
    extensions: Extensions,
    headers: HeaderMap,
    Form(fields): Form<Fields>,
) -> Response {
    let client = client_of(&pages, &extensions, &headers);
    let used = use_link(
        &pages,
        &headers,
        client,
        fields.token.clone(),
        &fields.new_password,
    );
    used.await.unwrap_or_else(|error| {
        if error.is_unauthenticated() {
            return link_expired();
        }
        let page = password_page(&fields.token, Some(&reason_of(&error)));
        (StatusCode::BAD_REQUEST, page).into_response()
    })
}

fn forgot_page() -> Html {
    let content = html! {
        form.fields method="post" action=(routes::FORGOT_PASSWORD) {
            (email_field(""))
            button.first { "Send link" }
        }
        a href=(routes::SIGN_IN) { "Back to sign-in" }
    };
    card(Icon::Mail, "Reset your password", &content)
}

async fn request_reset(State(pages): State<Arc<Pages>>, Form(fields): Form<Fields>) -> Html {
    let request = wire::UserAddress {
        email: fields.email,
    };
    let requested = pages.client().request_password_reset(request).await;
    let (title, text) = match requested {
        Ok(it) if it.can_send => (
            "Check your email",
            "If the address belongs to a user, it gets a link that works for an hour.".to_owned(),
        ),
        Ok(_) => (
            "Ask an admin",
            "This node cannot send email at the moment. An admin can create a link for you under \
             Settings, Team, or with the command journeyctl user reset."
                .to_owned(),
        ),
        Err(error) => ("Nothing was sent", reason_of(&error)),
    };
    let content = html! { p.quiet { (text) } a href=(routes::SIGN_IN) { "Back to sign-in" } };
    card(Icon::Mail, title, &content)
}
