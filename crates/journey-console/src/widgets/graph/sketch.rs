//! The boxes and lines of a diagram, with the space that their texts need.

use journey_edit::journey::Edge;

use super::diagram::{Diagram, Step};
use super::layout::{Line, Shape, Size};
use super::marks::Marks;
use crate::shell::limits::{PLACES_DRAWN_MAX, STEPS_DRAWN_MAX};

/// Boxes and lines. The lines are in the order of the diagram's edges.
#[derive(Debug)]
pub(super) struct Sketch<'d> {
    pub(super) diagram: &'d Diagram,
    pub(super) marks: &'d Marks,
    pub(super) places: Vec<Place<'d>>,
    pub(super) lines: Vec<Line>,
}

/// The content of a box.
#[derive(Debug, Clone, Copy)]
pub(super) enum Place<'d> {
    Trigger,
    Step(&'d Step),
    /// The target of an edge that leads to no other step. Each has a box of its own, because lines
    /// to a shared box would cross the others.
    End(&'d Edge),
}

// Sizes in pixels, which match `canvas.css`. Text that needs more space than estimated is cut.
const STEP_WIDTH: u32 = 248;
/// The width of a step without its icon and padding.
const TEXT_WIDTH: u32 = 178;
const LABEL_WIDTH_MAX: u32 = 216;
const LINE_HEIGHT: u32 = 18;
const PADDING: u32 = 22;
const COUNTS_HEIGHT: u32 = 27;
const RATES_HEIGHT: u32 = 41;
const END_HEIGHT: u32 = 26;
const LETTER_WIDTH: u32 = 7;
/// The "+" of an edge, or its count.
const EDGE_MARK_HEIGHT: u32 = 24;
/// Fits `1,000,000 · 100 %`.
const FLOW_WIDTH: u32 = 124;
/// The table has the whole text.
const LINES_MAX: u32 = 3;

impl<'d> Sketch<'d> {
    pub(super) fn of(diagram: &'d Diagram, marks: &'d Marks) -> Self {
        let mut places = vec![Place::Trigger];
        places.extend(diagram.steps.iter().map(Place::Step));
        let box_of = |id: Option<&str>| {
            let mut steps = diagram.steps.iter();
            Some(1 + steps.position(|step| Some(step.id.as_str()) == id)?)
        };
        let mut lines = Vec::new();
        for (idx, edge) in diagram.edges.iter().enumerate() {
            let from = box_of(edge.from.as_deref()).unwrap_or(0);
            let to = box_of(edge.to.as_deref()).filter(|to| *to != from);
            let to = to.unwrap_or_else(|| {
                places.push(Place::End(edge));
                places.len() - 1
            });
            let label = label_size(&edge.label, marks, idx);
            lines.push(Line { from, to, label });
        }
        Self {
            diagram,
            marks,
            places,
            lines,
        }
    }

    /// The input of the layout, or the reason why there can be no diagram.
    pub(super) fn shape(&self) -> Result<Shape, &'static str> {
        if self.diagram.steps.len() > STEPS_DRAWN_MAX
            || self.places.len() + self.lines.len() > PLACES_DRAWN_MAX
        {
            return Err("There are too many steps for a diagram. The table lists them.");
        }
        Ok(Shape {
            boxes: self.places.iter().map(|it| self.size(*it)).collect(),
            lines: self.lines.clone(),
        })
    }

    pub(super) fn size(&self, place: Place<'_>) -> Size {
        let (step, n_text_lines) = match place {
            Place::Trigger => (None, n_lines(&self.trigger_text(), TEXT_WIDTH).max(1)),
            Place::Step(step) => (
                Some(step.id.as_str()),
                n_lines(&step.name, TEXT_WIDTH) + n_lines(&step.detail, TEXT_WIDTH),
            ),
            Place::End(edge) => {
                let width = width_of(&self.diagram.target_of(edge)) * LETTER_WIDTH + 2 * PADDING;
                return Size {
                    width: width.min(STEP_WIDTH),
                    height: END_HEIGHT,
                };
            }
        };
        let mark = self.marks.of(step);
        let counts_height = COUNTS_HEIGHT * u32::from(mark.has_counts())
            + RATES_HEIGHT * u32::from(!mark.rates.is_empty());
        Size {
            width: STEP_WIDTH,
            // The first line is the step's type.
            height: (1 + n_text_lines) * LINE_HEIGHT + PADDING + counts_height,
        }
    }

    pub(super) fn trigger_text(&self) -> String {
        match self.diagram.triggers.as_slice() {
            [] => "No trigger yet".to_owned(),
            triggers => triggers.join(" · "),
        }
    }
}

/// The size does not depend on the counts, so a live diagram is laid out only once.
fn label_size(text: &str, marks: &Marks, edge_idx: usize) -> Size {
    let mark = marks.edges.get(edge_idx);
    let mark_width = match mark {
        None => 1,
        Some(mark) if mark.url.is_some() => EDGE_MARK_HEIGHT,
        Some(_) => FLOW_WIDTH,
    };
    let text_width = (width_of(text) * LETTER_WIDTH + PADDING).min(LABEL_WIDTH_MAX);
    let text_height = match n_lines(text, text_width - PADDING / 2) {
        0 => 0,
        n => n * LINE_HEIGHT + 8,
    };
    Size {
        width: text_width.max(mark_width),
        height: text_height + mark.map_or(1, |_| EDGE_MARK_HEIGHT),
    }
}

/// The number of lines of a text that is wrapped between words.
fn n_lines(text: &str, width: u32) -> u32 {
    let n_letters = width / LETTER_WIDTH;
    let (mut n_lines, mut n_used) = (u32::from(!text.is_empty()), 0);
    for word in text.split_whitespace() {
        let n = width_of(word);
        if n_used > 0 && n_used + 1 + n > n_letters {
            n_lines += 1;
            n_used = 0;
        }
        n_used += n + u32::from(n_used > 0);
        n_lines += n_used / (n_letters + 1);
        n_used %= n_letters + 1;
    }
    n_lines.min(LINES_MAX)
}

/// In letters. East Asian characters count twice.
fn width_of(text: &str) -> u32 {
    let widths = text
        .chars()
        .map(|letter| if letter < '\u{2e80}' { 1 } else { 2 });
    widths.sum()
}
