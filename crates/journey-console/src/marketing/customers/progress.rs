//! The progress of one instance on the page of a customer: done and next steps, and milestones.

use journey_client::wire::InstanceProgress;
use journey_client::wire::eta::Estimate;
use journey_client::wire::step_progress::State;
use maud::{Html, html};

use crate::operations::bulk::Names;
use crate::widgets::format::instant;

/// Longer lists of steps are cut. The journey's diagram shows all steps.
const STEPS_LISTED_MAX: usize = 6;

/// The lines below the current step.
pub(super) fn lines(journey: &str, progress: &InstanceProgress, names: &Names) -> Html {
    let done = progress.steps.iter().filter(|it| it.state() == State::Done);
    let done = done.filter_map(|it| Some(it.step.as_ref()?.id.as_str()));
    let done: Vec<&str> = done.collect();
    let next: Vec<&str> = progress.next_steps.iter().map(String::as_str).collect();
    let mut milestones = progress.milestones.iter();
    let latest = milestones.rfind(|it| it.reached_at.is_some());
    html! {
        @if !done.is_empty() { div.quiet { "Done: " (steps(journey, &done, names)) } }
        @if !next.is_empty() || progress.can_complete {
            div.quiet {
                "Next: " (steps(journey, &next, names))
                @if progress.can_complete { @if !next.is_empty() { ", " } "end" }
            }
        }
        @if let Some(latest) = latest {
            div {
                span.tag.good { (latest.public_title) }
                @match progress.eta.as_ref().and_then(|it| it.estimate.as_ref()) {
                    Some(Estimate::At(at)) => { div { "ETA " (instant(Some(at))) } },
                    Some(Estimate::Date(date)) => { div { "ETA " (date) } },
                    None => {},
                }
            }
        }
    }
}

fn steps(journey: &str, ids: &[&str], names: &Names) -> Html {
    html! {
        @for (idx, id) in ids.iter().take(STEPS_LISTED_MAX).enumerate() {
            @if idx > 0 { ", " }
            (names.step_link(journey, id))
        }
        @if ids.len() > STEPS_LISTED_MAX { " and " (ids.len() - STEPS_LISTED_MAX) " more" }
    }
}
