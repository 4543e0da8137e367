//! Workers and connectors: who delivers each channel, queue and webhook, and what waits for them.

mod connectors;

use std::time::Duration;

use axum::Router;
use journey_client::wire;
use journey_client::wire::delivery_destination::Kind;
use maud::{Html, html};

use crate::operations::bulk::Names;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::{change, view};
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::{count, counted, instant};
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
    let status = app
        .client
        .get_delivery_status(wire::GetDeliveryStatusRequest {});
    status.await.as_ref().map(problems).unwrap_or_default()
}

fn problems(status: &wire::DeliveryStatus) -> Vec<String> {
    let unserved = status.destinations.iter().filter(|it| is_unserved(it));
    let mut problems: Vec<String> = unserved
        .map(|destination| {
            let name = &destination.name;
            let (problem, waiting) = match destination.kind() {
                Kind::Channel | Kind::Unspecified => (
                    format!("No worker or connector takes the channel “{name}”"),
                    "Messages",
                ),
                Kind::Queue => (format!("No worker takes the queue “{name}”"), "Calls"),
                Kind::Webhook => (format!("No connector is named “{name}”"), "Calls"),
            };
            let place = if status.unreported_nodes.is_empty() {
                ""
            } else {
                " on the nodes that responded"
            };
            let workspaces = destination.unserved_workspaces.join("”, “");
            match destination.unserved_journeys.len() as u64 {
                0 if !workspaces.is_empty() => {
                    format!("{problem} in the workspace “{workspaces}”. {waiting} wait.")
                }
                0 => format!("{problem}{place}. {waiting} wait."),
                n => format!("{problem}{place}. It is used by {}.", counted(n, "journey")),
            }
        })
        .collect();
    problems.extend(status.connectors.iter().filter_map(connectors::problem));
    problems.dedup();
    problems
}

/// A backlog can remain from an earlier version, when no journey uses the destination any more.
fn is_unserved(destination: &wire::DeliveryDestination) -> bool {
    !destination.unserved_journeys.is_empty()
        || !destination.unserved_workspaces.is_empty()
        || (destination.workers == 0 && destination.connectors.is_empty())
}

async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let status = app
        .client
        .get_delivery_status(wire::GetDeliveryStatusRequest {});
    let (status, names) = futures::join!(status, Names::load(&app));
    let main = whole(&status?, &names, visit.may_change());
    Ok(Page::new(Section::Delivery, TITLE, main).live_every(REFRESH_INTERVAL))
}

fn whole(status: &wire::DeliveryStatus, names: &Names, may_change: bool) -> Html {
    let dead_letters = html! { a.button href=(routes::DEAD_LETTERS) { "Dead letters" } };
    let silent: Vec<_> = status.unreported_nodes.iter().map(u64::to_string).collect();
    html! {
        (ui::heading(TITLE, "Workers and connectors deliver the messages and calls of your journeys.", &dead_letters))
        div {
            @if !silent.is_empty() {
                p.callout.warn {
                    "Partial result. These nodes are unreachable: " (silent.join(", ")) "."
                }
            }
            @for problem in problems(status) { p.callout.bad { (problem) } }
        }
        h2 { "Channels, queues and HTTP calls" }
        @if status.destinations.is_empty() {
            p.panel.quiet.none { "No published journey sends messages or makes calls." }
        } @else {
            div.scroll tabindex="0" { table.stacked.delivery {
                thead { tr {
                    th scope="col" { "Name" } th scope="col" { "Taken by" } th scope="col" { "Used by" }
                    th.n scope="col" { "Backlog" }
                } }
                tbody { @for one in &status.destinations { (destination(one, names)) } }
            } }
            p.hint { "The backlog includes messages that are held by a pause, quiet hours or a rate limit." }
        }
        h2 { "Connectors" }
        (connectors::table(&status.connectors, may_change))
        h2 { "Workers" }
        (workers(&status.workers))
    }
}

fn destination(destination: &wire::DeliveryDestination, names: &Names) -> Html {
    let kind = match destination.kind() {
        Kind::Channel | Kind::Unspecified => "channel",
        Kind::Queue => "queue",
        Kind::Webhook => "HTTP calls",
    };
    let journeys = if destination.unserved_journeys.is_empty() {
        &destination.journeys
    } else {
        &destination.unserved_journeys
    };
    let n_others = destination.journeys.len() - journeys.len().min(JOURNEYS_NAMED_MAX);
    let is_taken = destination.workers > 0 || !destination.connectors.is_empty();
    html! { tr {
        th scope="row" { (destination.name) " " span.quiet { (kind) } }
        td data-label="Taken by" {
            @if destination.workers > 0 { span.tag.good { (counted(destination.workers, "worker")) } " " }
            @for connector in &destination.connectors { span.tag { (connector) } " " }
            @if is_unserved(destination) {
                span.tag.bad { @if is_taken { "Not in every workspace" } @else { "Nobody" } }
            }
        }
        td data-label="Used by" {
            @for (i, journey) in journeys.iter().take(JOURNEYS_NAMED_MAX).enumerate() {
                @if i > 0 { ", " } (names.journey_link(journey))
            }
            @if n_others > 0 { " and " (n_others) " more" }
            @if journeys.is_empty() { span.quiet {
                @if destination.backlog > 0 { "Transactional messages or earlier versions" }
                @else { "No journey" }
            } }
        }
        td.n data-label="Backlog" { (count(destination.backlog.unsigned_abs())) }
    } }
}

fn workers(workers: &[wire::ConnectedWorker]) -> Html {
    let takes = |worker: &wire::ConnectedWorker| {
        html! {
            @for channel in &worker.channels { span.tag { (channel) } " " }
            @for queue in &worker.queues { span.tag { "queue " (queue) } " " }
            @if worker.channels.is_empty() && worker.queues.is_empty() { "All channels" }
        }
    };
    html! { @if workers.is_empty() {
        p.panel.quiet.none {
            "No workers are connected. A worker is a program of your own that receives messages or calls "
            "through the API. Channels that a connector takes need none."
        }
    } @else {
        div.scroll tabindex="0" { table.stacked.delivery {
            thead { tr { @for heading in ["Worker", "Takes", "Workspace", "Connected"] {
                th scope="col" { (heading) }
            } } }
            tbody { @for worker in workers { tr {
                th scope="row" {
                    @if worker.name.is_empty() { "Unnamed" } @else { (worker.name) }
                    (on_node(worker.node))
                }
                td data-label="Takes" { (takes(worker)) }
                td data-label="Workspace" { (worker.workspace) }
                td data-label="Connected" { (instant(worker.connected_at.as_ref())) }
            } } }
        } }
    } }
}

/// A standalone node has no number.
fn on_node(node: u64) -> Html {
    html! { @if node > 0 { " " span.quiet { "on node " (node) } } }
}

#[cfg(test)]
mod tests;
