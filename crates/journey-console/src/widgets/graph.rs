//! Journey diagrams, for the journey page and the canvas, and the same steps as a table.
//!
//! ```text
//!   YAML ─► Diagram (words) ─► Sketch (sizes) ─► Layout (positions, lines) ─► SVG
//!   counts, problems, links ─► Marks ─────────────────────────────────────────┘
//! ```

mod diagram;
mod flows;
mod layout;
pub(crate) mod layouts;
mod marks;
mod picture;
mod process_map;
mod sketch;
mod subjects;
mod table;
mod words;

use std::time::Duration;

use maud::{Html, html};
use tokio::time::timeout;

pub(crate) use self::diagram::{Diagram, Step};
pub(crate) use self::flows::flows;
use self::layout::Layout;
use self::layouts::Layouts;
pub(crate) use self::marks::{EdgeMark, Mark, Marks, Trouble};
pub(crate) use self::picture::badge;
pub(crate) use self::process_map::Detail;
use self::sketch::Sketch;
pub(crate) use self::subjects::Subjects;
pub(crate) use self::words::duration as duration_words;
use crate::shell::limits::LAYOUT_WAIT_MAX;

/// How long the canvas waits for a layout. Unlike a live page, it does not refresh by itself.
const CANVAS_LAYOUT_WAIT_MAX: Duration = Duration::from_secs(10);

impl Layouts {
    /// Draws a diagram from a cached layout. While a large one is being laid out, the result has
    /// only the table.
    pub(crate) async fn draw(&self, diagram: &Diagram, marks: &Marks) -> Html {
        let sketch = Sketch::of(diagram, marks);
        let wait = if marks.is_canvas {
            CANVAS_LAYOUT_WAIT_MAX
        } else {
            LAYOUT_WAIT_MAX
        };
        let layout = match sketch.shape() {
            Err(reason) => Err(reason),
            Ok(shape) => match timeout(wait, self.layout_of(shape)).await {
                Ok(Some(layout)) => Ok(layout),
                Ok(None) => Err("The diagram cannot be drawn. The table lists the steps."),
                Err(_) => Err("The diagram is still being drawn. Reload in a moment."),
            },
        };
        with_table(&sketch, layout.as_deref().map_err(|reason| *reason))
    }
}

/// Draws every journey of a YAML text, or returns `None` if it has no readable journey. A large
/// journey takes seconds of CPU, so call this on a blocking thread or use [`Layouts::draw`].
pub(crate) fn draw_all(text: &str) -> Option<Html> {
    let documents = journey_edit::documents(text).ok()?;
    let subjects = Subjects::of(&documents);
    let journeys: Vec<_> = documents.iter().filter(|it| it.kind == "journey").collect();
    (!journeys.is_empty()).then(|| {
        html! {
            @for journey in journeys {
                h3 { (subjects.title("journey", &journey.id).as_ref().unwrap_or(&journey.id)) }
                (draw(&Diagram::of(&journey.value, &subjects), &Marks::default()))
            }
        }
    })
}

fn draw(diagram: &Diagram, marks: &Marks) -> Html {
    let sketch = Sketch::of(diagram, marks);
    let layout = sketch.shape().map(|shape| Layout::of(&shape));
    with_table(&sketch, layout.as_ref().map_err(|reason| *reason))
}

/// The diagram with its table collapsed, or the reason why there is no diagram with the table open.
fn with_table(sketch: &Sketch<'_>, layout: Result<&Layout, &str>) -> Html {
    let table = table::steps(sketch.diagram, sketch.marks);
    html! {
        @match layout {
            Ok(layout) => {
                (picture::svg(sketch, layout))
                details.step-details { summary { "Step details" } (table) }
            }
            Err(reason) => { (no_picture(reason)) (table) }
        }
    }
}

fn no_picture(reason: &str) -> Html {
    html! { p.quiet { (reason) } }
}

#[cfg(test)]
mod tests;
