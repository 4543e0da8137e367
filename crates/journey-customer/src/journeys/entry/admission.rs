//! Entry and re-entry: decides whether an entry starts an instance, waits or is rejected.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_model::{Again, DocumentKind, ExitTrigger, OnConflict, Plan};
use journey_types::limits::{EMIT_DEPTH_MAX, INSTANCES_PER_CUSTOMER_MAX};
use journey_types::{Fingerprint, InstanceNumber, JourneyId, TimeSpan, Timestamp, Value};

use super::fact::EntryFact;
use super::rules::KEY_INVALID;
use super::{EndedJourney, Enrollment, EntrySource, late, old_events, pending};
use crate::journeys::experiment::ArmRef;
use crate::journeys::instance::fact::{InstanceEntered, InstanceFact};
use crate::journeys::instance::{Ending, Instance};
use crate::kernel::limits::QUEUED_ENTRIES_MAX;
use crate::kernel::{ConditionPlace, EvaluationSubject, Incoming, InstanceRef, Reply, Turn};
use crate::profile::HistoryFact;

/// The reason code of an entry that a pause rejects.
pub(super) const PAUSED: &str = "paused";
/// The reason code of an entry whose instance would exit at once.
pub(super) const EXIT_RULE: &str = "exit_rule";

/// The decision on an entry whose rule matches.
pub(super) enum Admission {
    /// The customer enters, after these instances have ended as restarted.
    Enter { restarting: Vec<InstanceNumber> },
    /// The entry is queued until a slot is free.
    Queue,
    /// The entry waits until the journey is resumed.
    Pend,
    /// The entry is rejected for this reason.
    Refuse(&'static str),
}

/// An entry awaiting admission.
#[derive(Clone, Copy)]
pub(super) struct Candidate<'a, 'e> {
    pub(super) plan: &'a Plan,
    pub(super) entry: &'e EntrySource,
    pub(super) key: Option<&'e str>,
}

/// The key that a waiting enrollment keeps, because a `start_journey` step may have supplied it.
/// The current version computes all other keys.
pub(super) fn kept_key(plan: &Plan, entry: &EntrySource, key: Option<&str>) -> Option<String> {
    key.filter(|_| plan.key.is_some() && entry.input().is_some())
        .map(str::to_owned)
}

impl<'a> Turn<'a> {
    /// Entries by an event: journeys in id order, at most one instance each.
    pub(crate) fn enter_by_event(&mut self, incoming: &Incoming) {
        let event = &incoming.event;
        self.schedule_first_review();
        self.match_pending(event, |_| true);
        let Some(journeys) = self.context.catalog.entries.get(&event.name) else {
            return;
        };
        let entry = &EntrySource::Event(Arc::clone(event));
        for journey in journeys {
            if incoming.raised_by.is_some() || !old_events::skips_entry(self, journey, entry) {
                self.try_enter(journey, entry, None);
                late::catch_up(self, journey, event);
            }
        }
    }

    /// Entries triggered by the end of an instance. Held-out and restarted instances trigger none.
    pub(in crate::journeys) fn enter_after(&mut self, ended: &Instance, ending: &Ending) {
        let catalog = self.context.catalog;
        let Some(journeys) = catalog.entries_after.get(&ended.journey) else {
            return;
        };
        let outcome = ending.outcome();
        // An exit rule of an author may give `merged` as its reason too.
        let is_authored = |reason: &str| {
            self.plan_of(ended)
                .is_some_and(|plan| plan.exits.iter().any(|it| it.reason == reason))
        };
        let is_no_end = matches!(ending, Ending::Exited(reason) if [Ending::RESTARTED, Ending::MERGED, Ending::ERASED].contains(&reason.as_str()) && !is_authored(reason));
        if ended.held_out || is_no_end {
            return;
        }
        let journey = ended.journey.clone();
        let entry = &EntrySource::AfterJourney(Arc::new(EndedJourney { journey, outcome }));
        // A parallel run triggers no live journey.
        let is_parallel = |it: &JourneyId| catalog.is_parallel_run(it);
        let follows = |it: &&JourneyId| !is_parallel(&ended.journey) || is_parallel(it);
        // An instance that began in this turn has passed the check of the event's age.
        let is_new = ended.entered_at == self.stamp;
        self.enter_for(ended.number, |turn| {
            for journey in journeys.iter().filter(follows) {
                if is_new || !old_events::skips_entry(turn, journey, entry) {
                    turn.enter_by_state(journey, entry);
                }
            }
        });
    }

    /// An entry triggered by a state change. It adds to the depth like a raised event, so that
    /// cycles between journeys terminate.
    pub(in crate::journeys) fn enter_by_state(&mut self, journey: &JourneyId, entry: &EntrySource) {
        let depth = self.queues.depth;
        self.queues.depth = self.depth_of_raised();
        self.try_enter(journey, entry, None);
        self.queues.depth = depth;
    }

    /// An entry requested by a step, optionally with an explicit key.
    pub(in crate::journeys) fn start(&mut self, enrollment: Enrollment, key: Option<String>) {
        let (depth, journey) = (self.queues.depth, enrollment.journey.clone());
        self.queues.depth = self.depth_of_raised();
        self.try_enter(&journey, &EntrySource::Enrolled(Arc::new(enrollment)), key);
        self.queues.depth = depth;
    }

    /// Enters one journey if its rules admit the customer.
    pub(super) fn try_enter(
        &mut self,
        journey: &JourneyId,
        entry: &EntrySource,
        key: Option<String>,
    ) {
        let Some(plan) = self.plan_to_enter(journey) else {
            return;
        };
        if !self.rule_matches(plan, entry) {
            return;
        }
        match key.map_or_else(|| self.key_of(plan, entry), |key| Ok(Some(key))) {
            Ok(key) => {
                // Queued entries come first.
                self.admit_queued_of(journey, key.as_deref().unwrap_or_default());
                let key = key.as_deref();
                let candidate = Candidate { plan, entry, key };
                self.admit(candidate, self.admission(candidate));
            }
            Err(detail) => self.reject_entry(plan, entry, KEY_INVALID, detail),
        }
    }

    /// An entry by an enroll call. Its id is stored only if the call takes effect.
    pub(crate) fn enroll(
        &mut self,
        plan: &'a Plan,
        enrollment: &Arc<Enrollment>,
        fingerprint: Fingerprint,
    ) -> Reply {
        self.budget.spend_step();
        self.schedule_first_review();
        let entry = &EntrySource::Enrolled(Arc::clone(enrollment));
        if !self.rule_matches(plan, entry) {
            self.record_unmet();
            return Reply::NotEnrolled { reason: "where" };
        }
        let key = match self.key_of(plan, entry) {
            Ok(key) => key,
            Err(detail) => {
                self.reject_entry(plan, entry, KEY_INVALID, detail);
                return Reply::NotEnrolled {
                    reason: KEY_INVALID,
                };
            }
        };
        let key = key.as_deref();
        self.admit_queued_of(&plan.journey, key.unwrap_or_default());
        let candidate = Candidate { plan, entry, key };
        let mut admission = self.admission(candidate);
        if matches!(admission, Admission::Pend) {
            // The caller is informed, and can try again.
            admission = Admission::Refuse(PAUSED);
        }
        let reply = match &admission {
            Admission::Refuse(reason) => Reply::NotEnrolled { reason },
            Admission::Queue | Admission::Pend => Reply::Enrolled { instance: None },
            Admission::Enter { .. } => Reply::Enrolled {
                instance: Some(self.state.next_instance),
            },
        };
        if matches!(reply, Reply::Enrolled { .. }) {
            self.record(HistoryFact::EnrollmentAccepted {
                fingerprint,
                journey: plan.journey.clone(),
            });
        }
        self.admit(candidate, admission);
        reply
    }

    /// Admits queued entries into free slots.
    pub(crate) fn admit_queued(&mut self) {
        let queues = self
            .state
            .journeys
            .memories
            .iter()
            .flat_map(|(journey, memory)| {
                let keys = memory.queue.keys();
                keys.map(|key| (journey.clone(), key.clone()))
            });
        let queues: Vec<(JourneyId, String)> = queues.collect();
        for (journey, key) in queues {
            self.admit_queued_of(&journey, &key);
        }
    }

    fn admit_queued_of(&mut self, journey: &JourneyId, queue_key: &str) {
        if self.entry_rejection(journey).is_some() || self.awaits_restore(journey) {
            return;
        }
        let Some(plan) = self.plan_to_enter(journey) else {
            return;
        };
        // The queue has the key of the version that was current when its entries arrived.
        let key = Some(queue_key).filter(|it| !it.is_empty());
        while !self.budget.is_spent() && self.has_capacity(plan, key) {
            let memory = self.state.journeys.memories.get(journey);
            let queue = memory.and_then(|memory| memory.queue.get(queue_key));
            let refusal = |entry: &EntrySource| {
                self.filter_rejection(journey, self.subject_of(Candidate { plan, entry, key }))
            };
            let mut entries = (0_u32..).zip(queue.into_iter().flatten());
            let Some((index, entry)) = entries.find(|&(_, it)| refusal(it) != Some(PAUSED)) else {
                return;
            };
            // A stop can be permanent, so it must not block the entries outside its filter.
            let is_all_held = queue.into_iter().flatten().all(|it| refusal(it).is_some());
            if is_all_held {
                return;
            }
            let entry = entry.clone();
            self.budget.spend_step();
            self.record(EntryFact::Dequeued {
                journey: journey.clone(),
                key: key.map(str::to_owned),
                index,
            });
            if self.has_trigger(plan, &entry) && self.rule_matches(plan, &entry) {
                self.admit_dequeued(plan, &entry, key);
            }
        }
    }

    fn admit_dequeued(&mut self, plan: &'a Plan, entry: &EntrySource, key: Option<&str>) {
        let kept = kept_key(plan, entry, key);
        match kept.map_or_else(|| self.key_of(plan, entry), |key| Ok(Some(key))) {
            Ok(key) => {
                let key = key.as_deref();
                let candidate = Candidate { plan, entry, key };
                self.admit(candidate, self.admission(candidate));
            }
            Err(detail) => self.reject_entry(plan, entry, KEY_INVALID, detail),
        }
    }

    fn admit(&mut self, candidate: Candidate<'a, '_>, admission: Admission) {
        match admission {
            Admission::Refuse(reason) => {
                self.reject_entry(candidate.plan, candidate.entry, reason, String::new());
            }
            Admission::Queue => self.queue_entry(candidate),
            Admission::Pend => self.add_pending(candidate),
            Admission::Enter { restarting } => {
                for number in restarting {
                    if let Some(instance) = self.state.instances.get(&number).cloned() {
                        self.end(&instance, Ending::Exited(Ending::RESTARTED.to_owned()));
                    }
                }
                let owner = self.owner_of_entry(candidate.entry);
                self.enter_as(owner, |turn| turn.enter(candidate));
            }
        }
    }

    /// The reason why the journey rejects this customer regardless of its entry rules.
    pub(super) fn entry_rejection(&self, journey: &JourneyId) -> Option<&'static str> {
        let owners = &self.context.catalog.owners;
        let workspace = Some(&self.state.key.workspace);
        if !owners.serves(DocumentKind::Journey, journey.as_str(), workspace) {
            return Some("another_workspace");
        }
        let control = self.control(journey)?;
        // If a pause overtakes a launch, customers still enter and wait before their first step.
        let pause = control.paused.as_ref().zip(self.journeys.following);
        if pause.is_some_and(|(pause, operation)| pause.at >= operation.said.at) {
            return control.stopped.as_ref().map(|_| "stopped");
        }
        control.refusal()
    }

    /// Checks in order: operator controls, `never`, exit conditions, concurrency, the minimum gap.
    pub(super) fn admission(&self, candidate: Candidate<'a, '_>) -> Admission {
        let Candidate { plan, key, entry } = candidate;
        let reentry = plan.reentry;
        let memory = self.state.journeys.memories.get(&plan.journey);
        let entries = memory.map(|memory| &memory.entries);
        let last = entries.and_then(|entries| entries.get(key.unwrap_or_default()));
        let running = self.running_with(plan, key);
        let has_entered = !running.is_empty()
            || last.is_some_and(|(_, remembered_until)| *remembered_until == Timestamp::MAX)
            || (key.is_none() && memory.is_some_and(|memory| memory.newest.is_some()));
        let subject = self.subject_of(candidate);
        let refusal = self.entry_rejection(&plan.journey);
        match refusal.or_else(|| self.filter_rejection(&plan.journey, subject)) {
            Some(PAUSED) if self.waits_for_resume(candidate) => return Admission::Pend,
            Some(reason) => return Admission::Refuse(reason),
            None => {}
        }
        if matches!(entry, EntrySource::Scheduled(at) if self.is_skipped(&plan.journey, *at)) {
            return Admission::Refuse(pending::SKIPPED);
        }
        if self.is_launch_cancelled(&plan.journey, entry) {
            return Admission::Refuse("launch_cancelled");
        }
        if self.is_over_size {
            return Admission::Refuse("customer_too_large");
        }
        let is_by_itself = entry.event().is_none() && entry.input().is_none();
        if is_by_itself && usize::from(self.queues.depth) > EMIT_DEPTH_MAX {
            return Admission::Refuse("too_deep");
        }
        if reentry.again == Again::Never && has_entered {
            return Admission::Refuse("reentry_never");
        }
        if self.would_exit_at_once(plan, subject) {
            return Admission::Refuse(EXIT_RULE);
        }
        let n_places = usize::try_from(reentry.concurrent).unwrap_or(usize::MAX);
        let is_later = |number: &InstanceNumber| {
            let other = self.state.instances.get(number).zip(entry.event());
            other.is_some_and(|(other, event)| other.entry.follows(event, other.entered_at))
        };
        let mut restarting = Vec::new();
        if running.len() >= n_places {
            match reentry.on_conflict {
                OnConflict::Ignore => return Admission::Refuse("conflict"),
                OnConflict::Queue => return Admission::Queue,
                // A trigger that arrives late does not replace the instance of a later one.
                OnConflict::Restart if running.iter().all(is_later) => {
                    return Admission::Refuse("conflict");
                }
                OnConflict::Restart => {
                    let n_ending = running.len() + 1 - n_places.max(1);
                    restarting = running.into_iter().take(n_ending).collect();
                }
            }
        }
        let is_restart = !restarting.is_empty();
        let is_too_soon = |(entered_at, _): &(Timestamp, Timestamp)| {
            self.stamp.since(*entered_at) < reentry.min_gap
        };
        if !is_restart && last.is_some_and(is_too_soon) {
            return Admission::Refuse("min_gap");
        }
        if self.state.instances.len() - restarting.len() >= INSTANCES_PER_CUSTOMER_MAX {
            return Admission::Refuse("too_many_instances");
        }
        Admission::Enter { restarting }
    }

    /// The instance that would begin, as expressions see it.
    pub(super) fn subject_of<'e>(&self, candidate: Candidate<'e, 'e>) -> EvaluationSubject<'e> {
        static NO_VARS: BTreeMap<String, Value> = BTreeMap::new();
        let Candidate { plan, key, entry } = candidate;
        EvaluationSubject {
            entry: entry.event(),
            input: entry.input(),
            instance: Some(journey_expression::InstanceScope {
                key,
                step: &plan.step(plan.start).id,
                shift: TimeSpan::ZERO,
                entered_at: self.stamp,
            }),
            vars: Some(&NO_VARS),
            ..EvaluationSubject::outside(plan)
        }
    }

    /// Whether a `when` exit holds for the instance that would begin.
    fn would_exit_at_once(&self, plan: &Plan, subject: EvaluationSubject<'_>) -> bool {
        plan.exits.iter().any(|exit| match &exit.trigger {
            ExitTrigger::When(condition) => {
                self.holds(condition, subject, ConditionPlace::Exit(&exit.reason))
            }
            ExitTrigger::Event(_) => false,
        })
    }

    pub(in crate::journeys) fn has_capacity(&self, plan: &Plan, key: Option<&str>) -> bool {
        let n_places = usize::try_from(plan.reentry.concurrent).unwrap_or(usize::MAX);
        self.running_with(plan, key).len() < n_places
    }

    /// Running instances of the journey with that key, over all versions, oldest first.
    fn running_with(&self, plan: &Plan, key: Option<&str>) -> Vec<InstanceNumber> {
        let is_one = |instance: &&Arc<Instance>| {
            instance.journey == plan.journey
                && instance.key.as_deref() == key
                && instance.parent.is_none()
        };
        let running = self.state.instances.values().filter(is_one);
        running.map(|instance| instance.number).collect()
    }

    /// Whether the customer has an instance of the journey with any key.
    pub(in crate::journeys) fn is_enrolled(&self, journey: &JourneyId) -> bool {
        let mut running = self.state.instances.values();
        running.any(|instance| instance.journey == *journey)
    }

    fn queue_entry(&mut self, candidate: Candidate<'a, '_>) {
        let Candidate { plan, entry, key } = candidate;
        let memory = self.state.journeys.memories.get(&plan.journey);
        let queue = memory.and_then(|memory| memory.queue.get(key.unwrap_or_default()));
        let n_waiting = queue.map_or(0, std::collections::VecDeque::len);
        let n_dropped = (n_waiting + 1).saturating_sub(QUEUED_ENTRIES_MAX);
        self.record(EntryFact::Queued {
            journey: plan.journey.clone(),
            key: key.map(str::to_owned),
            entry: entry.clone(),
            n_dropped: u32::try_from(n_dropped).unwrap_or(u32::MAX),
        });
    }

    pub(super) fn enter(&mut self, candidate: Candidate<'a, '_>) {
        let Candidate { plan, entry, key } = candidate;
        let stamp = self.stamp;
        let goals = plan.goals.iter();
        let goals = goals.map(|goal| (goal.id.clone(), goal.deadline(stamp)));
        let remembered_until = match plan.reentry.again {
            Again::Never => Some(Timestamp::MAX),
            Again::Always | Again::WhileQualified if plan.reentry.min_gap > TimeSpan::ZERO => {
                Some(stamp.plus(plan.reentry.min_gap))
            }
            Again::Always | Again::WhileQualified => None,
        };
        let instance = self.state.next_instance;
        let is_secondary = self.is_enrolled(&plan.journey);
        let control = self.control(&plan.journey);
        let held_out_until = self.held_out_until(plan);
        self.record(InstanceFact::Entered(Box::new(InstanceEntered {
            instance,
            journey: plan.journey.clone(),
            version: plan.version,
            key: key.map(str::to_owned),
            step: plan.step(plan.start).id.clone(),
            entry: entry.clone(),
            goals: goals.collect(),
            remembered_until,
            is_secondary,
            n_endings: control.map_or(0, |control| control.n_endings),
            paused_total: control.map_or(TimeSpan::ZERO, |control| control.paused_total),
            held_out_until,
        })));
        let entered = || InstanceRef {
            number: instance,
            journey: plan.journey.clone(),
            version: plan.version,
        };
        if plan.policy.holdout > 0 {
            let arm = ArmRef::of_holdout(plan.policy.holdout, held_out_until.is_some());
            self.record_draw(entered(), arm);
        }
        if control.is_some() {
            self.record_canary_arm(entered());
        }
        let has_milestones = !plan.customer_view.milestones.is_empty();
        if let Some(event) = entry.event().filter(|_| has_milestones) {
            self.position_after_milestones(instance, event);
        }
        self.record_launched(instance);
        if held_out_until.is_some() {
            self.refresh_wait(instance);
        } else {
            self.make_ready(instance);
        }
    }
}
