//! Routes the lines of a placed graph. A line runs vertically through each row and curves only
//! between rows, so it never crosses a box.

use layout::adt::dag::NodeHandle;
use layout::topo::layout::VisualGraph;

use super::{Corner, Route, Size};

// In pixels.
const MARGIN: i32 = 24;
const HEAD_LENGTH: i32 = 7;
const HEAD_HALF_WIDTH: i32 = 5;
/// The distance between lines that meet the same side of a box.
const PORT_DISTANCE: i32 = 22;

/// The boxes, labels and waypoints of a graph in whole pixels.
pub(super) struct Grid<'g> {
    graph: &'g VisualGraph,
    /// Nodes with a higher index are labels and waypoints.
    n_boxes: usize,
    cells: Vec<Cell>,
}

#[derive(Debug, Clone, Copy, Default)]
struct Cell {
    /// The horizontal center.
    x: i32,
    width: i32,
    top: i32,
    bottom: i32,
    row_top: i32,
    row_bottom: i32,
}

/// A vertical part of a line.
#[derive(Debug, Clone, Copy)]
struct Run {
    x: i32,
    from: i32,
    to: i32,
}

#[expect(
    clippy::cast_possible_truncation,
    reason = "a diagram is thousands of pixels wide, and the cast saturates"
)]
fn pixels(value: f64) -> i32 {
    value.round() as i32
}

impl<'g> Grid<'g> {
    pub(super) fn of(graph: &'g VisualGraph, n_boxes: usize) -> Self {
        let corners = || graph.iter_nodes().map(|node| graph.pos(node).bbox(false).0);
        let left = corners().map(|it| it.x).fold(f64::MAX, f64::min);
        let top = corners().map(|it| it.y).fold(f64::MAX, f64::min);
        let cell = |node| {
            let (corner, end) = graph.pos(node).bbox(false);
            Cell {
                x: MARGIN + pixels(f64::midpoint(corner.x, end.x) - left),
                width: pixels(end.x - corner.x),
                top: MARGIN + pixels(corner.y - top),
                bottom: MARGIN + pixels(end.y - top),
                ..Cell::default()
            }
        };
        let mut cells: Vec<Cell> = graph.iter_nodes().map(cell).collect();
        for row in graph.dag.ranks() {
            let idxs = || row.iter().map(NodeHandle::get_index);
            let row_top = idxs().map(|i| cells[i].top).min().unwrap_or(0);
            let row_bottom = idxs().map(|i| cells[i].bottom).max().unwrap_or(0);
            for i in idxs() {
                (cells[i].row_top, cells[i].row_bottom) = (row_top, row_bottom);
            }
        }
        Self {
            graph,
            n_boxes,
            cells,
        }
    }

    pub(super) fn size(&self) -> Size {
        let extent = |of: fn(&Cell) -> i32| {
            let most = self.cells.iter().map(of).max().unwrap_or(0);
            (most + MARGIN).unsigned_abs()
        };
        Size {
            width: extent(|cell| cell.x + cell.width / 2),
            height: extent(|cell| cell.bottom),
        }
    }

    pub(super) fn corner(&self, node: NodeHandle) -> Corner {
        let cell = self.cell(node);
        Corner {
            x: cell.x - cell.width / 2,
            y: cell.top,
        }
    }

    /// The route of the line that has this label.
    pub(super) fn route(&self, label: NodeHandle, is_upward: bool) -> Route {
        let upper = self.graph.preds(label)[0];
        let mut runs = vec![Run {
            x: self.port(upper, self.graph.succ(upper), label),
            from: self.cell(upper).bottom,
            to: self.cell(upper).row_bottom,
        }];
        let (mut previous, mut node) = (upper, label);
        while node.get_index() >= self.n_boxes {
            let cell = self.cell(node);
            runs.push(Run {
                x: cell.x,
                from: cell.row_top,
                to: cell.row_bottom,
            });
            (previous, node) = (node, self.graph.succ(node)[0]);
        }
        runs.push(Run {
            x: self.port(node, self.graph.preds(node), previous),
            from: self.cell(node).row_top,
            to: self.cell(node).top,
        });
        if is_upward {
            runs.reverse();
            for run in &mut runs {
                (run.from, run.to) = (run.to, run.from);
            }
        }
        let head = cut_head(&mut runs, if is_upward { -1 } else { 1 });
        Route {
            path: path(&runs),
            head,
            label: self.corner(label),
        }
    }

    fn cell(&self, node: NodeHandle) -> Cell {
        self.cells[node.get_index()]
    }

    /// Where the line through `neighbor` meets a box: beside the other lines of that side.
    fn port(&self, node: NodeHandle, neighbors: &[NodeHandle], neighbor: NodeHandle) -> i32 {
        let (cell, x) = (self.cell(node), self.cell(neighbor).x);
        let n_lines: i32 = neighbors.iter().map(|_| 1).sum();
        let sides = neighbors.iter().map(|it| (x - self.cell(*it).x).signum());
        let distance = PORT_DISTANCE.min(cell.width / (n_lines + 1));
        cell.x + sides.sum::<i32>() * distance / 2
    }
}

/// Shortens a line by its arrowhead, and returns the arrowhead. `direction` is 1 for downward.
fn cut_head(runs: &mut [Run], direction: i32) -> String {
    let Some(last) = runs.last_mut() else {
        return String::new();
    };
    let (x, tip) = (last.x, last.to);
    last.to -= direction * HEAD_LENGTH;
    if (last.to - last.from) * direction < 0 {
        last.from = last.to;
    }
    let (left, right) = (x - HEAD_HALF_WIDTH, x + HEAD_HALF_WIDTH);
    format!("M{x} {tip}L{left} {}H{right}Z", last.to)
}

fn path(runs: &[Run]) -> String {
    let mut path = String::new();
    let mut previous: Option<Run> = None;
    for &Run { x, from, to } in runs {
        match previous {
            None => path.push_str(&format!("M{x} {from}")),
            Some(previous) if previous.x == x => {}
            Some(previous) => {
                let (start, middle) = (previous.x, i32::midpoint(previous.to, from));
                let curve = format!("V{}C{start} {middle},{x} {middle},{x} {from}", previous.to);
                path.push_str(&curve);
            }
        }
        previous = Some(Run { x, from, to });
    }
    path.extend(previous.map(|last| format!("V{}", last.to)));
    path
}
