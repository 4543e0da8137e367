//! A process map as SVG: the most frequent events, each with its most frequent transition in and out.

use std::cmp::Reverse;

use journey_discovery::words::span;
use journey_discovery::{Map, Step};
use maud::{Html, html};
use tokio::time::timeout;

use super::layout::{Layout, Line, Shape, Size};
use super::layouts::Layouts;
use super::no_picture;
use super::picture::framed;
use crate::shell::limits::MAP_LAYOUT_WAIT_MAX;
use crate::widgets::format::{count, counted};

// In pixels.
const START: Size = Size {
    width: 120,
    height: 34,
};
const STEP: Size = Size {
    width: 220,
    height: 52,
};
const LABEL: Size = Size {
    width: 84,
    height: 17,
};
const LINE_WIDTH_MAX: u64 = 8;

/// How much of a map is drawn.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Detail {
    pub(crate) n_events: usize,
    /// The number of transitions in addition to the most frequent ones of each event.
    pub(crate) n_further: usize,
}

/// A transition between two boxes. Box 0 is the start of all cases.
#[derive(Debug, Clone, Copy)]
struct Flow {
    from: usize,
    to: usize,
    count: u64,
    median_ms: Option<u64>,
}

impl Layouts {
    pub(crate) async fn draw_lived(&self, map: &Map, detail: Detail) -> Html {
        let steps = steps(map, detail.n_events);
        if steps.is_empty() {
            return Html::default();
        }
        let flows = flows(map, &steps, detail.n_further);
        let line = |it: &Flow| Line {
            from: it.from,
            to: it.to,
            label: LABEL,
        };
        let shape = Shape {
            boxes: [START]
                .into_iter()
                .chain(steps.iter().map(|_| STEP))
                .collect(),
            lines: flows.iter().map(line).collect(),
        };
        match timeout(MAP_LAYOUT_WAIT_MAX, self.layout_of(shape)).await {
            Ok(Some(layout)) => svg(map, &steps, &flows, &layout),
            Ok(None) | Err(_) => {
                no_picture("The map is too large to draw. Move a slider to the left.")
            }
        }
    }
}

/// The events that occur in most cases, or in most cases that reach the goal, followed by the goal.
fn steps(map: &Map, n_events: usize) -> Vec<&Step> {
    let mut steps: Vec<&Step> = map.steps.iter().collect();
    let thousandths = |part: u64, whole: u64| 1_000 * part / whole.max(1);
    steps.sort_by_key(|it| {
        Reverse(thousandths(it.tally.cases, map.cases) + thousandths(it.reached, map.reached))
    });
    let goal_idx = steps
        .iter()
        .position(|it| map.goal.as_ref() == Some(&it.name));
    let goal = goal_idx.map(|idx| steps.remove(idx));
    steps.truncate(n_events);
    steps.extend(goal);
    steps
}

/// The most frequent transitions come last, because the layout follows those first.
fn flows(map: &Map, steps: &[&Step], n_further: usize) -> Vec<Flow> {
    let place = |name: &str| Some(1 + steps.iter().position(|it| it.name == name)?);
    let beginnings = (1..).zip(steps).map(|(to, step)| Flow {
        from: 0,
        to,
        count: step.began,
        median_ms: None,
    });
    let transitions = map.transitions.iter().filter_map(|it| {
        Some(Flow {
            from: place(&it.from)?,
            to: place(&it.to)?,
            count: it.count,
            median_ms: Some(it.wait.median_ms),
        })
    });
    let mut flows: Vec<Flow> = beginnings.chain(transitions).collect();
    flows.retain(|it| it.count > 0 && it.from != it.to);
    flows.sort_by_key(|it| Reverse(it.count));
    let (mut has_out, mut has_in) = (vec![false; steps.len() + 1], vec![false; steps.len() + 1]);
    let mut n_left = n_further;
    flows.retain(|it| {
        let is_strongest = !has_out[it.from] || !has_in[it.to];
        (has_out[it.from], has_in[it.to]) = (true, true);
        let is_further = !is_strongest && n_left > 0;
        n_left -= usize::from(is_further);
        is_strongest || is_further
    });
    flows.reverse();
    flows
}

fn svg(map: &Map, steps: &[&Step], flows: &[Flow], layout: &Layout) -> Html {
    let Size { width, height } = layout.size;
    let most = flows.last().map_or(1, |it| it.count);
    let routes = || flows.iter().zip(&layout.lines);
    html! {
        div.graph.scroll aria-hidden="true" tabindex="-1" {
            svg width=(width) height=(height) viewBox=(format!("0 0 {width} {height}")) {
                @for (flow, route) in routes() {
                    path.flow stroke-width=(1 + flow.count * (LINE_WIDTH_MAX - 1) / most) d=(route.path) {}
                    path.head d=(route.head) {}
                }
                @for (flow, route) in routes() {
                    (framed(route.label, LABEL, &html! { div.label {
                        b { (count(flow.count)) }
                        @if let Some(ms) = flow.median_ms { span { " " (span(ms)) } }
                    } }))
                }
                (framed(layout.boxes[0], START, &html! { div.place.entry { b { "start" } } }))
                @for (step, corner) in steps.iter().zip(&layout.boxes[1..]) {
                    (framed(*corner, STEP, &place(map, step)))
                }
            }
        }
    }
}

fn place(map: &Map, step: &Step) -> Html {
    let mut transitions = map.transitions.iter();
    let again = transitions.find(|it| it.from == step.name && it.to == step.name);
    html! { div.place.step.goal[map.goal.as_ref() == Some(&step.name)] title=(step.name) {
        span.title { b { (step.name) } @if let Some(again) = again { span { (counted(again.count, "repeat")) } } }
        span.counts {
            b { (counted(step.tally.cases, "case")) }
            @if step.gave_up.cases > 0 {
                span.bad[map.goal.is_some()] {
                    (count(step.gave_up.cases)) @if map.goal.is_some() { " dropped off" } @else { " ended" }
                }
            }
        }
    } }
}
