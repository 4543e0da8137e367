//! The safeguards that a publish or a revert removes or loosens.

use journey_client::wire;
use maud::{Html, html};

use crate::widgets::links;
use crate::widgets::prose::prose;

/// Journeys that an entry links to. A shared rule can affect hundreds.
const JOURNEYS_NAMED_MAX: usize = 10;

/// A warning that lists the risks; empty if there is none.
pub(crate) fn callout(risks: &[wire::PublishRisk]) -> Html {
    html! { @if !risks.is_empty() { div.callout.warn {
        p { strong { "This change removes or loosens safeguards" } }
        ul { @for risk in risks { li {
            div.sentence { (prose(&risk.description)) }
            @if !risk.journeys.is_empty() { div {
                "Affects "
                @for (i, journey) in risk.journeys.iter().take(JOURNEYS_NAMED_MAX).enumerate() {
                    @if i > 0 { ", " } (links::journey(journey))
                }
                @let n_more = (risk.journey_count as usize).saturating_sub(JOURNEYS_NAMED_MAX);
                @if n_more > 0 { " and " (n_more) " more" }
            } }
        } } }
    } } }
}
