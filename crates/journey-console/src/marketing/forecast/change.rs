//! The difference that a publish or an operation makes to the forecast.
//!
//! A review contains only a form with the request. The script posts it after the page has loaded,
//! so a slow or failed forecast never delays a review. The console stores nothing in between.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use axum::extract::State;
use journey_client::forecast::{Change, Forecast, Scenario};
use journey_client::wire::{Directive, ForecastRequest, SourceFile};
use maud::{Html, html};

use super::calendar::date_text;
use super::numbers::{
    PARKED_HINT, ROWS_MAX, SAMPLING_TIME_MAX, WEEK_DAYS, amount, basis, estimate_card, more,
    n_skipped, number, signed, workspace_name,
};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Sent;
use crate::widgets::prose::prose;
use crate::widgets::table::Table;
use crate::widgets::ui;

/// The period of a review's forecast.
const DAYS: u32 = 30;
/// The number of days that are listed as changing most.
const DAYS_LISTED_MAX: usize = 5;

/// The panel of a review that publishes documents. It repeats last week's events, because most edits
/// affect only the customers who enter later.
pub(crate) fn publish_panel(workspace: &str, files: Vec<SourceFile>) -> Html {
    deferred(&ForecastRequest {
        repeat_days: WEEK_DAYS,
        ..request_for(workspace, files, Vec::new())
    })
}

/// The panel of a review that acts on the current customers.
pub(crate) fn panel(workspace: &str, files: Vec<SourceFile>, directives: Vec<Directive>) -> Html {
    deferred(&request_for(workspace, files, directives))
}

fn request_for(
    workspace: &str,
    files: Vec<SourceFile>,
    directives: Vec<Directive>,
) -> ForecastRequest {
    ForecastRequest {
        workspace: workspace.to_owned(),
        days: DAYS,
        files,
        directives,
        ..Default::default()
    }
}

/// Contains a form, so it must not be placed inside another one.
fn deferred(request: &ForecastRequest) -> Html {
    let request = serde_json::to_string(request).unwrap_or_default();
    // Updates of the page keep the panel for as long as its request is the same.
    let id = format!("forecast-{:08x}", crc32fast::hash(request.as_bytes()));
    html! { section.panel.forecast id=(id) data-keep {
        h2 { "Forecast" }
        form method="post" action=(routes::FORECAST_CHANGE) data-load aria-live="polite" {
            input type="hidden" name="request" value=(request);
            p.quiet.needs-script { "Calculating. You do not have to wait." }
            button.no-script { "Show forecast" }
        }
    } }
}

pub(super) async fn show(State(app): State<App>, sent: Sent) -> Result<Html, Fault> {
    let request = serde_json::from_str::<ForecastRequest>(sent.field("request"));
    let mut request =
        request.map_err(|_| Fault::bad_request("The form is invalid. Reload the page."))?;
    sent.visit.time_zone().clone_into(&mut request.time_zone);
    let estimate = |request| app.client.estimate_forecast(request, SAMPLING_TIME_MAX);
    let mut forecast = estimate(request.clone()).await;
    // The archive may be turned off, or have too many events to repeat.
    if forecast.is_err() && std::mem::take(&mut request.repeat_days) > 0 {
        forecast = estimate(request.clone()).await;
    }
    let main = html! {
        h1 { "Forecast" }
        div #loaded { @match forecast {
            Ok(forecast) => {
                p.quiet {
                    "The change over " (request.days) " days in workspace “" (workspace_name(&request.workspace)) "”, "
                    @if request.repeat_days > 0 { "if customers repeat their last week." }
                    @else { "if no new events arrive. Entries by future events are not included." }
                }
                @if let Some(change) = &forecast.change { (difference(&forecast, change)) }
            }
            Err(error) => { p.quiet { "No forecast is available. " (prose(Fault::from(error).text())) } }
        } }
    };
    let page = Page::new(Section::Forecast, "Forecast", main);
    Ok(page.for_user(sent.visit.user()).into_html(None, true))
}

pub(super) fn difference(forecast: &Forecast, change: &Change) -> Html {
    let (before, after) = (&forecast.live, &change.changed);
    let days = forecast
        .dates
        .iter()
        .zip(before.days.iter().zip(&after.days));
    let days = days.map(|(date, (old, new))| (date, old.messages.value, new.messages.value));
    let mut days: Vec<_> = days.filter(|(_, old, new)| old != new).collect();
    days.sort_by_key(|(_, old, new)| Reverse(old.abs_diff(*new)));
    days.truncate(DAYS_LISTED_MAX);
    days.sort_unstable();
    let table = Table::of(&days)
        .plain("Days that change most", |(date, ..)| {
            date_text(date, "%a, %-d %b")
        })
        .number("Before", |(_, old, _)| number(*old))
        .number("After", |(.., new)| number(*new))
        .number("Change", |(_, old, new)| signed(new - old));
    let more_cost = after.cost - before.cost;
    let cost = html! { @if more_cost > 0.0 { "+" } (amount(more_cost)) };
    let more_skipped = n_skipped(after) - n_skipped(before);
    let more_parked = after.parked.values().sum::<i64>() - before.parked.values().sum::<i64>();
    html! {
        div.cards {
            (estimate_card("Change in messages", change.more_messages, signed))
            @if before.cost > 0.0 || after.cost > 0.0 { (ui::stat("Change in cost", &cost, &html! {})) }
            (estimate_card("Affected customers", change.affected_customers, number))
            @if more_skipped != 0 { (ui::stat("Change in skips", &signed(more_skipped), &html! { "All journeys" })) }
        }
        @if more_parked > 0 {
            p.callout.warn { "A step would fail and park " (number(more_parked)) " more instances. " (PARKED_HINT) }
        }
        (by_journey(before, after))
        @if !days.is_empty() { (table) }
        (basis(forecast))
    }
}

/// Shows which journeys gain and lose. Under a frequency cap, the totals can hide both.
fn by_journey(before: &Scenario, after: &Scenario) -> Html {
    let mut changes: BTreeMap<&str, (i64, i64)> = BTreeMap::new();
    for (scenario, sign) in [(before, -1), (after, 1)] {
        for (journey, volume) in &scenario.journeys {
            changes.entry(journey.as_str()).or_default().0 += sign * volume.messages;
        }
        for hold in &scenario.holds {
            changes.entry(hold.journey.as_str()).or_default().1 += sign * hold.skipped;
        }
    }
    let mut rows = Vec::from_iter(changes.into_iter().filter(|(_, it)| *it != (0, 0)));
    rows.sort_by_key(|(_, (messages, _))| Reverse(messages.unsigned_abs()));
    let table = Table::of(rows.iter().take(ROWS_MAX))
        .plain("Journey", |(journey, _)| journey)
        .number("Change in messages", |(_, (n, _))| signed(*n))
        .number("Change in skips", |(_, (_, n))| signed(*n));
    html! { @if !rows.is_empty() { (table) (more(rows.len())) } }
}
