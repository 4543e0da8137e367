//! The days of a forecast in weeks, shaded by volume. A day opens its details as a popover, which
//! needs neither a script nor a second forecast.

use jiff::civil::Date;
use journey_client::forecast::{Day, Forecast};
use maud::{Html, html};

use super::numbers::{amount, margin, number, volumes};
use crate::operations::bulk::Names;

const WEEKDAYS: [&str; 7] = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"];
/// The number of shades that `insights.css` has for days with messages.
const SHADES: u64 = 4;

/// Formats a date of the API with a `strftime` pattern.
pub(super) fn date_text(date: &str, pattern: &str) -> String {
    let parsed = date.parse::<Date>();
    parsed.map_or_else(|_| date.to_owned(), |it| it.strftime(pattern).to_string())
}

pub(super) fn calendar(forecast: &Forecast, names: &Names) -> Html {
    let first = forecast
        .dates
        .first()
        .and_then(|it| it.parse::<Date>().ok());
    let n_blank = first.map_or(0, |it| it.weekday().to_monday_zero_offset());
    let days = || forecast.dates.iter().zip(&forecast.live.days);
    let volume = |day: &Day| day.messages.value.unsigned_abs();
    let peak = days().map(|(_, day)| volume(day)).max().unwrap_or(0).max(1);
    html! { section.panel aria-label="Messages per day" {
        div.calendar {
            @for weekday in WEEKDAYS { span.quiet aria-hidden="true" { (weekday) } }
            @for _ in 0..n_blank { span {} }
            @for (date, day) in days() {
                button class={ "shade-" ((volume(day) * SHADES).div_ceil(peak)) } popovertarget={ "day-" (date) } {
                    span { (date_text(date, "%-d %b")) }
                    b { (number(day.messages.value)) span.visually-hidden { " messages" } }
                    @if day.cost > 0.0 { small { "Cost " (amount(day.cost)) } }
                }
            }
        }
        p.hint { "Messages per day. Select a day for its journeys and channels." }
        @for (date, day) in days() { (details(date, day, names)) }
    } }
}

fn details(date: &str, day: &Day, names: &Names) -> Html {
    let id = format!("day-{date}");
    html! { div.day id=(id) popover {
        div.panel-title {
            h2 { (date_text(date, "%A, %-d %B %Y")) }
            button popovertarget=(id) popovertargetaction="hide" { "Close" }
        }
        p { "Messages: " b { (number(day.messages.value)) } " " (margin(day.messages)) }
        @if day.messages.value > 0 {
            (volumes("Journey", &day.journeys, &|id| names.journey_link(id)))
            (volumes("Channel", &day.channels, &|id| html! { (id) }))
        }
    } }
}
