//! Counts of one version of a journey, kept from facts alone, so that reports never scan customers.
//!
//! Every number is a sum over facts, so the counts of partitions can be added. Current values are
//! computed as differences.

mod customer_texts;
mod durations;
mod global_holdout;
mod presence;
mod skip_reasons;
mod statuses;

use std::borrow::Borrow;
use std::collections::BTreeMap;

use journey_types::{
    ContentId, CustomerKey, EventName, MessageStatus, StepId, StoredFormat, TimeSpan, Timestamp,
};

pub use self::durations::Durations;
use self::skip_reasons::Placeholder;
pub use self::skip_reasons::{
    OTHER_SKIP_REASONS, SkipCount, SkipReasonLine, SkipReasons, skip_reason_order,
};
pub use self::statuses::{StatusCounts, StatusKey};
use crate::insight::{CareCounts, HoldoutSums, ModelKey, Purchases, Sums};
use crate::journeys::{ArmRef, ArmResults, Ending, EntrySource, OperationCounts};
use crate::kernel::stored_constants::OPERATIONS_COUNTED_MAX;
use crate::kernel::{Conversion, Count, JourneyPlace, TransferCount};
use crate::messaging::{Cohorts, TrackedMessage, feedback};

/// The engine raises this event itself, so it does not count as a journey's `emit`.
const MESSAGE_FAILED: &str = "message_failed";

/// Counts of one version of a journey.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct JourneyCounts {
    /// Instances that entered.
    pub entered: u64,
    /// Instances that parked.
    pub n_parked: u64,
    /// Parked instances that were retried or have ended.
    pub n_parked_ended: u64,
    /// Instances that completed, by the end of their steps or by a goal.
    pub completed: u64,
    /// Instances held out, including ended ones.
    pub held_out: u64,
    /// Instances that exited, by reason.
    pub exited: BTreeMap<String, u64>,
    /// Steps entered and left.
    pub steps: BTreeMap<StepId, StepCounts>,
    /// Messages granted, by content.
    pub messages: BTreeMap<ContentId, u64>,
    /// Granted messages that were withdrawn before they were sent.
    pub withdrawn: BTreeMap<ContentId, u64>,
    /// Messages by their status now, from stored format 4 on.
    pub statuses: StatusCounts,
    /// Recent emails with their bounces and complaints, while a safety brake is configured.
    pub cohorts: Cohorts,
    /// Messages skipped, by reason.
    pub refused: BTreeMap<String, u64>,
    /// Entries rejected, by reason.
    pub entries_refused: BTreeMap<String, u64>,
    /// Events raised by `emit`, by name.
    pub emitted: BTreeMap<EventName, u64>,
    /// Goals reached, by id.
    pub goals: BTreeMap<String, u64>,
    /// The recorded value of these goals in millionths, from stored format 4 on.
    pub goal_value_micros: BTreeMap<String, i128>,
    /// Timers that took effect.
    pub timers_fired: u64,
    /// How long completed instances took, by stamps.
    pub completed_durations: Durations,
    /// Tasks that were not done by their `sla`.
    pub tasks_overdue: u64,
    /// Instances that entered while their customer already had one.
    pub n_secondary: u64,
    /// Instances that ended while their customer still had another.
    pub n_secondary_ended: u64,
    /// Events that instances of a paused journey missed because their buffer was full.
    pub events_not_kept: u64,
    /// Instances by entry point.
    pub entered_by: BTreeMap<JourneyPlace, u64>,
    /// Skip reasons by place in the journey.
    pub skip_reasons: BTreeMap<JourneyPlace, SkipReasons>,
    /// The results of experiment arms and of the holdout.
    pub arms: BTreeMap<ArmRef, ArmResults>,
    /// Held-out instances that have ended.
    pub n_held_out_ended: u64,
    /// Instances that operations moved to a step of this version.
    pub n_moved_in: u64,
    /// Instances that operations moved from a step of this version.
    pub n_moved_out: u64,
    /// The results of the latest operations, by operation number.
    pub operations: BTreeMap<u32, OperationCounts>,
    /// Emotion and struggle counts, if there are any.
    pub care: Option<CareCounts>,
    /// The model sums of the journey or placement with this name. They belong to no version.
    pub learned: BTreeMap<ModelKey, Sums>,
    /// The sums of the global holdout. Only [`crate::insight::GLOBAL_HOLDOUT_COUNTS`] has them.
    pub global_holdout: HoldoutSums,
}

/// Counts of one step.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct StepCounts {
    /// Instances that reached the step.
    pub entered: u64,
    /// Instances that left it, also by ending there.
    pub left: u64,
}

impl StepCounts {
    /// Instances currently at the step, active or parked.
    #[must_use]
    pub const fn now(&self) -> u64 {
        self.entered.saturating_sub(self.left)
    }
}

impl JourneyCounts {
    /// Instances that are parked.
    #[must_use]
    pub const fn parked(&self) -> u64 {
        self.n_parked.saturating_sub(self.n_parked_ended)
    }

    /// Active instances. Over all versions,
    /// `entered = active + parked + completed + exited + held_out`.
    #[must_use]
    pub fn active(&self) -> u64 {
        self.inside().saturating_sub(self.parked())
    }

    /// Active and parked instances. Excludes branches, although a parked branch counts as parked.
    fn inside(&self) -> u64 {
        let n_exited: u64 = self.exited.values().sum();
        let n_elsewhere = self.completed + n_exited + self.held_out;
        (self.entered + self.n_moved_in).saturating_sub(n_elsewhere + self.n_moved_out)
    }

    /// Instances that are held out now.
    #[must_use]
    pub const fn held_out_now(&self) -> u64 {
        self.held_out.saturating_sub(self.n_held_out_ended)
    }

    /// Messages with this content that were granted and not withdrawn.
    #[must_use]
    pub fn sent(&self, content: &ContentId) -> u64 {
        let of = |counts: &BTreeMap<ContentId, u64>| counts.get(content).copied().unwrap_or(0);
        of(&self.messages).saturating_sub(of(&self.withdrawn))
    }

    /// The number of events or enroll calls evaluated at this entry point, admitted or not.
    #[must_use]
    pub fn n_evaluated(&self, entry: &JourneyPlace) -> u64 {
        let entered = self.entered_by.get(entry).copied().unwrap_or(0);
        entered
            + self
                .skip_reasons
                .get(entry)
                .map_or(0, SkipReasons::n_blocked_entries)
    }

    /// Customers with an instance that has not ended. Valid only when summed over all versions,
    /// because a customer can have instances of several.
    #[must_use]
    pub fn people(&self) -> u64 {
        let n_secondary = self.n_secondary.saturating_sub(self.n_secondary_ended);
        let n_inside = self.inside() + self.held_out_now();
        n_inside.saturating_sub(n_secondary)
    }

    /// Adds the counts of another partition.
    pub fn add(&mut self, other: &Self) {
        let Self {
            entered,
            n_parked,
            n_parked_ended,
            completed,
            held_out,
            exited,
            steps,
            messages,
            refused,
            entries_refused,
            emitted,
            goals,
            goal_value_micros,
            timers_fired,
            completed_durations,
            tasks_overdue,
            n_secondary,
            n_secondary_ended,
            events_not_kept,
            withdrawn,
            statuses,
            cohorts,
            entered_by,
            skip_reasons,
            arms,
            n_held_out_ended,
            n_moved_in,
            n_moved_out,
            operations,
            care,
            learned,
            global_holdout,
        } = other;
        Sums::add_all(&mut self.learned, learned);
        self.add_holdout_sums(global_holdout);
        care.iter().for_each(|it| self.add_care(it));
        self.n_moved_in += n_moved_in;
        self.n_moved_out += n_moved_out;
        self.add_operations(operations);
        self.entered += entered;
        self.n_parked += n_parked;
        self.n_parked_ended += n_parked_ended;
        self.completed += completed;
        self.held_out += held_out;
        self.n_held_out_ended += n_held_out_ended;
        self.timers_fired += timers_fired;
        self.tasks_overdue += tasks_overdue;
        self.n_secondary += n_secondary;
        self.n_secondary_ended += n_secondary_ended;
        self.events_not_kept += events_not_kept;
        add_all(&mut self.exited, exited);
        add_all(&mut self.messages, messages);
        add_all(&mut self.withdrawn, withdrawn);
        add_all(&mut self.entered_by, entered_by);
        add_all(&mut self.refused, refused);
        add_all(&mut self.entries_refused, entries_refused);
        add_all(&mut self.emitted, emitted);
        self.add_goals(goals, goal_value_micros);
        for (step, counts) in steps {
            let sum = self.steps.entry(step.clone()).or_default();
            sum.entered += counts.entered;
            sum.left += counts.left;
        }
        self.add_messages(statuses, cohorts);
        self.add_skip_reasons(skip_reasons);
        self.add_results(arms);
        self.completed_durations.add(completed_durations);
    }

    fn add_operations(&mut self, operations: &BTreeMap<u32, OperationCounts>) {
        for (number, counts) in operations {
            self.of_operation(*number, |sum| sum.add(counts));
        }
    }

    fn add_goals(&mut self, goals: &BTreeMap<String, u64>, values: &BTreeMap<String, i128>) {
        add_all(&mut self.goals, goals);
        for (goal, micros) in values {
            *self.goal_value_micros.entry(goal.clone()).or_default() += micros;
        }
    }

    fn reach_goal(&mut self, goal: &str, conversion: Option<Conversion>) {
        add_one(&mut self.goals, goal);
        if let Some(conversion) = conversion.filter(|it| it.value_micros != 0) {
            let total = self.goal_value_micros.entry(goal.to_owned()).or_default();
            *total += i128::from(conversion.value_micros);
        }
    }

    fn add_messages(&mut self, statuses: &StatusCounts, cohorts: &Cohorts) {
        for (key, n) in statuses {
            statuses::add(&mut self.statuses, key.clone(), *n);
        }
        for (cohort, more) in cohorts {
            feedback::add(&mut self.cohorts, *cohort, *more);
        }
    }

    fn change_status(&mut self, from: Option<MessageStatus>, message: &TrackedMessage) {
        statuses::count(&mut self.statuses, from, message);
        feedback::count_status(&mut self.cohorts, from, message);
    }

    /// Merges other skip reason counts into these.
    pub fn add_skip_reasons(&mut self, others: &BTreeMap<JourneyPlace, SkipReasons>) {
        for (place, skip_reasons) in others {
            self.skip_reasons_at(place).add(skip_reasons);
        }
    }

    /// Records the count of one fact under the active stored format.
    pub fn record(
        &mut self,
        count: Count<'_>,
        customer: &CustomerKey,
        stamp: Timestamp,
        format: StoredFormat,
    ) {
        self.record_skip_reason(count, customer, stamp, format);
        match count {
            Count::Entered {
                step,
                is_secondary,
                entry,
            } => self.enter(step, is_secondary, entry),
            Count::EntryRefused { reason, .. } => add_one(&mut self.entries_refused, reason),
            Count::Unmet(_) | Count::MessageDeferred { .. } => {}
            Count::Raised(event) if event.name.as_str() == MESSAGE_FAILED => {}
            Count::Raised(event) => add_one(&mut self.emitted, &event.name),
            Count::StepMoved { from, to, .. } => self.move_step(from, to),
            Count::TimerFired => self.timers_fired += 1,
            Count::GoalReached(goal, conversion) => self.reach_goal(goal, conversion),
            Count::Parked { .. } => self.n_parked += 1,
            Count::Retried => self.n_parked_ended += 1,
            Count::EventDropped => self.events_not_kept += 1,
            Count::Ended {
                entered_at,
                left,
                was_parked,
                ending,
                still_enrolled,
            } => {
                self.n_secondary_ended += u64::from(still_enrolled);
                self.leave(left, was_parked);
                self.end(ending, stamp.since(entered_at));
            }
            Count::HoldoutEnded { still_enrolled } => {
                self.n_secondary_ended += u64::from(still_enrolled);
                self.n_held_out_ended += 1;
            }
            Count::ArmDrawn { arm, is_first } => self.arm(arm).people += u64::from(is_first),
            Count::Results(results) => self.add_results(results),
            Count::Totals => {}
            Count::MessageGranted(content) => add_one(&mut self.messages, content),
            Count::MessageWithdrawn(content) => add_one(&mut self.withdrawn, content),
            Count::MessageRefused(reason) => self.count_skipped(reason, format),
            Count::StatusChanged(from, it) => self.change_status(from, it),
            Count::Complained(it) => feedback::count_complaint(&mut self.cohorts, it),
            Count::TaskOverdue => self.tasks_overdue += 1,
            Count::Touched {
                operation,
                step,
                change,
                is_first,
            } => self.of_operation(operation, |it| it.count(step, change, is_first)),
            Count::MovedOut { step, was_parked } => self.move_out(step, was_parked),
            Count::Forked(step) => self.step(step).entered += 1,
            Count::Joined(step, was_parked) => self.leave(step, was_parked),
            Count::Trial(trial, sign) => trial.count(&mut self.learned, &customer.workspace, sign),
            Count::MovedIn {
                step,
                is_parked,
                joins_another,
            } => self.move_in(step, is_parked, joins_another),
            Count::Purchases(before, after) => self.recount_purchases(customer, before, after),
            Count::ExitUndone(reason) => self.undo_exit(reason),
            Count::Care(care) => self.add_care(care),
            Count::GlobalHoldout { before, after } => self.recount_holdout(customer, before, after),
            Count::Transferred(transfer) => self.transfer(transfer),
        }
    }

    /// Moves the instance's step entry count too, so that the sums over all partitions stay equal.
    fn transfer(&mut self, transfer: TransferCount<'_>) {
        let there = match transfer.step {
            Some(step) => &mut self.step(step).entered,
            None => &mut self.held_out,
        };
        *there = there.saturating_add_signed(if transfer.incoming { 1 } else { -1 });
        let (moved, parked, beside) = if transfer.incoming {
            (
                &mut self.n_moved_in,
                &mut self.n_parked,
                &mut self.n_secondary,
            )
        } else {
            (
                &mut self.n_moved_out,
                &mut self.n_parked_ended,
                &mut self.n_secondary_ended,
            )
        };
        *moved += u64::from(!transfer.is_branch);
        *parked += u64::from(transfer.is_parked);
        *beside += u64::from(transfer.is_secondary && !transfer.is_branch);
    }

    /// Removes erased customers from the examples. Returns whether any was removed.
    pub fn forget(&mut self, is_erased: impl Fn(&CustomerKey) -> bool) -> bool {
        self.replace_examples(is_erased, Placeholder::ERASED)
    }

    /// As [`Self::forget`], for customers who have moved to another partition.
    pub fn forget_moved(&mut self, has_left: impl Fn(&CustomerKey) -> bool) -> bool {
        // A placeholder hashes to a slot like any id, but never moves.
        let is_erased = |it: &CustomerKey| it.customer.as_str() == Placeholder::ERASED.customer;
        self.replace_examples(|it| !is_erased(it) && has_left(it), Placeholder::MOVED)
    }

    fn replace_examples(
        &mut self,
        matches: impl Fn(&CustomerKey) -> bool,
        placeholder: Placeholder,
    ) -> bool {
        let places = self.skip_reasons.values_mut();
        places.fold(false, |was_one, skip_reasons| {
            skip_reasons.forget(&matches, placeholder) | was_one
        })
    }

    fn move_step(&mut self, from: &StepId, to: Option<&StepId>) {
        self.step(from).left += 1;
        if let Some(to) = to {
            self.step(to).entered += 1;
        }
    }

    fn move_out(&mut self, step: &StepId, was_parked: bool) {
        self.n_moved_out += 1;
        self.leave(Some(step), was_parked);
    }

    fn recount_purchases(
        &mut self,
        customer: &CustomerKey,
        before: Option<&Purchases>,
        after: Option<&Purchases>,
    ) {
        for (purchases, sign) in [(before, -1), (after, 1)] {
            if let Some(it) = purchases {
                it.add_to(&mut self.learned, &customer.workspace, sign);
            }
        }
    }

    fn add_care(&mut self, more: &CareCounts) {
        self.care.get_or_insert_default().add(more);
    }

    fn enter(&mut self, step: Option<&StepId>, is_secondary: bool, entry: &EntrySource) {
        self.entered += 1;
        self.n_secondary += u64::from(is_secondary);
        match step {
            Some(step) => self.step(step).entered += 1,
            None => self.held_out += 1,
        }
        add_one(&mut self.entered_by, &JourneyPlace::of_entry(entry));
    }

    fn leave(&mut self, step: Option<&StepId>, was_parked: bool) {
        self.n_parked_ended += u64::from(was_parked);
        if let Some(step) = step {
            self.step(step).left += 1;
        }
    }

    fn move_in(&mut self, step: &StepId, is_parked: bool, joins_another: bool) {
        self.step(step).entered += 1;
        self.n_parked += u64::from(is_parked);
        self.n_moved_in += 1;
        self.n_secondary += u64::from(joins_another);
    }

    fn undo_exit(&mut self, reason: &str) {
        self.n_moved_out += 1;
        if let Some(n) = self.exited.get_mut(reason) {
            *n -= 1;
        }
        self.exited.retain(|_, n| *n > 0);
    }

    fn of_operation(&mut self, number: u32, count: impl FnOnce(&mut OperationCounts)) {
        count(self.operations.entry(number).or_default());
        if self.operations.len() > OPERATIONS_COUNTED_MAX {
            self.operations.pop_first();
        }
    }

    /// Records the count's skip reason, if it has one.
    fn record_skip_reason(
        &mut self,
        count: Count<'_>,
        customer: &CustomerKey,
        stamp: Timestamp,
        format: StoredFormat,
    ) {
        let tells_day = format >= StoredFormat::SKIP_REASONS_OF_DAY;
        let met = |n| SkipCount {
            last_at: stamp,
            customer: customer.clone(),
            n,
            n_on_last_day: if tells_day { n } else { 0 },
        };
        if let Count::Unmet(unmet) = count {
            let n = u64::from(unmet.n_more) + 1;
            self.skip_reasons_at(&unmet.place)
                .count(&unmet.skip_reason, met(n));
        } else if let Some((place, skip_reason)) = skip_reasons::implied_by(count) {
            self.skip_reasons_at(&place).count(&skip_reason, met(1));
        }
    }

    fn skip_reasons_at(&mut self, place: &JourneyPlace) -> &mut SkipReasons {
        if !self.skip_reasons.contains_key(place) {
            self.skip_reasons
                .insert(place.clone(), SkipReasons::default());
        }
        self.skip_reasons.get_mut(place).expect("just inserted")
    }

    fn add_results(&mut self, results: &BTreeMap<ArmRef, ArmResults>) {
        for (arm, results) in results {
            self.arm(arm).add(results);
        }
    }

    fn arm(&mut self, arm: &ArmRef) -> &mut ArmResults {
        if !self.arms.contains_key(arm) {
            self.arms.insert(arm.clone(), ArmResults::default());
        }
        self.arms.get_mut(arm).expect("just inserted")
    }

    fn step(&mut self, id: &StepId) -> &mut StepCounts {
        if !self.steps.contains_key(id) {
            self.steps.insert(id.clone(), StepCounts::default());
        }
        self.steps.get_mut(id).expect("just inserted")
    }

    fn end(&mut self, ending: &Ending, took: TimeSpan) {
        match ending {
            Ending::Completed | Ending::Goal(_) => {
                self.completed += 1;
                self.completed_durations.record(took);
            }
            Ending::Exited(reason) => add_one(&mut self.exited, reason),
        }
    }
}

fn add_all<K: Ord + Clone>(sums: &mut BTreeMap<K, u64>, others: &BTreeMap<K, u64>) {
    for (key, n) in others {
        *sums.entry(key.clone()).or_default() += n;
    }
}

fn add_one<K: Ord + Borrow<Q>, Q: Ord + ToOwned<Owned = K> + ?Sized>(
    sums: &mut BTreeMap<K, u64>,
    key: &Q,
) {
    // The key usually exists, so check before cloning it.
    if let Some(n) = sums.get_mut(key) {
        *n += 1;
    } else {
        sums.insert(key.to_owned(), 1);
    }
}
