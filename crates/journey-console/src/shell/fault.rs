//! The error of a view or a change, and its page.

use axum::http::StatusCode;
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use journey_client::ClientError;
use journey_edit::EditError;
use journey_transport::MemoryError;
use maud::{Html, html};

use crate::routes;
use crate::shell::page::{Page, Section};
use crate::widgets::links::learn_more;
use crate::widgets::prose::prose;

/// How a visitor or a viewer gets the right to make changes.
pub(crate) const READ_ONLY: &str = "To make changes, ask an admin for a role. On a new node, open the \
    setup link in its log, or run `journeyctl console`.";

/// An error as a sentence with a next step.
#[derive(Debug, Clone)]
pub(crate) struct Fault {
    status: StatusCode,
    title: &'static str,
    text: String,
    link: Option<(&'static str, String)>,
    /// The page of the manual that explains the error.
    help: &'static str,
}

impl Fault {
    /// The object does not exist.
    pub(crate) fn not_found(text: impl Into<String>) -> Self {
        Self {
            status: StatusCode::NOT_FOUND,
            title: "Not found",
            text: text.into(),
            link: None,
            help: "docs/journeys/console.md#pages",
        }
    }

    /// The input is not valid.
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

    /// The visitor has no session.
    pub(crate) fn not_allowed() -> Self {
        Self {
            status: StatusCode::FORBIDDEN,
            title: "Read-only access",
            text: READ_ONLY.to_owned(),
            link: None,
            help: "docs/journeys/console.md#sign-in",
        }
    }

    /// The user's roles do not allow the request.
    pub(crate) fn access_denied(text: impl Into<String>) -> Self {
        Self {
            title: "Access denied",
            text: text.into(),
            help: "docs/operations/security.md#tokens-and-roles",
            ..Self::not_allowed()
        }
    }

    pub(crate) const fn status(&self) -> StatusCode {
        self.status
    }

    /// The content of the error page.
    pub(crate) fn main(&self) -> Html {
        html! {
            h1 { (self.title) }
            p.trouble role="alert" {
                (prose(&self.text))
                @if let Some((label, url)) = &self.link { " " a href=(url) { (label) } }
            }
            p { (learn_more(self.help)) }
        }
    }

    /// The error page for a user.
    pub(crate) fn into_page(self, user: Option<&str>) -> Response {
        let page = Page::new(Section::None, self.title, self.main());
        let page = page.help(self.help).for_user(user);
        (self.status, page.into_html(None, true)).into_response()
    }

    /// The response for a script, with the text in `error`.
    pub(crate) fn into_json(self) -> Response {
        let body = serde_json::json!({ "error": self.text }).to_string();
        (self.status, [(CONTENT_TYPE, "application/json")], body).into_response()
    }

    /// The sentence for the user.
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
            ..Self::bad_request(sentence_of(&error))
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

/// The message of an error without the API's reason code, with a next step if it has none.
fn sentence_of(error: &ClientError) -> String {
    let ClientError::Refused { status } = error else {
        return "The node did not respond. Reload the page to see whether your last change was saved."
            .to_owned();
    };
    let names_rpc =
        (status.message().split(' ').next()).is_some_and(|word| word.contains("Service/"));
    if error.is_permission_denied() && names_rpc {
        return "Your role does not allow this. Ask an admin for access.".to_owned();
    }
    let mut sentences = vec![status.message().to_owned()];
    let violations = error.violations().into_iter();
    let violations = violations.filter(|(_, problem)| !status.message().contains(problem));
    sentences.extend(violations.map(|(field, problem)| format!("`{field}` {problem}")));
    if error.is_retryable() {
        sentences.push("Try again in a moment".to_owned());
    }
    Vec::from_iter(sentences.iter().map(|text| sentence(text))).join(" ")
}

/// The text with a capital letter and a final period.
fn sentence(text: &str) -> String {
    let mut letters = text.trim_end_matches('.').chars();
    let first = letters.next().into_iter().flat_map(char::to_uppercase);
    first.chain(letters).chain(['.']).collect()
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
    /// The response keeps the error, so that the page can be rendered again with the user's name.
    fn into_response(self) -> Response {
        let mut response = self.clone().into_page(None);
        response.extensions_mut().insert(self);
        response
    }
}
