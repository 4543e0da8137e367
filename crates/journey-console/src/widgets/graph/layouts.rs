//! A cache of layouts, so that a diagram whose counts change is laid out only once.

use std::collections::VecDeque;
use std::sync::Arc;

use futures::future::{BoxFuture, FutureExt as _, Shared};
use parking_lot::Mutex;
use tokio::task::spawn_blocking;

use super::layout::{Layout, Shape};
use crate::shell::limits::LAYOUTS_KEPT_MAX;

/// The latest layouts, by shape.
#[derive(Debug, Default)]
pub(crate) struct Layouts {
    cache: Mutex<VecDeque<(Shape, PendingLayout)>>,
}

/// A finished or running layout. Its result is `None` if it failed.
type PendingLayout = Shared<BoxFuture<'static, Option<Arc<Layout>>>>;

impl Layouts {
    /// The layout runs in its own task, which continues if the caller stops waiting.
    pub(super) fn layout_of(&self, shape: Shape) -> PendingLayout {
        let mut cache = self.cache.lock();
        if let Some((_, layout)) = cache.iter().find(|(known, _)| *known == shape) {
            return layout.clone();
        }
        if cache.len() == LAYOUTS_KEPT_MAX {
            cache.pop_front();
        }
        let laid_out = shape.clone();
        let task = spawn_blocking(move || Arc::new(Layout::of(&laid_out)));
        let layout = task.map(Result::ok).boxed().shared();
        cache.push_back((shape, layout.clone()));
        layout
    }
}
