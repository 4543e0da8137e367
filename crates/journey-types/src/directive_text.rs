//! A directive of a bulk operation in the form that clients send and the metadata stores.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::value::Value;
use crate::verb::Verb;

/// A directive that is not yet validated against the published documents.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DirectiveText {
    /// The journey that it is about.
    pub journey: String,
    /// What is asked.
    pub verb: Verb,
    /// Only of instances at this step.
    pub step: Option<String>,
    /// Only where this holds.
    pub condition: Option<String>,
}

impl DirectiveText {
    /// The condition for those who meet another one and are in a segment, as far as each is given.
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
