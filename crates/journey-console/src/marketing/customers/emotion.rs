//! A customer's emotion scores as a chart, with the signal behind each point.

use journey_client::wire::CustomerEmotion;
use maud::{Html, html};

use crate::widgets::format::instant;

/// Each line has a pattern in addition to its color.
const LINES: [(&str, &str, &str); 4] = [
    ("valence", "var(--accent)", "none"),
    ("trust", "var(--good)", "8 3"),
    ("effort", "var(--bad)", "2 3"),
    ("urgency", "var(--warn)", "8 3 2 3"),
];

pub(super) fn section(care: Option<&CustomerEmotion>) -> Html {
    let has_data = |it: &&CustomerEmotion| {
        !it.curve.is_empty()
            || !it.intents.is_empty()
            || !it.risks.is_empty()
            || it.unscored_texts > 0
    };
    let Some(care) = care.filter(has_data) else {
        return html! {};
    };
    html! {
        section {
            h2 { "Emotion" }
            p {
                "Current state: " b { (care.feels) } "."
                @if !care.struggle.is_empty() { " " span.tag.warn { "struggling" } " " (care.struggle) "." }
            }
            @if care.unscored_texts > 0 {
                p.quiet { "Texts without a score in the last 3 days: " (care.unscored_texts) "." }
            }
            @if !care.curve.is_empty() { (curve(care)) }
            ol { @for point in &care.curve { li {
                (instant(point.at.as_ref())) " " (point.signal)
                span.quiet {
                    " from " (point.source)
                    @for (name, change) in point.change.iter().filter(|(_, it)| **it != 0.0) { (format!(", {name} {change:+.2}")) }
                }
            } } }
            @for (outcome, risk) in &care.risks { p { "Risk of " b { (outcome) } (format!(": {risk:.2}")) } }
            @for it in &care.intents { p { "Intent " b { (it.name) } (format!(" {:.2}, evidence: ", it.score)) (it.evidence.join(", ")) } }
        }
    }
}

/// Signals are evenly spaced regardless of their times, because most arrive in bursts.
fn curve(care: &CustomerEmotion) -> Html {
    let points: Vec<_> = care
        .curve
        .iter()
        .map(|it| &it.emotion)
        .chain([&care.emotion])
        .collect();
    let x = |at: usize| 24 + at * 280 / (points.len() - 1).max(1);
    let line = |name: &str| {
        let places = points.iter().enumerate().map(|(at, it)| {
            format!(
                "{},{:.0}",
                x(at),
                60.0 - 50.0 * it.get(name).unwrap_or(&0.0)
            )
        });
        places.collect::<Vec<_>>().join(" ")
    };
    html! {
        svg viewBox="0 0 320 145" width="100%" role="img" aria-label="Emotion scores after each signal in the list below" font-size="10" fill="currentColor" {
            @for (y, label) in [(10, "1"), (60, "0"), (110, "−1")] {
                line x1="24" x2="304" y1=(y) y2=(y) stroke="var(--line)" {}
                text x="16" y=(y + 3) text-anchor="end" { (label) }
            }
            @for at in (0..care.curve.len()).step_by(care.curve.len() / 8 + 1) { text x=(x(at)) y="123" text-anchor="middle" { (at + 1) } }
            text x="304" y="123" text-anchor="middle" { "now" }
            @for (at, (name, color, pattern)) in LINES.into_iter().enumerate() {
                g fill="none" stroke=(color) stroke-width="2" stroke-dasharray=(pattern) {
                    polyline points=(line(name)) {}
                    line x1=(24 + at * 72) x2=(44 + at * 72) y1="138" y2="138" {}
                }
                text x=(48 + at * 72) y="141" { (name) }
            }
        }
    }
}
