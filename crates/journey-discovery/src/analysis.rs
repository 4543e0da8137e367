//! Brings events of any order to a study person by person, each event once.

use std::collections::HashSet;

use journey_event_files::Sorter;
use journey_types::{CustomerEvent, Timestamp};

use crate::error::{DiscoveryError, at_most};
use crate::limits::{NAMES_MAX, PERSON_EVENTS_MAX};
use crate::names::Names;
use crate::sighting::{Seen, Sighting};

/// A question to events.
pub trait Study {
    /// Its answer.
    type Report;

    /// Whether it takes the events of all people by their time, and not person by person.
    const GOES_BY_TIME: bool = false;

    /// What it keeps of an event; `None` of one that does not concern it.
    fn look_at(&mut self, event: &CustomerEvent, names: &mut Names) -> Option<Seen>;

    /// Takes what it kept of one person, case by case and in the order of time. `end` is when the
    /// last event of all occurred.
    ///
    /// # Errors
    /// When its sums would grow beyond their bounds.
    fn take(
        &mut self,
        person: &[Sighting],
        names: &Names,
        end: Timestamp,
    ) -> Result<(), DiscoveryError>;

    /// Says what came of it.
    fn report(self, names: &Names) -> Self::Report;
}

/// A study while its events are read.
#[derive(Debug)]
pub struct Analysis<S> {
    study: S,
    names: Names,
    sorter: Sorter<Sighting>,
    n_read: u64,
    end: Timestamp,
}

impl<S: Study> Analysis<S> {
    /// Spills events to temporary files beyond so many bytes.
    pub fn new(study: S, sort_size_bytes_max: usize) -> Self {
        Self {
            study,
            names: Names::default(),
            sorter: Sorter::new(sort_size_bytes_max),
            n_read: 0,
            end: Timestamp::EPOCH,
        }
    }

    /// Takes an event, also a repeat.
    ///
    /// # Errors
    /// When it cannot be spilled to disk, or brings one name too many.
    pub fn push(&mut self, event: &CustomerEvent) -> Result<(), DiscoveryError> {
        self.end = self.end.max(event.occurred_at);
        let Some(seen) = self.study.look_at(event, &mut self.names) else {
            return Ok(());
        };
        at_most(self.names.len(), NAMES_MAX, "names and values")?;
        self.n_read += 1;
        let mut sighting = Sighting::of(event, seen, self.n_read);
        if S::GOES_BY_TIME {
            sighting.turn = 0;
        }
        Ok(self.sorter.push(sighting)?)
    }

    /// Answers the question.
    ///
    /// # Errors
    /// When what was spilled to disk does not read, or the sums grow beyond their bounds.
    pub fn finish(mut self) -> Result<S::Report, DiscoveryError> {
        let mut person: Vec<Sighting> = Vec::new();
        let mut known = HashSet::new();
        for sighting in self.sorter.finish()? {
            let sighting = sighting?;
            // A repeat has the time of its original, so a cut between two instants parts none.
            let is_next = person.last().is_some_and(|last| {
                last.turn != sighting.turn
                    || person.len() >= PERSON_EVENTS_MAX / 2 && last.at != sighting.at
                    || person.len() >= PERSON_EVENTS_MAX
            });
            if is_next {
                self.study.take(&person, &self.names, self.end)?;
                for taken in person.drain(..) {
                    known.remove(&taken.fingerprint);
                }
            }
            if known.insert(sighting.fingerprint) {
                person.push(sighting);
            }
        }
        if !person.is_empty() {
            self.study.take(&person, &self.names, self.end)?;
        }
        Ok(self.study.report(&self.names))
    }
}
