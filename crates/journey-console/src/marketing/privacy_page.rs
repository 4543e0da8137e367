//! The page on which a person sees and decides what is kept of her. It is for the company's own site: no
//! script, no cookie, no other address than its own, and any page may frame it. The link is all that is asked
//! for, so another site cannot forge a form.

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

/// A form holds one corrected value, each of whose bytes may be written as three.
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
struct Asked {
    wish: String,
    name: String,
    value: String,
    /// The language of the page: after an erasure nobody else knows it.
    lang: String,
}

pub(crate) fn routes(client: Client) -> Router {
    let show = |client, link, headers| answer(client, link, headers, Form(Asked::default()));
    Router::new()
        .route("/me/{link}", get(show).post(answer))
        .layer(DefaultBodyLimit::max(FORM_SIZE_BYTES_MAX))
        .with_state(client)
}

async fn answer(
    State(client): State<Client>,
    Path(link): Path<String>,
    headers: HeaderMap,
    Form(asked): Form<Asked>,
) -> Response {
    let said = |name| {
        headers
            .get(name)
            .and_then(|it| it.to_str().ok())
            .unwrap_or_default()
    };
    let words = |locale: &str| {
        Words::first_of(
            [locale, &asked.lang]
                .into_iter()
                .chain(said(header::ACCEPT_LANGUAGE).split(',')),
        )
    };
    let wants_json = said(header::ACCEPT).starts_with("application/json");
    let view = |wish| {
        client.get_own_view(wire::GetOwnViewRequest {
            link: link.clone(),
            language: words("").lang.to_owned(),
            wish,
        })
    };
    let wish = asked.wish();
    let mut is_unfit = wish.is_none() && !asked.wish.is_empty();
    let mut answered = view(wish).await;
    if !asked.wish.is_empty() && answered.as_ref().is_err_and(|error| !error.is_retryable()) {
        (answered, is_unfit) = (view(None).await, true);
    }
    let status = if is_unfit {
        StatusCode::BAD_REQUEST
    } else {
        StatusCode::OK
    };
    let json = (header::CONTENT_TYPE, "application/json");
    let response = match answered {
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
            let notice = (!asked.wish.is_empty()).then_some(if is_unfit {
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

/// What a node says of itself is not for customers.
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

impl Asked {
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
