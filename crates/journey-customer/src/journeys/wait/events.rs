//! Matches an event against running instances (exits, goals, waits) and the goals of ended ones.
//!
//! A wait's branches are checked in order, including conditions that the event made true. An event
//! that moves an instance is consumed: a later wait with `since: entry` does not count it.

use std::ops::Range;
use std::sync::Arc;

use journey_expression::Expression;
use journey_model::{
    EventMatch, ExitTrigger, Goal, MatchKey, Plan, StepIdx, StepKind, WaitBranch, WaitTrigger,
};
use journey_types::{CustomerEvent, InstanceNumber, Timestamp};

use crate::journeys::entry::WatchedGoal;
use crate::journeys::goals::{OpenGoal, is_repeated_order, precedes_window};
use crate::journeys::instance::fact::InstanceFact;
use crate::journeys::instance::{Departure, Ending, Instance, key};
use crate::journeys::step::wait_until;
use crate::kernel::limits::ATTRIBUTION_WINDOW;
use crate::kernel::{ConditionPlace, EvaluationSubject, InstanceRef, Position, SkipReason, Turn};
use crate::profile::RecentEvent;

/// An event pattern with its place in the journey, where evaluation errors are reported.
#[derive(Clone, Copy)]
pub(crate) struct PlacedMatch<'m> {
    pub(crate) matching: &'m EventMatch,
    pub(crate) place: ConditionPlace<'m>,
}

impl<'m> PlacedMatch<'m> {
    /// The pattern that reaches a goal.
    pub(crate) fn of_goal(goal: &'m Goal) -> Self {
        Self {
            matching: &goal.reached_by,
            place: ConditionPlace::Goal(&goal.id),
        }
    }
}

impl<'a> Turn<'a> {
    /// Matches the event against running instances by number, then against the goals of ended ones.
    pub(crate) fn match_instances(&mut self, event: &Arc<CustomerEvent>) {
        for number in self.running() {
            self.match_event(number, event);
        }
        self.drop_savepoints_missing(event);
        let watched = self.state.journeys.watched_goals.iter();
        let watched = watched.filter(|watched| self.goal_of(watched, event).is_some());
        for watched in watched.cloned().collect::<Vec<WatchedGoal>>() {
            self.match_for_ended(&watched, event, self.stamp);
        }
    }

    /// Checks both exits and goals, then waits. One event moves an instance at most once.
    pub(crate) fn match_event(&mut self, number: InstanceNumber, event: &Arc<CustomerEvent>) {
        let Some(position) = self.position_after_milestones(number, event) else {
            return;
        };
        if !self.match_endings(&position, event, self.stamp) && !position.instance.held_out {
            self.move_by(&position, event);
        }
    }

    /// Matches an event from the other side of a merge. If the instance reached its step only after
    /// the event, the event counts only for waits with `since: entry`.
    pub(crate) fn match_recent(
        &mut self,
        number: InstanceNumber,
        recent: &RecentEvent,
        was_at_step: bool,
    ) {
        let event = &recent.event;
        let Some(position) = self.position_after_milestones(number, event) else {
            return;
        };
        if self.match_endings(&position, event, recent.received_at) || position.instance.held_out {
            return;
        }
        if was_at_step {
            self.move_by(&position, event);
        } else {
            self.remember_early_match(&position, event);
            self.take_early_match(number);
        }
    }

    /// Matches an event from the other side of a merge against the goals of ended instances.
    pub(crate) fn match_recent_for_ended(
        &mut self,
        numbers: &Range<InstanceNumber>,
        recent: &RecentEvent,
    ) {
        let watched = self.state.journeys.watched_goals.iter().filter(|watched| {
            numbers.contains(&watched.instance)
                && self
                    .goal_of(watched, &recent.event)
                    .is_some_and(|(_, goal)| {
                        let opened_at = watched
                            .until
                            .minus(goal.within.unwrap_or(ATTRIBUTION_WINDOW));
                        recent.follows_entry(opened_at, watched.entry.event())
                    })
        });
        for watched in watched.cloned().collect::<Vec<WatchedGoal>>() {
            self.match_for_ended(&watched, &recent.event, recent.received_at);
        }
    }

    /// Ends the current wait of an instance if one of its branches has an early match.
    fn take_early_match(&mut self, number: InstanceNumber) {
        let Some(position) = self.position(number) else {
            return;
        };
        let Position { instance, step, .. } = &position;
        let Some(early) = instance.early_matches.iter().find(|it| it.step == step.id) else {
            return;
        };
        let waited_on = self.branches_waited_on(&position);
        if let Some(branch) = waited_on.get(usize::from(early.branch_idx)) {
            wait_until::keep_event(self, &position, early.event.clone());
            self.go_to(&position, Departure::Branch(early.branch_idx), branch.next);
        } else if instance.parked.is_none() && self.is_paused(instance) {
            // The step runs again when the pause ends, and finds the match then.
            self.make_ready(number);
        }
    }

    /// Matches exits and goals against an event that was received at that stamp. Returns whether the
    /// instance ended.
    pub(in crate::journeys) fn match_endings(
        &mut self,
        position: &Position<'a>,
        event: &CustomerEvent,
        at: Timestamp,
    ) -> bool {
        let exit = self.matching_exit(position, event);
        let goal = self.reach_goals(position, event, at);
        let Some(ending) = exit.map(Ending::Exited).or(goal.map(Ending::Goal)) else {
            return false;
        };
        self.end(&position.instance, ending);
        true
    }

    fn move_by(&mut self, position: &Position<'a>, event: &Arc<CustomerEvent>) {
        if self.is_paused(&position.instance) {
            self.match_or_buffer(position, event);
        } else {
            self.match_waits(position, event);
        }
    }

    /// Whether the event would have ended, moved or counted for an instance that is not running.
    pub(in crate::journeys) fn would_match(
        &self,
        instance: &Instance,
        event: &CustomerEvent,
    ) -> bool {
        let plan = self
            .plan_of(instance)
            .filter(|it| it.listeners.of_event(&event.name).is_some());
        plan.is_some_and(|plan| {
            let place = ConditionPlace::Step(&instance.step);
            plan.event_matches().any(|matching| {
                self.matches(PlacedMatch { matching, place }, instance, plan, event)
            })
        })
    }

    /// The reason of the first exit rule that holds.
    fn matching_exit(&self, position: &Position<'a>, event: &CustomerEvent) -> Option<String> {
        let Position { instance, plan, .. } = position;
        if !plan.listeners.may_exit(&event.name) {
            return None;
        }
        let exit = plan.exits.iter().find(|exit| match &exit.trigger {
            ExitTrigger::Event(matching) => {
                let place = ConditionPlace::Exit(&exit.reason);
                self.matches(PlacedMatch { matching, place }, instance, plan, event)
            }
            ExitTrigger::When(condition) => {
                self.changes
                    .touch(condition.dependencies(), instance.number)
                    && self.holds(
                        condition,
                        EvaluationSubject::of(instance, plan),
                        ConditionPlace::Exit(&exit.reason),
                    )
            }
        });
        exit.map(|exit| exit.reason.clone())
    }

    /// Records every open goal that the event reaches. Returns the first that ends the instance.
    fn reach_goals(
        &mut self,
        position: &Position<'a>,
        event: &CustomerEvent,
        at: Timestamp,
    ) -> Option<String> {
        let Position { instance, plan, .. } = position;
        let listeners = plan.listeners.of_event(&event.name)?;
        let mut ending = None;
        for goal_idx in &listeners.goals {
            let goal = &plan.goals[usize::from(*goal_idx)];
            let Some(&until) = instance.open_goals.get(&goal.id) else {
                continue;
            };
            // Such an event is no conversion, but the customer needs no message after it.
            let is_early = until.is_some_and(|until| precedes_window(goal, until, event));
            let is_open = !is_early && until.is_none_or(|until| at <= until);
            let may_apply = is_open || (is_early && goal.exit);
            if !may_apply
                || is_repeated_order(self, event)
                || !self.matches(PlacedMatch::of_goal(goal), instance, plan, event)
            {
                continue;
            }
            if is_open {
                let open = OpenGoal {
                    instance: instance.to_ref(),
                    opened_at: instance.entered_at,
                    goal,
                    subject: EvaluationSubject::of(instance, plan),
                };
                open.reach(self, event);
            }
            if goal.exit && ending.is_none() {
                ending = Some(goal.id.clone());
            }
        }
        ending
    }

    /// The goal that is watched, if this kind of event reaches it.
    fn goal_of(
        &self,
        watched: &WatchedGoal,
        event: &CustomerEvent,
    ) -> Option<(&'a Plan, &'a Goal)> {
        let catalog = self.context.catalog;
        let plan = catalog.plan(&watched.journey, watched.version)?;
        let mut goals = plan.goals.iter();
        let goal = goals.find(|goal| goal.id == watched.goal)?;
        (goal.reached_by.event == event.name).then_some((plan, goal))
    }

    fn match_for_ended(&mut self, watched: &WatchedGoal, event: &CustomerEvent, at: Timestamp) {
        let Some((plan, goal)) = self.goal_of(watched, event) else {
            return;
        };
        let subject = EvaluationSubject {
            entry: watched.entry.event(),
            input: watched.entry.input(),
            ..EvaluationSubject::outside(plan)
        };
        let key = watched.key.as_deref();
        let window = goal.within.unwrap_or(ATTRIBUTION_WINDOW);
        let opened_at = watched.until.minus(window);
        let reached_by = PlacedMatch::of_goal(goal);
        if at <= watched.until
            && !precedes_window(goal, watched.until, event)
            && !is_repeated_order(self, event)
            && !watched.entry.excludes(&goal.reached_by, event, opened_at)
            && self.matches_as(reached_by, key, subject, event)
        {
            let instance = InstanceRef {
                number: watched.instance,
                journey: watched.journey.clone(),
                version: watched.version,
            };
            let open = OpenGoal {
                instance,
                opened_at,
                goal,
                subject,
            };
            open.reach(self, event);
        }
    }

    /// Moves an instance that waits for this event; true when it moved.
    pub(super) fn wake_waiting(&mut self, position: &Position<'a>, event: &CustomerEvent) -> bool {
        let number = position.instance.number;
        if position.instance.parked.is_some() || self.queues.ready.contains_key(&number.into()) {
            return false;
        }
        if let StepKind::Message(message) = &position.step.kind {
            return self.match_message_receipt(position, message, event);
        }
        let StepKind::WaitUntil(branches) = &position.step.kind else {
            return false;
        };
        let taken = self.matching_branch(position, branches, event);
        if let Some((branch_idx, branch)) = taken {
            if matches!(branch.trigger, WaitTrigger::Event { .. })
                && let Some(reads) = position.plan.event_reads.get(&position.step.id)
            {
                wait_until::keep_event(self, position, Some(reads.of(event)));
            }
            self.go_to(position, Departure::Branch(branch_idx), branch.next);
        }
        taken.is_some()
    }

    /// The first branch that matches the event or whose condition the event made true.
    fn matching_branch(
        &self,
        position: &Position<'a>,
        branches: &'a [WaitBranch],
        event: &CustomerEvent,
    ) -> Option<(u16, &'a WaitBranch)> {
        let Position {
            instance,
            plan,
            step,
        } = position;
        let place = ConditionPlace::Step(&step.id);
        (0..)
            .zip(branches)
            .find(|(branch_idx, branch)| match &branch.trigger {
                WaitTrigger::Event { matching, .. } => {
                    self.matches(PlacedMatch { matching, place }, instance, plan, event)
                }
                WaitTrigger::When { condition, rising } => {
                    self.changes
                        .touch(condition.dependencies(), instance.number)
                        && self.branch_turned_true(position, *branch_idx, condition, *rising)
                }
                WaitTrigger::After { .. } | WaitTrigger::At { .. } => false,
            })
    }

    /// Records early matches for `since: entry` branches of later waits.
    pub(in crate::journeys) fn remember_early_match(
        &mut self,
        position: &Position<'a>,
        event: &CustomerEvent,
    ) {
        let Position { instance, plan, .. } = position;
        let Some(listeners) = plan.listeners.of_event(&event.name) else {
            return;
        };
        for (step_idx, branch_idx) in &listeners.early_branches {
            let step = plan.step(*step_idx);
            let StepKind::WaitUntil(branches) = &step.kind else {
                continue;
            };
            let trigger = &branches[usize::from(*branch_idx)].trigger;
            let place = ConditionPlace::Step(&step.id);
            if let WaitTrigger::Event { matching, .. } = trigger
                && wait_until::early_event(instance, &step.id, *branch_idx).is_none()
                && self.matches(PlacedMatch { matching, place }, instance, plan, event)
            {
                self.record(InstanceFact::MatchedEarly {
                    instance: instance.number,
                    step: step.id.clone(),
                    branch_idx: *branch_idx,
                    event: plan.event_reads.get(&step.id).map(|reads| reads.of(event)),
                    is_of_deferral: false,
                });
            }
        }
    }

    fn matches(
        &self,
        pattern: PlacedMatch<'_>,
        instance: &Instance,
        plan: &Plan,
        event: &CustomerEvent,
    ) -> bool {
        // Compare the name first, which rules out most events.
        let key = instance.key.as_deref();
        pattern.matching.event == event.name
            && !(instance.entry).excludes(pattern.matching, event, instance.entered_at)
            && self.matches_as(pattern, key, EvaluationSubject::of(instance, plan), event)
    }

    pub(crate) fn matches_as(
        &self,
        pattern: PlacedMatch<'_>,
        key: Option<&str>,
        subject: EvaluationSubject<'_>,
        event: &CustomerEvent,
    ) -> bool {
        let PlacedMatch { matching, place } = pattern;
        if matching.event != event.name {
            return false;
        }
        let subject = subject.with_event(event);
        let has_key = match &matching.match_key {
            MatchKey::Any => true,
            MatchKey::JourneyKey => match subject.plan.and_then(|plan| plan.key.as_ref()) {
                // Compute the key from the event, not from the input of the enroll call.
                Some(of_event) => {
                    let subject = EvaluationSubject {
                        input: None,
                        ..subject
                    };
                    self.yields_key(of_event, place, subject, key)
                }
                None => false,
            },
            MatchKey::Expression(of_event) => self.yields_key(of_event, place, subject, key),
        };
        let condition = matching.condition.as_ref();
        has_key && condition.is_none_or(|condition| self.holds(condition, subject, place))
    }

    /// Whether the event yields this key. An evaluation error is recorded and does not match.
    fn yields_key(
        &self,
        of_event: &Expression,
        place: ConditionPlace<'_>,
        subject: EvaluationSubject<'_>,
        key: Option<&str>,
    ) -> bool {
        match self.evaluate(of_event, subject) {
            Ok(value) => key.is_some() && key::of_value(value).as_deref() == key,
            Err(error) => {
                let reason = format!("the key of the event: {}", error.reason);
                self.report_skip(subject, place, SkipReason::NotEvaluated(reason));
                false
            }
        }
    }

    /// Records early matches for the waits that follow a deferred message.
    pub(super) fn match_behind_deferral(&mut self, position: &Position<'a>, event: &CustomerEvent) {
        let Position {
            instance,
            plan,
            step,
        } = position;
        if instance.is_deferred() && plan.listeners.has_wait_for(&event.name) {
            match_next_waits(self, position, &plan.waits_behind(step), event);
        }
    }
}

/// Records early matches that count only if one of these waits is the next of the instance.
pub(in crate::journeys) fn match_next_waits(
    turn: &mut Turn<'_>,
    position: &Position<'_>,
    waits: &[StepIdx],
    event: &CustomerEvent,
) {
    let Position { instance, plan, .. } = position;
    for wait in waits.iter().map(|step_idx| plan.step(*step_idx)) {
        let place = ConditionPlace::Step(&wait.id);
        for (branch_idx, matching) in wait.awaited_events() {
            let current = turn.state.instances.get(&instance.number);
            let known = current.and_then(|it| wait_until::early_event(it, &wait.id, branch_idx));
            let pattern = PlacedMatch { matching, place };
            if known.is_none() && turn.matches(pattern, instance, plan, event) {
                turn.record(InstanceFact::MatchedEarly {
                    instance: instance.number,
                    step: wait.id.clone(),
                    branch_idx,
                    event: plan.event_reads.get(&wait.id).map(|reads| reads.of(event)),
                    is_of_deferral: true,
                });
            }
        }
    }
}
