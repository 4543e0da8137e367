//! Deferred messages. The instance stays at the step, and events that arrive meanwhile count for
//! the following waits as if the message had been sent immediately.

use std::collections::BTreeSet;

use journey_types::{InstanceNumber, JourneyId};

use crate::journeys::TimerKind;
use crate::kernel::Turn;
use crate::messaging::arbiter::{Reason, Ruling};
use crate::messaging::contact::Digest;
use crate::messaging::effect::EffectStatus;
use crate::messaging::effect::fact::EffectFact;
use crate::messaging::intent::Intent;

impl Turn<'_> {
    /// Reconsiders the deferred messages in the exclusive groups of a journey.
    pub(crate) fn reconsider_excluded(&mut self, member: &JourneyId) {
        let policies = &self.context.catalog.policies;
        if policies.exclusive.is_empty() {
            return;
        }
        let groups: Vec<_> = policies.groups_of(member).map(|(_, group)| group).collect();
        let may_speak = |journey: &JourneyId| {
            let mut patterns = groups.iter().flat_map(|group| &group.journeys);
            patterns.any(|pattern| pattern.matches(journey))
        };
        self.reconsider_deferred(may_speak);
    }

    /// Wakes the waiting messages if a freed place under a cap is still available. This comes last
    /// in a turn, so that a fallback takes the place of its failed message first.
    pub(crate) fn offer_freed_slots(&mut self) {
        while !self.messaging.freed_slots.is_empty() && !self.is_over_size && self.state.is_person()
        {
            let freed = std::mem::take(&mut self.messaging.freed_slots);
            if freed.iter().any(|it| it.is_available(self)) {
                let digests = self.state.contact.digests.iter();
                let due_times = digests.map(|(cap, it)| (cap.clone(), it.due_at)).collect();
                self.messaging.early_wake = Some(due_times);
                self.reconsider_waiting(Reason::is_cap, "a place under a cap is free");
                self.advance_if_moving();
                self.messaging.early_wake = None;
            }
        }
    }

    /// The ruling that restores the wait of a message that a freed place has woken early.
    pub(in crate::messaging) fn former_wait(
        &self,
        intent: &Intent<'_>,
        reason: Reason,
    ) -> Option<Ruling> {
        let due_times = self.messaging.early_wake.as_ref()?;
        if let Some(gathered) = &intent.gathered {
            let (cap, until) = (gathered.cap.clone(), *due_times.get(&gathered.cap)?);
            let is_early = until > self.stamp && until != Digest::PAUSED;
            return is_early.then_some(Ruling::Gather { cap, until, reason });
        }
        let instance = self.state.instances.get(&intent.instance.number)?;
        let mut timers = instance.wait.timers.iter();
        let until = timers.find(|it| it.kind == TimerKind::Deferral)?.due_at;
        let is_early = until > self.stamp && intent.holds_its_instance();
        is_early.then_some(Ruling::Defer { until, reason })
    }

    /// Has the arbiter rule again on all deferred messages and digests, and on the messages in the
    /// outbox whose stored reason for waiting has ended.
    pub(in crate::messaging) fn reconsider_waiting(
        &mut self,
        has_ended: fn(&str) -> bool,
        why: &str,
    ) {
        self.reconsider_deferred(|_| true);
        // Items that still wait for their cap are gathered again.
        let digests = self.state.contact.digests.values();
        for due_at in digests.map(|it| it.due_at).collect::<BTreeSet<_>>() {
            self.send_digests(due_at);
        }
        for row in self.state.outbox.clone().values() {
            if matches!(&row.status, EffectStatus::Held { reason, .. } if has_ended(reason)) {
                self.record(EffectFact::Held {
                    effect: row.effect,
                    until: self.stamp,
                    reason: why.to_owned(),
                });
            }
        }
    }

    /// Resubmits the deferred messages of the selected journeys to the arbiter.
    pub(crate) fn reconsider_deferred(&mut self, may_speak: impl Fn(&JourneyId) -> bool) {
        let instances = self.state.instances.values();
        let waiting = instances.filter(|it| it.is_deferred() && may_speak(&it.journey));
        let waiting: Vec<InstanceNumber> = waiting
            .filter(|it| !self.is_in_progress(it.number))
            .map(|it| it.number)
            .collect();
        for number in waiting {
            self.make_ready(number);
        }
    }

    /// Reconsiders the messages that a struggle held, after all journeys have seen the event that ended it.
    pub(crate) fn release_struggle_holds(&mut self) {
        if self.insight.take_struggle_ended() {
            self.reconsider_waiting(Reason::is_struggle, "the struggle has ended");
        }
    }
}
