//! The events that a customer keeps for a while, so that the order of arrival does not matter.
//!
//! The event of a goal is kept to count it once. The event of an exit or of an early wait is kept for
//! a trigger that arrives late, but only if its properties matter: every customer has the time of the
//! latest event of each name anyway.

use std::collections::{BTreeMap, BTreeSet};

use journey_expression::Expression;
use journey_types::{CustomerEvent, EventName};

use crate::plan::{EntryTrigger, EventMatch, ExitTrigger, Goal, MatchKey, Plan};

/// The kept events by name, each with the properties that documents may read. `*` stands for all.
#[derive(Debug, Clone, Default)]
pub struct KeptEvents(BTreeMap<EventName, BTreeSet<String>>);

impl KeptEvents {
    /// `goals` are those of policies.
    pub(super) fn of(plans: &[&Plan], goals: &[Goal]) -> Self {
        let names = plans.iter().flat_map(|plan| needed_by(plan));
        let mut kept: BTreeMap<_, _> = names.map(|name| (name.clone(), BTreeSet::new())).collect();
        let mut add = |event: &EventName, names: &BTreeSet<&str>| {
            if let Some(properties) = kept.get_mut(event) {
                properties.extend(names.iter().copied().chain(["currency"]).map(str::to_owned));
            }
        };
        for plan in plans {
            let of_waits = plan
                .event_reads
                .values()
                .flat_map(|reads| reads.property_names());
            let names = properties_of(plan.expressions()).chain(of_waits).collect();
            plan.listeners.events().for_each(|event| add(event, &names));
        }
        for goal in goals {
            let expressions = goal
                .reached_by
                .condition
                .iter()
                .chain(goal.value_expression());
            add(
                &goal.reached_by.event,
                &properties_of(expressions).collect(),
            );
        }
        Self(kept)
    }

    /// Whether the events of this name are kept.
    #[must_use]
    pub fn contains(&self, name: &EventName) -> bool {
        self.0.contains_key(name)
    }

    /// The part of an event that is kept, if any.
    #[must_use]
    pub fn copy_of(&self, event: &CustomerEvent) -> Option<CustomerEvent> {
        let names = self.0.get(&event.name)?;
        let properties = event.properties.iter();
        let properties =
            properties.filter(|(name, _)| names.contains("*") || names.contains(*name));
        Some(CustomerEvent {
            customer: event.customer.clone(),
            source: event.source.clone(),
            id: event.id.clone(),
            name: event.name.clone(),
            occurred_at: event.occurred_at,
            channel: event.channel.clone(),
            device: event.device.clone(),
            properties: (properties.map(|(name, value)| (name.clone(), value.clone()))).collect(),
        })
    }
}

fn properties_of<'e>(
    expressions: impl IntoIterator<Item = &'e Expression>,
) -> impl Iterator<Item = &'e str> {
    let reads = expressions.into_iter().map(Expression::dependencies);
    reads
        .flat_map(|reads| &reads.event_properties)
        .map(String::as_str)
}

/// The events that must be kept for one journey version.
fn needed_by(plan: &Plan) -> Vec<&EventName> {
    let mut names = Vec::from_iter(plan.goals.iter().map(|goal| &goal.reached_by.event));
    let mut triggers = plan.entry.iter().map(|rule| &rule.trigger);
    if !triggers.any(|trigger| matches!(trigger, EntryTrigger::Event { .. })) {
        return names;
    }
    let is_selective = |matching: &EventMatch| {
        matching.condition.is_some() || !matches!(matching.match_key, MatchKey::Any)
    };
    for exit in &plan.exits {
        if let ExitTrigger::Event(matching) = &exit.trigger
            && is_selective(matching)
        {
            names.push(&matching.event);
        }
    }
    let listeners = plan
        .listeners
        .events()
        .filter_map(|name| plan.listeners.of_event(name));
    let since_entry = listeners.flat_map(|listeners| &listeners.early_branches);
    let waits = since_entry.map(|(step, _)| *step).chain(plan.first_waits());
    for step in waits.map(|idx| plan.step(idx)) {
        let is_read = plan.event_reads.contains_key(&step.id);
        let awaited = step.awaited_events().map(|(_, matching)| matching);
        let needed = awaited.filter(|matching| is_read || is_selective(matching));
        names.extend(needed.map(|matching| &matching.event));
    }
    names
}
