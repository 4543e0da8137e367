//! Pseudonymizes stored events. An event names the customer that ingested it, and moves with its
//! instance in a split.

use std::sync::Arc;

use journey_types::CustomerEvent;

use super::redaction::ErasedIds;
use crate::identity::merge::holdings::Holdings;
use crate::journeys::{EntrySource, Instance};
use crate::messaging::EffectBody;

impl Holdings {
    /// Replaces the ids of erased customers with pseudonyms in all stored events.
    pub(super) fn pseudonymize_ids(&mut self, named: &ErasedIds) {
        let saved = self.overrides.savepoints.values_mut();
        let saved = saved.map(|it| &mut it.instance);
        for instance in self.instances.iter_mut().chain(saved) {
            in_instance(Arc::make_mut(instance), named);
        }
        for goal in &mut self.journeys.watched_goals {
            in_entry(&mut goal.entry, named);
        }
        for pending in &mut self.journeys.pending {
            if let Some(pseudonym) = named.get(&pending.identifier) {
                pending.identifier = pseudonym.clone();
            }
            in_entry(&mut pending.entry, named);
            pending.events.iter_mut().for_each(|it| in_event(it, named));
        }
        let journeys: Vec<_> = self.journeys.memories.keys().cloned().collect();
        for journey in journeys {
            let memory = self.journeys.memories.get_or_default(journey);
            for entry in memory.queue.values_mut().flatten() {
                in_entry(entry, named);
            }
        }
        let sent = self.contact.messages.values_mut();
        let fallbacks = sent.filter_map(|it| Arc::make_mut(it).fallback.as_mut());
        for row in self.outbox.values_mut().chain(fallbacks) {
            if let EffectBody::Message(message) = &mut Arc::make_mut(row).body {
                let items = message.digest.iter_mut().flat_map(|it| &mut it.messages);
                let of_items = items.map(|it| &mut Arc::make_mut(it).scope);
                for scope in of_items
                    .chain(&mut message.fallback)
                    .chain(&mut message.scope)
                {
                    in_entry(&mut Arc::make_mut(scope).entry, named);
                }
            }
        }
        for digest in self.contact.digests.values_mut() {
            for message in &mut digest.messages {
                let scope = &mut Arc::make_mut(message).scope;
                in_entry(&mut Arc::make_mut(scope).entry, named);
            }
        }
        for recent in &mut self.merges.recent {
            in_event(&mut recent.event, named);
        }
        for awaited in self.merges.awaited.values_mut() {
            for event in &mut awaited.events {
                in_event(event, named);
            }
        }
    }
}

fn in_instance(instance: &mut Instance, named: &ErasedIds) {
    in_entry(&mut instance.entry, named);
    if let Some(held_back) = &mut instance.held_back {
        for event in &mut Arc::make_mut(held_back).events {
            in_event(event, named);
        }
    }
}

fn in_entry(entry: &mut EntrySource, named: &ErasedIds) {
    if let EntrySource::Event(event) = entry {
        in_event(event, named);
    }
}

fn in_event(event: &mut Arc<CustomerEvent>, named: &ErasedIds) {
    if let Some(pseudonym) = named.get(&event.customer.customer) {
        Arc::make_mut(event).customer.customer = pseudonym.clone();
    }
}
