//! Positions boxes and the lines between them. This module knows sizes, not journeys.

mod direction;
mod path;

use layout::adt::dag::NodeHandle;
use layout::core::base::Orientation;
use layout::core::geometry::{Point, Position};
use layout::core::style::StyleAttr;
use layout::std_shapes::shapes::{Arrow, Element, ShapeKind};
use layout::topo::layout::VisualGraph;
use layout::topo::optimizer::EdgeCrossOptimizer;
use layout::topo::placer::Placer;

use self::direction::downward;
use self::path::Grid;

/// Width and height, in pixels.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(super) struct Size {
    pub(super) width: u32,
    pub(super) height: u32,
}

/// The input of a layout.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Shape {
    pub(super) boxes: Vec<Size>,
    pub(super) lines: Vec<Line>,
}

/// A line between two different boxes, which are given by index.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Line {
    pub(super) from: usize,
    pub(super) to: usize,
    /// The space for its label.
    pub(super) label: Size,
}

/// The positions, in the order of the shape.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Layout {
    pub(super) size: Size,
    pub(super) boxes: Vec<Corner>,
    /// The indexes of the boxes, row by row from left to right.
    pub(super) reading_order: Vec<usize>,
    pub(super) lines: Vec<Route>,
}

/// An upper left corner, in pixels.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Corner {
    pub(super) x: i32,
    pub(super) y: i32,
}

/// The course of a line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Route {
    /// The `d` of an SVG path.
    pub(super) path: String,
    /// The `d` of its arrowhead.
    pub(super) head: String,
    pub(super) label: Corner,
}

const DOWN: Orientation = Orientation::TopToBottom;
/// The free space around a box, in pixels. Half of it is on each side.
const GAP: f64 = 32.0;
/// The additional vertical space for the curves of a line that forks or joins.
const CURVE_GAP: f64 = 44.0;
/// The space that a line takes in a row that it only passes.
const WAYPOINT: Size = Size {
    width: 16,
    height: 1,
};

impl Layout {
    /// Lays out from top to bottom. The same shape always gives the same layout.
    pub(super) fn of(shape: &Shape) -> Self {
        let mut graph = VisualGraph::new(DOWN);
        // Validation walks every path, and each fork that joins again doubles their number.
        graph.dag.set_validate(false);
        for size in &shape.boxes {
            graph.add_node(element(*size, GAP));
        }
        // Labels are boxes too, because the library panics on two adjacent labels of its own.
        let mut labels = Vec::new();
        for line in &shape.lines {
            let lines = shape.lines.iter();
            let n_sharing = lines.filter(|it| it.from == line.from || it.to == line.to);
            let gap = if n_sharing.count() > 1 {
                CURVE_GAP
            } else {
                0.0
            };
            labels.push(graph.add_node(element(line.label, gap)));
        }
        let mut is_upward = vec![false; shape.lines.len()];
        for (i, is_up) in downward(shape) {
            let Line { from, to, .. } = shape.lines[i];
            let (upper, lower) = if is_up { (to, from) } else { (from, to) };
            graph.add_edge(Arrow::simple(""), NodeHandle::new(upper), labels[i]);
            graph.add_edge(Arrow::simple(""), labels[i], NodeHandle::new(lower));
            is_upward[i] = is_up;
        }
        place(&mut graph);
        let grid = Grid::of(&graph, shape.boxes.len());
        let route = |(label, is_up): (&NodeHandle, bool)| grid.route(*label, is_up);
        let boxes = (0..shape.boxes.len()).map(NodeHandle::new);
        let nodes = graph
            .dag
            .ranks()
            .iter()
            .flatten()
            .map(NodeHandle::get_index);
        Self {
            size: grid.size(),
            reading_order: nodes.filter(|idx| *idx < shape.boxes.len()).collect(),
            boxes: boxes.map(|node| grid.corner(node)).collect(),
            lines: labels.iter().zip(is_upward).map(route).collect(),
        }
    }
}

/// Assigns rows and coordinates. Each label is in the row below its upper box.
fn place(graph: &mut VisualGraph) {
    graph.to_valid_dag();
    graph.split_long_edges(true);
    for node in graph.iter_nodes() {
        // The library would shift its own waypoints into diagonals.
        if graph.is_connector(node) {
            *graph.element_mut(node) = element(WAYPOINT, 0.0);
        }
    }
    // Branches stay in their listed order from left to right, unless that adds crossings.
    let mut order = vec![usize::MAX; graph.num_nodes()];
    let mut pending: Vec<NodeHandle> = graph.dag.row(0).iter().rev().copied().collect();
    let mut n_visited = 0;
    while let Some(node) = pending.pop() {
        if order[node.get_index()] == usize::MAX {
            order[node.get_index()] = n_visited;
            n_visited += 1;
            pending.extend(graph.succ(node).iter().rev());
        }
    }
    for row in graph.dag.ranks_mut() {
        row.sort_by_key(|node| order[node.get_index()]);
    }
    EdgeCrossOptimizer::new(&mut graph.dag).optimize();
    Placer::new(graph).layout(false);
    center_joins(graph);
}

/// Centers a box that is alone in its row below its lines, and moves all lower rows with it. The
/// library aligns it with one of the lines.
fn center_joins(graph: &mut VisualGraph) {
    let mut shift = 0.0;
    for row in graph.dag.ranks().clone() {
        if let [only] = row[..]
            && !graph.preds(only).is_empty()
        {
            let x = |node: &NodeHandle| graph.pos(*node).center().x;
            let above = || graph.preds(only).iter().map(x);
            let (left, right) = (
                above().fold(f64::MAX, f64::min),
                above().fold(f64::MIN, f64::max),
            );
            shift = f64::midpoint(left, right) - x(&only);
        }
        for node in row {
            graph.pos_mut(node).translate(Point::new(shift, 0.0));
        }
    }
}

fn element(size: Size, vertical_gap: f64) -> Element {
    let size = Point::new(f64::from(size.width), f64::from(size.height));
    let mut element = Element::create(ShapeKind::new_box(""), StyleAttr::simple(), DOWN, size);
    let halo = Point::new(GAP, vertical_gap);
    element.pos = Position::new(Point::zero(), size, Point::zero(), halo);
    element
}

#[cfg(test)]
mod tests;
