//! Where boxes and the lines between them lie: knows sizes, no journeys.

mod direction;
mod path;

use layout::adt::dag::NodeHandle;
use layout::core::base::Orientation;
use layout::core::geometry::{Point, Position};
use layout::core::style::StyleAttr;
use layout::std_shapes::shapes::{Arrow, Element, ShapeKind};
use layout::topo::layout::VisualGraph;

use self::direction::downward;
use self::path::{Bounds, Paths};

/// Width and height, in pixels.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(super) struct Size {
    pub(super) width: u32,
    pub(super) height: u32,
}

/// What is to be laid out.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Shape {
    pub(super) boxes: Vec<Size>,
    pub(super) lines: Vec<Line>,
}

/// A line from one box to another, never to itself, by their indexes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Line {
    pub(super) from: usize,
    pub(super) to: usize,
    /// The room that its label takes, if it has one.
    pub(super) label: Option<Size>,
}

/// Where everything lies, in the order of the shape.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Layout {
    pub(super) size: Size,
    /// The upper left corner of each box.
    pub(super) boxes: Vec<Corner>,
    pub(super) lines: Vec<Route>,
}

/// Where something begins, in whole pixels.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Corner {
    pub(super) x: i32,
    pub(super) y: i32,
}

/// The way of a line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Route {
    /// As `d` of an SVG path, from its beginning to its end.
    pub(super) path: String,
    /// The head of its arrow, likewise.
    pub(super) head: String,
    /// Where its label lies, if it has one.
    pub(super) label: Corner,
}

const DOWN: Orientation = Orientation::TopToBottom;
/// What is left free between boxes, in pixels: enough to see where an arrow goes.
const GAP: f64 = 36.0;
/// The same around labels: they belong to their lines.
const LABEL_GAP: f64 = 14.0;

impl Layout {
    /// Lays out from top to bottom, the same way each time.
    pub(super) fn of(shape: &Shape) -> Self {
        let mut graph = VisualGraph::new(DOWN);
        // It would walk every path to look for loops, and each fork that joins again doubles them.
        graph.dag.set_validate(false);
        let boxes = shape.boxes.iter();
        let boxes: Vec<NodeHandle> = boxes.map(|size| add(&mut graph, *size, GAP)).collect();
        // Labels as the library knows them end in a panic where two of them are neighbours.
        let lines = shape.lines.iter();
        let labels = lines.map(|line| line.label.map(|size| add(&mut graph, size, LABEL_GAP)));
        let labels: Vec<Option<NodeHandle>> = labels.collect();
        let downward = downward(shape);
        for (i, is_up) in &downward {
            let Line { from, to, .. } = shape.lines[*i];
            let (upper, lower) = if *is_up { (to, from) } else { (from, to) };
            let stops = [Some(boxes[upper]), labels[*i], Some(boxes[lower])];
            let stops: Vec<NodeHandle> = stops.into_iter().flatten().collect();
            for ends in stops.windows(2) {
                let arrow = Arrow::simple_with_properties("", i.to_string());
                graph.add_edge(arrow, ends[0], ends[1]);
            }
        }
        let mut paths = Paths::of(shape.lines.len());
        graph.do_it(false, false, false, &mut paths);
        for (i, is_up) in downward {
            if let Some(label) = labels[i] {
                let (corner, end) = graph.pos(label).bbox(false);
                paths.lead_through(i, corner, end);
            }
            if is_up {
                paths.reverse(i);
            }
        }
        let mut bounds = Bounds::of(&paths);
        for node in boxes.iter().chain(labels.iter().flatten()) {
            let (corner, end) = graph.pos(*node).bbox(false);
            bounds.take(corner);
            bounds.take(end);
        }
        let place = |node: &NodeHandle| bounds.place(graph.pos(*node).bbox(false).0);
        let route = |(i, label): (usize, &Option<NodeHandle>)| Route {
            path: paths.line(i, &bounds),
            head: paths.head(i, &bounds),
            label: label.as_ref().map(place).unwrap_or_default(),
        };
        Self {
            size: bounds.size(),
            boxes: boxes.iter().map(place).collect(),
            lines: labels.iter().enumerate().map(route).collect(),
        }
    }
}

fn add(graph: &mut VisualGraph, size: Size, gap: f64) -> NodeHandle {
    let size = Point::new(f64::from(size.width), f64::from(size.height));
    let mut element = Element::create(ShapeKind::new_box(""), StyleAttr::simple(), DOWN, size);
    element.pos = Position::new(Point::zero(), size, Point::zero(), Point::splat(gap));
    graph.add_node(element)
}

#[cfg(test)]
mod tests;
