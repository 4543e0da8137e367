//! Why a page cannot be shown or a change cannot be made, as a page.

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use journey_client::ClientError;
use maud::html;

use crate::page::{Page, Section};

/// What went wrong, in words that say what to do.
#[derive(Debug)]
pub(crate) struct Fault {
    status: StatusCode,
    title: &'static str,
    text: String,
}

impl Fault {
    /// There is nothing at the address.
    pub(crate) fn not_found(text: impl Into<String>) -> Self {
        Self {
            status: StatusCode::NOT_FOUND,
            title: "Not found",
            text: text.into(),
        }
    }

    /// What was sent or asked for cannot be used.
    pub(crate) fn unusable(text: impl Into<String>) -> Self {
        Self {
            status: StatusCode::BAD_REQUEST,
            title: "Request failed",
            text: text.into(),
        }
    }

    /// Whoever asks may only look.
    pub(crate) fn not_allowed() -> Self {
        Self {
            status: StatusCode::FORBIDDEN,
            title: "Read-only access",
            text: "To make changes, run `journeyctl console` and open its sign-in link.".to_owned(),
        }
    }

    /// For people.
    pub(crate) fn text(&self) -> &str {
        &self.text
    }
}

impl From<ClientError> for Fault {
    fn from(error: ClientError) -> Self {
        let text = error.to_string();
        match error.is_not_found() {
            true => Self::not_found(text),
            false if error.is_retryable() => Self {
                status: StatusCode::SERVICE_UNAVAILABLE,
                title: "Temporarily unavailable",
                text,
            },
            false => Self::unusable(text),
        }
    }
}

impl IntoResponse for Fault {
    fn into_response(self) -> Response {
        let main = html! {
            h1 { (self.title) }
            p.trouble role="alert" { (self.text) }
        };
        let page = Page::new(Section::None, self.title, main);
        // Whoever met a fault is not told of rights too.
        (self.status, page.into_html(None, true)).into_response()
    }
}
