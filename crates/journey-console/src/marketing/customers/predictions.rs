//! A customer's churn risk and lifetime value.

use journey_client::wire::CustomerPredictions;
use maud::{Html, html};

use crate::widgets::format::counted;

/// Empty unless a policy defines `purchases`.
pub(super) fn section(predictions: Option<&CustomerPredictions>) -> Html {
    let Some(it) = predictions else {
        return html! {};
    };
    html! {
        h2 { "Predictions" }
        @if it.unavailable.is_empty() {
            dl.facts {
                dt { "Churn risk" }
                dd {
                    b { (format!("{:.0}%", 100.0 * it.churn_risk())) }
                    " chance of no purchase within " (it.churn_after)
                }
                dt { "Expected purchases" }
                dd { (format!("{:.2} within {}", it.expected_purchases(), it.horizon)) }
                dt { "Expected value" }
                dd { (format!("{:.2} within {}", it.expected_value(), it.horizon)) }
                dt { "Lifetime value" }
                dd { b { (format!("{:.2}", it.lifetime_value())) } " with past purchases" }
            }
            p.quiet { "Based on " (counted(it.model_customers, "customer")) " with a purchase." }
        } @else { p { (it.unavailable) } }
    }
}
