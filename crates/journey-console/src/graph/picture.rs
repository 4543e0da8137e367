//! A journey as SVG. Readers of screens are led past it, to the table that says the same.

use journey_client::wire::{JourneyStep, JourneyTransition};
use maud::{Markup, html};

use super::layout::{Corner, Layout, Route, Size};
use super::marks::{Mark, Marks};
use super::sketch::{Place, Sketch, Way, end_text, name_of};
use crate::format::count;

pub(super) fn svg(sketch: &Sketch<'_>, layout: &Layout, marks: &Marks) -> Markup {
    let shape = sketch.shape();
    let Size { width, height } = layout.size;
    let ways = || sketch.ways.iter().zip(&layout.lines);
    let labels = ways().zip(&shape.lines);
    let places = sketch.places.iter().zip(&layout.boxes).zip(&shape.boxes);
    html! {
        div.graph.scroll aria-hidden="true" tabindex="-1" {
            svg width=(width) height=(height) viewBox=(format!("0 0 {width} {height}")) {
                @for (way, route) in ways() { (line(way, route)) }
                @for ((way, route), line) in labels {
                    @if let Some(size) = line.label {
                        (framed(route.label, size, &label(sketch, way, marks)))
                    }
                }
                @for ((place, corner), size) in places {
                    (framed(*corner, *size, &content(place, marks)))
                    @if let Some(trouble) = trouble_at(place, marks) {
                        (framed(above(*corner), Size { height: TROUBLE_HEIGHT, ..*size }, &trouble))
                    }
                }
            }
        }
    }
}

/// What goes wrong at a step stands on its upper edge, in pixels.
const TROUBLE_HEIGHT: u32 = 20;

fn above(corner: Corner) -> Corner {
    let y = corner.y - TROUBLE_HEIGHT.cast_signed() / 2;
    Corner { y, ..corner }
}

/// HTML in the picture: its texts break and are cut as the reader's letters need it.
pub(super) fn framed(corner: Corner, size: Size, content: &Markup) -> Markup {
    html! {
        foreignObject x=(corner.x) y=(corner.y) width=(size.width) height=(size.height) {
            (content)
        }
    }
}

fn line(way: &Way<'_>, route: &Route) -> Markup {
    let is_fallback = way
        .transition
        .is_some_and(|transition| transition.is_fallback);
    html! {
        path.way.fallback[is_fallback] d=(route.path) {}
        path.head d=(route.head) {}
    }
}

fn label(sketch: &Sketch<'_>, way: &Way<'_>, marks: &Marks) -> Markup {
    let share = match (&sketch.places[way.from], &sketch.places[way.to]) {
        (Place::Step(from), Place::Step(to)) => marks.share(&from.id, &to.id),
        _ => None,
    };
    html! {
        div.label title=(way.label()) {
            span { (way.label()) }
            @if let Some(share) = share { " " b { (share) } }
        }
    }
}

fn content(place: &Place<'_>, marks: &Marks) -> Markup {
    match place {
        Place::Entry(text) => html! { div.place.entry title=(text) { span.text { (text) } } },
        Place::End(transition) => end(transition),
        Place::Step(step) => match marks.of(&step.id) {
            None => html! { div.place.step title=(step.text) { (inside(step, None)) } },
            // The keyboard gets there by the table.
            Some(mark) => html! {
                a.place.step.bad[mark.trouble.is_some()]
                    href=(mark.address) tabindex="-1" title=(step.text) {
                    (inside(step, Some(mark)))
                }
            },
        },
    }
}

fn end(transition: &JourneyTransition) -> Markup {
    html! {
        div.place.end title=(transition.when) {
            span.text {
                @if !transition.when.is_empty() { (transition.when) " → " }
                b { (end_text(transition)) }
            }
        }
    }
}

fn inside(step: &JourneyStep, mark: Option<&Mark>) -> Markup {
    html! {
        span.title { b { (name_of(step)) } span { (step.kind) } }
        span.text { (step.text) }
        @if let Some(mark) = mark {
            span.counts { b { (count(mark.now)) " active" } span { (count(mark.entered)) " entered" } }
        }
    }
}

fn trouble_at(place: &Place<'_>, marks: &Marks) -> Option<Markup> {
    let Place::Step(step) = place else {
        return None;
    };
    let trouble = marks.of(&step.id)?.trouble.as_ref()?;
    Some(html! { div.mark { span title=(trouble) { (trouble) } } })
}
