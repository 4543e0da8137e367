//! A directive of a bulk operation in the form that clients send and the metadata stores.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::value::Value;
use crate::verb::Verb;

/// A directive that is not yet validated against the published documents.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DirectiveText {
    /// The target journey.
    pub journey: String,
    /// The requested action.
    pub verb: Verb,
    /// Restricts the directive to instances at this step.
    pub step: Option<String>,
    /// Restricts the directive to customers who match this condition.
    pub condition: Option<String>,
}

impl DirectiveText {
    /// Combines an optional condition and an optional segment membership test with `&&`.
    #[must_use]
    pub fn condition_of(condition: Option<String>, segment: Option<&str>) -> Option<String> {
        let segment = segment.map(|it| format!("{} in customer.segments", Value::text(it)));
        match (condition, segment) {
            (Some(condition), Some(segment)) => Some(format!("({condition}) && {segment}")),
            (condition, segment) => condition.or(segment),
        }
    }
}

impl fmt::Display for DirectiveText {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !self.journey.is_empty() {
            write!(out, "{}: ", self.journey)?;
        }
        self.verb.fmt(out)?;
        if let Some(step) = &self.step {
            write!(out, ", at step {step}")?;
        }
        if let Some(condition) = &self.condition {
            write!(out, ", where {condition}")?;
        }
        Ok(())
    }
}
