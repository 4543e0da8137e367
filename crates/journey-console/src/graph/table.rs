//! The steps of a journey in order: all that its picture shows, for every reader.

use journey_client::wire::{JourneyGraph, JourneyStep, JourneyTransition};
use maud::{Markup, html};

use super::marks::Marks;
use super::sketch::{end_text, name_of};
use crate::format::count;

pub(super) fn steps(graph: &JourneyGraph, marks: &Marks) -> Markup {
    let has_counts = marks.has_counts();
    html! {
        div.scroll { table.steps.stacked {
            caption { "Step details" }
            thead { tr {
                th scope="col" { "Step" }
                th scope="col" { "Action" }
                @if has_counts {
                    th.n scope="col" { "Active" }
                    th.n scope="col" { "Entered" }
                }
                th scope="col" { "Next" }
            } }
            tbody { @for step in &graph.steps { tr {
                th scope="row" { (name(step, marks)) }
                td { span.tag { (step.kind) } " " (step.text) }
                @if has_counts {
                    @let mark = marks.of(&step.id).cloned().unwrap_or_default();
                    td.n data-label="Active" { (count(mark.now)) }
                    td.n data-label="Entered" { (count(mark.entered)) }
                }
                td { ul.ways { @for transition in &step.transitions {
                    li.quiet[transition.is_fallback] { (way(step, transition, marks)) }
                } } }
            } } }
        } }
        (all_along("Exit rules", &graph.exits))
        (all_along("Goals", &graph.goals))
    }
}

fn name(step: &JourneyStep, marks: &Marks) -> Markup {
    let mark = marks.of(&step.id);
    html! {
        @match mark {
            Some(mark) => a href=(mark.address) { (name_of(step)) },
            None => (name_of(step)),
        }
        @if !step.title.is_empty() { br; span.quiet { (step.id) } }
        @if let Some(trouble) = mark.and_then(|mark| mark.trouble.as_ref()) {
            br; span.bad { (trouble) }
        }
    }
}

fn way(step: &JourneyStep, transition: &JourneyTransition, marks: &Marks) -> Markup {
    html! {
        @if !transition.when.is_empty() { (transition.when) " → " }
        @if transition.to.is_empty() {
            (end_text(transition))
        } @else {
            b { (transition.to) }
            @if let Some(share) = marks.share(&step.id, &transition.to) {
                " " span.share title="Share of the customers who left this step" { (share) }
            }
        }
    }
}

/// What holds at every step.
fn all_along(title: &str, texts: &[String]) -> Markup {
    html! {
        @if !texts.is_empty() {
            p.along { b { (title) } @for text in texts { br; (text) } }
        }
    }
}
