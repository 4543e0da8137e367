//! The steps of a journey as a picture, and the same as a table for whoever does not look at
//! pictures.
//!
//! ```text
//!   graph ─► Sketch (texts, sizes) ─► Layout (places, lines) ─► SVG
//!   counts ─► Marks ────────────────────────────────────────────┘
//! ```

mod layout;
mod layouts;
mod lived;
mod marks;
mod picture;
mod sketch;
mod table;

use journey_client::wire::JourneyGraph;
use maud::{Markup, html};

use self::layout::Layout;
pub(crate) use self::layouts::Layouts;
pub(crate) use self::lived::Detail;
pub(crate) use self::marks::{Mark, Marks};
use self::sketch::Sketch;

/// Draws a graph that is seen once. Large ones take up to seconds of a processor: call it where
/// that holds nobody up, or draw by [`Layouts::draw`].
pub(crate) fn draw(graph: &JourneyGraph, marks: &Marks) -> Markup {
    let sketch = Sketch::of(graph, marks.has_counts());
    let picture = match sketch.failure_reason() {
        None => picture::svg(&sketch, &Layout::of(&sketch.shape()), marks),
        Some(failure_reason) => no_picture(failure_reason),
    };
    with_table(graph, marks, &picture)
}

fn with_table(graph: &JourneyGraph, marks: &Marks, picture: &Markup) -> Markup {
    html! {
        (picture)
        (table::steps(graph, marks))
    }
}

fn no_picture(reason: &str) -> Markup {
    html! { p.quiet { (reason) } }
}

#[cfg(test)]
mod tests;
