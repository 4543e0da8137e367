//! The page of a published broadcast: its state, its results and its controls.

use std::time::Duration;

use journey_client::Client;
use journey_client::broadcast::{self, ReasonKind, Results, State};
use journey_client::wire::{self, ControlJourneyRequest};
use journey_edit::broadcast::{Broadcast, id_of, name_of};
use journey_types::report::{Metric, Term};
use maud::{Html, html};

use super::audience::recipients;
use super::facts::{facts, tag};
use super::{address_of, edit, may_operate, settings_in};
use crate::editors::message_editor::preview::sentence;
use crate::marketing::journeys::report::{Rates, definitions, outcome_cards};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};
use crate::widgets::format::{count, counted, instant};
use crate::widgets::links;
use crate::widgets::prose;
use crate::widgets::table::Table;
use crate::widgets::ui::{has_content, heading};

/// Each refresh queries every partition five times.
const REFRESH_INTERVAL: Duration = Duration::from_secs(2);

/// The metrics whose names do not explain them.
const DEFINED: [Metric; 7] = [
    Metric::Sent,
    Metric::Opened,
    Metric::MachineOpened,
    Metric::Goals,
    Metric::Revenue,
    Metric::AttributedOrders,
    Metric::AttributedRevenue,
];

pub(super) async fn page(app: App, visit: Visit) -> Result<Page, Fault> {
    // Before the counts, which are complete only after the launch has finished.
    let listed = app.client.list_operations(Default::default()).await?;
    let (journey, settings, warnings) = read(&app.client, &visit).await?;
    let id = &settings.id;
    let (now, missing) = (jiff::Timestamp::now(), app.client.partitions_missing());
    let open_until = settings.open_until(broadcast::published_at(&journey));
    let state = State::of(&journey, &listed.operations, open_until, now, &missing);
    let has_results = journey.entered > 0 || state == State::Sent;
    let results = Results::read(&app.client, id).await?;
    let reasons = broadcast::reasons(&app.client, id).await?;
    let names = crate::operations::bulk::Names::load(&app).await;
    let rates = Rates::read(&app, id, Default::default()).await?;
    let unpublished = edit::unpublished(&app, id).await?;
    let actions = html! {
        @if results.sent > 0 && matches!(state, State::Sent | State::Stopped) {
            form method="post" action=(routes::broadcast_resend(name_of(id))) data-enhance {
                button { "Resend to non-openers" }
            }
        }
        (controls(&visit, id, state, journey.active > 0))
    };
    let main = html! {
        p { a href=(routes::BROADCASTS) { "All broadcasts" } }
        (heading(settings.display_name(), "", &actions))
        p #state { (tag(state)) " " span.quiet { (explanation(state, &journey, &settings)) } }
        div { @for draft in &unpublished { (edit::notice(draft, state)) } }
        div { (prose::warnings(&warnings)) @if has_results { (cards(&results, &rates, &settings)) (rates.links_panel()) } }
        div.halves {
            section.panel aria-label="Details" {
                h2 { "Details" }
                (facts(&settings, &names))
                @if state.is_editable() { (edit_buttons(id, journey.entered > 0)) }
                div.actions {
                    a.button href=(crate::marketing::messages::versions::address_of(id, if has_results { "sent" } else { "" })) { "View message" }
                    a.button href=(routes::journey_report(id)) { "Report" }
                    a.button href=(routes::journey(id)) { "Journey" }
                }
            }
            @if has_results { div.fields {
                @for kind in ReasonKind::ALL { (reasons_panel(kind, &kind.select(&reasons))) }
            } }
        }
        @if has_results { (definitions(&DEFINED, &[Term::MessageRate, Term::ConversionRate])) }
    };
    let page = Page::new(Section::Broadcasts, settings.display_name(), main);
    Ok(page.live_every(REFRESH_INTERVAL))
}

pub(super) async fn control(app: App, sent: Sent) -> Result<Done, Fault> {
    // The counts are not used, so an unavailable partition must not block a pause or a stop.
    let reader = app.client.clone().with_partial_results();
    let (journey, settings, _) = read(&reader, &sent.visit).await?;
    let (id, by) = (&settings.id, sent.visit.user().unwrap_or_default());
    let request = ControlJourneyRequest {
        id: id.clone(),
        by: by.to_owned(),
        ..Default::default()
    };
    let text = match sent.field("command") {
        "launch" if settings.schedule.is_none() => {
            // A condition that cannot be counted yet would select the wrong customers.
            recipients(&app, &settings, Duration::ZERO).await?;
            match broadcast::launch(&app.client, id, &settings.audience.expression(), by).await? {
                Some(_) => "The broadcast has started.",
                None => {
                    "Nothing was changed: the broadcast was already started, paused or stopped."
                }
            }
        }
        "pause" => {
            app.client.pause_journey(request).await?;
            "The broadcast is paused."
        }
        "resume" => {
            // A resume would also lift a stop.
            if journey.stopped.is_some() {
                return Err(Fault::conflict("The broadcast has been stopped."));
            }
            app.client.resume_journey(request).await?;
            "The broadcast continues."
        }
        "cancel" => {
            broadcast::cancel(&app.client, id, by).await?;
            "No further messages will be sent."
        }
        _ => {
            return Err(Fault::bad_request(
                "The form has no valid action. Reload the page.",
            ));
        }
    };
    Ok(Done::success(address_of(id), text))
}

/// The broadcast's journey, its settings and the node's warnings about it.
async fn read(
    client: &Client,
    visit: &Visit,
) -> Result<(wire::Journey, Broadcast, Vec<String>), Fault> {
    let id = id_of(visit.param("name"))?;
    let found = broadcast::get(client, &id).await?;
    let settings = settings_in(&found.source, &id).ok_or_else(|| {
        Fault::bad_request(edit::CUSTOM_JOURNEY).with_link("Open the journey", routes::journey(&id))
    })?;
    Ok((found.journey.unwrap_or_default(), settings, found.warnings))
}

fn explanation(state: State, journey: &wire::Journey, settings: &Broadcast) -> Html {
    let is_local = settings
        .schedule
        .as_ref()
        .is_some_and(|schedule| schedule.is_local);
    let published = instant(journey.published_at.as_ref());
    let pause_reason = journey.paused.as_ref().map_or("", |it| it.reason.as_str());
    html! { @match state {
        State::Ready => { "The broadcast is published, but sending has not started." }
        State::Scheduled => { "You can change the message, the time and the audience, or cancel." }
        State::Sending => {
            (counted(journey.active, "customer")) " in progress."
            @if is_local { " Further customers enter when their local time comes." }
            @if settings.spread.ms() > 0 { " Later batches wait for their turn." }
        }
        State::Paused => { "Nothing is sent until you resume. An edit reaches every message that has not left. " (pause_reason) }
        State::Sent => { "Confirmed " (published) "." }
        State::Cancelled => { "Nothing was sent." }
        State::Unknown => { "Messages may be waiting in an unavailable partition." }
        State::Stopped => {
            @if journey.active == 0 { "No further messages will be sent." } @else {
                (counted(journey.active, "customer")) " still in progress. If this number does not "
                "fall to zero, select Stop to withdraw the remaining messages."
            }
        }
    } }
}

fn edit_buttons(id: &str, has_started: bool) -> Html {
    html! { form.actions method="post" action=(routes::broadcast_edit(name_of(id))) {
        button.first name="step" value="message" { "Edit message" }
        @if !has_started {
            button name="step" value="schedule" { "Change time" }
            button name="step" value="audience" { "Change audience" }
        }
    } }
}

fn controls(visit: &Visit, id: &str, state: State, has_waiting: bool) -> Html {
    let may_operate = may_operate(visit);
    let action = address_of(id);
    let command = |value: &str, label: &str| {
        html! { form id=(value) method="post" action=(action) data-enhance {
            button name="command" value=(value) { (label) }
        } }
    };
    let cancel = match state {
        State::Ready | State::Scheduled => Some(("Cancel", "Cancel broadcast")),
        State::Sending | State::Paused | State::Unknown => Some(("Stop", "Stop broadcast")),
        // A stop of the journey can leave its running instances.
        State::Stopped if has_waiting => Some(("Stop", "Stop broadcast")),
        State::Sent | State::Cancelled | State::Stopped => None,
    };
    html! {
        form method="post" action=(routes::broadcast_duplicate(name_of(id))) data-enhance { button { "Duplicate" } }
        @if state == State::Ready && may_operate { (command("launch", "Send now")) }
        @if state == State::Sending { (command("pause", "Pause")) }
        @if state == State::Paused { (command("resume", "Resume")) }
        @if let Some((summary, label)) = cancel.filter(|_| may_operate) { details.confirmation {
            summary { (summary) }
            form.panel method="post" action=(action) data-enhance {
                p { "Customers who have not got the message yet will never get it." }
                button.danger name="command" value="cancel" { (label) }
            }
        } }
    }
}

fn cards(results: &Results, rates: &Rates, settings: &Broadcast) -> Html {
    let totals = &results.totals;
    let n_failed = totals.count(Metric::Failed);
    let unsent = html! {
        (count(totals.count(Metric::Suppressed))) " skipped"
        @if n_failed > 0 { ", " (count(n_failed)) " failed" }
    };
    let outcomes = outcome_cards(&settings.id, totals, settings.goal.is_some());
    html! {
        (rates.cards(&unsent))
        @if has_content(&outcomes) { div.cards { (outcomes) } }
    }
}

fn reasons_panel(kind: ReasonKind, reasons: &[&wire::ObstacleCount]) -> Html {
    let title = match kind {
        ReasonKind::Skip => "Skip reasons",
        _ if reasons.is_empty() => return html! {},
        ReasonKind::Failure => "Bounces and failures",
        ReasonKind::Delay => "Delays",
        ReasonKind::Notice => "Notices",
    };
    let table = Table::of(reasons)
        .plain("Reason", |reason| sentence(&reason.text))
        .text("Example", |reason| {
            html! { @if !reason.customer_id.is_empty() {
                (links::customer(&reason.workspace, &reason.customer_id))
            } }
        })
        .number("Customers", |reason| count(reason.count));
    html! { section.panel aria-label=(title) {
        h2 { (title) }
        @if reasons.is_empty() { p.quiet { "No message was skipped." } } @else { (table) }
    } }
}
