//! The customers at a step, and the retry of those who are parked there.

use journey_client::{Client, ClientError, Pages, wire};
use journey_types::report::Dimension;
use maud::{Html, html};
use tokio::time::Instant;

use super::report::Rates;
use crate::marketing::customers::{self, CustomerFilter, table_if_available};
use crate::operations::bulk::{Names, step_buttons};
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::RETRY_LOOK_MAX;
use crate::shell::live::Done;
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};
use crate::widgets::format::{counted, instant};
use crate::widgets::prose::prose;
use crate::widgets::table::Table;
use crate::widgets::ui;

/// The step that a URL names.
#[derive(Debug, Clone)]
pub(super) struct StepPath {
    pub(super) journey: String,
    pub(super) step: String,
}

impl StepPath {
    fn of(visit: &Visit) -> Self {
        Self {
            journey: visit.param("id").to_owned(),
            step: visit.param("step").to_owned(),
        }
    }

    fn url(&self) -> String {
        routes::step(&self.journey, &self.step)
    }

    fn retry_url(&self) -> String {
        routes::step_retry(&self.journey, &self.step)
    }
}

pub(super) async fn customers(app: App, visit: Visit) -> Result<Page, Fault> {
    let path = StepPath::of(&visit);
    let counts = app
        .client
        .get_journey_counts(wire::GetJourneyCountsRequest {
            id: path.journey.clone(),
            version: 0,
            ..Default::default()
        });
    let filter = CustomerFilter {
        workspace: visit.query("workspace").to_owned(),
        journey: path.journey.clone(),
        step: path.step.clone(),
        ..CustomerFilter::default()
    };
    let counts = counts.await?.counts.unwrap_or_default();
    let table = table_if_available(&app, &filter, &visit, |page| {
        listed(page, &path, filter.workspace_name())
    });
    let table = if visit.may_get(routes::CUSTOMERS) {
        Some(table.await?)
    } else {
        None
    };
    let now = counts.steps.get(&path.step).map_or(0, |step| step.now);
    let names = Names::load(&app).await;
    let step = names.step(&path.journey, &path.step);
    let title = format!("{}: {step}", names.journey(&path.journey));
    let rates = Rates::read_or_empty(&app, &path.journey, false).await;
    let rates = rates.select(Dimension::Step, &path.step);
    let actions = html! {
        @if now > 0 { (step_buttons(&path.journey, &path.step, &visit)) }
        @if counts.parked > 0 {
            a.button href=(path.retry_url()) { "Retry parked customers" }
        }
    };
    let main = html! {
        p { a href=(routes::journey(&path.journey)) { "Back to journey" } }
        (ui::heading(&title, &format!("{} at this step, across all workspaces.", counted(now, "instance")), &actions))
        @if !rates.is_empty() {
            (rates.cards(&html! {}))
            (rates.links_panel())
        }
        @if let Some(table) = table {
            @if !rates.is_empty() { h2 { "Customers at this step" } }
            form.inline {
                label { "Workspace" input name="workspace" value=(filter.workspace_name()); }
                button { "Show" }
            }
            (table)
        }
    };
    Ok(Page::new(Section::Journeys, title, main))
}

pub(super) fn listed(
    found: &wire::ListCustomersResponse,
    path: &StepPath,
    workspace: &str,
) -> Html {
    let more = [("workspace", workspace), ("from", &found.next_page_token)];
    let rows = found.customers.iter().flat_map(|customer| {
        let here = customer.inside.iter();
        let here = here.filter(|it| it.step == path.step && it.journey == path.journey);
        here.map(move |instance| (customer, instance))
    });
    let table = Table::of(rows)
        .key("Customer", |(customer, it)| {
            html! {
                (customers::link(customer)) @if !it.key.is_empty() { " " span.quiet { (it.key) } }
            }
        })
        .text("Since", |(_, it)| instant(it.step_entered_at.as_ref()))
        .plain("Waiting for", |(_, it)| {
            html! {
                @if it.parked_reason.is_empty() { (prose(&it.waits_for)) }
                @else { span.bad { "parked: " (prose(&it.parked_reason)) } }
            }
        })
        .text("Until", |(_, it)| instant(it.next_timer_at.as_ref()));
    let is_last = found.next_page_token.is_empty();
    html! {
        @if !found.customers.is_empty() {
            (table)
        } @else if is_last {
            p { "No customer in workspace " (workspace) " is at this step." }
        } @else {
            p { "No matches among the customers scanned so far." }
        }
        @if !is_last {
            p { a href=(with_query(path.url(), &more)) rel="next" { "Load more" } }
        }
    }
}

/// The number of customers who are parked at a step, and the form that retries them.
pub(super) async fn parked(app: App, visit: Visit) -> Result<Page, Fault> {
    let path = StepPath::of(&visit);
    let parked = retry_pages(&app.client, &path, visit.query("from"), true).await?;
    let names = Names::load(&app).await;
    let step = names.step(&path.journey, &path.step);
    let title = format!("Retry: {}, {step}", names.journey(&path.journey));
    let main = html! {
        (retry_form(&path, &title, &parked))
        @if !visit.query("from").is_empty() {
            p.callout {
                "This page covers only the customers that the last retry did not reach. "
                a href=(path.retry_url()) { "Start over" }
            }
        }
    };
    Ok(Page::new(Section::Journeys, title, main))
}

/// The form has no `action`, so the retry starts at the same `from` as the count.
pub(super) fn retry_form(
    path: &StepPath,
    title: &str,
    parked: &wire::RetryJourneyResponse,
) -> Html {
    let at_least = if parked.next_page_token.is_empty() {
        ""
    } else {
        "at least "
    };
    html! {
        p { a href=(path.url()) { "Back to step" } }
        h1 { (title) }
        @if parked.instances == 0 && parked.next_page_token.is_empty() {
            p { "No customers are parked at this step." }
        } @else if parked.instances == 0 {
            p {
                "No matches among the customers scanned so far. A retry runs the step again for "
                "each parked customer that it finds. Fix the cause first."
            }
            form method="post" { button.first { "Scan and retry" } }
        } @else {
            @let parked = format!("{at_least}{}", counted(parked.people, "customer"));
            p {
                "Parked at this step: " (parked) ". A retry runs the step again, and parks "
                "the customers for whom it still fails. Fix the cause first."
            }
            form method="post" { button.first { "Retry " (parked) } }
        }
    }
}

pub(super) async fn retry(app: App, sent: Sent) -> Result<Done, Fault> {
    let path = StepPath::of(&sent.visit);
    let done = retry_pages(&app.client, &path, sent.visit.query("from"), false).await?;
    Ok(retried(&path, &done))
}

pub(super) fn retried(path: &StepPath, done: &wire::RetryJourneyResponse) -> Done {
    let text = format!("Retried the step for {}.", counted(done.people, "customer"));
    if done.next_page_token.is_empty() {
        return Done::success(path.url(), text);
    }
    let text = format!("{text} The scan is not finished. Retry again to continue it.");
    let next = with_query(path.retry_url(), &[("from", &done.next_page_token)]);
    Done::failure(next, text)
}

/// Retries the parked customers page by page, or only counts them. The result has a page token if
/// the time limit ended the scan.
async fn retry_pages(
    client: &Client,
    path: &StepPath,
    page_token: &str,
    dry_run: bool,
) -> Result<wire::RetryJourneyResponse, ClientError> {
    let deadline = Instant::now() + RETRY_LOOK_MAX;
    let request = wire::RetryJourneyRequest {
        id: path.journey.clone(),
        step: path.step.clone(),
        reason: String::new(),
        dry_run,
        page_token: page_token.to_owned(),
    };
    let pages = Pages::new(request, |it| client.retry_journey(it));
    pages.until(|_| Instant::now() > deadline).await
}
