//! Draws valence across steps or touchpoints. An unknown value has no point, so it cannot be
//! mistaken for a neutral one.

use journey_client::wire::AtlasJourney;
use maud::{Html, html};

use crate::operations::bulk::Names;
use crate::widgets::format::counted;

/// The height of a valence in an SVG without a `viewBox`.
pub(super) fn height(valence: f64) -> String {
    format!("{:.1}%", 50.0 - 44.0 * valence.clamp(-1.0, 1.0))
}

/// Points in the middle of equally wide columns. The line is dashed across unknown values.
pub(super) fn line(values: &[Option<f64>], radius: u32) -> Html {
    let across = |at: usize| format!("{:.2}%", (at as f64 + 0.5) * 100.0 / values.len() as f64);
    let known = values.iter().enumerate();
    let known: Vec<_> = known.filter_map(|(at, it)| Some((at, (*it)?))).collect();
    html! {
        @for ((from, before), (to, after)) in known.iter().zip(known.iter().skip(1)) {
            line.gap[to - from > 1] x1=(across(*from)) y1=(height(*before)) x2=(across(*to)) y2=(height(*after)) {}
        }
        @for (at, valence) in &known { circle cx=(across(*at)) cy=(height(*valence)) r=(radius) {} }
    }
}

/// A small curve that expands to the value at each step.
pub(super) fn of_journey(journey: &AtlasJourney, names: &Names) -> Html {
    let steps = &journey.emotional_curve;
    let values: Vec<_> = steps.iter().map(|step| step.valence).collect();
    let n_known = values.iter().flatten().count();
    if n_known == 0 {
        return html! { span.quiet { "Unknown" } };
    }
    html! {
        svg.curve.small aria-hidden="true" {
            line.axis x1="0" x2="100%" y1="50%" y2="50%" {}
            g.measured { (line(&values, 3)) }
        }
        details {
            summary.quiet { (n_known) " of " (counted(steps.len() as u64, "step")) }
            dl.facts { @for step in steps {
                dt { (names.step(&journey.id, &step.step)) }
                dd { @if let Some(valence) = step.valence {
                    (format!("{valence:+.2}")) span.quiet { ", " (counted(step.signals, "signal")) }
                } @else { span.quiet { "Unknown" } } }
            } }
        }
    }
}
