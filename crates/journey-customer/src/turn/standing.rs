//! Standing conditions: a customer who starts to meet one enters its segment or journey.
//!
//! A customer who meets a condition when it is published does not enter. From then on, the condition
//! is evaluated when one of its inputs changes, and at the instant at which time alone may change it.

mod failures;
mod new_customer;

use std::collections::BTreeMap;

use journey_model::{Again, ConditionOwner, Plan, StandingCondition};
use journey_types::limits::EMIT_DEPTH_MAX;
use journey_types::{ConditionId, EventName, JourneyId, SegmentId, Sequence, Timestamp, Value};

pub use self::failures::TriggerCondition;
pub(super) use self::new_customer::NewCustomer;
use super::queue::Raising;
use super::{Changes, ConditionPlace, EvaluationSubject, Turn};
use crate::entry::EntrySource;
use crate::limits::QUALIFIED_AGAIN_AFTER;
use crate::standing::fact::StandingFact;
use crate::standing::pending::{SEGMENT_ENTERED, SEGMENT_LEFT};

/// A condition to evaluate.
type Asked<'a> = (ConditionId, &'a StandingCondition);

/// The differences from the stored results.
#[derive(Default)]
struct Review {
    begun: Vec<ConditionId>,
    ended: Vec<ConditionId>,
    looks: BTreeMap<ConditionId, Timestamp>,
    settled: Vec<ConditionId>,
}

impl<'a> Turn<'a> {
    /// Records the values of conditions published since the customer's last sweep or turn, and
    /// drops removed conditions. Global variables may also have changed since then.
    pub(crate) fn meet_conditions(&mut self) {
        self.sync_conditions(self.context.may_be_behind);
    }

    /// Like [`Self::meet_conditions`], but also when no sweep is running.
    pub(crate) fn meet_missed_conditions(&mut self) {
        if self.state.is_person() {
            self.sync_conditions(true);
        }
    }

    fn sync_conditions(&mut self, may_be_behind: bool) {
        let is_new = self.state.last_sequence == Sequence::default();
        self.note_first_prediction();
        if is_new || may_be_behind {
            self.note_conditions_not_due();
            self.schedule_reentries();
        }
        if may_be_behind && self.may_wait_for_context() {
            self.changes.note_context();
        }
        let conditions = &self.context.catalog.conditions;
        let standing = &self.state.standing;
        let is_gone = |id: &&ConditionId| conditions.get(**id).is_none();
        let ended: Vec<_> = standing.met.iter().filter(is_gone).copied().collect();
        let settled: Vec<_> = standing.looks.keys().filter(is_gone).copied().collect();
        self.record_review(Review {
            ended,
            settled,
            ..Review::default()
        });
    }

    /// Records condition values without triggering entries. Skips conditions with a due recheck, so
    /// that their timers still trigger on time-driven changes.
    pub(crate) fn note_conditions_not_due(&mut self) {
        self.note_conditions(|turn, id| {
            let look_at = turn.state.standing.looks.get(&id);
            look_at.is_none_or(|at| *at > turn.stamp)
        });
    }

    /// Clears the conditions of a merged or erased customer without raising events.
    pub(super) fn leave_conditions(&mut self) {
        let standing = &self.state.standing;
        self.record_review(Review {
            ended: standing.met.iter().copied().collect(),
            settled: standing.looks.keys().copied().collect(),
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
    pub(super) fn note_standing(&mut self) {
        self.note_conditions(|_, _| true);
    }

    /// Evaluates the conditions that these changes affect.
    pub(super) fn review_standing(&mut self, changes: &Changes) {
        let conditions = &self.context.catalog.conditions;
        let mut touched = changes.touched(conditions);
        // Each condition may raise an event, so those beyond the queue's capacity are deferred.
        if let Some(first) = touched.iter().nth(self.raised.n_free()).copied() {
            self.changes.wait(touched.split_off(&first));
        }
        let asked = touched.into_iter();
        let asked = asked.filter_map(|id| Some((id, conditions.get(id)?)));
        self.look_again(asked.collect(), None);
    }

    /// Evaluates the time-dependent conditions whose recheck is due.
    pub(crate) fn review_standing_due(&mut self, due_at: Timestamp) {
        let conditions = &self.context.catalog.conditions;
        let looks = self.state.standing.looks.iter();
        let due = looks.filter(|(_, at)| **at == due_at);
        let due = due.filter_map(|(id, _)| Some((*id, conditions.get(*id)?)));
        self.look_again(due.collect(), Some(due_at));
    }

    /// Records the values of the selected conditions. Segments come first, because other conditions
    /// may read them.
    pub(super) fn note_conditions(&mut self, is_noted: impl Fn(&Self, ConditionId) -> bool) {
        let conditions = &self.context.catalog.conditions;
        for of_segments in [true, false] {
            let is_asked = |(id, asked): &Asked<'a>| {
                matches!(asked.owner, ConditionOwner::Segment(_)) == of_segments
                    && is_noted(self, *id)
            };
            let asked: Vec<Asked<'a>> = conditions.iter().filter(is_asked).collect();
            let review = self.review(&asked, None, false);
            self.record_review(review);
        }
    }

    fn look_again(&mut self, asked: Vec<Asked<'a>>, due_at: Option<Timestamp>) {
        let review = self.review(&asked, due_at, true);
        let (begun, ended) = (review.begun.clone(), review.ended.clone());
        self.record_review(review);
        for (id, condition) in asked {
            let holds = self.state.standing.met.contains(&id);
            let is_first = self.new_customer.take_first_review(id);
            let has_changed = if is_first {
                holds
            } else {
                begun.contains(&id) || ended.contains(&id)
            };
            match &condition.owner {
                ConditionOwner::Segment(segment) if has_changed => {
                    self.tell_of_segment(segment, holds)
                }
                ConditionOwner::Journey(journey) if holds => {
                    self.enter_qualified(id, journey, has_changed)
                }
                ConditionOwner::Segment(_) | ConditionOwner::Journey(_) => {}
            }
        }
    }

    /// Raises the membership event, unless the chain of raised events is too deep.
    fn tell_of_segment(&mut self, segment: &SegmentId, has_entered: bool) {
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
        if has_begun || is_next(self) {
            self.budget.spend_step();
            self.enter_by_itself(journey, &EntrySource::Qualified);
        }
        self.look_for_next_entry(id, plan);
    }

    /// Evaluates conditions. `due_at` identifies the rechecks that fire; `is_told` enables the
    /// recording of evaluation errors.
    fn review(&self, asked: &[Asked<'a>], due_at: Option<Timestamp>, is_told: bool) -> Review {
        let mut review = Review::default();
        let standing = &self.state.standing;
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
            let known = standing.looks.get(id).copied();
            let kept = known.filter(|at| Some(*at) != due_at);
            let look_at = kept.into_iter().chain(changes_at).min();
            match look_at {
                Some(at) if known != Some(at) => {
                    review.looks.insert(*id, at);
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
            looks,
            settled,
        } = review;
        if !(begun.is_empty() && ended.is_empty() && looks.is_empty() && settled.is_empty()) {
            self.record(StandingFact::Reviewed {
                begun,
                ended,
                looks,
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
        let (value, changes_at) = self.look_at(&asked.condition, subject, place);
        let holds = value.unwrap_or_else(|error| {
            if is_told {
                self.tell_failure(asked, subject, error.reason);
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
            self.fades_at(condition, subject, holds),
        ];
        (holds, changes.into_iter().flatten().min())
    }

    /// The time at which a customer who still qualifies re-enters (`again: while_qualified`).
    /// `None` while an instance runs, and before the first entry.
    fn enters_again_at(&self, plan: &Plan) -> Option<Timestamp> {
        let memory = self.state.journeys.memories.get(&plan.journey)?;
        let is_asked = plan.reentry.again == Again::WhileQualified
            && memory.newest.is_some()
            && !self.is_inside(&plan.journey);
        let last = memory.entries.get("").map(|(entered_at, _)| *entered_at);
        is_asked.then(|| last.map_or(self.stamp, |last| last.plus(plan.reentry.min_gap)))
    }

    /// Schedules the next entries of `again: while_qualified`. A publish may have changed `reentry`,
    /// or replaced the condition that had the recheck.
    fn schedule_reentries(&mut self) {
        let catalog = self.context.catalog;
        for (id, condition) in catalog.conditions.iter() {
            if let ConditionOwner::Journey(journey) = &condition.owner
                && self.state.standing.met.contains(&id)
                && let Some(plan) = catalog.newest_plan(journey)
            {
                self.look_for_next_entry(id, plan);
            }
        }
    }

    /// Schedules a recheck for the next entry, or for a day later if the entry was just rejected.
    fn look_for_next_entry(&mut self, id: ConditionId, plan: &Plan) {
        let Some(at) = self.enters_again_at(plan) else {
            return;
        };
        let later = self.stamp.plus(QUALIFIED_AGAIN_AFTER);
        let at = if at > self.stamp { at } else { later };
        let known = self.state.standing.looks.get(&id);
        if known.is_none_or(|known| at < *known) {
            self.record_review(Review {
                looks: BTreeMap::from([(id, at)]),
                ..Review::default()
            });
        }
    }
}

/// `segment_entered` or `segment_left`, with the property `segment`.
fn membership_event(segment: &SegmentId, has_entered: bool, depth: u8) -> Raising<'_> {
    let name = if has_entered {
        SEGMENT_ENTERED
    } else {
        SEGMENT_LEFT
    };
    Raising {
        depth,
        raised_by: None,
        name: EventName::new(name).expect("a short name"),
        about: segment.as_str(),
        properties: BTreeMap::from([("segment".to_owned(), Value::text(segment.as_str()))]),
    }
}
