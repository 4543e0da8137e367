//! Imports a list of customers from an uploaded file, with the reader of `journeyctl customer
//! import-list`.
//!
//! ```text
//!   upload ─► map columns ─► review (a dry run) ─► import in the background ─► result
//! ```
//!
//! An upload stays in the memory of the node that received it. Nothing is written to disk.

mod choices;
mod columns;
mod erased;
mod pages;
mod run;
mod tally;
pub(crate) mod uploads;

use std::sync::Arc;

use axum::Router;
use axum::extract::{DefaultBodyLimit, Multipart, State};
use axum::http::StatusCode;
use axum::response::Redirect;
use axum::routing::post;
use journey_client::wire::GetCallerRequest;
use journey_event_files::{ImportMapping, ImportOptions, InputFile};
use journey_types::{Timestamp, WorkspaceId};
use tokio::time::timeout;

use self::tally::Tally;
use self::uploads::{
    LIST_SIZE_BYTES_MAX, Owner, ROWS_MAX, Stage, UPLOAD_TIME_MAX, Upload, UploadState,
};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::{Done, change, view};
use crate::shell::visit::{Sent, Visit};

/// Room for the form's boundaries and headers beside the file.
const FORM_OVERHEAD_BYTES: usize = 4 * 1024;

pub(crate) fn routes() -> Router<App> {
    let limit = DefaultBodyLimit::max(LIST_SIZE_BYTES_MAX + FORM_OVERHEAD_BYTES);
    Router::new()
        .route(
            routes::IMPORT,
            view(pages::start).merge(post(upload).layer(limit)),
        )
        .route(routes::IMPORT_STATUS, view(pages::status))
        .route(
            routes::IMPORT_COLUMNS,
            view(columns::show).merge(change(map)),
        )
        .route(routes::IMPORT_START, change(start))
        .route(routes::IMPORT_DISCARD, change(discard))
}

async fn owner(app: &App, visit: &Visit) -> Result<Owner, Fault> {
    // A visitor without a session has the same caller as the user who uploaded the file.
    if !visit.may_post(routes::IMPORT) {
        return Err(Fault::not_allowed());
    }
    let caller = app.client.get_caller(GetCallerRequest {}).await?;
    let user = visit.user().map(str::to_owned);
    Ok(Owner { caller, user })
}

fn busy() -> Fault {
    Fault::conflict("This node is busy with other imports. Try again in a few minutes.")
}

async fn upload(State(app): State<App>, visit: Visit, form: Multipart) -> Result<Redirect, Fault> {
    let owner = owner(&app, &visit).await?;
    let permit = app.uploads.permit().ok_or_else(busy)?;
    let too_slow = |_| Fault::bad_request("The upload took too long. Try a smaller file.");
    let file = timeout(UPLOAD_TIME_MAX, receive(form))
        .await
        .map_err(too_slow)??;
    let now = Timestamp::from_unix_ms(jiff::Timestamp::now().as_millisecond());
    let workspace = owner
        .caller
        .workspaces
        .first()
        .and_then(|it| it.parse().ok());
    let options = ImportOptions {
        mapping: ImportMapping::Guessed,
        size_bytes_max: LIST_SIZE_BYTES_MAX,
        n_rows_max: ROWS_MAX,
        ..ImportOptions::new(
            workspace.unwrap_or_else(WorkspaceId::default_workspace),
            now,
        )
    };
    let reading = run::check(file.clone(), options, permit).await?;
    let upload = app.uploads.add(owner, file, reading).ok_or_else(busy)?;
    Ok(Redirect::to(&routes::import_columns(&upload.id)))
}

async fn receive(mut form: Multipart) -> Result<InputFile, Fault> {
    let unreadable = |error: axum::extract::multipart::MultipartError| {
        Fault::bad_request(if error.status() == StatusCode::PAYLOAD_TOO_LARGE {
            format!(
                "The file is larger than {} MiB. Split it into several files.",
                LIST_SIZE_BYTES_MAX >> 20
            )
        } else {
            format!("The upload failed: {}", error.body_text())
        })
    };
    let field = form.next_field().await.map_err(unreadable)?;
    let field = field.filter(|it| it.file_name().is_some_and(|name| !name.is_empty()));
    let field = field.ok_or_else(|| Fault::bad_request("Choose a file to upload."))?;
    let name = field.file_name().unwrap_or_default().to_owned();
    let bytes = field.bytes().await.map_err(unreadable)?;
    Ok(InputFile::in_memory(&name, bytes))
}

async fn find(app: &App, visit: &Visit) -> Result<Arc<Upload>, Fault> {
    let uploads = app.uploads.of(&owner(app, visit).await?);
    let found = uploads
        .into_iter()
        .find(|it| it.id == visit.param("upload"));
    found.ok_or_else(|| {
        Fault::not_found("This upload has expired or was discarded.")
            .with_link("Upload a file", routes::IMPORT)
    })
}

/// Checks all rows with the chosen mapping.
async fn map(app: App, sent: Sent) -> Result<Done, Fault> {
    let upload = find(&app, &sent.visit).await?;
    let started = || Fault::conflict("This import has already started.");
    let (file, (options, choices)) = {
        let state = upload.state.lock();
        let file = state.editable_file().ok_or_else(started)?;
        (
            file,
            choices::read(&sent, &state.reading, upload.uploaded_at)?,
        )
    };
    let reading = run::check(file, options, app.uploads.permit().ok_or_else(busy)?).await?;
    let mut state = upload.state.lock();
    let file = state.editable_file().ok_or_else(started)?;
    *state = UploadState {
        file: Some(file),
        reading,
        choices,
        version: state.version + 1,
        stage: Stage::Checked,
        imported: Tally::default(),
    };
    Ok(Done::quiet(routes::import_status(&upload.id)))
}

/// Starts the import that the user has reviewed. A repeated request only shows its progress.
async fn start(app: App, sent: Sent) -> Result<Done, Fault> {
    let upload = find(&app, &sent.visit).await?;
    let mut state = upload.state.lock();
    if let (Stage::Checked | Stage::Failed(_), Some(file)) = (&state.stage, state.file.clone()) {
        if sent.field("version").parse() != Ok(state.version) {
            let fault = Fault::conflict("The column mapping has changed since this review.");
            return Err(fault.with_link("Review again", routes::import_status(&upload.id)));
        }
        let permit = app.uploads.permit().ok_or_else(busy)?;
        (state.stage, state.imported) = (Stage::Running, Tally::default());
        let options = state.reading.options.clone();
        tokio::spawn(run::import(
            app.clone(),
            Arc::clone(&upload),
            file,
            options,
            permit,
        ));
    }
    Ok(Done::quiet(routes::import_status(&upload.id)))
}

async fn discard(app: App, sent: Sent) -> Result<Done, Fault> {
    let upload = find(&app, &sent.visit).await?;
    if app.uploads.remove_idle(&upload.id) {
        Ok(Done::success(
            routes::IMPORT,
            format!("Discarded {}.", upload.name),
        ))
    } else {
        Err(Fault::conflict(
            "This import is running, so it cannot be discarded.",
        ))
    }
}
