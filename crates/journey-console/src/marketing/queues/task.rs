//! One task: the customer's name and contact, the briefing, and the agent's actions.

use journey_client::wire::Task;
use maud::{Html, html};

use super::result_form;
use crate::routes;
use crate::shell::address::encoded;
use crate::shell::visit::Visit;
use crate::widgets::format::instant;
use crate::widgets::links;

/// `list` has the query fields of the page, starting with the workspace.
pub(super) fn card(task: &Task, list: &[(&str, &str); 3], visit: &Visit) -> Html {
    let [(_, workspace), ..] = *list;
    let name = match task.customer_name.as_str() {
        "" => task.customer_id.as_str(),
        name => name,
    };
    let is_mine = task.claim.as_ref().is_some_and(|it| it.is_mine);
    html! { article.panel.task.mine[is_mine].overdue[task.overdue] id={ "task-" (encoded(&task.id)) } aria-label=(name) {
        div.about {
            h3 { a href=(routes::customer(workspace, &task.customer_id)) { (name) } }
            (contact(task))
            p {
                b { (task.step) } " · " (links::titled_journey(&task.journey, &task.journey_title))
            }
            p.quiet {
                "In " (task.queue) " since " (instant(task.created_at.as_ref()))
                @if task.due_at.is_some() { " · due " (instant(task.due_at.as_ref())) }
            }
            @if !task.lines.is_empty() { ul { @for line in &task.lines { li { (line) } } } }
        }
        div.work {
            (tags(task))
            @if !task.taken && visit.may_post(routes::TASK_COMPLETE) { (actions(task, list, is_mine)) }
        }
    } }
}

fn contact(task: &Task) -> Html {
    let is_dialed = |it: &char| it.is_ascii_digit() || *it == '+';
    let number: String = task.phone.chars().filter(is_dialed).collect();
    html! { p.contact {
        @if !task.email.is_empty() {
            a href={ "mailto:" (encoded(&task.email).replace("%40", "@")) } { (task.email) }
        }
        @if !task.phone.is_empty() { a href={ "tel:" (number) } { (task.phone) } }
        @if task.email.is_empty() && task.phone.is_empty() { span.quiet { "No email address or phone number" } }
    } }
}

fn tags(task: &Task) -> Html {
    html! { div.actions {
        @if task.overdue { span.tag.bad { "Overdue" } }
        @if task.escalated { span.tag.warn { "Escalated" } }
        @if task.is_paused { span.tag.warn { "Paused" } }
        @if task.taken { span.tag { "With a worker" } }
        @match &task.claim {
            Some(claim) if claim.is_mine => { span.tag.good { "Claimed by you" } }
            Some(claim) => {
                span.tag { "Claimed by " (claim.agent_name) }
                small.quiet { (instant(claim.claimed_at.as_ref())) }
            }
            None => {}
        }
    } }
}

fn actions(task: &Task, list: &[(&str, &str)], is_mine: bool) -> Html {
    let hidden = html! {
        input type="hidden" name="id" value=(task.id);
        @for (name, value) in list { input type="hidden" name=(name) value=(value); }
    };
    let result = html! { form.fields method="post" action=(routes::TASK_COMPLETE) data-enhance {
        (hidden)
        (result_form::fields(&task.result_fields))
        div.actions {
            button.first disabled[task.is_paused] { "Complete" }
            @if is_mine { button formaction=(routes::TASK_RELEASE) formnovalidate { "Release" } }
        }
    } };
    html! {
        @if is_mine { (result) } @else {
            form method="post" action=(routes::TASK_CLAIM) data-enhance {
                (hidden)
                @if let Some(claim) = &task.claim {
                    input type="hidden" name="replaces" value=(claim.agent_id);
                    button { "Take over" }
                } @else { button.first { "Claim" } }
            }
            @if task.claim.is_none() { details { summary { "Complete without claiming" } (result) } }
        }
    }
}
