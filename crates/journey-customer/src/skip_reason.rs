//! Skip reasons, and where in a journey they occur: conditions that do not hold or
//! cannot be evaluated, entries and messages that are refused, steps that fail.
//!
//! The words are here once, for counts, timelines and simulations alike.

mod words;

use journey_model::{EntryRule, EntryTrigger};
use journey_types::{DefinitionVersion, EventName, JourneyId, StepId};

use crate::entry::EntrySource;
use crate::measure::{Measure, RECORD_SIZE_BYTES};

pub use self::words::{words_of_cause, words_of_refusal};

/// The place in a journey where a skip reason occurs.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum JourneyPlace {
    /// The entry by an event of this name.
    Event(EventName),
    /// The entry by an enroll call.
    Enrollment,
    /// The entry of whoever comes to meet the journey's `qualify`.
    Qualified,
    /// The entry by the clock.
    Scheduled,
    /// The entry by the end of this journey.
    AfterJourney(JourneyId),
    /// The exit rule with this reason.
    Exit(String),
    /// The goal of this id.
    Goal(String),
    /// The step.
    Step(StepId),
}

/// Why an entry, a step or a message did not proceed. When a place has too many reasons, they are
/// kept in this order: variants with few distinct values come first.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum SkipReason {
    /// A condition was false.
    ConditionFalse,
    /// The event was older than the `max_age` of its entry.
    EventTooOld,
    /// A condition counted more events than are kept, and took the number for no larger.
    HistorySaturated,
    /// An entry was refused; led by the code.
    EntryRefused(String),
    /// The arbiter refused a message; led by the code.
    MessageRefused(String),
    /// A condition could not be evaluated and counted as false.
    NotEvaluated(String),
    /// A step failed and led on, a message that cannot be rendered among them.
    StepFailed(String),
    /// A message failed on every channel, or on the last that was left.
    MessageLost(String),
    /// A step failed and parked its instance.
    Parked(String),
    /// The arbiter let a message wait; led by the code.
    MessageDeferred(String),
    /// The customer's zone was needed, and the traits name one that is none; led by its text.
    ZoneUnknown(String),
    /// A goal was reached, but its `value` could not be evaluated and counted as 0.
    GoalValueInvalid(String),
}

impl SkipReason {
    /// Whether nobody enters whom it meets. The others let a condition be evaluated all the same.
    pub(crate) const fn keeps_out(&self) -> bool {
        !matches!(self, Self::HistorySaturated | Self::ZoneUnknown(_))
    }
}

/// A condition that let nothing happen in a turn.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct UnmetCondition {
    /// Of which journey.
    pub journey: JourneyId,
    /// Of which version.
    pub version: DefinitionVersion,
    /// Where it stands.
    pub place: JourneyPlace,
    /// What was the matter with it.
    pub skip_reason: SkipReason,
    /// How many times more than once.
    pub n_more: u32,
}

/// Returns the path of the missing field, if a recorded cause ([`SkipReason::detail`]) reports one.
///
/// Facts and counts store the errors of expressions and templates as text. This is the only place
/// that parses them.
#[must_use]
pub fn absent_path(cause: &str) -> Option<String> {
    if let Some((before, _)) = cause.split_once("` is undefined") {
        return before.rsplit('`').next().map(str::to_owned);
    }
    let (field, rest) = cause.split_once("no field `")?.1.split_once("` in `")?;
    Some(format!("{}.{field}", rest.split('`').next()?))
}

impl JourneyPlace {
    /// Where the rule lets someone in.
    #[must_use]
    pub fn of_rule(rule: &EntryRule) -> Self {
        match &rule.trigger {
            EntryTrigger::Event { name, .. } => Self::Event(name.clone()),
            EntryTrigger::Api => Self::Enrollment,
            EntryTrigger::Qualify => Self::Qualified,
            EntryTrigger::Schedule(_) => Self::Scheduled,
            EntryTrigger::AfterJourney { journey, .. } => Self::AfterJourney(journey.clone()),
        }
    }

    /// Whether someone enters there.
    #[must_use]
    pub const fn is_entry(&self) -> bool {
        match self {
            Self::Event(_)
            | Self::Enrollment
            | Self::Qualified
            | Self::Scheduled
            | Self::AfterJourney(_) => true,
            Self::Exit(_) | Self::Goal(_) | Self::Step(_) => false,
        }
    }

    /// Where someone enters by this.
    pub(crate) fn of_entry(entry: &EntrySource) -> Self {
        match entry {
            EntrySource::Event(event) => Self::Event(event.name.clone()),
            EntrySource::Enrolled(_) => Self::Enrollment,
            EntrySource::Qualified => Self::Qualified,
            EntrySource::Scheduled(_) => Self::Scheduled,
            EntrySource::AfterJourney(ended) => Self::AfterJourney(ended.journey.clone()),
        }
    }
}

impl UnmetCondition {
    /// Whether it is the same thing once more.
    fn repeats(&self, other: &Self) -> bool {
        self.skip_reason == other.skip_reason
            && self.place == other.place
            && self.version == other.version
            && self.journey == other.journey
    }

    /// Puts them in order, each once with its number.
    pub(crate) fn summed(mut conditions: Vec<Self>) -> Vec<Self> {
        conditions.sort_unstable();
        conditions.dedup_by(|next, first| {
            let repeats = next.repeats(first);
            first.n_more += u32::from(repeats) * (next.n_more + 1);
            repeats
        });
        conditions
    }
}

impl Measure for UnmetCondition {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES + self.skip_reason.detail().map_or(0, str::len)
    }
}

#[cfg(test)]
mod tests;
