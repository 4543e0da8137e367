//! Entries by the run of a schedule or an anniversary.

use journey_model::Plan;
use journey_types::{JourneyId, Timestamp};

use super::PAUSED;
use crate::entry::EntrySource;
use crate::skip_reason::SkipReason;
use crate::standing::fact::StandingFact;
use crate::standing::pending::PendingFact;
use crate::turn::{ConditionPlace, EvaluationSubject, Turn};

impl Turn<'_> {
    /// Carries out the runs for which the sweep visits all customers.
    pub(crate) fn enter_waves(&mut self) {
        // Until its data returns, the customer that it is split from has its record of earlier runs.
        if self.state.awaits_split() {
            return;
        }
        let catalog = self.context.catalog;
        for wave in self.context.waves {
            let next_after = |at| {
                catalog
                    .newest_plan(&wave.journey)?
                    .next_wave_in(catalog.stored_format, at)
            };
            // The latest run also reaches the customers who entered in an interrupted earlier run.
            let run_at = self
                .first_open_run(&wave.journey, wave.last_due_at, |_| None)
                .or_else(|| self.first_open_run(&wave.journey, wave.due_at, next_after));
            let Some(run_at) = run_at else {
                continue;
            };
            let memory = self.state.journeys.memories.get(&wave.journey);
            if memory.is_none_or(|it| !it.has_run_since(run_at)) {
                self.enter_scheduled(&wave.journey, run_at);
            }
        }
    }

    /// Skips the overdue runs that were due during a stop. After a slot move or an outage, they can
    /// reach the customer later than the resume.
    pub(in crate::turn) fn first_open_run(
        &self,
        journey: &JourneyId,
        run_at: Timestamp,
        next_after: impl FnOnce(Timestamp) -> Option<Timestamp>,
    ) -> Option<Timestamp> {
        match self
            .control(journey)
            .and_then(|it| it.stopped_until(run_at))
        {
            Some(resumed_at) => next_after(resumed_at).filter(|at| *at <= self.stamp),
            None => Some(run_at),
        }
    }

    /// Carries out one run for this customer. A false `where` and a stopped journey are not
    /// recorded, because every run would then write to every customer.
    pub(in crate::turn) fn enter_scheduled(&mut self, journey: &JourneyId, run_at: Timestamp) {
        let is_open = match self.entry_refusal(journey) {
            Some(PAUSED) => self.keeps_pending_entries(journey),
            refusal => refusal.is_none(),
        };
        let Some(plan) = self.plan_to_enter(journey).filter(|_| is_open) else {
            return;
        };
        let entry = &EntrySource::Scheduled(run_at);
        match self.check_rules(plan, entry) {
            Ok(()) => {
                self.budget.spend_step();
                self.enter_by_itself(journey, entry);
            }
            Err(Some(failure @ SkipReason::NotEvaluated(_))) => {
                self.report_failure_once(plan, entry, failure);
            }
            Err(_) => {}
        }
    }

    fn report_failure_once(&mut self, plan: &Plan, entry: &EntrySource, failure: SkipReason) {
        let reported = self.state.journeys.reported_failures.get(&plan.journey);
        if reported == Some(&plan.version) || !self.stores_pending_entries() {
            return;
        }
        self.record(StandingFact::Pending(PendingFact::FailureReported {
            journey: plan.journey.clone(),
            version: plan.version,
        }));
        self.tell(
            EvaluationSubject::outside(plan),
            ConditionPlace::Entry(entry),
            failure,
        );
    }
}
