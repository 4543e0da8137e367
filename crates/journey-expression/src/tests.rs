//! Expressions over scopes: tables of (expression, value or reason), by topic.

mod cost;
mod dependencies;
mod hostile;
mod problems;
mod times;
mod values;

use journey_types::Value;

use crate::fixture::Fixture;
use crate::{EvaluationError, Expression, Position, Site};

/// A position where all names are available.
const ANYWHERE: Site<'static> = Site::at(Position::EventWhere);

fn compile(source: &str) -> Expression {
    match Expression::compile(source, &ANYWHERE) {
        Ok(expression) => expression,
        Err(problems) => panic!("{source} does not compile: {problems:?}"),
    }
}

fn evaluate(source: &str) -> Result<Value, EvaluationError> {
    compile(source).evaluate(&Fixture::new().scope())
}

/// Checks the evaluator against a table of (expression, value as JSON), and reports all differences
/// at once.
#[track_caller]
fn gives(table: &[(&str, &str)]) {
    let differences: Vec<String> = table
        .iter()
        .filter_map(|(source, wanted)| {
            let given = match evaluate(source) {
                Ok(value) => value.to_string(),
                Err(error) => format!("error: {error}"),
            };
            (given != *wanted).then(|| format!("{source}\n  gave   {given}\n  wanted {wanted}"))
        })
        .collect();
    assert!(differences.is_empty(), "\n{}", differences.join("\n"));
}
