//! Layouts that were made, so that a picture whose counts change is laid out once.

use std::collections::VecDeque;
use std::sync::Arc;

use futures::future::{BoxFuture, FutureExt as _, Shared};
use parking_lot::Mutex;
use tokio::task::spawn_blocking;

use super::layout::{Layout, Shape};
use crate::shell::limits::LAYOUTS_KEPT_MAX;

/// The latest layouts, by what was laid out.
#[derive(Debug, Default)]
pub(crate) struct Layouts {
    kept: Mutex<VecDeque<(Shape, Making)>>,
}

/// A layout that is made, or is being made; `None`: it failed.
type Making = Shared<BoxFuture<'static, Option<Arc<Layout>>>>;

impl Layouts {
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
