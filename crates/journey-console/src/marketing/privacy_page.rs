//! The privacy page, on which customers view and control their data.
//!
//! It is meant for the company's own site, so it uses no script, cookie or other URL, and any page may
//! frame it. The link is the only credential, so another site cannot forge a form.

mod page;
mod words;

use axum::extract::{DefaultBodyLimit, Path, State};
use axum::http::StatusCode;
use axum::http::header::{self, HeaderMap};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use axum::{Form, Router};
use journey_client::wire::get_own_view_request::Wish;
use journey_client::{Client, ClientError, wire};
use serde::Deserialize;

use self::words::Words;

/// A form holds one corrected value, each of whose bytes can be percent-encoded as three.
const FORM_SIZE_BYTES_MAX: usize = 4 * 1024;

const HEADERS: [(header::HeaderName, &str); 4] = [
    (
        header::CONTENT_SECURITY_POLICY,
        "default-src 'none'; style-src 'unsafe-inline'; form-action 'self'; base-uri 'none'",
    ),
    (header::CACHE_CONTROL, "no-store"),
    (header::REFERRER_POLICY, "no-referrer"),
    (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
];

#[derive(Default, Deserialize)]
#[serde(default)]
struct Input {
    wish: String,
    name: String,
    value: String,
    /// The language of the page. After an erasure, the customer's locale is gone.
    lang: String,
}

pub(crate) fn routes(client: Client) -> Router {
    let show = |client, link, headers| respond(client, link, headers, Form(Input::default()));
    Router::new()
        .route("/me/{link}", get(show).post(respond))
        .layer(DefaultBodyLimit::max(FORM_SIZE_BYTES_MAX))
        .with_state(client)
}

async fn respond(
    State(client): State<Client>,
    Path(link): Path<String>,
    headers: HeaderMap,
    Form(input): Form<Input>,
) -> Response {
    let header_text = |name| {
        headers
            .get(name)
            .and_then(|it| it.to_str().ok())
            .unwrap_or_default()
    };
    let words = |locale: &str| {
        Words::first_of(
            [locale, &input.lang]
                .into_iter()
                .chain(header_text(header::ACCEPT_LANGUAGE).split(',')),
        )
    };
    let wants_json = header_text(header::ACCEPT).starts_with("application/json");
    let view = |wish| {
        client.get_own_view(wire::GetOwnViewRequest {
            link: link.clone(),
            language: words("").lang.to_owned(),
            wish,
        })
    };
    let wish = input.wish();
    let mut is_invalid = wish.is_none() && !input.wish.is_empty();
    let mut result = view(wish).await;
    if !input.wish.is_empty() && result.as_ref().is_err_and(|error| !error.is_retryable()) {
        (result, is_invalid) = (view(None).await, true);
    }
    let status = if is_invalid {
        StatusCode::BAD_REQUEST
    } else {
        StatusCode::OK
    };
    let json = (header::CONTENT_TYPE, "application/json");
    let response = match result {
        Ok(view) if !view.export.is_empty() => (
            [
                json,
                (
                    header::CONTENT_DISPOSITION,
                    "attachment; filename=\"export.json\"",
                ),
            ],
            view.export,
        )
            .into_response(),
        Ok(view) if wants_json => (
            status,
            [json],
            serde_json::to_string(&view).unwrap_or_default(),
        )
            .into_response(),
        Ok(view) if view.erased => page::notice(words(""), words("").erased).into_response(),
        Ok(view) => {
            let words = words(&view.locale);
            let notice = (!input.wish.is_empty()).then_some(if is_invalid {
                words.unfit
            } else {
                words.saved
            });
            (status, page::view(&view, words, notice)).into_response()
        }
        Err(error) => failure(&error, words(""), wants_json),
    };
    (HEADERS, response).into_response()
}

/// Customers never see the node's error message.
fn failure(error: &ClientError, words: &Words, wants_json: bool) -> Response {
    let (status, text) = if error.is_retryable() {
        (StatusCode::SERVICE_UNAVAILABLE, words.later)
    } else {
        (StatusCode::NOT_FOUND, words.invalid)
    };
    if wants_json {
        let body = serde_json::json!({ "error": text }).to_string();
        return (status, [(header::CONTENT_TYPE, "application/json")], body).into_response();
    }
    (status, page::notice(words, text)).into_response()
}

impl Input {
    fn wish(&self) -> Option<Wish> {
        let (name, value) = (self.name.clone(), self.value.clone());
        Some(match self.wish.as_str() {
            "grant" => Wish::Grant(name),
            "refuse" => Wish::Refuse(name),
            "pause" => Wish::Pause(true),
            "resume" => Wish::Pause(false),
            "correct" => Wish::Correct(wire::OwnTrait {
                name,
                value,
                ..Default::default()
            }),
            "export" => Wish::Export(true),
            "erase" if value == "yes" => Wish::Erase(true),
            _ => return None,
        })
    }
}
