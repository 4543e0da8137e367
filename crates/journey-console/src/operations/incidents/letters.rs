//! Dead letters, a page at a time, with what they hold up.

use futures::try_join;
use journey_client::wire::{
    DeadLetter, ListDeadLettersResponse, ListSetAsideRequest, SetAsideFilter, StoppedQueue,
};
use maud::{Html, html};

use super::letter::address_of;
use super::operation::IncidentOperation;
use super::{choice, confirmation, held};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::INCIDENTS_PER_PAGE;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::{counted, instant};
use crate::widgets::links;
use crate::widgets::prose::prose;

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let filter = choice::asked(&visit);
    let request = ListSetAsideRequest {
        filter: Some(filter.clone()),
        page_size: INCIDENTS_PER_PAGE,
        page_token: visit.query("from").to_owned(),
    };
    // For its sum alone, which is that of everybody: the list of one costs nothing.
    let quarantine = ListSetAsideRequest {
        filter: Some(SetAsideFilter {
            customer_id: "nobody".to_owned(),
            ..Default::default()
        }),
        ..Default::default()
    };
    let (page, quarantine) = try_join!(
        app.client.list_dead_letters(request),
        app.client.list_quarantined(quarantine),
    )?;
    let n_commands = quarantine.held.unwrap_or_default().count;
    let main = render(&page, &filter, n_commands, visit.may_change());
    let page = Page::new(Section::DeadLetters, "Dead letters", main);
    // The node goes through all of them to find those of a filter: too much for every second.
    Ok(if choice::is_everything(&filter) {
        page.live()
    } else {
        page
    })
}

pub(super) fn render(
    page: &ListDeadLettersResponse,
    filter: &SetAsideFilter,
    n_commands: u64,
    may_change: bool,
) -> Html {
    let more = choice::address(routes::DEAD_LETTERS, filter, &page.next_page_token);
    html! {
        h1 { "Dead letters" }
        p {
            "Messages, calls and tasks that used up their retries. They are kept for 14 days. "
            "Their journeys continued without them."
        }
        (held(page.held.unwrap_or_default(), "dead letter"))
        p {
            a href=(routes::QUARANTINE) { "Quarantine: " (counted(n_commands, "command")) }
            " that the node failed to process"
        }
        (stopped(&page.stopped_queues))
        (search(filter))
        @if page.dead_letters.is_empty() {
            @if choice::is_everything(filter) {
                p { "No dead letters. Everything was delivered or is still being attempted." }
            } @else {
                p { "No dead letters" (choice::words(filter)) ". " a href=(routes::DEAD_LETTERS) { "Show all" } }
            }
        } @else {
            @let list = table(&page.dead_letters, may_change);
            (confirmation::chooser([IncidentOperation::ReplayLetters, IncidentOperation::DiscardLetters], filter, may_change, list))
        }
        @if !page.next_page_token.is_empty() { p { a href=(more) rel="next" { "Next page" } } }
    }
}

/// Queues that stand still, with what to do.
fn stopped(queues: &[StoppedQueue]) -> Html {
    html! {
        @if !queues.is_empty() {
            h2 { "Blocked queues" }
            ul.plain { @for queue in queues { li {
                span.bad { b { (queue.destination) } }
                @if !queue.customer_id.is_empty() { " of " (links::customer(&queue.workspace, &queue.customer_id)) }
                @if queue.since.is_some() { " since " (instant(queue.since.as_ref())) }
                ": " (prose(&queue.reason))
            } } }
        }
    }
}

fn search(filter: &SetAsideFilter) -> Html {
    html! {
        form.tools action=(routes::DEAD_LETTERS) role="search" {
            label { "Channel or queue" input name="destination" value=(filter.destination) placeholder="email"; }
            label { "Journey" input name="journey" value=(filter.journey); }
            label { "Customer" input name="customer" value=(filter.customer_id); }
            label { "Workspace" input name="workspace" value=(filter.workspace) placeholder="default"; }
            button { "Filter" }
        }
    }
}

fn table(letters: &[DeadLetter], may_change: bool) -> Html {
    html! {
        div.scroll tabindex="0" { table.stacked {
            thead { tr {
                @if may_change { th { "Select" } }
                th { "Reason" } th { "Destination" } th { "Customer" } th { "Journey, step" } th.n { "Attempts" } th { "Since" }
            } }
            tbody { @for letter in letters { (row(letter, may_change)) } }
        } }
    }
}

fn row(letter: &DeadLetter, may_change: bool) -> Html {
    let reason = match letter.reason.as_str() {
        "" => "no reason given",
        reason => reason,
    };
    html! { tr {
        @if may_change { (confirmation::tick(&letter.effect_id, &letter.customer_id)) }
        td data-label="Reason" { a href=(address_of(&letter.effect_id)) { (reason) } }
        td data-label="Destination" { (letter.destination) }
        td data-label="Customer" { (links::customer(&letter.workspace, &letter.customer_id)) }
        td data-label="Journey" { (links::journey(&letter.journey)) ", " (links::step(&letter.journey, &letter.step)) }
        td.n data-label="Attempts" { (letter.attempt_count) }
        td data-label="Since" { (instant(letter.since.as_ref())) }
    } }
}
