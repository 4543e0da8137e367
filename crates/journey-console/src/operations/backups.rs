//! Backups: the schedule, the age of the newest one, the list, and a backup on request.

mod restore;

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::routing::get;
use journey_client::{BackupProgress, ClientError, wire, wire_to_timestamp};
use journey_types::Timestamp;
use maud::{Html, html};

use crate::operations::bulk::{Counts, now};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::{Done, change, view};
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};
use crate::widgets::format::{count, counted, size, span};
use crate::widgets::prose::{prose, with_instants};
use crate::widgets::table::Table;
use crate::widgets::ui;

/// Without a schedule, a backup is outdated after a day.
const UNSCHEDULED_AGE_MAX: Duration = Duration::from_secs(24 * 3_600);
/// The schedule checks once a minute and retries after five, so a shorter delay is normal.
const SCHEDULED_AGE_MIN: Duration = Duration::from_secs(10 * 60);
/// How long "Back up now" waits for the result. Most errors appear at once.
const RESULT_WAIT_MAX: Duration = Duration::from_secs(3);
/// Each update lists the destination, which can be a bucket that bills for requests.
const REFRESH_INTERVAL: Duration = Duration::from_secs(30);
/// The same while a backup is running.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(2);

pub(crate) fn routes() -> Router<App> {
    let counts = Arc::new(Counts::default());
    let review = move |app, visit| restore::review(app, visit, Arc::clone(&counts));
    Router::new()
        .route(routes::BACKUPS, view(show).merge(change(create)))
        .route(
            routes::RESTORE,
            get(restore::open).merge(change(restore::release)),
        )
        .route(routes::RESTORE_REVIEW, view(review))
}

async fn show(app: App, _: Visit) -> Result<Page, Fault> {
    let status = app.client.get_backup_status(Default::default()).await?;
    let listed = if status.destination.is_empty() {
        Ok(wire::ListBackupsResponse::default())
    } else {
        app.client.list_backups(Default::default()).await
    };
    let listed = listed.map(|it| it.backups).map_err(Fault::from);
    let main = render(&status, listed.as_deref(), now());
    let interval = match status.running {
        Some(_) => PROGRESS_INTERVAL,
        None => REFRESH_INTERVAL,
    };
    Ok(Page::new(Section::Backups, "Backups", main).live_every(interval))
}

fn render(
    status: &wire::BackupStatus,
    listed: Result<&[wire::Backup], &Fault>,
    now: Timestamp,
) -> Html {
    let is_configured = !status.destination.is_empty() && status.has_key;
    let actions = html! { @if is_configured && status.hold.is_none() {
        form method="post" action=(routes::BACKUPS) { button.first disabled[status.running.is_some()] { "Back up now" } }
    } };
    let backups = listed.unwrap_or_default();
    let newest = backups.last().and_then(|it| Timestamp::parse(&it.began_at));
    let newest = (status.last_success_at.as_ref().map(wire_to_timestamp)).or(newest);
    let age = newest.map(|at| Duration::from_millis(now.since(at).ms().max(0).unsigned_abs()));
    html! {
        (ui::heading("Backups", "Encrypted copies of all customers, documents and settings.", &actions))
        @if let Some(hold) = &status.hold { (restore::notice(hold)) }
        @if !is_configured { (setup(status)) }
        @if !status.destination.is_empty() {
            div {
                @if let Some(progress) = &status.running { (running(progress)) }
                @if let Some(warning) = age_warning(status, age) { p.callout.warn { (warning) } }
                @if !status.last_failure.is_empty() {
                    p.callout.bad { "The last backup failed: " (prose(&status.last_failure)) }
                }
                // A directory does not exist before its first backup.
                @if let (Err(error), Some(_)) = (listed, age) {
                    p.callout.bad { "The destination cannot be listed. " (prose(error.text())) }
                } @else if age.is_some() && backups.is_empty() {
                    p.callout.warn { "The configured destination contains no backup." }
                }
            }
            (cards(status, backups, age))
            @if !backups.is_empty() { (table(backups)) }
            p.hint { "Destination: " code { (status.destination) } }
        }
    }
}

fn age_warning(status: &wire::BackupStatus, age: Option<Duration>) -> Option<String> {
    let Some(age) = age else {
        return Some("No backup exists yet.".to_owned());
    };
    let (age_max, advice) = match Duration::from_millis(status.every_ms) {
        Duration::ZERO => (UNSCHEDULED_AGE_MAX, "No schedule is configured."),
        every => (
            (2 * every).max(SCHEDULED_AGE_MIN),
            "The schedule has missed a backup.",
        ),
    };
    (age > age_max).then(|| format!("The newest backup is {} old. {advice}", span(age.as_secs())))
}

fn setup(status: &wire::BackupStatus) -> Html {
    let missing = if status.destination.is_empty() {
        "no destination"
    } else {
        "no encryption key"
    };
    let text = format!(
        "This node has {missing} for backups. Ask your administrator to add a directory or an S3 \
         bucket, a key and a schedule to the configuration of each node."
    );
    let steps = html! { details.setup {
        summary { "Instructions for administrators" }
        ol {
            li { "Create a key with " code { "journeyctl backup new-key FILE" } ", and keep a copy elsewhere." }
            li {
                "Add this section to the configuration file:"
                pre { "[backup]\nto = \"/var/backups/journeyd\"\nkey-file = \"FILE\"\nevery = \"6h\"" }
            }
            li { "Restart the node." }
        }
    } };
    ui::empty("Backups are not set up", &text, &steps)
}

fn running(progress: &wire::BackupProgress) -> Html {
    html! { div.panel {
        p { b { "A backup is running: " (progress.percent) " %" } ", " (size(progress.size_bytes)) " written." }
        progress.wide aria-label="Progress of the backup" value=(progress.percent) max="100" {}
    } }
}

fn cards(status: &wire::BackupStatus, backups: &[wire::Backup], age: Option<Duration>) -> Html {
    let age = match age.map(|it| it.as_secs()) {
        None => "None".to_owned(),
        Some(0..60) => "Just now".to_owned(),
        Some(seconds) => format!("{} ago", span(seconds)),
    };
    let interval = |ms: u64| match ms {
        0..60_000 => counted(ms / 1_000, "second"),
        ms => span(ms / 1_000),
    };
    let is_scheduled = status.every_ms > 0;
    let schedule =
        html! { @if is_scheduled { "Every " (interval(status.every_ms)) } @else { "Off" } };
    let note = html! { @if is_scheduled {
        "Keeps " (counted(status.keep, "backup"))
        @if status.full_every_ms > 0 { ", with a full one every " (interval(status.full_every_ms)) }
    } @else { "Backups are taken only on request." } };
    let stored = size(backups.iter().map(|it| it.size_bytes).sum());
    html! { div.cards {
        (ui::stat("Newest backup", &age, &html! {}))
        (ui::stat("Schedule", &schedule, &note))
        (ui::stat("Stored", &stored, &html! { "in " (counted(backups.len() as u64, "backup")) }))
    } }
}

fn table(backups: &[wire::Backup]) -> Table<&wire::Backup> {
    Table::of(backups.iter().rev())
        .key("Complete up to", |it| with_instants(&it.began_at))
        .plain(
            "Type",
            |it| html! { span.tag { @if it.base.is_empty() { "Full" } @else { "Incremental" } } },
        )
        .plain("Name", |it| html! { code { (it.name) } })
        .number("Customers", |it| count(it.customers))
        .number("Size", |it| size(it.size_bytes))
}

async fn create(app: App, _: Sent) -> Result<Done, Fault> {
    let progress = app.client.create_backup(Default::default()).await?;
    // The node abandons a backup whose stream is closed, so the stream outlives this request.
    let result = tokio::time::timeout(RESULT_WAIT_MAX, tokio::spawn(finish(progress))).await;
    let Ok(Ok(result)) = result else {
        let text = "The backup has started. It continues if you close this page.";
        return Ok(Done::success(routes::BACKUPS, text));
    };
    let text = match result {
        Ok(Some(backup)) => {
            let customers = counted(backup.customers, "customer");
            let text = format!("The backup of {customers} is complete.");
            return Ok(Done::success(routes::BACKUPS, text));
        }
        Ok(None) => "The node stopped before the backup was complete.".to_owned(),
        Err(error) => format!("The backup failed. {}", Fault::from(error).text()),
    };
    Ok(Done::failure(routes::BACKUPS, text))
}

async fn finish(mut progress: BackupProgress) -> Result<Option<wire::Backup>, ClientError> {
    while let Some(step) = progress.next().await? {
        if step.backup.is_some() {
            return Ok(step.backup);
        }
    }
    Ok(None)
}

#[cfg(test)]
mod tests;
