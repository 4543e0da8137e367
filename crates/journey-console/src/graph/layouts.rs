//! Layouts that were made, so that a picture whose counts change is laid out once.

use std::collections::VecDeque;
use std::sync::Arc;

use futures::future::{BoxFuture, FutureExt as _, Shared};
use journey_client::wire::JourneyGraph;
use maud::Markup;
use parking_lot::Mutex;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

use super::layout::{Layout, Shape};
use super::marks::Marks;
use super::sketch::Sketch;
use super::{no_picture, picture, with_table};
use crate::limits::{LAYOUT_WAIT_MAX, LAYOUTS_KEPT_MAX};

/// The latest layouts, by what was laid out.
#[derive(Debug, Default)]
pub(crate) struct Layouts {
    kept: Mutex<VecDeque<(Shape, Making)>>,
}

/// A layout that is made, or is being made; `None`: it failed.
type Making = Shared<BoxFuture<'static, Option<Arc<Layout>>>>;

impl Layouts {
    /// Draws a graph that is seen again and again. While a large one is still being laid out there
    /// is its table alone.
    pub(crate) async fn draw(&self, graph: &JourneyGraph, marks: &Marks) -> Markup {
        let sketch = Sketch::of(graph, marks.has_counts());
        let picture = match sketch.failure_reason() {
            Some(failure_reason) => no_picture(failure_reason),
            None => match timeout(LAYOUT_WAIT_MAX, self.layout_of(sketch.shape())).await {
                Ok(Some(layout)) => picture::svg(&sketch, &layout, marks),
                Ok(None) => no_picture("The diagram cannot be drawn. The table lists the steps."),
                Err(_) => no_picture("The diagram is still being drawn. Reload in a moment."),
            },
        };
        with_table(graph, marks, &picture)
    }

    /// Made by a task of its own, whether anybody waits for it or not.
    pub(super) fn layout_of(&self, shape: Shape) -> Making {
        let mut kept = self.kept.lock();
        if let Some((_, making)) = kept.iter().find(|(known, _)| *known == shape) {
            return making.clone();
        }
        if kept.len() == LAYOUTS_KEPT_MAX {
            kept.pop_front();
        }
        let laid_out = shape.clone();
        let task = spawn_blocking(move || Arc::new(Layout::of(&laid_out)));
        let making = task.map(Result::ok).boxed().shared();
        kept.push_back((shape, making.clone()));
        making
    }
}
