//! Entries that wait for the resume of a paused journey.
//!
//! ```text
//!   trigger during a pause ──► pending ──► resume: the trigger is checked again ──► instance
//!                                 └──► exit rule, goal, `--skip-pending`, `--end-running` ──► rejected
//! ```
//!
//! A pending entry has no version. It enters the version that is current at the resume.

use std::sync::Arc;

use journey_model::{Directive, ExitTrigger, Plan};
use journey_types::{CustomerEvent, InstanceNumber, JourneyId, Timestamp, Value, Verb};

use super::admission::{Candidate, PAUSED, kept_key};
use super::{EntrySource, PendingEntry};
use crate::journeys::instance::Instance;
use crate::journeys::operations::InstanceChange;
use crate::journeys::operations::controls::STOPPED;
use crate::journeys::segments::fact::ConditionFact;
use crate::journeys::segments::pending::PendingFact;
use crate::journeys::wait::events::PlacedMatch;
use crate::kernel::limits::{
    BUFFERED_EVENTS_MAX, PENDING_ENTRIES_MAX, PENDING_ENTRIES_SIZE_BYTES_MAX,
};
use crate::kernel::{Change, ConditionPlace, Measure as _, Turn};

/// The reason code of an entry that a resume discarded.
pub(super) const SKIPPED: &str = "skipped_at_resume";

impl PendingEntry {
    fn candidate<'e>(&'e self, plan: &'e Plan) -> Candidate<'e, 'e> {
        Candidate {
            plan,
            entry: &self.entry,
            key: self.key.as_deref(),
        }
    }
}

impl Turn<'_> {
    /// Whether entries can wait for this journey. A stop rejects them also during a pause.
    pub(super) fn keeps_pending_entries(&self, journey: &JourneyId) -> bool {
        self.control(journey).is_some_and(|it| it.stopped.is_none())
    }

    /// Whether the pause that holds a candidate keeps its entry.
    pub(super) fn waits_for_resume(&self, candidate: Candidate<'_, '_>) -> bool {
        let journey = &candidate.plan.journey;
        let queues_events = || {
            let filter = self.entry_filter(journey, self.subject_of(candidate));
            self.control(journey).is_some_and(|it| it.queues_events)
                || filter.is_some_and(Directive::queues_events)
        };
        self.keeps_pending_entries(journey) && (candidate.entry.is_recurring() || queues_events())
    }

    /// Whether a resume has discarded the entries whose triggers fired at that time.
    pub(super) fn is_skipped(&self, journey: &JourneyId, at: Timestamp) -> bool {
        self.control(journey)
            .is_some_and(|it| it.skipped_at >= Some(at))
    }

    pub(super) fn add_pending(&mut self, candidate: Candidate<'_, '_>) {
        let Candidate { plan, entry, key } = candidate;
        let (journey, pending) = (&plan.journey, &self.state.journeys.pending);
        let n_waiting = pending.iter().filter(|it| it.journey == *journey).count();
        let is_full =
            n_waiting >= PENDING_ENTRIES_MAX || !self.has_pending_room(entry.size_bytes());
        if is_full && !entry.is_recurring() {
            return self.reject_entry(plan, entry, "pause_queue_full", String::new());
        }
        if let Some(position) = pending.iter().position(|it| it.covers(journey, entry)) {
            let is_later_run = matches!((entry, &pending[position].entry),
                (EntrySource::Scheduled(new), EntrySource::Scheduled(known)) if new > known);
            if !is_later_run {
                return;
            }
            // The instance must name the last run, or a new leader would repeat that run.
            self.take_pending(position);
        }
        self.record(ConditionFact::Pending(PendingFact::Added {
            journey: journey.clone(),
            key: key.map(str::to_owned),
            entry: entry.clone(),
            n_endings: self.control(journey).map_or(0, |it| it.n_endings),
        }));
    }

    fn has_pending_room(&self, size_bytes: usize) -> bool {
        self.state.journeys.pending.size_bytes() + size_bytes <= PENDING_ENTRIES_SIZE_BYTES_MAX
    }

    fn take_pending(&mut self, position: usize) -> PendingEntry {
        let pending = self.state.journeys.pending[position].clone();
        let position = stored(position);
        self.record(ConditionFact::Pending(PendingFact::Removed { position }));
        pending
    }

    /// Rejects the pending entries whose instances the event would have ended, and buffers the event
    /// for the instances that may wait for it.
    pub(crate) fn match_pending(
        &mut self,
        event: &Arc<CustomerEvent>,
        is_earlier: impl Fn(&PendingEntry) -> bool,
    ) {
        for position in (0..self.state.journeys.pending.len()).rev() {
            let pending = &self.state.journeys.pending[position];
            let plan = self.plan_to_enter(&pending.journey);
            let Some(plan) = plan.filter(|_| is_earlier(pending)) else {
                continue;
            };
            if let Some(reason) = self.ending_of_pending(pending.candidate(plan), event) {
                let pending = self.take_pending(position);
                let detail = format!("`{}` arrived before the resume", event.name);
                self.reject_entry(plan, &pending.entry, reason, detail);
            } else if (plan.listeners.has_wait_for(&event.name)
                || plan.customer_view.has_milestone_for(&event.name))
                && !pending.events.contains(event)
            {
                let has_room = pending.events.len() < BUFFERED_EVENTS_MAX
                    && self.has_pending_room(event.size_bytes());
                self.record(ConditionFact::Pending(if has_room {
                    PendingFact::EventBuffered {
                        position: stored(position),
                        event: Arc::clone(event),
                    }
                } else {
                    PendingFact::EventDropped {
                        journey: plan.journey.clone(),
                        version: plan.version,
                        event: event.name.clone(),
                    }
                }));
            }
        }
    }

    /// The reason code, if the event meets an exit rule or a goal that ends the instance.
    fn ending_of_pending(
        &self,
        candidate: Candidate<'_, '_>,
        event: &CustomerEvent,
    ) -> Option<&'static str> {
        let Candidate { plan, key, .. } = candidate;
        let is_met = |pattern| self.matches_as(pattern, key, self.subject_of(candidate), event);
        let exits = plan.exits.iter().any(|exit| match &exit.trigger {
            ExitTrigger::Event(matching) => {
                let place = ConditionPlace::Exit(&exit.reason);
                is_met(PlacedMatch { matching, place })
            }
            // These are checked at the entry.
            ExitTrigger::When(_) => false,
        });
        if exits {
            return Some("exit_rule");
        }
        let mut goals = plan.goals.iter().filter(|goal| goal.exit);
        goals
            .any(|goal| is_met(PlacedMatch::of_goal(goal)))
            .then_some("goal_reached")
    }

    /// Starts or rejects the pending entries that no pause holds any more, oldest first. Each
    /// instance runs until it waits before the next one enters.
    pub(in crate::journeys) fn admit_pending(&mut self) {
        while let Some(position) = self
            .state
            .journeys
            .pending
            .iter()
            .position(|it| !self.is_held(it))
        {
            if self.is_spent() {
                // A change that is left over makes the turn continue.
                let journey = &self.state.journeys.pending[position].journey;
                return self.changes.note(Change::Journey(journey));
            }
            let pending = self.take_pending(position);
            self.reset_depth();
            self.budget.spend_step();
            self.enter_for_identifier(pending);
            self.record_unmet();
            self.advance_if_moving();
        }
    }

    fn is_held(&self, pending: &PendingEntry) -> bool {
        let journey = &pending.journey;
        let plan = self.plan_to_enter(journey);
        plan.filter(|_| self.discard_reason(pending).is_none())
            .is_some_and(|plan| {
                let subject = self.subject_of(pending.candidate(plan));
                self.control(journey)
                    .is_some_and(|it| it.refusal().is_some())
                    || self.filter_rejection(journey, subject) == Some(PAUSED)
            })
    }

    fn discard_reason(&self, pending: &PendingEntry) -> Option<&'static str> {
        if pending.n_endings < self.control(&pending.journey)?.n_endings {
            return Some(STOPPED);
        }
        self.is_skipped(&pending.journey, pending.at)
            .then_some(SKIPPED)
    }

    /// Attributes the entry to the identifier that triggered it, so that a split returns it.
    fn enter_for_identifier(&mut self, mut pending: PendingEntry) {
        let merges = &self.state.identity.merges;
        let is_member = merges.own.is_some() && merges.members.contains_key(&pending.identifier);
        let owner = is_member.then(|| pending.identifier.clone());
        // The customer that an event names takes precedence as the owner, also in a queue.
        if let (Some(owner), EntrySource::Event(event)) = (&owner, &mut pending.entry) {
            Arc::make_mut(event).customer.customer = owner.clone();
        }
        self.enter_as(owner, |turn| turn.enter_pending(&pending));
    }

    fn enter_pending(&mut self, pending: &PendingEntry) {
        let PendingEntry { journey, entry, .. } = pending;
        let Some(plan) = self.plan_to_enter(journey) else {
            return;
        };
        let has_changed = self.has_membership_changed(entry);
        let refusal = self.discard_reason(pending);
        if let Some(reason) = refusal.or(has_changed.then_some("membership_changed")) {
            return self.reject_entry(plan, entry, reason, String::new());
        }
        if !self.has_trigger(plan, entry) {
            return;
        }
        let key = kept_key(plan, entry, pending.key.as_deref());
        let first_new = self.state.next_instance;
        self.try_enter(journey, entry, key);
        let is_new = |it: &&Arc<Instance>| {
            it.number >= first_new && it.journey == *journey && it.entry == *entry
        };
        let entered = self
            .state
            .instances
            .values()
            .find(is_new)
            .map(|it| it.number);
        if let Some(number) = entered {
            self.count_for_resume(number);
            for event in &pending.events {
                self.position_after_milestones(number, event);
            }
            self.start_with_buffer(number, &pending.events);
        }
    }

    fn has_membership_changed(&self, entry: &EntrySource) -> bool {
        entry.membership().is_some_and(|(segment, has_joined)| {
            let segments = self.state.segments(&self.context.catalog.conditions);
            segments.contains(&Value::text(segment)) != has_joined
        })
    }

    /// Counts an instance for the operation that ended the pause, and so for its preview.
    fn count_for_resume(&mut self, number: InstanceNumber) {
        let Some(instance) = self.state.instances.get(&number).cloned() else {
            return;
        };
        let newest_first = self.context.catalog.operations.values().rev();
        let mut running = newest_first.take_while(|it| it.sweep > self.context.n_sweeps);
        let resume = running.find(|operation| {
            let mut verbs = operation.verbs_of(&instance.journey);
            verbs.any(|verb| matches!(verb, Verb::Resume | Verb::Revert(_)))
        });
        if let Some(resume) = resume {
            self.count_affected(resume, &instance, InstanceChange::Entered);
        }
    }
}

fn stored(position: usize) -> u32 {
    u32::try_from(position).expect("a customer's size limits its pending entries")
}
