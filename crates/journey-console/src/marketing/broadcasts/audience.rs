//! The audience step, and the count of the recipients.

use std::collections::BTreeSet;
use std::iter::once;
use std::time::Duration;

use axum::extract::State;
use journey_client::review::exclusions;
use journey_client::wire::{CountAudienceRequest, CountAudienceResponse};
use journey_edit::broadcast::{Audience, Broadcast};
use journey_model::SERVICE_PURPOSE;
use journey_types::WorkspaceId;
use maud::{Html, html};

use super::create::{NAME_HINT, title_of};
use super::wizard::{self, Step, Wizard};
use crate::operations::bulk::Names;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::page::Page;
use crate::shell::visit::{Sent, Visit};
use crate::widgets::condition::{self, Scope};
use crate::widgets::format;
use crate::widgets::prose::prose;
use crate::widgets::table::Table;
use crate::widgets::ui::{field, select};

/// The scan for a count that follows the user's input. A larger audience is extrapolated.
const LIVE_COUNT_TIME_MAX: Duration = Duration::from_millis(500);

pub(super) async fn page(app: App, visit: Visit) -> Result<Page, Fault> {
    let wizard = Wizard::open(&app, &visit).await?;
    let broadcast = &wizard.broadcast;
    let suggestions = condition::suggestions(&app).await;
    let counted = recipients(&app, broadcast, LIVE_COUNT_TIME_MAX).await;
    let names = Names::load(&app).await;
    let chosen = &broadcast.audience.segments;
    let segments: BTreeSet<&String> = suggestions.segments.iter().chain(chosen).collect();
    let catalog = app.published.compiled(&app.client).await?.catalog;
    let workspace = WorkspaceId::new(&broadcast.workspace).ok();
    let mut purposes = Vec::from_iter(catalog.around(workspace.as_ref()).topics.sendable());
    purposes.push((SERVICE_PURPOSE, "service (never for marketing)"));
    let expression = &broadcast.audience.condition;
    let fields = html! {
        (field("Name", NAME_HINT, &html! { input name="name" value=(broadcast.display_name()) required; }))
        fieldset {
            legend { "Segments" }
            div.segment-choices { @for segment in &segments { label {
                input type="checkbox" name="segment" value=(segment) checked[chosen.contains(segment)];
                (names.segment(segment))
            } } }
            small.hint {
                @if segments.is_empty() {
                    "There are no segments yet, so the audience starts from all customers."
                } @else {
                    "Members of any selected segment. Select none to start from all customers."
                }
            }
        }
        (condition::builder("condition", "Only customers who match", expression, Scope::Customer, &suggestions))
        (field(
            "Purpose",
            "Only customers who have consented to this purpose get the message.",
            &select("purpose", &purposes, &broadcast.purpose),
        ))
    };
    let body = html! {
        form #audience .split method="post" action=(wizard.url(Step::Audience)) data-autosave
            data-preview=(routes::wizard_count(&wizard.draft.id)) data-target="recipients" {
            (wizard.fieldset(Step::Audience, &fields))
            section.panel aria-label="Recipients" {
                div #recipients role="status" { (breakdown(broadcast, counted.as_ref())) }
            }
        }
        (condition::datalists(&suggestions))
    };
    Ok(wizard.page(Step::Audience, &visit, &body))
}

pub(super) async fn save(app: App, sent: Sent) -> Result<Done, Fault> {
    let change = |broadcast: &mut Broadcast| {
        title_of(&sent)?.clone_into(&mut broadcast.title);
        apply(broadcast, &sent)
    };
    wizard::save(&app, &sent, Step::Audience, change).await
}

/// Counts the audience in the form without saving it.
pub(super) async fn count(State(app): State<App>, sent: Sent) -> Result<Html, Fault> {
    let mut broadcast = Wizard::open(&app, &sent.visit).await?.broadcast;
    apply(&mut broadcast, &sent)?;
    let counted = recipients(&app, &broadcast, LIVE_COUNT_TIME_MAX).await;
    Ok(breakdown(&broadcast, counted.as_ref()))
}

fn apply(broadcast: &mut Broadcast, sent: &Sent) -> Result<(), Fault> {
    broadcast.purpose = match sent.field("purpose") {
        "" => return Err(Fault::bad_request("Choose a purpose.")),
        purpose => purpose.to_owned(),
    };
    broadcast.audience = Audience {
        segments: sent.all("segment").map(str::to_owned).collect(),
        condition: condition::read(sent, "condition")?,
    };
    Ok(())
}

pub(super) async fn recipients(
    app: &App,
    broadcast: &Broadcast,
    time_max: Duration,
) -> Result<CountAudienceResponse, Fault> {
    let request = CountAudienceRequest {
        workspace: broadcast.workspace.clone(),
        condition: broadcast.audience.expression(),
        purpose: broadcast.purpose.clone(),
        channels: broadcast.channels.clone(),
        deduplicate: true,
        ..Default::default()
    };
    Ok(app.client.estimate_audience(request, time_max).await?)
}

/// The count before a review, which does not depend on the message.
pub(super) fn breakdown(
    broadcast: &Broadcast,
    counted: Result<&CountAudienceResponse, &Fault>,
) -> Html {
    match counted {
        Ok(counts) => recipient_table(broadcast, counts, "before exclusions and frequency caps"),
        Err(fault) => html! { p.callout.bad { (prose(fault.text())) } },
    }
}

/// The number of recipients with a remark, and why the rest of the audience gets nothing.
pub(super) fn recipient_table(
    broadcast: &Broadcast,
    counts: &CountAudienceResponse,
    remark: &str,
) -> Html {
    let reasons = exclusions(counts);
    let reasons = reasons.iter().map(|reason| (reason.label, reason.count));
    let table = Table::of(once(("In the audience", counts.matching)).chain(reasons))
        .key("Group", |(label, _)| label)
        .number("Customers", |(_, n_customers)| format::count(n_customers));
    html! { div.recipients {
        p {
            b { @if counts.progress < 1.0 { "About " } (format::counted(counts.reachable, "recipient")) }
            span.quiet { (remark) }
        }
        (table)
        @if broadcast.purpose == SERVICE_PURPOSE {
            p.callout.warn {
                "A service message also reaches customers who have unsubscribed, and has no "
                "unsubscribe link. Do not use it for marketing."
            }
        }
        @if counts.scanned == 0 {
            p.callout { "There are no customers yet. " a href=(routes::IMPORT) { "Import a list" } "." }
        } @else if counts.matching > 0 && counts.no_consent == counts.matching {
            p.callout.warn {
                "Nobody in this audience has opted in to “" (broadcast.purpose) "”. Choose another "
                "purpose, or " a href=(routes::IMPORT) { "import their consent" } "."
            }
        }
        @if counts.failed > 0 {
            p.hint {
                (format::counted(counts.failed, "customer"))
                " left out, because the condition cannot be evaluated for them."
            }
        }
    } }
}
