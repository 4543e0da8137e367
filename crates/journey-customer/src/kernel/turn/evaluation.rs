//! Evaluates expressions in a turn, and tracks when time alone could change their results.

use std::cell::{Cell, OnceCell, RefCell};
use std::collections::BTreeMap;

use journey_expression::{
    CareField, CustomerScope, DerivedReader, EvaluationError, EventTotals, Expression,
    HistoryReader, InstanceScope, JourneysReader, LearnedField, Scope, ZONE_TRAITS, resolve_zone,
    unknown_zone_of_traits, zone_of_traits,
};
use journey_model::Plan;
use journey_types::{
    AggregateId, CustomerEvent, EventName, JourneyId, StepId, TimeSpan, Timestamp, Value,
};

use super::Turn;
use crate::journeys::{EntrySource, Instance};
use crate::kernel::limits::UNMET_CONDITIONS_MAX;
use crate::kernel::paused_turn::fact::TurnFact;
use crate::kernel::skip_reason::{JourneyPlace, SkipReason, UnmetCondition};
use crate::kernel::state::CustomerState;
use crate::kernel::stored_constants::{SUMMARIZED_NAMES_MAX, WINDOW_EVENTS_MAX};
use crate::kernel::traces::Change;
use crate::messaging::FallbackScope;
use crate::profile::{EventSummary, WindowEvents, history};

/// The context of an expression besides the customer.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct EvaluationSubject<'s> {
    /// The journey version that contains the expression.
    pub(crate) plan: Option<&'s Plan>,
    /// The current event.
    pub(crate) event: Option<&'s CustomerEvent>,
    /// The event by which the instance entered.
    pub(crate) entry: Option<&'s CustomerEvent>,
    /// The input of the enroll call.
    pub(crate) input: Option<&'s BTreeMap<String, Value>>,
    /// The instance.
    pub(crate) instance: Option<InstanceScope<'s>>,
    /// Its variables.
    pub(crate) vars: Option<&'s BTreeMap<String, Value>>,
    /// The time to which emotions and struggles are decayed. Defaults to the stamp.
    pub(crate) faded_to: Option<Timestamp>,
}

/// The location of a condition, for reporting skip reasons.
#[derive(Debug, Clone, Copy)]
pub(crate) enum ConditionPlace<'s> {
    /// The entry rule for this source.
    Entry(&'s EntrySource),
    /// The exit rule with this reason.
    Exit(&'s str),
    /// The goal of this id.
    Goal(&'s str),
    /// The step.
    Step(&'s StepId),
}

impl ConditionPlace<'_> {
    fn to_owned(self) -> JourneyPlace {
        match self {
            Self::Entry(entry) => JourneyPlace::of_entry(entry),
            Self::Exit(reason) => JourneyPlace::Exit(reason.to_owned()),
            Self::Goal(goal) => JourneyPlace::Goal(goal.to_owned()),
            Self::Step(step) => JourneyPlace::Step(step.clone()),
        }
    }
}

impl<'s> EvaluationSubject<'s> {
    /// A running instance.
    pub(crate) fn of(instance: &'s Instance, plan: &'s Plan) -> Self {
        Self {
            plan: Some(plan),
            event: None,
            entry: instance.entry.event(),
            input: instance.entry.input(),
            instance: Some(InstanceScope {
                key: instance.key.as_deref(),
                step: &instance.step,
                entered_at: instance.entered_at,
                shift: instance.shift(),
            }),
            vars: Some(&instance.vars),
            faded_to: None,
        }
    }

    /// An instance that may have ended, from the scope stored with its effect.
    pub(crate) fn of_fallback(scope: &'s FallbackScope, step: &'s StepId, plan: &'s Plan) -> Self {
        Self {
            plan: Some(plan),
            event: None,
            entry: scope.entry.event(),
            input: scope.entry.input(),
            instance: Some(InstanceScope {
                key: scope.key.as_deref(),
                step,
                entered_at: scope.entered_at,
                shift: scope.shift,
            }),
            vars: Some(&scope.vars),
            faded_to: None,
        }
    }

    /// A journey of which there is no instance (yet).
    pub(crate) fn outside(plan: &'s Plan) -> Self {
        Self {
            plan: Some(plan),
            ..Self::default()
        }
    }

    /// Adds the event or input of an entry.
    pub(crate) fn entering_by(mut self, entry: &'s EntrySource) -> Self {
        self.event = entry.event();
        self.input = entry.input();
        self
    }

    /// Sets the current event.
    pub(crate) const fn with_event(mut self, event: &'s CustomerEvent) -> Self {
        self.event = Some(event);
        self
    }
}

/// A condition's value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ConditionResult {
    /// Whether it holds.
    pub(crate) holds: bool,
    /// The next instant at which time alone could change that, through a window it read.
    pub(crate) changes_at: Option<Timestamp>,
}

/// The results and cached inputs of the expressions that a turn evaluates.
#[derive(Default)]
pub(crate) struct EvaluationScratch {
    /// Conditions that blocked an action. A `RefCell`, because evaluation takes `&self`.
    unmet: RefCell<Vec<UnmetCondition>>,
    /// The cached time zone from the customer's traits, if any.
    trait_zone: OnceCell<Option<Box<str>>>,
    /// The cached consent by purpose.
    consent: OnceCell<BTreeMap<String, Value>>,
    /// The items of the digest being rendered.
    pub(crate) gathered: Vec<Value>,
    /// The cached segment memberships.
    segments: OnceCell<Vec<Value>>,
}

impl EvaluationScratch {
    /// Drops the cached input that a fact has changed.
    pub(super) fn invalidate(&mut self, change: Change<'_>) {
        if matches!(change, Change::Trait(name) if ZONE_TRAITS.contains(&name)) {
            self.trait_zone = OnceCell::new();
        }
        if matches!(change, Change::Consent) {
            self.consent = OnceCell::new();
        }
        if matches!(change, Change::Segments) {
            self.segments = OnceCell::new();
        }
    }

    /// Drops the cached inputs that belong to the customer's holdings.
    pub(crate) fn invalidate_holdings(&mut self) {
        (self.trait_zone, self.consent) = (OnceCell::new(), OnceCell::new());
    }
}

/// Evaluates expressions for a handler. An expression can read data of every area, so the evaluator
/// borrows the whole turn, but does not expose it.
pub(crate) struct Evaluator<'t> {
    turn: &'t Turn<'t>,
}

impl<'t> Evaluator<'t> {
    pub(crate) const fn new(turn: &'t Turn<'t>) -> Self {
        Self { turn }
    }

    /// As [`Turn::passes`].
    pub(crate) fn passes(
        &self,
        filter: Option<&Expression>,
        subject: EvaluationSubject<'_>,
    ) -> bool {
        self.turn.passes(filter, subject)
    }
}

impl Turn<'_> {
    /// Whether an optional filter holds. A filter that fails does not hold, and is not reported.
    pub(crate) fn passes(
        &self,
        filter: Option<&Expression>,
        subject: EvaluationSubject<'_>,
    ) -> bool {
        filter.is_none_or(|it| self.read(subject, |scope| it.holds(scope)).0 == Ok(true))
    }

    /// Whether a condition holds. An error counts as false and is recorded.
    pub(crate) fn holds(
        &self,
        condition: &Expression,
        subject: EvaluationSubject<'_>,
        place: ConditionPlace<'_>,
    ) -> bool {
        self.evaluate_condition(condition, subject, place).holds
    }

    /// A condition's value with the instant from which it may differ.
    pub(crate) fn evaluate_condition(
        &self,
        condition: &Expression,
        subject: EvaluationSubject<'_>,
        place: ConditionPlace<'_>,
    ) -> ConditionResult {
        let (value, changes_at) = self.try_evaluate(condition, subject, place);
        let holds = value.unwrap_or_else(|error| {
            self.report_skip(subject, place, SkipReason::NotEvaluated(error.reason));
            false
        });
        ConditionResult { holds, changes_at }
    }

    /// Evaluates a condition and leaves error reporting to the caller.
    pub(crate) fn try_evaluate(
        &self,
        condition: &Expression,
        subject: EvaluationSubject<'_>,
        place: ConditionPlace<'_>,
    ) -> (Result<bool, EvaluationError>, Option<Timestamp>) {
        let (value, windows) = self.read(subject, |scope| condition.holds(scope));
        if windows.is_saturated {
            self.report_skip(subject, place, SkipReason::HistorySaturated);
        }
        if condition.dependencies().zone {
            self.report_unknown_zone(subject, place);
        }
        (value, windows.changes_at)
    }

    /// The value of an expression.
    pub(crate) fn evaluate(
        &self,
        expression: &Expression,
        subject: EvaluationSubject<'_>,
    ) -> Result<Value, EvaluationError> {
        self.read(subject, |scope| expression.evaluate(scope)).0
    }

    /// Runs `read` with a scope over the customer's current state.
    pub(crate) fn read<R>(
        &self,
        subject: EvaluationSubject<'_>,
        read: impl FnOnce(&Scope<'_>) -> R,
    ) -> (R, WindowsRead) {
        let windows = Cell::default();
        let history = HistoryView {
            state: &self.state,
            now: self.stamp,
            windows: &windows,
        };
        let derived = DerivedView {
            turn: self,
            windows: &windows,
            interests: OnceCell::new(),
            global_variables: OnceCell::new(),
            care: OnceCell::new(),
            subject: &subject,
            learned: Default::default(),
        };
        let scope = Scope {
            event: subject.event,
            entry: subject.entry,
            input: subject.input,
            instance: subject.instance,
            vars: subject.vars,
            customer: CustomerScope {
                id: &self.state.key.customer,
                traits: &self.state.profile.traits,
                lifecycle: self.state.profile.lifecycle.as_deref(),
                zone: self.zone(subject.plan.and_then(|plan| plan.zone.as_deref())),
            },
            history: &history,
            journeys: &JourneysView { state: &self.state },
            derived: &derived,
            now: self.stamp,
        };
        let value = read(&scope);
        (value, windows.get())
    }

    /// The customer's time zone in a journey. Journey and workspace zones are valid; a trait may
    /// not be.
    pub(crate) fn zone<'s>(&'s self, journey_zone: Option<&'s str>) -> &'s str {
        let of_traits = self
            .evaluation
            .trait_zone
            .get_or_init(|| zone_of_traits(&self.state.profile.traits).map(Box::from));
        match of_traits {
            Some(zone) => zone,
            None => journey_zone
                .unwrap_or_else(|| resolve_zone(None, None, Some(self.context.workspace_zone))),
        }
    }

    /// Reports an invalid time zone trait, once per turn for each place that needs the zone.
    pub(crate) fn report_unknown_zone(
        &self,
        subject: EvaluationSubject<'_>,
        place: ConditionPlace<'_>,
    ) {
        let Some(text) = unknown_zone_of_traits(&self.state.profile.traits) else {
            return;
        };
        let skip_reason = SkipReason::ZoneUnknown(text);
        let is_told = |it: &UnmetCondition| {
            it.skip_reason == skip_reason
                && it.place == place.to_owned()
                && subject.plan.is_some_and(|plan| plan.journey == it.journey)
        };
        if !self.evaluation.unmet.borrow().iter().any(is_told) {
            self.report_skip(subject, place, skip_reason);
        }
    }

    /// Collects a skip reason to be journaled with the turn's facts.
    pub(crate) fn report_skip(
        &self,
        subject: EvaluationSubject<'_>,
        place: ConditionPlace<'_>,
        skip_reason: SkipReason,
    ) {
        let mut unmet = self.evaluation.unmet.borrow_mut();
        if let Some(plan) = subject.plan
            && unmet.len() < UNMET_CONDITIONS_MAX
        {
            unmet.push(UnmetCondition {
                journey: plan.journey.clone(),
                version: plan.version,
                place: place.to_owned(),
                skip_reason,
                n_more: 0,
            });
        }
    }

    /// Journals the skip reasons collected so far.
    pub(crate) fn record_unmet(&mut self) {
        let unmet = std::mem::take(self.evaluation.unmet.get_mut());
        if !unmet.is_empty() {
            let conditions = UnmetCondition::summed(unmet);
            self.record(TurnFact::ConditionsUnmet { conditions });
        }
    }
}

/// The next time-driven change and any window saturation found during an evaluation.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct WindowsRead {
    changes_at: Option<Timestamp>,
    is_saturated: bool,
}

impl WindowsRead {
    /// Adds another time of change, keeping the earliest.
    fn and_at(self, changes_at: Option<Timestamp>) -> Self {
        Self {
            changes_at: self.changes_at.into_iter().chain(changes_at).min(),
            ..self
        }
    }
}

/// `history.*`. Tracks when the windows that were read change; others cannot affect the result.
struct HistoryView<'a> {
    state: &'a CustomerState,
    now: Timestamp,
    windows: &'a Cell<WindowsRead>,
}

impl HistoryView<'_> {
    /// The events in a window, with a note of when it changes next.
    fn window(&self, aggregate: AggregateId, window: TimeSpan) -> Option<WindowEvents<'_>> {
        let counted = self.state.history.get(&aggregate)?;
        let events = counted.within(window, self.now);
        let changes_at = counted.next_change(window, self.now);
        let windows = self.windows.get().and_at(changes_at);
        self.windows.set(WindowsRead {
            is_saturated: windows.is_saturated || events.len() >= WINDOW_EVENTS_MAX,
            ..windows
        });
        Some(events)
    }
}

impl HistoryReader for HistoryView<'_> {
    fn count(&self, aggregate: AggregateId, window: Option<TimeSpan>) -> u64 {
        match window {
            Some(window) => self
                .window(aggregate, window)
                .map_or(0, |events| events.len() as u64),
            None => self.state.history.get(&aggregate).map_or(0, |a| a.n_events),
        }
    }

    fn first(&self, aggregate: AggregateId) -> Option<Timestamp> {
        self.state.history.get(&aggregate)?.first
    }

    fn last(&self, aggregate: AggregateId) -> Option<Timestamp> {
        self.state.history.get(&aggregate)?.last
    }

    fn sum_nanos(&self, aggregate: AggregateId, window: Option<TimeSpan>) -> i128 {
        match window {
            Some(window) => {
                let events = self.window(aggregate, window).into_iter().flatten();
                history::sum(events.map(|(_, amount_nanos)| *amount_nanos))
            }
            None => self
                .state
                .history
                .get(&aggregate)
                .map_or(0, |a| a.sum_nanos),
        }
    }

    fn summary(
        &self,
        event: &EventName,
        aggregate: AggregateId,
        window: Option<TimeSpan>,
    ) -> Result<EventTotals, EvaluationError> {
        let changes_at = |at| self.windows.set(self.windows.get().and_at(at));
        let (summaries, none) = (&self.state.summaries, EventTotals::default());
        let summary = if let Some(summary) = summaries.by_name.get(event) {
            *summary
        } else if let Some(until) = summaries.unsummarized_until(aggregate) {
            let known_from = window.map(|it| until.plus(it));
            let Some((first, last)) = self.first(aggregate).zip(self.last(aggregate)) else {
                if known_from.is_some_and(|at| at <= self.now) {
                    return Ok(none);
                }
                changes_at(known_from);
                let reason = format!(
                    "the history of `{event}` is unknown, because the customer has more than {SUMMARIZED_NAMES_MAX} event names"
                );
                return Err(EvaluationError { reason });
            };
            EventSummary::new(1, first, last)
        } else {
            return Ok(none);
        };
        let count = window.map_or(summary.n_events, |window| {
            let (count, at) = summary.within(window, self.now);
            changes_at(at);
            count.min(WINDOW_EVENTS_MAX as u64)
        });
        let (first, last) = (Some(summary.first), Some(summary.last));
        Ok(EventTotals { count, first, last })
    }
}

/// Lazily computed values. Tracks when time changes them.
struct DerivedView<'a> {
    turn: &'a Turn<'a>,
    windows: &'a Cell<WindowsRead>,
    interests: OnceCell<BTreeMap<String, Value>>,
    global_variables: OnceCell<BTreeMap<String, Value>>,
    care: OnceCell<Box<[OnceCell<Value>; CareField::PATHS.len()]>>,
    subject: &'a EvaluationSubject<'a>,
    /// `prediction`, `habits` and the predictions in `customer`.
    learned: [OnceCell<Option<BTreeMap<String, Value>>>; 3],
}

impl DerivedReader for DerivedView<'_> {
    fn consent(&self) -> &BTreeMap<String, Value> {
        let consent = &self.turn.evaluation.consent;
        consent.get_or_init(|| self.turn.consent_by_purpose())
    }

    fn segments(&self) -> &[Value] {
        let conditions = &self.turn.context.catalog.conditions;
        let segments = &self.turn.evaluation.segments;
        segments.get_or_init(|| self.turn.state.segments(conditions))
    }

    fn care(&self, field: CareField) -> Option<&Value> {
        let read = || {
            self.turn.state.care.read(
                field,
                &self.turn.context.catalog.policies.care,
                self.subject.faded_to.unwrap_or(self.turn.stamp),
            )
        };
        Some(self.care.get_or_init(Box::default)[field as usize].get_or_init(read))
    }

    fn learned(&self, field: LearnedField) -> Option<&Value> {
        let read = || {
            if field.is_habit() {
                Some(self.turn.habits())
            } else if field.is_of_purchases() {
                let recheck_at = self.turn.recheck_predictions_at();
                self.windows.set(self.windows.get().and_at(recheck_at));
                self.turn.customer_predictions()
            } else {
                self.turn.prediction(*self.subject)
            }
        };
        self.learned[usize::from(field.is_habit()) + 2 * usize::from(field.is_of_purchases())]
            .get_or_init(read)
            .as_ref()?
            .get(field.name())
    }

    fn public_reason(&self) -> String {
        self.turn.public_reason(self.subject).unwrap_or_default()
    }

    fn messages(&self) -> &[Value] {
        &self.turn.evaluation.gathered
    }

    fn interests(&self) -> &BTreeMap<String, Value> {
        self.interests.get_or_init(|| {
            let told = self.turn.state.profile.interests.iter();
            let interests = told.filter_map(|(name, interest)| {
                let (weight, changes_at) = interest.at(self.turn.stamp)?;
                self.windows
                    .set(self.windows.get().and_at(Some(changes_at)));
                Some((name.clone(), weight))
            });
            interests.collect()
        })
    }

    fn context(&self) -> &BTreeMap<String, Value> {
        self.global_variables.get_or_init(|| {
            let workspace = Some(&self.turn.state.key.workspace);
            let context = &self.turn.context.catalog.context;
            let (facts, ends_at) = context.at(self.turn.stamp, workspace);
            self.windows.set(self.windows.get().and_at(ends_at));
            facts
        })
    }
}

/// `journeys.*`.
struct JourneysView<'a> {
    state: &'a CustomerState,
}

impl JourneysReader for JourneysView<'_> {
    fn active(&self, journey: &JourneyId) -> u64 {
        let running = self.state.instances.values();
        running
            .filter(|i| i.journey == *journey && !i.held_out && i.parent.is_none())
            .map(|_| 1)
            .sum()
    }

    fn state(&self, journey: &JourneyId) -> &str {
        let memory = self.state.journeys.memories.get(journey);
        memory.and_then(|memory| memory.newest).map_or("", |n| n.1)
    }

    fn outcome(&self, journey: &JourneyId) -> &str {
        let memory = self.state.journeys.memories.get(journey);
        memory.map_or("", |memory| &memory.outcome)
    }
}
