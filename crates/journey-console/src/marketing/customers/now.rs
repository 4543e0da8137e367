//! A customer's running instances, with their steps and waits.

use journey_client::wire::instance_wait::Kind;
use journey_client::wire::{
    GetCustomerJourneyMapResponse, Instance, InstanceProgress, ParkedCustomer,
};
use maud::{Html, html};

use crate::operations::bulk::Names;
use crate::routes;
use crate::widgets::condition::describe;
use crate::widgets::format::instant;
use crate::widgets::prose::prose;
use crate::widgets::table::Table;

pub(super) fn section(running: &GetCustomerJourneyMapResponse, names: &Names) -> Html {
    let rows = running.instances.iter().flat_map(|progress| {
        let root = progress.instance.iter().map(move |it| (it, Some(progress)));
        root.chain(progress.branches.iter().map(|it| (it, None)))
    });
    html! {
        h2 { "Active journeys" }
        @if running.instances.is_empty() {
            p { "This customer is not in any journey. See the journey history below." }
        } @else {
            (Table::of(rows)
                .key("Journey", |(it, _)| html! {
                    (names.journey_link(&it.journey))
                    @if !it.key.is_empty() { br; span.quiet { "for " (it.key) } }
                })
                .text("Step", |(it, progress)| step(it, progress, names))
                .text("Waiting for", |(it, _)| waiting_for(it))
                .text("Until", |(it, _)| instant(it.next_timer_at.as_ref())))
            @if !running.next_page_token.is_empty() { p.quiet { "More instances are not shown." } }
        }
    }
}

fn step(instance: &Instance, progress: Option<&InstanceProgress>, names: &Names) -> Html {
    html! {
        (names.step_link(&instance.journey, &instance.step))
        span.quiet { " since " (instant(instance.step_entered_at.as_ref())) }
        @if let Some(progress) = progress { (super::progress::lines(&instance.journey, progress, names)) }
    }
}

fn waiting_for(instance: &Instance) -> Html {
    html! { @if instance.state == "parked" {
        span.bad { "Parked: " } (prose(&instance.parked_reason))
        br; span.quiet { "An operator can retry it from the step's page." }
    } @else { (prose(&reason(instance))) } }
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

/// A parked customer's events are not processed until a user releases the customer.
pub(super) fn parked_notice(parked: &ParkedCustomer) -> Html {
    let action = routes::customer_release(&parked.workspace, &parked.customer_id);
    html! {
        div.standstill {
            p {
                b.bad { "This customer is parked" } " since " (instant(parked.since.as_ref()))
                ": processing failed three times within a minute. Last error: " (parked.reason)
            }
            form method="post" action=(action) { button.first { "Release customer" } }
        }
    }
}
