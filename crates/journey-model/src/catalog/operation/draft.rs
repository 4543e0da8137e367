//! An operation before it is stored: its number and its changes to the journey controls.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use journey_types::{DefinitionVersion, JourneyId, Verb};

use super::{Directive, Operation};
use crate::catalog::Catalog;
use crate::catalog::canary::{Canary, CanarySettings};
use crate::catalog::control::{Instruction, JourneyControl, StopPeriod};
use crate::limits::{FILTERS_PER_JOURNEY_MAX, REVERTIBLE_FOR};

/// Builds the next operation on top of a catalog. Invalid directives are rejected with a reason.
#[derive(Debug, Clone)]
pub struct OperationDraft<'c> {
    catalog: &'c Catalog,
    /// The operation so far.
    pub operation: Operation,
    /// The resulting controls of the affected journeys.
    pub controls: BTreeMap<JourneyId, JourneyControl>,
    /// Earlier versions to republish as new versions. A superseded version never gains customers,
    /// so that it can be retired.
    pub republished: Vec<(JourneyId, DefinitionVersion)>,
}

impl<'c> OperationDraft<'c> {
    /// Creates an empty draft.
    #[must_use]
    pub fn new(catalog: &'c Catalog, mut said: Instruction) -> Self {
        let last = catalog.operations.values().next_back();
        // Keep operation times monotonic despite clock skew between nodes.
        said.at = last.map_or(said.at, |last| said.at.max(last.said.at));
        let operation = Operation {
            number: last.map_or(1, |last| last.number + 1),
            directives: Vec::new(),
            lifted: Vec::new(),
            lifts: Vec::new(),
            clocks: BTreeMap::new(),
            id: String::new(),
            reason: String::new(),
            sweep: last.map_or(0, |last| last.sweep),
            n_sweeps: last.map_or(0, |last| last.n_sweeps),
            said,
            cancelled: None,
        };
        Self {
            catalog,
            operation,
            controls: BTreeMap::new(),
            republished: Vec::new(),
        }
    }

    /// Adds a directive.
    ///
    /// # Errors
    /// When the directive is invalid in the journey's current state.
    pub fn add(&mut self, mut directive: Directive) -> Result<(), String> {
        let journey = directive.journey.clone();
        match directive.verb {
            Verb::Revert(number) => return self.revert(number),
            Verb::Promote => return self.promote(&journey),
            Verb::Pause { .. } | Verb::Stop { .. } => self.restrict(&directive)?,
            Verb::Resume => self.resume(&directive)?,
            Verb::Migrate(_) => {
                self.reject_canary(&journey)?;
                directive.verb = Verb::Migrate(self.newest(&journey));
            }
            Verb::Launch { .. } => {
                if let Some(refusal) = self.control(&journey).refusal() {
                    return Err(format!(
                        "journey `{journey}` is {refusal} and accepts no entries; resume it first"
                    ));
                }
            }
            Verb::Publish { .. } => {
                return Err("a version is published with its files, by `PublishEdit`".to_owned());
            }
            // A mistyped year would end every wait at once, and sent messages cannot be recalled.
            Verb::WaitUntil(at) if at < self.operation.said.at => {
                return Err(format!(
                    "{at} has passed, so every wait would end now; if that is intended, use `accelerate` to `0s`"
                ));
            }
            Verb::WaitLonger(_)
            | Verb::WaitUntil(_)
            | Verb::WaitAtMost(_)
            | Verb::WaitShorter(_)
            | Verb::SkipTo(_)
            | Verb::Prioritize(_) => {}
        }
        self.push(directive);
        Ok(())
    }

    /// Publishes a journey's newest version with this operation, either as a canary or for all
    /// customers. In the latter case, running instances follow its migration rules.
    pub fn publish(
        &mut self,
        journey: &JourneyId,
        replaces: DefinitionVersion,
        canary: Option<CanarySettings>,
    ) {
        let (version, is_canary) = (self.newest(journey), canary.is_some());
        let (operation, since) = (self.operation.number, self.operation.said.at);
        self.control(journey).canary = canary.map(|settings| Canary {
            operation,
            baseline: replaces,
            settings,
            stage: 0,
            since,
        });
        let verb = Verb::Publish {
            version,
            replaces,
            is_canary,
        };
        self.push(Directive::of_all(journey.clone(), verb));
        let plan = self.catalog.newest_plan(journey);
        if !is_canary && plan.is_some_and(|plan| plan.migration.is_some()) {
            self.push(Directive::of_all(journey.clone(), Verb::Migrate(version)));
        }
    }

    /// Reverts a whole operation.
    ///
    /// # Errors
    /// When the operation can no longer be reverted.
    pub fn revert(&mut self, number: u32) -> Result<(), String> {
        // An active canary can be reverted regardless of its age.
        for (journey, control) in self.catalog.controls.iter() {
            if let Some(canary) = control.canary.as_ref().filter(|it| it.operation == number) {
                self.unpublish(journey, self.newest(journey), canary.baseline)?;
                self.push(Directive::of_all(journey.clone(), Verb::Revert(number)));
            }
        }
        if !self.republished.is_empty() {
            return Ok(());
        }
        let reverted = self.revertible(number)?;
        for directive in &reverted.directives {
            if let Verb::Publish {
                version, replaces, ..
            } = directive.verb
            {
                self.unpublish(&directive.journey, version, replaces)?;
            }
        }
        let journeys: BTreeSet<_> = reverted.directives.iter().map(|it| &it.journey).collect();
        for journey in journeys {
            self.push(Directive::of_all(journey.clone(), Verb::Revert(number)));
            self.lift_unrequested(number, journey);
        }
        let catalog = self.catalog;
        let lifted = reverted.lifted.iter();
        let mut wanted = lifted.filter(|it| !catalog.is_abandoned(reverted, it, number));
        wanted.try_for_each(|it| self.add(it.clone()))
    }

    /// Discards the pending entries of the journeys whose control this draft has changed so far.
    pub fn skip_pending_entries(&mut self) {
        let changed = self.changed_controls().map(|(journey, _)| journey.clone());
        for journey in changed.collect::<Vec<_>>() {
            self.control(&journey).skipped_at = Some(self.operation.said.at);
        }
    }

    /// Requests a sweep that applies the journey's new version to every customer.
    pub fn request_sweep(&mut self, journey: &JourneyId) {
        self.control(journey).n_sweeps += 1;
    }

    /// Requests a sweep that arms the timers of a new anniversary or per-customer schedule.
    pub fn arm_schedule(&mut self, journey: &JourneyId, key: u64) {
        let at = self.operation.said.at;
        self.control(journey).customer_schedule =
            Some(crate::plan::schedule::SchedulePublish { key, at });
        self.request_sweep(journey);
    }

    /// The controls that differ from those in effect.
    pub fn changed_controls(&self) -> impl Iterator<Item = (&JourneyId, &JourneyControl)> {
        self.controls.iter().filter(|(journey, control)| {
            let before = self.catalog.controls.get(*journey);
            **control != before.cloned().unwrap_or_default()
        })
    }

    /// The catalog as it would be with this operation in effect.
    #[must_use]
    pub fn active_catalog(&self) -> Catalog {
        let mut catalog = self.catalog.clone();
        let operation = Arc::new(self.operation.clone());
        Arc::make_mut(&mut catalog.operations).insert(operation.number, operation);
        Arc::make_mut(&mut catalog.controls).extend(self.controls.clone());
        for own in catalog.by_workspace.values_mut().map(Arc::make_mut) {
            own.operations = Arc::clone(&catalog.operations);
            own.controls = Arc::clone(&catalog.controls);
        }
        catalog
    }

    fn push(&mut self, directive: Directive) {
        let now = self.operation.said.at;
        let clock = self.control(&directive.journey).clock_at(now);
        let operation = &mut self.operation;
        if directive.visits() && !operation.visits() {
            operation.sweep = self.catalog.n_sweeps() + 1;
            operation.n_sweeps += 1;
        }
        operation
            .clocks
            .insert(directive.journey.to_string(), clock);
        operation.directives.push(directive);
    }

    fn control(&mut self, journey: &JourneyId) -> &mut JourneyControl {
        let known = || {
            self.catalog
                .controls
                .get(journey)
                .cloned()
                .unwrap_or_default()
        };
        self.controls.entry(journey.clone()).or_insert_with(known)
    }

    fn newest(&self, journey: &JourneyId) -> DefinitionVersion {
        let plan = self.catalog.newest_plan(journey);
        plan.map(|plan| plan.version).unwrap_or_default()
    }

    /// The journey-wide pause and stop, each with the operations that requested it.
    fn restrictions(&mut self, journey: &JourneyId) -> Vec<(Directive, Vec<u32>)> {
        let catalog = self.catalog;
        let control = self.control(journey);
        let pause = Verb::Pause {
            timers_run: control.timers_run,
            queue_events: control.queues_events,
        };
        let stop = Verb::Stop {
            ends_running: false,
        };
        let both = [(&control.paused, pause), (&control.stopped, stop)].into_iter();
        let standing = both.filter_map(|(since, verb)| {
            let asked = Directive::of_all(journey.clone(), verb);
            let askers = catalog.requesters_of(&asked, since.as_ref()?);
            Some((asked, askers))
        });
        standing.collect()
    }

    /// Lifts the pauses and stops that no operation requests once `reverted` is reverted.
    fn lift_unrequested(&mut self, reverted: u32, journey: &JourneyId) {
        let (catalog, now) = (self.catalog, self.operation.said.at);
        for (asked, askers) in self.restrictions(journey) {
            let is_withdrawn = |it: &u32| catalog.is_withdrawn(*it, &asked, reverted);
            if askers.is_empty() || !askers.iter().all(is_withdrawn) {
                continue;
            }
            if matches!(asked.verb, Verb::Pause { .. }) {
                self.control(journey).end_pause(now);
            } else {
                self.end_stop(journey);
            }
        }
        let filters = &mut self.control(journey).filters;
        let lifted = filters.extract_if(.., |(of, it)| catalog.is_withdrawn(*of, it, reverted));
        let said_again: Vec<_> = lifted.filter(|(of, _)| *of != reverted).collect();
        drop_lone_exceptions(filters);
        for (number, lifted) in said_again {
            self.operation.lifts.push((number, journey.to_string()));
            self.operation.lifted.push(lifted);
        }
    }

    fn end_stop(&mut self, journey: &JourneyId) {
        let until = self.operation.said.at;
        let control = self.control(journey);
        if let Some(stop) = control.stopped.take() {
            control.last_stop = Some(StopPeriod {
                from: stop.at,
                until,
            });
        }
    }

    /// Applies a pause or a stop.
    fn restrict(&mut self, directive: &Directive) -> Result<(), String> {
        if !directive.is_of_all() {
            return self.add_filter(directive);
        }
        let (said, journey) = (self.operation.said.clone(), &directive.journey);
        let is_said_again = self.operation.reverts().is_some();
        let control = self.control(journey);
        let changed = if let Verb::Stop { ends_running } = directive.verb {
            control.stop(ends_running, said)
        } else {
            let timers_run = matches!(
                directive.verb,
                Verb::Pause {
                    timers_run: true,
                    ..
                }
            );
            if control.paused.is_some() && control.timers_run != timers_run && !is_said_again {
                let timers = if control.timers_run {
                    "running"
                } else {
                    "held"
                };
                return Err(format!(
                    "journey `{journey}` is paused already, with its timers {timers}; to change that, resume and pause it in one change-set"
                ));
            }
            let paused = control.pause(said);
            paused.map(|paused| JourneyControl {
                timers_run,
                ..paused
            })
        };
        if let Some(changed) = changed {
            *control = changed;
        }
        control.queues_events |= directive.queues_events();
        Ok(())
    }

    fn add_filter(&mut self, directive: &Directive) -> Result<(), String> {
        // A stop at a step needs no filter: it blocks no entries and leaves nothing to resume.
        if directive.step.is_some() && !matches!(directive.verb, Verb::Pause { .. }) {
            return Ok(());
        }
        let (number, journey) = (self.operation.number, &directive.journey);
        let filters = &mut self.control(journey).filters;
        if filters.len() >= FILTERS_PER_JOURNEY_MAX {
            return Err(format!(
                "journey `{journey}` is paused or stopped by {FILTERS_PER_JOURNEY_MAX} filters, which is the limit; revert one, or resume the journey"
            ));
        }
        filters.push((number, directive.clone()));
        Ok(())
    }

    /// Without a filter, lifts all pauses and stops. With the filter of a pause or stop, lifts that
    /// one. Any other filter adds an exception.
    fn resume(&mut self, directive: &Directive) -> Result<(), String> {
        let (journey, now) = (&directive.journey, self.operation.said.at);
        let of_all = self.restrictions(journey);
        let control = self.control(journey);
        if let Some(refusal) = control.refusal().filter(|_| !directive.is_of_all()) {
            return Err(format!(
                "journey `{journey}` is {refusal} as a whole; resume all of it, and pause the customers who should wait in the same change-set"
            ));
        }
        self.end_stop(journey);
        let control = self.control(journey);
        control.end_pause(now);
        let is_lifted = |(_, it): &mut (u32, Directive)| {
            directive.is_of_all() || (it.verb != Verb::Resume && it.has_filter_of(directive))
        };
        let lifted: Vec<_> = control.filters.extract_if(.., is_lifted).collect();
        drop_lone_exceptions(&mut control.filters);
        if lifted.is_empty() && !control.filters.is_empty() {
            let standing = control.filters.iter().map(|(_, it)| it);
            let pauses = standing.filter(|it| matches!(it.verb, Verb::Pause { .. }));
            let pauses: Vec<Directive> = pauses.cloned().collect();
            self.operation.lifted.extend(pauses);
            self.add_filter(directive)?;
        }
        for (number, mut lifted) in lifted {
            if let Verb::Stop { ends_running } = &mut lifted.verb {
                *ends_running = false;
            }
            self.operation.lifts.push((number, journey.to_string()));
            self.operation.lifted.push(lifted);
        }
        for (lifted, askers) in of_all {
            let askers = askers.into_iter().map(|it| (it, journey.to_string()));
            self.operation.lifts.extend(askers);
            self.operation.lifted.push(lifted);
        }
        Ok(())
    }

    fn promote(&mut self, journey: &JourneyId) -> Result<(), String> {
        let canary = self.control(journey).canary.take();
        let canary = canary.ok_or_else(|| format!("journey `{journey}` has no canary"))?;
        self.publish(journey, canary.baseline, None);
        Ok(())
    }

    fn reject_canary(&mut self, journey: &JourneyId) -> Result<(), String> {
        let canary = self.control(journey).canary.as_ref();
        canary.map_or(Ok(()), |canary| Err(canary.refusal(journey)))
    }

    fn revertible(&self, number: u32) -> Result<&'c Operation, String> {
        let operation = self.catalog.operations.get(&number);
        let operation = operation
            .ok_or_else(|| format!("operation {number} does not exist or is no longer retained"))?;
        if let Some(first) = operation.reverts() {
            return Err(format!(
                "operation {number} is itself a revert; repeat operation {first} instead"
            ));
        }
        if operation.directives.iter().any(|it| {
            matches!(
                it.verb,
                Verb::Publish {
                    is_canary: true,
                    ..
                }
            )
        }) {
            return Err(format!(
                "the canary of operation {number} is over; `journeyctl op list` shows by which operation"
            ));
        }
        if let Some(by) = self.catalog.reverted_by(number) {
            return Err(format!(
                "operation {number} was reverted already, by operation {by}"
            ));
        }
        let is_late = self.operation.said.at > operation.revertible_until()
            && operation.directives.iter().any(|it| it.verb.expires());
        if is_late {
            return Err(format!(
                "operation {number} is older than {REVERTIBLE_FOR}: the previous state is no longer stored"
            ));
        }
        Ok(operation)
    }

    fn unpublish(
        &mut self,
        journey: &JourneyId,
        version: DefinitionVersion,
        replaces: DefinitionVersion,
    ) -> Result<(), String> {
        let newest = self.newest(journey);
        let hash = |version| self.catalog.plan(journey, version).map(|plan| &plan.hash);
        if hash(newest) != hash(version) {
            return Err(format!(
                "journey `{journey}` has changed since, to version {newest}; revert that first, or publish the version that you want"
            ));
        }
        self.control(journey).canary = None;
        self.republished.push((journey.clone(), replaces));
        Ok(())
    }
}

/// Removes the exceptions once no filtered pause or stop remains.
fn drop_lone_exceptions(filters: &mut Vec<(u32, Directive)>) {
    if filters.iter().all(|(_, it)| it.verb == Verb::Resume) {
        filters.clear();
    }
}
