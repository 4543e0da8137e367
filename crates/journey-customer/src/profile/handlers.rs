//! Creates this area's handlers. Each borrows only the parts of the turn that it needs.

use super::history::update::{FeedHandler, HistoryHandler};
use super::traits::update::TraitHandler;
use crate::kernel::{Evaluator, Turn};

impl Turn<'_> {
    pub(crate) const fn trait_handler(&mut self) -> TraitHandler<'_> {
        TraitHandler {
            identity_rules: &self.context.catalog.identity,
            stamp: self.stamp,
            recorder: self.recorder(),
        }
    }

    pub(crate) const fn history_handler(&mut self) -> HistoryHandler<'_> {
        HistoryHandler {
            published_aggregates: &self.context.catalog.aggregate_ids,
            recorder: self.recorder(),
        }
    }

    pub(crate) fn feed_handler(&self) -> FeedHandler<'_> {
        FeedHandler {
            aggregates: &self.context.catalog.aggregates,
            state: &self.state,
            evaluator: Evaluator::new(self),
        }
    }
}
