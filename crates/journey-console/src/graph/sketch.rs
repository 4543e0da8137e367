//! What there is to draw of a graph: places and the lines between them, with the room that their
//! texts take.

use std::collections::BTreeMap;

use journey_client::wire::{JourneyGraph, JourneyStep, JourneyTransition};

use super::layout::{Line, Shape, Size};
use crate::limits::{PLACES_DRAWN_MAX, STEPS_DRAWN_MAX};

/// Boxes and lines, in the order of the file.
#[derive(Debug)]
pub(super) struct Sketch<'g> {
    pub(super) places: Vec<Place<'g>>,
    pub(super) ways: Vec<Way<'g>>,
    has_counts: bool,
}

/// Something in a frame.
#[derive(Debug, Clone, Copy)]
pub(super) enum Place<'g> {
    /// How customers get in.
    Entry(&'g str),
    Step(&'g JourneyStep),
    /// The journey ends there, or the step begins anew. Each end has a box of its own: lines to a
    /// common one would cross all others.
    End(&'g JourneyTransition),
}

/// Leads from one box to another, by their indexes.
#[derive(Debug, Clone, Copy)]
pub(super) struct Way<'g> {
    pub(super) from: usize,
    pub(super) to: usize,
    /// Of a way between steps.
    pub(super) transition: Option<&'g JourneyTransition>,
}

impl<'g> Sketch<'g> {
    pub(super) fn of(graph: &'g JourneyGraph, has_counts: bool) -> Self {
        let steps = graph.steps.iter().map(Place::Step);
        let entries = graph.entries.iter().map(|entry| Place::Entry(entry));
        // Without steps nobody enters.
        let n_entries = if graph.steps.is_empty() {
            0
        } else {
            graph.entries.len()
        };
        let mut places: Vec<Place<'g>> = entries.take(n_entries).chain(steps).collect();
        let idxs = graph.steps.iter().zip(n_entries..);
        let idxs: BTreeMap<&str, usize> = idxs.map(|(step, i)| (step.id.as_str(), i)).collect();
        let into = |from| Way {
            from,
            to: n_entries,
            transition: None,
        };
        let mut ways: Vec<Way<'g>> = (0..n_entries).map(into).collect();
        for (step, from) in graph.steps.iter().zip(n_entries..) {
            for transition in &step.transitions {
                let to = idxs.get(transition.to.as_str()).copied();
                let to = to.filter(|to| *to != from);
                let to = to.unwrap_or_else(|| {
                    places.push(Place::End(transition));
                    places.len() - 1
                });
                let transition = Some(transition);
                ways.push(Way {
                    from,
                    to,
                    transition,
                });
            }
        }
        Self {
            places,
            ways,
            has_counts,
        }
    }

    /// Why there can be no picture of it, for people.
    pub(super) fn failure_reason(&self) -> Option<&'static str> {
        let steps = self.places.iter().filter(|it| matches!(it, Place::Step(_)));
        let labels = self.ways.iter().filter(|way| !way.label().is_empty());
        if self.places.is_empty() {
            return Some("There are no steps to draw.");
        }
        let is_large = steps.count() > STEPS_DRAWN_MAX
            || self.places.len() + labels.count() > PLACES_DRAWN_MAX;
        is_large.then_some("There are too many steps for a diagram. The table lists them.")
    }

    /// What the layout has to know of it.
    pub(super) fn shape(&self) -> Shape {
        let line = |way: &Way<'_>| Line {
            from: way.from,
            to: way.to,
            label: label_size(way.label(), self.has_counts),
        };
        Shape {
            boxes: self
                .places
                .iter()
                .map(|it| it.size(self.has_counts))
                .collect(),
            lines: self.ways.iter().map(line).collect(),
        }
    }
}

impl Way<'_> {
    /// What is written on it. At an end it stands in the box.
    pub(super) fn label(&self) -> &str {
        let transition = self
            .transition
            .filter(|transition| !transition.to.is_empty());
        transition.map_or("", |transition| transition.when.as_str())
    }
}

/// What people call a step.
pub(super) fn name_of(step: &JourneyStep) -> &str {
    match step.title.as_str() {
        "" => &step.id,
        title => title,
    }
}

/// What happens at an end.
pub(super) fn end_text(transition: &JourneyTransition) -> String {
    match (transition.to.as_str(), transition.outcome.as_str()) {
        ("", "" | "completed") => "end".to_owned(),
        ("", outcome) => format!("end as {outcome}"),
        (step, _) => format!("{step} again"),
    }
}

// Sizes in pixels, which `console.css` keeps to: texts that take more room than guessed are cut.
const STEP_WIDTH: u32 = 232;
const NARROW_WIDTH: u32 = 176;
const LINE_HEIGHT: u32 = 17;
const PADDING: u32 = 18;
const LETTER_WIDTH: u32 = 7;
/// Of a text; the table has all of it.
const LINES_MAX: u32 = 3;
/// ` 100 %`.
const SHARE_LETTERS: u32 = 7;

impl Place<'_> {
    fn size(&self, has_counts: bool) -> Size {
        let (width, n_lines) = match self {
            // Its id stands above, its counts below.
            Self::Step(step) => {
                let n_lines = n_lines(&step.text, STEP_WIDTH);
                (STEP_WIDTH, 1 + n_lines + u32::from(has_counts))
            }
            Self::Entry(text) => (STEP_WIDTH, n_lines(text, STEP_WIDTH)),
            Self::End(transition) => {
                let text = format!("{} → {}", transition.when, end_text(transition));
                (NARROW_WIDTH, n_lines(&text, NARROW_WIDTH))
            }
        };
        Size {
            width,
            height: n_lines * LINE_HEIGHT + PADDING,
        }
    }
}

fn label_size(text: &str, has_counts: bool) -> Option<Size> {
    let share = if has_counts { SHARE_LETTERS } else { 0 };
    let width = (width_of(text) + share) * LETTER_WIDTH + PADDING / 2;
    (!text.is_empty()).then(|| Size {
        width: width.min(NARROW_WIDTH),
        height: LINE_HEIGHT * width.div_ceil(NARROW_WIDTH).min(2),
    })
}

/// Lines that a text takes in a box, broken between words.
fn n_lines(text: &str, width: u32) -> u32 {
    let n_letters = (width - PADDING) / LETTER_WIDTH;
    let (mut n_lines, mut n_used) = (1, 0);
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

/// In letters; those of East Asia are two wide.
fn width_of(text: &str) -> u32 {
    let widths = text
        .chars()
        .map(|letter| if letter < '\u{1100}' { 1 } else { 2 });
    widths.sum()
}
