//! The workers and connectors of each channel, queue and webhook, and their backlog.

mod connectors;

use std::time::Duration;

use axum::Router;
use journey_client::wire::delivery_destination::Kind;
use journey_client::wire::{self, DeliveryDestination};
use maud::{Html, html};

use crate::operations::bulk::Names;
use crate::operations::parts::comma_separated;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::{change, view};
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::{count, counted, instant};
use crate::widgets::table::Table;
use crate::widgets::ui;

const TITLE: &str = "Workers and connectors";
/// Each update polls every node and reads the counts of every journey.
const REFRESH_INTERVAL: Duration = Duration::from_secs(3);
/// Journeys that a table cell names. A channel such as email can have hundreds.
const JOURNEYS_NAMED_MAX: usize = 3;

pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route(routes::DELIVERY, view(show))
        .route(routes::DELIVERY_TEST, change(connectors::test))
}

/// The delivery problems, one sentence each. Empty if the caller may not see them.
pub(crate) async fn warnings(app: &App) -> Vec<String> {
    let status = app.client.get_delivery_status(Default::default());
    status.await.as_ref().map(problems).unwrap_or_default()
}

fn problems(status: &wire::DeliveryStatus) -> Vec<String> {
    let unserved = status.destinations.iter().filter(|it| is_unserved(it));
    let mut problems = Vec::from_iter(unserved.map(|it| unserved_problem(it, status)));
    problems.extend(status.connectors.iter().filter_map(connectors::problem));
    problems.dedup();
    problems
}

fn unserved_problem(destination: &DeliveryDestination, status: &wire::DeliveryStatus) -> String {
    let (problem, waiting) = match destination.kind() {
        Kind::Channel | Kind::Unspecified => {
            ("No worker or connector takes the channel", "Messages")
        }
        Kind::Queue => ("No worker takes the queue", "Calls"),
        Kind::Webhook => ("No connector is named", "Calls"),
    };
    let problem = format!("{problem} “{}”", destination.name);
    let place = if status.unreported_nodes.is_empty() {
        ""
    } else {
        " on the nodes that responded"
    };
    let workspaces = destination.unserved_workspaces.join("”, “");
    match destination.unserved_journeys.len() as u64 {
        0 if workspaces.is_empty() => format!("{problem}{place}. {waiting} wait."),
        0 => format!("{problem} in the workspace “{workspaces}”. {waiting} wait."),
        n => format!("{problem}{place}. It is used by {}.", counted(n, "journey")),
    }
}

/// A backlog can remain from an earlier version, when no journey uses the destination any more.
fn is_unserved(destination: &DeliveryDestination) -> bool {
    !destination.unserved_journeys.is_empty()
        || !destination.unserved_workspaces.is_empty()
        || (destination.workers == 0 && destination.connectors.is_empty())
}

async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let status = app.client.get_delivery_status(Default::default());
    let (status, names) = futures::join!(status, Names::load(&app));
    let main = render(&status?, &names, &visit);
    Ok(Page::new(Section::Delivery, TITLE, main).live_every(REFRESH_INTERVAL))
}

fn render(status: &wire::DeliveryStatus, names: &Names, visit: &Visit) -> Html {
    let dead_letters = html! { a.button href=(routes::DEAD_LETTERS) { "Dead letters" } };
    let unreachable: Vec<_> = status.unreported_nodes.iter().map(u64::to_string).collect();
    html! {
        (ui::heading(TITLE, "Workers and connectors deliver the messages and calls of your journeys.", &dead_letters))
        div {
            @if !unreachable.is_empty() {
                p.callout.warn {
                    "Partial result. These nodes are unreachable: " (unreachable.join(", ")) "."
                }
            }
            @for problem in problems(status) { p.callout.bad { (problem) } }
        }
        h2 { "Channels, queues and HTTP calls" }
        @if status.destinations.is_empty() {
            p.panel.quiet.none { "No published journey sends messages or makes calls." }
        } @else {
            (destinations(&status.destinations, names))
            p.hint { "The backlog includes messages that are held by a pause, quiet hours or a rate limit." }
        }
        h2 { "Connectors" }
        (connectors::section(&status.connectors, visit))
        h2 { "Workers" }
        (workers(&status.workers))
    }
}

fn destinations<'d>(
    all: &'d [DeliveryDestination],
    names: &Names,
) -> Table<&'d DeliveryDestination> {
    let kind = |it: &DeliveryDestination| match it.kind() {
        Kind::Channel | Kind::Unspecified => "channel",
        Kind::Queue => "queue",
        Kind::Webhook => "HTTP calls",
    };
    Table::of(all)
        .class("delivery")
        .key(
            "Name",
            |it| html! { (it.name) " " span.quiet { (kind(it)) } },
        )
        .text("Taken by", taken_by)
        .text("Used by", |it| used_by(it, names))
        .number("Backlog", |it| count(it.backlog.unsigned_abs()))
}

fn taken_by(destination: &DeliveryDestination) -> Html {
    let is_taken = destination.workers > 0 || !destination.connectors.is_empty();
    html! {
        @if destination.workers > 0 { span.tag.good { (counted(destination.workers, "worker")) } " " }
        @for connector in &destination.connectors { span.tag { (connector) } " " }
        @if is_unserved(destination) {
            span.tag.bad { @if is_taken { "Not in every workspace" } @else { "Nobody" } }
        }
    }
}

fn used_by(destination: &DeliveryDestination, names: &Names) -> Html {
    let journeys = if destination.unserved_journeys.is_empty() {
        &destination.journeys
    } else {
        &destination.unserved_journeys
    };
    let named = journeys.iter().take(JOURNEYS_NAMED_MAX);
    let n_others = destination.journeys.len() - named.len();
    html! {
        (comma_separated(named.map(|id| names.journey_link(id))))
        @if n_others > 0 { " and " (n_others) " more" }
        @if journeys.is_empty() { span.quiet {
            @if destination.backlog > 0 { "Transactional messages or earlier versions" } @else { "No journey" }
        } }
    }
}

fn workers(workers: &[wire::ConnectedWorker]) -> Html {
    let table = Table::of(workers)
        .class("delivery")
        .key("Worker", |it| html! { @if it.name.is_empty() { "Unnamed" } @else { (it.name) } (on_node(it.node)) })
        .text("Takes", |it| html! {
            @for channel in &it.channels { span.tag { (channel) } " " }
            @for queue in &it.queues { span.tag { "queue " (queue) } " " }
            @if it.channels.is_empty() && it.queues.is_empty() { "All channels" }
        })
        .text("Workspace", |it| &it.workspace)
        .text("Connected", |it| instant(it.connected_at.as_ref()));
    html! { @if workers.is_empty() {
        p.panel.quiet.none {
            "No workers are connected. A worker is a program of your own that receives messages or calls "
            "through the API. Channels that a connector takes need none."
        }
    } @else { (table) } }
}

/// A standalone node has no number.
fn on_node(node: u64) -> Html {
    html! { @if node > 0 { " " span.quiet { "on node " (node) } } }
}

#[cfg(test)]
mod tests;
