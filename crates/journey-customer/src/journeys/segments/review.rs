//! Standing conditions: a customer who starts to meet one enters its segment or journey.
//!
//! A customer who meets a condition when it is published does not enter. From then on, the condition
//! is evaluated when one of its inputs changes, and at the instant at which time alone may change it.
//!
//! New customers enter segments and `qualify` journeys whose conditions hold for an empty profile.
//!
//! Such a condition never changes from false to true. It is noted as met when the customer is
//! created, and counts as newly met if it still holds after the customer's first input.

use std::collections::BTreeMap;

use journey_model::{Again, ConditionOwner, Plan, StandingCondition, StandingConditions};
use journey_types::limits::EMIT_DEPTH_MAX;
use journey_types::{ConditionId, EventName, JourneyId, SegmentId, Sequence, Timestamp, Value};

use super::fact::ConditionFact;
use super::pending::{SEGMENT_ENTERED, SEGMENT_LEFT};
use crate::journeys::entry::EntrySource;
use crate::journeys::entry::old_events;
use crate::journeys::scratch::NewCustomer;
use crate::kernel::limits::REQUALIFY_DELAY;
use crate::kernel::{Changes, ConditionPlace, CustomerState, EvaluationSubject, NewEvent, Turn};

/// A condition to evaluate.
type Check<'a> = (ConditionId, &'a StandingCondition);

/// The differences from the stored results.
#[derive(Default)]
struct Review {
    begun: Vec<ConditionId>,
    ended: Vec<ConditionId>,
    rechecks: BTreeMap<ConditionId, Timestamp>,
    settled: Vec<ConditionId>,
}

impl<'a> Turn<'a> {
    /// Records the values of conditions published since the customer's last sweep or turn, and
    /// drops removed conditions. Global variables may also have changed since then.
    pub(crate) fn init_conditions(&mut self) {
        self.sync_conditions(self.context.may_be_behind);
    }

    /// Like [`Self::init_conditions`], but also when no sweep is running.
    pub(crate) fn init_missed_conditions(&mut self) {
        if self.state.is_person() {
            self.sync_conditions(true);
        }
    }

    fn sync_conditions(&mut self, may_be_behind: bool) {
        let is_new = self.state.last_sequence == Sequence::default();
        self.sync_first_prediction();
        if is_new || may_be_behind {
            self.store_conditions_not_due();
            self.schedule_reentries();
        }
        if may_be_behind && self.may_wait_for_context() {
            self.changes.mark_context();
        }
        let conditions = &self.context.catalog.conditions;
        let standing = &self.state.conditions;
        let is_gone = |id: &&ConditionId| conditions.get(**id).is_none();
        let ended: Vec<_> = standing.met.iter().filter(is_gone).copied().collect();
        let settled: Vec<_> = standing.rechecks.keys().filter(is_gone).copied().collect();
        self.record_review(Review {
            ended,
            settled,
            ..Review::default()
        });
    }

    /// Records condition values without triggering entries. Skips conditions with a due recheck, so
    /// that their timers still trigger on time-driven changes.
    pub(crate) fn store_conditions_not_due(&mut self) {
        self.store_conditions(|turn, id| {
            let recheck_at = turn.state.conditions.rechecks.get(&id);
            recheck_at.is_none_or(|at| *at > turn.stamp)
        });
    }

    /// Clears the conditions of a merged or erased customer without raising events.
    pub(crate) fn clear_conditions(&mut self) {
        let standing = &self.state.conditions;
        self.record_review(Review {
            ended: standing.met.iter().copied().collect(),
            settled: standing.rechecks.keys().copied().collect(),
            ..Review::default()
        });
        self.changes = Changes::default();
    }

    /// Whether an instance may wait for a global variable.
    fn may_wait_for_context(&self) -> bool {
        let declared = &self.context.catalog.context.declared;
        !declared.facts.is_empty() && !self.state.instances.is_empty()
    }

    /// Records the current value of every condition without triggering entries.
    pub(crate) fn store_all_conditions(&mut self) {
        self.store_conditions(|_, _| true);
    }

    /// Evaluates the conditions that these changes affect.
    pub(in crate::journeys) fn reevaluate_changed(&mut self, changes: &Changes) {
        let conditions = &self.context.catalog.conditions;
        let mut touched = changes.touched(conditions);
        // Each condition may raise an event, so those beyond the queue's capacity are deferred.
        if let Some(first) = touched.iter().nth(self.queues.raised.n_free()).copied() {
            self.changes.wait(touched.split_off(&first));
        }
        let asked = touched.into_iter();
        let asked = asked.filter_map(|id| Some((id, conditions.get(id)?)));
        self.reevaluate(asked.collect(), None);
    }

    /// Evaluates the time-dependent conditions whose recheck is due.
    pub(crate) fn reevaluate_due(&mut self, due_at: Timestamp) {
        let conditions = &self.context.catalog.conditions;
        let rechecks = self.state.conditions.rechecks.iter();
        let due = rechecks.filter(|(_, at)| **at == due_at);
        let due = due.filter_map(|(id, _)| Some((*id, conditions.get(*id)?)));
        self.reevaluate(due.collect(), Some(due_at));
    }

    /// Records the values of the selected conditions. Segments come first, because other conditions
    /// may read them.
    pub(crate) fn store_conditions(&mut self, is_noted: impl Fn(&Self, ConditionId) -> bool) {
        let conditions = &self.context.catalog.conditions;
        for of_segments in [true, false] {
            let is_asked = |(id, asked): &Check<'a>| {
                matches!(asked.owner, ConditionOwner::Segment(_)) == of_segments
                    && is_noted(self, *id)
            };
            let asked: Vec<Check<'a>> = conditions.iter().filter(is_asked).collect();
            let review = self.review(&asked, None, false);
            self.record_review(review);
        }
    }

    fn reevaluate(&mut self, asked: Vec<Check<'a>>, due_at: Option<Timestamp>) {
        let review = self.review(&asked, due_at, true);
        let (begun, ended) = (review.begun.clone(), review.ended.clone());
        self.record_review(review);
        for (id, condition) in asked {
            let holds = self.state.conditions.met.contains(&id);
            let is_first = self.journeys.new_customer.met_when_empty.remove(&id);
            let has_changed = if is_first {
                holds
            } else {
                begun.contains(&id) || ended.contains(&id)
            };
            match &condition.owner {
                ConditionOwner::Segment(segment) if has_changed => {
                    self.raise_segment_event(segment, holds)
                }
                ConditionOwner::Journey(journey) if holds => {
                    self.enter_qualified(id, journey, has_changed)
                }
                ConditionOwner::Segment(_) | ConditionOwner::Journey(_) => {}
            }
        }
    }

    /// Raises the membership event, unless the chain of raised events is too deep.
    fn raise_segment_event(&mut self, segment: &SegmentId, has_entered: bool) {
        let depth = self.depth_of_raised();
        if usize::from(depth) > EMIT_DEPTH_MAX {
            return;
        }
        self.budget.spend_step();
        let raised = self.raise(membership_event(segment, has_entered, depth));
        debug_assert!(raised.is_ok(), "as many are looked at as there is room for");
    }

    /// Enters a customer who newly qualifies, or who still qualifies and may re-enter.
    fn enter_qualified(&mut self, id: ConditionId, journey: &JourneyId, has_begun: bool) {
        let Some(plan) = self.context.catalog.newest_plan(journey) else {
            return;
        };
        let is_next = |turn: &Self| {
            let again_at = turn.enters_again_at(plan);
            again_at.is_some_and(|at| at <= turn.stamp)
        };
        let entry = &EntrySource::Qualified;
        if (has_begun || is_next(self)) && !old_events::skips_entry(self, journey, entry) {
            self.budget.spend_step();
            self.enter_by_state(journey, entry);
        }
        self.schedule_next_entry(id, plan);
    }

    /// Evaluates conditions. `due_at` identifies the rechecks that fire; `is_told` enables the
    /// recording of evaluation errors.
    fn review(&self, asked: &[Check<'a>], due_at: Option<Timestamp>, is_told: bool) -> Review {
        let mut review = Review::default();
        let standing = &self.state.conditions;
        for (id, condition) in asked {
            let (mut holds, changes_at) = self.value_of(condition, is_told);
            if self.has_lost_model_for(&condition.condition) {
                holds = standing.met.contains(id);
            }
            match (standing.met.contains(id), holds) {
                (false, true) => review.begun.push(*id),
                (true, false) => review.ended.push(*id),
                (true, true) | (false, false) => {}
            }
            let known = standing.rechecks.get(id).copied();
            let kept = known.filter(|at| Some(*at) != due_at);
            let recheck_at = kept.into_iter().chain(changes_at).min();
            match recheck_at {
                Some(at) if known != Some(at) => {
                    review.rechecks.insert(*id, at);
                }
                None if known.is_some() => review.settled.push(*id),
                Some(_) | None => {}
            }
        }
        review
    }

    fn record_review(&mut self, review: Review) {
        let Review {
            begun,
            ended,
            rechecks,
            settled,
        } = review;
        if !(begun.is_empty() && ended.is_empty() && rechecks.is_empty() && settled.is_empty()) {
            self.record(ConditionFact::Reviewed {
                begun,
                ended,
                rechecks,
                settled,
            });
        }
    }

    /// Whether the condition holds, and when time alone may change that. An error counts as false.
    fn value_of(&self, asked: &StandingCondition, is_told: bool) -> (bool, Option<Timestamp>) {
        let subject = match &asked.owner {
            ConditionOwner::Segment(_) => EvaluationSubject::default(),
            ConditionOwner::Journey(journey) => {
                let plan = self.context.catalog.newest_plan(journey);
                plan.map_or_else(EvaluationSubject::default, |plan| {
                    EvaluationSubject::outside(plan)
                })
            }
        };
        let place = ConditionPlace::Entry(&EntrySource::Qualified);
        let (value, changes_at) = self.try_evaluate(&asked.condition, subject, place);
        let holds = value.unwrap_or_else(|error| {
            if is_told {
                self.report_failure(asked, subject, error.reason);
            }
            false
        });
        let condition = &asked.condition;
        let compares_with_now = condition.dependencies().time;
        let crosses_at =
            compares_with_now.then(|| self.read(subject, |it| condition.next_change(it)).0);
        let changes = [
            changes_at,
            crosses_at.flatten(),
            (self.has_lost_model_for(condition))
                .then(|| self.recheck_predictions_at())
                .flatten(),
            self.decay_flips_at(condition, subject, holds),
        ];
        (holds, changes.into_iter().flatten().min())
    }

    /// The time at which a customer who still qualifies re-enters (`again: while_qualified`).
    /// `None` while an instance runs, and before the first entry.
    fn enters_again_at(&self, plan: &Plan) -> Option<Timestamp> {
        let memory = self.state.journeys.memories.get(&plan.journey)?;
        let is_asked = plan.reentry.again == Again::WhileQualified
            && memory.newest.is_some()
            && !self.is_enrolled(&plan.journey);
        let last = memory.entries.get("").map(|(entered_at, _)| *entered_at);
        is_asked.then(|| last.map_or(self.stamp, |last| last.plus(plan.reentry.min_gap)))
    }

    /// Schedules the next entries of `again: while_qualified`. A publish may have changed `reentry`,
    /// or replaced the condition that had the recheck.
    fn schedule_reentries(&mut self) {
        let catalog = self.context.catalog;
        for (id, condition) in catalog.conditions.iter() {
            if let ConditionOwner::Journey(journey) = &condition.owner
                && self.state.conditions.met.contains(&id)
                && let Some(plan) = catalog.newest_plan(journey)
            {
                self.schedule_next_entry(id, plan);
            }
        }
    }

    /// Schedules a recheck for the next entry, or for a day later if the entry was just rejected.
    fn schedule_next_entry(&mut self, id: ConditionId, plan: &Plan) {
        let Some(at) = self.enters_again_at(plan) else {
            return;
        };
        let later = self.stamp.plus(REQUALIFY_DELAY);
        let at = if at > self.stamp { at } else { later };
        let known = self.state.conditions.rechecks.get(&id);
        if known.is_none_or(|known| at < *known) {
            self.record_review(Review {
                rechecks: BTreeMap::from([(id, at)]),
                ..Review::default()
            });
        }
    }

    /// Marks the customer as new, before its first input. An anonymous id or a device may belong to
    /// a known customer, who must not enter again with each new browser.
    pub(crate) fn init_new_customer(&mut self) {
        if !self.state.key.customer.kind().changes_hands() {
            self.journeys.new_customer = NewCustomer {
                awaits_input: true,
                met_when_empty: self.state.conditions.met.clone(),
            };
        }
    }

    /// Schedules the first review of a new customer. It includes every `qualify` condition, so that
    /// one that cannot be evaluated is reported.
    pub(crate) fn schedule_first_review(&mut self) {
        if !std::mem::take(&mut self.journeys.new_customer.awaits_input) {
            return;
        }
        let conditions = self.context.catalog.conditions.iter();
        let qualifying =
            conditions.filter(|(_, it)| matches!(it.owner, ConditionOwner::Journey(_)));
        let met = self.journeys.new_customer.met_when_empty.iter().copied();
        self.changes
            .wait(qualifying.map(|(id, _)| id).chain(met).collect());
    }

    /// Records the values of the conditions that may read a prediction, without events.
    pub(crate) fn store_predicted_conditions(&mut self) {
        self.store_conditions(|turn, id| {
            turn.context.catalog.conditions.get(id).is_some_and(|it| {
                let reads = it.condition.dependencies();
                reads.purchases.is_some() || reads.segments
            })
        });
    }
}

/// Returns whether a turn would record a change to these conditions, or drop a removed one. Passes
/// each condition that holds to `count`.
pub(crate) fn preview_conditions(
    turn: &Turn<'_>,
    ids: &[ConditionId],
    mut count: impl FnMut(ConditionId),
) -> bool {
    let (published, stored) = (&turn.context.catalog.conditions, &turn.state.conditions);
    let mut stored_ids = stored.met.iter().chain(stored.rechecks.keys());
    let mut differs = stored_ids.any(|id| published.get(*id).is_none());
    for (id, condition) in ids.iter().filter_map(|id| Some((*id, published.get(*id)?))) {
        let (holds, changes_at) = turn.value_of(condition, false);
        let recheck_at = stored.rechecks.get(&id);
        let needs_timer = changes_at.is_some_and(|at| recheck_at.is_none_or(|known| at < *known));
        if holds {
            count(id);
        }
        differs |= needs_timer || holds != stored.met.contains(&id);
    }
    differs
}

/// `segment_entered` or `segment_left`, with the property `segment`.
pub(super) fn membership_event(segment: &SegmentId, has_entered: bool, depth: u8) -> NewEvent<'_> {
    let name = if has_entered {
        SEGMENT_ENTERED
    } else {
        SEGMENT_LEFT
    };
    NewEvent {
        depth,
        raised_by: None,
        name: EventName::new(name).expect("a short name"),
        about: segment.as_str(),
        properties: BTreeMap::from([("segment".to_owned(), Value::text(segment.as_str()))]),
    }
}

impl CustomerState {
    /// The ids of the segments that the customer is in, in order.
    #[must_use]
    pub fn segments(&self, conditions: &StandingConditions) -> Vec<Value> {
        let met = self
            .conditions
            .met
            .iter()
            .filter_map(|id| conditions.get(*id));
        let mut segments: Vec<&SegmentId> = met
            .filter_map(|condition| match &condition.owner {
                ConditionOwner::Segment(segment) => Some(segment),
                ConditionOwner::Journey(_) => None,
            })
            .collect();
        segments.sort_unstable();
        let segments = segments.into_iter();
        segments
            .map(|segment| Value::text(segment.as_str()))
            .collect()
    }
}
