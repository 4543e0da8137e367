//! The pages of signing in and out, and of each way in which a sign-in can fail.

use axum::http::StatusCode;
use axum::http::header::REFRESH;
use axum::response::{IntoResponse as _, Response};
use journey_client::ClientError;
use maud::{Html, html};

use crate::routes;
use crate::shell::access::Access;
use crate::shell::access::provider::{Provider, ProviderError};
use crate::shell::address::with_query;
use crate::shell::page::{Page, Section};
use crate::widgets::links::learn_more;
use crate::widgets::ui::{Icon, field, icon};

/// The link that starts single sign-on. It names the host of the redirect URL, which must get the
/// cookie. A form could not lead to the provider, because of the content security policy.
pub(super) fn start_url(provider: &Provider, next: &str, is_switch: bool) -> String {
    let switch = if is_switch { "1" } else { "" };
    let url = format!("{}{}", provider.console_origin(), routes::SSO_START);
    with_query(url, &[("next", next), ("switch", switch)])
}

/// The node's explanation of an error, without the status code.
pub(crate) fn reason_of(error: &ClientError) -> String {
    if let Some((field, problem)) = error.violations().first() {
        return format!("the {} {problem}", field.replace('_', " "));
    }
    match error {
        ClientError::Refused { status } => status.message().to_owned(),
        ClientError::Address { .. }
        | ClientError::Unreachable { .. }
        | ClientError::NoAnswer { .. }
        | ClientError::StreamEnded => "the node did not respond; try again in a moment".to_owned(),
    }
}

pub(super) fn card(symbol: Icon, title: &str, content: &Html) -> Html {
    let main = html! { section.sign-in {
        span.emblem { (icon(symbol)) }
        h1 { (title) }
        (content)
    } };
    let page = Page::new(Section::None, title, main)
        .bare()
        .help("docs/journeys/console.md#sign-in");
    page.into_html(None, true)
}

/// The failed attempt that the sign-in page reports.
#[derive(Clone, Copy)]
pub(super) enum Attempt<'a> {
    None,
    Token(&'a str),
    Password { email: &'a str, reason: &'a str },
}

pub(super) fn alert(title: &str, reason: Option<&str>) -> Html {
    html! { @if let Some(reason) = reason { p.callout.bad role="alert" { (title) ": " (reason) } } }
}

pub(super) fn email_field(email: &str) -> Html {
    field(
        "Email",
        "",
        &html! {
            input type="email" name="email" value=(email) autocomplete="username" required;
        },
    )
}

pub(super) fn password_field(label: &str) -> Html {
    field(
        label,
        "",
        &html! {
            input type="password" name="password" autocomplete="current-password" required;
        },
    )
}

pub(super) fn new_password_field(label: &str) -> Html {
    field(
        label,
        "12 to 128 characters.",
        &html! {
            input type="password" name="new_password" autocomplete="new-password" minlength="12" required;
        },
    )
}

pub(super) fn code_field() -> Html {
    field(
        "Code",
        "The six digits in your authenticator app.",
        &html! {
            input name="code" inputmode="numeric" autocomplete="one-time-code" required;
        },
    )
}

pub(super) fn sign_in(access: &Access, next: &str, attempt: Attempt<'_>) -> Html {
    let (provider, has_users) = (access.provider.as_deref(), access.has_users());
    let (token_error, email, password_error) = match attempt {
        Attempt::None => (None, "", None),
        Attempt::Token(reason) => (Some(reason), "", None),
        Attempt::Password { email, reason } => (None, email, Some(reason)),
    };
    let is_token_first = provider.is_none() && !has_users;
    let token_form = html! {
        form.fields method="post" action=(routes::SIGN_IN_LINK) {
            (alert("Sign-in failed", token_error))
            input type="hidden" name="next" value=(next);
            (field("Token", "", &html! {
                input type="password" name="token" autocomplete="off" required
                    autofocus[is_token_first || token_error.is_some()];
            }))
            button.first[is_token_first] { @if has_users { "Use token" } @else { "Sign in" } }
            p.hint {
                "An admin can create a token for you. You can also run " code { "journeyctl console" }
                " to get a sign-in link."
            }
        }
    };
    let content = html! {
        p.quiet { "Build journeys, send messages and support your customers." }
        @if let Some(provider) = provider {
            a.button.first href=(start_url(provider, next, false)) { "Continue with " (provider.options.name) }
        }
        @if has_users {
            form.fields method="post" action=(routes::SIGN_IN) {
                (alert("Sign-in failed", password_error))
                input type="hidden" name="next" value=(next);
                (email_field(email))
                (password_field("Password"))
                button.first[provider.is_none()] { "Sign in" }
            }
            a href=(routes::FORGOT_PASSWORD) { "Forgot your password?" }
        }
        @if is_token_first { (token_form) } @else {
            details open[token_error.is_some()] { summary { "Use a token" } (token_form) }
        }
    };
    card(Icon::Journey, "Sign in", &content)
}

pub(super) fn signed_out(provider: Option<&Provider>) -> Html {
    let content = html! {
        @if let Some(provider) = provider {
            p.quiet { "You are still signed in to " (provider.options.name) ". On a shared computer, sign out there too." }
        } @else { p.quiet { "This browser no longer has access to the console." } }
        a.button.first href=(routes::SIGN_IN) { "Sign in again" }
        @if let Some(provider) = provider {
            a.button href=(routes::SSO_SIGN_OUT) { "Sign out of " (provider.options.name) }
        }
    };
    card(Icon::Check, "You are signed out", &content)
}

/// Continues to `next` from a page of the console. An HTTP redirect would still count as coming from
/// the provider's site, and the browser would withhold the session's cookie.
pub(super) fn signed_in(next: &str) -> Response {
    let link = html! { a.button.first href=(next) { "Continue" } };
    let page = card(Icon::Check, "You are signed in", &link);
    ([(REFRESH, format!("0; url={next}"))], page).into_response()
}

/// Keeps the fields of a form that was submitted without a session, so that no input is lost.
pub(super) fn resubmit(action: &str, fields: Option<&[(String, String)]>) -> Response {
    let fields = fields.filter(|_| action != routes::HOME);
    let content = html! {
        p.quiet role="alert" {
            "Nothing was changed. Sign in from a new tab. Then return to this tab and "
            @if fields.is_some() { "submit your input again." } @else { "reload it." }
        }
        a.button.first href=(routes::SIGN_IN) target="_blank" { "Sign in" }
        @if let Some(fields) = fields {
            form.fields method="post" action=(action) {
                @for (name, value) in fields { input type="hidden" name=(name) value=(value); }
                button { "Submit again" }
            }
        }
    };
    let page = card(Icon::Lock, "Your session has ended", &content);
    (StatusCode::UNAUTHORIZED, page).into_response()
}

/// A failed sign-in: advice for the user, the details for an admin, and the next action.
fn failure(status: StatusCode, title: &str, advice: &str, detail: &str, action: &Html) -> Response {
    let content = html! {
        p role="alert" { (advice) }
        @if !detail.is_empty() { p.detail { (detail) } }
        (action)
        (learn_more("docs/operations/security.md#single-sign-on"))
        a href=(routes::SIGN_IN) { "Back to sign-in" }
    };
    (status, card(Icon::Warning, title, &content)).into_response()
}

fn retry(provider: &Provider, next: &str) -> Html {
    html! { a.button.first href=(start_url(provider, next, false)) { "Try again" } }
}

pub(super) fn provider_error(provider: &Provider, error: &ProviderError, next: &str) -> Response {
    let (name, retry) = (&provider.options.name, retry(provider, next));
    match error {
        ProviderError::Unavailable(reason) => {
            let advice = format!("The console cannot reach {name}. Try again in a minute.");
            let status = StatusCode::SERVICE_UNAVAILABLE;
            failure(status, "Sign-in is unavailable", &advice, reason, &retry)
        }
        ProviderError::Rejected(reason) => {
            let advice = format!(
                "The console got no valid token from {name}. If this happens again, show the details below to an admin."
            );
            let status = StatusCode::BAD_GATEWAY;
            failure(status, "Sign-in failed", &advice, reason, &retry)
        }
    }
}

pub(super) fn denied(provider: &Provider, error: &str, description: &str, next: &str) -> Response {
    let advice = format!(
        "You cancelled the sign-in, or {} did not allow it.",
        provider.options.name
    );
    let detail = match description {
        "" => error.to_owned(),
        description => format!("{error}: {description}"),
    };
    let (status, retry) = (StatusCode::FORBIDDEN, retry(provider, next));
    failure(status, "Sign-in was denied", &advice, &detail, &retry)
}

pub(super) fn expired(provider: &Provider) -> Response {
    let advice = "This sign-in is too old, was already used, or was started in another browser.";
    let (status, retry) = (StatusCode::BAD_REQUEST, retry(provider, routes::HOME));
    failure(status, "Sign-in has expired", advice, "", &retry)
}

pub(super) fn no_access(provider: &Provider, user: &str, reason: &str, next: &str) -> Response {
    let advice = format!(
        "You signed in as {user}, but this account has no access to the console. Ask an admin for access."
    );
    let action =
        html! { a.button.first href=(start_url(provider, next, true)) { "Use another account" } };
    failure(StatusCode::FORBIDDEN, "No access", &advice, reason, &action)
}

/// The node did not accept the provider's token.
pub(super) fn token_rejected(
    provider: &Provider,
    user: &str,
    error: &ClientError,
    next: &str,
) -> Response {
    let reason = reason_of(error);
    if error.is_permission_denied() {
        return no_access(provider, user, &reason, next);
    }
    provider_error(provider, &ProviderError::Rejected(reason), next)
}

pub(super) fn too_large() -> Response {
    let advice = "The token of your account is too large for the browser's cookies. Ask an admin to include fewer \
                  groups in it.";
    let status = StatusCode::BAD_REQUEST;
    failure(status, "Sign-in failed", advice, "", &html! {})
}

pub(super) fn no_sign_out(provider: &Provider, error: &ProviderError) -> Response {
    let (ProviderError::Unavailable(reason) | ProviderError::Rejected(reason)) = error;
    let name = &provider.options.name;
    let advice = format!("The console cannot sign you out of {name}. Sign out on its own site.");
    let status = StatusCode::BAD_GATEWAY;
    failure(
        status,
        "Sign-out is unavailable",
        &advice,
        reason,
        &html! {},
    )
}
