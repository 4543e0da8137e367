//! Why a page cannot be shown or a change cannot be made, as a page.

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use journey_client::ClientError;
use journey_edit::EditError;
use maud::html;

use crate::page::{Page, Section};
use crate::prose::prose;

/// What went wrong, in words that say what to do.
#[derive(Debug)]
pub(crate) struct Fault {
    status: StatusCode,
    title: &'static str,
    text: String,
    link: Option<(&'static str, String)>,
}

impl Fault {
    /// There is nothing at the address.
    pub(crate) fn not_found(text: impl Into<String>) -> Self {
        Self {
            status: StatusCode::NOT_FOUND,
            title: "Not found",
            text: text.into(),
            link: None,
        }
    }

    /// What was sent or asked for cannot be used.
    pub(crate) fn unusable(text: impl Into<String>) -> Self {
        Self {
            status: StatusCode::BAD_REQUEST,
            title: "Request failed",
            text: text.into(),
            link: None,
        }
    }

    /// Somebody else has changed the object since the page was loaded.
    pub(crate) fn conflict(text: impl Into<String>) -> Self {
        Self {
            status: StatusCode::CONFLICT,
            title: "Conflicting change",
            text: text.into(),
            link: None,
        }
    }

    /// Adds a link to a page that helps.
    pub(crate) fn with_link(mut self, label: &'static str, address: impl Into<String>) -> Self {
        self.link = Some((label, address.into()));
        self
    }

    /// Whoever asks may only look.
    pub(crate) fn not_allowed() -> Self {
        Self {
            status: StatusCode::FORBIDDEN,
            title: "Read-only access",
            text: "To make changes, run `journeyctl console` and open its sign-in link.".to_owned(),
            link: None,
        }
    }

    /// For people.
    pub(crate) fn text(&self) -> &str {
        &self.text
    }
}

impl From<ClientError> for Fault {
    fn from(error: ClientError) -> Self {
        let fault = Self::unusable(error.to_string());
        let (status, title, link) = if error.is_not_found() {
            (StatusCode::NOT_FOUND, "Not found", None)
        } else if error.is_permission_denied() {
            (StatusCode::FORBIDDEN, "Access denied", None)
        } else if error.is_unauthenticated() {
            let link = ("Sign in", "/console/sign-in".to_owned());
            (StatusCode::UNAUTHORIZED, "Session ended", Some(link))
        } else if error.is_retryable() {
            (
                StatusCode::SERVICE_UNAVAILABLE,
                "Temporarily unavailable",
                None,
            )
        } else {
            return fault;
        };
        Self {
            status,
            title,
            link,
            ..fault
        }
    }
}

impl From<EditError> for Fault {
    fn from(error: EditError) -> Self {
        Self::unusable(error.to_string())
    }
}

impl IntoResponse for Fault {
    fn into_response(self) -> Response {
        let main = html! {
            h1 { (self.title) }
            p.trouble role="alert" {
                (prose(&self.text))
                @if let Some((label, address)) = &self.link { " " a href=(address) { (label) } }
            }
        };
        let page = Page::new(Section::None, self.title, main);
        // Whoever met a fault is not told of rights too.
        (self.status, page.into_html(None, true)).into_response()
    }
}
