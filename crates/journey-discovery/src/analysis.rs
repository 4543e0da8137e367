//! Sorts events and passes them to a study customer by customer, without duplicates.

use std::collections::HashSet;

use journey_event_files::Sorter;
use journey_types::{CustomerEvent, Timestamp};

use crate::error::{DiscoveryError, check_limit};
use crate::limits::{NAMES_MAX, PERSON_EVENTS_MAX};
use crate::names::Names;
use crate::sighting::{Seen, Sighting};
use crate::survey::Survey;
use crate::totals::Totals;

/// Computes one kind of report from events.
pub trait Study {
    /// The result.
    type Report;

    /// Whether the study takes the events of all customers in time order, instead of customer by
    /// customer.
    const IS_TIME_ORDERED: bool = false;

    /// Extracts what the study needs from an event, or returns `None` if the event is irrelevant.
    fn extract(&mut self, event: &CustomerEvent, names: &mut Names) -> Option<Seen>;

    /// Counts the events of one customer, sorted by case and time. `end` is the time of the last
    /// event of all customers.
    ///
    /// # Errors
    /// If the totals exceed their limits.
    fn process(
        &mut self,
        person: &[Sighting],
        names: &Names,
        end: Timestamp,
    ) -> Result<(), DiscoveryError>;

    /// Builds the report from the totals.
    fn report(self, names: &Names) -> Self::Report;
}

/// Collects the events for a study.
#[derive(Debug)]
pub struct Analysis<S> {
    study: S,
    names: Names,
    sorter: Sorter<Sighting>,
    n_read: u64,
    survey: Survey,
    /// Whether `survey` already covers all events.
    is_surveyed: bool,
}

impl<S: Study> Analysis<S> {
    /// Analyzes all events. Beyond `sort_size_bytes_max`, they are spilled to temporary files.
    pub fn new(study: S, sort_size_bytes_max: usize) -> Self {
        Self {
            study,
            names: Names::default(),
            sorter: Sorter::new(sort_size_bytes_max),
            n_read: 0,
            survey: Survey::default(),
            is_surveyed: false,
        }
    }

    /// Analyzes, in memory, the events of some of the customers that `survey` covers.
    pub fn of_part(study: S, survey: Survey) -> Self {
        Self {
            survey,
            is_surveyed: true,
            ..Self::new(study, usize::MAX)
        }
    }

    /// Adds an event, which may be a duplicate.
    ///
    /// # Errors
    /// When it cannot be spilled to disk, or there are too many distinct names.
    pub fn push(&mut self, event: &CustomerEvent) -> Result<(), DiscoveryError> {
        if !self.is_surveyed {
            self.survey.observe(event);
        }
        let Some(seen) = self.study.extract(event, &mut self.names) else {
            return Ok(());
        };
        check_limit(self.names.len(), NAMES_MAX, "names and values")?;
        self.n_read += 1;
        let mut sighting = Sighting::of(event, seen, self.n_read);
        if S::IS_TIME_ORDERED {
            sighting.group_key = 0;
        }
        Ok(self.sorter.push(sighting)?)
    }

    /// Returns the report.
    ///
    /// # Errors
    /// As [`Self::totals`].
    pub fn finish(self) -> Result<S::Report, DiscoveryError> {
        self.totals().map(Totals::report)
    }

    /// Counts all customers.
    ///
    /// # Errors
    /// When spilled events cannot be read, or the totals exceed their limits.
    pub fn totals(self) -> Result<Totals<S>, DiscoveryError> {
        let (mut study, names, survey) = (self.study, self.names, self.survey);
        let mut process = |person: &mut [Sighting]| {
            survey.id_order.reorder(person);
            study.process(person, &names, survey.last())
        };
        let mut person: Vec<Sighting> = Vec::new();
        let mut known = HashSet::new();
        for sighting in self.sorter.finish()? {
            let sighting = sighting?;
            // A duplicate has the same time as its original, so splitting between two instants
            // keeps them together.
            let is_next = person.last().is_some_and(|last| {
                last.group_key != sighting.group_key
                    || person.len() >= PERSON_EVENTS_MAX / 2 && last.at != sighting.at
                    || person.len() >= PERSON_EVENTS_MAX
            });
            if is_next {
                process(&mut person)?;
                for taken in person.drain(..) {
                    known.remove(&taken.fingerprint);
                }
            }
            if known.insert(sighting.fingerprint) {
                person.push(sighting);
            }
        }
        if !person.is_empty() {
            process(&mut person)?;
        }
        Ok(Totals { study, names })
    }
}
