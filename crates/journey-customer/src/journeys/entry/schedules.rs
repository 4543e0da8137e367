//! Arms and fires the timers of anniversaries and of schedules in the customer's time zone.
//!
//! A timer is armed when the customer is created, or by the sweep that follows a publish. It moves
//! when the time zone or the date changes. The entry and the advance of the timer are facts of one
//! turn, so a failover can neither repeat nor lose a run.

use journey_expression::{resolve_zone, zone_of_traits};
use journey_model::{CustomerRuns, Plan};
use journey_types::{JourneyId, Sequence, Timestamp};

use super::admission::PAUSED;
use super::fact::EntryFact;
use super::{EntrySource, ScheduleTimer};
use crate::journeys::segments::fact::ConditionFact;
use crate::journeys::segments::pending::PendingFact;
use crate::kernel::{ConditionPlace, EvaluationSubject, FactBody, SkipReason, Turn};

impl Turn<'_> {
    /// Arms the timers of triggers that were published since the customer's last turn.
    /// Must come before the turn's first fact.
    pub(crate) fn sync_schedules(&mut self) {
        if self.context.may_be_behind && self.state.last_sequence > Sequence::default() {
            self.update_schedules(Some(self.state.stamp));
        }
    }

    /// Moves the timers if the facts of this turn may have changed the time zone or a date.
    pub(crate) fn rearm_schedules(&mut self) {
        if self.context.catalog.customer_schedules.is_empty() {
            return;
        }
        let may_move = self.state.facts().iter().any(|fact| {
            matches!(
                fact.body,
                FactBody::Created { .. }
                    | FactBody::Profile(_)
                    | FactBody::Identity(_)
                    | FactBody::Incident(_)
            )
        });
        if may_move && self.state.incidents.parked.is_none() {
            self.update_schedules(None);
        }
    }

    /// Carries out the runs whose timers are due at an instant.
    pub(crate) fn fire_schedules(&mut self, due_at: Timestamp) {
        let timers = self.state.journeys.timers.iter();
        let due = timers.filter(|(_, timer)| timer.due_at == Some(due_at));
        let due: Vec<JourneyId> = due.map(|(journey, _)| journey.clone()).collect();
        for journey in due {
            self.budget.spend_step();
            self.fire_schedule(&journey);
        }
    }

    /// Several overdue runs, as after an outage, cause one entry.
    fn fire_schedule(&mut self, journey: &JourneyId) {
        let Some((mut timer, Some(runs))) = self.current_timer(journey, None) else {
            return self.update_schedule(journey, None);
        };
        let run_at = runs.next(timer.cursor).filter(|at| *at < self.stamp);
        let next_after = |at| {
            runs.next(runs.advance(timer.cursor, at))
                .filter(|at| *at < self.stamp)
        };
        let open = run_at.and_then(|at| self.first_open_run(journey, at, next_after));
        if run_at.is_some() {
            timer.cursor = runs.advance(timer.cursor, self.stamp);
        }
        self.arm(journey, timer, runs.next(timer.cursor));
        if let Some(run_at) = open {
            self.enter_scheduled(journey, run_at);
        }
    }

    /// `unchanged_since` is the time since which the profile has been as it is; `None` means now.
    fn update_schedules(&mut self, unchanged_since: Option<Timestamp>) {
        let published = &self.context.catalog.customer_schedules;
        let armed = self.state.journeys.timers.keys();
        let removed: Vec<JourneyId> = armed
            .filter(|it| !published.contains_key(*it))
            .cloned()
            .collect();
        for journey in published.keys().chain(&removed) {
            self.update_schedule(journey, unchanged_since);
        }
    }

    fn update_schedule(&mut self, journey: &JourneyId, unchanged_since: Option<Timestamp>) {
        let Some((timer, runs)) = self.current_timer(journey, unchanged_since) else {
            return self.set_timer(journey, None);
        };
        let known = self.state.journeys.timers.get(journey);
        let has_invalid_date = runs.as_ref().is_some_and(CustomerRuns::has_invalid_date);
        let next = runs.and_then(|runs| runs.next(timer.cursor));
        if has_invalid_date && known.is_none_or(|known| known.key != timer.key) {
            self.report_invalid_date(journey);
        } else if known.is_none() && next.is_none() {
            return;
        }
        self.arm(journey, timer, next);
    }

    /// The customer's timer under the published trigger, with the runs. There are no runs without
    /// the trait of an anniversary. Returns `None` if the trigger does not apply to the customer.
    fn current_timer(
        &self,
        journey: &JourneyId,
        unchanged_since: Option<Timestamp>,
    ) -> Option<(ScheduleTimer, Option<CustomerRuns>)> {
        let catalog = self.context.catalog;
        let trigger_key = *catalog.customer_schedules.get(journey)?;
        let plan = catalog
            .newest_plan(journey)
            .filter(|_| self.state.is_person())?;
        let traits = &self.state.profile.traits;
        let workspace_zone = Some(self.context.workspace_zone);
        let zone = resolve_zone(zone_of_traits(traits), plan.zone.as_deref(), workspace_zone);
        let published = self.control(journey).and_then(|it| it.customer_schedule);
        let published_at = published.filter(|it| it.key == trigger_key).map(|it| it.at);
        let schedule = plan.customer_schedule()?;
        let runs = schedule.for_customer(traits, zone, published_at);
        let key = runs
            .as_ref()
            .map_or(0, |runs| trigger_key ^ runs.date_key());
        let known = self.state.journeys.timers.get(journey);
        let mut timer = known.copied().unwrap_or_default();
        if timer.key != key {
            if plan.repeats_run_after_edit() {
                timer.cursor.local_time = Timestamp::default();
            }
            // A run between the publish and the sweep's visit still counts.
            let since = unchanged_since.filter(|_| published_at.is_some());
            (timer.key, timer.cursor.since) = (key, since.unwrap_or(self.stamp));
        }
        // A timer can outlast the removal of its trigger, as when the journey is archived and restored.
        timer.cursor.since = timer.cursor.since.max(published_at.unwrap_or_default());
        Some((timer, runs))
    }

    /// Stores the timer with the due time of its next run. An overdue run fires at once.
    fn arm(&mut self, journey: &JourneyId, mut timer: ScheduleTimer, next: Option<Timestamp>) {
        timer.due_at = match next {
            Some(at) if at < self.stamp => {
                Some(timer.due_at.unwrap_or(Timestamp::MAX).min(self.stamp))
            }
            Some(_) | None => next,
        };
        self.set_timer(journey, Some(timer));
    }

    fn set_timer(&mut self, journey: &JourneyId, timer: Option<ScheduleTimer>) {
        if self.state.journeys.timers.get(journey) != timer.as_ref() {
            let journey = journey.clone();
            self.record(EntryFact::TimerSet { journey, timer });
        }
    }

    fn report_invalid_date(&self, journey: &JourneyId) {
        let plan = self.plan_to_enter(journey);
        if let Some((plan, schedule)) = plan.zip(plan.and_then(Plan::customer_schedule)) {
            let reason = format!(
                "the trait `{}` is not a date such as 1990-05-01",
                schedule.text
            );
            self.report_skip(
                EvaluationSubject::outside(plan),
                ConditionPlace::Entry(&EntrySource::Scheduled(self.stamp)),
                SkipReason::NotEvaluated(reason),
            );
        }
    }

    /// Carries out the runs for which the sweep visits all customers.
    pub(crate) fn enter_shared_runs(&mut self) {
        // Until its data returns, the customer that it is split from has its record of earlier runs.
        if self.state.awaits_split() {
            return;
        }
        let catalog = self.context.catalog;
        for wave in self.context.waves {
            let next_after = |at| catalog.newest_plan(&wave.journey)?.next_run(at);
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
    fn first_open_run(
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
    fn enter_scheduled(&mut self, journey: &JourneyId, run_at: Timestamp) {
        let is_open = match self.entry_rejection(journey) {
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
                self.enter_by_state(journey, entry);
            }
            Err(Some(failure @ SkipReason::NotEvaluated(_))) => {
                self.report_failure_once(plan, entry, failure);
            }
            Err(_) => {}
        }
    }

    fn report_failure_once(&mut self, plan: &Plan, entry: &EntrySource, failure: SkipReason) {
        let reported = self.state.journeys.reported_failures.get(&plan.journey);
        if reported == Some(&plan.version) {
            return;
        }
        self.record(ConditionFact::Pending(PendingFact::FailureReported {
            journey: plan.journey.clone(),
            version: plan.version,
        }));
        self.report_skip(
            EvaluationSubject::outside(plan),
            ConditionPlace::Entry(entry),
            failure,
        );
    }
}
