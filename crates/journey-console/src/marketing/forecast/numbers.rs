//! The numbers of a forecast as text, cards and tables.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use journey_client::forecast::{Estimate, Forecast, Scenario, Volume};
use maud::{Html, html};

use crate::widgets::format::{count, counted};
use crate::widgets::prose::prose;
use crate::widgets::table::Table;
use crate::widgets::ui;

/// After this time, no further customers are sampled, so that a result arrives within seconds.
pub(super) const SAMPLING_TIME_MAX: Duration = Duration::from_secs(3);
/// The days of events that "Repeat last week" repeats.
pub(super) const WEEK_DAYS: u32 = 7;
/// The usual cause of instances that are parked in a forecast, but not in reality.
pub(super) const PARKED_HINT: &str = "In a forecast, calls and tasks return no real result.";
/// Maximum number of rows in a table. A page has two tables for each day.
pub(super) const ROWS_MAX: usize = 12;

pub(super) const fn workspace_name(workspace: &str) -> &str {
    if workspace.is_empty() {
        "default"
    } else {
        workspace
    }
}

pub(super) fn n_skipped(scenario: &Scenario) -> i64 {
    scenario.holds.iter().map(|it| it.skipped).sum()
}

/// `1,200`, `−3`.
pub(super) fn number(n: i64) -> String {
    let sign = if n < 0 { "−" } else { "" };
    format!("{sign}{}", count(n.unsigned_abs()))
}

/// `+1,200`, `−3`, `0`.
pub(super) fn signed(n: i64) -> String {
    format!("{}{}", if n > 0 { "+" } else { "" }, number(n))
}

/// `1,200.50`. The policy gives costs no currency.
#[expect(clippy::cast_possible_truncation, reason = "the cast saturates")]
pub(super) fn amount(cost: f64) -> String {
    let cents = (cost * 100.0).round() as i64;
    let (sign, cents) = (if cents < 0 { "−" } else { "" }, cents.unsigned_abs());
    format!("{sign}{}.{:02}", count(cents / 100), cents % 100)
}

/// `± 40`, or nothing for an exact number.
pub(super) fn margin(estimate: Estimate) -> Html {
    html! { @if estimate.margin > 0 { "± " (number(estimate.margin)) } }
}

pub(super) fn estimate_card(label: &str, estimate: Estimate, text: fn(i64) -> String) -> Html {
    ui::stat(label, &text(estimate.value), &margin(estimate))
}

/// The sample size of the forecast, and its limitations.
pub(super) fn basis(forecast: &Forecast) -> Html {
    let customers = counted(forecast.sampled_customers, "customer");
    html! { p.hint {
        @if forecast.is_exact() { "Computed for all customers (" (count(forecast.sampled_customers)) ")." } @else {
            "Estimated from a sample of " (customers) (format!(" ({:.1} %). ", forecast.sampled_share * 100.0))
            "± is the 95 % margin of error. A sample can miss a small audience."
        }
        @for note in &forecast.notes { " " span.sentence { (prose(note.trim_end_matches('.'))) "." } }
    } }
}

/// The largest volumes first.
pub(super) fn volumes(
    heading: &str,
    volumes: &BTreeMap<String, Volume>,
    name: &dyn Fn(&str) -> Html,
) -> Html {
    let mut rows: Vec<_> = volumes.iter().collect();
    rows.sort_by_key(|(_, volume)| Reverse(volume.messages));
    let has_cost = volumes.values().any(|it| it.cost > 0.0);
    let table = Table::of(rows.iter().take(ROWS_MAX))
        .plain(heading, |(id, _)| name(id))
        .number("Messages", |(_, it)| number(it.messages))
        .when(has_cost, |table| {
            table.number("Cost", |(_, it)| amount(it.cost))
        });
    html! { @if rows.is_empty() { p.quiet { "No messages." } } @else { (table) (more(rows.len())) } }
}

/// Reports the rows that a table omits.
pub(super) fn more(n_rows: usize) -> Html {
    html! { @if n_rows > ROWS_MAX {
        p.hint { (n_rows - ROWS_MAX) " more in " code { "journeyctl forecast -o json" } "." }
    } }
}
