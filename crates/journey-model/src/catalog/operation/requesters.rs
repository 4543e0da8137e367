//! Tracks the operations that requested a pause or stop, which ends when all of them are reverted.
//! Several can request the same one, and reverting a resume reapplies earlier requests.

use std::mem::discriminant;

use journey_types::{JourneyId, Verb};

use super::{Directive, Operation};
use crate::catalog::Catalog;
use crate::catalog::control::Instruction;

impl Directive {
    /// Whether both are pauses, or both stops, with the same filter.
    fn is_like(&self, other: &Self) -> bool {
        discriminant(&self.verb) == discriminant(&other.verb) && self.has_filter_of(other)
    }
}

impl Operation {
    fn asks(&self, asked: &Directive) -> bool {
        self.directives.iter().any(|it| it.is_like(asked))
    }

    /// Whether this operation lifts the given pause or stop of operation `number`.
    fn ends(&self, number: u32, asked: &Directive) -> bool {
        let mut lifts = self.lifts.iter();
        lifts.any(|(of, journey)| *of == number && journey == asked.journey.as_str())
            && self.lifted.iter().any(|it| it.is_like(asked))
    }
}

impl Catalog {
    /// The filtered pauses of operation `by` in the journey that remain in effect after
    /// `operation`. An instance stores the operation that paused it, not the filter.
    #[must_use]
    pub fn pauses_left(&self, by: u32, journey: &JourneyId, operation: u32) -> Vec<&Directive> {
        let asked: Vec<&Directive> = match self.operations.get(&by) {
            Some(asker) => asker.directives.iter().collect(),
            None => {
                let filters = self
                    .controls
                    .get(journey)
                    .into_iter()
                    .flat_map(|it| &it.filters);
                filters
                    .filter(|(of, _)| *of == by)
                    .map(|(_, it)| it)
                    .collect()
            }
        };
        let is_left = |asked: &&Directive| {
            let mut since = self.operations.range(..=operation);
            asked.journey == *journey
                && matches!(asked.verb, Verb::Pause { .. })
                && !asked.is_of_all()
                && !since.any(|(_, it)| it.ends(by, asked))
        };
        asked.into_iter().filter(is_left).collect()
    }

    /// The operations that requested the journey-wide pause or stop that began at `since`. Empty if
    /// the first one is no longer retained, because it cannot be reverted.
    pub(super) fn requesters_of(&self, asked: &Directive, since: &Instruction) -> Vec<u32> {
        let later = self.operations.values().filter(|it| it.said.at >= since.at);
        let is_ended = |number| later.clone().any(|it| it.ends(number, asked));
        let askers = later
            .clone()
            .filter(|it| it.asks(asked) && !is_ended(it.number));
        let is_known = askers.clone().any(|it| it.said == *since);
        askers.filter(|_| is_known).map(|it| it.number).collect()
    }

    /// Whether the request of operation `number` is fully undone once `reverted` is reverted.
    pub(super) fn is_withdrawn(&self, number: u32, asked: &Directive, reverted: u32) -> bool {
        if number == reverted || self.reverted_by(number).is_some() {
            return true;
        }
        let resume = self.operations.get(&number).and_then(|it| it.reverts());
        let resume = resume.and_then(|it| self.operations.get(&it));
        resume.is_some_and(|resume| self.is_abandoned(resume, asked, reverted))
    }

    /// Whether all operations that requested the pause or stop lifted by `resume` are reverted.
    pub(super) fn is_abandoned(
        &self,
        resume: &Operation,
        lifted: &Directive,
        reverted: u32,
    ) -> bool {
        // An exception ends no pause, and reverting it reapplies all pauses.
        let is_exception = resume.lifts.is_empty() && !lifted.is_of_all();
        let earlier = self.operations.range(..resume.number).map(|(_, it)| it);
        let askers = earlier.filter(|it| {
            it.asks(lifted)
                && (resume.ends(it.number, lifted) || (is_exception && it.reverts().is_none()))
        });
        let mut askers = askers.peekable();
        askers.peek().is_some() && askers.all(|it| self.is_withdrawn(it.number, lifted, reverted))
    }
}
