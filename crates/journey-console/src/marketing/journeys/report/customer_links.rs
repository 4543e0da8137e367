//! Links from the numbers of a report to their customers.

use journey_client::overview::Totals;
use journey_types::report::{Dimension, Metric};
use maud::{Html, html};

use super::tables::total;
use crate::routes;
use crate::shell::address::with_query;
use crate::widgets::format::share;

/// Selects all journeys.
pub(super) const ALL: &str = "*";

/// The URL of the customers behind a number. `customers::CustomerFilter` reads its parameters.
pub(super) fn customers_url(journey: &str, metric: &str, filter: &[(Dimension, &str)]) -> String {
    let mut url = with_query(
        routes::RECIPIENTS,
        &[("sent_by", journey), ("metric", metric)],
    );
    for (dimension, label) in filter {
        url = with_query(url, &[(&format!("sent_{dimension}"), label)]);
    }
    url
}

/// A total that links to its customers.
pub(crate) fn linked_total(journey: &str, metric: Metric, totals: &Totals) -> Html {
    let listed = if metric == Metric::TotalRevenue {
        Metric::Orders
    } else if metric == Metric::AttributedRevenue {
        Metric::AttributedOrders
    } else {
        metric
    };
    let text = total(metric, totals.get(metric));
    html! { @if totals.get(metric).values().all(|value| *value == 0) { (text) } @else {
        a href=(customers_url(journey, listed.as_str(), &[])) { (text) }
    } }
}

/// The conversion rate of each goal. Goals share their entries, so their rates do not add up.
pub(super) fn conversion_rates(journey: &str, totals: &Totals) -> Html {
    let n_entries = totals.count(Metric::Entered);
    let goals = totals.by_goal.iter().filter(|_| n_entries > 0);
    html! { @for (idx, (goal, n_conversions)) in goals.enumerate() {
        @if idx > 0 { br; }
        @if totals.by_goal.len() > 1 {
            a href=(customers_url(journey, Metric::Goals.as_str(), &[(Dimension::Goal, goal)])) { (goal) } ": "
        }
        (share(*n_conversions, n_entries)) " of entries"
    } }
}
