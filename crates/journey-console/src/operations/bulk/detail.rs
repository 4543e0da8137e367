//! The page of one operation, and its cancellation.

use journey_client::{directives_of, wire};
use journey_types::Verb;
use maud::{Html, html};

use super::list::{self, State};
use super::start::{Requester, name_field};
use super::{Names, Proposal, descriptions, url_of};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};
use crate::widgets::format::instant;
use crate::widgets::ui::{self, Icon, icon};

fn not_found() -> Fault {
    Fault::not_found("This operation does not exist, or is no longer retained.")
        .with_link("All operations", routes::OPERATIONS)
}

fn number_of(visit: &Visit) -> Result<u32, Fault> {
    visit.param("number").parse().map_err(|_| not_found())
}

pub(super) async fn find(app: &App, number: u32) -> Result<wire::Operation, Fault> {
    let request = wire::ListOperationsRequest {
        number,
        ..Default::default()
    };
    let listed = app.client.list_operations(request).await?.operations;
    let found = listed.into_iter().find(|it| it.number == number);
    found.ok_or_else(not_found)
}

/// Whether some customers may not have applied the operation yet. A pause extends a spread launch,
/// so such a launch can always be cancelled.
pub(super) fn can_cancel(verbs: &[&Verb], state: State) -> bool {
    let is_open = match state {
        State::Applying(_) | State::Spreading(_) => true,
        State::Done => verbs.iter().any(|it| it.lasts()),
        State::Cancelled | State::RevertedBy(_) => false,
    };
    is_open && !verbs.iter().any(|it| it.controls())
}

/// The operation in the path, its state, and the panels with its facts and its effect.
async fn load(app: &App, visit: &Visit) -> Result<(wire::Operation, State, Html), Fault> {
    let (operation, names) = futures::join!(find(app, number_of(visit)?), Names::load(app));
    let operation = operation?;
    let state = list::states(app, std::slice::from_ref(&operation)).await[0];
    let panels = html! {
        section.panel { (facts(&operation, state, &names)) }
        section.panel { (effect(&operation, state, &names)) }
    };
    Ok((operation, state, panels))
}

pub(super) async fn page(app: App, visit: Visit) -> Result<Page, Fault> {
    let (operation, state, panels) = load(&app, &visit).await?;
    let number = operation.number;
    let directives = directives_of(&operation);
    let verbs: Vec<_> = directives.iter().flatten().map(|it| &it.verb).collect();
    let can_revert = operation.reverted_by == 0 && !matches!(verbs[..], [Verb::Revert(_), ..]);
    let actions = html! { @if visit.may_post(routes::OPERATION_CANCEL) {
        @if can_cancel(&verbs, state) {
            a.button href=(routes::operation_cancel(&number.to_string())) { (icon(Icon::Close)) "Cancel" }
        }
        @if can_revert {
            a.button href=(Proposal::new("", Verb::Revert(number)).url()) { (icon(Icon::Undo)) "Revert" }
        }
    } };
    let title = format!("Operation {number}: {}", list::kind(&directives));
    let main = html! {
        p { a href=(routes::OPERATIONS) { "All operations" } }
        (ui::heading(&title, "", &actions))
        div.split {
            div.stack { (panels) }
            @if can_revert {
                section.panel { h2 { "If you revert it" } (descriptions::revertibility(verbs.iter().copied())) }
            }
        }
    };
    Ok(Page::new(Section::Operations, title, main).live())
}

fn facts(operation: &wire::Operation, state: State, names: &Names) -> Html {
    let by = |name: &str| html! { @if !name.is_empty() { " by " (name) } };
    html! { dl.facts {
        dt { "State" }
        dd {
            (state.render(operation.number))
            @if operation.customers_left > 0 {
                div.quiet { "About " (descriptions::customers(operation.customers_left)) " left to check." }
            }
        }
        dt { "Change" } dd { @for one in directives_of(operation) { (list::directive(one.as_ref(), names)) } }
        dt { "Requested" } dd { (instant(operation.at.as_ref())) (by(&operation.by)) }
        @if !operation.reason.is_empty() { dt { "Reason" } dd { (operation.reason) } }
        @if let Some(at) = &operation.cancelled_at {
            dt { "Cancelled" } dd { (instant(Some(at))) (by(&operation.cancelled_by)) }
        }
    } }
}

fn effect(operation: &wire::Operation, state: State, names: &Names) -> Html {
    let effect = operation.effect.clone().unwrap_or_default();
    let so_far = html! { @if matches!(state, State::Applying(_)) { " so far" } };
    html! {
        h2 { "Effect" }
        @if effect.people == 0 {
            p.quiet { "No individual customer was changed" (so_far) "." }
        } @else {
            p.result { b { (descriptions::customers(effect.people)) } " affected" (so_far) }
        }
        (descriptions::changes(&effect, names))
    }
}

pub(super) async fn cancellation(app: App, visit: Visit) -> Result<Page, Fault> {
    let (wire::Operation { number, .. }, _, panels) = load(&app, &visit).await?;
    let title = format!("Cancel operation {number}");
    let main = html! {
        (ui::heading(&title, "Nothing has changed yet.", &html! {}))
        div.split { div.stack {
            (panels)
            form #cancel .panel.fields method="post" data-keep {
                p {
                    "The operation stops for the customers that it has not reached yet. A spread launch "
                    "ends the journey for the customers whose first step has not started. All other "
                    "changes stay; to undo them too, revert the operation."
                }
                (name_field(&visit))
                div.actions {
                    button.danger { "Cancel operation" }
                    a.button href=(url_of(number)) { "Back" }
                }
            }
        } }
    };
    Ok(Page::new(Section::Operations, title, main).live())
}

pub(super) async fn cancel(app: App, sent: Sent) -> Result<Done, Fault> {
    let (number, by) = (number_of(&sent.visit)?, Requester::of(&sent).by);
    let request = wire::CancelOperationRequest { number, by };
    app.client.cancel_operation(request).await?;
    let text = format!("Operation {number} is cancelled.");
    Ok(Done::success(url_of(number), text))
}
