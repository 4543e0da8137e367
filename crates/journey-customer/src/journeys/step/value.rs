//! Values that steps compute.

use std::collections::BTreeMap;

use journey_model::ValueSource;
use journey_types::Value;
use journey_types::limits::VALUE_DEPTH_MAX;

use super::StepFailure;
use crate::kernel::limits::INPUT_SIZE_BYTES_MAX;
use crate::kernel::{EvaluationSubject, Measure as _, Position, Turn};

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

pub(crate) fn read_input(
    turn: &Turn<'_>,
    position: &Position<'_>,
    sources: &[(String, ValueSource)],
) -> Result<BTreeMap<String, Value>, StepFailure> {
    let mut input = BTreeMap::new();
    for (name, source) in sources {
        let subject = position.subject();
        let value = of(turn, source, subject);
        let value = value.map_err(|reason| format!("input `{name}`: {reason}"))?;
        input.insert(name.clone(), value);
    }
    within_limit(input)
}

pub(crate) fn within_limit(
    input: BTreeMap<String, Value>,
) -> Result<BTreeMap<String, Value>, StepFailure> {
    let size_bytes = input.size_bytes();
    if size_bytes > INPUT_SIZE_BYTES_MAX {
        return Err(format!(
            "input_too_large: it takes {size_bytes} bytes, at most {INPUT_SIZE_BYTES_MAX} are allowed"
        ));
    }
    Ok(input)
}
