//! What runs for a customer now, and what each journey waits for.

use journey_client::wire::instance_wait::Kind;
use journey_client::wire::{
    GetCustomerJourneyMapResponse, Instance, InstanceProgress, ParkedCustomer,
};
use maud::{Html, html};

use crate::operations::bulk::Names;
use crate::widgets::condition::describe;
use crate::widgets::format::instant;
use crate::widgets::prose::prose;

pub(super) fn section(running: &GetCustomerJourneyMapResponse, names: &Names) -> Html {
    html! {
        h2 { "Active journeys" }
        @if running.instances.is_empty() {
            p { "This customer is not in any journey. See the journey history below." }
        } @else {
            div.scroll tabindex="0" { table.stacked {
                thead { tr { th { "Journey" } th { "Step" } th { "Waiting for" } th { "Until" } } }
                tbody { @for progress in &running.instances {
                    @if let Some(root) = &progress.instance {
                        (row(root, names, Some(progress)))
                    }
                    @for branch in &progress.branches { (row(branch, names, None)) }
                } }
            } }
            @if !running.next_page_token.is_empty() { p.quiet { "More instances are not shown." } }
        }
    }
}

fn row(instance: &Instance, names: &Names, progress: Option<&InstanceProgress>) -> Html {
    let step = (&*instance.journey, &*instance.step);
    html! { tr {
        th scope="row" {
            (names.journey_link(&instance.journey))
            @if !instance.key.is_empty() { br; span.quiet { "for " (instance.key) } }
        }
        td data-label="Step" {
            (names.step_link(step.0, step.1))
            span.quiet { " since " (instant(instance.step_entered_at.as_ref())) }
            @if let Some(progress) = progress { (super::progress::lines(step.0, progress, names)) }
        }
        td data-label="Waiting for" {
            @if instance.state == "parked" {
                span.bad { "Parked: " } (prose(&instance.parked_reason))
                br; span.quiet { "Retry it from the step's page." }
            } @else {
                (prose(&reason(instance)))
            }
        }
        @if instance.next_timer_at.is_some() {
            td data-label="Until" { (instant(instance.next_timer_at.as_ref())) }
        } @else { td {} }
    } }
}

/// The waits of an instance without their times, which have their own column.
fn reason(instance: &Instance) -> String {
    let waits = instance
        .waits
        .iter()
        .filter(|wait| wait.kind() != Kind::Timer);
    let texts = waits.map(|wait| match wait.text.strip_prefix("when ") {
        Some(condition) if wait.kind() == Kind::Condition => {
            format!("when {}", describe(condition))
        }
        _ if wait.kind() == Kind::DeferredMessage => "the send time of its message".to_owned(),
        _ => wait.text.clone(),
    });
    match texts.collect::<Vec<_>>().as_slice() {
        [] => "the end of the wait".to_owned(),
        texts => texts.join(" or "),
    }
}

/// A customer for whom nothing is decided until somebody says so.
pub(super) fn standstill(parked: &ParkedCustomer, may_change: bool) -> Html {
    let action = super::changes::address(&parked.workspace, &parked.customer_id, "release");
    html! {
        div.standstill {
            p {
                b.bad { "This customer is parked" } " since " (instant(parked.since.as_ref()))
                ": processing failed three times within a minute. Last error: " (parked.reason)
            }
            @if may_change {
                form method="post" action=(action) {
                    button.first { "Release customer" }
                }
            }
        }
    }
}
