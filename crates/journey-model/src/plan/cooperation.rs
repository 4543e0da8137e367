//! Steps by which journeys work with one another, with themselves, and with the customer.

use journey_types::{JourneyId, TimeSpan};

use super::{StepIdx, ValueSource};
use crate::expression::Expression;

/// Who hears an event that a step raises.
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
    /// Which.
    pub journey: JourneyId,
    /// In place of what its own `key` makes of the input.
    pub key: Option<Expression>,
    /// Its `input`.
    pub input: Vec<(String, ValueSource)>,
}

/// `parallel`.
#[derive(Debug, Clone)]
pub struct ParallelStep {
    /// The first step of each branch.
    pub branches: Vec<StepIdx>,
    /// Whether the first that ends ends the others.
    pub joins_first: bool,
}

/// A message that asks for the first of some traits that is missing and was never asked for.
#[derive(Debug, Clone)]
pub struct Ask {
    /// The most wanted first.
    pub traits: Vec<String>,
    /// How many questions, of all journeys together, she gets at most.
    pub max: usize,
    /// Within which time.
    pub per: TimeSpan,
}

impl StartStep {
    /// Why it cannot start this version of its journey, if so.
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
