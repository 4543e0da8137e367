//! Orders a trigger and the events of its instance by when they occurred, not by when they arrived.

use std::sync::Arc;

use journey_model::{EventMatch, MatchKey, Plan};
use journey_types::{CustomerEvent, JourneyId, Timestamp};

use super::EntrySource;
use crate::journeys::instance::Instance;
use crate::journeys::wait::events::match_next_waits;
use crate::kernel::Turn;
use crate::kernel::limits::ARRIVAL_ORDER_TOLERANCE;

impl EntrySource {
    /// Whether the event occurred before the trigger of an instance that entered at that time. A
    /// trigger from a fast clock counts from the entry.
    pub(in crate::journeys) fn follows(
        &self,
        event: &CustomerEvent,
        entered_at: Timestamp,
    ) -> bool {
        self.event().is_some_and(|trigger| {
            event.occurred_at.plus(ARRIVAL_ORDER_TOLERANCE) < trigger.occurred_at.min(entered_at)
        })
    }

    /// Whether an event is too early to match. An event that names the instance's key is about that
    /// instance at any time, such as the payment of an invoice.
    pub(in crate::journeys) fn excludes(
        &self,
        matching: &EventMatch,
        event: &CustomerEvent,
        entered_at: Timestamp,
    ) -> bool {
        matches!(matching.match_key, MatchKey::Any)
            && self.follows(event, entered_at)
            && !self.event().is_some_and(|trigger| repeats(event, trigger))
    }
}

/// Whether the event is another one like the trigger, such as a repeat order. Such events apply as they
/// arrive: each ends the instance of the one before, so none would count if it were moved past that.
fn repeats(event: &CustomerEvent, trigger: &CustomerEvent) -> bool {
    event.name == trigger.name
}

/// Shows the entry that a trigger has just caused the events that occurred later but arrived first.
pub(super) fn catch_up(turn: &mut Turn<'_>, journey: &JourneyId, trigger: &Arc<CustomerEvent>) {
    let is_entry = |entry: &EntrySource| matches!(entry, EntrySource::Event(event) if Arc::ptr_eq(event, trigger));
    let Some(plan) = turn.plan_to_enter(journey) else {
        return;
    };
    for event in later_events(turn, plan, trigger) {
        turn.match_pending(&event, |pending| {
            pending.journey == *journey && is_entry(&pending.entry)
        });
        let is_new =
            |instance: &&Arc<Instance>| instance.journey == *journey && is_entry(&instance.entry);
        let new = turn.state.instances.values().find(is_new);
        if let Some(position) = new.and_then(|instance| turn.position(instance.number))
            && !turn.match_endings(&position, &event, turn.stamp)
            && !position.instance.held_out
        {
            turn.remember_early_match(&position, &event);
            match_next_waits(turn, &position, &plan.first_waits(), &event);
        }
    }
}

/// The events that the journey listens to and that occurred after the trigger, oldest first.
fn later_events(turn: &Turn<'_>, plan: &Plan, trigger: &CustomerEvent) -> Vec<Arc<CustomerEvent>> {
    let recent = turn.state.identity.merges.recent.iter().filter(|recent| {
        trigger.occurred_at < recent.event.occurred_at.min(recent.received_at)
            && plan.listeners.of_event(&recent.event.name).is_some()
    });
    let mut events = Vec::from_iter(recent.map(|recent| Arc::clone(&recent.event)));
    for name in plan.listeners.events() {
        if let Some(summary) = turn.state.summaries.by_name.get(name)
            && trigger.occurred_at < summary.last
            && summary.last <= turn.stamp
            && !turn.context.catalog.kept_events.contains(name)
            && !events.iter().any(|event| event.name == *name)
        {
            // No rule reads such an event, so only its name and its time matter.
            let mut event = trigger.clone();
            (event.name, event.occurred_at) = (name.clone(), summary.last);
            event.properties.clear();
            events.push(Arc::new(event));
        }
    }
    events.retain(|event| !repeats(event, trigger));
    events.sort_by_key(|event| event.occurred_at);
    events
}
