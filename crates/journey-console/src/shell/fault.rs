//! Why a page cannot be shown or a change cannot be made, as a page.

use axum::http::StatusCode;
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use journey_client::ClientError;
use journey_edit::EditError;
use journey_transport::MemoryError;
use maud::html;

use crate::routes;
use crate::shell::page::{Page, Section};
use crate::widgets::links::learn_more;
use crate::widgets::prose::prose;

/// How a visitor or a viewer gets the right to make changes.
pub(crate) const READ_ONLY: &str = "To make changes, ask an admin for a role. On a new node, open the \
    setup link in its log, or run `journeyctl console`.";

/// What went wrong, in words that say what to do.
#[derive(Debug)]
pub(crate) struct Fault {
    status: StatusCode,
    title: &'static str,
    text: String,
    link: Option<(&'static str, String)>,
    /// The page of the manual that explains the error.
    help: &'static str,
}

impl Fault {
    /// There is nothing at the address.
    pub(crate) fn not_found(text: impl Into<String>) -> Self {
        Self {
            status: StatusCode::NOT_FOUND,
            title: "Not found",
            text: text.into(),
            link: None,
            help: "docs/journeys/console.md#pages",
        }
    }

    /// What was sent or asked for cannot be used.
    pub(crate) fn bad_request(text: impl Into<String>) -> Self {
        Self {
            status: StatusCode::BAD_REQUEST,
            title: "Request failed",
            text: text.into(),
            link: None,
            help: "docs/journeys/troubleshooting.md",
        }
    }

    /// Somebody else has changed the object since the page was loaded.
    pub(crate) fn conflict(text: impl Into<String>) -> Self {
        Self {
            status: StatusCode::CONFLICT,
            title: "Conflicting change",
            text: text.into(),
            link: None,
            help: "docs/journeys/console.md#work-with-others",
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
            text: READ_ONLY.to_owned(),
            link: None,
            help: "docs/journeys/console.md#sign-in",
        }
    }

    /// The response for a script, with the text in `error`.
    pub(crate) fn into_json(self) -> Response {
        let body = serde_json::json!({ "error": self.text }).to_string();
        (self.status, [(CONTENT_TYPE, "application/json")], body).into_response()
    }

    /// For people.
    pub(crate) fn text(&self) -> &str {
        &self.text
    }
}

impl From<ClientError> for Fault {
    fn from(error: ClientError) -> Self {
        let fault = Self {
            help: error
                .help_page()
                .unwrap_or("docs/reference/reason-codes.md#api-errors"),
            ..Self::bad_request(error.to_string())
        };
        let (status, title, link) = if error.is_not_found() {
            (StatusCode::NOT_FOUND, "Not found", None)
        } else if error.is_permission_denied() {
            (StatusCode::FORBIDDEN, "Access denied", None)
        } else if error.is_unauthenticated() {
            let link = ("Sign in", routes::SIGN_IN.to_owned());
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

impl From<MemoryError> for Fault {
    fn from(error: MemoryError) -> Self {
        match error {
            MemoryError::Busy => Self {
                status: StatusCode::SERVICE_UNAVAILABLE,
                title: "Temporarily unavailable",
                ..Self::bad_request(
                    "The node is busy with other large requests. Try again in a minute.",
                )
            },
            MemoryError::TooLarge { .. } => Self::bad_request(error.to_string()),
        }
    }
}

impl From<EditError> for Fault {
    fn from(error: EditError) -> Self {
        Self::bad_request(error.to_string())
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
            p { (learn_more(self.help)) }
        };
        let page = Page::new(Section::None, self.title, main).help(self.help);
        // Whoever met a fault is not told of rights too.
        (self.status, page.into_html(None, true)).into_response()
    }
}
