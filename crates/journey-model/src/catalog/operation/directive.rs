//! One action on the customers of one journey.

use journey_expression::{Budget, Expression, Site};
use journey_types::{DirectiveText, JourneyId, StepId, Verb};
use serde::{Deserialize, Serialize};

/// A verb and a customer filter.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(into = "DirectiveText", try_from = "DirectiveText")]
pub struct Directive {
    /// The target journey.
    pub journey: JourneyId,
    /// The action.
    pub verb: Verb,
    /// Selects only instances at this step.
    pub step: Option<StepId>,
    /// Selects only customers who match this condition.
    pub condition: Option<Expression>,
}

impl Directive {
    /// Creates a directive for the whole journey.
    #[must_use]
    pub const fn of_all(journey: JourneyId, verb: Verb) -> Self {
        Self {
            journey,
            verb,
            step: None,
            condition: None,
        }
    }

    /// Whether the directive applies to the whole journey.
    #[must_use]
    pub const fn is_of_all(&self) -> bool {
        self.step.is_none() && self.condition.is_none()
    }

    /// Whether this is a pause that queues event-triggered entries until the resume.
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

    /// Whether the directive requires a sweep of the customers.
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

    /// Whether both directives have the same journey, step and condition text.
    #[must_use]
    pub fn has_filter_of(&self, other: &Self) -> bool {
        let [own, others] = [self, other].map(|it| it.condition.as_ref().map(Expression::source));
        self.journey == other.journey && self.step == other.step && own == others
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
        let budget = Budget::unlimited();
        let site = Site {
            budget: Some(&budget),
            ..Site::of_filter(&text.verb)
        };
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
