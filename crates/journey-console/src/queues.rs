//! The tasks of people, to work from: the most urgent first, each with its briefing.

use axum::Router;
use journey_client::wire::{CompleteTaskRequest, ListQueuesRequest, Task};
use maud::{Markup, html};

use crate::address::with_query;
use crate::app::App;
use crate::fault::Fault;
use crate::format::{count, instant};
use crate::links;
use crate::live::{Done, change, view};
use crate::page::{Page, Section};
use crate::visit::{Sent, Visit};

const QUEUES: &str = "/console/queues";
const DONE: &str = "/console/queues/done";

pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route(QUEUES, view(show))
        .route(DONE, change(complete))
}

fn address(workspace: &str, queue: &str) -> String {
    with_query(QUEUES, &[("workspace", workspace), ("queue", queue)])
}

/// It does not follow by itself: each look reads many customers, and a list that moves is hard to work from.
async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let workspace = Some(visit.asked("workspace"))
        .filter(|it| !it.is_empty())
        .unwrap_or("default");
    let queue = visit.asked("queue");
    let listed = app
        .client
        .list_queues(ListQueuesRequest {
            workspace: workspace.to_owned(),
            queue: queue.to_owned(),
        })
        .await?;
    let main = html! {
        h1 { "Queues" }
        form.inline action=(QUEUES) { input name="workspace" value=(workspace) aria-label="Workspace"; button { "Show" } }
        @if listed.queues.is_empty() { p { "No published journey has a " code { "task" } " step." } } @else {
            div.scroll { table {
                thead { tr { th { "Queue" } @for name in ["Open", "Overdue", "Escalated", "Claimed"] { th.n { (name) } } } }
                tbody { @for (name, it) in &listed.queues { tr {
                    th scope="row" { a href=(address(workspace, name)) { (name) } }
                    @for n in [it.open, it.overdue, it.escalated, it.taken] { td.n { (count(n)) } }
                } } }
            } }
        }
        @if listed.is_partial { p { "The list may be incomplete: too many effects are pending to scan them all." } }
        @if !queue.is_empty() {
            h2 { "Tasks in " (queue) }
            @if listed.tasks.is_empty() { p.quiet { "No open tasks." } }
            @for it in &listed.tasks { (task(it, workspace, queue, visit.may_change())) }
        }
    };
    Ok(Page::new(Section::Queues, "Queues", main))
}

fn task(task: &Task, workspace: &str, queue: &str, may_change: bool) -> Markup {
    html! {
        h3 { (links::customer(workspace, &task.customer_id)) ": " (task.step) }
        p.quiet {
            (links::journey(&task.journey)) " · since " (instant(task.created_at.as_ref()))
            @if task.due_at.is_some() { " · due " (instant(task.due_at.as_ref())) }
            @for (is_so, mark) in [(task.overdue, "overdue"), (task.escalated, "escalated"), (task.taken, "claimed")] {
                @if is_so { " " span.tag.warn { (mark) } }
            }
        }
        ul { @for line in &task.lines { li { (line) } } }
        @if may_change && !task.taken {
            form.inline method="post" action=(DONE) {
                @for (name, value) in [("id", task.id.as_str()), ("workspace", workspace), ("queue", queue)] {
                    input type="hidden" name=(name) value=(value);
                }
                input name="note" placeholder="outcome note" aria-label={ "Outcome note for " (task.customer_id) };
                button { "Complete" }
            }
        }
    }
}

async fn complete(app: App, sent: Sent) -> Result<Done, Fault> {
    let result_json = serde_json::json!({ "note": sent.field("note").trim() }).to_string();
    app.client
        .complete_task(CompleteTaskRequest {
            id: sent.field("id").to_owned(),
            result_json,
        })
        .await?;
    Ok(Done::well(
        address(sent.field("workspace"), sent.field("queue")),
        "Task completed. Its journey continues.",
    ))
}
