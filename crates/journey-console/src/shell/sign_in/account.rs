//! The page on which users change their own password and second factor.

use std::sync::Arc;

use axum::extract::{Form, Query, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use axum::{Extension, Router};
use data_encoding::BASE32_NOPAD;
use journey_client::wire;
use maud::{Html, html};
use qrcode::QrCode;
use qrcode::render::svg;

use super::pages::{alert, code_field, new_password_field, password_field, reason_of};
use super::password::begin_user_session;
use super::{Fields, caller_of};
use crate::routes;
use crate::shell::access::{Session, random};
use crate::shell::address::encoded;
use crate::shell::callers::Pages;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::widgets::ui;

#[derive(serde::Deserialize)]
struct Saved {
    saved: Option<String>,
}

pub(super) fn routes() -> Router<Arc<Pages>> {
    Router::new().route(routes::ACCOUNT, get(show).post(update))
}

async fn show(
    State(pages): State<Arc<Pages>>,
    session: Option<Extension<Session>>,
    Query(Saved { saved }): Query<Saved>,
) -> Result<Html, Fault> {
    let Extension(session) = session.ok_or_else(Fault::not_allowed)?;
    let notice = html! { @if saved.is_some() {
        p.callout role="status" { "Saved. Your other browsers are signed out." }
    } };
    page(&pages, &session, &notice, None).await
}

async fn update(
    State(pages): State<Arc<Pages>>,
    session: Option<Extension<Session>>,
    headers: HeaderMap,
    Form(fields): Form<Fields>,
) -> Result<Response, Fault> {
    let Extension(session) = session.ok_or_else(Fault::not_allowed)?;
    let client = pages.client_of(session.caller.as_deref().ok_or_else(Fault::not_allowed)?)?;
    let request = wire::UpdateAccountRequest {
        password: fields.password,
        new_password: fields.new_password,
        totp_secret: fields.totp_secret.clone(),
        code: fields.code,
    };
    Ok(match client.update_account(request).await {
        Ok(started) => begin_user_session(
            &pages,
            &headers,
            started,
            &format!("{}?saved=1", routes::ACCOUNT),
        ),
        Err(error) => {
            let notice = alert("Not saved", Some(&reason_of(&error)));
            let page = page(&pages, &session, &notice, fields.totp_secret).await?;
            (StatusCode::BAD_REQUEST, page).into_response()
        }
    })
}

/// `secret` is the TOTP secret that the user has already scanned.
async fn page(
    pages: &Pages,
    session: &Session,
    notice: &Html,
    secret: Option<String>,
) -> Result<Html, Fault> {
    let user = match &session.caller {
        Some(token) => caller_of(pages, token).await?.user,
        None => None,
    };
    let main = html! {
        (ui::heading("Account", user.as_ref().map_or("", |it| &it.email), &html! {}))
        (notice)
        @if let Some(user) = &user {
            div.keys {
                form.panel.fields method="post" action=(routes::ACCOUNT) aria-label="Password" {
                    h2 { "Password" }
                    (password_field("Current password"))
                    (new_password_field("New password"))
                    button.first { "Change password" }
                }
                (totp_form(user, secret))
            }
        } @else {
            (ui::empty("No password to change", "You have signed in with a link, a token or single sign-on.", &html! {}))
        }
    };
    let page = Page::new(Section::None, "Account", main).for_user(session.user.as_deref());
    let page = page.help("docs/operations/security.md#users");
    Ok(page.into_html(None, true))
}

fn totp_form(user: &wire::User, secret: Option<String>) -> Html {
    let secret = secret.filter(|it| !it.is_empty());
    let secret = secret.unwrap_or_else(|| BASE32_NOPAD.encode(&random::<20>()));
    html! { form.panel.fields method="post" action=(routes::ACCOUNT) aria-label="Two-factor authentication" {
        h2 { "Two-factor authentication" }
        @if user.has_totp {
            p { "On. Signing in needs a code from your authenticator app." }
            input type="hidden" name="totp_secret" value="";
        } @else {
            p { "Scan this code with an authenticator app, or enter the key below." }
            div role="img" aria-label="QR code of the key" { (qr_code(&user.email, &secret)) }
            code.secret #totp-secret { (secret) }
            input type="hidden" name="totp_secret" value=(secret);
            (code_field())
        }
        (password_field("Your password"))
        button { @if user.has_totp { "Turn off" } @else { "Turn on" } }
    } }
}

/// The image has only squares, so it contains none of the user's text.
fn qr_code(email: &str, secret: &str) -> Html {
    let (email, secret) = (encoded(email), encoded(secret));
    let code = QrCode::new(format!(
        "otpauth://totp/journeyd:{email}?secret={secret}&issuer=journeyd"
    ));
    let image = code.map(|it| {
        it.render::<svg::Color<'_>>()
            .module_dimensions(4, 4)
            .build()
    });
    let image = image.unwrap_or_default();
    Html::from_already_escaped(image[image.find("<svg").unwrap_or(0)..].to_owned())
}
