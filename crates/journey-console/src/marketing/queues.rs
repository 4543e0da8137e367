//! The task queues of care agents: the most urgent tasks first, to claim and complete.

mod result_form;
mod task;

use axum::Router;
use journey_client::ClientError;
use journey_client::wire::{
    Agent, CompleteTaskRequest, ListQueuesRequest, ListQueuesResponse, TaskClaimRequest,
};
use maud::{Html, html};

use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::{Done, change, view};
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};
use crate::widgets::format::{count, counted};
use crate::widgets::ui;

pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route(routes::QUEUES, view(show))
        .route(routes::TASK_CLAIM, change(claim))
        .route(routes::TASK_RELEASE, change(release))
        .route(routes::TASK_COMPLETE, change(complete))
}

/// The list that a page shows.
#[derive(Clone, Copy)]
struct Selection<'a> {
    workspace: &'a str,
    /// Empty for the agent's own tasks, which come from all queues.
    queue: &'a str,
    is_mine: bool,
}

impl<'a> Selection<'a> {
    fn of(value: impl Fn(&str) -> &'a str) -> Self {
        let is_mine = !value("mine").is_empty();
        Self {
            workspace: value("workspace").trim(),
            queue: if is_mine { "" } else { value("queue") },
            is_mine,
        }
    }

    fn fields(self) -> [(&'a str, &'a str); 3] {
        let mine = if self.is_mine { "1" } else { "" };
        [
            ("workspace", self.workspace),
            ("queue", self.queue),
            ("mine", mine),
        ]
    }

    fn url(self) -> String {
        with_query(routes::QUEUES, &self.fields())
    }

    fn with(self, queue: &'a str, is_mine: bool) -> Self {
        Self {
            queue,
            is_mine,
            ..self
        }
    }
}

fn agent(visit: &Visit) -> Agent {
    Agent {
        name: visit.user().unwrap_or_default().to_owned(),
        id: String::new(),
    }
}

async fn list(
    app: &App,
    visit: &Visit,
    selection: Selection<'_>,
) -> Result<ListQueuesResponse, ClientError> {
    let request = ListQueuesRequest {
        workspace: selection.workspace.to_owned(),
        queue: selection.queue.to_owned(),
        agent: Some(agent(visit)),
        only_mine: selection.is_mine,
    };
    app.client.list_queues(request).await
}

/// The workspace of a caller who has no access to `default`.
async fn own_workspace(app: &App) -> Option<String> {
    let caller = app.client.get_caller(Default::default()).await.ok()?;
    let has_default = caller.workspaces.iter().any(|it| it == "default");
    caller.workspaces.into_iter().find(|_| !has_default)
}

/// The page is not live: each list reads many customers, and a list that moves is hard to work from.
async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let mut selection = Selection::of(|name| visit.query(name));
    let own = match selection.workspace {
        "" => own_workspace(&app).await,
        _ => None,
    };
    if selection.workspace.is_empty() {
        selection.workspace = own.as_deref().unwrap_or("default");
    }
    let mut listed = list(&app, &visit, selection).await?;
    let queues = listed.queues.iter().rev();
    let busiest = queues.max_by_key(|(_, it)| (it.overdue, it.open));
    let busiest = busiest.map(|(name, _)| name.clone()).unwrap_or_default();
    if selection.queue.is_empty() && !selection.is_mine && !busiest.is_empty() {
        selection.queue = &busiest;
        listed = list(&app, &visit, selection).await?;
    }
    let workspace_form = html! { form.actions.workspace-choice action=(routes::QUEUES) {
        label { "Workspace" input name="workspace" value=(selection.workspace); }
        button { "Show" }
    } };
    let main = html! {
        (ui::heading("Support tasks", "Customers who need a person, the most urgent first.", &workspace_form))
        @if listed.queues.is_empty() {
            (ui::empty(
                "No queues yet",
                "Add a task step to a journey to hand a customer to your team, for example for a call.",
                &html! { a.button href=(routes::JOURNEYS) { "View journeys" } },
            ))
        } @else { (content(&listed, selection, &visit)) }
    };
    Ok(Page::new(Section::Queues, "Support tasks", main))
}

fn content(listed: &ListQueuesResponse, selection: Selection<'_>, visit: &Visit) -> Html {
    let n_mine: u64 = listed.queues.values().map(|it| it.mine).sum();
    let shown = listed.queues.get(selection.queue);
    let n_open = shown.map_or(n_mine, |it| it.open);
    let n_shown = listed.tasks.len() as u64;
    html! {
        nav.queues aria-label="Queues" {
            a.card href=(selection.with("", true).url()) aria-current=[selection.is_mine.then_some("page")] {
                span.label { "Mine" } " " b { (count(n_mine)) } " " span.note { "claimed by you" }
            }
            @for (name, queue) in &listed.queues {
                a.card href=(selection.with(name, false).url())
                    aria-current=[(name == selection.queue).then_some("page")] {
                    span.label { (name) } " " b { (count(queue.open)) } " "
                    span.note {
                        @if queue.overdue > 0 { span.bad { (count(queue.overdue)) " overdue" } " · " }
                        @if queue.escalated > 0 { (count(queue.escalated)) " escalated · " }
                        (count(queue.claimed + queue.taken)) " claimed"
                    }
                }
            }
        }
        @if visit.user().is_none() { (name_form(selection)) }
        @if listed.is_partial {
            p.callout.warn { "The list may be incomplete: too many effects are pending to scan them all." }
        }
        @if !listed.tasks.is_empty() {
            h2 { @if selection.is_mine { "My tasks" } @else { "Tasks in " (selection.queue) } }
        } @else if selection.is_mine {
            (ui::empty("You have no tasks", "Open a queue and claim a task. It then appears here.", &html! {}))
        } @else {
            (ui::empty("No open tasks", "Everything in this queue is done.", &html! {}))
        }
        @for task in &listed.tasks { (task::card(task, &selection.fields(), visit)) }
        @if n_open > n_shown {
            p.quiet { "Showing the " (count(n_shown)) " most urgent of " (counted(n_open, "task")) "." }
        }
    }
}

/// Without authentication, only a name distinguishes one agent from another.
fn name_form(selection: Selection<'_>) -> Html {
    html! { form.callout.agent-name method="post" action=(routes::SET_USER_NAME) {
        span { "Enter your name, so that your team sees which tasks you have claimed." }
        input type="hidden" name="next" value=(selection.url());
        input name="name" aria-label="Your name" placeholder="Your name" autocomplete="name" required;
        button { "Save name" }
    } }
}

fn claim_request(sent: &Sent) -> TaskClaimRequest {
    TaskClaimRequest {
        id: sent.field("id").to_owned(),
        agent: Some(agent(&sent.visit)),
        replaces: sent.field("replaces").to_owned(),
    }
}

fn return_url(sent: &Sent) -> String {
    Selection::of(|name| sent.field(name)).url()
}

/// After a lost race, the list is shown again with the task's current state.
fn outcome<T>(sent: &Sent, result: Result<T, ClientError>, text: &str) -> Result<Done, Fault> {
    match result {
        Ok(_) => Ok(Done::success(return_url(sent), text)),
        Err(error) if error.is_retryable() => Err(error.into()),
        Err(error) => {
            let text = format!("Nothing was changed. {}", Fault::from(error).text());
            Ok(Done::failure(return_url(sent), text))
        }
    }
}

async fn claim(app: App, sent: Sent) -> Result<Done, Fault> {
    let result = app.client.claim_task(claim_request(&sent)).await;
    outcome(&sent, result, "The task is yours.")
}

async fn release(app: App, sent: Sent) -> Result<Done, Fault> {
    let result = app.client.release_task(claim_request(&sent)).await;
    outcome(&sent, result, "Task released. Anybody can claim it.")
}

/// A failure is a fault, which keeps the agent's input on the page.
async fn complete(app: App, sent: Sent) -> Result<Done, Fault> {
    let request = CompleteTaskRequest {
        id: sent.field("id").to_owned(),
        result_json: result_form::read(&sent)?.to_string(),
    };
    app.client.complete_task(request).await?;
    let text = "Task completed. Its journey continues.";
    Ok(Done::success(return_url(&sent), text))
}
