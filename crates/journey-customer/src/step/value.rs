//! Values that steps compute.

use journey_model::ValueSource;
use journey_types::Value;
use journey_types::limits::VALUE_DEPTH_MAX;

use super::StepFailure;
use crate::turn::{EvaluationSubject, Turn};

/// Evaluates a value source for the subject.
pub(super) fn of(
    turn: &Turn<'_>,
    source: &ValueSource,
    subject: EvaluationSubject<'_>,
) -> Result<Value, StepFailure> {
    let value = match source {
        ValueSource::Literal(value) => value.clone(),
        ValueSource::Expression(expression) => turn
            .evaluate(expression, subject)
            .map_err(|error| error.reason)?,
    };
    if value.depth_is_fine() {
        Ok(value)
    } else {
        Err(format!(
            "the value nests deeper than {VALUE_DEPTH_MAX} levels"
        ))
    }
}

/// Converts a value to the declared type of a trait. The step fails if that is not possible.
pub(super) fn conform_trait(
    turn: &Turn<'_>,
    name: &str,
    value: &mut Value,
) -> Result<(), StepFailure> {
    let converted = turn.context.catalog.schemas.conform_trait(name, value);
    converted.map_err(|refusal| refusal.to_string())
}
