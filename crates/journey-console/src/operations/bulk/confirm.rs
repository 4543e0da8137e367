//! The confirmation of every operation: what it does, its dry run, and what a revert can undo.

use std::sync::Arc;

use axum::http::StatusCode;
use axum::response::Redirect;
use data_encoding::HEXLOWER;
use journey_client::directives_of;
use journey_types::{DirectiveText, Verb};
use maud::{Html, html};
use ring::rand::{SystemRandom, generate};

use super::count::{Count, Counts, PAGE_INTERVAL};
use super::start::{name_field, operation_id};
use super::{Action, Names, Proposal, descriptions, detail, url_of};
use crate::marketing::forecast;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::condition::describe;
use crate::widgets::format::count;
use crate::widgets::prose::{prose, warnings};
use crate::widgets::ui;

/// Gives the confirmation a URL of its own. Its key makes every submission the same operation.
pub(super) async fn open(visit: Visit) -> Result<Redirect, Fault> {
    let proposal = Proposal::of(&visit, None)?;
    let key = generate::<[u8; 12]>(&SystemRandom::new());
    let key = key.map_err(|_| Fault::bad_request("The system provides no random numbers."))?;
    let key = HEXLOWER.encode(&key.expose());
    Ok(Redirect::to(
        &proposal.url_at(&routes::operation_dry_run(&key)),
    ))
}

#[derive(Debug)]
pub(super) struct Confirmation {
    pub(super) proposal: Proposal,
    pub(super) url: String,
    /// The directives of the operation that the proposal reverts.
    pub(super) reverted: Vec<DirectiveText>,
    pub(super) count: Count,
    pub(super) error: Option<Fault>,
    pub(super) names: Names,
}

pub(super) async fn page(
    app: App,
    visit: Visit,
    counts: Arc<Counts<Count>>,
) -> Result<Page, Fault> {
    let (proposal, key) = (Proposal::of(&visit, None)?, visit.param("key"));
    let mut reverted = Vec::new();
    if let Verb::Revert(number) = proposal.verb {
        let operation = detail::find(&app, number).await?;
        reverted.extend(directives_of(&operation).into_iter().flatten());
    }
    let (shared, is_new) = counts.get(&operation_id(&proposal, key));
    let mut count = shared.lock().await;
    let error = if is_new && proposal.is_urgent() {
        None
    } else {
        count.advance(&app.client, &proposal).await.err()
    };
    let confirmation = Confirmation {
        url: proposal.url_at(&routes::operation_dry_run(key)),
        proposal,
        reverted,
        count: count.clone(),
        error: error.map(Fault::from),
        names: Names::load(&app).await,
    };
    drop(count);
    let main = confirmation.main(&visit);
    let page = Page::new(Section::Operations, confirmation.title(), main);
    Ok(match &confirmation.error {
        None if !confirmation.count.is_complete => page.live_every(PAGE_INTERVAL),
        Some(error) if error.status() == StatusCode::SERVICE_UNAVAILABLE => page.live(),
        None | Some(_) => page,
    })
}

impl Confirmation {
    fn title(&self) -> String {
        if let Verb::Revert(number) = self.proposal.verb {
            return format!("Revert operation {number}");
        }
        let journey = self.names.journey(&self.proposal.journey);
        format!("{}: {journey}", descriptions::label(&self.proposal.verb))
    }

    /// Whether the node has rejected the directive itself, so that starting it would fail too.
    fn is_rejected(&self) -> bool {
        let error = self.error.as_ref();
        error.is_some_and(|it| {
            ![StatusCode::SERVICE_UNAVAILABLE, StatusCode::FORBIDDEN].contains(&it.status())
        })
    }

    pub(super) fn main(&self, visit: &Visit) -> Html {
        let verb = &self.proposal.verb;
        let is_revert = matches!(verb, Verb::Revert(_));
        let undone = self.reverted.iter().map(|it| &it.verb);
        html! {
            (ui::heading(&self.title(), "Nothing has changed yet.", &html! {}))
            div.split.operation-review {
                div.stack {
                    section.panel { (self.summary(visit)) }
                    section.panel #dry-run { h2 { "Dry run" } (self.dry_run()) }
                }
                section.panel {
                    h2 { @if is_revert { "What a revert does" } @else { "If you revert it later" } }
                    (descriptions::revertibility(undone.chain((!is_revert).then_some(verb))))
                }
                @if !self.is_rejected() { (self.form(visit)) (self.forecast()) }
            }
        }
    }

    /// It comes after the form, so that its result does not move the button.
    fn forecast(&self) -> Html {
        let reverted = self.reverted.first().map(|it| &it.journey);
        let journey = reverted.unwrap_or(&self.proposal.journey);
        let directives = vec![self.proposal.to_wire()];
        forecast::panel(self.names.workspace(journey), Vec::new(), directives)
    }

    fn summary(&self, visit: &Visit) -> Html {
        let (proposal, names) = (&self.proposal, &self.names);
        let action = Action::of(&proposal.verb).filter(|it| *it != Action::Promote);
        html! {
            div.panel-title {
                h2 { "Operation" }
                @if let Some(action) = action.filter(|_| visit.may_get(routes::JOURNEY_OPERATION)) {
                    a href=(proposal.url_at(&action.form_url(&proposal.journey))) { "Change options" }
                }
            }
            dl.facts {
                @for directive in &self.reverted {
                    dt { "Reverts" }
                    dd { (names.journey_link(&directive.journey)) ": " (descriptions::directive(directive, names)) }
                }
                @if !proposal.journey.is_empty() {
                    dt { "Journey" } dd { (names.journey_link(&proposal.journey)) }
                    dt { "Change" }
                    dd.sentence {
                        (descriptions::verb(&proposal.directive(), names))
                        @if proposal.skips_pending { ", and skip the pending entries" }
                    }
                    dt { "Customers" } dd { (self.audience()) }
                }
            }
            p.quiet { (descriptions::consequence(&proposal.verb)) }
        }
    }

    fn audience(&self) -> Html {
        let proposal = &self.proposal;
        let is_launch = matches!(proposal.verb, Verb::Launch { .. });
        html! {
            @if !proposal.has_filter() {
                @if is_launch { b { "Everybody" } } @else { "All customers in the journey" }
            }
            @if !proposal.step.is_empty() {
                div { "At step “" (self.names.step(&proposal.journey, &proposal.step)) "”" }
            }
            @if !proposal.segment.is_empty() { div { "In segment " (self.names.segment_link(&proposal.segment)) } }
            @if !proposal.condition.is_empty() { div { "Where " (describe(&proposal.condition)) } }
        }
    }

    fn dry_run(&self) -> Html {
        let effect = &self.count.effect;
        html! {
            @match &self.error {
                Some(error) if self.is_rejected() => {
                    p.callout.bad role="alert" { "This operation is not possible. " (prose(error.text())) }
                }
                Some(error) if error.status() == StatusCode::FORBIDDEN => {
                    p.callout.warn { "A dry run needs the operator role." }
                }
                Some(error) => {
                    p.callout.warn { "The count is interrupted, and will be retried. " (prose(error.text())) }
                }
                None if self.count.is_complete => { (self.result()) }
                None => { (self.progress()) }
            }
            (crate::editors::risks::callout(&effect.risks))
            (warnings(&effect.warnings))
            (descriptions::changes(effect, &self.names))
        }
    }

    fn result(&self) -> Html {
        let (effect, verb) = (&self.count.effect, &self.proposal.verb);
        html! {
            @if let Some(n) = self.count.n_inside {
                p.result { b { (descriptions::customers(n)) } " in the journey" }
            } @else if effect.people > 0 {
                p.result { b { (descriptions::customers(effect.people)) } " would be affected" }
            } @else if verb.controls() {
                p { "The operation applies to the journey as a whole. It changes no individual customer now." }
            } @else {
                p.callout.warn {
                    "No customers would be affected. Check the options and filters. "
                    (descriptions::customers(effect.customers)) " checked."
                }
            }
        }
    }

    fn progress(&self) -> Html {
        let effect = &self.count.effect;
        let total = self.count.n_total.filter(|total| *total > effect.customers);
        html! {
            p.result {
                @if effect.customers == 0 { "Counting…" } @else {
                    span.tag.warn { "Partial count" } " At least "
                    b { (descriptions::customers(effect.people)) } " would be affected"
                }
            }
            progress.wide aria-label="Customers checked" value=[total.map(|_| effect.customers)] max=[total] {}
            p.quiet {
                @if effect.customers > 0 {
                    (count(effect.customers))
                    @if let Some(total) = total { " of " (count(total)) } " customers checked. "
                }
                "You do not have to wait for the count. "
                a.no-script href=(self.url) { "Continue counting" }
            }
        }
    }

    /// Live updates keep the form, so typing is not interrupted.
    fn form(&self, visit: &Visit) -> Html {
        let verb = &self.proposal.verb;
        let ends_journey = matches!(verb, Verb::Stop { ends_running: true });
        let back = if let Verb::Revert(number) = verb {
            url_of(*number)
        } else {
            routes::journey(&self.proposal.journey)
        };
        let reason = html! { input name="reason" maxlength="250" autocomplete="off"; };
        html! { form #confirm .panel.fields method="post" action=(self.url) data-keep {
            div.row {
                (ui::field("Reason", "Optional. Recorded in the audit log.", &reason))
                (name_field(visit))
            }
            div.actions {
                button.first[!ends_journey].danger[ends_journey] { (descriptions::label(verb)) " now" }
                a.button href=(back) { "Back" }
            }
        } }
    }
}
