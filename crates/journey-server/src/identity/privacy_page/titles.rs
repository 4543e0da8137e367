//! The titles that the privacy page may show. An id or a `title` is internal and never appears.
//!
//! The newest version of a journey decides. A publish therefore adds or removes a title at once,
//! also for customers who are on an older version.

use journey_model::{Catalog, Plan, Step, StepKind};
use journey_types::JourneyId;

/// A journey that has a `public_title`.
pub(super) struct PublicJourney<'c> {
    pub(super) title: &'c str,
    newest: &'c Plan,
}

impl<'c> PublicJourney<'c> {
    /// Returns `None` for an internal journey.
    pub(super) fn of(catalog: &'c Catalog, journey: &JourneyId) -> Option<Self> {
        let newest = catalog.newest_plan(journey)?;
        let title = newest.public_title.as_deref()?;
        Some(Self { title, newest })
    }

    /// The public title of a step of any version. A removed step has none.
    pub(super) fn step_title(&self, step: &Step) -> Option<&'c str> {
        let step = self.newest.step(self.newest.step_idx(&step.id)?);
        step.public_title.as_deref()
    }

    /// Whether the customer sees the key of an instance.
    pub(super) const fn shows_key(&self) -> bool {
        self.newest.customer_view.shows_key
    }

    /// The title of a milestone of any version. A removed milestone has none.
    pub(super) fn milestone_title(&self, id: &str) -> Option<&'c str> {
        let mut milestones = self.newest.customer_view.milestones.iter();
        Some(&milestones.find(|it| it.id == id)?.public_title)
    }

    /// The public title of the steps that send a content, if they all have the same one.
    pub(super) fn message_title(&self, content: &str) -> Option<&'c str> {
        let steps = self.newest.steps.iter().filter(
            |step| matches!(&step.kind, StepKind::Message(it) if it.content.as_str() == content),
        );
        let mut titles = steps.map(|step| step.public_title.as_deref());
        let first = titles.next()??;
        titles.all(|it| it == Some(first)).then_some(first)
    }
}
