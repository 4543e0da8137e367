//! The parts of a journey that customers see: milestones and public reasons.

use journey_expression::Expression;
use journey_types::{EventName, StepId, TimeSpan};

use super::{EventMatch, Plan};
use crate::document::localized_text::LocalizedText;
use crate::document::public_reason::DefaultReasons;

/// The document key, and the variable in which an instance keeps its reached milestones.
pub const MILESTONES: &str = "milestones";

/// The settings of a journey for the customer's view, other than its `public_title`.
#[derive(Debug, Clone, Default)]
pub struct CustomerView {
    /// The reason for the messages of steps that have none of their own.
    pub reason: Option<LocalizedText>,
    /// The milestones in their expected order.
    pub milestones: Vec<Milestone>,
    /// Whether the customer sees the key of each instance.
    pub shows_key: bool,
}

/// An item of `milestones`.
#[derive(Debug, Clone)]
pub struct Milestone {
    /// Unique in the journey.
    pub id: String,
    /// The text that the customer sees.
    pub public_title: String,
    /// The event that reaches the milestone.
    pub reached_by: EventMatch,
    /// The estimated time of arrival from this milestone on.
    pub eta: Option<Eta>,
    /// Whether the milestone is hidden until it is reached, such as a delay.
    pub is_optional: bool,
}

/// The `eta` of a milestone.
#[derive(Debug, Clone)]
pub enum Eta {
    /// This long after the event occurred.
    After(TimeSpan),
    /// An expression on the event that gives a time or a date.
    At(Expression),
}

impl CustomerView {
    /// The event patterns of the milestones.
    pub(crate) fn event_matches(&self) -> impl Iterator<Item = &EventMatch> {
        self.milestones.iter().map(|it| &it.reached_by)
    }

    /// Whether an event with this name can reach a milestone.
    #[must_use]
    pub fn has_milestone_for(&self, event: &EventName) -> bool {
        self.event_matches().any(|it| it.event == *event)
    }
}

impl Plan {
    /// The author's reason for the message of a step.
    #[must_use]
    pub fn authored_reason(&self, step: &StepId, locale: Option<&str>) -> Option<&str> {
        let of_step = self.step_idx(step).map(|idx| self.step(idx));
        let of_step = of_step.and_then(|it| it.public_reason.as_ref());
        let reason = of_step.or(self.customer_view.reason.as_ref())?;
        Some(reason.text(locale))
    }

    /// The reason for the message of a step: the author's, or else the default. As on the privacy
    /// page, the `newest` version of the journey decides whether its title is public.
    #[must_use]
    pub fn public_reason(&self, step: &StepId, newest: &Self, locale: Option<&str>) -> String {
        let title = newest.public_title.as_deref();
        let default = || DefaultReasons::of(locale).message(&self.policy.purpose, title);
        let authored = self.authored_reason(step, locale);
        authored.map_or_else(default, str::to_owned)
    }
}
