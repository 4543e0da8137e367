//! One thing that is asked of the customers of one journey.

use journey_types::{DirectiveText, JourneyId, StepId, Verb};
use serde::{Deserialize, Serialize};

use crate::expression::{Expression, Position, Site};

/// A verb, and whom it is asked of.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(into = "DirectiveText", try_from = "DirectiveText")]
pub struct Directive {
    /// The journey that it is about.
    pub journey: JourneyId,
    /// What is asked.
    pub verb: Verb,
    /// Only of instances at this step.
    pub step: Option<StepId>,
    /// Only where this holds.
    pub condition: Option<Expression>,
}

impl Directive {
    /// What is asked of a journey as a whole.
    #[must_use]
    pub const fn of_all(journey: JourneyId, verb: Verb) -> Self {
        Self {
            journey,
            verb,
            step: None,
            condition: None,
        }
    }

    /// Whether it is asked of the journey as a whole.
    #[must_use]
    pub const fn is_of_all(&self) -> bool {
        self.step.is_none() && self.condition.is_none()
    }

    /// Whether it is a pause during which entries by events wait for the resume.
    #[must_use]
    pub const fn queues_events(&self) -> bool {
        matches!(
            self.verb,
            Verb::Pause {
                queue_events: true,
                ..
            }
        )
    }

    /// Whether customers have to be visited for it.
    #[must_use]
    pub const fn visits(&self) -> bool {
        match self.verb {
            Verb::Launch { is_by_list, .. } => !is_by_list,
            Verb::Pause { .. } => !self.is_of_all(),
            Verb::Stop { ends_running } => ends_running,
            Verb::Promote | Verb::Publish { .. } => false,
            Verb::WaitLonger(_)
            | Verb::WaitUntil(_)
            | Verb::WaitAtMost(_)
            | Verb::WaitShorter(_)
            | Verb::SkipTo(_)
            | Verb::Prioritize(_)
            | Verb::Resume
            | Verb::Migrate(_)
            | Verb::Revert(_) => true,
        }
    }

    /// Whether both say in the same words whom they mean.
    #[must_use]
    pub fn has_filter_of(&self, other: &Self) -> bool {
        let [own, others] = [self, other].map(|it| it.condition.as_ref().map(Expression::source));
        self.journey == other.journey && self.step == other.step && own == others
    }
}

impl Site<'_> {
    /// The site at which the filter of a directive with this verb is compiled.
    #[must_use]
    pub const fn of_filter(verb: &Verb) -> Self {
        Self::at(if matches!(verb, Verb::Launch { .. }) {
            Position::ScheduleWhere
        } else {
            Position::Step
        })
    }
}

impl PartialEq for Directive {
    fn eq(&self, other: &Self) -> bool {
        self.verb == other.verb && self.has_filter_of(other)
    }
}

impl Eq for Directive {}

impl From<Directive> for DirectiveText {
    fn from(directive: Directive) -> Self {
        Self {
            journey: directive.journey.to_string(),
            verb: directive.verb,
            step: directive.step.map(|step| step.to_string()),
            condition: directive.condition.map(|it| it.source().to_owned()),
        }
    }
}

impl TryFrom<DirectiveText> for Directive {
    type Error = String;

    fn try_from(text: DirectiveText) -> Result<Self, String> {
        let site = Site::of_filter(&text.verb);
        let condition = text.condition.map(|it| Expression::compile(&it, &site));
        let step = text.step.map(StepId::new).transpose();
        Ok(Self {
            journey: JourneyId::new(&text.journey).map_err(|error| error.to_string())?,
            verb: text.verb,
            step: step.map_err(|error| error.to_string())?,
            condition: condition
                .transpose()
                .map_err(|_| "a condition does not compile")?,
        })
    }
}
