//! The submitted form of the editor.

use axum::extract::multipart::{Field, MultipartError};
use axum::extract::{FromRequest, Multipart, Request};
use axum::response::{IntoResponse as _, Response};
use bytes::Bytes;
use journey_client::wire::SourceFile;

use super::example::Example;
use super::seen::Seen;
use super::test_send::TestSend;
use crate::shell::app::App;
use crate::shell::fault::Fault;

/// The file name of the text, in diagnostics and as the origin of published documents.
pub(super) const FILE: &str = "console";

/// The text and the other fields of the form.
#[derive(Debug, Default)]
pub(super) struct Draft {
    /// One or more YAML documents. Lines end with LF, as the API expects.
    pub(super) text: String,
    /// The revision of the draft on the cluster that the text is based on.
    pub(super) revision: u64,
    /// The published versions that the author has seen.
    pub(super) seen: Seen,
    /// The versions that the author has agreed to overwrite.
    pub(super) over: Seen,
    /// The customer for the previews.
    pub(super) example: Example,
    pub(super) test: TestSend,
    /// The events for a simulation.
    pub(super) events: Option<EventsFile>,
}

/// An uploaded file.
#[derive(Debug)]
pub(super) struct EventsFile {
    pub(super) name: String,
    pub(super) bytes: Bytes,
}

/// A text as the files of a request.
pub(crate) fn files_of(text: &str) -> Vec<SourceFile> {
    vec![SourceFile {
        name: FILE.to_owned(),
        text: text.to_owned(),
    }]
}

impl Draft {
    pub(super) fn files(&self) -> Vec<SourceFile> {
        files_of(&self.text)
    }

    async fn take(&mut self, field: Field<'_>) -> Result<(), MultipartError> {
        match field.name().unwrap_or_default() {
            // Browsers send every line break as CRLF.
            "text" => {
                self.text = field
                    .text()
                    .await?
                    .replace("\r\n", "\n")
                    .replace('\r', "\n")
            }
            "revision" => self.revision = field.text().await?.parse().unwrap_or_default(),
            "seen" => self.seen = Seen::read(&field.text().await?),
            "over" => self.over = Seen::read(&field.text().await?),
            "customer" => self.example.customer = field.text().await?.trim().to_owned(),
            "workspace" => self.example.workspace = field.text().await?.trim().to_owned(),
            "test" => self.test.variant = field.text().await?,
            "to" => self.test.to = field.text().await?,
            "traits" => self.example.traits = field.text().await?,
            "events" => {
                let name = field.file_name().unwrap_or_default().to_owned();
                let bytes = field.bytes().await?;
                // An empty file input is sent with an empty file name.
                self.events = (!name.is_empty()).then_some(EventsFile { name, bytes });
            }
            _ => {}
        }
        Ok(())
    }
}

impl FromRequest<App> for Draft {
    type Rejection = Response;

    async fn from_request(request: Request, app: &App) -> Result<Self, Response> {
        let unreadable = |reason: String| {
            Fault::bad_request(format!("The form cannot be read: {reason}")).into_response()
        };
        let form = Multipart::from_request(request, app).await;
        let mut form = form.map_err(|rejection| unreadable(rejection.body_text()))?;
        let mut draft = Self::default();
        loop {
            let taken = match form.next_field().await {
                Ok(None) => return Ok(draft),
                Ok(Some(field)) => draft.take(field).await,
                Err(error) => Err(error),
            };
            taken.map_err(|error| unreadable(error.body_text()))?;
        }
    }
}
