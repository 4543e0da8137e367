//! Who is at a step, since when, and what each waits for; those who are parked can try again.

use journey_client::{Client, ClientError, Pages, wire};
use journey_types::report::Dimension;
use maud::{Html, html};
use tokio::time::Instant;

use super::report::Rates;
use super::{address_of, people};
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
use crate::widgets::ui;

/// A step of a journey, as its address names it.
#[derive(Debug, Clone)]
pub(super) struct Place {
    pub(super) journey: String,
    pub(super) step: String,
}

impl Place {
    fn of(visit: &Visit) -> Self {
        Self {
            journey: visit.param("id").to_owned(),
            step: visit.param("step").to_owned(),
        }
    }

    fn address(&self) -> String {
        routes::step(&self.journey, &self.step)
    }

    fn retry_address(&self) -> String {
        format!("{}/retry", self.address())
    }
}

pub(super) async fn customers(app: App, visit: Visit) -> Result<Page, Fault> {
    let place = Place::of(&visit);
    let counts = app
        .client
        .get_journey_counts(wire::GetJourneyCountsRequest {
            id: place.journey.clone(),
            version: 0,
            ..Default::default()
        });
    let choice = CustomerFilter {
        workspace: visit.query("workspace").to_owned(),
        journey: place.journey.clone(),
        step: place.step.clone(),
        ..CustomerFilter::default()
    };
    let counts = counts.await?.counts.unwrap_or_default();
    let table = table_if_available(&app, &choice, &visit, |page| {
        listed(page, &place, choice.workspace_name())
    });
    let table = table.await?;
    let now = counts.steps.get(&place.step).map_or(0, |step| step.now);
    let names = Names::load(&app).await;
    let step = names.step(&place.journey, &place.step);
    let title = format!("{}: {step}", names.journey(&place.journey));
    let rates = Rates::read_or_empty(&app, &place.journey, false).await;
    let rates = rates.select(Dimension::Step, &place.step);
    let actions = html! {
        @if now > 0 { (step_buttons(&place.journey, &place.step, &visit)) }
        @if visit.may_change() && counts.parked > 0 {
            a.button href=(place.retry_address()) { "Retry parked customers" }
        }
    };
    let main = html! {
        p { a href=(address_of(&place.journey)) { "Back to journey" } }
        (ui::heading(&title, &format!("{} at this step, across all workspaces.", counted(now, "instance")), &actions))
        @if !rates.is_empty() {
            (rates.cards(&html! {}))
            (rates.links_panel())
            h2 { "Customers at this step" }
        }
        form.inline {
            label { "Workspace" input name="workspace" value=(choice.workspace_name()); }
            button { "Show" }
        }
        (table)
    };
    Ok(Page::new(Section::Journeys, title, main))
}

pub(super) fn listed(found: &wire::ListCustomersResponse, place: &Place, workspace: &str) -> Html {
    let more = [("workspace", workspace), ("from", &found.next_page_token)];
    let rows = found.customers.iter().flat_map(|customer| {
        let here = customer.inside.iter();
        let here = here.filter(|it| it.step == place.step && it.journey == place.journey);
        here.map(move |instance| (customer, instance))
    });
    let is_last = found.next_page_token.is_empty();
    html! {
        @if !found.customers.is_empty() {
            div.scroll tabindex="0" { table.stacked {
                thead { tr {
                    th scope="col" { "Customer" }
                    th scope="col" { "Since" }
                    th scope="col" { "Waiting for" }
                    th scope="col" { "Until" }
                } }
                tbody { @for (of, instance) in rows { (line(of, instance)) } }
            } }
        } @else if is_last {
            p { "No customer in workspace " (workspace) " is at this step." }
        } @else {
            p { "No matches among the customers scanned so far." }
        }
        @if !is_last {
            p { a href=(with_query(place.address(), &more)) rel="next" { "Load more" } }
        }
    }
}

fn line(of: &wire::Customer, instance: &wire::Instance) -> Html {
    html! { tr {
        th scope="row" {
            (customers::link(of))
            @if !instance.key.is_empty() { " " span.quiet { (instance.key) } }
        }
        td data-label="Since" { (instant(instance.step_entered_at.as_ref())) }
        td {
            @if instance.parked_reason.is_empty() {
                (prose(&instance.waits_for))
            } @else {
                span.bad { "parked: " (prose(&instance.parked_reason)) }
            }
        }
        td data-label="Until" { (instant(instance.next_timer_at.as_ref())) }
    } }
}

/// How many are parked at a step, and the form that lets them try again.
pub(super) async fn parked(app: App, visit: Visit) -> Result<Page, Fault> {
    if !visit.may_change() {
        return Err(Fault::not_allowed());
    }
    let place = Place::of(&visit);
    let parked = run_anew(&app.client, &place, visit.query("from"), true).await?;
    let main = html! {
        (retry_form(&place, &parked))
        @if !visit.query("from").is_empty() {
            p.callout {
                "This page covers only the customers that the last retry did not reach. "
                a href=(place.retry_address()) { "Start over" }
            }
        }
    };
    let title = format!("Retry: {}", place.step);
    Ok(Page::new(Section::Journeys, title, main))
}

/// The form has no `action`, so the retry starts at the same `from` as the count.
pub(super) fn retry_form(place: &Place, parked: &wire::RetryJourneyResponse) -> Html {
    let at_least = if parked.next_page_token.is_empty() {
        ""
    } else {
        "at least "
    };
    html! {
        p { a href=(place.address()) { "Back to step" } }
        h1 { "Retry: " (place.journey) ", " (place.step) }
        @if parked.instances == 0 && parked.next_page_token.is_empty() {
            p { "No customers are parked at this step." }
        } @else if parked.instances == 0 {
            p {
                "No matches among the customers scanned so far. A retry runs the step again for "
                "each parked customer that it finds. Fix the cause first."
            }
            form method="post" { button.first { "Scan and retry" } }
        } @else {
            @let parked = format!("{at_least}{}", people(parked.people));
            p {
                "Parked at this step: " (parked) ". A retry runs the step again, and parks "
                "the customers for whom it still fails. Fix the cause first."
            }
            form method="post" { button.first { "Retry " (parked) } }
        }
    }
}

/// Lets them try again.
pub(super) async fn retry(app: App, sent: Sent) -> Result<Done, Fault> {
    let place = Place::of(&sent.visit);
    let done = run_anew(&app.client, &place, sent.visit.query("from"), false).await?;
    Ok(retried(&place, &done))
}

pub(super) fn retried(place: &Place, done: &wire::RetryJourneyResponse) -> Done {
    let told = format!("Retried the step for {}.", people(done.people));
    if done.next_page_token.is_empty() {
        return Done::success(place.address(), told);
    }
    let told = format!("{told} The scan is not finished. Retry again to continue it.");
    let next = with_query(place.retry_address(), &[("from", &done.next_page_token)]);
    Done::failure(next, told)
}

/// Visits the customers of a step page by page, or counts them alone; has a token where time was
/// up.
async fn run_anew(
    client: &Client,
    place: &Place,
    page_token: &str,
    dry_run: bool,
) -> Result<wire::RetryJourneyResponse, ClientError> {
    let deadline = Instant::now() + RETRY_LOOK_MAX;
    let request = wire::RetryJourneyRequest {
        id: place.journey.clone(),
        step: place.step.clone(),
        reason: String::new(),
        dry_run,
        page_token: page_token.to_owned(),
    };
    let pages = Pages::new(request, |it| client.retry_journey(it));
    pages.until(|_| Instant::now() > deadline).await
}
