//! The forecast: a calendar of the messages that the current customers will get, and the
//! difference that a change makes to it.

mod calendar;
mod change;
mod numbers;

use axum::Router;
use axum::routing::post;
use journey_client::forecast::{Forecast, Scenario};
use journey_client::wire::ForecastRequest;
use journey_customer::kernel::describe_reason;
use maud::{Html, html};

pub(crate) use self::change::{panel, publish_panel};
use self::numbers::{
    PARKED_HINT, ROWS_MAX, SAMPLING_TIME_MAX, WEEK_DAYS, amount, basis, estimate_card, n_skipped,
    number, volumes, workspace_name,
};
use crate::operations::bulk::Names;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::view;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::links;
use crate::widgets::prose::prose;
use crate::widgets::table::Table;
use crate::widgets::ui;

/// The periods to choose from. The first is the default.
const DAYS: [(&str, &str); 4] = [
    ("30", "30 days"),
    ("7", "7 days"),
    ("14", "14 days"),
    ("90", "90 days"),
];

pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route(routes::FORECAST, view(show))
        .route(routes::FORECAST_CHANGE, post(change::show))
}

async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let period = DAYS.into_iter().find(|it| it.0 == visit.query("days"));
    let (days, _) = period.unwrap_or(DAYS[0]);
    let (workspace, repeats) = (visit.query("workspace"), visit.query("repeat") == "yes");
    let request = ForecastRequest {
        workspace: workspace.to_owned(),
        days: days.parse().unwrap_or_default(),
        time_zone: visit.time_zone().to_owned(),
        repeat_days: if repeats { WEEK_DAYS } else { 0 },
        ..Default::default()
    };
    let forecast = app.client.estimate_forecast(request, SAMPLING_TIME_MAX);
    let (forecast, names) = futures::join!(forecast, Names::load(&app));
    let subtitle = if repeats {
        "The messages that your customers get if they repeat their last week."
    } else {
        "The messages that your customers get if no new events arrive."
    };
    let main = html! {
        (ui::heading("Forecast", subtitle, &html! {}))
        form.inline action=(routes::FORECAST) {
            label { "Period " (ui::select("days", &DAYS, days)) }
            label { "Workspace " input name="workspace" value=(workspace) placeholder="default" size="12"; }
            label { input type="checkbox" name="repeat" value="yes" checked[repeats]; "Repeat last week" }
            button { "Show" }
        }
        @match forecast {
            Ok(forecast) => { (results(&forecast, &names, workspace_name(workspace))) }
            Err(error) => { p.callout.bad role="alert" { "The forecast failed. " (prose(Fault::from(error).text())) } }
        }
        p.hint { "Days are in the time zone " (visit.time_zone()) ". A forecast changes nothing and sends nothing." }
    };
    Ok(Page::new(Section::Forecast, "Forecast", main))
}

fn results(forecast: &Forecast, names: &Names, workspace: &str) -> Html {
    let live = &forecast.live;
    let cost_note =
        html! { @if live.cost <= 0.0 { "Set a channel's " code { "cost" } " in a policy." } };
    html! {
        div.cards {
            (estimate_card("Messages", live.messages, number))
            (estimate_card("Recipients", live.recipients, number))
            (ui::stat("Cost", &amount(live.cost), &cost_note))
            (ui::stat("Skipped messages", &number(n_skipped(live)), &html! {}))
        }
        (basis(forecast))
        @for (journey, n) in &live.parked { p.callout.warn {
            (names.journey_link(journey)) ": a step would fail and park " (number(*n)) " of its instances. " (PARKED_HINT)
        } }
        (calendar::calendar(forecast, names))
        div.halves {
            section.panel { h2 { "By journey" } (volumes("Journey", &live.journeys, &|id| names.journey_link(id))) }
            section.panel { h2 { "By channel" } (volumes("Channel", &live.channels, &|id| html! { (id) })) }
            section.panel { h2 { "Deferred and skipped" } (holds(live, names)) }
            section.panel { h2 { "Messages per customer" } (top_recipients(live, workspace, forecast.is_exact())) }
        }
    }
}

fn holds(live: &Scenario, names: &Names) -> Html {
    let table = Table::of(live.holds.iter().take(ROWS_MAX))
        .plain("Journey and reason", |it| {
            html! {
                (names.journey_link(&it.journey))
                div.sentence.quiet { (prose(&describe_reason(&it.reason))) }
            }
        })
        .number("Deferred", |it| number(it.deferred))
        .number("Skipped", |it| number(it.skipped));
    html! { @if live.holds.is_empty() {
        p.quiet { "No cap, quiet hours or other rule holds a message back." }
    } @else {
        (table)
        (numbers::more(live.holds.len()))
        p.hint { "One message can be deferred several times." }
    } }
}

fn top_recipients(live: &Scenario, workspace: &str, is_exact: bool) -> Html {
    let table = Table::of(live.customers_by_messages.iter().rev().take(ROWS_MAX))
        .number("Messages", |(n_messages, _)| n_messages)
        .number("Customers", |(_, n_customers)| number(*n_customers));
    html! { @if live.customers_by_messages.is_empty() {
        p.quiet { "No messages." }
    } @else {
        (table)
        (numbers::more(live.customers_by_messages.len()))
        @if !live.top_customers.is_empty() {
            h3 { "Top customers" @if !is_exact { " in the sample" } }
            p { @for (at, it) in live.top_customers.iter().enumerate() {
                @if at > 0 { ", " }
                (links::customer(workspace, &it.customer_id)) " (" (it.messages) ")"
            } }
        }
    } }
}

#[cfg(test)]
mod tests;
