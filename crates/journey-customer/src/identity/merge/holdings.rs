//! The data that belongs to a person rather than an identifier. A merge moves it, and a split
//! divides it.
//!
//! Only `decide` computes with holdings; the fact carries the result.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use journey_types::{
    CustomerId, DefinitionVersion, EffectKey, InstanceNumber, JourneyId, MessageStatus, Timestamp,
};

use super::share::Share;
use crate::identity::state::{Member, Merges};
use crate::insight::{Care, Learning};
use crate::journeys::{Ending, Instance, JourneyRecord, Journeys, Overrides};
use crate::kernel::limits::SHARE_KEPT_FOR;
use crate::kernel::{Measure, Part};
use crate::messaging::{Contact, Outbox};
use crate::profile::{EventSummaries, History, Profile};

/// The parts of a state that go with the person.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Holdings {
    /// The person's profile.
    pub profile: Profile,
    /// Event aggregates.
    pub history: History,
    /// Event summaries.
    pub summaries: Part<EventSummaries>,
    /// Consent and contact history.
    pub contact: Contact,
    /// Per-journey state that outlives instances.
    pub journeys: Journeys,
    /// Running instances, in order.
    pub instances: Vec<Arc<Instance>>,
    /// Effects without an outcome.
    pub outbox: Outbox,
    /// The effects in `outbox` that become dead letters again on arrival, with their reasons.
    pub dead_letters: BTreeMap<EffectKey, String>,
    /// The changes that operations made to instances.
    pub overrides: Overrides,
    /// The person's other identifiers.
    pub merges: Merges,
    /// Emotion and struggle signals. After a split they stay with the person and decay.
    pub care: Care,
    /// Trials and habits. In a split, trials move with their instances.
    pub learning: Learning,
}

impl Holdings {
    /// Holdings without journeys.
    pub(super) fn of_share(share: Share) -> Self {
        Self {
            profile: share.profile,
            history: share.history,
            summaries: share.summaries,
            contact: share.contact,
            ..Self::default()
        }
    }

    /// The journey versions that the holdings need.
    pub fn versions(&self) -> impl Iterator<Item = (&JourneyId, DefinitionVersion)> {
        let instances = self.instances.iter().map(|it| (&it.journey, it.version));
        let goals = self
            .journeys
            .watched_goals
            .iter()
            .map(|it| (&it.journey, it.version));
        let effects = self.outbox.values().map(|it| (&it.journey, it.version));
        let gathered = self.contact.digests.values().flat_map(|it| &it.messages);
        let gathered = gathered.chain(self.outbox.values().flat_map(|it| it.digest_items()));
        let gathered = gathered.map(|it| (&it.instance.journey, it.instance.version));
        instances.chain(goals).chain(effects).chain(gathered)
    }

    /// The effects for which an outcome or a receipt may still arrive.
    pub(in crate::identity) fn open_effects(&self) -> BTreeSet<EffectKey> {
        let awaited = self
            .instances
            .iter()
            .filter_map(|it| it.wait.awaited_effect);
        let messages = self.contact.messages.iter();
        let sent = messages
            .filter(|(_, it)| matches!(it.status, MessageStatus::Sent | MessageStatus::Delivered))
            .map(|(effect, _)| effect);
        let others = self.outbox.keys().chain(sent).copied();
        awaited.chain(others).collect()
    }

    /// The share that belongs to no member.
    fn own_share(&self) -> Share {
        self.merges
            .own
            .as_deref()
            .cloned()
            .unwrap_or_else(|| Share::of(self))
    }

    /// Adds already renumbered holdings, which belong to a new member or to the person.
    pub(super) fn absorb(
        &mut self,
        mut other: Self,
        member: Option<(CustomerId, Member)>,
        now: Timestamp,
    ) {
        other.reassign(None, member.as_ref().map(|(id, _)| id));
        self.merges.merge_recent(&mut other.merges, now);
        self.merge_assignments(&mut other);
        let (mut own, brought) = (self.own_share(), other.own_share());
        let mut members = std::mem::take(&mut other.merges.members);
        match member {
            Some((id, member)) => drop(members.insert(
                id,
                Member {
                    share: Some(Arc::new(brought)),
                    ..member
                },
            )),
            None => own.merge_from(brought),
        }
        for (id, mut member) in members {
            // An identifier that moves between people may arrive twice, by different paths.
            if let Some(mut earlier) = self.merges.members.remove(&id) {
                if earlier.link > member.link {
                    std::mem::swap(&mut earlier, &mut member);
                }
                member.has_past |= earlier.has_past;
                own.merge_from(earlier.share.map(Arc::unwrap_or_clone).unwrap_or_default());
            }
            self.merges.members.insert(id, member);
        }
        self.merges.set_own(own);
        self.merges.awaited.append(&mut other.merges.awaited);
        self.merges.split_from.append(&mut other.merges.split_from);
        for (id, stretch) in std::mem::take(&mut other.merges.split_off) {
            let known = self.merges.split_off.entry(id).or_insert(stretch);
            *known = known.with(stretch);
        }
        self.merge_from(other);
        self.repair_instances();
    }

    /// Splits off a member and all members linked to it. The remaining state is rebuilt from the
    /// other shares.
    pub(in crate::identity) fn split_off(&mut self, member: &CustomerId) -> Self {
        let leaving = self.merges.member_subtree(member);
        let on_its_way = self.merges.link_path(member).skip(1);
        let split_from = on_its_way.chain(&self.merges.split_from).cloned().collect();
        let own = self.own_share();
        let mut members: BTreeMap<_, _> = self
            .merges
            .members
            .extract_if(.., |id, _| leaving.contains(id))
            .collect();
        let taken = Share::sum(Share::default(), &members);
        let left = Share::sum(own.clone(), &self.merges.members);
        self.merges.set_own(own);

        let mut gone = Self::of_share(taken.clone());
        let its_own = members.remove(member).and_then(|it| it.share);
        gone.merges.members = members;
        gone.merges.split_from = split_from;
        gone.merges.split_off.clone_from(&self.merges.split_off);
        gone.merges
            .set_own(its_own.map(Arc::unwrap_or_clone).unwrap_or_default());
        gone.merges.emitters.clone_from(&self.merges.emitters);
        // Sent messages still count toward the frequency caps of both sides.
        gone.contact.counted.clone_from(&self.contact.counted);
        (gone.contact.reservations).clone_from(&self.contact.reservations);
        gone.journeys.timers.clone_from(&self.journeys.timers);
        // Like its memory, a journey's records go to each side that has entered it.
        let records = &mut self.contact.run_records;
        let of_taken = records
            .iter()
            .filter(|it| taken.journeys.contains(&it.journey));
        gone.contact.run_records = of_taken.cloned().collect();
        records.retain(|it| {
            left.journeys.contains(&it.journey) || !taken.journeys.contains(&it.journey)
        });
        self.move_earlier_messages(&leaving, &mut gone);
        self.move_instances(&taken.instances, &mut gone);
        for journey in &taken.journeys {
            let memory = if left.journeys.contains(journey) {
                self.journeys.memories.get(journey).map(|it| JourneyRecord {
                    queue: BTreeMap::new(),
                    ..it.clone()
                })
            } else {
                self.journeys.memories.remove(journey)
            };
            gone.journeys
                .memories
                .insert(journey.clone(), memory.unwrap_or_default());
        }
        self.journeys.move_queued(&leaving, &mut gone.journeys);
        self.move_events(&leaving, &mut gone);
        gone.merges.splits.clone_from(&self.merges.splits);
        self.split_assignments(&mut gone, &leaving);
        gone.reassign(Some(member), None);
        gone.learning.global_holdout = taken.global_holdout;
        self.learning.global_holdout = left.global_holdout;
        (self.profile, self.history) = (left.profile, left.history);
        self.summaries = left.summaries;
        self.contact.devices = left.contact.devices;
        (self.contact.consents, self.contact.suppressed) =
            (left.contact.consents, left.contact.suppressed);
        self.repair_instances();
        gone
    }

    /// Moves the recent events, the orders and the pending entries of the leaving members.
    fn move_events(&mut self, leaving: &BTreeSet<CustomerId>, to: &mut Self) {
        let is_leaving = |id: &CustomerId| leaving.contains(id);
        let recent = self
            .merges
            .recent
            .extract_if(.., |it| it.member.as_ref().is_some_and(is_leaving));
        to.merges.recent = recent.collect();
        let orders = &mut self.contact.orders;
        let orders = orders.extract_if(.., |order| order.member.as_ref().is_some_and(is_leaving));
        to.contact.orders = orders.collect();
        let pending = self
            .journeys
            .pending
            .extract_if(.., |it| is_leaving(&it.identifier));
        to.journeys.pending = pending.collect();
    }

    /// Transfers orders, recent events and assignments between members; `None` is the person.
    fn reassign(&mut self, from: Option<&CustomerId>, to: Option<&CustomerId>) {
        self.merges.reassign(from, to);
        let orders = self.contact.orders.iter_mut();
        for order in orders.filter(|order| order.member.as_ref() == from) {
            Arc::make_mut(order).member = to.cloned();
        }
    }

    /// Must precede the move of the recent messages, which supersede their copies in the history.
    fn move_earlier_messages(&mut self, leaving: &BTreeSet<CustomerId>, to: &mut Self) {
        let emitters = &self.merges.emitters;
        self.contact.split_history(&mut to.contact, |effect| {
            let emitter = emitters.get(&effect.origin);
            emitter.is_some_and(|emitter| leaving.contains(emitter))
        });
    }

    fn move_instances(&mut self, numbers: &BTreeSet<InstanceNumber>, to: &mut Self) {
        let mut numbers = numbers.clone();
        // A branch is listed after its parent and moves with it.
        for it in &self.instances {
            match it.parent {
                Some(parent) if numbers.contains(&parent) => numbers.extend([it.number]),
                Some(_) => numbers.retain(|number| *number != it.number),
                None => {}
            }
        }
        let goes = |number: &InstanceNumber| numbers.contains(number);
        to.instances = self
            .instances
            .extract_if(.., |it| goes(&it.number))
            .collect();
        to.learning.open = self
            .learning
            .open
            .extract_if(.., |it| it.instance.as_ref().is_some_and(goes))
            .collect();
        to.outbox = self
            .outbox
            .extract_if(.., |_, row| goes(&row.position.instance))
            .collect();
        to.dead_letters = self
            .dead_letters
            .extract_if(.., |it, _| to.outbox.contains_key(it))
            .collect();
        let messages = &mut self.contact.messages;
        to.contact.messages = messages
            .extract_if(.., |_, it| goes(&it.instance))
            .collect();
        let (inbox, moved) = (&mut self.contact.inbox, &to.contact.messages);
        to.contact.inbox = inbox
            .extract_if(.., |it, _| moved.contains_key(it))
            .collect();
        to.journeys.watched_goals = self
            .journeys
            .watched_goals
            .extract_if(.., |it| goes(&it.instance))
            .collect();
        for (cap, digest) in &mut self.contact.digests {
            for message in digest
                .messages
                .extract_if(.., |it| goes(&it.instance.number))
            {
                let moved = to.contact.digests.entry(cap.clone()).or_default();
                moved.due_at = digest.due_at;
                moved.messages.push(message);
            }
        }
        self.contact
            .digests
            .retain(|_, digest| !digest.messages.is_empty());
        let overrides = &mut self.overrides;
        to.overrides.pauses = overrides.pauses.extract_if(.., |it, _| goes(it)).collect();
        to.overrides.starts = overrides.starts.extract_if(.., |it, _| goes(it)).collect();
        to.overrides.priorities = overrides
            .priorities
            .extract_if(.., |(it, _), _| goes(it))
            .collect();
        overrides.savepoints.retain(|(it, _), _| !goes(it));
    }

    /// Restores two invariants after instances moved: one instance per journey counts the person,
    /// and each journey's memory refers to a running instance if there is one.
    fn repair_instances(&mut self) {
        let journeys: Vec<JourneyId> = self.journeys.memories.keys().cloned().collect();
        for journey in journeys {
            let mut inside: Vec<_> = self
                .instances
                .iter_mut()
                .filter(|it| it.journey == journey && it.parent.is_none())
                .collect();
            if inside.iter().all(|it| it.is_secondary)
                && let Some(first) = inside.first_mut()
            {
                Arc::make_mut(first).is_secondary = false;
            }
            let memory = self.journeys.memories.get_or_default(journey);
            let newest = memory.newest.map(|(number, _)| number);
            match inside.last() {
                Some(_) if inside.iter().any(|it| Some(it.number) == newest) => {}
                Some(last) => {
                    memory.newest = Some((last.number, last.state_name()));
                    memory.outcome.clear();
                }
                None if memory.outcome.is_empty() && newest.is_some() => {
                    memory.newest = newest.map(|number| (number, "exited"));
                    memory.outcome = Ending::Exited(Ending::MERGED.to_owned()).outcome();
                }
                None => {}
            }
        }
    }

    /// If a journey's newest instance is about to end as a duplicate, another one takes its place.
    /// That one then determines the journey's outcome.
    pub(super) fn replace_newest(&mut self, duplicates: &[InstanceNumber]) {
        let roots = self.instances.iter().rev().filter(|it| it.parent.is_none());
        for kept in roots.filter(|it| !duplicates.contains(&it.number)) {
            let memory = self.journeys.memories.get_or_default(kept.journey.clone());
            if memory
                .newest
                .is_some_and(|(it, _)| duplicates.contains(&it))
            {
                memory.newest = Some((kept.number, kept.state_name()));
            }
        }
    }
}

impl Journeys {
    /// Moves the queued events that the leaving identifiers ingested before their merge.
    fn move_queued(&mut self, leaving: &BTreeSet<CustomerId>, to: &mut Self) {
        let journeys: Vec<JourneyId> = self.memories.keys().cloned().collect();
        for journey in journeys {
            let queues = std::mem::take(&mut self.memories.get_or_default(journey.clone()).queue);
            for (key, queue) in queues {
                for entry in queue {
                    let event = entry.event();
                    let leaves = event.is_some_and(|it| leaving.contains(&it.customer.customer));
                    let owner = if leaves { &mut *to } else { &mut *self };
                    let queues = &mut owner.memories.get_or_default(journey.clone()).queue;
                    queues.entry(key.clone()).or_default().push_back(entry);
                }
            }
        }
    }
}

impl Merges {
    /// A member and all members whose links lead to it.
    pub(super) fn member_subtree(&self, member: &CustomerId) -> BTreeSet<CustomerId> {
        let leads_there = |id: &&CustomerId| self.link_path(id).any(|id| id == member);
        self.members.keys().filter(leads_there).cloned().collect()
    }

    /// The path of links from a member to the person, including both.
    pub(in crate::identity) fn link_path<'m>(
        &'m self,
        member: &'m CustomerId,
    ) -> impl Iterator<Item = &'m CustomerId> {
        // Terminates, because every link leads to a stronger identifier.
        std::iter::successors(Some(member), |id| self.members.get(*id).map(|it| &it.via))
    }

    /// The member whose share records an identifier's activity; `None` for the person's own share.
    pub(in crate::identity) fn holder_of(&self, identifier: &CustomerId) -> Option<CustomerId> {
        let member = self.members.get(identifier)?;
        match member.share {
            Some(_) => Some(identifier.clone()),
            None => self.holder_of(&member.via),
        }
    }

    /// The share that records an identifier's activity, if a split is still possible.
    pub(crate) fn share(&self, identifier: Option<&CustomerId>) -> Option<&Share> {
        match identifier.and_then(|it| self.holder_of(it)) {
            Some(holder) => self.members.get(&holder)?.share.as_deref(),
            None => self.own.as_deref(),
        }
    }

    /// The mutable version of [`Self::share`].
    pub(in crate::identity) fn share_of(
        &mut self,
        identifier: Option<&CustomerId>,
    ) -> Option<&mut Share> {
        let share = match identifier.and_then(|it| self.holder_of(it)) {
            Some(holder) => self.members.get_mut(&holder)?.share.as_mut(),
            None => self.own.as_mut(),
        };
        share.map(Arc::make_mut)
    }

    /// All shares.
    pub(in crate::identity) fn shares(&mut self) -> impl Iterator<Item = &mut Share> {
        let of_members = self.members.values_mut().filter_map(|it| it.share.as_mut());
        of_members.chain(&mut self.own).map(Arc::make_mut)
    }

    /// Transfers recent events and assignments between members; `None` is the person.
    fn reassign(&mut self, from: Option<&CustomerId>, to: Option<&CustomerId>) {
        let events = self.recent.iter_mut().map(|it| &mut it.member);
        let members = events.chain(self.assignments.iter_mut().map(|it| &mut it.member));
        members
            .filter(|it| it.as_ref() == from)
            .for_each(|it| *it = to.cloned());
    }

    fn set_own(&mut self, own: Share) {
        let is_needed = self.members.values().any(|it| it.share.is_some());
        self.own = is_needed.then(|| Arc::new(own));
    }

    /// Members whose shares are no longer needed for a split.
    fn settled(&self, now: Timestamp) -> impl Iterator<Item = &CustomerId> {
        let is_settled = move |it: &Member| {
            let is_final = it.unproved_address.is_none() && it.since.plus(SHARE_KEPT_FOR) < now;
            it.share.is_some() && (it.is_former || is_final)
        };
        self.members
            .iter()
            .filter(move |(_, it)| is_settled(it))
            .map(|(id, _)| id)
    }

    /// Whether [`Self::expire`] would change something.
    pub(super) fn has_expired(&self, now: Timestamp) -> bool {
        self.settled(now).next().is_some() || self.awaited.values().any(|it| it.until < now)
    }

    /// Drops the data kept for splits and merges that can no longer happen.
    pub(super) fn expire(&mut self, now: Timestamp) {
        self.awaited.retain(|_, it| it.until >= now);
        for id in self.settled(now).cloned().collect::<Vec<_>>() {
            let share = self.members.get_mut(&id).and_then(|it| it.share.take());
            if let Some((receiver, share)) = self.share_of(Some(&id)).zip(share) {
                receiver.merge_from(Arc::unwrap_or_clone(share));
            }
            self.reassign(Some(&id), self.holder_of(&id).as_ref());
        }
        if self.members.values().all(|it| it.share.is_none()) {
            self.own = None;
            self.assignments.retain(|it| it.superseded.is_none());
        }
    }
}

impl Measure for Holdings {
    fn size_bytes(&self) -> usize {
        let parts: [&dyn Measure; _] = [
            &self.profile,
            &self.history,
            &*self.summaries,
            &self.contact,
            &self.journeys,
            &self.instances,
            &self.outbox,
            &self.overrides,
            &self.merges,
            &self.care,
            &self.learning,
        ];
        parts.iter().map(|part| part.size_bytes()).sum()
    }
}
