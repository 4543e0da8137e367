//! Loads the old tool's send log from an uploaded file, with the reader of `journeyctl migrate
//! send-log`. Loading a row again changes nothing, so an interrupted upload can be repeated.

use std::time::Duration;

use axum::extract::multipart::MultipartError;
use axum::extract::{Multipart, State};
use axum::http::StatusCode;
use journey_client::parallel_run::{SendLogError, SendLogReader, SkippedRows, is_parallel_run};
use journey_client::wire::event_result::Status;
use journey_client::{Client, event_to_wire, wire};
use journey_event_files::{InputFile, ReadError};
use journey_model::LineProblem;
use journey_types::{CustomerEvent, WorkspaceId, json_of_map, with_sources};
use maud::{Html, html};
use tokio::runtime::Handle;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

use super::{no_run, read, subpage};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::Page;
use crate::shell::visit::Visit;
use crate::widgets::format::{count, counted};
use crate::widgets::prose::prose;
use crate::widgets::table::Table;
use crate::widgets::ui::{field, stat};

/// Maximum size of an upload: about 500,000 typical rows.
pub(super) const FORM_SIZE_BYTES_MAX: usize = 32 * 1024 * 1024;
/// Maximum time for receiving a file. It fits the largest upload at 1 Mbit/s.
const UPLOAD_TIME_MAX: Duration = Duration::from_secs(300);
/// The memory for reading a log, as a multiple of its size: the text, its sorted rows and the
/// looked-up customers.
const MEMORY_FACTOR: usize = 5;
/// Events at which a request is closed, as in `journeyctl`.
const BATCH_EVENTS: usize = 256;
/// Size of properties at which a request is closed, well below its limit of 4 MiB.
const BATCH_SIZE_BYTES: usize = 256 * 1024;
/// Maximum number of rejected rows, and of unknown campaigns, that the result lists.
const LISTED_MAX: usize = 50;
/// The first bytes of gzip files, of ZIP files such as `.xlsx`, and of `.xls` files. The size of a
/// compressed file would not limit the memory and the time for reading it.
const BINARY_SIGNATURES: [&[u8]; 3] = [b"\x1f\x8b", b"PK\x03\x04", b"\xd0\xcf\x11\xe0"];

pub(super) async fn page(app: App, visit: Visit) -> Result<Page, Fault> {
    let journey = read(&app, &visit).await?.journey.unwrap_or_default();
    Ok(render(&journey, visit.time_zone(), &html! {}))
}

fn render(journey: &wire::Journey, zone: &str, result: &Html) -> Page {
    let file = html! { input type="file" name="file" accept=".csv,.tsv,.txt" required; };
    let columns = "A CSV file with columns for the time (sent_at or timestamp) and the customer \
        (customer_id or email). Optional: campaign_id, action_id and status.";
    let content = html! { @if journey.parallel_run.is_none() { (no_run(journey)) } @else {
        (result)
        form.panel.fields.parallel-run method="post" enctype="multipart/form-data" {
            (field("Send log", columns, &file))
            (field("Time zone", "For times without an offset, such as Europe/Berlin.", &html! {
                input name="zone" value=(zone) required;
            }))
            p.hint { "A large log takes some minutes. Rows that are already loaded are ignored." }
            button.first { "Load" }
        }
    } };
    subpage("Load send log", journey, &content)
}

/// Responds with the form again, below the result or the error.
pub(super) async fn load(
    State(app): State<App>,
    visit: Visit,
    form: Multipart,
) -> Result<(StatusCode, Html), Fault> {
    let journey = read(&app, &visit).await?.journey.unwrap_or_default();
    let mut zone = visit.time_zone().to_owned();
    let (status, result) = match Box::pin(ingest(&app, &journey, form, &mut zone)).await {
        Ok((totals, skipped)) => (StatusCode::OK, summary(&journey, &totals, &skipped)),
        Err(fault) if fault.status() == StatusCode::UNAUTHORIZED => return Err(fault),
        Err(fault) => (
            fault.status(),
            html! { p.callout.bad role="alert" { (prose(fault.text())) } },
        ),
    };
    let page = render(&journey, &zone, &result).for_user(visit.user());
    Ok((status, page.into_html(None, visit.may_change())))
}

async fn ingest(
    app: &App,
    journey: &wire::Journey,
    form: Multipart,
    zone: &mut String,
) -> Result<(Totals, SkippedRows), Fault> {
    let (memory, reservation) = (&app.memory, app.memory.reservation());
    reservation
        .grow_to(memory.task_size_bytes(2 * FORM_SIZE_BYTES_MAX))
        .await?;
    let too_slow = |_| Fault::bad_request("The upload took too long. Try a smaller file.");
    let received = timeout(UPLOAD_TIME_MAX, receive(form, zone)).await;
    let (file, size_bytes) = received.map_err(too_slow)??;
    if !journey_expression::is_zone(zone) {
        let text = format!("`{zone}` is not a time zone. Enter one such as Europe/Berlin or UTC.");
        return Err(Fault::bad_request(text));
    }
    reservation
        .grow_to(memory.task_size_bytes(MEMORY_FACTOR * size_bytes))
        .await?;
    // A shared journey is compared in the user's own workspace.
    let caller = app.client.get_caller(wire::GetCallerRequest {}).await?;
    let mut workspaces = [&journey.workspace].into_iter().chain(&caller.workspaces);
    let workspace = workspaces.find_map(|it| WorkspaceId::new(it).ok());
    let workspace = workspace.unwrap_or_else(WorkspaceId::default_workspace);
    let reader = SendLogReader::new(app.client.clone(), workspace).await?;
    let (client, zone, id) = (app.client.clone(), zone.clone(), journey.id.clone());
    let task = spawn_blocking(move || {
        let _reserved = reservation;
        let (mut totals, mut batch) = (Totals::default(), Batch::default());
        let skipped = reader.read(&file, &zone, Some(&id), |line, event| {
            batch.push(line, event, &mut totals);
            if batch.events.len() >= BATCH_EVENTS || batch.size_bytes >= BATCH_SIZE_BYTES {
                std::mem::take(&mut batch).send(&client, &mut totals)?;
            }
            Ok::<_, SendLogError>(())
        })?;
        batch.send(&client, &mut totals)?;
        Ok::<_, SendLogError>((totals, skipped))
    });
    Ok(task.await.map_err(|_| SendLogError::Cancelled)??)
}

/// Returns the file and its size, and stores the form's time zone in `zone`.
async fn receive(mut form: Multipart, zone: &mut String) -> Result<(InputFile, usize), Fault> {
    let unreadable = |error: MultipartError| {
        Fault::bad_request(if error.status() == StatusCode::PAYLOAD_TOO_LARGE {
            let size_mib = FORM_SIZE_BYTES_MAX >> 20;
            format!("The file is larger than {size_mib} MiB. Export the log in several parts.")
        } else {
            "The upload was interrupted. Choose the file again.".to_owned()
        })
    };
    let mut file = None;
    while let Some(field) = form.next_field().await.map_err(unreadable)? {
        if field.name() == Some("zone") {
            field
                .text()
                .await
                .map_err(unreadable)?
                .trim()
                .clone_into(zone);
        } else if let Some(name) = field.file_name().filter(|it| !it.is_empty()) {
            file = Some((name.to_owned(), field.bytes().await.map_err(unreadable)?));
        }
    }
    let (name, bytes) = file.ok_or_else(|| Fault::bad_request("Choose a file to upload."))?;
    if BINARY_SIGNATURES.iter().any(|it| bytes.starts_with(it)) {
        let text = format!("{name} is a workbook or an archive. Upload the log as a CSV file.");
        return Err(Fault::bad_request(text));
    }
    let size_bytes = bytes.len();
    Ok((InputFile::in_memory(&name, bytes), size_bytes))
}

impl From<SendLogError> for Fault {
    fn from(error: SendLogError) -> Self {
        Self::bad_request(match error {
            SendLogError::Client(error) => return error.into(),
            SendLogError::Read(ReadError::NoTable { file, problem }) => {
                format!("The file {file} cannot be loaded: {problem}.")
            }
            SendLogError::Read(_) | SendLogError::NoParallelRun | SendLogError::Cancelled => {
                format!("The log cannot be loaded: {}.", with_sources(&error))
            }
        })
    }
}

#[derive(Default)]
struct Totals {
    n_loaded: u64,
    n_duplicate: u64,
    n_rejected: u64,
    /// The line and the reason of the first rejected rows.
    rejected: Vec<(u64, String)>,
}

impl Totals {
    fn reject(&mut self, line: u64, reason: String) {
        self.n_rejected += 1;
        if self.rejected.len() < LISTED_MAX {
            self.rejected.push((line, reason));
        }
    }
}

/// The events of one request.
#[derive(Default)]
struct Batch {
    events: Vec<wire::CustomerEvent>,
    /// The line of each event.
    lines: Vec<u64>,
    size_bytes: usize,
}

impl Batch {
    fn push(&mut self, line: u64, event: Result<CustomerEvent, LineProblem>, totals: &mut Totals) {
        // An oversized event could exceed the size of a request.
        let event = event.and_then(|it| Ok(it.validate(it.occurred_at).map(|()| it)?));
        match event {
            Ok(event) => {
                self.size_bytes += json_of_map(&event.properties).len();
                self.events.push(event_to_wire(&event));
                self.lines.push(line);
            }
            Err(problem) => totals.reject(line, problem.message),
        }
    }

    /// Blocks until every event has a result.
    fn send(self, client: &Client, totals: &mut Totals) -> Result<(), SendLogError> {
        let (client, events, runtime) = (client.clone(), self.events, Handle::current());
        let mode = wire::IngestMode::History;
        // As a task, the request is cancelled if the node shuts down.
        let task = runtime.spawn(async move { client.ingest_with_retries(&events, mode).await });
        let results = runtime
            .block_on(task)
            .map_err(|_| SendLogError::Cancelled)??;
        for (line, result) in self.lines.into_iter().zip(results) {
            match result.status() {
                Status::Accepted => totals.n_loaded += 1,
                Status::Duplicate => totals.n_duplicate += 1,
                Status::Rejected | Status::Unspecified => totals.reject(line, result.message),
            }
        }
        Ok(())
    }
}

fn summary(journey: &wire::Journey, totals: &Totals, skipped: &SkippedRows) -> Html {
    let cards = [
        ("Loaded", totals.n_loaded),
        ("Already loaded", totals.n_duplicate),
        ("Rejected", totals.n_rejected),
        ("Not sends", skipped.n_unsent),
        ("Other campaigns", skipped.n_others),
    ];
    let n_known = totals.n_loaded + totals.n_duplicate;
    html! { section.panel #result {
        h2 { "Result" }
        @if n_known == 0 { p.callout.bad role="alert" {
            "Nothing was loaded, because the file has no valid send of a journey in a parallel run. "
            "Check the dates and the campaigns of the export."
        } }
        div.cards { @for (label, n) in cards { @if n > 0 { (stat(label, &count(n), &html! {})) } } }
        @if n_known > 0 { div.actions {
            a.button.first href=(routes::journey(&journey.id)) { "See comparison" }
            @if is_parallel_run(journey) {
                a.button href=(routes::parallel_run_go_live(&journey.id)) { "Go live" }
            }
        } }
        @if totals.n_rejected > 0 {
            h3 { "Rejected rows" }
            (Table::of(&totals.rejected)
                .caption(html! { @if totals.n_rejected > LISTED_MAX as u64 { "The first " (LISTED_MAX) " rows." } })
                .text("Line", |(line, _)| count(*line))
                .plain("Reason", |(_, reason)| prose(reason)))
        }
        @if skipped.n_others > 0 {
            h3 { "Other campaigns" }
            p {
                "No parallel run names these campaigns, so their rows were left out."
                @if is_parallel_run(journey) {
                    " If one belongs to this journey, "
                    a href=(routes::parallel_run_start(&journey.id)) { "add the campaign" } " and load the file again."
                }
            }
            (Table::of(skipped.others.iter().take(LISTED_MAX))
                .key("Campaign", |(campaign, _)| campaign)
                .plain("Left out", |(_, n)| counted(*n, "row")))
        }
    } }
}
