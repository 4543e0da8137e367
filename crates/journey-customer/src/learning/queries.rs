//! Queries of a customer's state about open questions.

use journey_model::Ask;
use journey_types::Value;

use crate::state::CustomerState;

impl CustomerState {
    /// The trait that an `ask` would ask for now.
    pub(crate) fn next_question<'a>(&self, ask: &'a Ask) -> Option<&'a str> {
        let is_missing = |name: &String| {
            self.profile
                .traits
                .get(name)
                .is_none_or(|it| *it == Value::Null || it.as_text() == Some(""))
        };
        ask.traits
            .iter()
            .find(|it| is_missing(it) && !self.learning.asked.contains_key(*it))
            .map(String::as_str)
    }
}
