//! A diagram as SVG. Its links are in reading order: each step, then the edges that leave it.

use journey_edit::journey::Edge;
use maud::{Html, html};

use super::diagram::{Diagram, Step};
use super::layout::{Corner, Layout, Route, Size};
use super::marks::{EdgeMark, Mark};
use super::sketch::{Place, Sketch};
use crate::widgets::format::count;
use crate::widgets::ui::{Icon, icon};

/// The widths of the lines with the smallest and the largest flow, in tenths of a pixel.
const FLOW_WIDTHS: (u128, u128) = (15, 70);

pub(super) fn svg(sketch: &Sketch<'_>, layout: &Layout) -> Html {
    let Size { width, height } = layout.size;
    let Sketch { diagram, marks, .. } = sketch;
    let peak_flow = marks.edges.iter().filter_map(|it| it.flow).max();
    // The trigger is first, even if an unreachable step is to its left.
    let others = layout.reading_order.iter().copied().filter(|idx| *idx > 0);
    let places = [0].into_iter().chain(others);
    let places = places.map(|idx| (sketch.places[idx], layout.boxes[idx]));
    html! { div.diagram {
        label.zoom data-keep { input type="checkbox"; "Zoom to fit" }
        div.graph.scroll role="group" aria-label="Journey diagram" tabindex="0" {
            svg width=(width) height=(height) viewBox=(format!("0 0 {width} {height}")) {
                @for (idx, (edge, route)) in diagram.edges.iter().zip(&layout.lines).enumerate() {
                    (line(edge, route, &marks.of_edge(idx), peak_flow.unwrap_or(0)))
                }
                @for (place, corner) in places {
                    (framed(corner, sketch.size(place), &content(sketch, place)))
                    (labels(sketch, layout, place))
                }
            }
        }
    } }
}

/// Embeds HTML in the SVG, so that text wraps.
pub(super) fn framed(corner: Corner, size: Size, content: &Html) -> Html {
    html! {
        foreignObject x=(corner.x) y=(corner.y) width=(size.width) height=(size.height) {
            (content)
        }
    }
}

/// The icon of a step type on its color.
pub(crate) fn badge(kind: &str) -> Html {
    html! { span class={ "step-icon kind-" (kind) } { (icon(Icon::of_step(kind))) } }
}

fn line(edge: &Edge, route: &Route, mark: &EdgeMark, peak_flow: u64) -> Html {
    let (thin, thick) = FLOW_WIDTHS;
    let flow = mark.flow.filter(|flow| *flow > 0).map(u128::from);
    let tenths = flow.map(|flow| thin + (thick - thin) * flow / u128::from(peak_flow));
    let tenths = tenths.unwrap_or(thin);
    html! {
        g.way.fallback[edge.is_fallback].used[flow.is_some()].selected[mark.is_selected] {
            path d=(route.path) stroke-width={ (tenths / 10) "." (tenths % 10) } {}
            path.head d=(route.head) {}
        }
    }
}

/// The labels of the edges that leave a place.
fn labels(sketch: &Sketch<'_>, layout: &Layout, place: Place<'_>) -> Html {
    let step = match place {
        Place::Trigger => None,
        Place::Step(step) => Some(step.id.as_str()),
        Place::End(_) => return html! {},
    };
    html! { @for (idx, edge) in sketch.diagram.edges_from(step) {
        @let label = label(sketch.diagram, edge, &sketch.marks.of_edge(idx));
        (framed(layout.lines[idx].label, sketch.lines[idx].label, &label))
    } }
}

fn label(diagram: &Diagram, edge: &Edge, mark: &EdgeMark) -> Html {
    html! { div.edge {
        @if !edge.label.is_empty() { span.when title=(edge.label) { span.text { (edge.label) } } }
        @if let Some(flow) = mark.flow {
            span.volume title="Customers who took this path" {
                b { (count(flow)) }
                @if !mark.share.is_empty() { " · " (mark.share) }
            }
        }
        (add_link(diagram, edge, mark))
    } }
}

/// The "+" of an edge, if it has one.
pub(super) fn add_link(diagram: &Diagram, edge: &Edge, mark: &EdgeMark) -> Html {
    html! { @if let Some(url) = &mark.url {
        a.add-step href=(url) data-enhance data-from=[&edge.from] data-port=(edge.port)
            aria-current=[mark.is_selected.then_some("true")]
            aria-label={ "Add step after " (diagram.origin_of(edge)) } { (icon(Icon::Plus)) }
    } }
}

/// The texts of a step or the trigger.
struct Card<'d> {
    step: Option<&'d str>,
    kind: &'d str,
    kind_label: &'d str,
    /// The accessible name of its link.
    name: &'d str,
    title: &'d str,
    detail: &'d str,
}

impl<'d> Card<'d> {
    fn of(step: &'d Step) -> Self {
        Self {
            step: Some(&step.id),
            kind: step.kind,
            kind_label: &step.kind_label,
            name: &step.name,
            title: &step.name,
            detail: &step.detail,
        }
    }
}

fn content(sketch: &Sketch<'_>, place: Place<'_>) -> Html {
    let trigger_text;
    let card = match place {
        Place::End(edge) => {
            let text = sketch.diagram.target_of(edge);
            return html! {
                div.place.end.bad[sketch.diagram.is_dangling(edge)] data-end[edge.to.is_none()] {
                    (text)
                }
            };
        }
        Place::Step(step) => Card::of(step),
        Place::Trigger => {
            trigger_text = sketch.trigger_text();
            Card {
                step: None,
                kind: "trigger",
                kind_label: "Trigger",
                name: "Trigger",
                title: &trigger_text,
                detail: "",
            }
        }
    };
    node(&card, &sketch.marks.of(card.step), sketch.marks.is_canvas)
}

fn node(card: &Card<'_>, mark: &Mark, is_canvas: bool) -> Html {
    let tone = mark.trouble.as_ref();
    let tone = tone.map_or("", |it| if it.is_error { " bad" } else { " warn" });
    let class = format!("place node kind-{}{tone}", card.kind);
    let trouble = mark.trouble.as_ref().map_or("", |it| it.text.as_str());
    let mut tooltip = vec![card.kind_label, card.title, card.detail, trouble];
    tooltip.retain(|line| !line.is_empty());
    let tooltip = tooltip.join("\n");
    html! { div class=(class) title=(tooltip) {
        span.face {
            (badge(card.kind))
            span.words {
                span.type { (card.kind_label) @if !trouble.is_empty() { em { (trouble) } } }
                b.text { (card.title) }
                @if !card.detail.is_empty() { span.text { (card.detail) } }
            }
        }
        @if mark.has_counts() {
            span.counts {
                @if let Some(entered) = mark.entered { span { b { (count(entered)) } " entered" } }
                @if let Some(now) = mark.now { span { b { (count(now)) } " here now" } }
            }
        }
        @if !mark.rates.is_empty() {
            span.counts.rates { @for (name, rate) in &mark.rates { span {
                @if rate.ends_with('%') { b { (rate) } } @else { small { (rate) } }
                " " (name)
            } } }
        }
        // The link covers the card, and has a shorter name than the card's text.
        @if let Some(url) = &mark.url {
            a href=(url) aria-label=(card.name) autofocus[mark.has_focus]
                aria-current=[mark.is_selected.then_some("true")]
                data-enhance[is_canvas] data-step=[card.step] {}
        }
    } }
}
