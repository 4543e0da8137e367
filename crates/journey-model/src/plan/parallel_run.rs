//! The settings of a parallel run, and the names that another tool's send log uses for a journey.

use std::collections::BTreeMap;

use journey_types::StepId;

/// The `parallel_run` of a journey that replaces a campaign of another tool.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ParallelRun {
    /// The ids or names of the campaign in the send log.
    pub campaigns: Vec<String>,
    /// The ids or names of each step's message in the send log.
    pub messages: BTreeMap<StepId, Vec<String>>,
    /// Whether the journey has gone live. Until then, it sends nothing.
    pub is_live: bool,
}

impl ParallelRun {
    /// Whether the rows of this campaign belong to the journey, whose own id always matches.
    #[must_use]
    pub fn covers_campaign(&self, journey: &str, campaign: &str) -> bool {
        is_named(journey, &self.campaigns, campaign)
    }

    /// Whether a row with this message name can belong to the step, whose own id always matches. A
    /// row without a name can belong to every step.
    #[must_use]
    pub fn covers_message(&self, step: &str, message: &str) -> bool {
        let names = self.messages.get(step).map_or(&[][..], Vec::as_slice);
        message.is_empty() || is_named(step, names, message)
    }
}

fn is_named(id: &str, names: &[String], name: &str) -> bool {
    id.eq_ignore_ascii_case(name) || names.iter().any(|it| it.eq_ignore_ascii_case(name))
}
