//! Which operations a pause or a stop stands for. Several may ask the same, and the revert of a resume
//! says again what others had asked: it ends when the last of them is taken back.

use std::mem::discriminant;

use journey_types::{JourneyId, Verb};

use super::{Directive, Operation};
use crate::catalog::Catalog;
use crate::control::Instruction;

impl Directive {
    /// Whether both are pauses, or both stops, of the same people.
    fn is_like(&self, other: &Self) -> bool {
        discriminant(&self.verb) == discriminant(&other.verb) && self.has_filter_of(other)
    }
}

impl Operation {
    fn asks(&self, asked: &Directive) -> bool {
        self.directives.iter().any(|it| it.is_like(asked))
    }

    /// Whether it ends that pause or stop of the operation of that number.
    fn ends(&self, number: u32, asked: &Directive) -> bool {
        let mut lifts = self.lifts.iter();
        lifts.any(|(of, journey)| *of == number && journey == asked.journey.as_str())
            && self.lifted.iter().any(|it| it.is_like(asked))
    }
}

impl Catalog {
    /// The pauses by filter of operation `by` in that journey that `operation` leaves standing. An
    /// instance remembers the operation that paused it, not the filter.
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

    /// Who has asked for the pause or stop of a whole journey that holds since then. Nobody where the
    /// first is forgotten, since that one cannot be taken back.
    pub(super) fn askers(&self, asked: &Directive, since: &Instruction) -> Vec<u32> {
        let later = self.operations.values().filter(|it| it.said.at >= since.at);
        let is_ended = |number| later.clone().any(|it| it.ends(number, asked));
        let askers = later
            .clone()
            .filter(|it| it.asks(asked) && !is_ended(it.number));
        let is_known = askers.clone().any(|it| it.said == *since);
        askers.filter(|_| is_known).map(|it| it.number).collect()
    }

    /// Whether nothing is left of what operation `number` asked, once `reverted` is reverted too.
    pub(super) fn is_taken_back(&self, number: u32, asked: &Directive, reverted: u32) -> bool {
        if number == reverted || self.reverted_by(number).is_some() {
            return true;
        }
        let resume = self.operations.get(&number).and_then(|it| it.reverts());
        let resume = resume.and_then(|it| self.operations.get(&it));
        resume.is_some_and(|resume| self.is_unwanted(resume, asked, reverted))
    }

    /// Whether all who had asked for what a resume has lifted are taken back.
    pub(super) fn is_unwanted(
        &self,
        resume: &Operation,
        lifted: &Directive,
        reverted: u32,
    ) -> bool {
        // An exception ends no pause, and its revert says all of them again.
        let is_exception = resume.lifts.is_empty() && !lifted.is_of_all();
        let earlier = self.operations.range(..resume.number).map(|(_, it)| it);
        let askers = earlier.filter(|it| {
            it.asks(lifted)
                && (resume.ends(it.number, lifted) || (is_exception && it.reverts().is_none()))
        });
        let mut askers = askers.peekable();
        askers.peek().is_some() && askers.all(|it| self.is_taken_back(it.number, lifted, reverted))
    }
}
