//! The review and the release of a cluster that is held after a restore.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::response::Redirect;
use journey_client::{Pages, timestamp_to_wire, wire};
use maud::{Html, html};

use crate::operations::bulk::{Counts, Names, PAGE_INTERVAL, now, parse_local_time};
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};
use crate::widgets::format::{count, counted, instant};
use crate::widgets::table::Table;
use crate::widgets::ui;

const TITLE: &str = "Review the restore";
const HELP: &str = "docs/operations/backup.md#review-and-release";

/// The pages of a review so far.
#[derive(Debug, Default)]
pub(super) struct Review {
    /// The due effects and the possible duplicates, by journey, step and kind.
    due: BTreeMap<(String, String, String), (u64, u64)>,
    page_token: String,
    is_complete: bool,
}

pub(super) fn notice(hold: &wire::RestoreHold) -> Html {
    html! { div.callout.warn {
        p {
            b { @if hold.drill { "This cluster is a restore drill." } @else { "This cluster is held after a restore." } }
            " Its newest data is from " (instant(hold.backup_at.as_ref())) ". It fires no timers and sends nothing"
            @if hold.drill { "." } @else { " until you release it." }
        }
        p { a.button href=(routes::RESTORE) { (TITLE) } }
    } }
}

/// The time at which the old cluster stopped, from a date and a zone. An empty date means the restore.
fn request(date: &str, zone: &str) -> Result<wire::ReviewRestoreRequest, Fault> {
    let stopped_at = (!date.is_empty()).then(|| parse_local_time(date, zone));
    Ok(wire::ReviewRestoreRequest {
        stopped_at: stopped_at.transpose()?.map(timestamp_to_wire),
        ..Default::default()
    })
}

fn with_stop_time(path: String, visit: &Visit) -> String {
    let pairs = ["stopped", "zone"].map(|name| (name, visit.query(name)));
    with_query(path, &pairs)
}

/// Starts a new count, under a URL of its own.
pub(super) fn open(visit: Visit) -> std::future::Ready<Redirect> {
    let url = with_stop_time(routes::restore_review(&now().unix_ms().to_string()), &visit);
    std::future::ready(Redirect::to(&url))
}

pub(super) async fn review(
    app: App,
    visit: Visit,
    counts: Arc<Counts<Review>>,
) -> Result<Page, Fault> {
    let status = app.client.get_backup_status(Default::default());
    let Some(hold) = status.await?.hold else {
        let back = html! { a.button href=(routes::BACKUPS) { "Backups" } };
        let main = html! {
            h1 { (TITLE) }
            (ui::empty("The cluster is not held", "There is no restore to review.", &back))
        };
        return Ok(Page::new(Section::Backups, TITLE, main).help(HELP));
    };
    let url = with_stop_time(routes::restore_review(visit.param("key")), &visit);
    let (review, _) = counts.get(&url);
    let mut review = review.lock().await;
    if !review.is_complete {
        let mut request = request(visit.query("stopped"), visit.query("zone"))?;
        request.page_token.clone_from(&review.page_token);
        let page = app.client.review_restore(request).await?;
        for line in page.due {
            let sums = review.due.entry((line.journey, line.step, line.kind));
            let sums = sums.or_default();
            *sums = (sums.0 + line.due, sums.1 + line.possible_duplicates);
        }
        review.is_complete = page.next_page_token.is_empty();
        review.page_token = page.next_page_token;
    }
    let names = Names::load(&app).await;
    let main = html! {
        p { a href=(routes::BACKUPS) { "Backups" } }
        (ui::heading(TITLE, "The old cluster may have sent some of the messages that are due now.", &html! {}))
        div.split {
            div.stack {
                section.panel { h2 { "Due at the release" } (due(&review, &names, &url)) }
                @if !hold.drill { (release_form(&hold, &visit)) }
            }
            (facts(&hold, &visit))
        }
    };
    let page = Page::new(Section::Backups, TITLE, main).help(HELP);
    Ok(if review.is_complete {
        page
    } else {
        page.live_every(PAGE_INTERVAL)
    })
}

fn due(review: &Review, names: &Names, url: &str) -> Html {
    let n_due: u64 = review.due.values().map(|it| it.0).sum();
    let n_duplicates: u64 = review.due.values().map(|it| it.1).sum();
    let table = Table::of(&review.due)
        .key("Step", |((journey, step, _), _)| html! { (names.journey_link(journey)) ": " (names.step(journey, step)) })
        .plain("Kind", |((.., kind), _)| kind)
        .number("Due", |(_, (n_due, _))| count(*n_due))
        .number("Possible duplicates", |(_, (_, n))| count(*n));
    html! {
        @if review.is_complete {
            p.result { b { (count(n_due)) " due" } ", " (counted(n_duplicates, "possible duplicate")) }
        } @else {
            p.result {
                span.tag.warn { "Partial count" } " At least " (count(n_due)) " due "
                a.no-script href=(url) { "Continue counting" }
            }
            progress.wide aria-label="Counting" {}
        }
        @if !review.due.is_empty() { (table) }
    }
}

fn facts(hold: &wire::RestoreHold, visit: &Visit) -> Html {
    let zone = Some(visit.query("zone")).filter(|it| !it.is_empty());
    let date = html! { input type="datetime-local" name="stopped" value=(visit.query("stopped")); };
    let zone = html! { input name="zone" value=(zone.unwrap_or_else(|| visit.time_zone())); };
    html! { section.panel {
        h2 { @if hold.drill { "Drill" } @else { "Restore" } }
        dl.facts {
            @if !hold.backup.is_empty() { dt { "Backup" } dd { code { (hold.backup) } } }
            dt { "Newest data" } dd { (instant(hold.backup_at.as_ref())) }
            dt { "Restored" } dd { (instant(hold.restored_at.as_ref())) }
            dt { "Sources" } dd { @if hold.reads_sources { "Running" } @else { "Held" } }
        }
        form #stopped .fields action=(routes::RESTORE) data-keep {
            (ui::field("Old cluster stopped at", "Optional. Messages that became due later are not duplicates.", &date))
            (ui::field("Time zone", "", &zone))
            button { "Count again" }
        }
    } }
}

fn release_form(hold: &wire::RestoreHold, visit: &Visit) -> Html {
    let choice = |value: &str, label: &str, hint: &str| {
        html! { div.option {
            label { input type="radio" name="release" value=(value) required; (label) }
            small.hint { (hint) }
        } }
    };
    html! { form #release .panel.fields method="post" action=(routes::RESTORE) data-keep {
        @for name in ["stopped", "zone"] { input type="hidden" name=(name) value=(visit.query(name)); }
        fieldset.options {
            legend { "Release" }
            (choice("skip", "Skip possible duplicates",
                "Some customers miss a message. Calls and tasks are never skipped. Keep this page open until it is done."))
            (choice("send", "Send possible duplicates", "Some customers receive a message twice."))
            @if !hold.reads_sources {
                (choice("sources", "Start only the sources", "Events catch up first. Timers and messages stay held."))
            }
        }
        div.actions { button.first { "Release now" } span.quiet { "A release cannot be undone." } }
    } }
}

pub(super) async fn release(app: App, sent: Sent) -> Result<Done, Fault> {
    let choice = sent.field("release");
    let text = match choice {
        "skip" => {
            let skipped = counted(skip_duplicates(&app, &sent).await?, "possible duplicate");
            format!("The cluster is released. Skipped {skipped}.")
        }
        "send" => "The cluster is released.".to_owned(),
        "sources" => "The sources are running. Timers and messages are still held.".to_owned(),
        _ => return Err(Fault::bad_request("Choose how to release the cluster.")),
    };
    let request = wire::ReleaseRestoreRequest {
        sources_only: choice == "sources",
    };
    let text = if app.client.release_restore(request).await?.was_held {
        text
    } else {
        "The cluster was already released.".to_owned()
    };
    Ok(Done::success(routes::BACKUPS, text))
}

/// If the request is interrupted, the cluster stays held, and a repeat skips the rest.
async fn skip_duplicates(app: &App, sent: &Sent) -> Result<u64, Fault> {
    let mut request = request(sent.field("stopped"), sent.field("zone"))?;
    request.skip_duplicates = true;
    let mut n_skipped = 0;
    let mut pages = Pages::new(request, |it| app.client.review_restore(it));
    while let Some(page) = pages.next().await? {
        n_skipped += page.skipped;
    }
    Ok(n_skipped)
}
