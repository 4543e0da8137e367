//! Instances, effects and facts are numbered per customer, so transferred holdings are renumbered.
//! Workers still know an effect by its original id.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{CustomerId, EffectKey, InstanceNumber, JourneyId};

use super::holdings::Holdings;
use crate::kernel::CustomerState;
use crate::messaging::OutboxRow;

impl Holdings {
    /// Renumbers the holdings for `owner` and extends `emitters` as needed. Returns the owner's
    /// next free instance number.
    pub(super) fn renumber_for(
        &mut self,
        owner: &CustomerState,
        emitters: &mut BTreeMap<u16, CustomerId>,
    ) -> InstanceNumber {
        let mut next = owner.next_instance;
        let mut numbers = BTreeMap::new();
        self.renumber_instances(|number| {
            *numbers.entry(number).or_insert_with(|| {
                let given = next;
                next = given.next();
                given
            })
        });
        self.renumber_effects(&owner.key.customer, emitters);
        // A recent event names its current customer, so that no id of another person stays behind.
        for recent in &mut self.merges.recent {
            Arc::make_mut(&mut recent.event).customer = owner.key.clone();
        }
        // These aggregates include none of the new owner's earlier events.
        let since = Some(owner.last_sequence.next());
        let histories = self
            .merges
            .shares()
            .map(|it| &mut it.history)
            .chain([&mut self.history]);
        histories
            .flat_map(|it| it.values_mut())
            .for_each(|it| it.since = since);
        next
    }

    fn renumber_instances(&mut self, mut new: impl FnMut(InstanceNumber) -> InstanceNumber) {
        for instance in self.instances.iter_mut().map(Arc::make_mut) {
            instance.number = new(instance.number);
            instance.parent = instance.parent.map(&mut new);
        }
        for trial in self.learning.open.iter_mut().map(Arc::make_mut) {
            trial.instance = trial.instance.map(&mut new);
        }
        for row in self.outbox.values_mut().map(Arc::make_mut) {
            row.position.instance = new(row.position.instance);
            renumber_items(row, &mut new);
        }
        for message in self.contact.messages.values_mut().map(Arc::make_mut) {
            message.instance = new(message.instance);
            if let Some(row) = &mut message.fallback {
                renumber_items(Arc::make_mut(row), &mut new);
            }
        }
        for goal in &mut self.journeys.watched_goals {
            goal.instance = new(goal.instance);
        }
        for journey in self
            .journeys
            .memories
            .keys()
            .cloned()
            .collect::<Vec<JourneyId>>()
        {
            let memory = self.journeys.memories.get_or_default(journey);
            memory.newest = memory.newest.map(|(number, state)| (new(number), state));
            memory
                .participations
                .values_mut()
                .for_each(|it| it.instance = new(it.instance));
        }
        for message in self
            .contact
            .digests
            .values_mut()
            .flat_map(|it| &mut it.messages)
            .map(Arc::make_mut)
        {
            message.instance.number = new(message.instance.number);
        }
        let assignments = self.merges.assignments.iter_mut();
        for part in assignments.filter_map(|it| it.superseded.as_mut()) {
            part.instance = new(part.instance);
        }
        for share in self.merges.shares() {
            share.instances = share.instances.iter().map(|it| new(*it)).collect();
        }
        rekey(&mut self.overrides.pauses, &mut new);
        rekey(&mut self.overrides.starts, &mut new);
        rekey(&mut self.overrides.priorities, |(number, operation)| {
            (new(number), operation)
        });
    }

    fn renumber_effects(&mut self, owner: &CustomerId, emitters: &mut BTreeMap<u16, CustomerId>) {
        let before = std::mem::take(&mut self.merges.emitters);
        let foreign = |key: EffectKey| before.get(&key.origin).filter(|emitter| *emitter != owner);
        let mut new = |key: EffectKey| {
            let origin = foreign(key).map_or(0, |emitter| origin_of(emitter, emitters));
            EffectKey { origin, ..key }
        };
        for instance in self.instances.iter_mut().map(Arc::make_mut) {
            instance.wait.awaited_effect = instance.wait.awaited_effect.map(&mut new);
        }
        for row in self.outbox.values_mut().map(Arc::make_mut) {
            row.emitter = foreign(row.effect).cloned();
            row.effect = new(row.effect);
        }
        rekey(&mut self.outbox, &mut new);
        rekey(&mut self.dead_letters, &mut new);
        rekey(&mut self.contact.counted, &mut new);
        self.contact.rewrite_history(|earlier| {
            rekey(earlier, &mut new);
            // Their instances have no number at the new owner.
            for message in earlier.values_mut() {
                Arc::make_mut(message).instance = InstanceNumber::new(0);
            }
        });
        rekey(&mut self.contact.messages, &mut new);
        rekey(&mut self.contact.inbox, &mut new);
    }
}

fn origin_of(emitter: &CustomerId, emitters: &mut BTreeMap<u16, CustomerId>) -> u16 {
    let is_its_or_free = |origin: &u16| emitters.get(origin).is_none_or(|known| known == emitter);
    let origin = (1..u16::MAX)
        .find(is_its_or_free)
        .expect("a person has far fewer identifiers");
    emitters.insert(origin, emitter.clone());
    origin
}

fn rekey<K: Ord, V>(map: &mut BTreeMap<K, V>, mut new: impl FnMut(K) -> K) {
    *map = std::mem::take(map)
        .into_iter()
        .map(|(key, value)| (new(key), value))
        .collect();
}

fn renumber_items(row: &mut OutboxRow, mut new: impl FnMut(InstanceNumber) -> InstanceNumber) {
    let items = row.digest_mut().into_iter().flat_map(|it| &mut it.messages);
    for item in items.map(Arc::make_mut) {
        item.instance.number = new(item.instance.number);
    }
}
