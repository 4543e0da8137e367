//! Steps that coordinate journeys, run parallel branches or ask the customer a question.

use journey_expression::Expression;
use journey_types::{JourneyId, TimeSpan};

use super::{StepIdx, ValueSource};

/// The recipient of an emitted event.
#[derive(Debug, Clone)]
pub enum Recipient {
    /// All journeys of the customer.
    Own,
    /// The customer with this id.
    Customer(Expression),
    /// The running instances of one journey.
    Journey(JourneyId),
}

/// `start_journey`.
#[derive(Debug, Clone)]
pub struct StartStep {
    /// The journey to start.
    pub journey: JourneyId,
    /// Overrides the key that the started journey computes from the input.
    pub key: Option<Expression>,
    /// Its `input`.
    pub input: Vec<(String, ValueSource)>,
}

/// `parallel`.
#[derive(Debug, Clone)]
pub struct ParallelStep {
    /// The first step of each branch.
    pub branches: Vec<StepIdx>,
    /// Whether the first branch to finish cancels the others.
    pub joins_first: bool,
}

/// A message that asks for the first of some traits that is missing and was never asked for.
#[derive(Debug, Clone)]
pub struct Ask {
    /// The traits in priority order.
    pub traits: Vec<String>,
    /// Maximum number of questions per customer, across all journeys.
    pub max: usize,
    /// The window for `max`.
    pub per: TimeSpan,
}

impl StartStep {
    /// The reason why the step cannot start this version of the target journey, if any.
    #[must_use]
    pub fn misfit(&self, plan: &super::Plan) -> Option<String> {
        let lack = match plan.api_entries().next() {
            None => "no `api: enroll` trigger",
            Some(_) if self.key.is_some() && plan.key.is_none() => "no `key`",
            Some(_) => return None,
        };
        Some(format!(
            "journey `{}` cannot be started by this step: it has {lack}",
            self.journey
        ))
    }
}
